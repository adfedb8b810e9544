/** Chooses the few state entries that change whenever something concerns a person. */
import { equalBytes } from '#crypto';
import {
  CONSORTIUM,
  findMember,
  listCountKey,
  listItemKey,
  readCount,
  readEmergency,
  readGrant,
  readItem,
  readPerson,
  stateKeys,
  type Get,
  type Grant,
  type Person,
} from '#consensus/ledger';
import type { PhrClient } from '../phr-client.ts';
import { uniqueIds } from '../../network/collections.ts';
import type { OwnedList } from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { presentReceptionists } from '../../keys/team-keys/jobs.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Number of an office's newest tasks that are watched in each list. Older ones wait for a `time` event. */
const OFFICE_TASKS_MAX = 8;

export interface Scope {
  readonly person: Person | undefined;
  /** The entries behind an `account` event. The rest of the scope holds while they are unchanged. */
  readonly accountKeys: readonly Uint8Array[];
  /** The doctor and her teams, whose change lists cover all patients in their care. */
  readonly watchers: readonly Uint8Array[];
  /** A patient and her wards. */
  readonly family: readonly Uint8Array[];
  /** A doctor's unrevoked shares. No change list has the records that are written under them. */
  readonly shares: readonly Pick<Grant, 'id' | 'patient' | 'issuer' | 'expiresAtMs'>[];
  /** Number of received grants that were read. Grants are large, so each is read once. */
  readonly grantCount: number;
}

export async function readScope(
  client: PhrClient,
  last: Scope | undefined,
  options: CallOptions,
): Promise<Scope> {
  const known = last ?? (await readKnownShares(client, options));
  const scope = await followState(client, (get) => scopeOf(get, client.keys.id, known), options);
  const { person } = scope;
  if (person?.status !== 'active' || (person.role !== 'doctor' && person.role !== 'administrator'))
    return scope;
  const lists = [person.home, CONSORTIUM];
  const acts = await Promise.all(lists.map((owner) => client.teams.pending(owner, options)));
  const accountKeys = [
    ...scope.accountKeys,
    ...lists.map((owner) => listCountKey('joint-acts-at', owner)),
    ...acts.flatMap((list) => list.slice(0, OFFICE_TASKS_MAX).map(({ id }) => stateKeys.jointAct(id))),
  ];
  return { ...scope, accountKeys };
}

type KnownShares = Pick<Scope, 'shares' | 'grantCount'>;

/** The shares with which a first check starts, so that it reads no ended one. */
async function readKnownShares(client: PhrClient, options: CallOptions): Promise<KnownShares> {
  const { id } = client.keys;
  // An applicant may read nothing else about herself.
  const person = readPerson((await client.read([stateKeys.person(id)], options)).get, id);
  if (person?.status !== 'active' || person.role !== 'doctor') return { shares: [], grantCount: 0 };
  const [{ get }, grants] = await Promise.all([
    client.read([listCountKey('grants-to', id)], options),
    client.sharing.currentReceived(options),
  ]);
  return {
    shares: grants.filter(({ revokedHeight }) => revokedHeight === null),
    grantCount: readCount(get, 'grants-to', id),
  };
}

function scopeOf(get: Get, id: Uint8Array, last: KnownShares): Scope {
  const person = readPerson(get, id);
  const scopeWith = (keys: readonly Uint8Array[]): Scope => ({
    person,
    accountKeys: [stateKeys.rules(), stateKeys.person(id), stateKeys.recovery(id), ...keys],
    watchers: [],
    family: [],
    shares: [],
    grantCount: 0,
  });
  if (person?.status !== 'active' && person?.status !== 'suspended')
    return { ...scopeWith([]), accountKeys: [stateKeys.rules(), stateKeys.person(id)] };
  if (person.status === 'suspended' && person.role !== 'patient') return scopeWith([]);
  switch (person.role) {
    case 'patient':
      return { ...scopeWith([listCountKey('wards-of', id)]), family: [id, ...itemsOf(get, 'wards-of', id)] };
    case 'staff': {
      const teams = teamsOf(get, id);
      return { ...scopeWith([...teamKeys(id, teams), ...teams.map(stateKeys.teamStaff)]), watchers: teams };
    }
    case 'doctor': {
      const teams = teamsOf(get, id);
      const added = itemsOf(get, 'grants-to', id, last.grantCount).flatMap(
        (one) => readGrant(get, one) ?? [],
      );
      return {
        ...scopeWith([...teamKeys(id, teams), listCountKey('grants-to', id)]),
        watchers: [id, ...teams],
        shares: [...last.shares, ...added.filter(({ revokedHeight }) => revokedHeight === null)],
        grantCount: readCount(get, 'grants-to', id),
      };
    }
    case 'researcher':
      return scopeWith([listCountKey('grants-to', id)]);
    case 'administrator':
      return scopeWith([...reviewKeys(get, person), ...applicationKeys(get, person.home)]);
    case 'auditor':
      return scopeWith(reviewKeys(get, person));
    default:
      return scopeWith([]);
  }
}

/** A negative `from` counts from the end of the list. */
function positionsOf(get: Get, list: OwnedList['list'], owner: Uint8Array, from: number): number[] {
  const count = readCount(get, list, owner);
  const first = from < 0 ? Math.max(0, count + from) : from;
  return Array.from({ length: count - first }, (_, i) => first + i);
}

const itemsOf = (get: Get, list: OwnedList['list'], owner: Uint8Array, from = 0): Uint8Array[] =>
  uniqueIds(positionsOf(get, list, owner, from).flatMap((i) => readItem(get, list, owner, i) ?? []));

const teamsOf = (get: Get, id: Uint8Array): Uint8Array[] =>
  itemsOf(get, 'teams-of', id).filter(
    (team) => findMember(get, team, id) ?? presentReceptionists(get, team).some((one) => equalBytes(one, id)),
  );

const teamKeys = (id: Uint8Array, teams: readonly Uint8Array[]): Uint8Array[] => [
  listCountKey('teams-of', id),
  ...teams.map(stateKeys.team),
];

/** A decision and a new application leave the count as it was, so the newest positions are watched too. */
const applicationKeys = (get: Get, home: Uint8Array): Uint8Array[] => [
  listCountKey('pending-at', home),
  ...positionsOf(get, 'pending-at', home, -OFFICE_TASKS_MAX).map((i) => listItemKey('pending-at', home, i)),
];

/** The emergencies that await an office. The nonce stands for the person's own decisions, on any device. */
function reviewKeys(get: Get, { id, home }: Person): Uint8Array[] {
  const keysOf = (list: OwnedList['list'], owner: Uint8Array): Uint8Array[] => [
    listCountKey(list, owner),
    ...itemsOf(get, list, owner, -OFFICE_TASKS_MAX)
      .filter((one) => readEmergency(get, one)?.reviews.length === 0)
      .map(stateKeys.emergency),
  ];
  return [
    stateKeys.nonce(id),
    ...keysOf('emergencies-at', home),
    ...keysOf('emergencies-about', home),
    ...keysOf('emergencies-about', CONSORTIUM),
  ];
}
