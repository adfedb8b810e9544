import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { UsageError } from '../command.ts';

const TEXT_BYTES_MAX = 64 * 1024;

/** A short text that a person handed over. @throws UsageError */
export const readSmallTextFile = (file: string): string =>
  new TextDecoder().decode(readSmallFile(file, TEXT_BYTES_MAX, basename(file)));

/** A secret in a file of its own. @throws UsageError */
export const readFirstLine = (file: string): string => readSmallTextFile(file).split(/\r?\n/)[0] ?? '';

/** A file that a person named; `called` is what she is told about. @throws UsageError */
export function readSmallFile(file: string, bytesMax: number, called: string): Uint8Array {
  const stat = statSync(file, { throwIfNoEntry: false });
  if (stat?.isDirectory() === true) throw new UsageError(`${called} is a folder, not a file`);
  if (stat !== undefined && stat.size > bytesMax) throw new UsageError(`${called} is too long`);
  try {
    return new Uint8Array(readFileSync(file));
  } catch {
    throw new UsageError(`${called} cannot be read`);
  }
}

/** Writes a file for its owner alone; one that is there is left alone. @throws UsageError */
export function writeNewPrivateFile(file: string, contents: string | Uint8Array): void {
  try {
    writeFileSync(file, contents, { flag: 'wx', mode: 0o600, flush: true });
  } catch {
    throw new UsageError(`${basename(file)} cannot be written, or already exists`);
  }
}
