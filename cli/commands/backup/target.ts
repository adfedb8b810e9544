/** The check that keeps a node's backups out of the empty mount point of a missing disk. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readBackupJob } from '#node/backup/backup-jobs.ts';
import { readContinuousBackup } from '#node/backup/backup-log.ts';
import { UsageError } from '../../command.ts';
import { isWithin, requireMounted } from '../../files/disks.ts';

/** The directories in which this node's scheduled backups have succeeded. */
const knownTargets = (dataDir: string): string[] =>
  [readContinuousBackup(dataDir), readBackupJob(dataDir, 'daily')].flatMap((note) =>
    note === undefined || note.atMs === null ? [] : note.directory,
  );

const hasEntries = (path: string): boolean =>
  existsSync(path) && statSync(path).isDirectory() && readdirSync(path).length > 0;

/**
 * @param isNew whether the operator has confirmed that earlier backups are gone for good
 * @throws UsageError if the disk is not mounted, or has lost every backup that it held
 */
export async function requireBackupDisk(dataDir: string, target: string, isNew: boolean): Promise<void> {
  await requireMounted(target);
  const known = isNew ? [] : knownTargets(dataDir);
  const gone = known.find((directory) =>
    directory === target
      ? !known.some((other) => dirname(other) === dirname(target) && vouchesFor(other, target))
      : // The mount point is the backup's directory or the one around it.
        [directory, dirname(directory)].some((disk) => isWithin(disk, target) && !hasEntries(disk)),
  );
  if (gone !== undefined)
    throw new UsageError(`the backup in ${gone} is gone. Mount its disk, or add --new if the disk is new`);
}

/** A neighbouring backup vouches for the target's disk, unless the neighbour is a mount point of its own. */
const vouchesFor = (backup: string, target: string): boolean =>
  hasEntries(backup) && (backup === target || statSync(backup).dev === statSync(dirname(backup)).dev);

/** @throws UsageError */
export function requireParent(directory: string): void {
  if (!existsSync(dirname(directory)))
    throw new UsageError(
      `${dirname(directory)} does not exist: mount the backup disk, or create the directory`,
    );
}
