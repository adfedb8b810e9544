import { calendarDay } from '#base';
import { backupJobFile, BACKUP_JOBS, readBackupJob, readBackupJobs } from '#node/backup/backup-jobs.ts';
import { readBackupStatus, readContinuousBackup } from '#node/backup/backup-log.ts';
import { readFailedBackups } from '#node/backup/failed-backups.ts';
import type { Config } from '#node/config';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { listSetAside } from '#node/retention/set-aside.ts';
import { keyBackedUpAtMs } from '../backup/key.ts';
import { DAMAGE_REMEDIES } from '../check/damage.ts';
import { describeBackup, describeBackupJob } from '../status.ts';
import { diagnosticFromError, okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** Reports damaged files and backups, from the status files in the node's directory. */
export function diagnoseStorage(config: Config, hasKey: boolean): Diagnostic[] {
  return [
    ...damageDiagnostics(config),
    ...setAsideDiagnostics(config),
    ...backupDiagnostics(config),
    ...jobDiagnostics(config),
    ...sameDiskDiagnostics(config),
    ...(hasKey ? [keyBackupDiagnostic(config)] : []),
  ];
}

function damageDiagnostics({ dataDir }: Config): Diagnostic[] {
  return new DamageLog(dataDir).entries().map(({ part, file, place, foundAtMs, isHandled }) => ({
    part: 'damage',
    state: isHandled ? 'warning' : 'failed',
    text: `${file} was found damaged on ${new Date(foundAtMs).toISOString()} (${place})`,
    safe: 'The node does not use damaged data.',
    mend: isHandled ? 'The node replaces the file automatically. Check the disk.' : DAMAGE_REMEDIES[part],
  }));
}

function setAsideDiagnostics({ dataDir }: Config): Diagnostic[] {
  let paths: string[];
  try {
    paths = listSetAside(dataDir);
  } catch (error) {
    const mend = `Run this command as the node's user, who must be able to read ${dataDir}.`;
    return [{ ...diagnosticFromError('rights', error), mend }];
  }
  return paths.map((path) => ({
    part: 'damage',
    state: 'warning',
    text: `${path} was set aside, and may hold erased records`,
    safe: 'The node does not use it, and deletes it once the node is working and all copies are complete.',
    mend: 'If it remains, it may hold lost records, or blocks that the network abandoned. Delete it when that data is no longer needed.',
  }));
}

function failedBackupDiagnostics({ dataDir }: Config): Diagnostic[] {
  return readFailedBackups(dataDir).map(({ directory, atMs, isContinuous }) => ({
    part: 'backup',
    state: 'failed',
    text: `the backup in ${directory} was damaged, or could not be written or verified, on ${new Date(atMs).toISOString()}`,
    safe: 'The node works without it, and "phr backup restore --anyway" still restores the parts that pass verification.',
    mend: isContinuous
      ? `Check its disk. The next update repairs it; "phr backup follow --once --backup ${directory}" makes one now, or says why it cannot.`
      : 'Check its disk, and make a new backup with "phr backup rotate" or "phr backup create".',
  }));
}

function backupDiagnostics(config: Config): Diagnostic[] {
  const failed = failedBackupDiagnostics(config);
  return failed.length > 0 && !readContinuousBackup(config.dataDir)?.error
    ? failed
    : [...failed, backupDiagnostic(config)];
}

function backupDiagnostic({ dataDir, devnet }: Config): Diagnostic {
  const backup = readBackupStatus(dataDir, Date.now());
  const error = readContinuousBackup(dataDir)?.error ?? undefined;
  const text = `${describeBackup(backup)}${error === undefined ? '' : `; the last attempt failed: ${error}`}`;
  if (backup?.isLate === false && !backup.isDamaged && backup.missing === 0 && error === undefined)
    return okDiagnostic('backup', text);
  const hasFailed = backup ? backup.isDamaged || (backup.isLate && backup.isContinuous) : !devnet;
  return {
    part: 'backup',
    state: hasFailed ? 'failed' : 'warning',
    text,
    safe: 'The node works without a backup, but its disk has the only copy of its consultation notes, and a disaster at several members would lose records.',
    mend: 'Keep "phr backup run --backup <directory>" running beside the node.',
  };
}

function jobDiagnostics({ dataDir }: Config): Diagnostic[] {
  const jobs = readBackupJobs(dataDir, Date.now());
  return BACKUP_JOBS.flatMap((name): Diagnostic | [] => {
    const [job, note] = [jobs.find((one) => one.name === name), readBackupJob(dataDir, name)];
    if (job === undefined || note === undefined) return [];
    const text = `${describeBackupJob(job)} (${note.directory})`;
    if (!job.isLate) return okDiagnostic('backup', text);
    return {
      part: 'backup',
      state: name === 'daily' ? 'failed' : 'warning',
      text: note.error === null ? text : `${text}; the last attempt failed: ${note.error}`,
      safe: 'Earlier backups are kept.',
      mend: `Check its disk, and restart "phr backup run". If you have ended this job, delete ${backupJobFile(dataDir, name)}.`,
    };
  });
}

function sameDiskDiagnostics({ dataDir }: Config): Diagnostic[] {
  return [readContinuousBackup(dataDir), readBackupJob(dataDir, 'daily')].flatMap((note): Diagnostic | [] => {
    if (!note?.isOnDataDisk) return [];
    const text = `${note.directory} is on the same file system as the node's data, and would be lost with it`;
    return { part: 'backup', state: 'warning', text, mend: "Mount another machine's disk for the backups." };
  });
}

function keyBackupDiagnostic({ nodeKeyFile }: Config): Diagnostic {
  const atMs = keyBackedUpAtMs(nodeKeyFile);
  if (atMs !== undefined) return okDiagnostic('backup', `the node key was backed up on ${calendarDay(atMs)}`);
  return {
    part: 'backup',
    state: 'warning',
    text: 'no backup of the node key is recorded',
    safe: 'Other backups do not include the node key.',
    mend: 'Run "phr backup key --backup <directory>", or "phr backup key --confirm" if you have a copy.',
  };
}
