/** A patient's details in a team's roster: their source, their encoding and how they are searched. */
import { CryptoError, decode, encodeUserData, equalBytes, expectMap, expectText } from '#crypto';
import { readWriters } from '#consensus/ledger';
import {
  currentName,
  formerNames,
  isSameSurname,
  medicalRecordNumber,
  objectsOf,
  textOf,
  type Resource,
} from '#client/clinical';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import { TRANSLITERATIONS } from '../../people/registration/transliterations.ts';
import { DESK_SYSTEM, isOwner, OWNER_RECORD } from '../../records/patient/owner-resource.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import type { Records } from '../../records/store/records.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

const FIELDS = ['family', 'given', 'birthDate', 'number', 'former'] as const;
const FIELD_LENGTH_MAX = 120;
const DETAILS_BYTES_MAX = 2048;

/** A patient's name, date of birth and number. Fields that the record lacks are empty. */
export interface PatientDetails {
  readonly family: string;
  readonly given: string;
  /** `YYYY-MM-DD`, `YYYY-MM` or `YYYY`. */
  readonly birthDate: string;
  readonly number: string;
  /** Her former surnames, the latest first, separated by commas. Absent if she has none. */
  readonly former?: string | undefined;
  /** In a roster: the worklist's mark that she has left after a stay. @internal */
  readonly finishedStay?: string | undefined;
}

const clip = (value: unknown): string =>
  (textOf(value) ?? '').slice(0, FIELD_LENGTH_MAX).toWellFormed().trim();

export function detailsOf(patient: Resource): PatientDetails {
  const name = currentName(patient, { nowMs: Date.now() }) ?? {};
  const deskNumber = objectsOf(patient['identifier']).find(({ system }) => system === DESK_SYSTEM);
  const given: unknown[] = Array.isArray(name['given']) ? name['given'] : [];
  const family = clip(name['family'] ?? name['text']);
  return {
    family,
    given: clip(given.flatMap((one) => textOf(one) ?? []).join(' ')),
    birthDate: clip(patient['birthDate']),
    number: clip(deskNumber?.['value'] ?? medicalRecordNumber(patient)),
    ...formerField(
      family,
      formerNames(patient).map((one) => clip(one['family'])),
    ),
  };
}

/** The details after a change of surname. */
export function withFamily({ former = '', ...details }: PatientDetails, family: string): PatientDetails {
  return {
    ...details,
    family: clip(family),
    ...formerField(family, [details.family, ...former.split(', ')]),
  };
}

function formerField(family: string, names: readonly string[]): Pick<PatientDetails, 'former'> {
  const former = clip(
    [...new Set(names)].filter((one) => one !== '' && !isSameSurname(one, family)).join(', '),
  );
  return former === '' ? {} : { former };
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

export interface DetailsSource {
  readonly state: StateReader;
  readonly records: Pick<Records, 'named' | 'search' | 'openAll'>;
  /** Whether to search the patient's whole log for details that have no known id, such as an imported Patient. */
  readonly maySearch: boolean;
}

/**
 * Opens a patient's personal details, and writes the usual audit lines. If the record has no Patient resource
 * from her registration, an imported Patient resource is used instead.
 */
export async function readDetails(
  source: DetailsSource,
  patient: Uint8Array,
  options: CallOptions,
): Promise<PatientDetails | undefined> {
  const { records } = source;
  const hits = await findDetails(source, patient, options);
  if (hits.length === 0) return undefined;
  const current = hits.filter(({ amendedBy }) => amendedBy === null);
  const resources = currentPatients(await records.openAll(current, skippingUnreadable(options)));
  return ownerDetails(patient, resources) ?? (resources[0] && detailsOf(resources[0]));
}

/**
 * Finds the details that the patient wrote, or else those written by the enrolling desk, which was the
 * record's first writer.
 */
async function findDetails(
  { state, records, maySearch }: DetailsSource,
  patient: Uint8Array,
  options: CallOptions,
): Promise<readonly Hit[]> {
  const own = await records.named({ patient, ...OWNER_RECORD }, options);
  if (own.hit) return [own.hit];
  const [writer] = await followState(state, (get) => readWriters(get, patient), options);
  if (writer && !equalBytes(writer, patient)) {
    const { hit } = await records.named({ patient, writer, ...OWNER_RECORD }, options);
    if (hit) return [hit];
  }
  const query = { patient, categories: ['demographics'], keywords: ['type:Patient'] };
  return maySearch ? (await records.search(query, options)).hits : [];
}

export const isSameDetails = (a: PatientDetails, b: PatientDetails): boolean =>
  FIELDS.every((field) => a[field] === b[field]);

export function encodeDetails(details: PatientDetails): Uint8Array {
  const { family, given, birthDate, number, former, finishedStay } = details;
  return encodeUserData({
    family,
    given,
    birthDate,
    number,
    ...(former && { former }),
    ...(finishedStay && { finishedStay }),
  });
}

/** Returns undefined for a malformed entry, because one bad entry must not hide the others. */
export function decodeDetails(bytes: Uint8Array): PatientDetails | undefined {
  try {
    const map = expectMap(
      { former: '', finishedStay: '', ...(decode(bytes, DETAILS_BYTES_MAX) as object) },
      [...FIELDS, 'finishedStay'],
      'details',
    );
    const text = (field: keyof PatientDetails): string => expectText(map[field], FIELD_LENGTH_MAX, field);
    return {
      family: text('family'),
      given: text('given'),
      birthDate: text('birthDate'),
      number: text('number'),
      ...(map.former !== '' && { former: text('former') }),
      ...(map.finishedStay !== '' && { finishedStay: text('finishedStay') }),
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
    .toLowerCase()
    .replaceAll(/\P{ASCII}/gu, (letter) => TRANSLITERATIONS[letter] ?? letter);

/** Whether each word of `query` is part of a present or former name, the date of birth or number. Case, accents and punctuation are ignored. */
export function matchesDetails(details: PatientDetails, query: string): boolean {
  const fields = FIELDS.map((field) => fold(details[field] ?? '').replaceAll(/\s/g, ''));
  return fold(query)
    .split(/\s+/)
    .every((word) => fields.some((field) => field.includes(word)));
}
