/**
 * Disables the guards of an area one at a time, and checks that a test fails. Verdicts are kept in `phr-mesh/mutation`
 * in the user's cache folder, and the next run resumes from them.
 *
 *   node scripts/mutation/guards/main.ts AREA     judges the guards of `areas/AREA.json`, then prints the table
 *     --file grant       only guards in files whose path contains this
 *     --tests refusals   only test files whose path contains this; can be repeated
 *     --sample 10        only so many guards, drawn with `--seed 1`
 *     --minutes 5        tries no new guard after this time
 *     --again            tries the survivors again, as after a change to a helper of the tests
 *     --fresh            discards the verdicts of these guards and tests first
 *     --report           runs nothing
 *     --survivors        lists the guards that are neither caught nor recorded; `--all` lists every guard
 */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { createVitest } from 'vitest/node';
import { UNIT } from '../../../vitest.config.ts';
import { inputsFingerprint, readSource, ROOT } from '../sources.ts';
import { VERDICTS_FOLDER } from '../verdicts.ts';
import { readArea, type Area } from './area.ts';
import { instrumentGuards, type Guard } from './instrument.ts';
import { Journal, OUTCOMES } from './journal.ts';
import type { Plan } from './runner.ts';

declare module 'vitest' {
  interface ProvidedContext {
    plan: Plan;
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    file: { type: 'string', default: '' },
    tests: { type: 'string', multiple: true, default: [''] },
    sample: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string', default: 'Infinity' },
    again: { type: 'boolean', default: false },
    fresh: { type: 'boolean', default: false },
    report: { type: 'boolean', default: false },
    survivors: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
  },
});

function draw(guards: readonly Guard[]): Guard[] {
  const ranked = guards.map((guard) => ({
    guard,
    rank: createHash('sha256').update(`${values.seed}\n${guard.key}`).digest('hex'),
  }));
  const drawn = ranked.toSorted((a, b) => (a.rank < b.rank ? -1 : 1)).slice(0, Number(values.sample));
  return guards.filter((guard) => drawn.some((one) => one.guard === guard));
}

function countOpen({ journal: path, keys, tests }: Plan): number {
  const journal = new Journal(path);
  return keys.flatMap((key) => tests.filter((test) => journal.isOpen(key, test))).length;
}

/** Starts one process after another, for as long as they make progress. */
async function judgeAll(plan: Plan): Promise<void> {
  // A wait for a refusal that never comes must fail before its test times out.
  process.env['PHR_WAIT_SECONDS'] = '15';
  process.env['NODE_USE_ENV_PROXY'] = '0';
  process.env['NODE_COMPILE_CACHE'] = join(ROOT, 'node_modules/.cache/compiled');
  // Tests that fail, or whose helpers were loaded for an earlier run, leave their files behind.
  const scratch = mkdtempSync(join(tmpdir(), 'phr-guards-'));
  process.env['TMPDIR'] = scratch;
  process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));
  for (let before = Infinity, open = countOpen(plan); open > 0 && open < before; open = countOpen(plan)) {
    if (Date.now() > plan.endMs) return;
    before = open;
    const vitest = await createVitest({
      ...UNIT.test,
      config: false,
      root: ROOT,
      watch: false,
      include: plan.tests.slice(0, 1).map(({ file }) => file),
      runner: fileURLToPath(new URL('runner.ts', import.meta.url)),
      provide: { plan },
      expect: { poll: { timeout: 15_000 } },
      update: 'none',
      silent: true,
      reporters: [{}],
    });
    const { unhandledErrors } = await vitest.start();
    await vitest.close();
    if (countOpen(plan) === before) for (const error of unhandledErrors) console.error(error);
  }
}

/** Prints the counts. Returns true if every guard is caught or recorded, and the records are right. */
function printReport(area: Area, all: readonly Guard[], guards: readonly Guard[], plan: Plan): boolean {
  const journal = new Journal(plan.journal);
  const recorded = new Map(
    area.survivors.flatMap(({ file, guards: labels, kind }) =>
      labels.map((label) => [`${file} ${label}`, kind]),
    ),
  );
  const problems = [...recorded.keys()].flatMap((key) => {
    if (!all.some((guard) => guard.key === key)) return [`recorded, but not found: ${key}`];
    return journal.verdictOf(key)?.outcome === 'caught' ? [`recorded, but caught: ${key}`] : [];
  });
  const versions = new Set(area.tests.map((file) => inputsFingerprint([file])));
  const rows = guards.map(({ key, file, line, label }) => {
    const verdict = journal.verdictOf(key);
    const isWaiting = plan.tests.some((test) => journal.isOpen(key, test));
    const outcome = verdict?.outcome ?? 'waiting';
    const kind = outcome === 'caught' ? outcome : (recorded.get(key) ?? (isWaiting ? 'waiting' : outcome));
    const by =
      verdict === undefined || outcome === 'unreached' ? '' : `\t${verdict.file} ${verdict.detail ?? ''}`;
    const isOwed = kind !== 'caught' && !recorded.has(key);
    if (values.all || (values.survivors && isOwed)) console.log(`${kind}\t${file}:${line}\t${label}${by}`);
    return { kind, isOwed, isStale: kind === 'caught' && !versions.has(verdict?.version ?? '') };
  });
  const count = (kind: string): number => rows.filter((row) => row.kind === kind).length;
  const kinds = [...OUTCOMES, 'redundant', 'no-refusal', 'untested', 'waiting'].filter(count);
  console.log(`${rows.length} guards: ${kinds.map((kind) => `${count(kind)} ${kind}`).join(', ')}`);
  const needed = rows.length - count('redundant') - count('no-refusal');
  if (needed > 0)
    console.log(
      `${((100 * count('caught')) / needed).toFixed(1)} % of the ${needed} needed guards are caught.`,
    );
  const stale = rows.filter(({ isStale }) => isStale).length;
  if (stale > 0)
    console.log(`${stale} were caught by a test file that has changed since. --fresh judges them again.`);
  for (const problem of problems) console.log(problem);
  return problems.length === 0 && !rows.some(({ isOwed }) => isOwed);
}

async function main(name: string | undefined): Promise<void> {
  if (name === undefined) throw new Error('name an area of scripts/mutation/guards/areas/');
  const area = readArea(name);
  const sources = new Set([...area.sources, ...Object.keys(area.clauses)]);
  const files = [...sources].map((file) => ({ file, ...instrumentGuards(file, readSource(file), area) }));
  const all = files.flatMap(({ guards }) => guards);
  const guards = draw(all.filter(({ file }) => file.includes(values.file)));
  const plan: Plan = {
    journal: join(VERDICTS_FOLDER, `guards-${name}.jsonl`),
    keys: guards.map(({ key }) => key),
    tests: area.tests
      .filter((file) => values.tests.some((part) => file.includes(part)))
      .map((file) => ({ file, version: inputsFingerprint([file]) })),
    sources: Object.fromEntries(
      files.map(({ file, source }) => [pathToFileURL(join(ROOT, file)).href, source]),
    ),
    endMs: Date.now() + Number(values.minutes) * 60_000,
  };
  mkdirSync(VERDICTS_FOLDER, { recursive: true });
  if (values.fresh || values.again) {
    const journal = new Journal(plan.journal);
    const keys = plan.keys.filter((key) => values.fresh || journal.verdictOf(key)?.outcome !== 'caught');
    journal.forget(keys, plan.tests);
  }
  if (!values.report) await judgeAll(plan);
  process.exitCode = printReport(area, all, guards, plan) ? 0 : 1;
}

await main(positionals[0]);
