/** Plays many seeds, confirms and shrinks their failures, and sums up what really happened. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { noCounts, type Counts, type Outcome, type Topic } from './outcome.ts';
import { Player } from './player.ts';
import { drawSchedule, profileOf, type Profile, type Schedule } from './schedule.ts';
import { shrink, type FailingSchedule } from './shrink.ts';

export const COMMAND = 'npm run disasters --';

/** A player is replaced after this many schedules, because the libraries keep a part of every node in memory. */
const SCHEDULES_PER_PLAYER = 50;

const HEADINGS: Readonly<Record<Topic, string>> = {
  faults: 'faults and events that took effect',
  recoveries: 'recoveries',
  work: 'acknowledged work',
  exceptions: 'losses that the manual allows',
};

export interface CampaignOptions {
  readonly firstSeed: number;
  readonly lastSeed?: number | undefined;
  /** No schedule starts after this time. */
  readonly minutes?: number | undefined;
  /** Skips the seeds of other profiles. */
  readonly profile?: Profile | undefined;
  readonly keepGoing?: boolean | undefined;
  readonly shrink?: boolean | undefined;
  /** A file that gets one line of JSON for each seed. */
  readonly log?: string | undefined;
  readonly print: (line: string) => void;
}

interface LogEntry extends Outcome {
  readonly seed: number;
}

export class Summary {
  schedules = 0;
  readonly failedSeeds: number[] = [];
  readonly #times: Counts = noCounts();
  readonly #inSchedules: Counts = noCounts();
  #withOperator = 0;
  #simulatedSeconds = 0;

  /** Sums up the logs of earlier campaigns. */
  static ofLogs(files: readonly string[]): Summary {
    const summary = new Summary();
    for (const line of files.flatMap((file) => readFileSync(file, 'utf8').split('\n').filter(Boolean)))
      summary.add(JSON.parse(line) as LogEntry);
    return summary;
  }

  add({ seed, failure, counts, simulatedSeconds }: LogEntry): void {
    this.schedules += 1;
    if (failure) this.failedSeeds.push(seed);
    this.#simulatedSeconds += simulatedSeconds;
    if (hasOperator(counts)) this.#withOperator += 1;
    for (const topic of Object.keys(HEADINGS) as Topic[])
      for (const [name, times] of Object.entries(counts[topic])) {
        this.#times[topic][name] = (this.#times[topic][name] ?? 0) + times;
        this.#inSchedules[topic][name] = (this.#inSchedules[topic][name] ?? 0) + 1;
      }
  }

  toString(): string {
    const row = (name: string, times: unknown, schedules: unknown): string =>
      `${name.padEnd(52)}${String(times).padStart(7)}${String(schedules).padStart(11)}`;
    const tables = (Object.keys(HEADINGS) as Topic[]).flatMap((topic) => {
      const names = Object.keys(this.#times[topic]).toSorted();
      const rows = names.map((name) =>
        row(`  ${name}`, this.#times[topic][name], this.#inSchedules[topic][name]),
      );
      return rows.length === 0 ? [] : ['', row(HEADINGS[topic], 'times', 'schedules'), ...rows];
    });
    const total =
      `${this.schedules} schedules, ${this.#withOperator} with an operator's commands, ` +
      `${Math.round(this.#simulatedSeconds / 60)} simulated minutes: ${this.failedSeeds.length} failed` +
      this.failedSeeds.map((seed) => `, seed ${seed}`).join('');
    return [...tables, '', total].join('\n');
  }
}

/** Whether an operator repaired, restored or confirmed something. Running the backup service does not count. */
const hasOperator = ({ recoveries }: Counts): boolean =>
  Object.keys(recoveries).some((name) => name.startsWith('phr '));

export function verdictOf({ failure, counts, simulatedSeconds, digest }: Outcome): string {
  if (failure) return `FAILED ${failure.property}: ${failure.detail}`;
  return `ok, ${simulatedSeconds} s${hasOperator(counts) ? ', with an operator' : ''}, digest ${digest}`;
}

export async function runCampaign(options: CampaignOptions): Promise<Summary> {
  const { firstSeed, lastSeed = Infinity, minutes = Infinity, profile, print } = options;
  const endMs = performance.now() + minutes * 60_000;
  const summary = new Summary();
  let player: Player | undefined;
  for (let seed = firstSeed; seed <= lastSeed && performance.now() < endMs; seed += 1) {
    if (profile !== undefined && profileOf(seed) !== profile) continue;
    const schedule = drawSchedule(seed);
    const isFresh = player === undefined;
    let outcome = await (player ??= new Player()).play(schedule);
    if (outcome.failure || (summary.schedules + 1) % SCHEDULES_PER_PLAYER === 0) {
      await player[Symbol.asyncDispose]();
      player = undefined;
    }
    if (outcome.failure && !isFresh) {
      const first = verdictOf(outcome);
      outcome = await Player.playAlone(schedule);
      if (!outcome.failure)
        print(`seed ${seed} passes in a fresh process, but after other seeds it ${first}`);
    }
    summary.add({ seed, ...outcome });
    if (options.log) appendFileSync(options.log, `${JSON.stringify({ seed, ...outcome })}\n`);
    print(`seed ${seed} (${profileOf(seed)}): ${verdictOf(outcome)}`);
    if (!outcome.failure) continue;
    const failing = { schedule, failure: outcome.failure };
    print(saveFailure(options.shrink === false ? failing : await shrink(failing)));
    if (!options.keepGoing) break;
  }
  await player?.[Symbol.asyncDispose]();
  return summary;
}

/** Writes a schedule to a temporary file, and says how to replay it. */
export function saveFailure({ schedule, failure }: FailingSchedule): string {
  const file = join(tmpdir(), `phr-schedule-${schedule.seed}.json`);
  writeFileSync(file, formatSchedule(schedule));
  return `  ${failure.property} fails with ${schedule.faults.length} faults. Replay it with:\n  ${COMMAND} play ${file} --trace`;
}

const formatSchedule = (schedule: Schedule): string =>
  `${JSON.stringify(schedule).replaceAll('{"kind"', '\n  {"kind"')}\n`;
