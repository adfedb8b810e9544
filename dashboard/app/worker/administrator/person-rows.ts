import { equalBytes, personIdOf, toHex } from '#crypto';
import { approvalsNeeded, readPerson, stateKeys, type Person, type PersonRole } from '#consensus/ledger';
import {
  mapConcurrently,
  readableProfile,
  type CallOptions,
  type PhrClient,
  type Profile,
} from '#client/sdk';
import { findInstitution } from '../institutions.ts';
import { displayName, institutionDisplayName } from '../directory.ts';

/** Acts that are looked at for the first one of somebody. */
const FIRST_ACTS = 8;

/** Somebody in a list. Ids are hex. */
export interface PersonRow {
  id: string;
  role: string;
  state: string;
  home: string;
  /** Empty when the reader can not know it. */
  name: string;
  registeredAtMs: number;
  registeredHeight: number;
}

/** Somebody who waits for a decision. */
export interface ApplicantRow extends PersonRow {
  profile: Profile | null;
  approvals: number;
  needed: number;
  /** The signed-in administrator has already voted. */
  isDecidedByMe: boolean;
}

/** When somebody applied; founders count from the genesis, and appointed administrators from their appointment. */
export async function appliedAtMs(
  client: PhrClient,
  { id, registeredHeight }: Person,
  options: CallOptions,
): Promise<number> {
  if (registeredHeight === 0) return client.genesis.timeMs;
  // An application is the first of all that is said of somebody, and few things are said of most.
  const { entries } = await client.people.acts(id, { ...options, limit: FIRST_ACTS });
  const applied = entries.find(({ height }) => height === registeredHeight);
  return applied?.timeMs ?? (await client.chain.block(registeredHeight, options)).header.time;
}

/** Somebody, and when she applied. */
export type AppliedPerson = Person & { timeMs: number };

/**
 * People of some institutions with the newest state, whatever became of their applications: newest first, and last the first
 * administrators, who are always there.
 */
export async function peopleAt(
  client: PhrClient,
  homes: readonly Uint8Array[],
  roles: readonly PersonRole[],
  options: CallOptions & { readonly limit?: number },
): Promise<{ people: AppliedPerson[]; older: number }> {
  const { entries, older } = await client.people.listed(homes, roles, options);
  const isHere = ({ home }: Person): boolean => homes.some((id) => equalBytes(id, home));
  const registered = await mapConcurrently(
    entries.filter(({ person }) => isHere(person)),
    async ({ person, act }) => {
      const isFrom = act.kind === 'person.register' || act.kind === 'person.enrol';
      return { ...person, timeMs: isFrom ? act.timeMs : await appliedAtMs(client, person, options) };
    },
  );
  const keys = roles.includes('administrator')
    ? homes.flatMap((id) => findInstitution(client, id)?.administrators ?? [])
    : [];
  const ids = keys.map(personIdOf).filter((id) => !registered.some((one) => equalBytes(one.id, id)));
  const { get } = await client.read(ids.map(stateKeys.person), options);
  const first = ids.flatMap((id) => readPerson(get, id) ?? []);
  const appointed = await mapConcurrently(first, async (one) => ({
    ...one,
    timeMs: await appliedAtMs(client, one, options),
  }));
  return { people: [...registered, ...appointed], older };
}

/** People of an institution about whom something of this kind was ever begun: what became of it the state says. */
export async function peopleWithEvent(
  client: PhrClient,
  home: Uint8Array,
  topic: 'guardianship' | 'move' | 'recovery',
  options: CallOptions,
): Promise<Person[]> {
  const { entries } = await client.people.listed([home], [topic], options);
  return entries.map(({ person }) => person).filter((person) => equalBytes(person.home, home));
}

export async function personRow(
  client: PhrClient,
  person: AppliedPerson,
  options: CallOptions,
): Promise<PersonRow> {
  return {
    id: toHex(person.id),
    role: person.role,
    state: person.status,
    home: institutionDisplayName(client, person.home),
    name: await displayName(client, person, options),
    registeredAtMs: person.timeMs,
    registeredHeight: person.registeredHeight,
  };
}

export async function applicantRow(
  client: PhrClient,
  person: AppliedPerson,
  options: CallOptions,
): Promise<ApplicantRow> {
  return {
    ...(await personRow(client, person, options)),
    profile: await readableProfile(client, person, options),
    approvals: person.approvals.length,
    needed: person.role === 'device' ? 0 : approvalsNeeded(person.role),
    isDecidedByMe: person.approvals.some((id) => equalBytes(id, client.keys.id)),
  };
}
