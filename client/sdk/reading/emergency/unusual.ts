/** Finds unusual numbers of emergencies for auditors. Nothing here limits an emergency. */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import {
  CONSORTIUM,
  emergencyPhase,
  listCountKey,
  listItemKey,
  readCount,
  readItem,
  STATE,
  type Emergency,
} from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** A count within 24 hours is unusual if it is at least `UNUSUAL_BASE + UNUSUAL_FACTOR * usual`. */
const UNUSUAL_BASE = 5;
const UNUSUAL_FACTOR = 3;
/** The number of days before those 24 hours that form the baseline. */
const BASELINE_DAYS_MAX = 28;
/**
 * A shorter history is treated as this long, so that a few emergencies yesterday do not inflate the baseline.
 */
const BASELINE_DAYS_MIN = 7;
const REPORTED_DAYS = 30;
/** Sampling interval, in requests, for finding where the period begins. */
const SAMPLE_STEP = 256;
/** Maximum number of requests that are read per institution. */
const REQUESTS_MAX = 20_000;

/** A series of emergencies in which some 24-hour window had an unusual count. */
export interface UnusualEmergencies {
  readonly institution: Uint8Array;
  /** Null if the finding is about the institution as a whole. */
  readonly doctor: Uint8Array | null;
  /** The ids of the emergencies, oldest first. */
  readonly emergencies: readonly Uint8Array[];
  readonly fromMs: number;
  readonly untilMs: number;
  /** The usual daily count when the series began. */
  readonly usual: number;
}

export interface UnusualEmergencyReport {
  /** Newest first. */
  readonly findings: readonly UnusualEmergencies[];
  /** Institutions with so many requests that the oldest were not read. */
  readonly incomplete: readonly Uint8Array[];
}

type Opened = Pick<Emergency, 'id' | 'doctor' | 'timeMs'>;
type ListedRequest = Opened & { readonly position: number; readonly isOpened: boolean };
type Finding = Omit<UnusualEmergencies, 'institution'>;

export async function unusualEmergencies(
  connection: Connection,
  options: CallOptions,
): Promise<UnusualEmergencyReport> {
  const findings: UnusualEmergencies[] = [];
  const incomplete: Uint8Array[] = [];
  for (const institution of await readCountedList(connection, 'institutions', CONSORTIUM, options)) {
    const { opened, nowMs, isComplete } = await readOpened(connection, institution, options);
    findings.push(...findUnusual(opened, nowMs).map((one) => ({ ...one, institution })));
    if (!isComplete) incomplete.push(institution);
  }
  return { findings: findings.toSorted((a, b) => b.untilMs - a.untilMs), incomplete };
}

/**
 * Applies the rule to one institution's emergencies, oldest first. For the institution, the usual number is its daily
 * average. For a doctor it is the average of its doctors on the days when they had any, because doctors work shifts and
 * new ones have no history.
 */
export function findUnusual(opened: readonly Opened[], nowMs: number): Finding[] {
  const firstMs = opened[0]?.timeMs ?? 0;
  const baselineOf = (timeMs: number): Opened[] =>
    between(opened, timeMs - (BASELINE_DAYS_MAX + 1) * DAY_MS, timeMs - DAY_MS);
  const perDay = (timeMs: number): number => {
    const days = (timeMs - firstMs) / DAY_MS - 1;
    return baselineOf(timeMs).length / Math.min(BASELINE_DAYS_MAX, Math.max(BASELINE_DAYS_MIN, days));
  };
  const perDoctor = (timeMs: number): number => {
    const baseline = baselineOf(timeMs);
    const shifts = new Set(baseline.map((one) => `${toHex(one.doctor)}/${Math.floor(one.timeMs / DAY_MS)}`));
    // One doctor's burst in a quiet institution must not become the baseline for the next.
    return Math.min(perDay(timeMs), baseline.length / Math.max(1, shifts.size));
  };
  const sinceMs = nowMs - REPORTED_DAYS * DAY_MS;
  const byDoctor = [...Map.groupBy(opened, ({ doctor }) => toHex(doctor)).values()];
  return [
    ...runsOf(opened, sinceMs, perDay).map((run) => ({ ...run, doctor: null })),
    ...byDoctor.flatMap((own) =>
      runsOf(own, sinceMs, perDoctor).map((run) => ({ ...run, doctor: own[0]?.doctor ?? null })),
    ),
  ];
}

