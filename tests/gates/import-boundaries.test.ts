import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  findImportCycle,
  importViolations,
  layerOf,
  parseImports,
  rawWrites,
  reachableModules,
} from './import-graph.ts';
import { plantedFiles, ROOT } from './planted-tree.ts';

const FOLDERS = ['base', 'crypto', 'consensus', 'storage', 'node', 'client', 'servers', 'cli', 'dashboard'];
const BROWSER_ENTRIES = [
  'base/index.ts',
  'crypto/index.ts',
  'consensus/index.ts',
  'consensus/pbft/index.ts',
  'consensus/ledger/index.ts',
  'client/clinical/index.ts',
  'client/checked/index.ts',
  'node/api/index.ts',
  'dashboard/app/main.tsx',
  'dashboard/app/worker/worker.ts',
];
/** Packages that run in a browser unchanged. */
const BROWSER_PACKAGES =
  /^(@noble\/|@ipld\/dag-cbor|multiformats|fflate|@zip\.js\/|@medplum\/core|unpdf|dicom-parser|papaparse|saxes|htmlparser2|xmlchars|zod|preact|@preact\/signals|uplot|lucide-preact|lean-qr|@zxcvbn-ts\/|virtual:guide\/)/;
const IMPORT_RULES = ['eslint(no-restricted-imports)', 'import(no-nodejs-modules)'];

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const sourcesPlanted = (await Promise.all(FOLDERS.map((folder) => plantedFiles(folder)))).flat();
const sources = (await Promise.all([...FOLDERS, 'testing'].map((folder) => sourceFiles(folder)))).flat();

async function sourceFiles(folder: string): Promise<string[]> {
  const names = await readdir(join(ROOT, folder), { recursive: true });
  return names
    .filter((name) => /\.tsx?$/.test(name) && !name.endsWith('.d.ts'))
    .map((name) => join(folder, name));
}

