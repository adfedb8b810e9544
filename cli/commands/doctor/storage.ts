import { readBackupStatus, readContinuousBackup } from '#node/backup/backup-log.ts';
import type { Config } from '#node/config';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { keyBackedUpAtMs } from '../backup/key.ts';
import { DAMAGE_REMEDIES } from '../check/damage.ts';
import { describeBackup } from '../status.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** Damaged files and backups, from the notes in the node's directory. */
export function diagnoseStorage(config: Config, hasKey: boolean): Diagnostic[] {
  return [
    ...damageDiagnostics(config),
    backupDiagnostic(config),
    ...(hasKey ? [keyBackupDiagnostic(config)] : []),
  ];
}

function damageDiagnostics({ dataDir }: Config): Diagnostic[] {
  return new DamageLog(dataDir).entries().map(({ part, file, place, foundAtMs, isHandled }) => ({
    part: 'damage',
    state: isHandled ? 'warning' : 'failed',
    text: `${file} was found damaged on ${new Date(foundAtMs).toISOString()} (${place})`,
    safe: 'The node does not use damaged data.',
    mend: isHandled ? 'It replaces the file by itself. Check the disk.' : DAMAGE_REMEDIES[part],
  }));
}

function backupDiagnostic({ dataDir }: Config): Diagnostic {
  const backup = readBackupStatus(dataDir, Date.now());
  const error = readContinuousBackup(dataDir)?.error ?? undefined;
  const text = `${describeBackup(backup)}${error === undefined ? '' : `; the last attempt failed: ${error}`}`;
  if (backup?.isLate === false && backup.missing === 0 && error === undefined)
    return okDiagnostic('backup', text);
  return {
    part: 'backup',
    state: backup?.isLate && backup.isContinuous ? 'failed' : 'warning',
    text,
    safe: 'The node works without a backup, but a disaster at several members would lose records.',
    mend: 'Keep "phr backup follow --backup <directory>" running beside the node.',
  };
}

function keyBackupDiagnostic({ nodeKeyFile }: Config): Diagnostic {
  const atMs = keyBackedUpAtMs(nodeKeyFile);
  if (atMs !== undefined)
    return okDiagnostic(
      'backup',
      `the node key was backed up on ${new Date(atMs).toISOString().slice(0, 10)}`,
    );
  return {
    part: 'backup',
    state: 'warning',
    text: 'is the node key backed up? No copy of it is recorded',
    safe: 'Other backups do not hold it.',
    mend: 'Run "phr backup key --backup <directory>", or "phr backup key --confirm" if you have a copy.',
  };
}
