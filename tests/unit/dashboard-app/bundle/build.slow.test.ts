import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { ensureBuilt, inputsHash, isBuildFresh, withBuildLock } from '../../../../dashboard/build.ts';
import { BundleGraph, START_SOURCES, WORKER_SOURCE } from './bundle-graph.ts';
import { GUIDE_FILES } from '../../../../dashboard/build-guides.ts';
import { assertNoCycle } from '../../../../dashboard/build-chunks.ts';

const directories: string[] = [];

afterEach(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true });
});

function treeWith(files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'phr-inputs-'));
  directories.push(root);
  for (const path of [
    'dashboard/app',
    'base',
    'docs',
    'crypto',
    'consensus',
    'node/api',
    'client/sdk',
    'client/clinical',
  ])
    mkdirSync(join(root, path), { recursive: true });
  const names = ['build', 'build-chunks', 'build-guides', 'assets', 'build-manifest'];
  const builder = Object.fromEntries(names.map((name) => [`dashboard/${name}.ts`, '']));
  const guides = Object.fromEntries(GUIDE_FILES.map((file) => [file, '']));
  const all = { ...builder, ...guides, 'package.json': '', 'package-lock.json': '', ...files };
  for (const [path, text] of Object.entries(all)) writeFileSync(join(root, path), text);
  return root;
}

describe('the build', () => {
  it("marks the build as stale exactly when one of the app's inputs changes", () => {
    const plain = inputsHash(treeWith({}));
    expect(inputsHash(treeWith({}))).toBe(plain);
    const changes = [
      { 'dashboard/app/main.tsx': 'a' },
      { 'crypto/index.ts': 'a' },
      { 'client/sdk/index.ts': 'a' },
      { 'package-lock.json': 'a' },
    ];
    const hashes = changes.map((files) => inputsHash(treeWith(files)));
    expect(new Set([plain, ...hashes]).size).toBe(changes.length + 1);
    expect(inputsHash(treeWith({ 'docs/DESK.md': 'a' }))).not.toBe(plain);
    expect(inputsHash(treeWith({ 'crypto/SCHEME.md': 'a' }))).toBe(plain);
    // The same bytes under another name, or split differently, are a different input.
    expect(inputsHash(treeWith({ 'crypto/a.ts': 'b' }))).not.toBe(
      inputsHash(treeWith({ 'crypto/b.ts': 'a' })),
    );
  });

  it('is skipped while its inputs are unchanged, whichever process requests it', async () => {
    await ensureBuilt();
    expect(isBuildFresh()).toBe(true);
    const command = fileURLToPath(new URL('../../../../dashboard/build.ts', import.meta.url));
    const run = promisify(execFile);
    const asked = await Promise.all([1, 2].map(() => run(process.execPath, [command])));
    expect(asked.map(({ stdout }) => stdout)).toEqual([
      'dashboard is up to date\n',
      'dashboard is up to date\n',
    ]);
  });

  it('waits for a build that is running, even if that one fails', async () => {
    const events: string[] = [];
    const build = async () => {
      events.push('start');
      await setImmediate();
      events.push('end');
      throw new Error('a syntax error');
    };
    await Promise.allSettled([withBuildLock(build), withBuildLock(build)]);
    expect(events).toEqual(['start', 'end', 'start', 'end']);
  });

  it('has no script that imports the worker’s entry, which WebKit would run a second time', async () => {
    await ensureBuilt();
    const graph = new BundleGraph();
    expect(graph.importersOf(WORKER_SOURCE)).toEqual([]);
    expect(graph.importersOf('dashboard/app/worker/calls.ts')).not.toEqual([]);
  });

  it('puts the start page and the worker into the offline shell', async () => {
    await ensureBuilt();
    const worker = new URL('../../../../dashboard/dist/service-worker.js', import.meta.url);
    const shell = readFileSync(worker, 'utf8');
    const needed = [...new BundleGraph().filesFor([...START_SOURCES, WORKER_SOURCE])];
    expect(needed.filter((name) => !shell.includes(`/${name}`))).toEqual([]);
  });
});

it('refuses scripts that import each other, but allows a shared import', () => {
  const chunksOf = (imports: Record<string, string[]>) =>
    Object.fromEntries(
      Object.entries(imports).map(([name, names]) => [
        name,
        { modules: [`${name}.ts`], entry: null, imports: names, dynamicImports: ['a'], styles: [] },
      ]),
    );
  expect(() => assertNoCycle(chunksOf({ a: ['b', 'c'], b: ['c'], c: [] }))).not.toThrow();
  expect(() => assertNoCycle(chunksOf({ a: ['b'], b: ['c'], c: ['b'] }))).toThrow('each other: b.ts, c.ts');
});
