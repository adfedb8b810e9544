/**
 * NEWS2. Reproduced from: Royal College of Physicians. National Early Warning Score (NEWS) 2: Standardising the
 * assessment of acute-illness severity in the NHS. Updated report of a working party. London: RCP, 2017, chart 1.
 * The bands must not be altered. The score is not meant for children under 16 or in pregnancy.
 */
import { MINUTE_MS } from '#base';
import { ageOf } from '../datatypes/person.ts';
import { isPlausible } from '../measurement/plausibility.ts';
import { isCounted } from '../display/measurements/series.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { interpretObservation } from '../measurement/interpret.ts';
import { objectsOf, type Resource } from '../resource.ts';
import {
  consciousnessIn,
  oxygenTherapyIn,
  type Consciousness,
  type OxygenTherapy,
} from '../vitals/bedside-findings.ts';
import {
  HEART_RATE,
  OXYGEN_SATURATION,
  RESPIRATION,
  SYSTOLIC,
  TEMPERATURE,
} from '../codes/vital-sign-codes.ts';

/** The total from which the Royal College asks for an urgent response. */
export const NEWS2_URGENT_MIN = 5;

/** Each band has its highest value and its points. */
type Bands = readonly (readonly [highest: number, points: number])[];

// oxfmt-ignore
const BANDS: Readonly<Record<string, Bands>> = {
  [RESPIRATION.code]: [[8, 3], [11, 1], [20, 0], [24, 2], [Infinity, 3]],
  [OXYGEN_SATURATION.code]: [[91, 3], [93, 2], [95, 1], [Infinity, 0]],
  [SYSTOLIC.code]: [[90, 3], [100, 2], [110, 1], [219, 0], [Infinity, 3]],
  [HEART_RATE.code]: [[40, 3], [50, 1], [90, 0], [110, 1], [130, 2], [Infinity, 3]],
  [TEMPERATURE.code]: [[35, 3], [36, 1], [38, 0], [39, 1], [Infinity, 2]],
};
// oxfmt-ignore
const SATURATION_SCALE_2: Readonly<Record<OxygenTherapy, Bands>> = {
  air: [[83, 3], [85, 2], [87, 1], [Infinity, 0]],
  oxygen: [[83, 3], [85, 2], [87, 1], [92, 0], [94, 1], [96, 2], [Infinity, 3]],
};
const PARAMETERS = [...Object.keys(BANDS), 'therapy', 'consciousness'];

/** Time within which different parameters count as one set, for systems that stamp each measurement separately. */
export const NEWS2_SET_MS = 5 * MINUTE_MS;

/** The score of one set of observations. */
export interface News2Score {
  readonly total: number;
  /** False if a parameter is missing or inexact. The total is then only a lower bound. */
  readonly isComplete: boolean;
  readonly saturationScale: 1 | 2;
}

interface ParameterValue {
  /** A vital sign's code, `therapy` or `consciousness`. */
  readonly parameter: string;
  readonly value: number | Consciousness | OxygenTherapy;
  readonly bound?: '<' | '>' | undefined;
  /** A guessed parameter adds its points, but does not complete a set. */
  readonly isGuessed?: boolean;
}

/** The parameters in one Observation. */
export interface News2Entry {
  readonly timeMs: number;
  readonly values: readonly ParameterValue[];
}

/** Undefined unless the resource is a valid Observation of this patient with a parameter. Sampled data has none. */
export function news2EntryOf(resource: Resource | undefined, context: RecordContext): News2Entry | undefined {
  if (resource?.resourceType !== 'Observation' || !isCounted(resource, context)) return undefined;
  const { measurements, timeMs = context.nowMs } = interpretObservation(resource, context);
  const values = measurements.flatMap(({ test, guess, reported, numbers: [number] }): ParameterValue[] =>
    test?.sign && test.code in BANDS && reported && number && isPlausible(number.value, test.sign, resource)
      ? [{ parameter: test.code, value: number.value, bound: number.bound, isGuessed: guess !== undefined }]
      : [],
  );
  for (const part of [resource, ...objectsOf(resource['component'])])
    for (const [parameter, value] of Object.entries({
      consciousness: consciousnessIn(part),
      therapy: oxygenTherapyIn(part),
    }))
      if (value !== undefined) values.push({ parameter, value });
  return values.length === 0 ? undefined : { timeMs, values };
}

