/** The name format of the dated backups in a folder that `phr backup rotate` manages. */
import { readdirSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Genesis } from '#consensus/ledger';
import { readBackupJob } from '#node/backup/backup-jobs.ts';
import { readBackupLog } from '#node/backup/backup-log.ts';
import { partialBackupPath } from './create.ts';
import {
  findBackupManifest,
  isBackupOf,
  isContinuous,
  isDailyCopy,
  type BackupManifest,
} from './manifest.ts';
import { countMissing } from './records.ts';

const DATED = /^\d{4}-\d\d-\d\dT\d{6}\.\d{3}Z$/;
/** Of this many consecutive backups, at least one is verified. */
const VERIFIED_ONE_IN = 7;

interface Owner {
  readonly config: { readonly dataDir: string; readonly name: string };
  readonly genesis: Genesis;
}

interface DatedBackup {
  readonly directory: string;
  /** Undefined if the backup is known to be damaged. */
  readonly manifest: BackupManifest | undefined;
  /** Whether it has passed a verification that rebuilt its state. */
  readonly isVerified: boolean;
}

/** Returns the directory for the next backup, and moves the partial files of an interrupted backup there. */
export function nextBackupIn(folder: string, nowMs: number): string {
  const directory = join(folder, new Date(nowMs).toISOString().replaceAll(':', ''));
  const [part, ...older] = readdirSync(folder)
    .filter((name) => name.endsWith('.part') && DATED.test(name.slice(0, -'.part'.length)))
    .toSorted()
    .toReversed();
  for (const name of older) rmSync(join(folder, name), { recursive: true });
  if (part !== undefined) renameSync(join(folder, part), partialBackupPath(directory));
  return directory;
}

/**
 * Lists this node's backups, newest first. Backups that a wrong clock dated in the future come last, so that
 * they are pruned eventually.
 */
export function listBackupsIn(folder: string, { config, genesis }: Owner, nowMs: number): DatedBackup[] {
  const log = readBackupLog(config.dataDir);
  const now = new Date(nowMs).toISOString().replaceAll(':', '');
  const names = readdirSync(folder)
    .filter((one) => DATED.test(one))
    .toSorted()
    .toReversed();
  return [...names.filter((one) => one <= now), ...names.filter((one) => one > now)].flatMap((one) => {
    const directory = join(folder, one);
    const manifest = findBackupManifest(directory);
    if (manifest && !isBackupOf(manifest, config.name, genesis)) return [];
    if (manifest && isContinuous(manifest) && !isDailyCopy(directory)) return [];
    const isWhole = log.find(({ createdAtMs }) => createdAtMs === manifest?.createdAtMs)?.isWhole;
    return { directory, manifest: isWhole === false ? undefined : manifest, isVerified: isWhole === true };
  });
}

/** Whether `directory` is a copy of a backup that is still in the folder of the daily job. */
export function isCopyOfDatedBackup(dataDir: string, directory: string, createdAtMs: number): boolean {
  const folder = readBackupJob(dataDir, 'daily')?.directory;
  if (folder === undefined) return false;
  try {
    const original = readdirSync(folder).find(
      (name) => DATED.test(name) && findBackupManifest(join(folder, name))?.createdAtMs === createdAtMs,
    );
    return original !== undefined && realpathSync(join(folder, original)) !== realpathSync(directory);
  } catch {
    // A lost backup disk must not prevent the verification of another.
    return false;
  }
}

/** Whether the newest backup must be verified before the others are pruned. */
export function isVerificationDue(backups: readonly DatedBackup[], keep: number): boolean {
  if (backups.some(({ manifest }) => manifest === undefined)) return true;
  const recent = backups.slice(0, Math.min(keep, VERIFIED_ONE_IN));
  return backups.length > recent.length && !recent.some(({ isVerified }) => isVerified);
}

/**
 * Deletes all but the first `keep` intact backups, and returns the deleted directories. Pruning is by count
 * and never by age, so a clock jump cannot empty the folder. The newest complete backup and the newest
 * verified one are always kept.
 */
export function pruneBackups(backups: readonly DatedBackup[], keep: number): string[] {
  const intact = backups.filter(({ manifest }) => manifest !== undefined);
  const complete = intact.find(({ manifest }) => manifest?.missing && countMissing(manifest.missing) === 0);
  const kept = new Set([...intact.slice(0, keep), complete, intact.find(({ isVerified }) => isVerified)]);
  // Without a complete backup, damaged ones are kept: they may hold data that the incomplete ones lack.
  const unwanted = (complete ? backups : intact).filter((one) => !kept.has(one));
  for (const { directory } of unwanted) rmSync(directory, { recursive: true });
  return unwanted.map(({ directory }) => directory);
}
