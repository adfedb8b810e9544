/** `phr backup run`: the continuous backup, the daily backup and the weekly verification in one process. */
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { HOUR_MS, sleep } from '#base';
import { BACKUP_JOBS, readBackupJob, recordBackupJob, type BackupJob } from '#node/backup/backup-jobs.ts';
import { readContinuousBackup } from '#node/backup/backup-log.ts';
import { loadConfig } from '#node/config';
import { EXIT, type CommandArgs, type ExitCode } from '../../command.ts';
import { reasonOf } from '../../errors/reason.ts';
import { Options } from '../../options.ts';
import { follow } from './follow.ts';

const POLL_MS = 5_000;
const RETRY_MS = HOUR_MS;

type Jobs = Readonly<Record<BackupJob, (args: CommandArgs) => Promise<ExitCode>>>;

/** Whether a job has not succeeded since its latest start: 01:00 each day, or 04:00 on Sunday. */
export function isDue(job: BackupJob, lastMs: number | null, nowMs: number, delayMs: number): boolean {
  const start = new Date(nowMs);
  const [hour, days] = job === 'daily' ? [1, 1] : [4, 7];
  start.setDate(start.getDate() - (start.getDay() % days));
  if (start.setHours(hour, 0, 0, 0) + delayMs > nowMs) start.setDate(start.getDate() - days);
  return lastMs === null || lastMs < start.setHours(hour) || lastMs > nowMs;
}

export async function runSchedule({ options, io }: CommandArgs, jobs: Jobs): Promise<ExitCode> {
  const { dataDir } = loadConfig(options.requiredPath('config'));
  const disk = options.requiredPath('backup');
  const continuous = join(disk, 'continuous');
  const directories = { daily: join(disk, 'daily'), verification: continuous };
  const ended = new AbortController();
  const signal = AbortSignal.any([io.signal, ended.signal]);
  const argsFor = (backup: string, more = {}): CommandArgs => ({
    options: new Options({ ...options.values, backup, ...more }, io.cwd),
    positionals: [],
    io: { ...io, signal },
  });
  // The delay staggers the members, who fetch records from each other.
  const delayMs = randomInt(HOUR_MS);
  // Successes on the disk that was replaced do not count.
  const isNewDisk = options.flag('new') && !existsSync(directories.daily);
  const triedMs = new Map<BackupJob, number>();

  const runIfDue = async (job: BackupJob): Promise<ExitCode> => {
    const [directory, note] = [directories[job], readBackupJob(dataDir, job)];
    const isFirst = isNewDisk && !triedMs.has(job);
    const lastMs = !isFirst && note?.directory === directory && note.error === null ? note.atMs : null;
    if (signal.aborted || !isDue(job, lastMs, Date.now(), delayMs)) return EXIT.ok;
    if (performance.now() - (triedMs.get(job) ?? -RETRY_MS) < RETRY_MS) return EXIT.ok;
    triedMs.set(job, performance.now());
    try {
      recordBackupJob(dataDir, job, { directory });
      return await jobs[job](argsFor(directory, { new: false }));
    } catch (error) {
      if (!signal.aborted) io.err(`${new Date().toISOString()} ${job} job failed: ${reasonOf(error)}\n`);
      return EXIT.error;
    }
  };
  const runDueJobs = async (): Promise<ExitCode[]> => {
    // The first update shows that the node has a ledger, and that the disk is the intended one.
    const note = readContinuousBackup(dataDir);
    const codes: ExitCode[] = [];
    if (note?.directory === continuous && note.atMs !== null && !note.isGone)
      for (const job of BACKUP_JOBS) codes.push(await runIfDue(job));
    return codes;
  };

  if (options.flag('once')) {
    const codes = [await follow(argsFor(continuous)), ...(await runDueJobs())];
    signal.throwIfAborted();
    return [EXIT.error, EXIT.degraded].find((code) => codes.includes(code)) ?? EXIT.ok;
  }
  const repeatJobs = async (): Promise<void> => {
    while (!signal.aborted) await sleep(POLL_MS, signal).then(runDueJobs, () => undefined);
  };
  // The jobs run beside the updates, so that a long daily backup does not age the continuous one.
  const [code] = await Promise.all([follow(argsFor(continuous)).finally(() => ended.abort()), repeatJobs()]);
  return code;
}
