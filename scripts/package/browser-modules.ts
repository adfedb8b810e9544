/**
 * The SDK as an application's bundler gets it. Code that every client needs is one chunk, which compresses better than
 * its modules would. Lazy imports stay lazy, and each remaining module is a file that the bundler can drop.
 */
import { join, relative, sep } from 'node:path';
import { moduleFiles, POLYFILLS, ROOT, SDK_ENTRY, staticModules } from './bundle.ts';

const ENTRY = 'client/index.js';

export async function writeBrowserModules(folder: string): Promise<void> {
  const { rolldown } = await import('rolldown');
  const input = join(ROOT, SDK_ENTRY);
  await using build = await rolldown({
    input,
    platform: 'browser',
    transform: { inject: POLYFILLS },
    preserveEntrySignatures: 'allow-extension',
    logLevel: 'silent',
  });
  const files = await moduleFiles(build);
  const exported = staticModules(files, SDK_ENTRY.replace(/ts$/, 'js'));
  const core = staticModules(files, 'client/sdk/connect.js');
  // A page may only convert ids, while its worker has the client.
  const bytes = staticModules(files, 'crypto/bytes.js');
  const name = (id: string): string | null => {
    if (id === input || !exported.has(id)) return null;
    if (core.has(id) && !bytes.has(id)) return 'client/core';
    // npm leaves folders named `node_modules` out of a package.
    return relative(ROOT, id)
      .replaceAll(sep, '/')
      .replaceAll('node_modules', 'vendor')
      .replace(/\.\w+$/, '');
  };
  await build.write({
    dir: folder,
    entryFileNames: ENTRY,
    minifyInternalExports: false,
    codeSplitting: { includeDependenciesRecursively: false, groups: [{ name }] },
  });
}
