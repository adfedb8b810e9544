/** The latest value of one test or vital sign for a program. It is the one that the latest values and the trends show. */
import { withEquivalentCodes } from '../../codes/standard-codes.ts';
import { unitText } from '../../datatypes/value.ts';
import { conceptName } from '../../datatypes/codeable-concept.ts';
import { analyteByCode, analyteByName } from '../../laboratory/analytes.ts';
import {
  convertValue,
  isBloodPressurePanel,
  signCodeByName,
  testOfCode,
  type Test,
} from '../../laboratory/known-tests.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { isSelfReported } from '../../meaning/self-reported.ts';
import { identifyTest } from '../../meaning/test-identity.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../../wording/english.ts';
import { ownTextOf, renderPhraseInline } from '../../wording/phrase.ts';
import { wordsOf } from '../../wording/tokenizer.ts';
import { labResultSeries, type LabResult, type LabResultSeries } from './lab-results.ts';
import { isSettledResult } from './newest-results.ts';
import { isTaken, latestValues, seriesOf, type SeriesReading, type SeriesRecord } from './series.ts';

/**
 * Why a value does not count as the latest.
 * - `test`: its name or local code only suggests the test, or it has another specimen or timing.
 * - `unconfirmed`: it is preliminary, failed or implausible, or it may be somebody else's.
 * - `self-reported`: the patient entered a laboratory's result herself.
 * - `future`, `undated`: its date does not say that it was taken last.
 */
export type ResultDoubt = 'test' | 'unconfirmed' | 'self-reported' | 'future' | 'undated';

/** One value of a test or a vital sign. */
export interface MeasuredValue {
  /** The hex id of its entry. */
  readonly entry: string;
  /** The value and unit as they were reported, such as `8.5 %` or `Haemolysed`. */
  readonly text: string;
  /** The number in `unit`. It is absent for words, and for a unit that cannot be converted to the one asked for. */
  readonly value?: number;
  readonly unit: string;
  /** Set if the true value lies below or above `value`. */
  readonly bound?: '<' | '>';
  /** A FHIR date, with a time only if its source gave one. It is empty if there is none. */
  readonly date: string;
  readonly doubt?: ResultDoubt;
}

/** The values of one test that are current. */
export interface CurrentValues {
  /** The newest final value. It has no `doubt`. */
  readonly result: MeasuredValue | undefined;
  /** The values that are not known to be older, newest first: doubtful ones, and others of the same day or time. */
  readonly others: readonly MeasuredValue[];
}

/** A test that was asked for. `loinc` is set if it is in none of our tables. */
export interface WantedTest extends Pick<Test, 'sign' | 'analyte'> {
  readonly loinc: string | undefined;
}

/** Reads a name such as `HbA1c` or `Weight`, or a LOINC code. Undefined if it is unknown, or has two values. */
export function parseTest(text: string): WantedTest | undefined {
  const code = /^(?:loinc:)?(\d{1,7}-\d)$/i.exec(text.trim())?.[1];
  const analyte = code === undefined ? analyteByName(text) : analyteByCode(code);
  if (analyte !== undefined) return { analyte, sign: undefined, loinc: undefined };
  const loinc = code ?? signCodeByName(text);
  if (loinc === undefined || isBloodPressurePanel(loinc)) return undefined;
  const { sign } = testOfCode(loinc);
  return { sign, analyte: undefined, loinc: sign ? undefined : loinc };
}

const namesOf = ({ analyte, sign }: WantedTest): readonly string[] =>
  analyte ? [analyte.name, ...analyte.aliases] : (sign?.names ?? []);

/** The codes and words of which a record with this test has at least one. Undefined if a name is too short to be a keyword. */
export function wantedKeywords(wanted: WantedTest): string[] | undefined {
  const codes = wanted.analyte?.codes ?? [wanted.sign?.code ?? wanted.loinc];
  const keywords = new Set(codes.flatMap((code) => withEquivalentCodes(`loinc:${code}`)));
  for (const words of namesOf(wanted)
    .map(wordsOf)
    .toSorted((a, b) => a.length - b.length)) {
    // "Haemoglobin" alone would open every blood count.
    const own = words.filter((word) => (analyteByName(word) ?? wanted.analyte) === wanted.analyte);
    const [longest] = (own.length > 0 ? own : words).toSorted((a, b) => b.length - a.length);
    if (longest === undefined) return undefined;
    if (!words.some((word) => keywords.has(word))) keywords.add(longest);
  }
  return [...keywords];
}

/** Whether the test's values can be given in this unit. Any unit may fit a test that is in none of our tables. */
export function isUnitOf(wanted: WantedTest, unit: string): boolean {
  const usual = wanted.sign ? [wanted.sign.ucum] : Object.keys(wanted.analyte?.units ?? {});
  return usual.length === 0 || usual.some((one) => convertValue(1, one, unit, wanted) !== undefined);
}

