import { existsSync, mkdirSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { decodeGenesis } from '#consensus/ledger';
import {
  readContinuousBackup,
  recordContinuousBackup,
  type ContinuousBackupNote,
} from '#node/backup/backup-log.ts';
import { forgetFailedBackups } from '#node/backup/failed-backups.ts';
import { readClientSecret } from '#node/client-secret.ts';
import { dataLayout } from '#node/config';
import { describeDamage, openLedgerReader, type DamageListener } from '#storage';
import { EXIT, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { reasonOf } from '../../errors/reason.ts';
import { isSameDisk } from '../../files/disks.ts';
import { requireNodeUser } from '../../files/owner.ts';
import { loadNativeBackend } from '../../native-backend.ts';
import { withProgress } from '../../terminal/progress.ts';
import { openNodeBucket } from '../../node-bucket.ts';
import { readNodeStartInputs } from '../start.ts';
import { holdsContinuousBackup, updateContinuousBackup } from './continuous.ts';
import { guardLedgerLog } from './log-guard.ts';
import { createNodeSupplier } from './node-supplier.ts';
import { countMissing, describeCoverage } from './records.ts';
import { requireBackupDisk, requireParent } from './target.ts';

export const INTERVAL_SECONDS_DEFAULT = 60;
const LEDGER_POLL_MS = 1_000;

/**
 * Runs the continuous backup in a separate process from the node, so that a hanging backup disk cannot stall
 * consensus.
 */
export async function follow({ options, io }: CommandArgs): Promise<ExitCode> {
  const { config, genesis } = readNodeStartInputs(options.requiredPath('config'));
  requireNodeUser(config);
  using guard = new DisposableStack();
  guard.use(guardLedgerLog(io, config.dataDir));
  const directory = options.requiredPath('backup');
  const intervalMs =
    1000 * (options.integer('interval', { min: 1, max: 86_400 }) ?? INTERVAL_SECONDS_DEFAULT);
  const backend = await loadNativeBackend();
  const remote = openNodeBucket(
    options.requiredPath('config'),
    backend,
    io.signal,
    config.bucket && secretOf(config.bucket.secretKeyFile),
  );
  const init = { ...config, remote, directory, genesis: decodeGenesis(genesis) };
  const known = readContinuousBackup(config.dataDir);
  const hasBackupElsewhere = known !== undefined && known.atMs !== null && known.directory !== directory;
  let note: ContinuousBackupNote =
    known?.directory === directory && !options.flag('new')
      ? { ...known, intervalMs }
      : { directory, intervalMs, atMs: null, missing: 0, error: null };

  while (!io.signal.aborted) {
    const nowMs = Date.now();
    const time = new Date(nowMs).toISOString();
    const onDamage: DamageListener = (damage) =>
      io.err(`${time} ${describeDamage(damage)}: repairing the backup\n`);
    try {
      note = { ...note, isGone: note.atMs !== null && !holdsContinuousBackup(directory) };
      await prepareTarget(config.dataDir, note, options.flag('new'));
      // The service starts together with its node, which has no block until the other members are up.
      if (note.atMs === null && !options.flag('once') && !hasFirstBlock(config.dataDir)) {
        await setTimeout(LEDGER_POLL_MS, undefined, { signal: io.signal });
        continue;
      }
      const supply = createNodeSupplier(config, backend, io.signal);
      const { height, missing } = await withProgress(io, false, (work) =>
        updateContinuousBackup({ ...init, nowMs, supply, onDamage }, work),
      );
      // A new continuous backup replaces the earlier one, so that backup's failures are cleared.
      if (note.atMs === null) forgetFailedBackups(config.dataDir, ({ isContinuous }) => isContinuous);
      const isOnDataDisk = await isSameDisk(directory, config.dataDir);
      note = { ...note, atMs: nowMs, missing: countMissing(missing), error: null, isOnDataDisk };
      io.out(`${time} backup at height ${height}, ${describeCoverage(missing)}\n`);
    } catch (error) {
      if (io.signal.aborted) break;
      if (error instanceof UsageError && note.atMs === null) throw error;
      note = { ...note, error: reasonOf(error) };
      io.err(`${time} backup failed: ${note.error}\n`);
    }
    note = { ...note, droppedLogLines: io.droppedLines?.() };
    try {
      // A mistyped command must not overwrite the status of the real backup.
      if (note.atMs !== null || !hasBackupElsewhere) recordContinuousBackup(config.dataDir, note);
    } catch (error) {
      io.err(`${time} the node's status was not updated: ${reasonOf(error)}\n`);
    }
    if (options.flag('once')) return note.error === null ? exitCodeFor(note.missing) : EXIT.error;
    await setTimeout(intervalMs, undefined, { signal: io.signal }).catch(() => undefined);
  }
  if (options.flag('once')) io.signal.throwIfAborted();
  return EXIT.ok;
}

const exitCodeFor = (missing: number): ExitCode => (missing === 0 ? EXIT.ok : EXIT.degraded);

/** A node opens its journal after its ledger. With a journal, the update itself says why a ledger cannot be read. */
function hasFirstBlock(dataDir: string): boolean {
  const { ledger, journal } = dataLayout(dataDir);
  try {
    using reader = openLedgerReader(ledger);
    return reader.height > 0;
  } catch {
    return existsSync(journal);
  }
}

/** Reads the bucket's secret for each request, so that the backup neither ends without it nor keeps an old one. */
const secretOf = (file: string) => (): string | undefined => {
  try {
    return readClientSecret(file);
  } catch {
    return undefined;
  }
};

async function prepareTarget(
  dataDir: string,
  { directory, isGone }: ContinuousBackupNote,
  isNew: boolean,
): Promise<void> {
  if (isGone)
    throw new Error(
      `the backup in ${directory} is gone. Mount its disk, or start a new backup with "phr backup follow --once --new --backup ${directory}"`,
    );
  requireParent(directory);
  await requireBackupDisk(dataDir, directory, isNew);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
}
