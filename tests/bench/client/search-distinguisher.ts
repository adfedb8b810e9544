import { loadavg } from 'node:os';
import { ClinicDays, DIABETES, HIV, type DayOptions } from '../../unit/sdk/privacy/clinic-day.ts';
import {
  chanceBound,
  guessAccuracy,
  isTimingFeature,
  runTrials,
  type DistinguisherTrial,
} from '../../unit/sdk/privacy/distinguisher.ts';

/**
 * Measures what a node can infer about a search from the sizes and times of all requests in a clinic's day:
 *
 * node tests/bench/client/search-distinguisher.ts [trials, default 1000]
 *
 * On half of the days somebody searches for HIV, and on the others for diabetes. The controls contain the
 * leaks that the documents admit.
 */
const TRIALS = Number(process.argv[2] ?? 1000);
const CONTROLS = Math.min(TRIALS, 100);

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const load = (): string => (loadavg()[0] ?? 0).toFixed(1);

async function daysOf(
  count: number,
  options: DayOptions,
  forHiv: DayOptions = {},
): Promise<DistinguisherTrial[]> {
  const days = await ClinicDays.open();
  return await runTrials(count, (secret) =>
    secret ? days.searching(HIV, { ...options, ...forHiv }) : days.searching(DIABETES, options),
  );
}

function tell(what: string, trials: readonly DistinguisherTrial[]): void {
  const percent = (part: number): string => `${(100 * part).toFixed(1)} %`;
  const [right, chance] = [guessAccuracy(trials), chanceBound(trials.length)];
  print(
    `${what}: ${percent(right)} of ${trials.length} guessed right; chance stays below ${percent(chance)}`,
  );
}

const withoutTimes = ({ secret, traits }: DistinguisherTrial): DistinguisherTrial => ({
  secret,
  traits: traits.filter((trait) => !isTimingFeature(trait)),
});

print(`Node ${process.version}, load ${load()}`);
const days = await daysOf(TRIALS, { isTimed: true });
tell('compared on the device', days.map(withoutTimes));
tell('compared on the device, with the times of all requests', days);
tell('the same, with HIV 40 ms slower', await daysOf(CONTROLS, { isTimed: true }, { slowerMs: 40 }));
tell('and what was found is opened', await daysOf(CONTROLS, { opens: true }));
tell('asked for by questions', await daysOf(CONTROLS, { matching: 'questions' }));
print(`load at the end ${load()}`);
