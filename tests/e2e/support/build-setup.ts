/**
 * Vitest's global set-up for the end-to-end tests, which runs only if one of them is selected. It brings the pages and
 * `lib/` up to date, and makes the devnet start its processes from there.
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { LIB } from '../../../scripts/package/stamp.ts';

const BUILD = fileURLToPath(new URL('../../../scripts/package/build.ts', import.meta.url));

export function setup(): void {
  // Vitest sets NODE_ENV to "test", which a release is not built with.
  execFileSync(process.execPath, [BUILD], { stdio: 'inherit', env: { ...process.env, NODE_ENV: undefined } });
  process.env['PHR_DEVNET_BUNDLES'] = LIB;
}
