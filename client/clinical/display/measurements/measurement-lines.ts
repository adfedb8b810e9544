/** The newest values and the trends of a record as lines of plain text. */
import { WEIGHT } from '../../codes/vital-sign-codes.ts';
import { decimalText } from '../../datatypes/decimal.ts';
import { unitText } from '../../datatypes/value.ts';
import type { DisplayMessageKey, DisplayMessages } from '../../wording/english.ts';
import { flagsPhrase, uncheckedPhrase } from '../line.ts';
import {
  isEmptyPhrase,
  joinPhrases,
  keyedPhrase,
  renderPhraseInline,
  type Phrase,
} from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { boundedText } from '../resources/observation.ts';
import { listedResultSeries, recordsIn, type LabResult } from './lab-results.ts';
import { latestValues, readingDetails, seriesOf, type LatestValue, type SeriesReading } from './series.ts';

/**
 * Weights are shown in grams for newborns and to ten grams for small children, because doses are calculated
 * from them.
 */
const GRAMS_BELOW_KG = 5;
const TWO_PLACES_BELOW_KG = 20;

/**
 * The display unit and precision for a vital sign, given its largest value. Rounding removes the spurious
 * digits that unit conversion adds.
 */
export function signScale(ucum: string, largest: number): { unit: string; factor: number; places: number } {
  if (ucum === WEIGHT.ucum && largest < GRAMS_BELOW_KG) return { unit: 'g', factor: 1000, places: 0 };
  const isSmallChild = ucum === WEIGHT.ucum && largest < TWO_PLACES_BELOW_KG;
  const places = ucum === 'mm[Hg]' || ucum === '/min' ? 0 : isSmallChild ? 2 : 1;
  return { unit: unitText(ucum), factor: 1, places };
}

/** Formats readings with a single unit at the end, and a dash for each missing value. */
function readingsPhrase(
  readings: readonly (SeriesReading | undefined)[],
  ucum: string,
  between: string,
): Phrase {
  const largest = readings.reduce((max, reading) => Math.max(max, reading?.value ?? 0), 0);
  const { unit, factor, places } = signScale(ucum, largest);
  const numbers = readings.map((reading) =>
    reading === undefined
      ? '–'
      : boundedText(decimalText(Number((reading.value * factor).toFixed(places))), reading.bound),
  );
  const isDoubted = readings.some((reading) => reading?.mayBeOtherPatient);
  return withAsides(
    joinPhrases([joinPhrases(numbers, between), unit], ' '),
    isDoubted ? keyedPhrase('other-patient') : '',
  );
}

/** Formats the latest value of a vital sign, e.g. `120/80 mmHg`. */
export const latestValuePhrase = ({ ucum, readings }: Pick<LatestValue, 'ucum' | 'readings'>): Phrase =>
  readingsPhrase(readings, ucum, '/');

const datePhrase = ({ written, timeMs }: { readonly written?: string; readonly timeMs: number }): Phrase => ({
  date: written ?? new Date(timeMs).toISOString(),
});

/** When a laboratory result was taken. */
export const labResultTime = ({ written }: LabResult): Phrase =>
  written === undefined ? keyedPhrase('no-date') : { date: written };

/** A converted number has no more digits than a laboratory reports, and loses none of its whole ones. */
export const roundConverted = (value: number): number =>
  Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3));

/** A result in the unit of its series, and how it was reported if that differs. */
export function inSeriesUnit(
  { text, value = 0, bound, isConverted }: LabResult,
  unit: string,
): { value: Phrase; reported: Phrase } {
  if (!isConverted) return { value: text, reported: '' };
  return {
    value: [boundedText(decimalText(roundConverted(value)), bound), ' ', unit],
    reported: keyedPhrase('reported-as', { value: text }),
  };
}

const signName = (code: string): Phrase => keyedPhrase(`sign.${code}` as DisplayMessageKey);

function withAsides(value: Phrase, ...asides: Phrase[]): Phrase {
  const aside = joinPhrases(asides);
  return isEmptyPhrase(aside) ? value : [value, ' (', aside, ')'];
}

/** The newest plausible value of each vital sign, then the current results of each test. */
export function latestValueLines(context: RecordContext, words: DisplayMessages): string[] {
  const signs = latestValues(seriesOf(recordsIn(context), context), context.nowMs).map((newest): Phrase => {
    const { code, outside, doubted } = newest;
    const later = doubted === 0 ? '' : keyedPhrase('later-doubted', { count: doubted });
    return [
      signName(code),
      ': ',
      withAsides(
        latestValuePhrase(newest),
        flagsPhrase(outside),
        readingDetails(newest.readings).details ?? '',
        later,
        uncheckedPhrase(newest.unchecked),
      ),
      ', ',
      datePhrase(newest),
    ];
  });
  const tests = listedResultSeries(recordsIn(context), context).flatMap(({ name, current }) =>
    current.map((result): Phrase => [
      name,
      ': ',
      withAsides(
        result.text,
        flagsPhrase(result.flags),
        result.status,
        result.remarks,
        uncheckedPhrase(result.unchecked),
      ),
      ', ',
      labResultTime(result),
    ]),
  );
  return [...signs, ...tests].map((line) => renderPhraseInline(line, words));
}

/** The points of every trend: a line for each measurement or row of samples, then a line for each test. */
export function trendLines(context: RecordContext, words: DisplayMessages): string[] {
  const signs = seriesOf(recordsIn(context), context).flatMap(({ sign, readings }) =>
    [...Map.groupBy(readings, ({ recordId }) => recordId).values()].flatMap((row): Phrase[] => {
      const [first] = row;
      if (first === undefined) return [];
      const believed = row.filter(({ flags }) => !flags.includes('implausible'));
      const doubted = row.length - believed.length;
      const values =
        believed.length === 0
          ? ''
          : withAsides(readingsPhrase(believed, sign.ucum, ', '), first.details ?? '');
      const doubts = doubted === 0 ? '' : keyedPhrase('doubted', { count: doubted });
      return [
        [
          signName(sign.code),
          ', ',
          datePhrase(first),
          ': ',
          joinPhrases([values, doubts, believed.length === 0 ? '' : uncheckedPhrase(first.unchecked)], '; '),
        ],
      ];
    }),
  );
  const trends = listedResultSeries(recordsIn(context), context).filter(({ isApart }) => !isApart);
  const tests = trends.map(({ name, unit, results }): Phrase => {
    const points = results.map((result): Phrase => {
      const { flags, status } = result;
      const { value, reported } = inSeriesUnit(result, unit);
      return [
        withAsides(
          value,
          reported,
          flagsPhrase(flags),
          status,
          result.remarks,
          uncheckedPhrase(result.unchecked),
        ),
        ', ',
        labResultTime(result),
      ];
    });
    return [name, ': ', joinPhrases(points, '; ')];
  });
  return [...signs, ...tests].map((line) => renderPhraseInline(line, words));
}
