import { fstatSync } from 'node:fs';
import { basename } from 'node:path';
import { isatty } from 'node:tty';

/**
 * Whether this process was started to outlive its terminal. Node undoes nohup's ignoring of SIGHUP when it starts, so
 * this looks for nohup's other traces: the shell names it in `_`, and it moves the streams from the terminal to a file.
 */
export function isUnderNohup(): boolean {
  if (process.platform === 'win32') return false;
  if (basename(process.env['_'] ?? '') === 'nohup') return true;
  // The nohup of macOS leaves standard input alone.
  const streams = process.platform === 'darwin' ? [1, 2] : [0, 1, 2];
  const output = fstatSync(1);
  return !streams.some((stream) => isatty(stream)) && !output.isFIFO() && !output.isSocket();
}
