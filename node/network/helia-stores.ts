/** The blockstore and the datastore that Helia runs on. */

import { BaseBlockstore } from 'blockstore-core';
import { BaseDatastore } from 'datastore-core';
import type { Pair } from 'interface-blockstore';
import { base36 } from 'multiformats/bases/base36';
import type { CID } from 'multiformats/cid';
import { decode as decodeMultihash } from 'multiformats/hashes/digest';
import { utf8 } from '#crypto';
import { StorageError, type DurableBlockstore } from '#storage';
import type { NetworkInit } from './network.ts';

type IsPinned = NetworkInit['isPinned'];
type AdmitFetched = NonNullable<NetworkInit['admitFetched']>;
type Key = Parameters<BaseDatastore['has']>[0];

const VERSION_KEY = '/version';
const PINNED_BLOCK_PREFIX = '/pinned-block/';

/** Options of one call, which Helia passes down to its blockstore. */
export interface StoreOptions {
  readonly signal?: AbortSignal | undefined;
  /** Makes `has` answer false. Helia skips a put or a fetch if the block is present, even damaged or not yet synced. */
  readonly replace?: boolean;
  /** Makes `has` read and verify the block, and leave it in `bytes` for the `get` that follows. */
  readonly read?: { readonly evenErased: boolean; bytes?: Uint8Array | undefined };
  /** Whether to store a fetched block, if it is admitted and the write succeeds. */
  readonly keep?: boolean;
}

/** Adapts the durable store to Helia, which asks `has` before every read and write. */
export class HeliaBlockstore extends BaseBlockstore {
  readonly #store: DurableBlockstore;
  readonly #isPinned: IsPinned;
  readonly #admitFetched: AdmitFetched;

  constructor(store: DurableBlockstore, isPinned: IsPinned, admitFetched: AdmitFetched = () => true) {
    super();
    this.#store = store;
    this.#isPinned = isPinned;
    this.#admitFetched = admitFetched;
  }

  override async has(cid: CID, { replace, read }: StoreOptions = {}): Promise<boolean> {
    if (replace === true) return false;
    if (read === undefined) return this.#store.has(cid);
    read.bytes = await (read.evenErased ? this.#store.findEvenErased(cid) : this.#store.find(cid));
    return read.bytes !== undefined;
  }

  override async *get(cid: CID, { read }: StoreOptions = {}): AsyncGenerator<Uint8Array> {
    yield read?.bytes ?? (await this.#store.read(cid));
  }

  override async put(cid: CID, bytes: Uint8Array, { keep }: StoreOptions = {}): Promise<CID> {
    try {
      if (keep === undefined || (keep && this.#admitFetched({ cid, bytes })))
        return await this.#store.put(cid, bytes);
    } catch (error) {
      const isDiskFault = error instanceof StorageError && ['disk-full', 'write-failed'].includes(error.code);
      if (keep === undefined || !isDiskFault) throw error;
    }
    if (this.#store.isErased(cid)) throw new StorageError('block-erased');
    return cid;
  }

  override async delete(cid: CID): Promise<void> {
    // Check the pin again. Writes do not take Helia's lock, so one may have pinned the block since Helia
    // checked.
    if (!this.#isPinned(cid.multihash.digest)) await this.#store.delete(cid);
  }

  override async *getAll(): AsyncGenerator<Pair> {
    yield* this.#store.getAll();
  }
}

/**
 * Helia's pins as a read-only view of the retention bookkeeping, so that a pin costs no write and no memory. It serves
 * `pins.isPinned`, and with that `blockstore.delete` and `gc`. Adding, removing and listing pins through Helia fail.
 */
export class PinDatastore extends BaseDatastore {
  readonly #isPinned: IsPinned;

  constructor(isPinned: IsPinned) {
    super();
    this.#isPinned = isPinned;
  }

  /** An unknown key is an error: answering false could unpin every block. */
  override async has(key: Key): Promise<boolean> {
    const name = key.toString();
    if (name === VERSION_KEY) return true;
    if (!name.startsWith(PINNED_BLOCK_PREFIX)) return super.has(key);
    return this.#isPinned(decodeMultihash(base36.decode(name.slice(PINNED_BLOCK_PREFIX.length))).digest);
  }

  /** Serves the datastore version, so that a Helia release with a different key layout refuses to start. */
  override async get(key: Key): Promise<Uint8Array> {
    return key.toString() === VERSION_KEY ? utf8('1') : super.get(key);
  }
}
