import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { decodeTextFileLeniently, parseJsonFile } from '#base';
import { syncDirectoryNow } from '#storage';
import { UsageError } from '../command.ts';

const TEXT_BYTES_MAX = 64 * 1024;

/** Reads a short text file that the user named. @throws UsageError */
export const readSmallTextFile = (file: string): string =>
  decodeTextFileLeniently(readSmallFile(file, TEXT_BYTES_MAX, basename(file)));

/** Reads a JSON file that the user named. @throws UsageError */
export function readSmallJsonFile(file: string, bytesMax = TEXT_BYTES_MAX, called = basename(file)): unknown {
  try {
    return parseJsonFile(readSmallFile(file, bytesMax, called));
  } catch (error) {
    throw error instanceof SyntaxError ? new UsageError(`${called} is ${error.message}`) : error;
  }
}

/** Reads a secret from the first line of a file. @throws UsageError */
export function readFirstLine(file: string): string {
  const [line = ''] = readSmallTextFile(file).split(/\r?\n/);
  if (line.includes('\uFFFD') || line.includes('\0'))
    throw new UsageError(`${basename(file)} must be saved as UTF-8`);
  return line;
}

/** Reads a small file that the user named; `called` is its name in error messages. @throws UsageError */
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

/**
 * Writes a new file that only its owner can read. An existing file is never overwritten.
 * @throws UsageError
 */
export function writeNewPrivateFile(file: string, contents: string | Uint8Array): void {
  try {
    writeFileSync(file, contents, { flag: 'wx', mode: 0o600, flush: true });
    syncDirectoryNow(dirname(file));
  } catch {
    throw new UsageError(`${basename(file)} cannot be written, or already exists`);
  }
}
