import { categoryOf } from '../category.ts';
import { clinicalMonthOf } from '../clinical-month.ts';
import { displayResource, ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '../display/index.ts';
import { at, isObject, numberOf, objectsOf, textOf, type Resource } from '../resource.ts';
import { DIASTOLIC, SYSTOLIC } from '../codes/vital-sign-codes.ts';

/** A preview of a record before it is stored, as plain data in English. */
export interface ResourcePreview {
  /** The record's name, such as `Heart rate`, `Blood pressure` or `Latex`. */
  readonly what: string;
  /** A number, `121/79` for a blood pressure, or text; omitted if there is no value. */
  readonly value?: number | string;
  readonly unit?: string;
  /** The time at its original precision. */
  readonly time?: string;
  /** FHIR type and the category by which the record is shared. */
  readonly type: string;
  readonly category: string;
  readonly month: string;
  /** Set if the record will be shown with "Cannot be read safely". */
  readonly isUnsafe?: true;
}

export function previewResource(resource: Resource): ResourcePreview {
  const { resourceType: type } = resource;
  const display = displayResource(resource);
  const value = renderPhraseInline(display.value, ENGLISH_DISPLAY_MESSAGES);
  const time = textOf(resource['effectiveDateTime']) ?? display.time?.start ?? display.time?.end ?? undefined;
  return {
    what: renderPhraseInline(display.statement, ENGLISH_DISPLAY_MESSAGES),
    ...(measuredOf(resource) ?? (value === '' ? {} : { value })),
    ...(time === undefined ? {} : { time }),
    type,
    category: categoryOf(resource),
    month: clinicalMonthOf(resource),
    ...(!display.isSafe && { isUnsafe: true }),
  };
}

export const quantityUnit = (quantity: unknown): string | undefined =>
  textOf(at(quantity, 'unit')) ?? textOf(at(quantity, 'code'));

/** Value and unit of an Observation with one quantity, or with both pressures. */
function measuredOf(resource: Resource): Pick<ResourcePreview, 'value' | 'unit'> | undefined {
  const quantityOf = (part: unknown) => {
    const quantity = at(part, 'valueQuantity');
    const value = numberOf(at(quantity, 'value'));
    if (!isObject(quantity) || value === undefined || quantity['comparator'] !== undefined) return undefined;
    return { value, unit: quantityUnit(quantity) ?? '' };
  };
  const own = quantityOf(resource);
  if (own) return own;
  const parts = objectsOf(resource['component']);
  const [upper, lower] = [SYSTOLIC, DIASTOLIC].map(({ code }) =>
    quantityOf(parts.find((part) => at(part, 'code', 'coding', 'code') === code)),
  );
  return upper && lower ? { value: `${upper.value}/${lower.value}`, unit: upper.unit } : undefined;
}
