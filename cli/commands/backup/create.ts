import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS } from '#base';
import type { Genesis } from '#consensus/ledger';
import {
  asAccountsDamage,
  copyBlocks,
  copyDatabase,
  copyLedger,
  countBlocks,
  damageBehind,
  deleteBlocks,
  hashFile,
  isCopyComplete,
  openBlockstore,
  readLedgerHead,
  syncDirectoryNow,
  type BlockCount,
  type CopyOptions,
  type Damage,
  type PackBucket,
} from '#storage';
import { dataLayout } from '#node/config';
import { UsageError } from '../../command.ts';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';
import { ledgerSteps, runSteps } from '../check/damage.ts';
import { BlockSet } from './block-set.ts';
import {
  isDailyCopy,
  manifestHead,
  writeBackupManifest,
  type Missing,
  type SnapshotManifest,
} from './manifest.ts';
import { collectAllRecords, dropErased, localFirst, type BlockSupplier } from './records.ts';
import { findAccountsDamage } from './reread.ts';

/** The file in an unfinished backup that records its source ledger and start time. */
const RESUME_FILE = 'begun.json';
/**
 * The maximum age at which an interrupted backup is resumed. After that, the operator expects a fresh one.
 */
const RESUME_AGE_MS_MAX = DAY_MS;
export const BACKUP_DATABASES = {
  ledger: 'ledger/ledger.sqlite',
  accounts: 'accounts/accounts.sqlite',
} as const;
export const BACKUP_BLOCKS_DIRECTORY = 'blocks';

const resumeSchema = z.object({ ledger: z.string(), atMs: z.int() });

/** Options that show progress while encrypted blocks are copied. `total` is their size, if known. */
export const blockCopyOptions = ({ signal, show }: ProgressContext, total?: number): CopyOptions => ({
  signal,
  onBlock: ({ count, bytes }) => show?.(() => formatProgressLine(bytes, total, `${count} encrypted blocks`)),
});

/** The error for a new copy that failed its checksums, and so must not be used as a backup. */
export const damagedSourceError = ({ part, place }: Damage): Error =>
  new Error(
    `the copy of the node's ${part === 'accounts' ? 'accounts' : 'ledger'} is damaged (${place}). Stop the node, run "phr check --repair" and start it again`,
  );

/** Like `copyLedger`, but after damage it advises a repair, and deletes the copy so that no run resumes it. */
export const copyNodeLedger: typeof copyLedger = async (from, to, options) => {
  try {
    await copyLedger(from, to, options);
  } catch (error) {
    const damage = damageBehind(error);
    if (damage === undefined) throw error;
    rmSync(dirname(to), { recursive: true });
    throw damagedSourceError(damage);
  }
};

/** Like `copyDatabase`, but after damage it advises a repair. */
export async function copyNodeAccounts(from: string, to: string): Promise<void> {
  try {
    await copyDatabase(from, to);
  } catch (error) {
    const damage = error instanceof Error && damageBehind(asAccountsDamage(error.cause, from));
    throw damage ? damagedSourceError(damage) : error;
  }
}

/** The directory in which a backup is built until it is complete. */
export const partialBackupPath = (directory: string): string => `${directory}.part`;

interface SnapshotInit {
  readonly dataDir: string;
  readonly directory: string;
  readonly name: string;
  readonly genesis: Genesis;
  readonly nowMs: number;
  /** Fetches blocks that the node does not hold. */
  readonly supply?: BlockSupplier;
  readonly remote?: PackBucket | undefined;
  /** An earlier backup on the same disk, whose blocks are shared rather than copied. */
  readonly earlier?: string | undefined;
  /** The number of ledger bytes that are copied and synced to disk in one step. */
  readonly stepBytes?: number;
}

interface Collected {
  readonly blocks: BlockCount;
  readonly missing: Missing;
}

/**
 * Backs up the ledger, accounts and blocks of a running or stopped node into a new directory. The node's key
 * is not included. Neither is the journal, which must never be restored: a node without it stays silent until
 * the network has moved past anything that it may have signed. An interrupted backup resumes, and reflects
 * the moment at which its ledger was read.
 */
