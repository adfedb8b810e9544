import {
  categoryAsWritten,
  clinicalMonthAsWritten,
  clinicalMonthOf,
  LIST_CATEGORIES,
  toR4,
} from '#client/clinical';
import type { Compartment } from '#crypto';
import type { Keyrings } from '../keyring/keyring.ts';
import { isFiledByRule, tryParseResource } from './resource-record.ts';
import type { UploadRecord } from './seal-and-upload.ts';

/**
 * Where earlier releases filed a resource of another FHIR version, if not where it is filed now. They did not convert it,
 * so a DSTU2 prescription went under `other` without a month. An import must find it there and not store it twice.
 */
export function earlierCompartments(
  keyrings: Keyrings,
  patient: Uint8Array,
  record: UploadRecord,
): Compartment[] {
  const resource = tryParseResource(record);
  if (toR4(resource) === resource) return [];
  const [category, month] = [categoryAsWritten(resource), clinicalMonthAsWritten(resource)];
  const isSame = category === record.category && month === nonceMonthOf(record);
  return isSame ? [] : [...keyrings.compartments(patient, [category], [month])];
}

/**
 * The month whose key names an imported record. A list entry is filed under the month of entry, but named under its
 * clinical month, where earlier releases filed it. An import therefore finds it whenever and by whom it was stored.
 */
export const nonceMonthOf = (record: UploadRecord): string =>
  isFiledByRule(record) && LIST_CATEGORIES.includes(record.category)
    ? clinicalMonthOf(tryParseResource(record))
    : record.month;
