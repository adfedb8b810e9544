/**
 * The scheduled jobs beside the continuous backup. Each is judged by the age of its last success, because a
 * job that no longer starts cannot report its own failure.
 */
import { join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS, HOUR_MS } from '#base';
import type { NodeStatus } from '#node/api';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';

export const BACKUP_JOBS = ['daily', 'verification'] as const;
export type BackupJob = (typeof BACKUP_JOBS)[number];

const AGE_MS_MAX: Readonly<Record<BackupJob, number>> = { daily: 2 * DAY_MS, verification: 9 * DAY_MS };

const noteSchema = z.object({
  directory: z.string(),
  /** When the job was first scheduled or tried. */
  sinceMs: z.int(),
  /** When it last succeeded. */
  atMs: z.nullable(z.int()),
  /** Why the last attempt failed. */
  error: z.nullable(z.string()),
  isOnDataDisk: z.optional(z.boolean()),
  /** Whether the last attempt had to keep a backup that was due for deletion. */
  delaysErasure: z.optional(z.boolean()),
});
type JobNote = z.infer<typeof noteSchema>;

/** Each job has its own file, since the jobs may run in separate processes. */
export const backupJobFile = (dataDir: string, job: BackupJob): string => join(dataDir, `backup-${job}.json`);

export const readBackupJob = (dataDir: string, job: BackupJob): JobNote | undefined =>
  tryReadJson(backupJobFile(dataDir, job), noteSchema);

/** Updates a job's note. Successes in another directory no longer count. */
export function recordBackupJob(
  dataDir: string,
  job: BackupJob,
  change: Pick<JobNote, 'directory'> & Partial<JobNote>,
): void {
  const known = readBackupJob(dataDir, job);
  const before =
    known?.directory === change.directory ? known : { sinceMs: Date.now(), atMs: null, error: null };
  writeJson(backupJobFile(dataDir, job), { ...before, ...change });
}

/** A job is late if its last attempt failed, or its last success is too old or dated in the future. */
export function readBackupJobs(
  dataDir: string,
  nowMs: number,
): NonNullable<NonNullable<NodeStatus['backup']>['jobs']> {
  return BACKUP_JOBS.flatMap((name) => {
    const note = readBackupJob(dataDir, name);
    if (note === undefined) return [];
    const ageMs = nowMs - (note.atMs ?? note.sinceMs);
    const isLate = note.error !== null || ageMs > AGE_MS_MAX[name] || ageMs < -HOUR_MS;
    return { name, atMs: note.atMs, isLate };
  });
}
