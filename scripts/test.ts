/**
 * `npm test`: everything that CI runs. Gates first (format, lint, types, dead code), each counted as one; then every
 * vitest project, and the quick tests that could depend on the day once more, on a day to come. Ends with what failed
 * and one line, `N passed, N failed`, and exits 0 only when something passed and nothing failed.
 * Arguments go to vitest: `npm test -- --project unit tests/unit/crypto`; with `--date 2028-02-29` it is that day.
 */
import { spawn } from 'node:child_process';
import { globSync } from 'node:fs';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { setPriority, tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureBuilt } from '#dashboard/build';
import { bringBrowser } from './browser.ts';
import { daysAhead, environmentOn, takeDate } from './test-dates.ts';
import { addTallies, closingLine, NOTHING, tallyOf } from './test-report.ts';
import type { Tally } from './test-report.ts';
import { bringWycheproof } from './wycheproof.ts';

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..');
const TOOLS = join(ROOT, 'node_modules/.bin');
const DRIVES_BROWSER = /from 'playwright-core'/;

const GATES: { name: string; command: string; args: string[] }[] = [
  { name: 'format', command: 'oxfmt', args: ['--check', '.'] },
  { name: 'lint', command: 'oxlint', args: ['--type-aware', '--deny-warnings', '.'] },
  { name: 'types', command: 'tsc', args: ['--noEmit'] },
  { name: 'dead code', command: 'knip', args: ['--no-progress'] },
];

/** Projects of nodes and browsers, which wait more than they compute. */
const WAITING = ['e2e', 'network'];
/** Of those, some five minutes without a browser: they run beside the others when all that computes is through. */
const LATER = ['files', 'gateway', 'history', 'joining', 'members', 'race'].map(
  (name) => `tests/e2e/${name}.test.ts`,
);
/** For whom the tests that only compute make way, where both run at a time. */
const GIVES_WAY = 10;

/** Rooms without a clock; the linter sees to that. */
const TIMELESS = new Set(['crypto', 'consensus', 'ledger']);

const say = (line: string): void => console.log(line);
const seconds = (sinceMs: number): string => `${((performance.now() - sinceMs) / 1000).toFixed(1)} s`;

/** Runs a tool with its output passed on as it comes; resolves with the exit code. */
function run(command: string, args: string[], environment: NodeJS.ProcessEnv, priority = 0): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(join(TOOLS, command), args, { cwd: ROOT, stdio: 'inherit', env: environment });
    if (priority > 0 && child.pid !== undefined) setPriority(child.pid, priority);
    child.on('error', (error) => {
      say(`${command} did not start: ${error.message}`);
      resolve(1);
    });
    child.on('close', (code) => resolve(code ?? 1));
  });
}

async function gates(environment: NodeJS.ProcessEnv): Promise<Tally> {
  let tally = NOTHING;
  for (const { name, command, args } of GATES) {
    const startMs = performance.now();
    const ok = (await run(command, args, environment)) === 0;
    say(`${ok ? 'passed' : 'FAILED'}  gate: ${name} (${seconds(startMs)})`);
    const result = ok ? { passed: 1 } : { failed: 1, faults: [`gate: ${name}`] };
    tally = addTallies(tally, { ...NOTHING, ...result });
  }
  return tally;
}

async function drivesBrowser(): Promise<boolean> {
  const names = await readdir(join(ROOT, 'tests'), { recursive: true });
  const sources = names.filter((name) => name.endsWith('.ts'));
  const texts = await Promise.all(sources.map((name) => readFile(join(ROOT, 'tests', name), 'utf8')));
  return texts.some((text) => DRIVES_BROWSER.test(text));
}

async function vitest(args: string[], environment: NodeJS.ProcessEnv, priority = 0): Promise<Tally> {
  const directory = await mkdtemp(join(tmpdir(), 'phr-test-'));
  const reportPath = join(directory, 'report.json');
  try {
    const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${reportPath}`];
    const code = await run('vitest', ['run', ...reporters, ...args], environment, priority);
    const report: unknown = JSON.parse(await readFile(reportPath, 'utf8').catch(() => 'null'));
    return tallyOf(report, code);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** The quick tests of what may ask for the time once more, on a day that is still to come: each day another of them. */
async function onDayAhead(environment: NodeJS.ProcessEnv): Promise<Tally> {
  const rooms = (await readdir(join(ROOT, 'tests/unit'))).filter((room) => !TIMELESS.has(room));
  const args = [
    ...['unit', 'pages', 'longer'].flatMap((project) => ['--project', project]),
    ...rooms.map((room) => `tests/unit/${room}/`),
  ];
  const days = daysAhead(Date.now());
  const ahead = days[Math.floor(Date.now() / 86_400_000) % days.length];
  if (ahead === undefined) return NOTHING;
  const { name, day, zone } = ahead;
  say(
    `\nonce more, ${name}: ${day} in ${zone} (alone: TZ=${zone} npm run check -- --project longer --date ${day})`,
  );
  const then = { ...environmentOn(day, environment, Date.now()), TZ: zone };
  return await vitest(args, then, GIVES_WAY);
}

/** Everything. What waits for nodes and browsers goes on by itself; what computes fills the time. */
async function everything(environment: NodeJS.ProcessEnv, thenAhead: boolean): Promise<Tally> {
  const computing = async (): Promise<Tally> => {
    const others = WAITING.flatMap((project) => ['--project', `!${project}`]);
    const tally = await vitest(others, environment, GIVES_WAY);
    const ahead = thenAhead ? await onDayAhead(environment) : NOTHING;
    return [tally, ahead, await vitest(['--project', 'e2e', ...LATER], environment)].reduce(addTallies);
  };
  const waiting = WAITING.flatMap((project) => ['--project', project]);
  const files = globSync(
    WAITING.map((project) => `tests/${project}/**/*.test.ts`),
    { cwd: ROOT },
  );
  const first = files.filter((file) => !LATER.includes(file));
  return addTallies(...(await Promise.all([computing(), vitest([...waiting, ...first], environment)])));
}

const startMs = performance.now();
const { asked, date, rest } = takeDate(process.argv.slice(2));
if (asked && date === undefined) {
  say('--date takes a day, such as 2028-02-29');
  process.exit(1);
}
const environment: NodeJS.ProcessEnv = {
  ...process.env,
  // Hundreds of processes load the same sources.
  NODE_COMPILE_CACHE: join(tmpdir(), 'phr-mesh-compile-cache'),
  PATH: `${TOOLS}${delimiter}${process.env['PATH'] ?? ''}`,
};
if (await drivesBrowser()) {
  const browser = bringBrowser(say);
  if (browser !== undefined) environment['CHROMIUM_PATH'] = browser;
}
// Tests of the server ask for the pages as well, and not every run has one that brings up nodes first.
if (await ensureBuilt()) say('built the pages of the dashboard');
const projects = rest.filter((_, i, all) => all[i - 1] === '--project');
if (projects.length === 0 || projects.includes('vectors')) {
  const folder = bringWycheproof(say);
  if (folder !== undefined) environment['WYCHEPROOF_PATH'] = folder;
}
const then = date === undefined ? environment : environmentOn(date, environment, Date.now());
const gated = await gates(environment);
const tested = rest.length === 0 ? await everything(then, !asked) : await vitest(rest, then);
const tally = addTallies(gated, tested);
say(`npm test took ${seconds(startMs)} on Node ${process.version}`);
for (const fault of tally.faults) say(`FAILED  ${fault}`);
say(closingLine(tally));
process.exitCode = tally.failed === 0 && tally.passed > 0 ? 0 : 1;
