import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findBrowser } from '../../scripts/browser.ts';
import { environmentForDate, futureTestDays, parseDateArgument } from '../../scripts/test-dates.ts';
import {
  addTallies,
  EMPTY_TALLY,
  slowestFilesReport,
  summaryLine,
  tallyFromReport,
} from '../../scripts/test-report.ts';
import { filesOfTier, parseTierArgument } from '../../scripts/test-tiers.ts';
import { ROOT } from './planted-tree.ts';

const file = (status: string, tests: string[]): object => ({
  name: 'a.test.ts',
  status,
  message: '',
  assertionResults: tests.map((result) => ({ status: result })),
});
const report = (success: boolean, ...files: object[]): object => ({
  numTotalTests: files.length,
  success,
  testResults: files,
});

describe('the count of npm test', () => {
  it('counts what passed, failed and was skipped', () => {
    const mixed = report(
      false,
      file('failed', ['passed', 'failed', 'skipped', 'todo']),
      file('passed', ['passed']),
    );
    expect(tallyFromReport(mixed, 1)).toMatchObject({ passed: 2, failed: 1, skipped: 2 });
    expect(tallyFromReport(report(true, file('passed', ['passed'])), 0)).toEqual({
      failures: [],
      files: [],
      passed: 1,
      failed: 0,
      skipped: 0,
    });
  });

  it('names each failure in a line of its own', () => {
    const failed = {
      ...file('failed', []),
      name: join(process.cwd(), 'tests/a.test.ts'),
      assertionResults: [
        { status: 'failed', fullName: 'a node starts', failureMessages: ['Error: no\nat x'] },
      ],
    };
    const before = {
      ...file('failed', []),
      name: join(process.cwd(), 'b.test.ts'),
      message: 'no such module',
    };
    expect(tallyFromReport(report(false, failed, before), 1).failures).toEqual([
      'tests/a.test.ts, a node starts: Error: no',
      'b.test.ts, before its first test: no such module',
    ]);
  });

  it('counts a file that broke before its first test as a failure', () => {
    const broken = report(false, file('failed', []), file('passed', ['passed']));
    expect(tallyFromReport(broken, 1)).toMatchObject({ passed: 1, failed: 1, skipped: 0 });
  });

  it('counts a run that ended badly though every test passed as a failure', () => {
    expect(tallyFromReport(report(true, file('passed', ['passed'])), 1).failed).toBe(1);
    expect(tallyFromReport(report(false, file('passed', ['passed'])), 0).failed).toBe(1);
  });

  it.each([
    ['no test', report(true)],
    ['only skipped tests', report(true, file('skipped', ['skipped']))],
    ['no report', null],
    ['a report of another shape', { tests: 7 }],
  ])('counts %s as a failure', (_, value) => {
    expect(tallyFromReport(value, 0)).toMatchObject({ passed: 0, failed: 1 });
  });

  it('ends with a line that says how many passed and failed', () => {
    const tally = addTallies(
      { ...EMPTY_TALLY, passed: 4 },
      { ...EMPTY_TALLY, passed: 10, failed: 1, failures: ['a: b'] },
    );
    expect(summaryLine(tally)).toBe('14 passed, 1 failed');
    expect(tally.failures).toEqual(['a: b']);
    expect(summaryLine({ passed: 1, failed: 0, skipped: 2 })).toBe('1 passed, 0 failed, 2 skipped');
  });
});

describe('the tiers', () => {
  const quick = ['tests/unit/a.test.ts', 'tests/unit/b.vite.test.ts', 'tests/property/c.test.ts'];
  const standard = [...quick, 'tests/unit/d.slow.test.ts', 'tests/e2e/e.test.ts', 'tests/new/f.test.ts'];
  const long = [...standard, 'tests/unit/g.long.test.ts', 'tests/e2e/h.long.test.ts'];

  it('choose files by folder and name, and each includes the one before', () => {
    expect(filesOfTier('quick', long)).toEqual(quick);
    expect(filesOfTier('standard', long)).toEqual(standard);
    expect(filesOfTier('long', long)).toEqual(long);
  });

  it('are taken out of what vitest is told', () => {
    expect(parseTierArgument(['--long', 'history'])).toEqual({ tier: 'long', rest: ['history'] });
    expect(parseTierArgument(['--quick'])).toEqual({ tier: 'quick', rest: [] });
    expect(parseTierArgument([])).toEqual({ tier: 'standard', rest: [] });
  });

  it('end with the twenty slowest files, slowest first', () => {
    const files = Array.from({ length: 30 }, (_, i) => ({ name: `${i}.test.ts`, ms: i * 1500 }));
    const lines = slowestFilesReport({ files });
    expect([lines.length, lines[1], lines[20]]).toEqual([
      21,
      '   43.5 s  29.test.ts',
      '   15.0 s  10.test.ts',
    ]);
  });
});

