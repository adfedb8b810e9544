import {
  categoryAsWritten,
  categoryOf,
  clinicalMonthAsWritten,
  clinicalMonthOf,
  toR4,
} from '#client/clinical';
import type { Compartment } from '#crypto';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { isFiledByRule, tryParseResource } from './resource-record.ts';
import type { UploadRecord } from './seal-and-upload.ts';

/**
 * The compartments from whose keys an imported record's nonce may have been derived, beginning with the one
 * for a new record. The nonce always comes from the clinical month, even if the filing rule stores the record
 * elsewhere, so that an import finds the record regardless of when or by which release it was stored. The
 * first releases did not convert other FHIR versions, so a DSTU2 prescription may also be under `other`
 * without a month.
 */
export function namingCompartments(
  keyrings: Keyrings,
  patient: Uint8Array,
  record: UploadRecord,
): Compartment[] {
  const resource = tryParseResource(record);
  const month = resource && isFiledByRule(record) ? clinicalMonthOf(resource) : record.month;
  const present = [...keyrings.compartments(patient, [record.category], [month])];
  if (present.length === 0 || toR4(resource) === resource) return present;
  const earlier = { category: categoryAsWritten(resource), month: clinicalMonthAsWritten(resource) };
  if (earlier.category === record.category && earlier.month === month) return present;
  return [...present, ...keyrings.compartments(patient, [earlier.category], [earlier.month])];
}

/** The earlier forms of a record that had another category or month, each with a compartment of its own. */
export function movedForms(
  keyrings: Keyrings,
  patient: Uint8Array,
  record: UploadRecord,
): { readonly form: Uint8Array; readonly compartment: Compartment }[] {
  return (record.earlierForms ?? []).flatMap((form) => {
    const resource = tryParseResource({ resource: form });
    if (resource === undefined) return [];
    const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
    if (category === record.category && month === record.month) return [];
    return [...keyrings.compartments(patient, [category], [month])].map((compartment) => ({
      form,
      compartment,
    }));
  });
}
