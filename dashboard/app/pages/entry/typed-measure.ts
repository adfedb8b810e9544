/**
 * The value of a vital sign's field: its text and, after a no-break space, the unit selected beside it. A bare
 * number is in the sign's own unit, as in a device's reading and in the drafts of 0.6.0.
 */
import {
  convertUnit,
  GLUCOSE,
  TEMPERATURE,
  ucumOf,
  unitText,
  WEIGHT,
  type CellQuantity,
  type VitalSign,
} from '#client/clinical';
import { measurementName } from '../../i18n/clinical-names.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { ownUnits } from '../../state/own-units.ts';
import { findUnit, parseTypedQuantity } from '../common/typed-number.ts';
import type { Parsed } from '../common/typed-text.ts';
import { fromSignUnit, unitChoices } from '../record/measurements/display-scale.ts';

const SEPARATOR = '\u00A0';
export const NO_UNIT = '?';

/** Glucose and weight have no unit until one is chosen, because the same number is plausible in both. */
const defaultUnit = (sign: VitalSign): string =>
  ownUnits.value[sign.code] ?? (sign === GLUCOSE || sign === WEIGHT ? NO_UNIT : sign.ucum);

export const measureText = (field: string): string => field.split(SEPARATOR)[0] ?? '';

/** The unit that was selected while the field was typed; undefined for a bare number. */
export function selectedUnit(sign: VitalSign, field: string): string | undefined {
  const [text, unit] = field.split(SEPARATOR);
  return unit ? ucumOf(unit) : text === '' ? defaultUnit(sign) : undefined;
}

/** The unit in the field's text, if the sign can be measured in it. */
export function typedUnit(sign: VitalSign, field: string): string | undefined {
  const written = parseTypedQuantity(measureText(field), ({ value }) => Math.abs(value) < 1000).value?.unit;
  return written === undefined ? undefined : unitOfSign(sign, written);
}

export const measureUnit = (sign: VitalSign, field: string): string =>
  typedUnit(sign, field) ?? selectedUnit(sign, field) ?? sign.ucum;

export const measureField = (text: string, unit: string): string => text + SEPARATOR + unitText(unit);

/** The field after its text was edited. */
export function withText(sign: VitalSign, field: string, typed: string): string {
  const [text, unit] = [typed.replaceAll(SEPARATOR, ' '), selectedUnit(sign, field)];
  if (unit === undefined || unitChoices(sign).length === 1) return text;
  return text === '' && unit === defaultUnit(sign) ? '' : measureField(text, unit);
}

/** The field after a unit was selected, which replaces a typed one. */
export function withUnit(sign: VitalSign, field: string, unit: string): string {
  const text = measureText(field);
  return measureField(typedUnit(sign, field) ? text.replace(/\P{Nd}+$/u, '') : text, unit);
}

/** The field's value in the sign's own unit. */
export function parseMeasure(sign: VitalSign, field: string, range = sign.plausible): Parsed<number> {
  const [name, unit, text] = [measurementName(sign.code), measureUnit(sign, field), measureText(field)];
  const isPossible = ({ value }: CellQuantity): boolean => {
    const converted = toSignUnit(sign, value, unit);
    return converted >= range[0] && converted <= range[1];
  };
  const { value: quantity, error = '' } = parseTypedQuantity(text, isPossible);
  const named = (reason: string) => ({ error: t('entry.typed.named', { name, error: reason }) });
  if (text.trim() === '' || quantity?.comparator) return named(t('entry.number.wrong'));
  // A bare degree sign does not say which scale is meant.
  if (quantity?.unit && !typedUnit(sign, field) && !(sign === TEMPERATURE && quantity.unit === '°'))
    return named(t('entry.unit.unknown', { unit: quantity.unit }));
  if (unit === NO_UNIT) return named(t('patient.reading.wrong.unit'));
  if (quantity === undefined) return named(error);
  if (isPossible(quantity)) return { value: toSignUnit(sign, quantity.value, unit) };
  const [low = 0, high = 0] = range.map((limit) => fromSignUnit(sign, limit, unit));
  const facts = { sign: name, low, high, unit: currentLocale().unit(unitText(unit)) };
  return { error: t('patient.reading.wrong.range', facts) };
}

function unitOfSign(sign: VitalSign, written: string): string | undefined {
  const displayed = [...unitChoices(sign), sign.unit, 'g'];
  const unit = ucumOf(findUnit(written, displayed) ?? written);
  return convertUnit(1, unit, sign.ucum) === undefined ? undefined : unit;
}

/**
 * Limits are published in pairs, such as 360 mg/dL and 20.0 mmol/L, which are equal only as a device rounds them.
 * A value that is one half of such a pair is stored as the other, so that it reads as the published limit.
 */
function toSignUnit(sign: VitalSign, value: number, unit: string): number {
  const exact = convertUnit(value, unit, sign.ucum) ?? Number.NaN;
  const rounded = Number(exact.toFixed(1));
  const hasLimits = sign === GLUCOSE || sign === TEMPERATURE;
  return hasLimits && fromSignUnit(sign, rounded, unit) === value ? rounded : exact;
}
