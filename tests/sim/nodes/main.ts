/** `npm run disasters`: the command line of the simulator. */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Command, InvalidArgumentError, Option } from 'commander';
import { COMMAND, runCampaign, saveFailure, Summary, verdictOf, type CampaignOptions } from './campaign.ts';
import { findObstacle, Player } from './player.ts';
import { drawSchedule, PROFILE_NAMES, type Schedule } from './schedule.ts';
import { shrink } from './shrink.ts';

const MINUTES_DEFAULT = 5;

type Seeds = Pick<CampaignOptions, 'firstSeed' | 'lastSeed'>;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function parseMinutes(text: string): number {
  if (!(Number(text) > 0)) throw new InvalidArgumentError('It must be a positive number.');
  return Number(text);
}

function parseSeeds(text: string): Seeds {
  const [, first, dash, last] = /^(\d+)(?:(-)(\d+)?)?$/.exec(text) ?? [];
  const seeds = { firstSeed: Number(first), lastSeed: Number(dash ? (last ?? Infinity) : first) };
  if (seeds.firstSeed <= seeds.lastSeed) return seeds;
  throw new InvalidArgumentError('Give a seed such as 7, or a range such as 1-20 or 100-.');
}

function parseSchedule(text: string): Schedule {
  if (/^\d+$/.test(text)) return drawSchedule(Number(text));
  try {
    return JSON.parse(readFileSync(text, 'utf8')) as Schedule;
  } catch (error) {
    throw new InvalidArgumentError(`Give a seed or a schedule's JSON file (${String(error)}).`);
  }
}

async function run(
  seeds: Seeds | undefined,
  options: Omit<CampaignOptions, keyof Seeds | 'print'>,
): Promise<void> {
  const range = seeds ?? { firstSeed: randomInt(1e9), minutes: MINUTES_DEFAULT };
  const summary = await runCampaign({ ...range, ...options, print });
  print(String(summary));
  if (summary.failedSeeds.length > 0) process.exitCode = 1;
}

async function play(schedule: Schedule, options: { trace?: true; shrink?: true }): Promise<void> {
  const outcome = await Player.playAlone(schedule, options.trace && print);
  const { failure } = outcome;
  const summary = new Summary();
  summary.add({ seed: schedule.seed, ...outcome });
  if (failure === undefined) print(String(summary));
  print(verdictOf(outcome));
  if (failure && options.shrink) print(saveFailure(await shrink({ schedule, failure })));
  if (failure) process.exitCode = 1;
}

const program = new Command(COMMAND)
  .description('Runs whole nodes, their clients and their operators through simulated faults.')
  .hook('preAction', () => {
    const obstacle = findObstacle();
    if (obstacle !== undefined) program.error(`Cannot run: ${obstacle}.`);
  });
const runCommand = program
  .command('run', { isDefault: true })
  .description('play seeds, then confirm and shrink the first that fails')
  .argument(
    '[seeds]',
    `such as 7, 1-20 or 100- (default: fresh ones, for ${MINUTES_DEFAULT} minutes)`,
    parseSeeds,
  )
  .option('--minutes <number>', 'start no schedule after this time', parseMinutes)
  .addOption(new Option('--profile <name>', 'skip the seeds of other profiles').choices(PROFILE_NAMES))
  .option('--keep-going', 'go on after a failure')
  .option('--log <file>', 'append the outcome of each seed to this file')
  .option('--no-shrink', 'keep a failing schedule as it is')
  .action(run);
program
  .command('play')
  .description('play one schedule in a fresh process')
  .argument('<schedule>', 'a seed or a JSON file', parseSchedule)
  .option('--trace', 'print the faults, the logs of all nodes and what people do')
  .option('--shrink', 'shorten the schedule if it fails')
  .action(play);
program
  .command('sum')
  .description('sum up the logs of earlier runs')
  .argument('<logs...>', 'files that --log has written')
  .action((logs: string[]) => print(String(Summary.ofLogs(logs))));
program.addHelpText('after', () => `\n${runCommand.helpInformation()}`);
await program.parseAsync();
