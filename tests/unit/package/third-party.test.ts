import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { listComponents, listPackages } from '../../../scripts/package/third-party.ts';

const root = mkdtempSync(join(tmpdir(), 'phr-third-party-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Writes a package without a licence file and returns the path of its one module. */
function addPackage(name: string, manifest: object = {}, source = '') {
  const folder = join(root, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  const defaults = { name, version: '1.0.0', license: 'MIT', author: 'Ada' };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...defaults, ...manifest }));
  writeFileSync(join(folder, 'index.js'), source);
  return `node_modules/${name}/index.js`;
}

writeFileSync(join(root, 'package-lock.json'), '{ "packages": {} }');
addPackage('rolldown');
addPackage('vite');

it('lists an aliased package under its real name, and each version of a package once', () => {
  const modules = [
    addPackage('@alias/a', { name: '@real/a' }),
    addPackage('b'),
    addPackage('c/node_modules/b', { name: 'b', version: '2.0.0' }),
    addPackage('d/node_modules/b', { name: 'b', version: '2.0.0' }),
  ];
  expect(listPackages(root, [...modules, 'cli/main.ts']).map(({ purl }) => purl)).toEqual([
    'pkg:npm/%40real/a@1.0.0',
    'pkg:npm/b@1.0.0',
    'pkg:npm/b@2.0.0',
    'pkg:npm/rolldown@1.0.0',
    'pkg:npm/vite@1.0.0',
  ]);
});

it('counts code that a package has copied into its own folders as part of that package', () => {
  addPackage('host');
  const [component] = listPackages(root, ['node_modules/host/lib/node_modules/copied/index.js']);
  expect(component?.purl).toBe('pkg:npm/host@1.0.0');
});

it('takes the copyright holders from the manifest and the sources when there is no licence file', () => {
  const [component] = listPackages(root, [addPackage('bare', {}, '// Copyright (c) 2020 Grace\n')]);
  expect(component?.notice).toBe('Copyright Ada\nCopyright (c) 2020 Grace');
});

it.each([
  [{ license: undefined }, 'declares no licence'],
  [{ license: 'BSD-2-Clause' }, 'ships no text for BSD-2-Clause'],
  [{ license: 'MIT AND Zlib' }, 'ships no text for MIT AND Zlib'],
  [{ author: undefined }, 'names no copyright holder'],
])('fails and names the package when a notice would be incomplete: %o', (manifest, reason) => {
  expect(() => listPackages(root, [addPackage('faulty', manifest)])).toThrow(`faulty 1.0.0 ${reason}`);
});

it('fails when the package that contains an embedded component has changed', () => {
  expect(() => listComponents(root, [addPackage('libsodium-sumo')])).toThrow('update "libsodium"');
});