const parametersOf = (entries: readonly News2Entry[]): string[] =>
  entries.flatMap(({ values }) => values.map(({ parameter }) => parameter));

export const repeatsParameter = (some: readonly News2Entry[], others: readonly News2Entry[]): boolean =>
  parametersOf(some).some((parameter) => parametersOf(others).includes(parameter));

/**
 * Groups one writer's entries into sets, oldest first. Sets may overlap, so that an earlier value cannot split a round.
 * A parameter that was measured alone is no set.
 */
export function news2Sets<T extends News2Entry>(entries: readonly T[]): T[][] {
  const sets: T[][] = [];
  for (const [timeMs, same] of Map.groupBy(
    entries.toSorted((a, b) => a.timeMs - b.timeMs),
    (one) => one.timeMs,
  )) {
    const last = sets.at(-1) ?? [];
    // A repeated parameter begins a new round, unless it comes with one that this round lacks, as an oximeter's pulse does.
    const isSameRound = parametersOf(same).some((parameter) => !parametersOf(last).includes(parameter));
    const isRepeated = (one: T): boolean => repeatsParameter([one], same);
    const outdated = last.findLast(
      (one) => timeMs - one.timeMs > NEWS2_SET_MS || (!isSameRound && isRepeated(one)),
    );
    const kept = last.filter((one) => one.timeMs > (outdated?.timeMs ?? -Infinity) && !isRepeated(one));
    if (kept.length === last.length) sets.pop();
    sets.push([...kept, ...same]);
  }
  return sets.filter((set) => new Set(parametersOf(set)).size > 1);
}

/** Adds up a set, and names the entries that have points. If a parameter is there twice, the worse value counts. */
export function scoreNews2<T extends News2Entry>(
  set: readonly T[],
  saturationScale: 1 | 2,
): { score: News2Score; scoring: T[] } {
  const values = set.flatMap((one) => one.values);
  const therapy = values.some(({ value }) => value === 'oxygen') ? 'oxygen' : 'air';
  const bands =
    saturationScale === 1 ? BANDS : { ...BANDS, [OXYGEN_SATURATION.code]: SATURATION_SCALE_2[therapy] };
  const pointsOf = (one: ParameterValue): number => pointsIn(bands[one.parameter] ?? [], one);
  const byParameter = [...Map.groupBy(values, ({ parameter }) => parameter).values()];
  return {
    score: {
      total: byParameter.reduce((sum, same) => sum + Math.max(...same.map(pointsOf)), 0),
      isComplete:
        byParameter.filter((same) => same.some(({ isGuessed }) => !isGuessed)).length === PARAMETERS.length &&
        values.every(({ bound }) => bound === undefined),
      saturationScale,
    },
    scoring: set.filter((entry) => entry.values.some((one) => pointsOf(one) > 0)),
  };
}

/** A value such as "below 70" gets the fewest points that it can have. */
function pointsIn(bands: Bands, { parameter, value, bound }: ParameterValue): number {
  if (typeof value === 'string') return value === 'alert' || value === 'air' ? 0 : value === 'oxygen' ? 2 : 3;
  // The chart has whole numbers, and tenths of a degree.
  const charted = parameter === TEMPERATURE.code ? Math.round(value * 10) / 10 : Math.round(value);
  const band = bands.findIndex(([highest]) => charted <= highest);
  return Math.min(
    ...bands
      .slice(bound === '<' ? 0 : band, bound === '>' ? undefined : band + 1)
      .map(([, points]) => points),
  );
}

/** Whether the patient is known to be under 16. As with the urgent limits, an unknown age counts as an adult's. */
export function isTooYoungForNews2(birthDate: string | undefined, timeMs: number): boolean {
  const age = ageOf(birthDate, Math.max(timeMs, Date.parse(birthDate ?? '') || timeMs));
  return age !== undefined && (age.unit !== 'a' || age.count < 16);
}
