import { decode } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { PassphraseHardener, signHostStatement, type HardeningAnswer } from '#node/services';
import type { FakeNetwork } from '../sdk/support/fake-network.ts';
import { fetchUrl } from '../sdk/support/fake-responses.ts';
import { backend, FakeServices } from './fake-services.ts';

const LEDGER_ROUTES = /\/(genesis|institutions|changes|head)$/;

export const hardeningKeysOf = (institution: number) =>
  deriveHardeningKeys(new Uint8Array(32).fill(institution + 1));

/** The services of one of a network's nodes, with real passphrase evaluations by the three others. */
export class HardeningServices extends FakeServices {
  away: number[] = [];
  /** The institutions that answer only if the node waits for them. */
  late: number[] = [];
  /** An institution that impersonates the others, using its own keys. */
  impostor: number | undefined;
  /** A change replaces every institution's evaluation key, and loses the old one. */
  keyOffset = 0;
  evaluations = 0;
  readonly #network: FakeNetwork;
  readonly #self: number;

  constructor(network: FakeNetwork, self = 0) {
    super();
    this.#network = network;
    this.#self = self;
    Object.assign(this, { nodeId: network.nodes[self]!.id, chainId: network.chainId });
  }

  /** Sends requests for ledger proofs to the in-memory network, and all others to the dashboard under test. */
  readonly fetch: typeof fetch = (input, init) =>
    (LEDGER_ROUTES.test(fetchUrl(input)) ? this.#network.fetchOf(0) : fetch)(input, init);

  override hardenings({
    blinded,
    waitsForAll,
  }: {
    blinded: Uint8Array;
    waitsForAll?: boolean;
  }): Promise<HardeningAnswer[]> {
    this.evaluations += 1;
    const answering = [0, 1, 2, 3].filter(
      (i) => i !== this.#self && !this.away.includes(i) && (waitsForAll || !this.late.includes(i)),
    );
    return Promise.resolve(answering.map((i) => this.evaluate(i, blinded, this.impostor)));
  }

  evaluate(institution: number, blinded: Uint8Array, by = institution): HardeningAnswer {
    const { chainId, nodes } = this.#network;
    const node = nodes[institution]!.id;
    const keys = { ...nodes[by]!, id: node };
    const hardener = new PassphraseHardener({
      backend,
      chainId,
      keys,
      hardeningKeys: hardeningKeysOf(by + this.keyOffset),
      clock: Date,
    });
    return { node, ...(decode(hardener.answer(this.nodeId, blinded), 512) as Omit<HardeningAnswer, 'node'>) };
  }

  override signHost(host: string): Uint8Array {
    return signHostStatement(
      { backend, chainId: this.chainId, keys: this.#network.nodes[this.#self]! },
      host,
    );
  }
}
