/** The proven check: compares a person's state entries with the last check. If none changed, it takes one request. */
import { equalBytes, toHex } from '#crypto';
import { readAudit, readAuditCount, READINGS, stateKeys, type AuditLine } from '#consensus/ledger';
import { isOutsideScope } from '#node/api';
import type { PhrClient } from '../phr-client.ts';
import { uniqueIds } from '../../network/collections.ts';
import { listsChanges, type ChangeCursor } from '../../network/ledger/changes.ts';
import type { ProvenValues } from '../../network/ledger/proven-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ClientEvent } from './events.ts';
import { readScope, type Scope } from './scope.ts';

/** Maximum new audit lines that are read for one patient. More than this count as a change. */
const AUDIT_LINES_MAX = 32;

export interface Check {
  readonly term: number;
  readonly scope: Scope;
  readonly proven: ProvenValues;
  readonly cursor: ChangeCursor | undefined;
  readonly events: readonly ClientEvent[];
}

interface CheckInit {
  readonly last: Check | undefined;
  /** The charts that are on screen. */
  readonly watched: readonly Uint8Array[];
}

/** A check has no side effects, so the changes of one that fails are found by the next. */
export async function runCheck(client: PhrClient, init: CheckInit, options: CallOptions): Promise<Check> {
  const { last } = init;
  const once = { ...options, known: new Map() };
  const isAccountChanged = last !== undefined && (await hasAccountChanged(client, last, init.watched, once));
  const found = last && !isAccountChanged ? last.scope : await readScope(client, last?.scope, once);
  const timeMs = (await client.read([stateKeys.person(client.keys.id)], once)).header?.time ?? 0;
  const scope = { ...found, shares: found.shares.filter(({ expiresAtMs }) => timeMs < expiresAtMs) };
  const watched = readable(scope, init.watched);
  const proven = await client.read(keysOf(scope, watched), once);
  const term = client.vault.term ?? 0;
  // A restart of the network undoes blocks, so nothing can be compared across it.
  if (last && last.term !== term) return await runCheck(client, { ...init, last: undefined }, options);

  const { patients: listed, cursor } = await listedPatients(client, last, { scope, proven }, options);
  if (last === undefined)
    return { term, scope, proven, cursor, events: [{ kind: 'patients', patients: undefined, timeMs }] };

  const compare = async (patient: Uint8Array) => {
    const lines = await newAuditLines(client, patient, [last.proven, proven], options);
    const isNew = !last.proven.values.has(toHex(stateKeys.chartHead(patient)));
    const isChanged =
      (isNew && includes(scope.family, patient)) ||
      chartKeys(scope, watched, patient).some(differs(last.proven, proven)) ||
      !lines?.every(({ kind }) => kind !== 'unknown' && READINGS.has(kind));
    return { patient, lines: lines ?? [], isChanged, isRead: isNew || lines?.length !== 0 };
  };
  const charts = await Promise.all(chartsOf(scope, watched).map(compare));
  const expired = last.scope.shares.filter(({ expiresAtMs }) => timeMs >= expiresAtMs);
  const changed = [...charts.filter(({ isChanged }) => isChanged), ...expired].map(({ patient }) => patient);
  const patients = listed && uniqueIds([...listed, ...changed]);
  const read = charts.flatMap(({ patient, isChanged, isRead }) => (isRead && !isChanged ? [patient] : []));

  const events: ClientEvent[] = [];
  if (patients?.length !== 0) events.push({ kind: 'patients', patients, timeMs });
  if (isAccountChanged) events.push({ kind: 'account' });
  if (read.length > 0) events.push({ kind: 'audit', patients: read });
  const revoked = charts.flatMap(({ lines }) =>
    lines.flatMap(({ kind, grant }) => (kind === 'grant.revoke' && grant ? [grant] : [])),
  );
  const shares = scope.shares.filter(({ id }) => !includes(revoked, id));
  return { term, scope: { ...scope, shares }, proven, cursor, events };
}

/** Proves the last check's entries again. After a suspension, the node refuses most of them. */
async function hasAccountChanged(
  client: PhrClient,
  { scope, proven }: Check,
  watched: readonly Uint8Array[],
  options: CallOptions,
): Promise<boolean> {
  try {
    const now = await client.read(keysOf(scope, readable(scope, watched)), options);
    return scope.accountKeys.some(differs(proven, now));
  } catch (error) {
    if (isOutsideScope(error)) return true;
    throw error;
  }
}

