/**
 * Mutation testing of `crypto/`. All mutants are compiled in at once and switched on by number, so one process can test
 * them all. They run in a seeded random order, which makes an interrupted run a fair sample. Verdicts are kept in
 * `phr-mesh/mutation` in the user's cache folder, and the next run resumes from them.
 *
 *   node scripts/mutation/main.ts                      all mutants without a verdict, then the table
 *     --file box        only files whose path contains this
 *     --without sharing skips files whose path contains this
 *     --first 400       only the first N mutants in the order of `--seed 1`
 *     --after 400       skips the first N, leaving mutants that no test was written for
 *     --survivors       lists surviving and unreached mutants
 *     --fresh           discards all verdicts first
 */
import { fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { inspect, parseArgs } from 'node:util';
import { classifyEquivalents } from './equivalents.ts';
import type { Mutant } from './instrument.ts';
import { printReport } from './report.ts';
import { instrumentPackage } from './sources.ts';
import { forgetVerdicts, Verdicts } from './verdicts.ts';
import { MEMORY_LIMIT_EXIT_CODE, runMutationWorker } from './worker.ts';

/** A mutant that blocks the whole worker is killed after this time. */
const SILENCE_MS_MAX = 120_000;

/** Orders the mutants by a hash of the seed and their position. */
function shuffled(mutants: readonly Mutant[], seed: string): readonly Mutant[] {
  const rank = ({ file, lineText, operator, original, replacement, ordinal }: Mutant): string =>
    createHash('sha256')
      .update([seed, file, lineText, operator, original, replacement, ordinal].join('\n'))
      .digest('hex');
  const ranked = mutants.map((mutant) => ({ mutant, at: rank(mutant) }));
  return ranked.toSorted((a, b) => (a.at < b.at ? -1 : 1)).map(({ mutant }) => mutant);
}

/** Runs one worker. Resolves with its exit code and, if it hung, the mutant that was active. */
function runWorker(ids: readonly number[]): Promise<{ code: number; silentAt: number | undefined }> {
  return new Promise((resolve) => {
    const child = fork(fileURLToPath(import.meta.url), ['--work'], { execArgv: ['--no-warnings'] });
    let asked: number | undefined;
    let silentAt: number | undefined;
    let count = 0;
    let timer: NodeJS.Timeout | undefined;
    const watch = (): void => {
      clearTimeout(timer);
      // Before the first mutant, the worker runs whole test files unmutated, and some of them block it for a
      // long time.
      const ms = asked === undefined ? 10 * SILENCE_MS_MAX : SILENCE_MS_MAX;
      timer = setTimeout(() => {
        silentAt = asked;
        child.kill('SIGKILL');
      }, ms);
    };
    watch();
    child.on('message', (message: { kind: string; id?: number }) => {
      asked = message.id ?? asked;
      watch();
      if (message.kind === 'asked' && ++count % 50 === 0) process.stderr.write(`  ${count} mutants asked\n`);
    });
    child.on('close', (code) => {
      clearTimeout(timer);
      resolve({ code: code ?? 1, silentAt });
    });
    child.send({ ids });
  });
}

async function judgeAll(all: readonly Mutant[], chosen: readonly Mutant[]): Promise<void> {
  const ids = chosen.map(({ id }) => id);
  for (;;) {
    const { code, silentAt } = await runWorker(ids);
    const silent = all.find(({ id }) => id === silentAt);
    if (silent !== undefined)
      new Verdicts(all).add(silent, { kind: 'endless', by: 'the process fell silent' });
    else if (code !== MEMORY_LIMIT_EXIT_CODE) {
      if (code !== 0) throw new Error(`the worker ended with ${code}`);
      return;
    }
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      file: { type: 'string', default: '' },
      without: { type: 'string' },
      first: { type: 'string', default: 'Infinity' },
      after: { type: 'string', default: '0' },
      seed: { type: 'string', default: '1' },
      survivors: { type: 'boolean', default: false },
      fresh: { type: 'boolean', default: false },
      report: { type: 'boolean', default: false },
    },
  });
  if (values.fresh) forgetVerdicts();
  const { mutants } = instrumentPackage();
  const { equivalents, problems } = classifyEquivalents(mutants);
  if (problems.length > 0) throw new Error(`equivalents.json: ${problems.join('; ')}`);
  const isAsked = (file: string): boolean =>
    file.includes(values.file) && (values.without === undefined || !file.includes(values.without));
  const inFile = mutants.filter(({ file }) => isAsked(file));
  const chosen = shuffled(inFile, values.seed).slice(Number(values.after), Number(values.first));
  // Mutants listed as equivalent must survive every test, which is slow, so they come last.
  const inOrder = chosen.toSorted((a, b) => Number(equivalents.has(a.id)) - Number(equivalents.has(b.id)));
  if (!values.report) await judgeAll(mutants, inOrder);
  const run = { mutants: chosen, population: inFile.length, equivalents, verdicts: new Verdicts(mutants) };
  const isClean = printReport(run, values.survivors);
  process.exitCode = isClean ? 0 : 1;
}

if (process.argv[2] === '--work') {
  process.once('message', ({ ids }: { ids: readonly number[] }) => {
    // The worker ignores unhandled rejections, which mutants may cause, so its own errors must be caught
    // here.
    runMutationWorker(ids).catch((error: unknown) => {
      process.stderr.write(`${inspect(error)}\n`);
      process.exit(1);
    });
  });
} else {
  await main();
}
