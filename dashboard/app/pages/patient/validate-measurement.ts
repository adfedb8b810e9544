import type { FieldError } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { parseTypedNumber } from '../common/parse-input.ts';

/** What a person can type in: LOINC code, unit as people write it, and what a body can have. */
export const MANUAL_MEASURES = [
  { code: '85354-9', unit: 'mmHg', low: 20, high: 300 },
  { code: '8867-4', unit: '/min', low: 20, high: 300 },
  { code: '8310-5', unit: '°C', low: 25, high: 45 },
  { code: '2708-6', unit: '%', low: 30, high: 100 },
  { code: '9279-1', unit: '/min', low: 2, high: 100 },
  { code: '29463-7', unit: 'kg', low: 0.2, high: 640 },
  { code: '8302-2', unit: 'cm', low: 20, high: 272 },
  { code: '15074-8', unit: 'mmol/L', low: 0.5, high: 80 },
] as const;
export type MeasureCode = (typeof MANUAL_MEASURES)[number]['code'];

export interface MeasurementForm {
  code: MeasureCode;
  value: string;
  /** Diastolic. */
  second: string;
  /** `2026-11-22T10:30`, where the person is. */
  when: string;
}

export function validateMeasurement(form: MeasurementForm, nowMs: number): FieldError[] {
  const measure = MANUAL_MEASURES.find(({ code }) => code === form.code) ?? MANUAL_MEASURES[0];
  const isPressure = form.code === '85354-9';
  const { low, high, unit } = measure;
  const wrong = (field: string, text: string, code: string): FieldError[] => {
    const value = parseTypedNumber(text);
    const facts = { sign: measurementName(code), low, high, unit: currentLocale().unit(unit) };
    if (Number.isNaN(value)) return [{ field, text: t('patient.reading.wrong.value', facts) }];
    return value < low || value > high ? [{ field, text: t('patient.reading.wrong.range', facts) }] : [];
  };
  const timeMs = new Date(form.when).getTime();
  const isSwapped = isPressure && parseTypedNumber(form.second) >= parseTypedNumber(form.value);
  return [
    ...wrong('value', form.value, isPressure ? '8480-6' : measure.code),
    ...(isPressure ? wrong('second', form.second, '8462-4') : []),
    ...(isSwapped ? [{ field: 'second', text: t('patient.reading.wrong.swapped') }] : []),
    ...(Number.isNaN(timeMs) || timeMs > nowMs + 60_000
      ? [{ field: 'when', text: t('patient.reading.wrong.when') }]
      : []),
  ];
}
