/** Reads the restrictions and names with which an export or the FHIR server describes entries. */
import { equalBytes, fromHex, toHex } from '#crypto';
import { readPerson, STATE, stateKeys } from '#consensus/ledger';
import { PERSON_SYSTEM, type Authorship, type Resource, type Restriction } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { readableProfile } from '../../people/registration/readable-profile.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import type { RecordsClient } from '../../records/records-client.ts';

/** The entries that are or were kept out of all shares, by hex record id. */
export async function readRestrictions(
  client: RecordsClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Map<string, Restriction>> {
  const { all } = await client.records.marks({ patient, withEvidence: false }, options);
  const restrictions = new Map<string, Restriction>();
  for (const [id, mark] of all)
    if (hidesEntry(mark) || mark === 'lifted') restrictions.set(id, mark === 'lifted' ? mark : 'other');
  const chosen = [...all].flatMap(([id, mark]) => (mark === 'chosen' ? [fromHex(id)] : []));
  if (chosen.length === 0) return restrictions;
  const { get } = await client.read(
    chosen.map((id) => stateKeys.mark(patient, patient, id)),
    options,
  );
  for (const id of chosen)
    if (STATE.mark.read(get, patient, patient, id)?.isByPatient) restrictions.set(toHex(id), 'patient');
  return restrictions;
}

/** The hex ids of the records on withheld lines, including the repeats that were allowed. */
export async function readLineRecords(
  client: ReadingClient,
  patient: Uint8Array,
  options: CallOptions,
  records = client.chart({ patient }).records,
): Promise<Set<string>> {
  const { findLineMembers } = await import('../../writing/withholding/withheld-lines.ts').catch(
    throwUnreachable,
  );
  const { withheld, allowed } = await findLineMembers({ client, records, patient }, options);
  return new Set([...withheld, ...allowed]);
}

/** The author of a patient summary. Undefined if that is the patient. */
export async function readExporter(
  client: RecordsClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Resource | undefined> {
  const { id } = client.keys;
  if (equalBytes(id, patient)) return undefined;
  const person = await client.people.find(id, options);
  const profile = person && (await readableProfile(client, person, options));
  return {
    resourceType: person?.role === 'patient' ? 'RelatedPerson' : 'Practitioner',
    identifier: [{ system: PERSON_SYSTEM, value: toHex(id) }],
    ...(profile && { name: [{ text: `${profile.given} ${profile.family}`.trim() }] }),
  };
}

/** The names of the clinicians and guardians whose profiles the reader may open, by hex account id. */
export async function readAuthorNames(
  client: RecordsClient,
  authors: Iterable<Pick<Authorship, 'kind' | 'writer'>>,
  options: CallOptions,
): Promise<Map<string, string>> {
  const named = [...authors].filter(({ kind }) => kind !== 'patient' && kind !== 'device');
  const ids = [...new Set(named.map(({ writer }) => writer))].map((id) => fromHex(id));
  if (ids.length === 0) return new Map();
  const { get } = await client.read(ids.map(stateKeys.person), options);
  const people = ids.flatMap((id) => readPerson(get, id) ?? []);
  const names = await mapConcurrently(people, async (person): Promise<[string, string][]> => {
    const profile = await readableProfile(client, person, options);
    return profile ? [[toHex(person.id), `${profile.given} ${profile.family}`.trim()]] : [];
  });
  return new Map(names.flat());
}
