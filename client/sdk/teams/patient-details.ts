/** What a team's roster says about a patient: where it comes from, how it is encoded, and how it is searched. */
import { CryptoError, decode, encode, expectMap, expectText } from '#crypto';
import { objectsOf, textOf, type Resource } from '#client/clinical';
import { DESK_SYSTEM, isOwner, OWNER_RECORD } from '../people/owner-resource.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { Records } from '../records/records.ts';
import { tryParseResource } from '../records/resource-record.ts';
import type { CallOptions } from '../transport/call-options.ts';

const FIELDS = ['family', 'given', 'birthDate', 'number'] as const;
const FIELD_LENGTH_MAX = 120;
const DETAILS_BYTES_MAX = 2048;

/** A patient's name, date of birth and number. What her record does not say is empty. */
export interface PatientDetails {
  readonly family: string;
  readonly given: string;
  /** `YYYY-MM-DD`, or less of it. */
  readonly birthDate: string;
  readonly number: string;
}

const clip = (value: unknown): string =>
  (textOf(value) ?? '').slice(0, FIELD_LENGTH_MAX).toWellFormed().trim();

export function detailsOf(patient: Resource): PatientDetails {
  const names = objectsOf(patient['name']);
  const name = names.find(({ use }) => use === 'official') ?? names[0] ?? {};
  const numbers = objectsOf(patient['identifier']);
  const given: unknown[] = Array.isArray(name['given']) ? name['given'] : [];
  return {
    family: clip(name['family'] ?? name['text']),
    given: clip(given.flatMap((one) => textOf(one) ?? []).join(' ')),
    birthDate: clip(patient['birthDate']),
    number: clip((numbers.find(({ system }) => system === DESK_SYSTEM) ?? numbers[0])?.['value']),
  };
}

/** The current Patient resources among one patient's records, newest first. */
export const currentPatients = (records: readonly OpenedRecord[]): Resource[] =>
  records
    .filter(({ hit }) => hit.compartment.category === 'demographics' && hit.amendedBy === null)
    .toSorted((a, b) => b.hit.height - a.hit.height)
    .flatMap((record) => tryParseResource(record) ?? [])
    .filter(({ resourceType }) => resourceType === 'Patient');

/** The details in the first of these resources that was made from the patient's registration. */
export function ownerDetails(
  patient: Uint8Array,
  resources: readonly Resource[],
): PatientDetails | undefined {
  const owner = resources.find((resource) => isOwner(resource, patient));
  return owner && detailsOf(owner);
}

/** Opens a patient's personal details, with the usual audit lines. Without a registration, an imported Patient counts. */
export async function readDetails(
  records: Pick<Records, 'named' | 'search' | 'openAll'>,
  patient: Uint8Array,
  options: CallOptions,
): Promise<PatientDetails | undefined> {
  // A search reads her whole log, so it is only for details that she did not write herself.
  const { hit } = await records.named({ patient, ...OWNER_RECORD }, options);
  const query = { patient, categories: ['demographics'], keywords: ['type:Patient'] };
  const hits = hit ? [hit] : (await records.search(query, options)).hits;
  const current = hits.filter(({ amendedBy }) => amendedBy === null);
  const resources = currentPatients(await records.openAll(current, options));
  return ownerDetails(patient, resources) ?? (resources[0] && detailsOf(resources[0]));
}

export const isSameDetails = (a: PatientDetails, b: PatientDetails): boolean =>
  FIELDS.every((field) => a[field] === b[field]);

export const encodeDetails = ({ family, given, birthDate, number }: PatientDetails): Uint8Array =>
  encode({ family, given, birthDate, number });

/** Undefined for anything else, because one bad entry must not hide the others. */
export function decodeDetails(bytes: Uint8Array): PatientDetails | undefined {
  try {
    const map = expectMap(decode(bytes, DETAILS_BYTES_MAX), FIELDS, 'details');
    const text = (field: keyof PatientDetails): string => expectText(map[field], FIELD_LENGTH_MAX, field);
    return {
      family: text('family'),
      given: text('given'),
      birthDate: text('birthDate'),
      number: text('number'),
    };
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}

const fold = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/[\p{M}\p{P}]/gu, '')
    .toLowerCase();

/** Whether each word of `query` is part of the name, date of birth or number. Case, accents and punctuation are ignored. */
export function matchesDetails(details: PatientDetails, query: string): boolean {
  const fields = FIELDS.map((field) => fold(details[field]).replaceAll(/\s/g, ''));
  return fold(query)
    .split(/\s+/)
    .every((word) => fields.some((field) => field.includes(word)));
}