describe('the search for a browser', () => {
  it('takes what the environment names, and nothing in its place', () => {
    expect(findBrowser({ CHROMIUM_PATH: process.execPath, PATH: '' })).toBe(process.execPath);
    expect(findBrowser({ CHROMIUM_PATH: join(ROOT, 'absent'), PATH: '/usr/bin' })).toBeUndefined();
    expect(findBrowser({ PATH: '' })).toBeUndefined();
  });
});

describe('the day of the tests', () => {
  it.each([
    ['2026-12-18', '2027-01-31', '2027-12-18', '2028-02-29'],
    ['2026-12-31', '2027-01-31', '2027-12-31', '2028-02-29'],
    ['2027-01-31', '2027-02-28', '2028-01-31', '2028-02-29'],
    ['2028-02-29', '2028-03-31', '2029-03-01', '2032-02-29'],
    ['2097-03-01', '2097-04-30', '2098-03-01', '2104-02-29'],
  ])('on %s is the end of the next month, a year later, and the next leap day', (today, ...days) => {
    expect(futureTestDays(Date.parse(`${today}T23:59:00Z`)).map(({ day }) => day)).toEqual(days);
  });

  it('is taken out of what vitest is told, and is a day of the calendar', () => {
    const args = ['--project', 'unit', '--date', '2028-02-29', 'tests/unit/cli'];
    const rest = ['--project', 'unit', 'tests/unit/cli'];
    expect(parseDateArgument(args)).toEqual({ asked: true, date: '2028-02-29', rest });
    expect(parseDateArgument(rest)).toEqual({ asked: false, date: undefined, rest });
    for (const wrong of [['2027-02-29'], ['tomorrow'], ['2028-2-29'], []])
      expect(parseDateArgument(['--date', ...wrong])).toMatchObject({ asked: true, date: undefined });
  });

  it('is what every process and thread reads, by every way to ask', () => {
    const program = `
      const said = () => [new Date(), new Date(Date.now()), new Date(Date())].map((date) => date.toISOString().slice(0, 10));
      console.log(...said(), new Date(0).getTime(), new Date() instanceof Date, new Date().constructor === Date);
      new (require('node:worker_threads').Worker)(\`console.log((\${said})().join(' '))\`, { eval: true });
    `;
    const run = (env: NodeJS.ProcessEnv) =>
      execFileSync(process.execPath, ['-e', program], { env, encoding: 'utf8' });
    const moved = environmentForDate('2028-02-29', process.env, Date.now());
    const day = '2028-02-29 2028-02-29 2028-02-29';
    expect(run(moved)).toBe(`${day} 0 true true\n${day}\n`);
    expect(run(process.env)).not.toContain('2028-02-29');
  });
});

describe('an old runtime', () => {
  let directory: string;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'phr-runtime-'));
    const pretend = "Object.defineProperty(process.versions, 'node', { value: process.env.PRETEND });\n";
    await writeFile(join(directory, 'pretend.cjs'), pretend);
    await writeFile(join(directory, 'main.ts'), "const word: string = 'started';\nconsole.log(word);\n");
  });
  afterAll(() => rm(directory, { recursive: true, force: true }));

  const start = (
    version: string,
    more: NodeJS.ProcessEnv,
  ): Promise<{ code: unknown; out: string; said: string }> =>
    new Promise((resolve) => {
      const preload = ['-r', join(directory, 'pretend.cjs'), '-r', join(ROOT, 'scripts/runtime.cjs')];
      const env = { ...process.env, PRETEND: version, PHR_RUNTIME_TRIED: '', ...more };
      execFile(
        process.execPath,
        [...preload, join(directory, 'main.ts')],
        { env },
        (error, stdout, stderr) => {
          resolve({ code: error === null ? 0 : error.code, out: stdout, said: stderr });
        },
      );
    });

  it('is told in one plain sentence what to do', async () => {
    const { code, out, said } = await start('20.20.2', { PHR_RUNTIME_TRIED: '1' });
    expect(code).toBe(1);
    expect(out).toBe('');
    expect(said).toMatch(/^PHR Mesh needs Node 24 or newer and this is v[\d.]+: run `npm ci` [^\n]+\.\n$/);
  });

  it.runIf(existsSync(join(ROOT, 'node_modules/.bin/node')))(
    'hands over to the Node that npm ci brought',
    async () => {
      expect(await start('20.20.2', {})).toEqual({ code: 0, out: 'started\n', said: '' });
    },
  );

  it('is not disturbed when it is new enough', async () => {
    expect(await start('24.0.0', { PHR_RUNTIME_TRIED: '1' })).toEqual({
      code: 0,
      out: 'started\n',
      said: '',
    });
    expect(await start('26.10.0', { PHR_RUNTIME_TRIED: '1' })).toEqual({
      code: 0,
      out: 'started\n',
      said: '',
    });
  });
});
