import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };

const ROOT = join(import.meta.dirname, '../..');
const MAIN = join(ROOT, 'cli/main.ts');
const MAJOR = Number(manifest.engines.node.replace('>=', ''));
const [OLDEST, TOO_OLD] = [`${MAJOR}.0.0`, `${MAJOR - 1}.99.0`];

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'phr-runtime-'));
  cpSync(join(ROOT, 'package.json'), join(folder, 'package.json'));
  cpSync(join(ROOT, 'scripts/package/phr.cjs'), join(folder, 'node/phr.cjs'));
  writeFileSync(join(folder, 'node/main.js'), 'process.stdout.write(process.versions.node)');
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Runs a Node process that reports these versions. */
function runAs(versions: object, args: string[]) {
  const pretend = `for (const [name, value] of Object.entries(${JSON.stringify(versions)}))
    Object.defineProperty(process.versions, name, { value });`;
  writeFileSync(join(folder, 'pretend.cjs'), pretend);
  return spawnSync(process.execPath, ['-r', join(folder, 'pretend.cjs'), ...args], {
    cwd: folder,
    encoding: 'utf8',
  });
}

it('the installed phr starts the program on a supported Node, and names an older one', () => {
  expect(runAs({ node: OLDEST }, ['node/phr.cjs'])).toMatchObject({ status: 0, stdout: OLDEST });
  const stderr = `phr needs Node ${MAJOR} or newer, but this is Node ${TOO_OLD}. Update Node.\n`;
  expect(runAs({ node: TOO_OLD }, ['node/phr.cjs'])).toMatchObject({ status: 1, stdout: '', stderr });
});

it('runs on the oldest Node and SQLite, and survives a SIGTERM that its parent repeats', () => {
  const twice = "process.on('exit', () => { process.emit('SIGTERM'); process.kill(process.pid); });";
  writeFileSync(join(folder, 'twice.cjs'), twice);
  const args = ['-r', './twice.cjs', MAIN, '--version'];
  expect(runAs({ node: OLDEST, sqlite: '3.51.3' }, args)).toMatchObject({ status: 0, signal: null });
});

it.each([{ node: TOO_OLD }, { sqlite: '3.51.2' }])(
  'refuses %o when a unit starts the program',
  (versions) => {
    const stderr = expect.stringContaining(`needs Node ${MAJOR} or newer with SQLite 3.51.3`);
    expect(runAs(versions, [MAIN, '--version'])).toMatchObject({ status: 1, stderr });
  },
);

// Node warns that setting V8 flags at run time can crash a process or lose data. This is a test because the
// linter would need the ban repeated for each folder.
it('sets no V8 flag in a running process', () => {
  const sources = globSync(
    '{base,cli,client,consensus,crypto,dashboard,node,scripts,servers,storage}/**/*.{ts,cjs}',
    {
      cwd: ROOT,
    },
  );
  expect(sources).toContain('cli/main.ts');
  expect(
    sources.filter((file) => readFileSync(join(ROOT, file), 'utf8').includes('setFlagsFromString')),
  ).toEqual([]);
});

it('the image has the Node that the package requires', () => {
  expect(readFileSync(join(ROOT, 'scripts/package/Containerfile'), 'utf8')).toContain(`/node:${MAJOR}.`);
});