export async function createBackup(
  init: SnapshotInit,
  work: ProgressContext = {},
): Promise<SnapshotManifest & Collected> {
  const { directory } = init;
  const layout = dataLayout(init.dataDir);
  if (existsSync(directory))
    throw new UsageError(`${directory} already exists: a backup needs a new directory`);
  if (!existsSync(join(layout.ledger, 'ledger.sqlite'))) throw new UsageError('the node has no ledger yet');
  const part = partialBackupPath(directory);
  if (isDailyCopy(part)) rmSync(part, { recursive: true });
  mkdirSync(part, { recursive: true, mode: 0o700 });
  const ledger = join(part, BACKUP_DATABASES.ledger);
  const createdAtMs = snapshotTime(part, layout.ledger, init.nowMs);
  const { signal, show } = work;
  await copyNodeLedger(join(layout.ledger, 'ledger.sqlite'), ledger, {
    signal,
    stepBytes: init.stepBytes,
    onRows: ({ bytes, total }) => show?.(() => formatProgressLine(bytes, total, 'rows of the ledger')),
    onHeight: (height, last) => show?.(() => `ledger: block ${height} of ${last}`),
  });
  const head = readLedgerHead(ledger)?.block;
  // Delete an empty copy. Otherwise the next run would resume it, and fail even after the node has its first
  // block.
  if (head === undefined) rmSync(part, { recursive: true });
  const manifest = manifestHead(init, head);
  rmSync(dirname(join(part, BACKUP_DATABASES.accounts)), { recursive: true, force: true });
  const hasAccounts = existsSync(layout.accounts);
  if (hasAccounts) await copyNodeAccounts(layout.accounts, join(part, BACKUP_DATABASES.accounts));
  const damage =
    (await runSteps(ledgerSteps(dirname(ledger)), work)) ??
    (hasAccounts ? await findAccountsDamage(join(part, BACKUP_DATABASES.accounts), work) : undefined);
  if (damage) {
    rmSync(dirname(ledger), { recursive: true });
    throw damagedSourceError(damage);
  }
  // Collect blocks after copying the ledger, so that every block that it refers to is included.
  const list: SnapshotManifest & Collected = {
    ...manifest,
    version: 1,
    createdAtMs,
    ...(await collectBlocks(init, part, work)),
    ledger: await hashFile(ledger, {
      signal,
      onBytes: (bytes) => show?.(() => formatProgressLine(bytes, statSync(ledger).size, 'ledger')),
    }),
    accounts: hasAccounts ? await hashFile(join(part, BACKUP_DATABASES.accounts)) : null,
  };
  // Write and sync the manifest last, so that a backup under its final name is always complete.
  writeBackupManifest(part, list);
  rmSync(join(part, RESUME_FILE));
  syncDirectoryNow(part);
  renameSync(part, directory);
  syncDirectoryNow(dirname(directory));
  return list;
}

/**
 * The time at which the ledger in `part` was or will be read. Leftovers that are too old or from another
 * ledger are discarded.
 */
function snapshotTime(part: string, source: string, nowMs: number): number {
  const [note, copy] = [join(part, RESUME_FILE), join(part, BACKUP_DATABASES.ledger)];
  // A restore replaces the directory and its block file, so identify the ledger by its inode as well as its
  // path.
  const { ino, birthtimeMs } = statSync(source);
  const ledger = `${source} ${ino} ${birthtimeMs}`;
  try {
    const begun = resumeSchema.parse(JSON.parse(readFileSync(note, 'utf8')));
    if (begun.ledger !== ledger) throw new Error('of another ledger');
    if (isCopyComplete(copy) && Math.abs(nowMs - begun.atMs) <= RESUME_AGE_MS_MAX) return begun.atMs;
    // Only a finished copy expires by age. An unfinished one is resumed if its rows are still current.
    if (isCopyComplete(copy)) throw new Error('too old');
  } catch {
    rmSync(dirname(copy), { recursive: true, force: true });
  }
  writeFileSync(note, JSON.stringify({ ledger, atMs: nowMs }), { mode: 0o600, flush: true });
  return nowMs;
}

/** Copies the node's encrypted blocks, and fetches any others that the copied ledger refers to. */
async function collectBlocks(init: SnapshotInit, part: string, work: ProgressContext): Promise<Collected> {
  const [from, to] = [dataLayout(init.dataDir), dataLayout(part)];
  await using local = await openBlockstore(from.blocks, { mode: 'read' });
  await using store = await openBlockstore(to.blocks, { mode: 'archive' });
  await using earlier =
    init.earlier === undefined
      ? undefined
      : await openBlockstore(dataLayout(init.earlier).blocks, { mode: 'read' });
  if (earlier) {
    work.show?.(() => 'verifying the packs of the previous backup');
    await store.sharePacks(earlier, work.signal);
  }
  await copyBlocks(local, store, blockCopyOptions(work));
  using needed = earlier && new BlockSet();
  // Only blocks that the earlier backup lacks are read from the bucket. If it is unavailable, other members
  // supply them.
  await using offloaded =
    init.remote && (await openBlockstore(from.blocks, { mode: 'read', remote: init.remote }));
  const download = offloaded ? localFirst(offloaded, init.supply) : init.supply;
  const supply = earlier ? localFirst(earlier, download) : download;
  const { missing } = await collectAllRecords(
    { copy: to.ledger, original: from.ledger, store, supply, needed },
    work,
  );
  // Packs shared with the earlier backup may contain blocks that have been deleted since.
  if (needed)
    await deleteBlocks(store, async (cid) => !needed.has(cid) && !(await local.has(cid)), work.signal);
  // An interrupted run may have copied blocks that have been erased since.
  await dropErased(store, from.ledger);
  await store.compact({ signal: work.signal });
  return { blocks: await countBlocks(store, blockCopyOptions(work)), missing };
}
