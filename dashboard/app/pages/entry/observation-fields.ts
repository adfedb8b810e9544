/** The fields of the vital signs form, and their validation. */
import type { FieldError } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { DraftValues } from '../../worker/browser-store/drafts.ts';
import type { TypedReading } from '../../worker/record/measurements/add-observations.ts';
import { parseTypedNumber } from '../common/parse-input.ts';

export const BLOOD_PRESSURE = '85354-9';

/** Each field with its LOINC code, its display unit and its physiologically possible range. */
export const MANUAL_MEASURES = [
  { field: 'systolic', code: '8480-6', unit: 'mmHg', low: 20, high: 300 },
  { field: 'diastolic', code: '8462-4', unit: 'mmHg', low: 20, high: 300 },
  { field: 'pulse', code: '8867-4', unit: '/min', low: 20, high: 300 },
  { field: 'respiration', code: '9279-1', unit: '/min', low: 2, high: 100 },
  { field: 'oxygen', code: '2708-6', unit: '%', low: 30, high: 100 },
  { field: 'temperature', code: '8310-5', unit: '°C', low: 25, high: 45 },
  { field: 'glucose', code: '15074-8', unit: 'mmol/L', low: 0.5, high: 80 },
  { field: 'weight', code: '29463-7', unit: 'kg', low: 0.2, high: 640 },
  { field: 'height', code: '8302-2', unit: 'cm', low: 20, high: 272 },
] as const;
type Field = (typeof MANUAL_MEASURES)[number]['field'];

export type ObservationFields = Record<Field, string>;

export const EMPTY_OBSERVATIONS = Object.fromEntries(
  MANUAL_MEASURES.map(({ field }) => [field, '']),
) as ObservationFields;

const isPressure = (field: Field): boolean => field === 'systolic' || field === 'diastolic';

/** The measures that were filled in. Systolic and diastolic pressure must be entered together. */
function filledMeasures(fields: ObservationFields) {
  const hasPressure = (fields.systolic + fields.diastolic).trim() !== '';
  return MANUAL_MEASURES.filter(({ field }) =>
    isPressure(field) ? hasPressure : fields[field].trim() !== '',
  );
}

export function validateObservations(fields: ObservationFields): FieldError[] {
  const filled = filledMeasures(fields);
  if (filled.length === 0) return [{ field: 'systolic', text: t('patient.reading.wrong.empty') }];
  return filled.flatMap(({ field, code, unit, low, high }) => {
    const value = parseTypedNumber(fields[field]);
    const facts = { sign: measurementName(code), low, high, unit: currentLocale().unit(unit) };
    if (Number.isNaN(value)) return { field, text: t('patient.reading.wrong.value', facts) };
    if (value < low || value > high) return { field, text: t('patient.reading.wrong.range', facts) };
    const isSwapped = field === 'diastolic' && value >= parseTypedNumber(fields.systolic);
    return isSwapped ? { field, text: t('patient.reading.wrong.swapped') } : [];
  });
}

/** The readings of valid fields. Empty fields are skipped. */
export const typedReadings = (fields: ObservationFields): TypedReading[] =>
  filledMeasures(fields).flatMap(({ field, code }): TypedReading[] => {
    const value = parseTypedNumber(fields[field]);
    if (field === 'diastolic') return [];
    return field === 'systolic'
      ? [{ code: BLOOD_PRESSURE, value, second: parseTypedNumber(fields.diastolic) }]
      : [{ code, value }];
  });

/** Earlier releases kept one reading in a draft, as `code`, `value` and `second`. */
export function upgradeReadingDraft({ code, value = '', second = '', ...rest }: DraftValues): DraftValues {
  if (code === BLOOD_PRESSURE) return { ...rest, systolic: value, diastolic: second };
  const measure = MANUAL_MEASURES.find((each) => each.code === code);
  return measure === undefined ? rest : { ...rest, [measure.field]: value };
}
