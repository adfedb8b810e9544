/**
 * A daily backup that is a file copy of the continuous one. It shares the packs and omits the state's pages,
 * so making it decodes no block.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { announceBackupPause } from '#node/backup/backup-log.ts';
import { recordFailedBackup } from '#node/backup/failed-backups.ts';
import { dataLayout } from '#node/config';
import { BlockReferences } from '#node/retention/block-references.ts';
import {
  deleteBlocks,
  describeDamage,
  linkBlockstore,
  openBlockstore,
  openLedgerReader,
  PAGES_FILE,
  syncDirectoryNow,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { ledgerSteps, runSteps } from '../check/damage.ts';
import type { BlockSet } from './block-set.ts';
import { lockContinuousBackup, updateLockedBackup, type ContinuousBackupInit } from './continuous.ts';
import { partialBackupPath } from './create.ts';
import { INTACT_FILES, type BackupFinding } from './finding.ts';
import { fingerprintPacks, hasSamePacks, writeHints } from './hints.ts';
import {
  DAILY_COPY_FILE,
  findBackupManifest,
  isContinuous,
  writeBackupManifest,
  type ContinuousManifest,
} from './manifest.ts';
import { collectRecords, dropErased, heightsAfter } from './records.ts';
import { findAccountsDamage } from './reread.ts';
import { copyFolder, manifestFault } from './stage-databases.ts';
import { verifyRecords } from './verify-records.ts';

interface CopyTarget {
  readonly directory: string;
  /** The previous daily backup. */
  readonly earlier: string | undefined;
}

interface DailyCopy {
  readonly list: ContinuousManifest;
  readonly bytes: number;
  /** The number of encrypted blocks. */
  readonly blocks: number;
  readonly findings: BackupFinding[];
}

/**
 * Updates the continuous backup, copies it, and verifies every checksum of the copy. A damaged copy is deleted,
 * and the next update repairs the continuous backup.
 */
export async function copyContinuousBackup(
  source: ContinuousBackupInit,
  { directory, earlier }: CopyTarget,
  work: ProgressContext,
): Promise<DailyCopy | { fault: string }> {
  const part = partialBackupPath(directory);
  const list = await copyFiles(source, { directory: part, earlier }, work);
  const copy = await verifyChecksums(part, list, work);
  if ('fault' in copy) {
    recordFailedBackup(source.dataDir, source.directory, true);
    rmSync(part, { recursive: true });
  } else renameSync(part, directory);
  syncDirectoryNow(dirname(directory));
  return copy;
}

async function copyFiles(
  source: ContinuousBackupInit,
  { directory, earlier }: CopyTarget,
  work: ProgressContext,
): Promise<ContinuousManifest> {
  using paused = new DisposableStack();
  paused.defer(await lockContinuousBackup(source.directory, work));
  // The data from before a time jump serves only the continuous backup.
  const { jump, ...list } = await updateLockedBackup({ ...source, rereads: false }, work);
  paused.use(announceBackupPause(source.dataDir));
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { mode: 0o700 });
  writeFileSync(join(directory, DAILY_COPY_FILE), '', { flush: true });
  const [from, to] = [dataLayout(source.directory), dataLayout(directory)];
  await copyFolder(from.ledger, to.ledger, work, PAGES_FILE);
  await copyFolder(dirname(from.accounts), dirname(to.accounts), work);
  for await (const path of linkBlockstore(from.blocks, to.blocks, earlier && dataLayout(earlier).blocks)) {
    work.show?.(() => path);
    work.signal?.throwIfAborted();
  }
  if (jump) {
    await using store = await openBlockstore(to.blocks, { mode: 'archive' });
    await dropErased(store, from.ledger);
    await store.compact({ signal: work.signal });
  }
  writeHints(directory, { packs: fingerprintPacks(source.directory, list) });
  writeBackupManifest(directory, list);
  return list;
}

async function verifyChecksums(
  directory: string,
  list: ContinuousManifest,
  work: ProgressContext,
): Promise<DailyCopy | { fault: string }> {
  const { ledger, accounts } = dataLayout(directory);
  const damage =
    (await runSteps(ledgerSteps(ledger), work)) ??
    (list.accountsStamp === '' ? undefined : await findAccountsDamage(accounts, work));
  const fault = damage ? describeDamage(damage) : manifestFault(ledger, list);
  if (fault !== undefined) return { fault };
  const records = await verifyRecords({ directory, list }, directory, work, {
    trustsManifest: true,
  });
  const { state, text, blocks } = records;
  if (state === 'failed' || blocks === undefined) return { fault: text };
  return {
    list,
    findings: [INTACT_FILES, records],
    blocks: blocks.count,
    bytes: blocks.bytes + databaseBytes(directory),
  };
}

/** The size of a copy's ledger and accounts. */
export function databaseBytes(directory: string): number {
  const { ledger, accounts } = dataLayout(directory);
  const files = existsSync(ledger) ? readdirSync(ledger).map((name) => join(ledger, name)) : [];
  return [...files, accounts].reduce(
    (sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

/**
 * Deletes the blocks of a continuous backup that no live record links. These are the bodies of erased records
 * that its node never held, and so could not list. Only a pass over the whole chain shows that nobody shares them.
 * @param needed the blocks that a verification has found necessary for `copy`
 */
export async function dropUnlinkedBlocks(
  { dataDir, directory }: Pick<ContinuousBackupInit, 'dataDir' | 'directory'>,
  copy: ContinuousManifest,
  needed: BlockSet,
  work: ProgressContext,
): Promise<void> {
  using paused = new DisposableStack();
  paused.defer(await lockContinuousBackup(directory, work));
  paused.use(announceBackupPause(dataDir));
  const layout = dataLayout(directory);
  const list = findBackupManifest(directory);
  if (!list || !isContinuous(list) || !hasSamePacks(directory, list) || manifestFault(layout.ledger, copy))
    return;
  // An earlier height may need a block after a time jump, and so may a header that is still missing.
  if (list.jump || list.missing.records > 0) return;
  using ledger = openLedgerReader(layout.ledger, { isAtRest: true });
  const onDamage = (): void => recordFailedBackup(dataDir, directory, true);
  await using store = await openBlockstore(layout.blocks, { mode: 'archive', onDamage });
  const heights = heightsAfter(copy.height, ledger.height, copy.gaps);
  const { missing } = await collectRecords({ ledger, store, needed }, heights, work);
  // The body of a damaged header would look unlinked.
  if (missing.records + missing.ledgerBlocks > 0) return onDamage();
  const references = new BlockReferences(ledger);
  await deleteBlocks(
    store,
    (cid) => !needed.has(cid) && !references.isLinked(cid.multihash.digest),
    work.signal,
  );
  await store.compact({ signal: work.signal });
  if (store.quarantined === 0) writeHints(directory, { packs: fingerprintPacks(directory, list) });
}
