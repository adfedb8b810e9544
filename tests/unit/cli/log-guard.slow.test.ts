import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { needsLinux } from '../../linux-only.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

/** Blocks its main thread, as a hanging disk would, and lengthens the log by a gigabyte at a time. */
const HANGING_BACKUP = `
  import { truncateSync } from 'node:fs';
  import { guardLedgerLog } from '${new URL('../../../cli/commands/backup/log-guard.ts', import.meta.url).href}';
  const [dataDir, log] = process.argv.slice(1);
  guardLedgerLog({ killAtExit() {} }, dataDir, 5);
  for (let bytes = 0; ; bytes += 2 ** 30) {
    truncateSync(log, bytes);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  }
`;

it("ends a hanging backup before the node's write-ahead log fills its disk", (context) => {
  needsLinux(context, 'a sparse file stands in for the log');
  const dataDir = scratchDirectory();
  const log = join(dataDir, 'ledger', 'ledger.sqlite-wal');
  mkdirSync(join(dataDir, 'ledger'));
  writeFileSync(log, '');
  const words = ['--input-type=module', '--eval', HANGING_BACKUP, dataDir, log];
  expect(spawnSync(process.execPath, words, { encoding: 'utf8', timeout: 60_000 })).toMatchObject({
    signal: 'SIGKILL',
    stderr: expect.stringContaining('backup ended'),
  });
});
