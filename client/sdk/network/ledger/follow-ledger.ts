/** Proven reads for a program that follows the ledger to keep a view of many patients. */
import { fromHex, toHex } from '#crypto';
import {
  duplicatesOf,
  findMember,
  readAssignment,
  readAuditCount,
  readCare,
  readChartHead,
  readCount,
  readItem,
  readLane,
  readRecord,
  readWriters,
  readTeam,
  type Team,
  readPerson,
  runningPeriods,
  STATE,
  stateKeys,
  type Get,
  type PatientCare,
  type TransactionKind,
} from '#consensus/ledger';
import type { NetworkClient } from '../network-client.ts';
import { uniqueIds } from '../collections.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { decodeAnyCertified } from './certified-blocks.ts';
import { followState, type FollowOptions } from './follow-state.ts';

/** The newest lines of an audit log that `readChangesSince` reads. If all are recent, it assumes the worst. */
const AUDIT_LINES_MAX = 16;

/** The ledger's newest block, and whether the client's account is active in it. */
export async function readAccountHead(
  client: NetworkClient,
  options: CallOptions,
): Promise<{ term: number; height: number; timeMs: number; isActive: boolean }> {
  const { get, height, header } = await client.read([stateKeys.person(client.keys.id)], options);
  const isActive = readPerson(get, client.keys.id)?.status === 'active';
  return { term: client.vault.term ?? 0, height, timeMs: header?.time ?? 0, isActive };
}

/** The teams in which the client's account is a member. Unlike `teams.mine`, it proves no other member. */
export async function readMemberships(client: NetworkClient, options: FollowOptions): Promise<Team[]> {
  const { id } = client.keys;
  return await followState(
    client,
    (get) => {
      const length = readCount(get, 'teams-of', id);
      const joined = Array.from({ length }, (_, i) => readItem(get, 'teams-of', id, i) ?? []).flat();
      return uniqueIds(joined).flatMap((team) => (findMember(get, team, id) && readTeam(get, team)) ?? []);
    },
    options,
  );
}

/** Each transaction in a range of blocks, with the hex ids of the person and the team that its body names, or ''. */
export async function* transactionSubjects(
  client: NetworkClient,
  range: { readonly from: number; readonly to: number },
  options: CallOptions,
): AsyncGenerator<{ kind: TransactionKind | 'unknown'; person: string; team: string }> {
  for await (const { transactions } of client.chain.blocks(range, options))
    for (const wire of transactions) {
      const { kind, body } = decodeAnyCertified(wire).transaction;
      yield { kind, person: idIn(body, 'patient') || idIn(body, 'person'), team: idIn(body, 'team') };
    }
}

function idIn(body: object, field: string): string {
  const id: unknown = Reflect.get(body, field);
  return id instanceof Uint8Array ? toHex(id) : '';
}

/**
 * Filters these hex patient ids to those whose account is erased or whose record is closed as a duplicate.
 */
export async function readEndedRecords(
  client: NetworkClient,
  patients: readonly string[],
  options: CallOptions,
): Promise<Map<string, 'erased' | 'duplicate'>> {
  return await followState(
    client,
    (get) => {
      const ended = new Map<string, 'erased' | 'duplicate'>();
      for (const patient of patients) {
        const id = fromHex(patient);
        if (readCare(get, id).closure?.reason === 'duplicate') ended.set(patient, 'duplicate');
        if (readPerson(get, id)?.status === 'revoked') ended.set(patient, 'erased');
      }
      return ended;
    },
    options,
  );
}

/** The hex ids of the records that were merged into a patient's record. */
export const readMergedRecords = (
  client: NetworkClient,
  patient: string,
  options: CallOptions,
): Promise<string[]> =>
  followState(client, (get) => duplicatesOf(get, fromHex(patient)).map((id) => toHex(id)), options);

/** Like `carePeriods.of` for many patients at once, by hex id. */
export async function readRunningCare(
  client: NetworkClient,
  patients: readonly Uint8Array[],
  options: CallOptions,
): Promise<Map<string, PatientCare>> {
  if (patients.length === 0) return new Map();
  const { get, header } = await client.read(
    patients.map((patient) => stateKeys.care(patient)),
    options,
  );
  return new Map(
    patients.map((patient) => {
      const care = readCare(get, patient);
      return [toHex(patient), { ...care, periods: runningPeriods(care, header?.time ?? 0) }];
    }),
  );
}

interface ChangesSince {
  /** Whether a record may have been written or erased. */
  readonly hasEntries: boolean;
  /** The client's own assignment: whether it is active, or may have ended since. */
  readonly assignment: 'active' | 'ended' | undefined;
}

/** For each patient (hex), what the ledger shows about the time after `sinceMs`. It needs none of her keys. */
export function readChangesSince(
  client: NetworkClient,
  asked: readonly { readonly patient: string; readonly sinceMs: number }[],
  options: CallOptions,
): Promise<ChangesSince[]> {
  return followState(
    client,
    (get) =>
      asked.map(({ patient, sinceMs }) => changesSince(get, fromHex(patient), client.keys.id, sinceMs)),
    options,
  );
}

function changesSince(get: Get, patient: Uint8Array, doctor: Uint8Array, sinceMs: number): ChangesSince {
  const assignment = readAssignment(get, patient, doctor);
  const isDuplicate = readCare(get, patient).closure?.reason === 'duplicate';
  if (assignment?.status === 'active' && !isDuplicate) return { hasEntries: true, assignment: 'active' };
  const isWritten = readWriters(get, patient)
    .flatMap((writer) => readLane(get, patient, writer)?.lastRecord ?? [])
    .map((id) => readRecord(get, id)?.timeMs ?? Infinity)
    .some((timeMs) => timeMs > sinceMs);
  const { erasures } = readChartHead(get, patient);
  const count = erasures > 0 || assignment?.status === 'ended' ? readAuditCount(get, patient) : 0;
  const lines = Array.from(
    { length: Math.min(count, AUDIT_LINES_MAX) },
    (_, i) => STATE.audit.read(get, patient, count - 1 - i) ?? [],
  ).flat();
  const before = lines.find(({ timeMs }) => timeMs <= sinceMs);
  const isErased =
    lines.some(({ kind, timeMs }) => kind === 'record.erase' && timeMs > sinceMs) ||
    (before === undefined && count > AUDIT_LINES_MAX && erasures > 0);
  const hasEnded =
    assignment?.status === 'active' ||
    (assignment?.status === 'ended' && assignment.changedHeight > (before?.height ?? 0));
  return { hasEntries: isWritten || isErased, assignment: hasEnded ? 'ended' : undefined };
}
