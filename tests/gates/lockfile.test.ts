import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { licenseAllowed, lockfileProblems, unpinnedDependencies } from './lockfile-checks.ts';
import { ROOT } from './planted-tree.ts';

const json = (path: string) => JSON.parse(readFileSync(join(ROOT, path), 'utf8'));
const lockOf = (entry: object): unknown => ({
  lockfileVersion: 3,
  packages: { '': {}, 'node_modules/x': entry },
});
const sound = { version: '1.0.0', integrity: 'sha512-AAAA', license: 'MIT' };

describe('the installed dependencies', () => {
  it('pins every dependency to an exact version', () => {
    expect(unpinnedDependencies(json('package.json'))).toEqual([]);
  });

  it('requires every dependency to have an integrity hash, an allowed licence and no install script', () => {
    expect(lockfileProblems(json('package-lock.json'))).toEqual([]);
  });

  it('lists the same dependencies in package.json and in the lock file', () => {
    const groups = ['dependencies', 'devDependencies'] as const;
    const manifest = json('package.json') as Record<string, unknown>;
    const locked = (json('package-lock.json') as { packages: Record<string, Record<string, unknown>> })
      .packages[''];
    for (const group of groups) expect(locked?.[group], group).toEqual(manifest[group]);
  });

  it('lists each dependency only once', () => {
    const { dependencies, devDependencies } = json('package.json');
    const names = [dependencies, devDependencies].flatMap(Object.keys);
    expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
  });

  it.each([
    ['a range', '^1.0.0'],
    ['a tag', 'latest'],
    ['a repository', 'github:someone/x'],
    ['an alias of a range', 'npm:@libp2p/noise@^17.0.3'],
  ])('control: the check refuses %s', (_, range) => {
    const manifest = {
      dependencies: { x: range },
      devDependencies: {},
      optionalDependencies: {},
      overrides: {},
    };
    expect(unpinnedDependencies(manifest)).toHaveLength(1);
  });

  it.each([
    ['a missing integrity', { ...sound, integrity: undefined }],
    ['a weak integrity', { ...sound, integrity: 'sha1-AAAA' }],
    ['an install script', { ...sound, hasInstallScript: true }],
    ['a host', { ...sound, resolved: 'https://packages.example/x.tgz' }],
    ['a link', { ...sound, link: true }],
    ['no licence', { ...sound, license: undefined }],
    ['a platform that is not locked', { ...sound, optionalDependencies: { 'x-other-machine': '1.0.0' } }],
    ['GPL-3.0', { ...sound, license: 'GPL-3.0-only' }],
    ['AGPL', { ...sound, license: 'AGPL-3.0' }],
    ['LGPL', { ...sound, license: 'LGPL-2.1' }],
    ['GPL beside MIT', { ...sound, license: 'MIT AND GPL-2.0' }],
  ])('control: the check refuses %s', (_, entry) => {
    expect(lockfileProblems(lockOf(entry))).toHaveLength(1);
  });

  it('control: the check accepts a valid entry, and a dual licence with a non-GPL option', () => {
    expect(lockfileProblems(lockOf(sound))).toEqual([]);
    expect(licenseAllowed('(BSD-3-Clause OR GPL-2.0)')).toBe(true);
    expect(licenseAllowed('GPL-2.0 OR LGPL-3.0')).toBe(false);
  });
});
