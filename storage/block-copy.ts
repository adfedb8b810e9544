/** Copies between block stores through their interface, whatever their layout on the disk. */
import type { CID } from 'multiformats/cid';
import type { DurableBlockstore } from './durable-blockstore.ts';

/** The disk takes many syncs in the time of one. */
const CONCURRENCY = 32;

export interface BlockCount {
  readonly count: number;
  readonly bytes: number;
}

export interface CopyOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onBlock?: (done: BlockCount) => void;
}

/** Works on several items at a time. Nothing is still running when it returns or throws. */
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

/** Copies every intact block, and skips what an interrupted copy has done. Blocks of `earlier` take no space again. */
export function copyBlocks(
  from: DurableBlockstore,
  to: DurableBlockstore,
  { earlier, ...options }: CopyOptions & { readonly earlier?: DurableBlockstore | undefined } = {},
): Promise<BlockCount> {
  return visitIntact(from, options, async (cid, bytes) => {
    if (earlier === undefined || !(await to.share(cid, earlier))) await to.put(cid, bytes);
  });
}

/** Counts the blocks that match their hashes. */
export const countBlocks = (store: DurableBlockstore, options: CopyOptions = {}): Promise<BlockCount> =>
  visitIntact(store, options);

export async function deleteBlocks(
  store: DurableBlockstore,
  isUnwanted: (cid: CID) => boolean,
): Promise<void> {
  for await (const { cid } of store.getAll()) if (isUnwanted(cid)) await store.delete(cid);
}

async function visitIntact(
  store: DurableBlockstore,
  { signal, onBlock }: CopyOptions,
  visit?: (cid: CID, bytes: Uint8Array) => Promise<void>,
): Promise<BlockCount> {
  let [count, bytes] = [0, 0];
  await forEachBlock(store.getAll({ signal }), async ({ cid }) => {
    const block = await store.find(cid);
    if (block === undefined) return;
    await visit?.(cid, block);
    count += 1;
    bytes += block.length;
    onBlock?.({ count, bytes });
  });
  signal?.throwIfAborted();
  return { count, bytes };
}
