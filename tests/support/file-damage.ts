import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256, toHex } from '#crypto';

/** The ways in which a disk or a person can damage a file. */
export const FILE_FAULTS = {
  deleted: (file: string): void => rmSync(file),
  truncated: (file: string): void => truncateSync(file, statSync(file).size >> 1),
  /** Flips a bit in the middle non-zero byte. A file without any is overwritten with garbage. */
  damaged: (file: string): void => {
    const bytes = readFileSync(file);
    const used = [...bytes.keys()].filter((at) => bytes[at] !== 0);
    const at = used[used.length >> 1];
    writeFileSync(file, at === undefined ? Buffer.alloc(4096, 0xa5) : bytes.with(at, bytes[at]! ^ 1));
  },
};

/** Flips a bit in every copy of these bytes in a file. */
export function flipBytesIn(file: string, wanted: Uint8Array): void {
  const bytes = readFileSync(file);
  if (!bytes.includes(Buffer.from(wanted))) throw new Error(`${file} lacks the bytes`);
  for (let at = bytes.indexOf(wanted); at !== -1; at = bytes.indexOf(wanted, at + 1))
    bytes[at + (wanted.length >> 1)]! ^= 1;
  writeFileSync(file, bytes);
}

/** Returns the sorted relative paths of the files below a directory. */
export const filesBelow = (directory: string): string[] =>
  readdirSync(directory, { recursive: true })
    .map(String)
    .filter((path) => statSync(join(directory, path)).isFile())
    .toSorted();

export const fingerprintFiles = (directory: string): Record<string, string> =>
  Object.fromEntries(
    filesBelow(directory).map((path) => [path, toHex(sha256(readFileSync(join(directory, path))))]),
  );