/** @param unit the unit to convert to. Without it, a test has that of its trend. */
export function currentValuesOf(
  wanted: WantedTest & { readonly unit?: string | undefined },
  records: readonly SeriesRecord[],
  context: RecordContext,
): CurrentValues {
  const all = [...signValues(wanted, records, context), ...testValues(wanted, records, context)]
    .map((one) => inUnit(one, wanted))
    .toSorted((a, b) => b.fromMs - a.fromMs || 0);
  const newest = all.find(({ doubt }) => doubt === undefined);
  const others = all.filter((one) => one !== newest && one.toMs >= (newest?.fromMs ?? -Infinity));
  return { result: newest && withoutSpan(newest), others: others.map(withoutSpan) };
}

type Found = MeasuredValue & Pick<LabResult, 'fromMs' | 'toMs'>;

const withoutSpan = ({ fromMs: _from, toMs: _to, ...value }: Found): MeasuredValue => value;

/** A converted value has no more precision than a laboratory reports. */
function inUnit(
  { value, ...found }: Found,
  wanted: WantedTest & { readonly unit?: string | undefined },
): Found {
  const { unit = found.unit } = wanted;
  const converted = value === undefined ? undefined : convertValue(value, found.unit, unit, wanted);
  if (converted === undefined) return { ...found, unit };
  const isExact = converted === value && found.text.includes(String(value));
  return { ...found, unit, value: isExact ? converted : Number(converted.toPrecision(3)) };
}

function signValues({ sign }: WantedTest, records: readonly SeriesRecord[], context: RecordContext): Found[] {
  const series = sign ? seriesOf(records, context).find((one) => one.sign === sign) : undefined;
  if (series === undefined) return [];
  const newest = latestValues([series], context.nowMs)[0]?.readings.find(Boolean);
  const unit = unitText(series.sign.ucum);
  const doubtOf = ({ timeMs, flags, mayBeOtherPatient }: SeriesReading): ResultDoubt | undefined => {
    if (!isTaken(timeMs, context.nowMs)) return 'future';
    return flags.length > 0 || mayBeOtherPatient ? 'unconfirmed' : undefined;
  };
  const others = series.readings.filter(
    (one) => one !== newest && one.timeMs >= (newest?.timeMs ?? -Infinity),
  );
  return [...(newest ? [newest] : []), ...others].map((reading) => {
    const { recordId, value, bound, timeMs, written } = reading;
    const doubt = doubtOf(reading);
    return {
      entry: recordId,
      text: `${bound ?? ''}${Number(value.toPrecision(4))} ${unit}`,
      value,
      unit,
      ...(bound && { bound }),
      date: written ?? new Date(timeMs).toISOString(),
      ...(doubt && { doubt }),
      fromMs: timeMs,
      toMs: timeMs,
    };
  });
}

function testValues(wanted: WantedTest, records: readonly SeriesRecord[], context: RecordContext): Found[] {
  return labResultSeries(records, context).flatMap((series) => {
    const certainty = certaintyOf(series, wanted, context);
    return certainty === undefined
      ? []
      : series.current.map((result) => {
          const { recordId, value, bound, written = '', fromMs, toMs } = result;
          const doubt = certainty === 'certain' ? resultDoubt(result, context) : 'test';
          return {
            entry: recordId,
            text: renderPhraseInline(result.text, ENGLISH_DISPLAY_MESSAGES),
            ...(value !== undefined && { value }),
            unit: series.unit,
            ...(bound && { bound }),
            date: written,
            ...(doubt && { doubt }),
            fromMs,
            toMs,
          };
        });
  });
}

function resultDoubt(result: LabResult, context: RecordContext): ResultDoubt | undefined {
  if (!Number.isFinite(result.fromMs)) return 'undated';
  if (!isTaken(result.fromMs, context.nowMs)) return 'future';
  if (!isSettledResult(result, context)) return 'unconfirmed';
  return isSelfReported(result.resource) ? 'self-reported' : undefined;
}

function certaintyOf(
  { name, isApart, current: [lead] }: LabResultSeries,
  wanted: WantedTest,
  context: RecordContext,
): 'certain' | 'alike' | undefined {
  if (lead === undefined || lead.unchecked === 'target') return undefined;
  if (wanted.analyte !== undefined && name === wanted.analyte.name && !isApart) return 'certain';
  const { test, loinc, specimen } = identifyTest(lead.part, lead.resource, context);
  if (wanted.loinc !== undefined) return loinc === wanted.loinc ? (isApart ? 'alike' : 'certain') : undefined;
  if (specimen === 'other') return undefined;
  if ((test?.analyte ?? test?.sign) !== undefined) {
    // A sign's own readings are in its series.
    const isSame = wanted.sign ? isApart && test?.sign === wanted.sign : test?.analyte === wanted.analyte;
    return isSame ? 'alike' : undefined;
  }
  const words = wordsOf(ownTextOf(conceptName(lead.part['code'], 'en')));
  const isNamed = (one: readonly string[]): boolean =>
    one.length > 0 && one.every((word) => words.includes(word));
  return namesOf(wanted).map(wordsOf).some(isNamed) ? 'alike' : undefined;
}
