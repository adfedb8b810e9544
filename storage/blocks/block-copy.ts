/** Copies blocks between block stores through their interface, regardless of their layout on disk. */
import type { CID } from 'multiformats/cid';
import type { Block, DurableBlockstore } from './durable-blockstore.ts';

/** Number of concurrent puts, which share one fsync. */
const CONCURRENCY = 32;
const DELETIONS_AT_ONCE = 4096;

export interface BlockCount {
  readonly count: number;
  readonly bytes: number;
}

export interface CopyOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onBlock?: (done: BlockCount) => void;
}

/** Processes several items concurrently. No work is still running when it returns or throws. */
export async function forEachBlock<T>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = (async function* () {
    yield* items;
  })();
  const worker = async (): Promise<void> => {
    for await (const item of queue) await work(item);
  };
  for (const result of await Promise.allSettled(Array.from({ length: CONCURRENCY }, worker)))
    if (result.status === 'rejected') throw result.reason;
}

/** Copies every intact block that `to` lacks. An interrupted copy can be resumed by running it again. */
export const copyBlocks = (
  from: DurableBlockstore,
  to: DurableBlockstore,
  options: CopyOptions = {},
): Promise<BlockCount> => visitIntact(from, options, (blocks) => to.putBatch(blocks));

/** Counts the blocks that match their hashes. */
export const countBlocks = (store: DurableBlockstore, options: CopyOptions = {}): Promise<BlockCount> =>
  visitIntact(store, options);

export async function deleteBlocks(
  store: DurableBlockstore,
  isUnwanted: (cid: CID) => boolean | Promise<boolean>,
  signal?: AbortSignal,
): Promise<void> {
  const unwanted: CID[] = [];
  for await (const { cid } of store.getAll({ signal })) {
    if (await isUnwanted(cid)) unwanted.push(cid);
    if (unwanted.length === DELETIONS_AT_ONCE) await store.deleteBatch(unwanted.splice(0));
  }
  await store.deleteBatch(unwanted);
}

async function visitIntact(
  store: DurableBlockstore,
  { signal, onBlock }: CopyOptions,
  visit?: (blocks: Block[]) => Promise<void>,
): Promise<BlockCount> {
  let [count, bytes] = [0, 0];
  for await (const blocks of store.scan()) {
    signal?.throwIfAborted();
    await visit?.(blocks);
    for (const block of blocks) {
      count += 1;
      bytes += block.bytes.length;
      onBlock?.({ count, bytes });
    }
  }
  signal?.throwIfAborted();
  return { count, bytes };
}
