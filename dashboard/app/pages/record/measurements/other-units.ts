/** The units that are offered beside a sign's own. The shell's banner needs them, so this imports no clinical table. */
import type { Phrase } from '#client/clinical';
import { ownUnits } from '../../../state/own-units.ts';
import { lastPerson } from '../../../state/session.ts';
import type { PlainReading } from '../../../worker/record/measurements/plain-reading.ts';

export interface DisplayScale {
  readonly unit: string;
  /** Converts a value from the sign's own unit, and rounds it as a device would. */
  readonly convert: (value: number) => number;
}

const WEIGHT = '29463-7';

export const roundReading = (value: number): number => Number(value.toFixed(value < 25 ? 2 : 1));

/** By the sign's LOINC code. */
export const OTHER_UNITS: Readonly<Record<string, DisplayScale & { ucum: string }>> = {
  '15074-8': { ucum: 'mg/dL', unit: 'mg/dL', convert: (mmol) => Math.round(mmol * 18.0156) },
  [WEIGHT]: { ucum: '[lb_av]', unit: 'lb', convert: (kg) => roundReading(kg / 0.453_592_37) },
  '8310-5': { ucum: '[degF]', unit: '°F', convert: (celsius) => roundReading(celsius * 1.8 + 32) },
  '8302-2': { ucum: '[in_i]', unit: 'in', convert: (cm) => roundReading(cm / 2.54) },
};

export const isInOtherUnit = (code: string): boolean =>
  code in OTHER_UNITS && ownUnits.value[code] === OTHER_UNITS[code]?.ucum;

/** A view's value in the reader's unit. Clinicians keep the kilograms too, because doses are calculated from them. */
export function inOwnUnit({ value, reading }: { value: Phrase; reading?: PlainReading | undefined }): Phrase {
  const other = reading && OTHER_UNITS[reading.code];
  if (value === '' || !reading || !other || !isInOtherUnit(reading.code)) return value;
  const own = `${other.convert(reading.value)} ${other.unit}`;
  return reading.code === WEIGHT && lastPerson.value?.role !== 'patient' ? [own, ' (', value, ')'] : own;
}

/** Like `inOwnUnit`, for a phrase in which flags follow the value. A converted glucose already has both units. */
export const withOwnUnit = (phrase: Phrase, reading: PlainReading | undefined): Phrase =>
  typeof phrase !== 'object' || !('length' in phrase)
    ? inOwnUnit({ value: phrase, reading })
    : JSON.stringify(phrase).includes('mg/dL')
      ? phrase
      : [withOwnUnit(phrase[0] ?? '', reading), ...phrase.slice(1)];
