import {
  CryptoError,
  joinDealtShares,
  joinNetworkSeeds,
  openSubShares,
  toHex,
  type Backend,
  type NodeKeys,
} from '#crypto';
import { readInstitution, STATE, type Get, type NetworkKey } from '#consensus/ledger';

export interface NetworkKeySharesInit {
  backend: Backend;
  keys: NodeKeys;
  /** Keys that `keys` replaced. They are needed to open shares that have not been re-shared yet. */
  formerKeys?: readonly NodeKeys[];
}

interface NetworkKeyShare {
  readonly index: number;
  readonly share: Uint8Array;
  /** z, the seed of the emergency service's key. */
  readonly seed: Uint8Array;
}

interface Opened {
  readonly share: NetworkKeyShare | undefined;
  readonly validDeals: readonly Uint8Array[];
}

/** Opens this node's shares of the network keys from the ledger's state, and keeps them in memory only. */
export class NetworkKeyShares {
  readonly #init: NetworkKeySharesInit;
  readonly #opened = new Map<number, Opened & { deals: string }>();

  constructor(init: NetworkKeySharesInit) {
    this.#init = init;
  }

  /** Undefined if this node is not a holder, was dealt an invalid share, or has lost the key to its boxes. */
  of(get: Get, key: NetworkKey): NetworkKeyShare | undefined {
    return this.#openOnce(get, key).share;
  }

  /** The key's deals whose box for this node is valid; all of them if the node has its share. */
  validDeals(get: Get, key: NetworkKey): readonly Uint8Array[] {
    return this.#openOnce(get, key).validDeals;
  }

  #openOnce(get: Get, key: NetworkKey): Opened {
    const deals = key.deals.map(toHex).join();
    const known = this.#opened.get(key.number);
    if (known?.deals === deals) return known;
    const opened = { ...this.#open(get, key), deals };
    this.#opened.set(key.number, opened);
    return opened;
  }

  #open(get: Get, key: NetworkKey): Opened {
    const { backend, keys, formerKeys = [] } = this.#init;
    const parts = STATE.keyShare.read(get, key.number, keys.id)?.parts;
    const index = readInstitution(get, keys.id)?.index;
    if (parts === undefined || index === undefined) return { share: undefined, validDeals: [] };
    const holder = { id: keys.id, index, seal: { ...keys.seal, former: formerKeys.map(({ seal }) => seal) } };
    const opened = parts.map(({ commitments, ...part }) => {
      const init = { ...part, commitments: [commitments], owner: key.id, epoch: key.epoch, holder, count: 1 };
      try {
        return { from: part.dealer.index, ...openSubShares(backend, init) };
      } catch (error) {
        if (error instanceof CryptoError) return undefined;
        throw error;
      }
    });
    const dealt = opened.filter((part) => part !== undefined);
    const validDeals = key.deals.filter((_, i) => opened[i] !== undefined);
    if (dealt.length < parts.length) return { share: undefined, validDeals };
    const [share] = joinDealtShares(backend, { index, commitments: [key.commitments], dealt });
    const seeds = dealt.map(({ lock }) => lock);
    const seed = key.epoch === key.createdEpoch ? joinNetworkSeeds(key.id, seeds).seed : seeds[0];
    return { share: share && seed && { index, share, seed }, validDeals };
  }
}
