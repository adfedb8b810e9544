/** Makes or verifies one backup for a command, and reports the result to the terminal and the node's status. */
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { decodeGenesis } from '#consensus/ledger';
import { recordBackupJob } from '#node/backup/backup-jobs.ts';
import { readContinuousBackup, recordBackup } from '#node/backup/backup-log.ts';
import {
  findFailedBackup,
  forgetFailedBackup,
  forgetFailedBackups,
  recordFailedBackup,
} from '#node/backup/failed-backups.ts';
import { errorCode } from '#node/runtime/logger.ts';
import { lockHolderPid } from '#storage';
import { verifyBackup } from './verify-and-restore.ts';
import { holdsContinuousBackup } from './continuous.ts';
import { BACKUP_DATABASES, createBackup, partialBackupPath } from './create.ts';
import { isGood, type BackupVerification } from './finding.ts';
import {
  backupSize,
  findBackupManifest,
  hasManifest,
  isBackupOf,
  isContinuous,
  type BackupManifest,
  type Missing,
} from './manifest.ts';
import { createNodeSupplier } from './node-supplier.ts';
import { countMissing, describeCoverage } from './records.ts';
import { isCopyOfDatedBackup } from './rotate.ts';
import { EXIT, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { withProgress } from '../../terminal/progress.ts';
import { openNodeBucket } from '../../node-bucket.ts';
import { readNodeStartInputs } from '../start.ts';
import { printFinding } from '../../terminal/text.ts';
import { loadNativeBackend } from '../../native-backend.ts';
import { requireNodeUser } from '../../files/owner.ts';
import type { BlockSet } from './block-set.ts';
import { databaseBytes } from './daily-copy.ts';

interface NewBackup {
  readonly list: BackupManifest & { readonly missing: Missing };
  readonly bytes: number;
  /** The number of encrypted blocks. */
  readonly blocks: number;
}

export function placeOf({ options }: CommandArgs) {
  const { config, genesis } = readNodeStartInputs(options.requiredPath('config'));
  requireNodeUser(config);
  return { config, genesis: decodeGenesis(genesis) };
}

/** The node to back up, and where the records that it lacks come from. */
export async function sourceOf(args: CommandArgs) {
  const { options, io } = args;
  const { config, genesis } = placeOf(args);
  const backend = await loadNativeBackend();
  const supply = createNodeSupplier(config, backend, io.signal);
  const remote = openNodeBucket(options.requiredPath('config'), backend, io.signal);
  const wasRunning = lockHolderPid(config.dataDir) !== undefined;
  return {
    dataDir: config.dataDir,
    name: config.name,
    genesis,
    nowMs: Date.now(),
    supply,
    remote,
    wasRunning,
  };
}

export async function createAndReport(args: CommandArgs, directory: string, earlier: string | undefined) {
  const { options, io } = args;
  const init = { ...(await sourceOf(args)), directory, earlier };
  const list = await withProgress(io, options.flag('json'), (work) => createBackup(init, work)).catch(
    (error: unknown) => {
      const part = partialBackupPath(directory);
      if (existsSync(part))
        io.err(`not finished: the partial copy is in ${part}; run the same command to resume\n`);
      throw error;
    },
  );
  return reportNewBackup(args, init, { list, bytes: backupSize(list), blocks: list.blocks.count });
}

export function reportNewBackup(
  { options, io }: CommandArgs,
  { dataDir, nowMs, wasRunning }: { dataDir: string; nowMs: number; wasRunning: boolean },
  backup: NewBackup,
): NewBackup & { code: ExitCode } {
  const { list, bytes, blocks } = backup;
  recordBackup(dataDir, logEntryOf(list, bytes, list.missing));
  const isFollowed = readContinuousBackup(dataDir) !== undefined;
  forgetFailedBackups(dataDir, (failed) => !(failed.isContinuous && isFollowed));
  const isComplete = countMissing(list.missing) === 0;
  if (!options.flag('json')) {
    io.out(`backup of ${list.name} at height ${list.height}: ${bytes} bytes\n`);
    if (list.createdAtMs !== nowMs)
      io.out(`its ledger dates from ${new Date(list.createdAtMs).toISOString()}, when the backup started\n`);
    io.out(`${blocks} encrypted blocks; the journal and the node's key are not included\n`);
    io.out(`${describeCoverage(list.missing)}\n`, isComplete ? 'green' : 'red');
    if (!isComplete) io.out('back up again while this node and the other members are running\n');
  }
  // A backup of a stopped node exits with 0 even if it is incomplete, because existing scripts rely on that.
  return { ...backup, code: isComplete || !wasRunning ? EXIT.ok : EXIT.degraded };
}

/** Prints the findings unless JSON is wanted, and passes the result on to the node's status. */
export async function verifyAndReport(args: CommandArgs, directory: string, needed?: BlockSet) {
  const { options, io } = args;
  const { dataDir, name } = placeOf(args).config;
  const verification = await verificationOf(args, directory);
  const { list, genesis } = verification;
  const earlierFailure = findFailedBackup(dataDir, directory);
  const isOurs = (!list || isBackupOf(list, name, genesis)) && existsSync(dataDir);
  const followed = readContinuousBackup(dataDir)?.directory;
  const isFollowed =
    followed === undefined || (existsSync(followed) && realpathSync(followed) === realpathSync(directory));
  const repairsItself = isOurs && isFollowed && holdsContinuousBackup(directory);
  const fail = (): void => {
    if (isOurs) recordFailedBackup(dataDir, directory, repairsItself);
  };
  const findings = await withProgress(io, options.flag('json'), (work) =>
    verifyBackup({ ...verification, needed }, options.path('scratch'), work),
  ).catch(failingWith(fail, io.signal));
  const isWhole = isGood(findings);
  if (!options.flag('json')) for (const finding of findings) printFinding(io, finding);
  if (isWhole) forgetFailedBackup(dataDir, earlierFailure);
  else fail();
  if (isWhole && isFollowed && followed !== undefined)
    recordBackupJob(dataDir, 'verification', { directory: followed, atMs: Date.now() });
  // The log knows a backup only by its time, so a copy's result would decide whether the original is pruned.
  const isCopy = list && isCopyOfDatedBackup(dataDir, directory, list.createdAtMs);
  if (isOurs && list && !isCopy && !holdsContinuousBackup(directory)) {
    const { blocks, missing } = findings.at(-1) ?? {};
    const bytes = isContinuous(list) ? databaseBytes(directory) + (blocks?.bytes ?? 0) : backupSize(list);
    recordBackup(dataDir, { ...logEntryOf(list, bytes, missing), verifiedAtMs: Date.now(), isWhole });
  }
  return { list, findings, isWhole, repairsItself };
}

/**
 * Returns a `catch` handler that records a scheduled run as failed, unless it was cancelled or another run is
 * active.
 */
export const failingWith =
  (record: (error: unknown) => void, signal: AbortSignal) =>
  (error: unknown): never => {
    if (!signal.aborted && errorCode(error) !== 'directory-locked') record(error);
    throw error;
  };

export async function verificationOf(args: CommandArgs, directory: string): Promise<BackupVerification> {
  if (!hasManifest(directory) && !existsSync(join(directory, BACKUP_DATABASES.ledger)))
    throw new UsageError(`${directory} is not a backup`);
  const { genesis } = placeOf(args);
  return { directory, list: findBackupManifest(directory), genesis, backend: await loadNativeBackend() };
}

const logEntryOf = (list: BackupManifest, bytes: number, missing: Missing | undefined) => ({
  createdAtMs: list.createdAtMs,
  height: list.height,
  bytes,
  ...(missing && { missing: countMissing(missing) }),
  verifiedAtMs: null,
  isWhole: null,
});

export const summaryOf = (list: BackupManifest | undefined, missing: Missing | undefined) => ({
  name: list?.name,
  createdAtMs: list?.createdAtMs,
  height: list?.height,
  stateRoot: list?.stateRoot,
  ...(list && !isContinuous(list) && { bytes: backupSize(list), blocks: list.blocks.count }),
  isComplete: missing !== undefined && countMissing(missing) === 0,
  missing,
});