describe('import boundaries', () => {
  it('every source file imports only what its folder may import', () => {
    expect(sources).not.toEqual([]);
    for (const path of sources) expect.soft(importViolations(path, read(path)), path).toEqual([]);
  });

  it('the pages neither supply keywords nor upload raw records', () => {
    for (const path of sources.filter((one) => one.startsWith('dashboard/app/')))
      expect.soft(rawWrites(read(path)), path).toEqual([]);
    for (const planted of [
      "import { resourceRecord as build } from '#client/sdk';",
      'await client.records\n  .upload({ patient, records });',
      'const { upload } = client.records;',
      'await client.outbox.save({ patient, records });',
    ])
      expect(rawWrites(planted), planted).toHaveLength(1);
  });

  it('finds no run-time cycle, not even through a dynamic import, which the linter does not follow', () => {
    expect(findImportCycle(sources, read)).toEqual([]);
    const cycleWith = (text: string): string[] =>
      findImportCycle(['a.ts', 'b.ts'], (path) => (path === 'a.ts' ? "await import('./b.ts');" : text));
    expect(cycleWith("import { a } from './a.ts';")).toEqual(['a.ts', 'b.ts', 'a.ts']);
    expect(cycleWith("import type { A } from './a.ts';")).toEqual([]);
  });

  it('finds no cycle among the table reader and the earlier conversions, not even of types', () => {
    const paths = sources.filter((path) => /\/import\/(?:table|earlier-conversions)\//.test(path));
    expect(paths).toContain('client/clinical/import/table/table-reader.ts');
    expect(findImportCycle(paths, read, { withTypes: true })).toEqual([]);
    const ownTypes = (): string => "import type { A } from './a.ts';";
    expect(findImportCycle(['a.ts'], ownTypes, { withTypes: true })).toEqual(['a.ts', 'a.ts']);
  });

  it('every file of the SDK and of the clinical formats belongs to a layer', () => {
    expect(sources.filter((path) => layerOf(path) < 0)).toEqual([]);
    expect(layerOf('client/sdk/new-feature/a.ts')).toBe(-1);
  });

  it.each([
    ['client/sdk/records/store/a.ts', '../../chart/chart.ts', '../../keys/sealed-note.ts'],
    ['client/sdk/lifecycle/a.ts', '../client.ts', './phr-client.ts'],
    ['client/sdk/network/a.ts', '#client/sdk', '#client/clinical'],
    ['client/clinical/meaning/a.ts', '../display/a.ts', '../codes/units.ts'],
    ['client/clinical/filing.ts', './display/a.ts', './meaning/element.ts'],
    ['client/clinical/codes/a.ts', '../filing.ts', '../resource.ts'],
  ])('refuses an upward import in %s, in every form', (path, upward, allowed) => {
    for (const form of [
      "import { a } from 'X';",
      "import type { A } from 'X';",
      "export type * from 'X';",
      "await import('X');",
      "type A = import('X').A;",
    ]) {
      expect(importViolations(path, form.replace('X', upward)), form).toHaveLength(1);
      expect(importViolations(path, form.replace('X', allowed)), form).toEqual([]);
    }
  });

  const planted = sourcesPlanted.filter(
    ({ path, expected }) =>
      // Skip this file: only the linter checks the imported names.
      path !== 'consensus/sleep.ts' && IMPORT_RULES.some((rule) => expected.includes(rule)),
  );
  it.each(planted)('finds the planted import of $path', ({ path }) => {
    expect(importViolations(path, read(join('tests/gates/planted', path)))).not.toEqual([]);
  });

  it('finds violations that a text search would miss', () => {
    expect(
      importViolations('crypto/a/b.ts', "export * from '../../storage/journal/journal.ts';"),
    ).toHaveLength(1);
    expect(importViolations('crypto/b.ts', "const load = () => import('node:fs');")).toHaveLength(1);
    expect(importViolations('crypto/b.ts', 'const load = (name: string) => import(name);')).toHaveLength(1);
    expect(importViolations('client/sdk/b.ts', "const fs = require('fs');")).toHaveLength(1);
    expect(importViolations('crypto/b.ts', "import {\n  a,\n  b,\n} from\n  '#consensus';")).toHaveLength(1);
  });

  it('parses every form of import, and recognises type-only imports', () => {
    const text =
      "import 'a';\nimport b from 'b';\nimport type { c } from 'c';\nexport { d } from 'd';\nexport type { e } from 'e';\nimport { type f } from 'f';\nawait import('g');";
    const kept = parseImports(text).filter(({ typeOnly }) => !typeOnly);
    expect(kept.map(({ specifier }) => specifier).toSorted()).toEqual(['a', 'b', 'd', 'f', 'g']);
  });
});

it('the SDK refuses access only through errorFor, so that each refusal has a reason', () => {
  const withoutReason = /new ClientError\(\s*'no-access'/;
  expect(sources.filter((path) => path.startsWith('client/sdk/') && withoutReason.test(read(path)))).toEqual(
    [],
  );
});

describe('code that runs in a browser', () => {
  it.each(BROWSER_ENTRIES)('%s imports no builtin and no server package, even indirectly', (entry) => {
    const { packages } = reachableModules(entry, read);
    // The key worker loads this WebAssembly on demand. The SDK must work without it.
    if (entry.startsWith('dashboard/app/'))
      for (const name of ['libsodium-wrappers-sumo', 'hash-wasm']) packages.delete(name);
    expect([...packages].filter((name) => isBuiltin(name) || !BROWSER_PACKAGES.test(name))).toEqual([]);
  });

  it('reports a builtin that is imported three files away', () => {
    const files: Record<string, string> = {
      'crypto/a.ts': "import './b.ts';",
      'crypto/b.ts': "export * from './c.ts';",
      'crypto/c.ts': "import { open } from 'node:fs';",
    };
    expect([...reachableModules('crypto/a.ts', (path) => files[path] ?? '').packages]).toEqual(['node:fs']);
  });
});
