/** Compares the person whom a doctor searched for with the one in the emergency summary. The ledger cannot check a search's tags. */
import { parseRecordResource, type OpenedRecord, type PatientName } from '#client/sdk';
import { at, matchPerson, objectsOf, shareFamilyName, type JsonObject } from '#client/clinical';

export interface IdentityWarning {
  /** `surname` if only the family name differs, as it does until a desk's change reaches the summary. */
  kind: 'person' | 'surname';
  searched: PatientName;
}

/** The subject of a summary. */
export function summaryPatient(record: OpenedRecord): JsonObject | undefined {
  const entries = objectsOf(parseRecordResource(record)?.['entry']);
  const subject = at(entries[0], 'resource', 'subject', 'reference');
  return objectsOf(entries.find(({ fullUrl }) => fullUrl === subject)?.['resource'])[0];
}

/** A name without a date of birth was typed beside a card, and may be only a description. */
export function identityWarning(
  searched: PatientName | null | undefined,
  patient: JsonObject | null | undefined,
): IdentityWarning | null {
  if (!searched?.born || !patient) return null;
  const [family, given] = searched.name.split(', ');
  const name = given === undefined ? { text: searched.name } : { family, given: [given] };
  const stated = { name: [name], birthDate: searched.born };
  const match = matchPerson(stated, patient);
  if (match === 'different' || match === 'unsure') return { kind: 'person', searched };
  return match === 'alike' && !shareFamilyName(stated, patient) ? { kind: 'surname', searched } : null;
}
