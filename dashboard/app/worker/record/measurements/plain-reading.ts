import {
  at,
  BLOOD_PRESSURE_PANEL,
  codingsOf,
  decimalOf,
  DIASTOLIC,
  LOINC,
  objectsOf,
  SYSTOLIC,
  vitalSignOf,
  type JsonObject,
  type SeriesReading,
} from '#client/clinical';

/** A vital sign that is only a number, so that a page can show it in another unit, or edit it. */
export interface PlainReading {
  /** LOINC; the panel's code for a blood pressure. */
  code: string;
  /** In the sign's own unit. */
  value: number;
  /** The diastolic pressure. */
  second?: number;
}

/** Elements that may speak of the number as it was written. */
const REMARKS = ['referenceRange', 'interpretation', 'note', 'text', 'specimen', 'modifierExtension'];

/** Reads an Observation of the shape that our forms and devices write. */
export function plainReadingOf(resource: JsonObject | undefined): PlainReading | undefined {
  if (resource?.['resourceType'] !== 'Observation' || hasRemarks(resource)) return undefined;
  const parts = objectsOf(resource['component']).map(partOf);
  if (parts.length === 0) return partOf(resource);
  const [upper, lower] = parts;
  return parts.length === 2 && upper?.code === SYSTOLIC.code && lower?.code === DIASTOLIC.code
    ? { code: BLOOD_PRESSURE_PANEL.code, value: upper.value, second: lower.value }
    : undefined;
}

/** The `reading` of a view of one point in a series. A bound, or a value that may be another patient's, has none. */
export const plainPoint = (
  code: string,
  [only, ...others]: readonly (SeriesReading | undefined)[],
): { reading?: PlainReading } =>
  only && others.length === 0 && !only.bound && !only.mayBeOtherPatient
    ? { reading: { code, value: only.value } }
    : {};

const hasRemarks = (part: JsonObject): boolean => REMARKS.some((name) => name in part);

function partOf(part: JsonObject): PlainReading | undefined {
  const sign = vitalSignOf(codingsOf(part['code']).find(({ system }) => system === LOINC)?.code ?? '');
  const quantity = part['valueQuantity'];
  const value = decimalOf(at(quantity, 'value'));
  if (sign === undefined || value === undefined || hasRemarks(part)) return undefined;
  const isExact = at(quantity, 'code') === sign.ucum && at(quantity, 'comparator') === undefined;
  return isExact ? { code: sign.code, value } : undefined;
}
