/** The fields of the vital signs form, and their validation. */
import {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  GLUCOSE,
  HEART_RATE,
  HEIGHT,
  OXYGEN_SATURATION,
  plausibleRange,
  RESPIRATION,
  SYSTOLIC,
  TEMPERATURE,
  unitText,
  WEIGHT,
} from '#client/clinical';
import type { FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { DraftValues } from '../../worker/browser-store/drafts.ts';
import type { TypedReading } from '../../worker/record/measurements/add-observations.ts';
import { ownUnits } from '../../state/own-units.ts';
import type { OwnUnits } from '../../worker/account/own-units.ts';
import { parseErrors, plainText, type Parsed } from '../common/typed-text.ts';
import { fromSignUnit, unitChoices } from '../record/measurements/display-scale.ts';
import { measureField, measureText, parseMeasure, selectedUnit, typedUnit } from './typed-measure.ts';

export const BLOOD_PRESSURE = BLOOD_PRESSURE_PANEL.code;

const SIGNS = {
  systolic: SYSTOLIC,
  diastolic: DIASTOLIC,
  pulse: HEART_RATE,
  respiration: RESPIRATION,
  oxygen: OXYGEN_SATURATION,
  temperature: TEMPERATURE,
  glucose: GLUCOSE,
  weight: WEIGHT,
  height: HEIGHT,
};
type Field = keyof typeof SIGNS;

/** Each field with its LOINC code and its display unit. */
export const MANUAL_MEASURES = Object.entries(SIGNS).map(([field, sign]) => ({
  field: field as Field,
  sign,
  code: sign.code,
  unit: unitText(sign.ucum),
}));

/** `typed-measure.ts` describes the value of a field. */
export type ObservationFields = Record<Field, string>;

export const EMPTY_OBSERVATIONS = Object.fromEntries(
  MANUAL_MEASURES.map(({ field }) => [field, '']),
) as ObservationFields;

const isPressure = (field: Field): boolean => field === 'systolic' || field === 'diastolic';

/** Spreads "135/85" over both fields, unless the other field says something else. A unit applies to both. */
function splitPressure(fields: ObservationFields): ObservationFields {
  const texts = [fields.systolic, fields.diastolic].map(plainText);
  const [whole, upper, lower, unit = ''] =
    texts.map((text) => /^([\d.,]+) ?(?:[/\\]|over) ?([\d.,]+)(\D*)$/i.exec(text)).find(Boolean) ?? [];
  const isAgreed = texts.every((text, i) => ['', whole, i === 0 ? upper : lower].includes(text));
  return whole && isAgreed ? { ...fields, systolic: upper + unit, diastolic: lower + unit } : fields;
}

/** Parses the measures that were filled in. Systolic and diastolic pressure must be entered together. */
function filledMeasures(typed: ObservationFields) {
  const fields = splitPressure(typed);
  const hasPressure = (fields.systolic + fields.diastolic).trim() !== '';
  const systolic = parseMeasure(SYSTOLIC, fields.systolic).value ?? Number.NaN;
  return MANUAL_MEASURES.filter(({ field }) =>
    isPressure(field) ? hasPressure : measureText(fields[field]).trim() !== '',
  ).map(({ field, sign }) => {
    const parsed = parseMeasure(sign, fields[field], plausibleRange(sign, systolic));
    const isSwapped = field === 'diastolic' && (parsed.value ?? 0) >= systolic;
    const checked: Parsed<number> = isSwapped ? { error: t('patient.reading.wrong.swapped') } : parsed;
    return { field, sign, parsed: checked };
  });
}

/** @param hasOthers whether the form has something to save besides these fields */
export function validateObservations(fields: ObservationFields, hasOthers = false): FieldError[] {
  const filled = filledMeasures(fields);
  if (filled.length === 0 && !hasOthers)
    return [{ field: 'systolic', text: t('patient.reading.wrong.empty') }];
  return filled.flatMap(({ field, parsed }) => parseErrors(field, parsed));
}

/** The readings of the valid fields. */
export function typedReadings(fields: ObservationFields): TypedReading[] {
  const filled = filledMeasures(fields);
  const second = filled.find(({ field }) => field === 'diastolic')?.parsed.value;
  return filled.flatMap(({ field, sign: { code }, parsed: { value } }): TypedReading[] => {
    if (field === 'diastolic' || value === undefined) return [];
    if (field !== 'systolic') return [{ code, value }];
    return second === undefined ? [] : [{ code: BLOOD_PRESSURE, value, second }];
  });
}

/** The units to remember after a save. A typed unit counts only as a first choice, and a device's never does. */
export const chosenUnits = (fields: ObservationFields): OwnUnits =>
  Object.fromEntries(
    filledMeasures(fields).flatMap(({ field, sign }) => {
      const typed = typedUnit(sign, fields[field]);
      const unit = typed ? (ownUnits.value[sign.code] ?? typed) : selectedUnit(sign, fields[field]);
      return unit !== undefined && unitChoices(sign).includes(unit) ? [[sign.code, unit]] : [];
    }),
  );

/** The fields of a stored reading, in the writer's unit. */
export function readingFields({ code, value, second = 0 }: TypedReading): Partial<ObservationFields> {
  if (code === BLOOD_PRESSURE) return deviceFields({ systolic: value, diastolic: second });
  const { field, sign } = MANUAL_MEASURES.find((one) => one.code === code) ?? {};
  if (field === undefined || sign === undefined || isPressure(field)) return {};
  const unit = ownUnits.value[code] ?? sign.ucum;
  if (unit === sign.ucum) return { [field]: String(Number(value.toPrecision(4))) };
  return { [field]: measureField(String(fromSignUnit(sign, value, unit)), unit) };
}

/** A device's readings as they are. The save refuses an impossible one, which must not be dropped unseen. */
export const deviceReadings = (values: Readonly<Partial<Record<Field, number>>>): TypedReading[] =>
  MANUAL_MEASURES.flatMap(({ field, code }): TypedReading[] => {
    const value = values[field];
    if (field === 'diastolic' || value === undefined) return [];
    return [
      field === 'systolic'
        ? { code: BLOOD_PRESSURE, value, second: values.diastolic ?? Number.NaN }
        : { code, value },
    ];
  });

/** A device's values, as bare numbers to which no remembered unit applies. */
export const deviceFields = (values: Readonly<Partial<Record<Field, number>>>): Partial<ObservationFields> =>
  Object.fromEntries(Object.entries(values).map(([field, value]) => [field, String(value)]));

/** Earlier releases kept one reading in a draft, as `code`, `value` and `second`. */
export function upgradeReadingDraft({ code, value = '', second = '', ...rest }: DraftValues): DraftValues {
  if (code === BLOOD_PRESSURE) return { ...rest, systolic: value, diastolic: second };
  const measure = MANUAL_MEASURES.find((each) => each.code === code);
  return measure === undefined ? rest : { ...rest, [measure.field]: value };
}
