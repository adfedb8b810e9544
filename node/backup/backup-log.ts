import { join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import type { NodeStatus } from '#node/api';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';
import { readFailedBackups } from './failed-backups.ts';
import { readBackupJob, readBackupJobs } from './backup-jobs.ts';

const FILE = 'backups.json';
const LOG_ENTRIES_MAX = 32;
const CONTINUOUS_FILE = 'continuous-backup.json';
/** Grace period after its interval before a continuous backup counts as late. */
const GRACE_MS = 10 * MINUTE_MS;
const PAUSE_FILE = 'backup-pause.json';
/** How long the night's copying may hold up the updates without an alarm. */
const PAUSE_MS_MAX = HOUR_MS;
const SNAPSHOT_AGE_MS_MAX = 2 * DAY_MS;
const NO_BACKUP = { atMs: null, missing: null, isContinuous: false, isLate: true };

const logEntrySchema = z.strictObject({
  /** When the backup was made. This also identifies it. */
  createdAtMs: z.int(),
  height: z.int(),
  bytes: z.int(),
  /**
   * Number of records, attachments and ledger blocks missing from the backup. Earlier releases did not record
   * this.
   */
  missing: z.optional(z.int()),
  verifiedAtMs: z.nullable(z.int()),
  /** Whether the last verification found it intact; null if it was never verified. */
  isWhole: z.nullable(z.boolean()),
});
/** One backup, as recorded in the node's data directory. Its location is not recorded. */
export type BackupLogEntry = z.infer<typeof logEntrySchema>;
const logSchema = z.strictObject({ backups: z.array(logEntrySchema).check(z.maxLength(LOG_ENTRIES_MAX)) });

/** The recorded backups, newest first; empty if the file is missing or invalid. */
export function readBackupLog(dataDir: string): BackupLogEntry[] {
  return tryReadJson(join(dataDir, FILE), logSchema)?.backups ?? [];
}

/** Adds an entry, replacing any earlier entry for the same backup. */
export function recordBackup(dataDir: string, line: BackupLogEntry): void {
  const others = readBackupLog(dataDir).filter(({ createdAtMs }) => createdAtMs !== line.createdAtMs);
  const backups = [line, ...others]
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs)
    .slice(0, LOG_ENTRIES_MAX);
  writeJson(join(dataDir, FILE), { backups });
}

const continuousSchema = z.object({
  directory: z.string(),
  intervalMs: z.int(),
  /** When the last successful update began. */
  atMs: z.nullable(z.int()),
  missing: z.int(),
  /** Why the last attempt failed. */
  error: z.nullable(z.string()),
  /**
   * Whether the last attempt could not find the backup at all, for example because its disk is not mounted.
   */
  isGone: z.optional(z.boolean()),
  isOnDataDisk: z.optional(z.boolean()),
  droppedLogLines: z.optional(z.object({ lines: z.int(), atMs: z.int() })),
});
/** The report that `phr backup follow` gives the node. */
export type ContinuousBackupNote = z.infer<typeof continuousSchema>;

export const readContinuousBackup = (dataDir: string): ContinuousBackupNote | undefined =>
  tryReadJson(join(dataDir, CONTINUOUS_FILE), continuousSchema);

export function recordContinuousBackup(dataDir: string, note: ContinuousBackupNote): void {
  writeJson(join(dataDir, CONTINUOUS_FILE), note);
}

const pauseSchema = z.object({ fromMs: z.int(), untilMs: z.int() });

/** Excuses the continuous backup from its updates until the result is disposed of. */
export function announceBackupPause(dataDir: string): Disposable {
  const [last, nowMs] = [tryReadJson(join(dataDir, PAUSE_FILE), pauseSchema), Date.now()];
  // Pauses with no update between them count as one.
  const isContinued = last && last.fromMs >= (readContinuousBackup(dataDir)?.atMs ?? Infinity);
  const fromMs = isContinued ? Math.min(last.fromMs, nowMs) : nowMs;
  const record = (untilMs: number): void => {
    try {
      writeJson(join(dataDir, PAUSE_FILE), { fromMs, untilMs });
    } catch {
      // A node whose disk is full must still be backed up.
    }
  };
  record(fromMs + PAUSE_MS_MAX);
  return { [Symbol.dispose]: () => record(Math.min(Date.now(), fromMs + PAUSE_MS_MAX)) };
}

/** A pause excuses only a backup that was on time when it began. */
export function isContinuousBackupLate(dataDir: string, note: ContinuousBackupNote, nowMs: number): boolean {
  const ageMsMax = note.intervalMs + GRACE_MS;
  const isLateAt = (timeMs: number): boolean => Math.abs(timeMs - (note.atMs ?? 0)) > ageMsMax;
  if (!isLateAt(nowMs)) return false;
  const pause = tryReadJson(join(dataDir, PAUSE_FILE), pauseSchema);
  return !pause || isLateAt(pause.fromMs) || nowMs < pause.fromMs || nowMs > pause.untilMs + ageMsMax;
}

export function readBackupStatus(dataDir: string, nowMs: number): NodeStatus['backup'] {
  const [newest, jobs] = [newestBackup(dataDir, nowMs), readBackupJobs(dataDir, nowMs)];
  if (newest === undefined && jobs.length === 0) return undefined;
  const daily = readBackupJob(dataDir, 'daily');
  const isOnDataDisk = readContinuousBackup(dataDir)?.isOnDataDisk || daily?.isOnDataDisk;
  return {
    ...(newest ?? NO_BACKUP),
    ...(jobs.length > 0 && { jobs }),
    ...(isOnDataDisk && { isOnDataDisk }),
    ...(daily?.delaysErasure && { delaysErasure: true }),
  };
}

/**
 * Reports on the continuous backup if there is one, or else on the newest backup that is not known to be
 * damaged. A backup dated in the future counts as late, since its age is unknown.
 */
function newestBackup(dataDir: string, nowMs: number): NodeStatus['backup'] {
  const continuous = readContinuousBackup(dataDir);
  const damage =
    continuous?.isGone || readFailedBackups(dataDir).length > 0 ? { isDamaged: true } : undefined;
  if (continuous !== undefined) {
    const { atMs, missing, droppedLogLines } = continuous;
    const isLate = isContinuousBackupLate(dataDir, continuous, nowMs);
    return {
      atMs,
      missing,
      isContinuous: true,
      isLate,
      ...damage,
      ...(droppedLogLines && { droppedLogLines }),
    };
  }
  const usable = readBackupLog(dataDir).filter(({ isWhole }) => isWhole !== false);
  const newest = usable.find(({ createdAtMs }) => createdAtMs <= nowMs + GRACE_MS) ?? usable[0];
  if (newest === undefined) return damage && { ...NO_BACKUP, ...damage };
  const { createdAtMs: atMs, missing = null } = newest;
  return {
    atMs,
    missing,
    isContinuous: false,
    isLate: Math.abs(nowMs - atMs) > SNAPSHOT_AGE_MS_MAX,
    ...damage,
  };
}
