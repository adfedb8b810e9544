import { equalBytes, toHex } from '#crypto';
import {
  emergencyPhase,
  inChargeKeys,
  inChargeOf,
  readAudit,
  readAuditCount,
  readCovers,
  readEmergency,
  readerKeys,
  readFormerKeys,
  readGrant,
  readGuardianships,
  readInstitution,
  readKeyringEntries,
  readKitSerial,
  readKitSince,
  readPerson,
  stateKeys,
  wasGivenKeys,
  type AuditLine,
  type Get,
  type Grant,
} from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import type { Connection } from '../connection.ts';
import { withSnapshot } from '../ledger/state-snapshot.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** Lines that are looked through for one generation. Above that a new one costs less than the look. */
const LINES_MAX = 8 * STATE_KEYS_MAX;
const LINES_FIRST = 32;

type LineKind = AuditLine['kind'];

/** Ends of somebody who may have had keys; whether he had shows in the boxes that were sealed to him. */
const ACCESS_END_KINDS: ReadonlySet<LineKind> = new Set<LineKind>([
  'assignment.end',
  'cover.end',
  'guardianship.end',
  'device.revoke',
]);

const SEALING_KINDS: ReadonlySet<LineKind> = new Set<LineKind>(['keyring.start', 'keyring.update']);

/** Lines that give a delegate keys of the generation in which they stand. */
const KEY_GRANTING_KINDS: ReadonlySet<LineKind> = new Set<LineKind>(['grant.create', 'grant.extend']);

/** All kinds that are examined here. */
const RELEVANT_KINDS: ReadonlySet<LineKind> = new Set<LineKind>([
  ...ACCESS_END_KINDS,
  ...SEALING_KINDS,
  ...KEY_GRANTING_KINDS,
  'emergency.countersign',
  'unknown',
]);

/** The newest generation of a patient's keys: when it began, and what her list says since. */
interface Generation {
  readonly sinceHeight: number;
  /** Block time at which it began; 0 for the first. */
  readonly sinceMs: number;
  /** Its lines of the relevant kinds, newest first. */
  readonly lines: readonly AuditLine[];
  /** Number of its lines of any kind. */
  readonly lineCount: number;
  readonly serial: number;
  /** Length of the whole list when it was read. */
  readonly auditCount: number;
}

const CACHED_PATIENTS_MAX = 1_000;
/** By patient (hex). Audit lines never change, so a later write reads only the new ones. */
const generations = new WeakMap<Connection, Map<string, Generation>>();

/**
 * Whether somebody holds keys of the newest generation who has no right to what is written from now on: his assignment,
 * cover, guardianship, grant or emergency is over, by whoever's hand or by time, his device was revoked, he is suspended,
 * his institution has left, or his keys were changed because others may have the old ones. All of it is proven state, so
 * everybody in charge comes to the same answer.
 * Keys from before a restart of the network always count, because the ledger has forgotten who got them in the lost blocks.
 * @param carers people who had the keys through a team, whom `LockedBoxAudit` judges
 */
export async function hasEndedAccess(
  connection: Connection,
  patient: Uint8Array,
  carers: readonly Uint8Array[],
  options: CallOptions,
): Promise<boolean> {
  const { state, genesis } = connection;
  const first = await state.read(
    [stateKeys.kits(patient), stateKeys.auditCount(patient), ...inChargeKeys(patient)],
    options,
  );
  const nowMs = first.header?.time ?? genesis.timeMs;
  const generation = await newestGeneration(connection, patient, first.get, options);
  if (generation === undefined || (await predatesRestart(connection, generation, options))) return true;
  // An action that this version does not know may have ended somebody's access.
  if (generation.lines.some(({ kind }) => kind === 'unknown')) return true;
  if (hasExpired(first.get, patient, nowMs, generation)) return true;
  if (await hasEndedEmergency(connection, generation, nowMs, options)) return true;
  const inCharge = inChargeOf(first.get, patient, nowMs);
  const lines = generation.lines.filter(
    ({ kind, actor }) => !SEALING_KINDS.has(kind) || !carers.some((id) => equalBytes(id, actor)),
  );
  const since = await changesSince(connection, patient, { lines, nowMs }, options);
  const hasLeft = since.holders.some(
    ({ id, isReader }) => !isReader || !inCharge.some((one) => equalBytes(one, id)),
  );
  if (hasLeft || since.grants.some((one) => one.revokedHeight !== null || one.expiresAtMs <= nowMs))
    return true;
  const holders = [...inCharge, ...since.grants.map(({ delegate }) => delegate)];
  return await hasFallen(connection, patient, holders, generation, options);
}

