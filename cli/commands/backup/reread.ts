/** Each update of a continuous backup rereads a part of it, so that loss and damage are found while the node can still repair them. */
import { statSync } from 'node:fs';
import { verifyAccountsFile, type BlockStore, type Damage, type LedgerReader } from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { runSteps } from '../check/damage.ts';
import type { ContinuousManifest } from './manifest.ts';
import { collectRecords, heightsAfter } from './records.ts';

/** One update checks the records of at most this many ledger blocks, or this many bytes of them. */
const LEDGER_BLOCKS_MAX = 2_000;
const LEDGER_BYTES_MAX = 2 * 1024 * 1024;
/** One update hashes further packs until it has read this much, so that small packs do not slow a round. */
const PACK_BYTES_MIN = 8 * 1024 * 1024;

export type RereadPosition = NonNullable<ContinuousManifest['reread']>;

/**
 * Hashes the next pack, so that the store reports any damage, and checks that the records of the next ledger
 * blocks are present. At the end of a round the new position has height 0, which means that the databases are
 * due for a check.
 */
export async function rereadNextPart(
  ledger: LedgerReader,
  store: BlockStore,
  last: ContinuousManifest,
  work: ProgressContext,
): Promise<{ position: RereadPosition; hasLostRecords: boolean }> {
  const { pack: lastPack = '', height: after = 0 } = last.reread ?? {};
  const packs = store.packs();
  const later = packs.filter(({ name }) => name > lastPack);
  let [pack, hashedBytes] = ['', 0];
  for (const { name, bytes } of later.length > 0 ? later : packs) {
    for await (const _ of store.scanPack((pack = name))) work.signal?.throwIfAborted();
    if ((hashedBytes += bytes) >= PACK_BYTES_MIN) break;
  }
  let through = after;
  for (let bytes = 0; through < Math.min(last.height, after + LEDGER_BLOCKS_MAX) && bytes < LEDGER_BYTES_MAX;)
    bytes += ledger.blockAt((through += 1))?.block.length ?? 0;
  const { gaps } = await collectRecords({ ledger, store }, heightsAfter(after, through), {
    signal: work.signal,
  });
  return {
    position: { pack, height: through < last.height ? through : 0 },
    hasLostRecords: gaps.some((height) => !last.gaps.includes(height)),
  };
}

/** Rereads every pack and drops damaged blocks from the store. */
export async function rereadAllPacks(store: BlockStore, { signal, show }: ProgressContext): Promise<void> {
  let count = 0;
  for await (const blocks of store.scan({ withIndex: true })) {
    count += blocks.length;
    show?.(() => `rereading: ${count} encrypted blocks`);
    signal?.throwIfAborted();
  }
  // Compact the store, because the index lists a damaged block until its pack is rewritten.
  await store.compact({ signal });
}

/** Verifies a copy of the accounts that is not being written to. */
export async function findAccountsDamage(file: string, work: ProgressContext): Promise<Damage | undefined> {
  if (!statSync(file, { throwIfNoEntry: false })?.size)
    return { part: 'accounts', file, place: 'missing or empty' };
  return await runSteps(verifyAccountsFile(file, { isAtRest: true }), work);
}
