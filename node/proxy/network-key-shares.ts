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
  /** Keys that `keys` replaced. They open the shares that have not been dealt again yet. */
  formerKeys?: readonly NodeKeys[];
}

interface NetworkKeyShare {
  readonly index: number;
  readonly share: Uint8Array;
  /** z, the seed of the emergency service's key. */
  readonly seed: Uint8Array;
}

/** Opens this node's shares of the network keys from the ledger's state, and keeps them in memory only. */
export class NetworkKeyShares {
  readonly #init: NetworkKeySharesInit;
  readonly #opened = new Map<number, { deals: string; share: NetworkKeyShare | undefined }>();

  constructor(init: NetworkKeySharesInit) {
    this.#init = init;
  }

  /** Undefined if this node is no holder, was dealt a false share, or has lost the key to its boxes. */
  of(get: Get, key: NetworkKey): NetworkKeyShare | undefined {
    const deals = key.deals.map(toHex).join();
    const known = this.#opened.get(key.number);
    if (known?.deals === deals) return known.share;
    const share = this.#open(get, key);
    this.#opened.set(key.number, { deals, share });
    return share;
  }

  #open(get: Get, key: NetworkKey): NetworkKeyShare | undefined {
    const { backend, keys, formerKeys = [] } = this.#init;
    const parts = STATE.keyShare.read(get, key.number, keys.id)?.parts;
    const index = readInstitution(get, keys.id)?.index;
    if (parts === undefined || index === undefined) return undefined;
    const holder = { id: keys.id, index, seal: { ...keys.seal, former: formerKeys.map(({ seal }) => seal) } };
    try {
      const dealt = parts.map((part) => ({
        from: part.dealer.index,
        ...openSubShares(backend, { ...part, owner: key.id, epoch: key.epoch, holder, count: 1 }),
      }));
      const [share] = joinDealtShares(backend, { index, commitments: [key.commitments], dealt });
      const seeds = dealt.map(({ lock }) => lock);
      const seed = key.epoch === key.createdEpoch ? joinNetworkSeeds(key.id, seeds).seed : seeds[0];
      return share && seed && { index, share, seed };
    } catch (error) {
      if (error instanceof CryptoError) return undefined;
      throw error;
    }
  }
}
