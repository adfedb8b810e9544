import { decodeBlock, type Block } from '#consensus';
import type { LedgerStore } from '#storage';
import { HeightRingBuffer } from './height-ring-buffer.ts';

/**
 * Number of cached blocks. Readers of the chain rarely lag further than this, except while the node catches
 * up.
 */
const BLOCKS_KEPT_MAX = 16;

type Stored = NonNullable<ReturnType<LedgerStore['blockAt']>>;

const decoded = new WeakMap<Uint8Array, Block>();

/** Like `decodeBlock`, but reuses the cached result for a byte array that `RecentBlockCache` returned. */
export const decodeBlockCached = (bytes: Uint8Array): Block => decoded.get(bytes) ?? decodeBlock(bytes);

/**
 * The last few blocks, decoded. The indexes, record numbering and retention each read every block right after its commit, and
 * would otherwise each load, check and decode it.
 */
export class RecentBlockCache {
  readonly #store: Pick<LedgerStore, 'blockAt'>;
  readonly #newest = new HeightRingBuffer<Stored>(BLOCKS_KEPT_MAX);

  constructor(store: Pick<LedgerStore, 'blockAt'>) {
    this.#store = store;
  }

  /** Caches a block with its canonical bytes in `stored`. Returns the evicted block, if any. */
  keep(block: Block, stored: Stored): Block | undefined {
    decoded.set(stored.block, block);
    const oldest = this.#newest.put(block.header.height, stored);
    if (oldest === undefined) return undefined;
    const gone = decoded.get(oldest.block);
    // Delete the entry now, because a WeakMap's value outlives its key by one garbage collection.
    decoded.delete(oldest.block);
    return gone;
  }

  at(height: number): Stored | undefined {
    return this.#newest.at(height) ?? this.#store.blockAt(height);
  }
}

/** The store methods that readers of the chain need. */
export type ChainReaderStore = Pick<
  LedgerStore,
  'blockAt' | 'get' | 'list' | 'range' | 'write' | 'writeSoon' | 'delete' | 'scrub'
>;

/** A view of `store` that reads blocks through `blockAt`. */
export function withBlockSource(store: LedgerStore, blockAt: LedgerStore['blockAt']): ChainReaderStore {
  return {
    blockAt,
    get: (namespace, key) => store.get(namespace, key),
    list: (namespace) => store.list(namespace),
    range: (...range) => store.range(...range),
    write: (rows) => store.write(rows),
    writeSoon: (rows) => store.writeSoon(rows),
    delete: (namespace, key) => store.delete(namespace, key),
    scrub: () => store.scrub(),
  };
}
