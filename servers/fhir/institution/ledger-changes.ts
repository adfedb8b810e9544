/** Finds which of a server's patients were admitted, discharged or changed. Every answer is proven. */
import { fromHex, toHex } from '#crypto';
import {
  ClientError,
  readAccountHead,
  readAfterSync,
  readMemberships,
  readRunningCare,
  transactionSubjects,
  type CallOptions,
  type ChartVersion,
  type PhrClient,
} from '#client/sdk';
import { fhirError } from '../fhir-error.ts';
import type { IndexCursor, PatientIndex, TeamPeriod } from './patient-index.ts';

export interface LedgerChanges {
  readonly cursor: IndexCursor;
  /**
   * The active care periods of each patient who may have changed; empty if the patient is no longer served.
   */
  readonly periods: ReadonlyMap<string, readonly TeamPeriod[]>;
  /** Undefined under rules without change lists. */
  readonly versions: ReadonlyMap<string, ChartVersion> | undefined;
  /** Patients whose records must be read again. */
  readonly written: ReadonlySet<string>;
  readonly erased: ReadonlySet<string>;
}

interface Mentions {
  readonly patients: Set<string>;
  readonly written: Set<string>;
  readonly erased: Set<string>;
}

/**
 * Reads the changes since the index's cursor. Returns undefined if there is no new block.
 * @param expiredBy returns the patients whose care period has expired by a given time; no transaction marks
 * an expiry
 * @throws ClientError; FhirError 403 while the account is suspended
 */
export async function readChanges(
  client: PhrClient,
  index: PatientIndex,
  expiredBy: (timeMs: number) => string[],
  options: CallOptions,
): Promise<LedgerChanges | undefined> {
  const { term, height, timeMs, isActive } = await readAccountHead(client, options);
  if (!isActive) throw fhirError(403, 'forbidden', "the server's account is not active");
  // A restart of the network may have undone any block.
  const last = index.cursor?.term === term ? index.cursor : undefined;
  if (last?.height === height) return undefined;
  if (last !== undefined && height < last.height)
    throw fhirError(503, 'transient', 'the node is behind the index: try again');

  const watchers = last?.teams.map(({ id }) => fromHex(id)) ?? [];
  // The account's own list is watched too, so that the cursor shows whether the ledger keeps lists.
  const query = { watchers: [client.keys.id, ...watchers], since: last && { timeMs: last.timeMs + 1 } };
  const [listed, teams] = await Promise.all([
    client.changes.patients(query, options),
    readTeams(client, last, options),
  ]);
  const hasLists = Object.keys(listed.cursor.nextMs).length > 0;
  const mentions = last && !hasLists ? await readMentions(client, index, last, height, options) : undefined;
  const changed = listed.patients?.map((id) => toHex(id)) ?? mentions?.patients;
  const ids = teams.map(({ id }) => id);
  const patients = new Set([...(changed ?? []), ...expiredBy(timeMs)]);
  if (changed === undefined || ids.join() !== last?.teams.map(({ id }) => id).join()) {
    for (const patient of index.patients.keys()) patients.add(patient);
    for (const team of ids)
      for (const patient of await listPatients(client, team, options)) patients.add(patient);
  }
  // A desk's change of details is applied first, so that no message is compared with an outdated name.
  const [periods, versions] = await readAfterSync(
    client.details.syncAll(
      [...patients].map((one) => fromHex(one)),
      options,
    ),
    () =>
      Promise.all([
        readPeriods(client, [...patients], ids, options),
        hasLists ? readVersions(client, [...patients], options) : undefined,
      ]),
  );
  const differing = (token: 'records' | 'erasures'): string[] =>
    [...patients].filter(
      (one) => !versions || versions.get(one)?.[token] !== index.patients.get(one)?.version?.[token],
    );
  // A change that writes no record can bring the keys that were missing.
  const incomplete = [...patients].filter((one) => index.gaps.all.has(one));
  return {
    cursor: { term, height, timeMs, teams },
    periods,
    versions,
    written: mentions?.written ?? new Set([...differing('records'), ...incomplete]),
    erased: mentions?.erased ?? new Set(differing('erasures')),
  };
}

/** The state keys of each account's teams, so that one request proves them again. */
const membershipKeys = new WeakMap<PhrClient, Set<string>>();

async function readTeams(
  client: PhrClient,
  last: IndexCursor | undefined,
  options: CallOptions,
): Promise<IndexCursor['teams']> {
  const hints = membershipKeys.get(client) ?? new Set<string>();
  membershipKeys.set(client, hints);
  const teams = (await readMemberships(client, { ...options, hints })).map(async (team) => {
    const profile = team.profile.toString();
    const known = last?.teams.find((one) => one.profile === profile)?.name;
    return { id: toHex(team.id), name: known || (await client.teams.nameOf(team, options)), profile };
  });
  return await Promise.all(teams);
}

async function readVersions(
  client: PhrClient,
  patients: readonly string[],
  options: CallOptions,
): Promise<Map<string, ChartVersion>> {
  const versions = await client.changes.charts(
    patients.map((one) => fromHex(one)),
    options,
  );
  return new Map(versions.map((version, i) => [patients[i] ?? '', version]));
}

/**
 * A concurrent discharge moves the list's last patient into the gap, so one pass can miss that patient. A
 * second pass finds them.
 */
async function listPatients(client: PhrClient, team: string, options: CallOptions): Promise<string[]> {
  const pass = async (): Promise<string[]> =>
    (await client.carePeriods.patients(fromHex(team), options)).map(({ patient }) => toHex(patient));
  return [...(await pass()), ...(await pass())];
}

/**
 * Scans the new blocks for the patients that they affect, under rules without change lists. Returns undefined
 * if the node lacks the blocks, for example after joining from a snapshot.
 */
async function readMentions(
  client: PhrClient,
  index: PatientIndex,
  last: IndexCursor,
  to: number,
  options: CallOptions,
): Promise<Mentions | undefined> {
  const found: Mentions = {
    patients: new Set(),
    written: new Set(),
    erased: new Set(),
  };
  try {
    for await (const { kind, person, team } of transactionSubjects(
      client,
      { from: last.height + 1, to },
      options,
    )) {
      // An action that this version does not know may have changed anything about the patient.
      const isUnknown = kind === 'unknown';
      // A record that was closed as a duplicate can be reopened.
      const mayJoin = isUnknown || kind === 'person.close' || last.teams.some(({ id }) => id === team);
      if (person === '' || kind.startsWith('access.') || !(mayJoin || index.patients.has(person))) continue;
      found.patients.add(person);
      if (
        isUnknown ||
        kind.startsWith('record.') ||
        (kind.startsWith('keyring.') && index.gaps.all.has(person))
      )
        found.written.add(person);
      if (isUnknown || kind === 'record.erase') found.erased.add(person);
    }
    return found;
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'not-found') return undefined;
    throw error;
  }
}

async function readPeriods(
  client: PhrClient,
  patients: readonly string[],
  teams: readonly string[],
  options: CallOptions,
): Promise<Map<string, TeamPeriod[]>> {
  const care = await readRunningCare(
    client,
    patients.map((patient) => fromHex(patient)),
    options,
  );
  return new Map(
    [...care].map(([patient, { periods, closure }]) => {
      const own = periods
        .map(({ team, scope, sinceMs, untilMs }) => ({ team: toHex(team), scope, sinceMs, untilMs }))
        .filter(({ team }) => teams.includes(team));
      // Stop serving a record that was closed as a duplicate, so that results go to the surviving record,
      // which may have the same number.
      return [patient, closure?.reason === 'duplicate' ? [] : own];
    }),
  );
}
