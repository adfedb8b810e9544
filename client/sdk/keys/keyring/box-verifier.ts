/**
 * Verifies the contents of readers' boxes. The ledger shows only that a box exists; a holder of the secret
 * can check what it holds.
 */
import { BoundedSet } from '#base';
import { toHex, verifyKeyBox, verifyLockedBox, type CID } from '#crypto';
import type { LockedBox, LockedReader, Person } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { HeldGeneration } from './generation-chain.ts';
import { fetchIfStored } from './stored-block.ts';

/** A reader of the newest generation, and that reader's boxes on the ledger. */
export type ExpectedBox =
  | { readonly kind: 'personal'; readonly reader: Person; readonly links: readonly CID[] }
  | { readonly kind: 'locked'; readonly reader: LockedReader; readonly boxes: readonly LockedBox[] };

const VERIFIED_MAX = 20_000;

export class BoxVerifier {
  readonly #connection: Connection;
  readonly #verified = new BoundedSet<string>(VERIFIED_MAX);

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Whether one of the boxes is stored and holds the generation's secret. Each good box is fetched only once. */
  async isDelivered(
    generation: HeldGeneration,
    expected: ExpectedBox,
    options: CallOptions,
  ): Promise<boolean> {
    const prefix = `${toHex(generation.commitments.full)}/${toHex(expected.reader.id)}`;
    const candidates = this.#candidates(generation, expected).map((one) => ({
      ...one,
      name: `${prefix}/${one.link.toString()}/${one.detail}`,
    }));
    if (candidates.some(({ name }) => this.#verified.has(name))) return true;
    for (const { link, name, verify } of candidates) {
      const box = await fetchIfStored(this.#connection, link, options);
      if (!(box instanceof Uint8Array && verify(box))) continue;
      this.#verified.add(name);
      return true;
    }
    return false;
  }

  #candidates(
    generation: HeldGeneration,
    expected: ExpectedBox,
  ): { link: CID; detail: string; verify: (box: Uint8Array) => boolean }[] {
    if (expected.kind === 'locked')
      return expected.boxes.toReversed().map(({ box: link, label, E }) => ({
        link,
        detail: `${toHex(label)}/${toHex(E)}`,
        verify: (box) => verifyLockedBox(this.#connection.backend, generation, expected.reader, { box, E }),
      }));
    const { id, keys } = expected.reader;
    return expected.links.map((link) => ({
      link,
      detail: toHex(keys.sign),
      verify: (box) => verifyKeyBox(generation, { id, seal: keys.seal }, box),
    }));
  }
}
