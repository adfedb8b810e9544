/** The backup disk that `phr setup` offers. An installation keeps the one that it uses. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readContinuousBackup } from '#node/backup/backup-log.ts';
import { BACKUP_DIRECTORY_RECOMMENDED, BACKUP_UNIT, UNITS_DIRECTORY } from './systemd-units.ts';
import { backupDiskOf, parseUnit, valueOf, type Unit } from './unit-file.ts';

/** The default up to release 0.8.0. The node's sandbox cannot hide it. */
const FORMER_DEFAULT = '/backup';

interface ExistingNode {
  readonly configFile: string;
  readonly dataDir: string;
}

/**
 * @param node undefined for a new node or a server
 * @param root the root of the file system, for tests
 */
export function defaultBackupDisk(node?: ExistingNode, root = '/'): string {
  const used = node && diskInUse(node, join(root, UNITS_DIRECTORY));
  if (used !== undefined) return used;
  const exists = (...path: string[]): boolean => existsSync(join(root, ...path));
  const isFormerInUse = exists(BACKUP_DIRECTORY_RECOMMENDED)
    ? exists(FORMER_DEFAULT, 'continuous') && !exists(BACKUP_DIRECTORY_RECOMMENDED, 'continuous')
    : exists(FORMER_DEFAULT);
  return isFormerInUse ? FORMER_DEFAULT : BACKUP_DIRECTORY_RECOMMENDED;
}

/** Opens nothing on the disk itself, which may hang or be unmounted. */
function diskInUse({ configFile, dataDir }: ExistingNode, unitsDirectory: string): string | undefined {
  const unit = [unitsDirectory, dirname(configFile)]
    .flatMap(readBackupUnit)
    .find((one) => valueOf(one, '--config') === configFile);
  if (unit !== undefined) return backupDiskOf(unit);
  const continuous = readContinuousBackup(dataDir)?.directory;
  return continuous !== undefined && basename(continuous) === 'continuous' ? dirname(continuous) : undefined;
}

function readBackupUnit(directory: string): Unit[] {
  try {
    return [parseUnit(BACKUP_UNIT, readFileSync(join(directory, BACKUP_UNIT), 'utf8'))];
  } catch {
    return [];
  }
}
