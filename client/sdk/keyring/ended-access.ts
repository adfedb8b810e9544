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
  type TransactionKind,
} from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** Lines that are looked through for one generation. Above that a new one costs less than the look. */
const LINES_MAX = 8 * STATE_KEYS_MAX;
const LINES_FIRST = 32;

/** Ends of somebody who may have had keys; whether he had shows in the boxes that were sealed to him. */
const ACCESS_END_KINDS: ReadonlySet<TransactionKind> = new Set<TransactionKind>([
  'assignment.end',
  'cover.end',
  'guardianship.end',
  'device.revoke',
]);

const SEALING_KINDS: ReadonlySet<TransactionKind> = new Set<TransactionKind>([
  'keyring.start',
  'keyring.update',
]);

/** Lines that give a delegate keys of the generation in which they stand. */
const KEY_GRANTING_KINDS: ReadonlySet<TransactionKind> = new Set<TransactionKind>([
  'grant.create',
  'grant.extend',
]);

/** The newest generation of a patient's keys: when it began, and what her list says since. */
interface Generation {
  readonly sinceHeight: number;
  /** Block time at which it began; 0 for the first. */
  readonly sinceMs: number;
  /** Newest first. */
  readonly lines: readonly AuditLine[];
}

/**
 * Whether somebody holds keys of the newest generation who has no right to what is written from now on: his assignment,
 * cover, guardianship, grant or emergency is over, by whoever's hand or by time, his device was revoked, he is suspended,
 * his institution has left, or his keys were changed because others may have the old ones. All of it is proven state, so
 * everybody in charge comes to the same answer.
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
  if (generation === undefined) return true;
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
  { state }: Connection,
  patient: Uint8Array,
  get: Get,
  options: CallOptions,
): Promise<Generation | undefined> {
  const serial = readKitSerial(get, patient);
  const lines: AuditLine[] = [];
  let sinceHeight = 0;
  let [next, page] = [readAuditCount(get, patient), LINES_FIRST];
  while (next > 0) {
    const from = Math.max(0, next - page);
    const positions = Array.from({ length: next - from }, (_, i) => next - 1 - i);
    const proven = await state.read(
      [stateKeys.kitSince(patient, serial), ...positions.map((i) => stateKeys.audit(patient, i))],
      options,
    );
    sinceHeight = readKitSince(proven.get, patient, serial) ?? 0;
    const read = positions.flatMap((i) => readAudit(proven.get, patient, i) ?? []);
    lines.push(...read.filter(({ height }) => height >= sinceHeight));
    if (read.some(({ height }) => height < sinceHeight)) break;
    if (lines.length > LINES_MAX) return undefined;
    [next, page] = [from, STATE_KEYS_MAX - 1];
  }
  const begin = lines.find(({ kind, height }) => SEALING_KINDS.has(kind) && height === sinceHeight);
  return { sinceHeight, sinceMs: begin?.timeMs ?? 0, lines };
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
