import { createHash } from 'node:crypto';

/** The hashes of the files that a build serves. Two builds of the same sources have the same manifest. */
export interface BuildManifest {
  /** Hex SHA-256 over all paths and hashes; the single value that a person compares. */
  readonly hash: string;
  /** SHA-256 by request path, where `/` is the page. */
  readonly files: Readonly<Record<string, string>>;
}

const sha256 = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex');

/** @param files bytes by path as they are served, without compression */
export function createBuildManifest(files: ReadonlyMap<string, Uint8Array>): BuildManifest {
  const hashes = [...files].map(([path, bytes]): [string, string] => [path, sha256(bytes)]);
  const sorted = hashes.toSorted(([a], [b]) => (a < b ? -1 : 1));
  const hash = sha256(sorted.map(([path, digest]) => `${path}\0${digest}\n`).join(''));
  return { hash, files: Object.fromEntries(sorted) };
}
