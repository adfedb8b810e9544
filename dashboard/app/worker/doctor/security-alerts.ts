/** Finds the patients about whom a doctor may have a security alert, without reading every patient. */
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  findMember,
  readCount,
  readFormerDoctors,
  readItem,
  readRecovery,
  stateKeys,
  wasAssigned,
  type Get,
  type ListName,
} from '#consensus/ledger';
import {
  followState,
  listGuardianships,
  mapConcurrently,
  reuse,
  stateMark,
  type CareIndex,
  type PhrClient,
} from '#client/sdk';
import { alertsAmong, isSuspendedOrErasing, type Alert } from '../account/alerts.ts';
import { careIndex } from '../care-index.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { unconfirmed } from '../people/lists.ts';

export async function doctorAlerts(context: WorkerContext): Promise<Alert[]> {
  if (context.signedIn().person.state === 'suspended') return await alertsWhileSuspended(context);
  const index = await careIndex(context);
  // The index can take up to a week to notice that a guardian has lost the keys.
  const listed = index.patients.filter(({ facts }) => facts.hasSecurityNotice ?? facts.expiresMs);
  const unlisted = await unlistedPatients(context, index);
  return await alertsAmong(context, [...listed.map(({ id }) => fromHex(id)), ...unlisted]);
}

/**
 * Runs after every change. Changes that are not on a change list may be up to an hour late, which is
 * acceptable because objections stay open for at least a week.
 */
export async function recentDoctorAlerts(context: WorkerContext): Promise<Alert[]> {
  const { client, person } = context.signedIn();
  if (person.state === 'suspended') return await alertsWhileSuspended(context);
  const { id: me } = client.keys;
  const [index, own] = await Promise.all([careIndex(context), stateMark(client, [stateKeys.recovery(me)])]);
  const flagged = index.patients.filter(({ facts }) => facts.hasSecurityNotice);
  const left = index.patients.filter(({ facts }) => facts.isClosed ?? facts.own?.mayObject);
  const ties = [...index.teams, ...left].map(({ id }) => id).join();
  const unlisted = await reuse(client, { name: 'unlisted patients', mark: ties }, () =>
    unlistedPatients(context, index),
  );
  const mark = [
    own,
    ...unlisted.map((id) => toHex(id)),
    ...flagged.map(({ id, facts }) => id + facts.revision),
  ];
  return await reuse(client, { name: 'security notices', mark: mark.join() }, () =>
    alertsAmong(context, [...flagged.map(({ id }) => fromHex(id)), ...unlisted]),
  );
}

/** The care index needs sealed blocks, which a suspended account cannot fetch, so this reads the ledger's lists. */
async function alertsWhileSuspended(context: WorkerContext): Promise<Alert[]> {
  const { client } = context.signedIn();
  const { id: me } = client.keys;
  const patients = await followState(
    client,
    (get, { timeMs }) => [
      ...itemsOf(get, 'patients-of', me).filter((patient) => wasAssigned(get, patient, me)),
      ...itemsOf(get, 'covered-by', me),
      ...itemsOf(get, 'teams-of', me)
        .filter((team) => findMember(get, team, me) ?? isFormerDoctor(get, team, me, timeMs))
        .flatMap((team) => itemsOf(get, 'team-patients', team)),
    ],
    { signal: context.signal },
  );
  return await alertsAmong(context, patients);
}

const itemsOf = (get: Get, list: Exclude<ListName, 'audit'>, owner: Uint8Array): Uint8Array[] =>
  Array.from({ length: readCount(get, list, owner) }, (_, i) => readItem(get, list, owner, i) ?? []).flat();

const isFormerDoctor = (get: Get, team: Uint8Array, id: Uint8Array, timeMs: number): boolean =>
  readFormerDoctors(get, team, timeMs).some(({ doctor }) => equalBytes(doctor, id));

/**
 * The patients who are not on the doctor's change lists, but on whose behalf the doctor can still object:
 * former patients, closed records, and the patients of former teams.
 */
async function unlistedPatients(
  { signedIn, signal }: WorkerContext,
  index: CareIndex,
): Promise<Uint8Array[]> {
  const { client } = signedIn();
  const former = index.patients.flatMap(({ id, facts }) => (facts.own?.mayObject ? [fromHex(id)] : []));
  // A failed search is not stored, so it is repeated once a quorum confirms the directory.
  const closedSince = (error: unknown): string[] => [
    ...unconfirmed(error).entries,
    ...index.patients.flatMap(({ id, facts }) => (facts.isClosed ? id : [])),
  ];
  const closed =
    index.teams.length === 0
      ? []
      : await index.closedRecords(() => closedByColleagues(client, signal)).catch(closedSince);
  const ofFormerTeams = index.hasFormerTeams ? await formerTeamPatients(client, signal) : [];
  return [...former, ...closed.map((id) => fromHex(id)), ...ofFormerTeams];
}

/**
 * The patients of teams from which an administrator removed this doctor. The doctor can still object on their
 * behalf for a limited time.
 */
async function formerTeamPatients(client: PhrClient, signal: AbortSignal): Promise<Uint8Array[]> {
  const { id: me } = client.keys;
  const patients = await followState(
    client,
    (get, { timeMs }) =>
      itemsOf(get, 'teams-of', me)
        .filter((team) => isFormerDoctor(get, team, me, timeMs))
        .flatMap((team) => itemsOf(get, 'team-patients', team)),
    { signal },
  );
  if (patients.length === 0) return [];
  return await followState(
    client,
    (get, { timeMs }) =>
      patients.filter(
        (id) =>
          isSuspendedOrErasing(get, id) ||
          readRecovery(get, id) !== undefined ||
          listGuardianships(get, id, timeMs).length > 0,
      ),
    { signal },
  );
}

/**
 * The records closed by doctors on the user's teams. If one was merged, the surviving record's patient can
 * ask to erase it.
 */
async function closedByColleagues(client: PhrClient, signal: AbortSignal): Promise<string[]> {
  const members = (await client.teams.mine({ signal })).flatMap((team) => team.members);
  const closed = await mapConcurrently(
    members.filter(({ role }) => role === 'doctor'),
    async ({ person }) => {
      const { entries } = await client.people.acts(person, { signal, withoutChain: true });
      return entries.flatMap(({ kind, about }) => (kind === 'person.close' ? about : []));
    },
  );
  return closed.flat().map((id) => toHex(id));
}