/** Merges overlapping 24-hour windows that have unusual counts. */
function runsOf(
  opened: readonly Opened[],
  sinceMs: number,
  usualAt: (timeMs: number) => number,
): Omit<Finding, 'doctor'>[] {
  const runs: { fromMs: number; untilMs: number; usual: number }[] = [];
  for (const { timeMs } of between(opened, sinceMs, Infinity)) {
    const day = between(opened, timeMs - DAY_MS, timeMs);
    if (day.length < UNUSUAL_BASE) continue;
    const usual = usualAt(timeMs);
    if (day.length < UNUSUAL_BASE + UNUSUAL_FACTOR * usual) continue;
    const [fromMs, last] = [day[0]?.timeMs ?? timeMs, runs.at(-1)];
    if (last && fromMs <= last.untilMs) last.untilMs = timeMs;
    else runs.push({ fromMs, untilMs: timeMs, usual });
  }
  return runs.map((run) => ({
    ...run,
    emergencies: between(opened, run.fromMs - 1, run.untilMs).map(({ id }) => id),
  }));
}

/** The emergencies after `afterMs`, up to and including `untilMs`. */
function between(opened: readonly Opened[], afterMs: number, untilMs: number): Opened[] {
  const countUpTo = (timeMs: number): number => {
    let [low, high] = [0, opened.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((opened[middle]?.timeMs ?? Infinity) <= timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return opened.slice(countUpTo(afterMs), countUpTo(untilMs));
}

/**
 * Reads an institution's countersigned emergencies, oldest first. Requests that were never countersigned give
 * no access, and must not raise the average.
 */
async function readOpened(connection: Connection, institution: Uint8Array, options: CallOptions) {
  const { get, header } = await connection.state.read([listCountKey('emergencies-at', institution)], options);
  const nowMs = header?.time ?? 0;
  const sinceMs = nowMs - (REPORTED_DAYS + BASELINE_DAYS_MAX + 1) * DAY_MS;
  const count = readCount(get, 'emergencies-at', institution);
  const oldest = Math.max(0, count - REQUESTS_MAX);
  const read = (positions: readonly number[]): Promise<ListedRequest[]> =>
    readRequests(connection, { institution, positions, nowMs }, options);
  // Sample the list to find where the period begins. Then fetch the rest in one read, so that the proofs
  // share as many hashes as possible.
  const samples = await read(range(oldest, count).filter((at) => at > 0 && at % SAMPLE_STEP === 0));
  const before = samples.findLast(({ timeMs }) => timeMs < sinceMs);
  const requests = await read(range(before?.position ?? oldest, count));
  const isComplete = oldest === 0 || (requests[0]?.timeMs ?? Infinity) < sinceMs;
  return { opened: requests.filter(({ isOpened }) => isOpened), nowMs, isComplete };
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/**
 * Cache of requests that can no longer be countersigned and so cannot change, by term and institution, and
 * then by position.
 */
const settledRequests = new WeakMap<Connection, Map<string, Map<number, ListedRequest>>>();

async function readRequests(
  connection: Connection,
  { institution, positions, nowMs }: { institution: Uint8Array; positions: readonly number[]; nowMs: number },
  options: CallOptions,
): Promise<ListedRequest[]> {
  const name = `${connection.state.term}/${toHex(institution)}`;
  const lists = settledRequests.get(connection) ?? new Map<string, Map<number, ListedRequest>>();
  const settled = lists.get(name) ?? new Map<number, ListedRequest>();
  settledRequests.set(connection, lists.set(name, settled));
  const unread = positions.filter((position) => !settled.has(position));
  if (unread.length === 0) return positions.flatMap((position) => settled.get(position) ?? []);
  const { get } = await connection.state.read(
    unread.map((position) => listItemKey('emergencies-at', institution, position)),
    options,
  );
  const ids = new Map(unread.map((at) => [at, readItem(get, 'emergencies-at', institution, at)]));
  const entries = await connection.state.entries(
    STATE.emergency,
    [...ids.values()].flatMap((id) => id ?? []),
    options,
  );
  const byId = new Map(entries.map((one) => [toHex(one.id), one]));
  return positions.flatMap((position) => {
    const listed = ids.get(position);
    const found = listed && byId.get(toHex(listed));
    if (found === undefined) return settled.get(position) ?? [];
    const { id, doctor, timeMs, countersignedBy } = found;
    const request = { id, doctor, timeMs, position, isOpened: countersignedBy !== null };
    if (emergencyPhase(found, nowMs) !== 'waiting' && settled.size < REQUESTS_MAX)
      settled.set(position, request);
    return request;
  });
}
