/** Observation sets: the vital signs that people entered for one moment. Readings from devices are not part of any. */
import { whenOf, type When } from '#base';
import {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  latestValuePhrase,
  readingDetails,
  SYSTOLIC,
  type Phrase,
  type ResultFlag,
  type Series,
  type SeriesReading,
  type UncheckedReason,
} from '#client/clinical';
import { newestFirst } from '../../../i18n/local-time.ts';
import { vitalRank } from './vitals.ts';
import type { ScoredSet } from '#client/sdk';
import { plainPoint, type PlainReading } from './plain-reading.ts';

/** One sign of a set, or both parts of its blood pressure. */
export interface ObservationValue {
  /** LOINC; the panel's code for a blood pressure. */
  code: string;
  /** The hex id of its record. */
  record: string;
  /** The value with its unit. */
  value: Phrase;
  reading?: PlainReading;
  details?: Phrase;
  /** In the sign's own unit; systolic and diastolic for a blood pressure, with null for a missing part. */
  numbers: (Pick<SeriesReading, 'value' | 'bound'> | null)[];
  flags: ResultFlag[];
  unchecked?: UncheckedReason;
  mayBeOtherPatient?: true;
}

export interface ObservationSet {
  when: When;
  /** At most one for each sign, in the order of the vital sign tiles. */
  values: ObservationValue[];
  news2?: ScoredSet | undefined;
}

type SignReading = SeriesReading & { sign: Series['sign'] };

/** Groups readings by time, newest first. A sign that was entered twice for one time starts another set, so none is lost. */
export function observationSets(series: readonly Series[]): ObservationSet[] {
  const entered = series.flatMap(({ sign, readings }) =>
    readings
      .filter(({ origin, written }) => origin === 'entered' && written !== undefined)
      .map((one) => ({ ...one, sign })),
  );
  return [...Map.groupBy(entered, ({ timeMs, written }) => whenOf(written, timeMs))]
    .flatMap(([when, readings]) => {
      const sets: ObservationSet[] = [];
      for (const parts of measurementsOf(readings)) {
        const value = valueOf(parts);
        const set = sets.find(({ values }) => values.every(({ code }) => code !== value.code));
        if (set === undefined) sets.push({ when, values: [value] });
        else set.values.push(value);
      }
      for (const { values } of sets) values.sort((a, b) => vitalRank(a.code) - vitalRank(b.code));
      return sets.toReversed();
    })
    .toSorted(newestFirst);
}

/** Groups one moment's readings by record. Two halves of a blood pressure are paired if there is no third. */
function measurementsOf(readings: readonly SignReading[]): SignReading[][] {
  const groups = [...Map.groupBy(readings, (one) => `${codeOf(one)} ${one.recordId}`).values()];
  const halves = groups.filter(([one, other]) => one && !other && codeOf(one) === BLOOD_PRESSURE_PANEL.code);
  const [first, second, third] = halves.flat();
  if (!first || !second || third) return groups;
  const isPair = first.sign !== second.sign && first.mayBeOtherPatient === second.mayBeOtherPatient;
  return isPair ? [...groups.filter((one) => !halves.includes(one)), [first, second]] : groups;
}

const codeOf = ({ sign }: SignReading): string =>
  sign === SYSTOLIC || sign === DIASTOLIC ? BLOOD_PRESSURE_PANEL.code : sign.code;

function valueOf(parts: readonly SignReading[]): ObservationValue {
  const first = parts[0] as SignReading;
  const code = codeOf(first);
  const readings =
    code === BLOOD_PRESSURE_PANEL.code
      ? [SYSTOLIC, DIASTOLIC].map((part) => parts.find(({ sign }) => sign === part))
      : parts;
  const unchecked = parts.find((one) => one.unchecked)?.unchecked;
  return {
    code,
    record: first.recordId,
    value: latestValuePhrase({ ucum: first.sign.ucum, readings }),
    ...plainPoint(code, readings),
    ...readingDetails(readings),
    numbers: readings.map((one) =>
      one ? { value: one.value, ...(one.bound && { bound: one.bound }) } : null,
    ),
    flags: [...new Set(parts.flatMap(({ outside }) => outside))],
    ...(unchecked && { unchecked }),
    ...(first.mayBeOtherPatient && { mayBeOtherPatient: true }),
  };
}
