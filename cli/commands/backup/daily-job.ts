/** `phr backup rotate`, and the service's weekly verification. */
import { existsSync, mkdirSync } from 'node:fs';
import { readBackupJob, recordBackupJob } from '#node/backup/backup-jobs.ts';
import { isContinuousBackupLate, readContinuousBackup } from '#node/backup/backup-log.ts';
import { recordFailedBackup } from '#node/backup/failed-backups.ts';
import { describeDamage, type DamageListener, lockDirectory } from '#storage';
import { holdsContinuousBackup } from './continuous.ts';
import { type BackupFinding } from './finding.ts';
import { guardLedgerLog } from './log-guard.ts';
import { isContinuous, isDailyCopy } from './manifest.ts';
import { isVerificationDue, listBackupsIn, nextBackupIn, pruneBackups } from './rotate.ts';
import { requireBackupDisk, requireParent } from './target.ts';
import { discardInterruptedVerifications } from './verify-and-restore.ts';
import { EXIT, jsonLine, type CommandArgs, type ExitCode } from '../../command.ts';
import { withProgress } from '../../terminal/progress.ts';
import { printFinding } from '../../terminal/text.ts';
import { reasonOf } from '../../errors/reason.ts';
import { isSameDisk } from '../../files/disks.ts';
import { BlockSet } from './block-set.ts';
import { copyContinuousBackup, dropUnlinkedBlocks } from './daily-copy.ts';
import {
  createAndReport,
  failingWith,
  placeOf,
  reportNewBackup,
  sourceOf,
  summaryOf,
  verifyAndReport,
} from './reports.ts';

export const KEEP_DEFAULT = 7;

export const keepOption = ({ options }: CommandArgs): number =>
  options.integer('keep', { min: 1, max: 1000 }) ?? KEEP_DEFAULT;

/** Makes the daily backup, and records its outcome for the node's status. */
export async function rotate(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { config, genesis } = placeOf(args);
  const { dataDir } = config;
  const directory = options.requiredPath('backup');
  const keep = keepOption(args);
  // A mistyped command must not overwrite the status of the real job.
  const isScheduled =
    existsSync(dataDir) && (readBackupJob(dataDir, 'daily')?.directory ?? directory) === directory;
  const note = (outcome: { error?: string; delaysErasure?: boolean }): void => {
    if (isScheduled) recordBackupJob(dataDir, 'daily', { directory, ...outcome });
  };
  // The job is noted first, so that it becomes overdue even if every run hangs or is killed.
  note({});
  const code = await addDatedBackup(args, directory, keep).catch(
    failingWith((error) => note({ error: reasonOf(error) }), io.signal),
  );
  if (code === EXIT.error) note({ error: 'the new backup failed its verification' });
  else {
    const isOnDataDisk = await isSameDisk(directory, dataDir);
    recordBackupJob(dataDir, 'daily', { directory, atMs: Date.now(), error: null, isOnDataDisk });
  }
  note({ delaysErasure: listBackupsIn(directory, { config, genesis }, Date.now()).length > keep });
  return code;
}

/** Verifies the newest daily copy, or the continuous backup itself if there is no recent one. */
export async function verifyWeekly(args: CommandArgs): Promise<ExitCode> {
  const { config, genesis } = placeOf(args);
  const continuous = args.options.requiredPath('backup');
  const daily = readBackupJob(config.dataDir, 'daily');
  const [newest] =
    daily?.error === null && existsSync(daily.directory)
      ? listBackupsIn(daily.directory, { config, genesis }, Date.now())
      : [];
  const copy = newest?.manifest && isDailyCopy(newest.directory) ? newest : undefined;
  if (copy?.isVerified) {
    recordBackupJob(config.dataDir, 'verification', { directory: continuous, atMs: Date.now() });
    return EXIT.ok;
  }
  const { isWhole } = await (copy
    ? verifyCopy(args, copy.directory, continuous)
    : verifyAndReport(args, continuous));
  return isWhole ? EXIT.ok : EXIT.error;
}

