/**
 * `npm run demo` and `npm run devnet`. They run the bundle in `lib/` while it is up to date, because its processes
 * start several times faster, and the sources otherwise.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isPackageCurrent, LIB } from './package/stamp.ts';

if (isPackageCurrent()) {
  process.env['PHR_DEVNET_IN_CHECKOUT'] = '1';
  await import(pathToFileURL(join(LIB, 'scripts/devnet/main.js')).href);
} else {
  await import('./devnet/main.ts');
}
