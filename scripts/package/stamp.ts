/**
 * The build stamp: a hash of everything that `lib/` is built from, so that an unchanged checkout is not rebuilt. The
 * manual is no part of it, and is brought up to date separately.
 */
import { createHash } from 'node:crypto';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
export const LIB = join(ROOT, 'lib');
/** `files` in package.json keeps this file out of the package. */
const STAMP = 'inputs.sha256';
const INPUTS = [
  '{base,cli,client,consensus,crypto,dashboard,node,servers,storage,testing}/**',
  'scripts/{devnet,package}/**',
  'tests/fixtures/fhir/*',
  '{LICENSE,package.json,package-lock.json,tsconfig.json}',
  // npm's record of what is installed, which can lag behind the lock file.
  'node_modules/.package-lock.json',
];
/** The build lock and the temporary folders of the pages' build. Its result, `dashboard/dist`, is an input. */
const EXCLUDED = ['dashboard/dist.*'];

/** Whether `lib/` was built from the checkout as it is now. */
export function isPackageCurrent(): boolean {
  const file = join(LIB, STAMP);
  return existsSync(file) && readFileSync(file, 'utf8') === hashInputs(ROOT);
}

/** Returns the SHA-256, in hex, of the names and contents of all inputs under `root`. */
export function hashInputs(root: string): string {
  const files = globSync(INPUTS, { cwd: root, exclude: EXCLUDED, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.md'))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)));
  const hash = createHash('sha256');
  for (const file of files.toSorted()) {
    const content = readFileSync(join(root, file));
    hash.update(`${file}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex');
}

export function writeStamp(folder: string, inputsHash: string): void {
  writeFileSync(join(folder, STAMP), inputsHash);
}
