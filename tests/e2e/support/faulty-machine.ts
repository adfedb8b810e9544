/**
 * Preloaded into a node's process to fake a wrong clock or a full disk, as set in `faults.json` next to the
 * node's configuration. The machine's own clock and disk are unaffected.
 */
import fs, { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';

export interface Faults {
  readonly clockAheadMs?: number;
  readonly isDiskFull?: boolean;
}

const file = join(dirname(process.argv.at(-1) ?? ''), 'faults.json');
let faults: Faults = {};

function read(): void {
  try {
    faults = JSON.parse(readFileSync(file, 'utf8')) as Faults;
  } catch {
    // There is no file yet, or it is being written.
  }
}
read();
setInterval(read, 100).unref();

const { now } = Date;
Date.now = () => now() + (faults.clockAheadMs ?? 0);

const { statfs } = fs.promises;
Object.assign(fs.promises, {
  statfs: async (path: string) => Object.assign(await statfs(path), faults.isDiskFull && { bavail: 0 }),
});
syncBuiltinESMExports();
