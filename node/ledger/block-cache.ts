import { decodeBlock, type Block } from '#consensus';
import type { LedgerStore } from '#storage';
import { HeightRingBuffer } from './height-ring-buffer.ts';

/** Whoever goes through the chain is hardly ever further behind, but while a node catches up. */
const BLOCKS_KEPT_MAX = 16;

type Stored = NonNullable<ReturnType<LedgerStore['blockAt']>>;

const decoded = new WeakMap<Uint8Array, Block>();

/** `decodeBlock`, at no cost for the very bytes that `RecentBlockCache` gave. */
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

  /** `stored` has the block in its canonical bytes. Gives the block that makes room for it. */
  keep(block: Block, stored: Stored): Block | undefined {
    decoded.set(stored.block, block);
    const oldest = this.#newest.put(block.header.height, stored);
    if (oldest === undefined) return undefined;
    const gone = decoded.get(oldest.block);
    // What a weak map holds outlives its key by a collection.
    decoded.delete(oldest.block);
    return gone;
  }

  at(height: number): Stored | undefined {
    return this.#newest.at(height) ?? this.#store.blockAt(height);
  }
}

/** What those who go through the chain ask of a store. */
export type ChainReaderStore = Pick<
  LedgerStore,
  'blockAt' | 'get' | 'list' | 'range' | 'write' | 'writeSoon' | 'delete' | 'scrub'
>;

/** The rows of a store with blocks from elsewhere. */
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
