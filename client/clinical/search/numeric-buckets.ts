import { createRecordContext, type RecordContext } from '../meaning/record-context.ts';
import { interpretObservation, type MeasuredNumber } from '../measurement/interpret.ts';
import { isObject } from '../resource.ts';
import { measuredSignOf } from '../codes/units.ts';
import type { VitalSign } from '../codes/vital-sign-codes.ts';

/**
 * Encodes numbers as keywords. A value falls into one bucket at each level of a binary tree, and any range is
 * a union of a few whole buckets (dyadic intervals). A range search matches any of those buckets. Both writer
 * and searcher count in the vital sign's steps, from 0 to 2^LEVELS - 1; larger values fall into the last
 * step.
 *
 * SampledData has many values but few keywords. It lists the buckets that its samples occupy at the finest
 * level that fits (`span`), and at all coarser levels (`range`). A search also asks for the `span` buckets
 * that its range partly covers at either end. So no matching series is missed, but a series with samples
 * within one bucket of the range may be a false positive.
 */
const LEVELS = 10;
const LAST = 2 ** LEVELS - 1;
/**
 * Maximum keywords for all sampled data in one Observation. With codes and labels, this uses about 50 of a
 * record's 64.
 */
export const SAMPLE_KEYWORDS_MAX = 40;

const stepOf = ({ step = 1 }: VitalSign): number => step;
const clamp = (index: number): number => Math.min(LAST, Math.max(0, index));
/**
 * The step that contains a value. The small tolerance stops floating-point error from turning 38.0 into 37.9.
 */
const indexOf = (sign: VitalSign, value: number): number => clamp(Math.floor(value / stepOf(sign) + 5e-4));
const keywordOf = (sign: VitalSign, level: number, index: number): string =>
  `range:${sign.code}/${level}/${index}`;
const spanOf = (sign: VitalSign, level: number, index: number): string =>
  `span:${sign.code}/${level}/${index}`;

/** The step of a value. "Below 2.2" falls into the step below, so that a search for `<2.2` finds it. */
const placeOf = (sign: VitalSign, { value, bound }: MeasuredNumber): number =>
  indexOf(sign, bound === '<' ? value - stepOf(sign) / 1000 : value);

/** The coarsest buckets. They are written last, so a record that has one has all the buckets of that value. */
export const anyValueKeywords = (sign: VitalSign): string[] =>
  [keywordOf, spanOf].flatMap((name) => [0, 1].map((place) => name(sign, LEVELS - 1, place)));

interface SignValues {
  readonly sign: VitalSign;
  readonly numbers: readonly MeasuredNumber[];
  readonly isSampled: boolean;
}

let emptyContext: RecordContext | undefined;

/** The vital signs in an Observation and its components, read as trends and alerts read them. */
function valuesOf(observation: unknown): SignValues[] {
  if (!isObject(observation)) return [];
  emptyContext ??= createRecordContext([], { nowMs: 0 });
  return interpretObservation(observation, emptyContext).measurements.flatMap(({ test, numbers, part }) =>
    test?.sign ? { sign: test.sign, numbers, isSampled: part['valueSampledData'] !== undefined } : [],
  );
}

const bucketsOfValue = ({ sign, numbers }: SignValues): string[] =>
  numbers.flatMap((number) =>
    Array.from({ length: LEVELS }, (_, level) => keywordOf(sign, level, placeOf(sign, number) >> level)),
  );

/**
 * Returns the buckets of the finest level that fits, plus all coarser levels. There are at most `max`
 * keywords, but never fewer than two.
 */
function bucketsOfSamples({ sign, numbers }: SignValues, max: number): string[] {
  const steps = new Set(numbers.map((number) => placeOf(sign, number)));
  if (steps.size === 0) return [];
  const placesAt = (level: number): number[] => [
    ...new Set([...steps].map((step) => Math.floor(step / 2 ** level))),
  ];
  const keywordsFrom = (finest: number): string[] =>
    Array.from({ length: LEVELS - finest }, (_, i) => finest + i).flatMap((level) =>
      placesAt(level).map((place) => (level === finest ? spanOf : keywordOf)(sign, level, place)),
    );
  for (let finest = 0; finest < LEVELS - 1; finest += 1) {
    const keywords = keywordsFrom(finest);
    if (keywords.length <= max) return keywords;
  }
  return keywordsFrom(LEVELS - 1);
}

/**
 * The bucket keywords for the values of an Observation and its components: one per level, so ten per value.
 * Sampled data gets up to `samplesMax` keywords, shared among the components that have samples.
 */
export function numericBucketKeywords(
  observation: unknown,
  samplesMax: number = SAMPLE_KEYWORDS_MAX,
): string[] {
  const { single = [], rows = [] } = Object.groupBy(valuesOf(observation), ({ isSampled }) =>
    isSampled ? 'rows' : 'single',
  );
  const share = Math.floor(Math.min(samplesMax, SAMPLE_KEYWORDS_MAX) / Math.max(1, rows.length));
  return [...single.flatMap(bucketsOfValue), ...rows.flatMap((row) => bucketsOfSamples(row, share))];
}