/** Undefined when its lines are too many to look through. */
async function newestGeneration(
  connection: Connection,
  patient: Uint8Array,
  get: Get,
  options: CallOptions,
): Promise<Generation | undefined> {
  const serial = readKitSerial(get, patient);
  const auditCount = readAuditCount(get, patient);
  const cache = generations.get(connection) ?? new Map<string, Generation>();
  generations.set(connection, cache);
  const cached = cache.get(toHex(patient));
  const known = cached?.serial === serial && cached.auditCount <= auditCount ? cached : undefined;
  const first = known?.auditCount ?? 0;
  const lines: AuditLine[] = [];
  let { sinceHeight = 0, lineCount = 0 } = known ?? {};
  let [next, page] = [auditCount, LINES_FIRST];
  while (next > first) {
    const from = Math.max(first, next - page);
    const positions = Array.from({ length: next - from }, (_, i) => next - 1 - i);
    const proven = await connection.state.read(
      [stateKeys.kitSince(patient, serial), ...positions.map((i) => stateKeys.audit(patient, i))],
      // The next write's snapshot should not ask for these lines again.
      withSnapshot(options, undefined),
    );
    sinceHeight = readKitSince(proven.get, patient, serial) ?? 0;
    const read = positions.flatMap((i) => readAudit(proven.get, patient, i) ?? []);
    const since = read.filter(({ height }) => height >= sinceHeight);
    lines.push(...since.filter(({ kind }) => RELEVANT_KINDS.has(kind)));
    lineCount += since.length;
    if (read.some(({ height }) => height < sinceHeight)) break;
    if (lineCount > LINES_MAX) return undefined;
    [next, page] = [from, STATE_KEYS_MAX - 1];
  }
  lines.push(...(known?.lines ?? []));
  const begin = lines.find(({ kind, height }) => SEALING_KINDS.has(kind) && height === sinceHeight);
  const generation = { sinceHeight, sinceMs: begin?.timeMs ?? 0, lines, lineCount, serial, auditCount };
  if (cache.size >= CACHED_PATIENTS_MAX) cache.clear();
  cache.set(toHex(patient), generation);
  return generation;
}

async function predatesRestart(
  { state }: Connection,
  { lines }: Generation,
  options: CallOptions,
): Promise<boolean> {
  // A patient's first generation has no `sinceHeight`, so the first sealing dates it.
  const begin = lines.findLast(({ kind }) => SEALING_KINDS.has(kind));
  if (state.term === 0 || begin === undefined) return false;
  return (await state.restarts(options)).some(({ height }) => begin.height <= height);
}

/** Covers and guardianships that ran out. Who names a new cover has looked first: that drops those which are over. */
function hasExpired(get: Get, patient: Uint8Array, nowMs: number, { sinceMs }: Generation): boolean {
  const running = readGuardianships(get, patient).filter(({ status }) => status === 'active');
  return [...readCovers(get, patient), ...running].some(
    ({ untilMs }) => sinceMs < untilMs && untilMs <= nowMs,
  );
}

/** The doctor of an emergency keeps the index and body keys of the generation that he opened. */
async function hasEndedEmergency(
  { state }: Connection,
  { lines }: Generation,
  nowMs: number,
  options: CallOptions,
): Promise<boolean> {
  const ids = lines.flatMap(({ kind, request }) =>
    kind === 'emergency.countersign' && request ? [request] : [],
  );
  if (ids.length === 0) return false;
  const { get } = await state.read(ids.map(stateKeys.emergency), options);
  return ids
    .flatMap((id) => readEmergency(get, id) ?? [])
    .some((one) => emergencyPhase(one, nowMs) === 'over');
}

/** Whether one of these was suspended, lost his institution or has had other keys since. */
async function hasFallen(
  { state }: Connection,
  patient: Uint8Array,
  holders: readonly Uint8Array[],
  { sinceHeight }: Generation,
  options: CallOptions,
): Promise<boolean> {
  const proven = await state.read(
    holders.flatMap((id) => [stateKeys.person(id), stateKeys.keyHistory(id)]),
    options,
  );
  const people = holders.flatMap((id) => readPerson(proven.get, id) ?? []);
  const isChanged = people.some(
    ({ id, status, decidedHeight }) =>
      (status !== 'active' && (decidedHeight ?? 0) >= sinceHeight) ||
      (readFormerKeys(proven.get, id).at(-1)?.untilHeight ?? -1) >= sinceHeight,
  );
  const homes = people.filter(({ id }) => !equalBytes(id, patient)).map(({ home }) => home);
  if (isChanged || homes.length === 0) return isChanged;
  const { get, height } = await state.read(homes.map(stateKeys.institution), options);
  return homes.some((home) => {
    const untilHeight = readInstitution(get, home)?.untilHeight ?? null;
    return untilHeight !== null && sinceHeight <= untilHeight && untilHeight <= height;
  });
}

/**
 * Who may have lost keys of this generation, and what was granted in it. That is everybody who sealed keys, and everybody
 * with a box whose assignment, cover, guardianship or device ended; `isReader` if he was given the keys again since.
 */
async function changesSince(
  { state }: Connection,
  patient: Uint8Array,
  { lines, nowMs }: { lines: readonly AuditLine[]; nowMs: number },
  options: CallOptions,
): Promise<{ holders: { id: Uint8Array; isReader: boolean }[]; grants: Grant[] }> {
  const gone = distinct(
    lines.flatMap(({ kind, subject }) => (ACCESS_END_KINDS.has(kind) && subject ? [subject] : [])),
  );
  const senders = distinct(lines.flatMap(({ kind, actor }) => (SEALING_KINDS.has(kind) ? [actor] : [])));
  const grants = distinct(
    lines.flatMap(({ kind, grant }) => (KEY_GRANTING_KINDS.has(kind) && grant ? [grant] : [])),
  );
  const holders = senders.map((id) => ({ id, isReader: true }));
  if (gone.length + grants.length === 0) return { holders, grants: [] };
  const { get } = await state.read(
    [
      ...inChargeKeys(patient),
      ...gone.flatMap((id) => readerKeys(patient, id)),
      ...grants.map(stateKeys.grant),
    ],
    options,
  );
  const withBox = gone.filter((id) => readKeyringEntries(get, patient, id).length > 0);
  return {
    holders: [...holders, ...withBox.map((id) => ({ id, isReader: wasGivenKeys(get, patient, id, nowMs) }))],
    grants: grants.flatMap((id) => readGrant(get, id) ?? []),
  };
}

const distinct = (ids: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(ids.map((id) => [toHex(id), id])).values(),
];
