/**
 * The test commands: `npm run check` (`--quick`), `npm test`, and `npm run test:long` (`--long`). Each runs the static
 * checks and the test files of its tier, prints the slowest files and the failures, and ends with `N passed, N failed`.
 * Other arguments go to vitest and replace that selection: `npm test -- tests/unit/crypto`. `--date 2028-02-29` moves
 * the clock of the tests.
 */
import { spawn } from 'node:child_process';
import { globSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { setPriority, tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureBuilt } from '#dashboard/build';
import { ensureBrowser } from './browser.ts';
import { environmentForDate, futureTestDays, parseDateArgument } from './test-dates.ts';
import {
  addTallies,
  EMPTY_TALLY,
  slowestFilesReport,
  summaryLine,
  tallyFromReport,
  type FileTime,
  type TestTally,
} from './test-report.ts';
import { filesOfTier, parseTierArgument } from './test-tiers.ts';
import { ensureWycheproof } from './wycheproof.ts';

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..');
const TOOLS = join(ROOT, 'node_modules/.bin');

const STATIC_CHECKS: { name: string; command: string; args: string[] }[] = [
  { name: 'format', command: 'oxfmt', args: ['--check', '.'] },
  { name: 'types', command: 'tsc', args: ['--noEmit'] },
  { name: 'dead code', command: 'knip', args: ['--no-progress'] },
  { name: 'lint', command: 'oxlint', args: ['--type-aware', '--deny-warnings', '.'] },
];

/**
 * Tests with real sockets and timers wait much of the time. Two of them run at once, one with a browser and one without,
 * while the other tests use the idle processor time.
 */
const REAL_TIME = /^tests\/(?:e2e|network)\//;
const BROWSER = /^tests\/e2e\/dashboard\//;
/** Scheduling priority ("nice") of the work that runs beside them. */
const BACKGROUND = 10;
/** Unit tests of code that may read the clock; the linter keeps it out of these three packages. */
const READS_CLOCK = /^tests\/unit\/(?!crypto\/|consensus\/|ledger\/)/;

const say = (line: string): void => console.log(line);
const seconds = (sinceMs: number): string => `${((performance.now() - sinceMs) / 1000).toFixed(1)} s`;

/** Runs a program with its output passed on as it comes; resolves with the exit code. */
function run(program: string, args: string[], environment: NodeJS.ProcessEnv, priority = 0): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd: ROOT, stdio: 'inherit', env: environment });
    if (priority > 0 && child.pid !== undefined) setPriority(child.pid, priority);
    child.on('error', (error) => {
      say(`${program} did not start: ${error.message}`);
      resolve(1);
    });
    child.on('close', (code) => resolve(code ?? 1));
  });
}

async function staticChecks(environment: NodeJS.ProcessEnv): Promise<TestTally> {
  let tally = EMPTY_TALLY;
  for (const { name, command, args } of STATIC_CHECKS) {
    const startMs = performance.now();
    const ok = (await run(join(TOOLS, command), args, environment, BACKGROUND)) === 0;
    say(`${ok ? 'passed' : 'FAILED'}  gate: ${name} (${seconds(startMs)})`);
    const result = ok ? { passed: 1 } : { failed: 1, failures: [`gate: ${name}`] };
    tally = addTallies(tally, { ...EMPTY_TALLY, ...result });
  }
  return tally;
}

