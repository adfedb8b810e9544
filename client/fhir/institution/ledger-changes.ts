/** Finds out from certified blocks and proven state which of a server's patients have come, gone or changed. */
import { fromHex, toHex } from '#crypto';
import { decodeTransaction, readCare, readPerson, runningPeriods, stateKeys } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { fhirError } from '../fhir-error.ts';
import type { IndexCursor, PatientIndex, TeamPeriod } from './patient-index.ts';

export interface LedgerChanges {
  readonly cursor: IndexCursor;
  /** The running periods of each patient who may have changed; none if she is no longer served. */
  readonly periods: ReadonlyMap<string, readonly TeamPeriod[]>;
  /** Patients whose records must be read again. */
  readonly written: ReadonlySet<string>;
  readonly erased: ReadonlySet<string>;
}

interface Mentions {
  readonly patients: Set<string>;
  readonly written: Set<string>;
  readonly erased: Set<string>;
  hasTeamChange: boolean;
}

/**
 * Undefined if there is no new block.
 * @param expiredBy the patients with a period that has run out by a time, which no transaction announces
 * @throws ClientError; FhirError 403 while the account is suspended
 */
export async function readChanges(
  client: PhrClient,
  index: PatientIndex,
  expiredBy: (timeMs: number) => string[],
  options: CallOptions,
): Promise<LedgerChanges | undefined> {
  const { get, height, header } = await client.read([stateKeys.person(client.keys.id)], options);
  if (readPerson(get, client.keys.id)?.status !== 'active')
    throw fhirError(403, 'forbidden', "the server's account is not active");
  const [term, timeMs] = [client.vault.term ?? 0, header?.time ?? 0];
  // A restart of the network may have undone any block.
  const last = index.cursor?.term === term ? index.cursor : undefined;
  if (last?.height === height) return undefined;
  if (last !== undefined && height < last.height)
    throw fhirError(503, 'transient', 'the node is behind the index: try again');

  const mentions = last && (await readMentions(client, index, last, height, options));
  const teams =
    last !== undefined && mentions?.hasTeamChange === false
      ? last.teams
      : (await client.teams.mine(options)).map(({ id, name }) => ({ id: toHex(id), name }));
  const ids = teams.map(({ id }) => id);
  const patients = new Set([...(mentions?.patients ?? []), ...expiredBy(timeMs)]);
  if (mentions === undefined || ids.join() !== last?.teams.map(({ id }) => id).join()) {
    for (const patient of index.patients.keys()) patients.add(patient);
    for (const team of ids)
      for (const patient of await listPatients(client, team, options)) patients.add(patient);
  }
  return {
    cursor: { term, height, timeMs, teams },
    periods: await readPeriods(client, [...patients], ids, options),
    written: mentions?.written ?? patients,
    erased: mentions?.erased ?? patients,
  };
}

/** A discharge moves the list's last patient into the gap, so one pass beside it can miss her. The second finds her. */
async function listPatients(client: PhrClient, team: string, options: CallOptions): Promise<string[]> {
  const pass = async (): Promise<string[]> =>
    (await client.carePeriods.patients(fromHex(team), options)).map(({ patient }) => toHex(patient));
  return [...(await pass()), ...(await pass())];
}

/** Undefined if the node lacks the blocks, as after it joined from a snapshot. */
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
    hasTeamChange: false,
  };
  const self = toHex(client.keys.id);
  const note = (wire: Uint8Array): void => {
    const { kind, body } = decodeTransaction(wire).transaction;
    if (kind.startsWith('access.')) return;
    const patient = idIn(body, 'patient') ?? idIn(body, 'person') ?? '';
    found.hasTeamChange ||= kind.startsWith('team.') || patient === self;
    const team = idIn(body, 'team');
    // A record that was closed as a duplicate can be reopened.
    const mayJoin = kind === 'person.close' || last.teams.some(({ id }) => id === team);
    if (patient === '' || !(mayJoin || index.patients.has(patient))) return;
    found.patients.add(patient);
    if (kind.startsWith('record.') || (kind.startsWith('keyring.') && index.gaps.all.has(patient)))
      found.written.add(patient);
    if (kind === 'record.erase') found.erased.add(patient);
  };
  try {
    for await (const { transactions } of client.chain.blocks({ from: last.height + 1, to }, options))
      for (const wire of transactions) note(wire);
    return found;
  } catch (error) {
    if (error instanceof ClientError && error.api?.code === 'not-found') return undefined;
    throw error;
  }
}

function idIn(body: object, field: string): string | undefined {
  const id: unknown = Reflect.get(body, field);
  return id instanceof Uint8Array ? toHex(id) : undefined;
}

async function readPeriods(
  client: PhrClient,
  patients: readonly string[],
  teams: readonly string[],
  options: CallOptions,
): Promise<Map<string, TeamPeriod[]>> {
  if (patients.length === 0) return new Map();
  const { get, header } = await client.read(
    patients.map((patient) => stateKeys.care(fromHex(patient))),
    options,
  );
  const periodsOf = (patient: string): TeamPeriod[] => {
    const care = readCare(get, fromHex(patient));
    // Results must reach the surviving record, which may have the same number.
    if (care.closure?.reason === 'duplicate') return [];
    return runningPeriods(care, header?.time ?? 0)
      .map(({ team, scope, sinceMs, untilMs }) => ({ team: toHex(team), scope, sinceMs, untilMs }))
      .filter(({ team }) => teams.includes(team));
  };
  return new Map(patients.map((patient) => [patient, periodsOf(patient)]));
}
