/** Looks up people, devices and institutions by id, with the names that the signed-in person may read. */

import { fromHex, toHex } from '#crypto';
import { readPerson, stateKeys, type Person } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient, type Profile } from '#client/sdk';
import { findInstitution } from './institutions.ts';

/** What somebody is called, as far as the reader may know it: empty when not. */
export async function displayName(client: PhrClient, person: Person, options: CallOptions): Promise<string> {
  const profile = await readableProfile(client, person, options);
  if (profile === null) return '';
  return person.role === 'patient' ? listedName(profile) : `${profile.given} ${profile.family}`;
}

/** `KELLER, Maria`: a patient everywhere, and everybody in a list that has patients too. */
export const listedName = ({ family, given }: Pick<Profile, 'family' | 'given'>): string =>
  `${family.trim().toUpperCase()}, ${given.trim()}`;

/** Somebody as far as the reader may know them. Role and home describe who has no name here, as first administrators have none. */
export interface DirectoryPerson {
  /** Hex. */
  id: string;
  name: string;
  /** Empty, as the others, for an id that is nobody's. */
  role: string;
  home: string;
}

/** Several people and devices by id (hex), read under one head. */
export async function lookUpPeople(
  client: PhrClient,
  ids: readonly string[],
  options: CallOptions,
): Promise<(id: string) => DirectoryPerson> {
  const distinct = [...new Set(ids)].map((id) => fromHex(id));
  const { get } = await client.read(distinct.map(stateKeys.person), options);
  const known = new Map<string, Omit<DirectoryPerson, 'id'>>();
  await Promise.all(
    distinct.map(async (id) => {
      const person = readPerson(get, id);
      if (person === undefined) return;
      const name = await displayName(client, person, options);
      known.set(toHex(id), { name, role: person.role, home: institutionDisplayName(client, person.home) });
    }),
  );
  return (id) => ({ id, name: '', role: '', home: '', ...known.get(id) });
}

/** Their names alone; empty where the reader can not know it. */
export async function lookUpNames(
  client: PhrClient,
  ids: readonly string[],
  options: CallOptions,
): Promise<Map<string, string>> {
  const who = await lookUpPeople(client, ids, options);
  return new Map(ids.map((id) => [id, who(id).name]));
}

/** The profile, as far as the reader may open it; one that its owner spoilt counts as none. */
export async function readableProfile(
  client: PhrClient,
  person: Person,
  options: CallOptions,
): Promise<Profile | null> {
  try {
    return (await client.profiles.of(person, options)) ?? null;
  } catch (error) {
    const isUnreadable =
      error instanceof ClientError &&
      (error.code === 'record-invalid' || error.api?.code === 'block-unavailable');
    if (isUnreadable) return null;
    throw error;
  }
}

/** The name of an institution that belongs or did; its first letters when it is none. */
export function institutionDisplayName(client: PhrClient, id: Uint8Array): string {
  return findInstitution(client, id)?.name ?? toHex(id).slice(0, 8);
}

/** Bytes of an id that came from the page. @throws ClientError `input-invalid` */
export function parseHexId(text: string): Uint8Array {
  if (!/^[0-9a-f]{64}$/.test(text)) throw new ClientError('input-invalid', { what: 'id' });
  return fromHex(text);
}
