/**
 * Reads a number whose code, name or unit we do not know, by the sender's own range. A normal range lies within the urgent
 * limits of its test, so it shows both the test and its scale: "Sodium" under 135-145 is in blood, and under 20-220 it is
 * not. Such a reading may only raise an alert. It joins no trend, and clears nothing.
 */
import { knownUnit } from '../codes/units.ts';
import { GLUCOSE } from '../codes/vital-sign-codes.ts';
import { commonUnits } from '../datatypes/parse-value.ts';
import { ANALYTES } from '../laboratory/analyte-table.ts';
import { analyteByPrintedName, nameKey } from '../laboratory/analytes.ts';
import { convertValue, signCodeByName, testOfCode, type Test } from '../laboratory/known-tests.ts';
import { parseLabUnit } from '../laboratory/lab-units.ts';
import { namesOtherTest } from '../laboratory/specimen-names.ts';
import { hasLimitsAtSomeAge, urgentRangeFor } from '../laboratory/urgent-limits.ts';
import { isFromFeed } from '../meaning/feed-result.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { identifyTest, otherMeasureOf } from '../meaning/test-identity.ts';
import { at, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { usualRanges } from './flags.ts';
import { comparatorBound, type MeasuredNumber, type Measurement } from './interpret.ts';
import { referenceRanges, type PatientDemographics, type ReferenceRange } from './reference-range.ts';
import { testsByShortName } from './short-names.ts';

/** One way to read a number. */
export interface UnconfirmedReading {
  readonly test: Test;
  /** Set if the test was guessed from a name. */
  readonly guess: string | undefined;
  /** Set if the unit was guessed. */
  readonly unit: string | undefined;
  /** The value in the test's unit. */
  readonly numbers: readonly MeasuredNumber[];
  /** Whether the range agrees with this reading, at the patient's age. */
  readonly fits: boolean;
}

/** The highest number that may be a vital sign's points in a score, rather than its value. */
const POINTS_MAX = 3;

/**
 * The highest end of a normal range, for tests whose limit is so far above it that the range would fit a second unit too.
 * The values are in the unit of the limits, and are model-labelled.
 */
const RANGE_END_MAX: Readonly<Record<string, number>> = { '1988-5': 20, '22664-7': 12 };

/** A count in a microscope's field, a rate per hour or day, or an amount per weight is no unit of these tests. */
const OTHER_QUANTITY = /\/\W*(?:[hl]pf|24|(?:h|hr|hour|d|day|k?g)\b)/i;

/** The possible readings of a number that was not checked. There are none if it lies within its range. */
export function unconfirmedReadings(
  one: Measurement,
  observation: JsonObject,
  patient: PatientDemographics,
  context: RecordContext,
): UnconfirmedReading[] {
  const { reported, problem, part, standard } = one;
  if (reported === undefined || (problem !== 'test' && problem !== 'unit')) return [];
  const { value } = reported;
  const range = nearestRange(value, standard, patient);
  const isSign = mayBeSign(one, observation);
  const isJudged = range === undefined ? isSign : distance(value, range) > 0;
  if (!isJudged || otherMeasureOf(part) !== undefined) return [];
  const bound = comparatorBound(at(standard, 'valueQuantity', 'comparator'));
  const known = problem === 'unit' ? one.test : undefined;
  const { exact, mentioned } = known
    ? { exact: [known], mentioned: [] }
    : testsByName(part, observation, context);
  return [...exact, ...mentioned].flatMap((test) => {
    const inUnit = (number: number, unit: string): number | undefined =>
      convertValue(number, unit, test.unit ?? '', test);
    const isUnitStated = inUnit(value, reported.unit) !== undefined;
    // A name that only mentions a test needs its unit too.
    const guessed = exact.includes(test) && !isUnderstood(reported.unit, test) ? usualUnits(test) : [];
    const isCoded = known !== undefined && one.isCoded;
    return (isUnitStated ? [reported.unit] : guessed).map((unit) => {
      const converted = inUnit(value, unit) ?? Number.NaN;
      const ends = range?.map((end) => (end ? inUnit(end, unit) : undefined)) ?? [];
      return {
        test,
        guess: known ? one.guess : test.code,
        unit: isUnitStated ? undefined : unit,
        numbers: [{ value: converted, bound, offsetMs: 0 }],
        fits:
          liesWithinLimits(ends, test, patient, isCoded) ||
          (isSign && !isUnitStated && isPlausibleSign(converted, test)),
      };
    });
  });
}

/** The factor by which a value lies outside a range, as a logarithm. */
const distance = (value: number, [low = -Infinity, high = Infinity]: ReferenceRange): number =>
  value < low ? Math.log(low / value) || Infinity : value > high ? Math.log(value / high) || Infinity : 0;

/** Several ranges may apply if the patient's sex is unknown, or if `4,000` can be read in two ways. */
function nearestRange(
  value: number,
  standard: JsonObject,
  patient: PatientDemographics,
): ReferenceRange | undefined {
  const usual = usualRanges(standard, patient);
  const ranges = usual.length > 0 ? usual : referenceRanges(standard, patient, 'therapeutic');
  return ranges.toSorted((a, b) => distance(value, a) - distance(value, b))[0];
}

/**
 * Unless a code names the test, the range needs an end wherever the test has a limit. "0-5" white cells are in urine.
 * A patient's own limits say nothing about the test, so they do not count here.
 */
function liesWithinLimits(
  [from, to]: readonly (number | undefined)[],
  { code }: Test,
  patient: PatientDemographics,
  isCoded: boolean,
): boolean {
  const { low = null, high = null } = urgentRangeFor(code, { years: patient.years }) ?? {};
  const ends = [from, to].filter((end) => end !== undefined);
  const isOpen = (low !== null && from === undefined) || (high !== null && to === undefined);
  const highest = lookupOwn(RANGE_END_MAX, code) ?? high ?? Infinity;
  return (
    ends.length > 0 && (isCoded || !isOpen) && ends.every((end) => end > (low ?? -Infinity) && end <= highest)
  );
}

/** A vital sign other than glucose needs no range, because each of its values is plausible in only one unit. */
const mayBeSign = ({ test, isCoded, part, reported }: Measurement, observation: JsonObject): boolean =>
  (reported?.value ?? 0) > POINTS_MAX &&
  (test?.sign !== undefined || (test === undefined && !isCoded && isFromFeed(observation, part)));

const isPlausibleSign = (value: number, { sign, analyte }: Test): boolean =>
  sign !== undefined && analyte === undefined && value >= sign.plausible[0] && value <= sign.plausible[1];

/** Whether a unit that does not fit a test is known to measure something else, as a percentage of neutrophils does. */
const isUnderstood = (unit: string, { analyte }: Test): boolean =>
  (parseLabUnit(unit)?.kind ?? 'ratio') !== 'ratio' ||
  OTHER_QUANTITY.test(unit) ||
  (analyte === undefined && knownUnit(unit) !== undefined);

function usualUnits({ sign, analyte, unit = '' }: Test): readonly string[] {
  if (analyte === undefined) return sign ? commonUnits(sign) : [unit];
  const units = Object.keys(analyte.units);
  return parseLabUnit(unit)?.kind === 'count' ? [...units, '/uL', '10*5/uL'] : units;
}

const NAMES = ANALYTES.flatMap(({ name, aliases, printed = '', codes: [code = ''] }) =>
  [name, ...aliases, ...printed.split('; ').slice(1)].map((one) => ({
    words: nameKey(one).split(' '),
    test: testOfCode(code),
  })),
);

/** The tests with limits that a result's names are, as "Lithium (Eskalith)" is, or mention, as "Potassium POC" does. */
function testsByName(
  part: JsonObject,
  observation: JsonObject,
  context: RecordContext,
): Record<'exact' | 'mentioned', Test[]> {
  const { code } = part;
  const names = [at(code, 'text'), ...objectsOf(at(code, 'coding')).map(({ display }) => display)]
    .flatMap((name) => textOf(name) ?? [])
    // LOINC's names have their property in square brackets, and their method after "by".
    .map((name) => name.replaceAll(/\[[^\]]*\]| by .*/g, ' '));
  const mentions = names.map(mentionsIn);
  const exact = [
    ...names.flatMap((name) => [name, name.replace(/\([^()]*\)\s*$/, '')]).flatMap(testByWholeName),
    ...testsByShortName(part, observation, context),
  ];
  const mentioned = mentions.flatMap(({ tests }) => tests);
  const isOther = (text: string): boolean =>
    identifyTest({ ...part, code: { text } }, observation, context).specimen === 'other';
  const isRuledOut =
    exact.length + mentioned.length === 0 ||
    mentions.some(({ tests, rest }) => namesOtherTest(rest) || isAverageGlucose(tests, rest)) ||
    (names.length > 0 ? names : ['']).some(isOther);
  const limited = (tests: Test[]): Test[] =>
    isRuledOut ? [] : tests.filter((test) => hasLimitsAtSomeAge(test.code));
  return { exact: limited(exact), mentioned: limited(mentioned) };
}

/** A laboratory calculates this from an HbA1c. It says nothing about the present glucose. */
const isAverageGlucose = (tests: readonly Test[], rest: string): boolean =>
  tests.some(({ sign }) => sign === GLUCOSE) && /\b(?:average|avg|mean|eag)\b/.test(rest);

function testByWholeName(name: string): Test[] {
  const code = analyteByPrintedName(name)?.codes[0] ?? signCodeByName(name);
  return code === undefined ? [] : [testOfCode(code)];
}

/** The tests with the longest names in a text, so that "Direct bilirubin" is not "Bilirubin", and the other words. */
function mentionsIn(name: string): { tests: Test[]; rest: string } {
  const all = nameKey(name).split(' ');
  const found = NAMES.filter(({ words }) => words.every((word) => all.includes(word)));
  const longest = found.filter(({ words }) => found.every((one) => one.words.length <= words.length));
  const used = new Set(longest.flatMap(({ words }) => words));
  return { tests: longest.map(({ test }) => test), rest: all.filter((word) => !used.has(word)).join(' ') };
}