async function vitest(args: string[], environment: NodeJS.ProcessEnv, priority = 0): Promise<TestTally> {
  // Without a filter vitest would run every file of every tier.
  if (args.length === 0) return EMPTY_TALLY;
  const directory = await mkdtemp(join(tmpdir(), 'phr-test-'));
  const [report, times] = [join(directory, 'report.json'), join(directory, 'times.json')];
  const read = async (path: string): Promise<unknown> =>
    JSON.parse(await readFile(path, 'utf8').catch(() => 'null'));
  try {
    const reporters = ['default', 'json', './scripts/test-times.ts'].map((name) => `--reporter=${name}`);
    const words = ['run', ...reporters, `--outputFile.json=${report}`, ...args];
    const code = await run(join(TOOLS, 'vitest'), words, { ...environment, PHR_TEST_TIMES: times }, priority);
    return { ...tallyFromReport(await read(report), code), files: ((await read(times)) ?? []) as FileTime[] };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Runs files again on a future date in another time zone. The choice among the dates changes daily. */
async function onFutureDate(files: string[], environment: NodeJS.ProcessEnv): Promise<TestTally> {
  const days = futureTestDays(Date.now());
  const ahead = days[Math.floor(Date.now() / 86_400_000) % days.length];
  if (ahead === undefined) return EMPTY_TALLY;
  const { name, day, zone } = ahead;
  say(`\nonce more, ${name} (to repeat it: TZ=${zone} npm test -- --date ${day} <file>)`);
  return await vitest(files, { ...environmentForDate(day, environment, Date.now()), TZ: zone }, BACKGROUND);
}

/** Builds the package and fetches the browser and the Wycheproof vectors. @returns the variables that name them */
async function prepare(): Promise<NodeJS.ProcessEnv> {
  if ((await run(process.execPath, ['scripts/package/build.ts'], process.env)) !== 0) {
    say('the package could not be built');
    process.exit(1);
  }
  const [browser, vectors] = [ensureBrowser(say), ensureWycheproof(say)];
  return {
    // A node starts four times faster from the bundle than from the sources.
    PHR_DEVNET_ENTRY: join(ROOT, 'lib/node/main.js'),
    ...(browser !== undefined && { CHROMIUM_PATH: browser }),
    ...(vectors !== undefined && { WYCHEPROOF_PATH: vectors }),
  };
}

const startMs = performance.now();
const { tier, rest: others } = parseTierArgument(process.argv.slice(2));
const { asked, date, rest } = parseDateArgument(others);
if (asked && date === undefined) {
  say('--date takes a day, such as 2028-02-29');
  process.exit(1);
}
// The server's unit tests ask for the pages too.
await ensureBuilt(() => say('building the pages of the dashboard'));
const today: NodeJS.ProcessEnv = {
  ...process.env,
  ...(tier !== 'quick' && (await prepare())),
  PHR_TEST_TIER: tier,
  // Hundreds of processes load the same sources.
  NODE_COMPILE_CACHE: join(tmpdir(), 'phr-mesh-compile-cache'),
  PATH: `${TOOLS}${delimiter}${process.env['PATH'] ?? ''}`,
};
const environment = date === undefined ? today : environmentForDate(date, today, Date.now());

async function wholeTier(): Promise<TestTally> {
  const all = globSync('tests/**/*.test.ts', { cwd: ROOT, exclude: ['tests/gates/planted/**'] });
  const files = filesOfTier(tier, all);
  const inBackground = async (): Promise<TestTally> => {
    const computing = files.filter((file) => !REAL_TIME.test(file));
    const tally = await vitest(computing, environment, BACKGROUND);
    if (tier !== 'long' || asked) return tally;
    const clocked = filesOfTier('standard', all).filter((file) => READS_CLOCK.test(file));
    return addTallies(tally, await onFutureDate(clocked, today));
  };
  const realTime = files.filter((file) => REAL_TIME.test(file));
  const withBrowser = realTime.filter((file) => BROWSER.test(file));
  const withoutBrowser = realTime.filter((file) => !BROWSER.test(file));
  const inForeground = [vitest(withBrowser, environment), vitest(withoutBrowser, environment)];
  // Beside both of these, the long tier's full matrices would get too little processor time to finish within their limits.
  if (tier === 'long') await Promise.race(inForeground);
  const tallies = await Promise.all([staticChecks(today), inBackground(), ...inForeground]);
  return tallies.reduce(addTallies);
}

const tally = rest.length === 0 ? await wholeTier() : await vitest(rest, environment);
for (const line of slowestFilesReport(tally)) say(line);
say(`the run took ${seconds(startMs)} on Node ${process.version}`);
for (const fault of tally.failures) say(`FAILED  ${fault}`);
say(summaryLine(tally));
process.exitCode = tally.failed === 0 && tally.passed > 0 ? 0 : 1;
