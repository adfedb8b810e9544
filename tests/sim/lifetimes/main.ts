/** `npm run lifetimes`: the command line of the simulator. */
import { Command } from 'commander';
import { play, type Outcome } from './lifetime.ts';
import { allowedPart, formatScript, formatStep, parseRules, parseScript, type Script } from './script.ts';
import { shrink } from './shrink.ts';
import { drawScript, FEATURES } from './swarm.ts';

interface RunOptions {
  minutes?: number;
  acts?: string[];
  without?: string[];
  steps: number;
  rules?: number;
  votesHalfway?: boolean;
  keepGoing?: boolean;
}

const processorSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

function parseNumber(text: string): number {
  if (!(Number(text) > 0)) throw new SyntaxError('It must be a positive number.');
  return Number(text);
}

function parseSeeds(text: string): { first: number; last?: number } {
  const [, first, dash, last] = /^(\d+)(-)?(\d+)?$/.exec(text) ?? [];
  if (!first) throw new SyntaxError('Give a seed such as 7, or a range such as 1-20 or 100-.');
  return { first: Number(first), last: dash ? Number(last ?? Infinity) : Number(first) };
}

function parseFeatures(text: string): string[] {
  const unknown = text.split(',').find((name) => !FEATURES.includes(name));
  if (unknown !== undefined) throw new SyntaxError(`There is no act or fault "${unknown}"; see --help.`);
  return text.split(',');
}

function parseAllowedScript(text: string): Script {
  const script = parseScript(text);
  const allowed = allowedPart(script).steps;
  const refused = script.steps.find((step) => !allowed.includes(step));
  if (refused) throw new SyntaxError(`The model does not allow "${formatStep(refused)}" at that point.`);
  return script;
}

function report({ script, failure }: Outcome): void {
  if (!failure) return console.log(`ok: ${script.steps.length} steps`);
  console.log(`FAILED: ${failure.message}\n  npm run lifetimes -- play '${formatScript(script)}'`);
  process.exitCode = 1;
}

async function run(seeds: ReturnType<typeof parseSeeds> | undefined, options: RunOptions): Promise<void> {
  const { minutes, acts: features, without, steps, rules, votesHalfway, keepGoing } = options;
  const first = seeds?.first ?? (minutes ? Math.floor(Math.random() * 1e9) : 1);
  const last = seeds?.last ?? (minutes ? Infinity : 10);
  const total = { lifetimes: 0, steps: 0, days: 0, failed: 0 };
  const kinds = new Set<string>();
  for (let seed = first; seed <= last && performance.now() < (minutes ?? Infinity) * 60_000; seed++) {
    const outcome = await play(drawScript(seed, { features, without, steps, rules, votesHalfway }));
    const { script, days, failure } = outcome;
    total.lifetimes += 1;
    total.steps += script.steps.length;
    total.days += days;
    const verdict = failure
      ? `FAILED after ${Math.round(processorSeconds())} processor seconds: ${failure.message}`
      : 'ok';
    console.log(
      `seed ${seed}: rules ${script.rules}, ${script.steps.length} steps, ${days} days: ${verdict}`,
    );
    if (!failure) continue;
    total.failed += 1;
    if (!kinds.has(failure.kind)) report(await shrink(outcome));
    kinds.add(failure.kind);
    if (!keepGoing) break;
  }
  console.log(
    `${total.lifetimes} lifetimes, ${total.steps} steps, ${Math.round(total.days / 365)} years, ` +
      `${Math.round(processorSeconds())} processor seconds: ${total.failed} failed`,
  );
}

const program = new Command('npm run lifetimes --').description(
  "Plays random lifetimes of a patient's record through the SDK, and compares them with a reference model.",
);
program
  .command('run', { isDefault: true })
  .description('play the lifetimes of some seeds, and shrink the first that fails')
  .argument(
    '[seeds]',
    'such as 7, 1-20 or 100- (default: 1-10, or from a random seed with --minutes)',
    parseSeeds,
  )
  .option('--minutes <number>', 'start no lifetime after this time', parseNumber)
  .option('--acts <names>', 'use only these acts and faults, and those that they need', parseFeatures)
  .option('--without <names>', 'never use these acts and faults', parseFeatures)
  .option('--steps <number>', 'steps in a lifetime, before the closing checks', parseNumber, 30)
  .option('--rules <version>', 'found every network with these rules', parseRules)
  .option('--votes-halfway', 'found every network one version earlier, and vote for the newest halfway')
  .option('--keep-going', 'go on after a failure, and shrink one of each kind')
  .action(run);
program
  .command('play')
  .description('play a script, step by step')
  .argument('<script>', "such as 'register; assign pat alice; write alice allergy'", parseAllowedScript)
  .action(async (script: Script) => {
    const outcome = await play(script, {
      onStep: (step, { day }) => console.log(`day ${day}: ${formatStep(step)}`),
    });
    if (outcome.failure?.cause) console.log(outcome.failure.cause);
    report(outcome);
  });
program
  .command('shrink')
  .description('shorten a script that fails')
  .argument('<script>', 'as for play', parseAllowedScript)
  .action(async (script: Script) => {
    const outcome = await play(script);
    report(outcome.failure ? await shrink(outcome) : outcome);
  });
program.addHelpText('after', () => `\n${program.commands[0]!.helpInformation()}`);
program.addHelpText(
  'afterAll',
  `\nActs and faults:\n${FEATURES.join(', ').replaceAll(/(.{1,76})(?: |$)/g, '  $1\n')}`,
);
await program.parseAsync().catch((error: unknown) => {
  if (error instanceof SyntaxError) program.error(error.message);
  throw error;
});
