/** A folder of dated backups, as `phr backup rotate` keeps it. */
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readBackupLog } from '#node/backup/backup-log.ts';
import { partialBackupPath } from './create.ts';
import { findBackupManifest, isContinuous, type SnapshotManifest } from './manifest.ts';
import { countMissing } from './records.ts';

const DATED = /^\d{4}-\d\d-\d\dT\d{6}\.\d{3}Z$/;

interface Owner {
  readonly dataDir: string;
  readonly name: string;
}

interface DatedBackup {
  readonly directory: string;
  /** Undefined if the backup is known to be damaged. */
  readonly manifest: SnapshotManifest | undefined;
}

/** Names the next backup, and hands it the work of an interrupted one. */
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

/** This node's backups, newest first. Those that a wrong clock dated in the future come last, so that they do not stay for ever. */
export function listBackupsIn(folder: string, { dataDir, name }: Owner, nowMs: number): DatedBackup[] {
  const failed = readBackupLog(dataDir).flatMap((one) => (one.isWhole === false ? one.createdAtMs : []));
  const now = new Date(nowMs).toISOString().replaceAll(':', '');
  const names = readdirSync(folder)
    .filter((one) => DATED.test(one))
    .toSorted()
    .toReversed();
  return [...names.filter((one) => one <= now), ...names.filter((one) => one > now)].flatMap((one) => {
    const directory = join(folder, one);
    const manifest = findBackupManifest(directory);
    if (manifest && (isContinuous(manifest) || manifest.name !== name)) return [];
    return { directory, manifest: manifest && !failed.includes(manifest.createdAtMs) ? manifest : undefined };
  });
}

/**
 * Deletes all but the first `keep` intact backups, and returns their directories. It goes by number and never by age, so a
 * clock that jumps cannot empty the folder. The newest complete backup always stays.
 */
export function pruneBackups(backups: readonly DatedBackup[], keep: number): string[] {
  const intact = backups.filter(({ manifest }) => manifest !== undefined);
  const complete = intact.find(({ manifest }) => manifest?.missing && countMissing(manifest.missing) === 0);
  const kept = new Set([...intact.slice(0, keep), complete]);
  // A damaged backup may still hold what an incomplete one lacks.
  const unwanted = (complete ? backups : intact).filter((one) => !kept.has(one));
  for (const { directory } of unwanted) rmSync(directory, { recursive: true });
  return unwanted.map(({ directory }) => directory);
}
