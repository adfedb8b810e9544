/** `npm run facts`: the command line of the simulator. */
import { writeFileSync } from 'node:fs';
import { Command } from 'commander';
import { startCoverage } from './coverage.ts';
import { drawStory, type DrawOptions } from './draw.ts';
import { ROUTE_NAMES } from './entrances.ts';
import type { Finding, PlayOptions } from './play.ts';
import { spellingsOf } from './spell.ts';
import { formatStep, formatStory, parseStory, type Story } from './story.ts';

interface RunOptions extends DrawOptions, Pick<PlayOptions, 'release'> {
  shrink: number;
  coverage?: string;
}

const processorSeconds = (): number =>
  Math.round((process.cpuUsage().user + process.cpuUsage().system) / 1e6);
const list = (text: string): string[] => text.split(',');

function parseSeeds(text: string): number[] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (!first) throw new SyntaxError('Give a seed such as 7, or a range such as 1-20.');
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i);
}

function parseKnownStory(text: string): Story {
  const story = parseStory(text);
  const known = ROUTE_NAMES.flatMap(spellingsOf);
  const unknown = story.steps.flatMap(({ spellings }) => spellings).find((name) => !known.includes(name));
  if (unknown) throw new SyntaxError(`There is no spelling "${unknown}".`);
  return story;
}

/** Prints one finding for each fact, and shrinks the first few. @returns how many it shrank */
async function report(
  story: Story,
  findings: readonly Finding[],
  { shrink: shrinksLeft, release }: RunOptions,
): Promise<number> {
  const [{ describeFinding }, { shrink }] = [await import('./play.ts'), await import('./shrink.ts')];
  const byFact = [...Map.groupBy(findings, ({ fact }) => fact.name)];
  for (const [i, [name, own]] of byFact.entries()) {
    const shrunk = i < shrinksLeft ? await shrink(story, own[0]!, { release }) : undefined;
    const steps = story.steps.filter(({ fact }) => fact === name);
    console.log(`FAILED: ${describeFinding(shrunk?.finding ?? own[0]!)}`);
    console.log(`  all: ${[...new Set(own.map(({ place, fault }) => `${place}/${fault}`))].join(' ')}`);
    console.log(
      `  ${shrunk ? 'shrunk' : 'its steps'}: npm run facts -- play '${formatStory(shrunk?.story ?? { ...story, steps })}'`,
    );
    process.exitCode = 1;
  }
  return Math.min(byFact.length, shrinksLeft);
}

async function run(seeds: number[], options: RunOptions): Promise<void> {
  const listFiles = options.coverage === undefined ? undefined : await startCoverage();
  const { play } = await import('./play.ts');
  const total = { facts: 0, failed: 0, shrunk: 0 };
  const excused = new Map<string, number>();
  for (const seed of seeds) {
    const story = drawStory(seed, options);
    const outcome = await play(story, { release: options.release });
    const facts = story.steps.filter(({ event }) => event === 'new').length;
    const failed = new Set(outcome.findings.map(({ fact }) => fact)).size;
    console.log(
      `seed ${seed}: ${facts} facts, ${story.steps.length} steps: ${failed === 0 ? 'ok' : `${failed} failed`}`,
    );
    total.facts += facts;
    total.failed += failed;
    total.shrunk += await report(story, outcome.findings, {
      ...options,
      shrink: options.shrink - total.shrunk,
    });
    for (const [name, count] of outcome.excused) excused.set(name, (excused.get(name) ?? 0) + count);
  }
  console.log(`exceptions: ${[...excused].map(([name, count]) => `${name} ${count}`).join(', ') || 'none'}`);
  console.log(`${total.facts} facts, ${processorSeconds()} processor seconds: ${total.failed} failed`);
  if (listFiles) writeFileSync(options.coverage!, `${(await listFiles()).join('\n')}\n`);
}

const RELEASE = [
  '--release <version>',
  "import, write and read with this release's installed SDK, such as 0.9.0",
] as const;
const program = new Command('npm run facts --').description(
  'Sends clinical facts by every route, and checks what every place shows of them.',
);
program
  .command('run', { isDefault: true })
  .description("play the stories of some seeds, each with one patient's facts")
  .argument('[seeds]', 'such as 7 or 1-20', parseSeeds, [1, 2, 3])
  .option('--facts <number>', 'facts for each patient (default: 50)', Number)
  .option('--routes <names>', `only these of ${ROUTE_NAMES.join(', ')}`, list)
  .option('--prefer <names>', 'give each fact these spellings or slots, as far as they fit', list)
  .option(
    '--without <names>',
    'leave out these spellings, slots, routes, topics, kinds, events and subjects, or twins',
    list,
  )
  .option('--shrink <number>', 'how many failures to shrink', Number, 1)
  .option('--coverage <file>', 'list the files of the clinical path there, least reached first')
  .option(...RELEASE)
  .action(run);
program
  .command('play')
  .description('play one story')
  .argument('<story>', "such as 'helen; new potassium 5.7 3h by hl7 number:comma'", parseKnownStory)
  .option('--show', 'print what each route sends, and what each place shows')
  .option('--shrink <number>', 'how many failures to shrink', Number, 0)
  .option(...RELEASE)
  .action(async (story: Story, options: RunOptions & { show?: true }) => {
    const { play } = await import('./play.ts');
    const show = (heading: string, ...values: unknown[]): void => {
      if (options.show) console.log([heading, ...values.map((value) => JSON.stringify(value))].join('\n  '));
    };
    const { findings, excused } = await play(story, {
      release: options.release,
      onStep: (step, sent, delivery) => show(`${formatStep(step)}: ${delivery}`, sent),
      onRows: (place, reader, rows) =>
        show(`${place} (${reader})`, ...rows.filter(({ text }) => text !== '')),
    });
    await report(story, findings, options);
    if (findings.length === 0)
      console.log(`ok${excused.size > 0 ? `, with the exceptions ${[...excused.keys()].join(', ')}` : ''}`);
  });
await program.parseAsync().catch((error: unknown) => {
  if (error instanceof SyntaxError) program.error(error.message);
  throw error;
});
