/** Looks up people, devices and institutions by id, with the names that the signed-in person may read. */

import { fromHex, toHex } from '#crypto';
import { STATE, type Person } from '#consensus/ledger';
import {
  ClientError,
  listedName,
  readableProfile,
  readVisibleEntries,
  type CallOptions,
  type PhrClient,
  type Profile,
} from '#client/sdk';
import { findInstitution } from './institutions.ts';

/** A person's name; empty if the user may not read it. */
export async function displayName(client: PhrClient, person: Person, options: CallOptions): Promise<string> {
  const profile = await readableProfile(client, person, options);
  if (profile === null) return '';
  return person.role === 'patient' ? listedName(profile) : fullName(profile);
}

/** `Maria Keller`. */
export const fullName = ({ given, family }: Profile): string => `${given} ${family}`;

/**
 * A person, as far as the user may know them. Role and home describe people without a name, such as founding
 * administrators.
 */
export interface DirectoryPerson {
  /** The hex id. */
  id: string;
  name: string;
  /** Empty, like the other fields, for an id that is unknown or not the user's to read. */
  role: string;
  home: string;
}

/** An id as bytes (as on the ledger) or as hex (as in the pages). */
type Id = Uint8Array | string;

/** Describes any of the people who were looked up. */
export type Directory = (id: Id) => DirectoryPerson;

const hexOf = (id: Id): string => (typeof id === 'string' ? id : toHex(id));

/** Looks up several people and devices at the same ledger head. Null ids are skipped. */
export async function lookUpPeople(
  client: PhrClient,
  ids: readonly (Id | null)[],
  options: CallOptions,
): Promise<Directory> {
  const distinct = [...new Set(ids.filter((id) => id !== null).map(hexOf))].map((id) => fromHex(id));
  const people = await readVisibleEntries(client, STATE.person, distinct, options);
  const known = new Map<string, Omit<DirectoryPerson, 'id'>>();
  await Promise.all(
    people.map(async (person) => {
      const name = await displayName(client, person, options);
      known.set(toHex(person.id), {
        name,
        role: person.role,
        home: institutionDisplayName(client, person.home),
      });
    }),
  );
  return (id) => ({ id: hexOf(id), name: '', role: '', home: '', ...known.get(hexOf(id)) });
}

export async function lookUpPerson(
  client: PhrClient,
  id: Id,
  options: CallOptions,
): Promise<DirectoryPerson> {
  return (await lookUpPeople(client, [id], options))(id);
}

/** A doctor or researcher, with their professional name. */
export interface Professional extends Omit<DirectoryPerson, 'role'> {
  speciality: string;
}

export async function describeProfessional(
  client: PhrClient,
  person: Person,
  options: CallOptions,
): Promise<Professional> {
  const profile = await readableProfile(client, person, options);
  return {
    id: toHex(person.id),
    name: profile === null ? '' : fullName(profile),
    speciality: profile?.speciality ?? '',
    home: institutionDisplayName(client, person.home),
  };
}

/** The ledger's entry for the signed-in person. @throws ClientError `not-found` */
export async function ownPerson(client: PhrClient, options: CallOptions): Promise<Person> {
  const person = await client.people.myself(options);
  if (person === undefined) throw new ClientError('not-found', { what: 'person' });
  return person;
}

/** The name of a current or former member institution, or the start of the id if it is unknown. */
export function institutionDisplayName(client: PhrClient, id: Uint8Array): string {
  return findInstitution(client, id)?.name ?? toHex(id).slice(0, 8);
}

/** The names of these institutions, each once. */
export function institutionNames(client: PhrClient, ids: readonly Uint8Array[]): string[] {
  return [...new Set(ids.map((id) => institutionDisplayName(client, id)))];
}

/** Parses a hex id from the page. @throws ClientError `input-invalid` */
export function parseHexId(text: string): Uint8Array {
  if (!/^[0-9a-f]{64}$/.test(text)) throw new ClientError('input-invalid', { what: 'id' });
  return fromHex(text);
}

/** Whether this is a patient whom others can care for. A suspension blocks only the patient's own actions. */
export const isPresentPatient = (person: Person | undefined): person is Person =>
  person?.role === 'patient' && (person.status === 'active' || person.status === 'suspended');