/** A code, an operator and a number. `=` also accepts an inclusive range, e.g. `8867-4=150..160`. */
const QUERY =
  /^(?:loinc:|http:\/\/loinc\.org\|)?(\d{1,7}-\d)(>=|<=|>|<|=)(-?\d{1,6}(?:\.\d{1,4})?)(?:\.\.(-?\d{1,6}(?:\.\d{1,4})?))?$/i;

/** LOINC's glucoses by mass. Their users mean mg/dL, but the buckets count mmol/L. */
const GLUCOSE_BY_MASS: ReadonlySet<string> = new Set(
  '2339-0 2345-7 74774-1 41653-7 32016-8 1558-6 99504-3 2340-8 2341-6 41604-0 41651-1 41652-9 104597-0 104598-8 104655-6'.split(
    ' ',
  ),
);

/** Whether a code implies another unit than the one in which ranges are searched. */
export const impliesOtherUnit = (code: string): boolean => GLUCOSE_BY_MASS.has(code);

interface Range {
  readonly sign: VitalSign;
  readonly operator: string;
  readonly bound: number;
  /** The upper end of an `=` range; the same number if only one is given. */
  readonly upper: number;
}

function rangeOf(query: string): Range | undefined {
  const [, code = '', operator = '', bound, upper] = QUERY.exec(query.trim()) ?? [];
  const sign = impliesOtherUnit(code) ? undefined : measuredSignOf(code);
  if (!sign || (upper !== undefined && (operator !== '=' || Number(upper) < Number(bound)))) return undefined;
  return { sign, operator, bound: Number(bound), upper: Number(upper ?? bound) };
}

/**
 * The keywords for a range such as `8867-4>=100` or `8867-4=150..160`; a record matches if it has any of
 * them. Undefined if the text is not a range over a vital sign with buckets. Values are in the sign's own
 * unit. A bound inside a step includes the whole step, so no match is missed; filter the opened records with
 * `isInRange` for an exact result.
 */
export function rangeKeywordsOf(query: string): string[] | undefined {
  const range = rangeOf(query);
  if (!range) return undefined;
  const { sign, operator, bound, upper } = range;
  const index = indexOf(sign, bound);
  const isOnStep = Math.abs(bound / stepOf(sign) - index) < 1e-3;
  let [low, high] = [0, LAST];
  if (operator === '>=' || operator === '=') low = index;
  // The step that contains the bound may also contain larger values, so it stays included.
  if (operator === '>') low = index;
  if (operator === '<=') high = index;
  if (operator === '=') high = indexOf(sign, upper);
  if (operator === '<') high = isOnStep && index > 0 ? index - 1 : index;
  const cover = coverOf(low, high);
  return [
    ...cover.map(([level, place]) => keywordOf(sign, level, place)),
    ...[...cover, ...cutBy(low, high)].map(([level, place]) => spanOf(sign, level, place)),
  ];
}

/** The buckets that lie partly below `low` or partly above `high`: one or two per level. */
function cutBy(low: number, high: number): [level: number, index: number][] {
  return Array.from({ length: LEVELS - 1 }, (_, i) => i + 1).flatMap((level): [number, number][] => {
    const size = 2 ** level;
    const [first, last] = [Math.floor(low / size), Math.floor(high / size)];
    const isCut = (place: number): boolean => place * size < low || (place + 1) * size - 1 > high;
    return [...new Set([first, last])].filter(isCut).map((place) => [level, place]);
  });
}

/** Whether a value, component or sample of an opened Observation is in the range of a query; false for any other text. */
export function isInRange(query: string, observation: unknown): boolean {
  const range = rangeOf(query);
  if (!range) return false;
  return valuesOf(observation).some(
    ({ sign, numbers }) => sign === range.sign && numbers.some((number) => holds(range, number)),
  );
}

function holds({ operator, bound, upper }: Range, { value, bound: side }: MeasuredNumber): boolean {
  // A value such as "below 2.2" matches only a range that surely contains it.
  if (side !== undefined)
    return operator.startsWith(side) && (side === '<' ? value <= bound : value >= bound);
  if (operator === '>=') return value >= bound;
  if (operator === '<=') return value <= bound;
  if (operator === '>') return value > bound;
  return operator === '<' ? value < bound : value >= bound && value <= upper;
}

/** The fewest whole buckets that cover steps `low` to `high` inclusive: at most two per level. */
function coverOf(low: number, high: number): [level: number, index: number][] {
  const cover: [number, number][] = [];
  let [from, to] = [low, high];
  for (let level = 0; level < LEVELS && from <= to; level += 1) {
    if (level === LEVELS - 1) {
      for (let index = from; index <= to; index += 1) cover.push([level, index]);
      break;
    }
    if (from % 2 === 1) {
      cover.push([level, from]);
      from += 1;
    }
    if (to % 2 === 0) {
      cover.push([level, to]);
      to -= 1;
    }
    from = Math.floor(from / 2);
    to = Math.floor(to / 2);
  }
  return cover;
}