/** An account that is not active can open no chart. */
const readable = ({ person }: Scope, watched: readonly Uint8Array[]): readonly Uint8Array[] =>
  person?.status === 'active' ? watched : [];

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

/** An entry that was not proven before does not count as different. */
const differs =
  (before: ProvenValues, now: ProvenValues) =>
  (key: Uint8Array): boolean =>
    before.values.has(toHex(key)) &&
    !equalBytes(before.get(key) ?? new Uint8Array(), now.get(key) ?? new Uint8Array());

/** The charts that are compared one by one. */
const chartsOf = ({ family, shares }: Scope, watched: readonly Uint8Array[]): Uint8Array[] =>
  uniqueIds([...watched, ...family, ...shares.map(({ patient }) => patient).toReversed()]);

/** The entries of a chart that can change without an audit line. Suspending its issuer pauses a share. */
function chartKeys(
  { family, shares }: Scope,
  watched: readonly Uint8Array[],
  patient: Uint8Array,
): Uint8Array[] {
  const onScreen = includes(watched, patient) ? shares.filter((one) => equalBytes(one.patient, patient)) : [];
  return [
    stateKeys.chartHead(patient),
    ...(includes(family, patient) ? [stateKeys.notices(patient)] : []),
    ...onScreen.map(({ issuer }) => stateKeys.person(issuer)),
  ];
}

const keysOf = (scope: Scope, watched: readonly Uint8Array[]): Uint8Array[] => [
  ...scope.watchers.map(stateKeys.changeTimes),
  ...scope.accountKeys,
  // Reading this key makes the patient's devices send their readings without delay.
  ...watched.map(stateKeys.look),
  ...chartsOf(scope, watched).flatMap((one) => [
    stateKeys.auditCount(one),
    ...chartKeys(scope, watched, one),
  ]),
];

/** The patients that the change lists name; undefined if any patient may have changed. */
async function listedPatients(
  client: PhrClient,
  last: Check | undefined,
  now: Pick<Check, 'scope' | 'proven'>,
  options: CallOptions,
): Promise<{ patients: readonly Uint8Array[] | undefined; cursor: ChangeCursor | undefined }> {
  const { watchers } = now.scope;
  if (!listsChanges(now.proven)) {
    const [before, after] = [last?.proven.header?.stateRoot, now.proven.header?.stateRoot];
    return { patients: before && after && equalBytes(before, after) ? [] : undefined, cursor: undefined };
  }
  const isComparable = last !== undefined && listsChanges(last.proven) && rightsOf(last) === rightsOf(now);
  if (isComparable && !watchers.map(stateKeys.changeTimes).some(differs(last.proven, now.proven)))
    return { patients: [], cursor: last.cursor };
  if (watchers.length === 0) return { patients: undefined, cursor: undefined };
  return await client.changes.patients({ watchers, since: isComparable ? last.cursor : undefined }, options);
}

/** Differs when the person's status, teams or jobs do, which concerns all her patients but is on no change list. */
const rightsOf = ({ scope: { person, watchers }, proven }: Pick<Check, 'scope' | 'proven'>): string =>
  [person?.status, ...watchers.map((id) => [id, proven.values.get(toHex(stateKeys.teamStaff(id)))])].join();

/** Undefined if there are too many. */
async function newAuditLines(
  client: PhrClient,
  patient: Uint8Array,
  [before, now]: readonly [ProvenValues, ProvenValues],
  options: CallOptions,
): Promise<AuditLine[] | undefined> {
  if (!differs(before, now)(stateKeys.auditCount(patient))) return [];
  const from = readAuditCount(before.get, patient);
  const length = readAuditCount(now.get, patient) - from;
  if (length < 0 || length > AUDIT_LINES_MAX) return undefined;
  const positions = Array.from({ length }, (_, i) => from + i);
  const { get } = await client.read(
    positions.map((i) => stateKeys.audit(patient, i)),
    options,
  );
  return positions.flatMap((i) => readAudit(get, patient, i) ?? []);
}
