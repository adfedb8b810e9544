/** The SDK and `phr` builds that shipped in release 0.3.0. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { zstdDecompressSync } from 'node:zlib';
import type { Backend } from '#crypto';
import type * as Native from '#crypto/native';
import type * as Sdk from '#node/client';

const ROOT = join(import.meta.dirname, '../..');

export interface ReleasedPrograms {
  /** Typed as the current package, which still exports every name of that release. */
  readonly sdk: typeof Sdk;
  readonly backend: Backend;
  /** The file that Node runs as `phr`. */
  readonly phr: string;
}

/** Unpacks the programs into `folder`, next to a link to `node_modules`, where they find `sodium-native`. */
export async function unpackReleasedPrograms(folder: string): Promise<ReleasedPrograms> {
  mkdirSync(folder, { recursive: true });
  const input = zstdDecompressSync(
    readFileSync(join(ROOT, 'tests/fixtures/released/0.3.0/programs.tar.zst')),
  );
  execFileSync('tar', ['-x', '-f', '-', '-C', folder], { input });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const load = (file: string): Promise<unknown> => import(pathToFileURL(join(folder, 'lib', file)).href);
  const native = (await load('crypto/native.js')) as typeof Native;
  return {
    sdk: (await load('client/index.js')) as typeof Sdk,
    backend: await native.createNativeBackend(),
    phr: join(folder, 'lib/node/phr.cjs'),
  };
}
