/**
 * A backup that reads a snapshot of the ledger keeps the node from emptying its write-ahead log. If the backup disk
 * hangs meanwhile, the log grows until the node's disk is full. The call that hangs cannot be cancelled, so another
 * thread ends the process.
 */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { dataLayout } from '#node/config';
import { DATABASE_FILE, DISK_RESERVE_BYTES } from '#storage';
import type { CliIo } from '../../command.ts';

const POLL_MS = 10_000;
/** Twice the size that the log reaches when nobody reads it. */
const GROWTH_BYTES_MIN = 128 * 1024 * 1024;

/** The worker's source, inlined so that the package stays one file. */
const THREAD = `
  const { statfsSync, statSync, writeSync } = require('node:fs');
  const { file, pollMs } = require('node:worker_threads').workerData;
  let leastBytes = Infinity;
  const isFilling = () => {
    try {
      const [{ size }, { bavail, bsize }] = [statSync(file), statfsSync(file)];
      leastBytes = Math.min(leastBytes, size);
      return size - leastBytes > Math.max(${GROWTH_BYTES_MIN}, bavail * bsize - ${DISK_RESERVE_BYTES});
    } catch {
      // A stopped node has no log.
      return false;
    }
  };
  isFilling();
  setInterval(() => {
    if (!isFilling()) return;
    try {
      writeSync(2, "backup ended: the node's write-ahead log is filling its disk. Check whether the backup disk hangs\\n");
    } finally {
      process.kill(process.pid, 'SIGKILL');
    }
  }, pollMs);
`;

/** Kills this process once the log has grown by half of the room on the node's disk. */
export function guardLedgerLog(io: Pick<CliIo, 'killAtExit'>, dataDir: string, pollMs = POLL_MS): Disposable {
  const resources = new DisposableStack();
  // Only a command that has the process to itself may kill it.
  if (io.killAtExit === undefined) return resources;
  const file = join(dataLayout(dataDir).ledger, `${DATABASE_FILE}-wal`);
  const thread = new Worker(THREAD, { eval: true, execArgv: [], workerData: { file, pollMs } });
  thread.on('error', () => undefined).unref();
  resources.defer(() => void thread.terminate());
  return resources;
}
