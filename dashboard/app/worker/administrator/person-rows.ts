import { equalBytes, personIdOf, toHex } from '#crypto';
import {
  approvalsNeeded,
  readCount,
  readItem,
  readPerson,
  stateKeys,
  type Person,
  type PersonRole,
} from '#consensus/ledger';
import {
  followState,
  mapConcurrently,
  readableProfile,
  type CallOptions,
  type PhrClient,
  type Profile,
} from '#client/sdk';
import { findInstitution } from '../institutions.ts';
import { displayName, institutionDisplayName } from '../directory.ts';
import { PAGE_ENTRIES, unconfirmed, type Older } from '../people/lists.ts';

/** The maximum number of a person's transactions that are read to find the first one. */
const FIRST_ACTS = 8;

/** A person in a list. Ids are hex. */
export interface PersonRow {
  id: string;
  role: string;
  state: string;
  home: string;
  /** Empty if the user may not read it. */
  name: string;
  registeredAtMs: number;
  registeredHeight: number;
}

/** An applicant awaiting a decision. */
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
  // The application is a person's first transaction, and most people have only a few.
  const { entries } = await client.people
    .acts(id, { ...options, limit: FIRST_ACTS, withoutChain: true })
    .catch(unconfirmed);
  const applied = entries.find(({ height }) => height === registeredHeight);
  return applied?.timeMs ?? (await client.chain.block(registeredHeight, options)).header.time;
}

/** A person with their application time. */
export type AppliedPerson = Person & { timeMs: number };

/**
 * The people of these institutions in their current state, whatever the outcome of their applications. The
 * newest come first, and the founding administrators, who are always included, come last.
 */
export async function peopleAt(
  client: PhrClient,
  homes: readonly Uint8Array[],
  roles: readonly PersonRole[],
  options: CallOptions & { readonly limit: number },
): Promise<{ people: AppliedPerson[]; older: Older }> {
  const { entries, older } = await client.people.listed(homes, roles, options).catch(unconfirmed);
  const isHere = ({ home }: Person): boolean => homes.some((id) => equalBytes(id, home));
  const registered = await mapConcurrently(
    entries.filter(({ person }) => isHere(person)),
    async ({ person, act }) => {
      const isFrom = act.kind === 'person.register' || act.kind === 'person.enrol';
      return { ...person, timeMs: isFrom ? act.timeMs : await appliedAtMs(client, person, options) };
    },
  );
  const founders = roles.includes('administrator') ? homes.flatMap((id) => appointedAt(client, id)) : [];
  const ids = founders.filter((id) => !registered.some((one) => equalBytes(one.id, id)));
  const { get } = await client.read(ids.map(stateKeys.person), options);
  const first = ids.flatMap((id) => readPerson(get, id) ?? []);
  const appointed = await mapConcurrently(first, async (one) => ({
    ...one,
    timeMs: await appliedAtMs(client, one, options),
  }));
  return { people: [...registered, ...appointed], older };
}

/** The administrators in the roster. The directory lists only those of them who applied. */
export const appointedAt = (client: PhrClient, home: Uint8Array): Uint8Array[] =>
  (findInstitution(client, home)?.administrators ?? []).map(personIdOf);

/** The people of an institution with the newest events of this kind. The outcome must be read from the state. */
export async function peopleWithEvent(
  client: PhrClient,
  home: Uint8Array,
  topic: 'guardianship' | 'move' | 'recovery',
  options: CallOptions & { readonly limit: number },
): Promise<{ people: Person[]; older: Older }> {
  const { entries, older } = await client.people.listed([home], [topic], options).catch(unconfirmed);
  return { people: entries.map(({ person }) => person).filter((one) => equalBytes(one.home, home)), older };
}

/** The first applications in an institution's queue, and the number of the others. */
export function firstApplicants(
  client: PhrClient,
  home: Uint8Array,
  { limit = PAGE_ENTRIES, ...options }: CallOptions & { readonly limit?: number },
): Promise<{ people: Person[]; more: number }> {
  return followState(
    client,
    (get) => {
      const count = readCount(get, 'pending-at', home);
      const length = Math.min(count, limit);
      const ids = Array.from({ length }, (_, i) => readItem(get, 'pending-at', home, i) ?? []).flat();
      return { people: ids.flatMap((id) => readPerson(get, id) ?? []), more: count - length };
    },
    options,
  );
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