async function addDatedBackup(args: CommandArgs, folder: string, keep: number): Promise<ExitCode> {
  const { options, io } = args;
  const { config, genesis } = placeOf(args);
  requireParent(folder);
  await requireBackupDisk(config.dataDir, folder, options.flag('new'));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  using lock = new DisposableStack();
  lock.defer(lockDirectory(folder));
  lock.use(guardLedgerLog(io, config.dataDir));
  for (const place of [folder, options.path('scratch')])
    if (place !== undefined && existsSync(place)) discardInterruptedVerifications(place);
  const backups = () => listBackupsIn(folder, { config, genesis }, Date.now());
  const earlier = backups().find(({ manifest }) => manifest)?.directory;
  const directory = nextBackupIn(folder, Date.now());
  const copy = await tryCopy(args, directory, earlier);
  const { list, code, bytes, blocks } =
    copy ??
    (await createAndReport(args, directory, earlier).catch(
      failingWith(() => recordFailedBackup(config.dataDir, folder, false), io.signal),
    ));
  const { findings, isWhole } = !copy
    ? await verifyAndReport(args, directory)
    : copy.hasMetDamage || isVerificationDue(backups(), keep)
      ? await verifyCopy(args, directory, copy.continuous)
      : reportChecksums(args, copy.findings);
  const deleted = isWhole ? pruneBackups(backups(), keep) : [];
  if (options.flag('json'))
    io.out(
      jsonLine({ ...summaryOf(list, list.missing), bytes, blocks, directory, isWhole, findings, deleted }),
    );
  else {
    io.out(
      isWhole
        ? `the backup is in ${directory}\n`
        : `${directory} failed its verification, so no older backup was deleted\n`,
    );
    for (const old of deleted) io.out(`deleted ${old}\n`);
  }
  return isWhole ? code : EXIT.error;
}

/** Copies the continuous backup. Returns undefined if there is none that works, so that the node is read instead. */
async function tryCopy(args: CommandArgs, directory: string, earlier: string | undefined) {
  const { options, io } = args;
  const node = await sourceOf(args);
  const note = readContinuousBackup(node.dataDir);
  // A backup that is no longer followed must not be updated, because its operator may be keeping it as it is.
  if (!note || isContinuousBackupLate(node.dataDir, note, node.nowMs)) return undefined;
  const continuous = note.directory;
  let hasMetDamage = false;
  const warn = (fault: string): void => {
    hasMetDamage = true;
    io.err(`${fault}: repairing the continuous backup. Older daily backups may share this damage\n`);
  };
  const onDamage: DamageListener = (damage) => warn(describeDamage(damage));
  try {
    if (!holdsContinuousBackup(continuous)) throw new Error('it is gone');
    // The second attempt repairs what the first has found.
    for (const target of [
      { directory, earlier },
      { directory, earlier: undefined },
    ]) {
      const copy = await withProgress(io, options.flag('json'), (work) =>
        copyContinuousBackup({ ...node, directory: continuous, onDamage }, target, work),
      );
      if (!('fault' in copy))
        return { ...copy, ...reportNewBackup(args, node, copy), continuous, hasMetDamage };
      warn(copy.fault);
    }
  } catch (error) {
    if (io.signal.aborted || existsSync(directory)) throw error;
    io.err(`${continuous} cannot be copied (${reasonOf(error)}), so the backup is made from the node\n`);
  }
  return undefined;
}

function reportChecksums({ options, io }: CommandArgs, findings: BackupFinding[]) {
  if (!options.flag('json')) for (const finding of findings) printFinding(io, finding);
  return { findings, isWhole: true };
}

/** Verifies the newest copy. The result also holds for the continuous backup, which has the same contents. */
async function verifyCopy(args: CommandArgs, directory: string, continuous: string) {
  const { options, io } = args;
  const { dataDir } = placeOf(args).config;
  using needed = new BlockSet();
  const result = await verifyAndReport(args, directory, needed);
  const { list, isWhole } = result;
  if (isWhole && list && isContinuous(list)) {
    await withProgress(io, options.flag('json'), (work) =>
      dropUnlinkedBlocks({ dataDir, directory: continuous }, list, needed, work),
    );
    if (readBackupJob(dataDir, 'verification'))
      recordBackupJob(dataDir, 'verification', { directory: continuous, atMs: Date.now() });
  } else recordFailedBackup(dataDir, continuous, true);
  return result;
}
