/** Finds unusual numbers of emergencies for auditors. Nothing here limits an emergency. */
import { toHex } from '#crypto';
import {
  CONSORTIUM,
  listCountKey,
  listItemKey,
  readCount,
  readItem,
  STATE,
  type Emergency,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import { readCountedList } from '../ledger/counted-list.ts';
import type { CallOptions } from '../transport/call-options.ts';

const DAY_MS = 86_400_000;
/** A number within 24 hours is unusual from `UNUSUAL_BASE + UNUSUAL_FACTOR * usual` on. */
const UNUSUAL_BASE = 5;
const UNUSUAL_FACTOR = 3;
/** The days before those 24 hours from which the usual number is taken. */
const BASELINE_DAYS_MAX = 28;
/** A shorter history counts as this long, so that a few emergencies yesterday do not make a dozen usual today. */
const BASELINE_DAYS_MIN = 7;
const REPORTED_DAYS = 30;
const PAGE_SIZE = 256;
/** Requests of one institution that are read. */
const REQUESTS_MAX = 20_000;

/** A run of emergencies during which some 24 hours had an unusual number. */
export interface UnusualEmergencies {
  readonly institution: Uint8Array;
  /** Null if the finding is about the institution as a whole. */
  readonly doctor: Uint8Array | null;
  /** Their ids, oldest first. */
  readonly emergencies: readonly Uint8Array[];
  readonly fromMs: number;
  readonly untilMs: number;
  /** The usual number in a day, when the run began. */
  readonly usual: number;
}

export interface UnusualEmergencyReport {
  /** Newest first. */
  readonly findings: readonly UnusualEmergencies[];
  /** Institutions with so many requests that the oldest were not read. */
  readonly incomplete: readonly Uint8Array[];
}

type Opened = Pick<Emergency, 'id' | 'doctor' | 'timeMs'>;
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
    // One doctor's burst in a quiet institution must not become the measure for the next.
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

/** Joins the unusual 24 hours that overlap. */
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

/** Those after `afterMs`, up to and including `untilMs`. */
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

/** An institution's countersigned emergencies, oldest first. Other requests open nothing, and must not raise the average. */
async function readOpened({ state }: Connection, institution: Uint8Array, options: CallOptions) {
  const { get, header } = await state.read([listCountKey('emergencies-at', institution)], options);
  const nowMs = header?.time ?? 0;
  const sinceMs = nowMs - (REPORTED_DAYS + BASELINE_DAYS_MAX + 1) * DAY_MS;
  let unread = readCount(get, 'emergencies-at', institution);
  let requests: Emergency[] = [];
  const isComplete = (): boolean => unread === 0 || (requests[0]?.timeMs ?? Infinity) < sinceMs;
  while (!isComplete() && requests.length < REQUESTS_MAX) {
    const first = Math.max(0, unread - PAGE_SIZE);
    const positions = Array.from({ length: unread - first }, (_, i) => first + i);
    const items = await state.read(
      positions.map((position) => listItemKey('emergencies-at', institution, position)),
      options,
    );
    const ids = positions.flatMap(
      (position) => readItem(items.get, 'emergencies-at', institution, position) ?? [],
    );
    requests = [...(await state.entries(STATE.emergency, ids, options)), ...requests];
    unread = first;
  }
  const opened = requests.filter(({ countersignedBy }) => countersignedBy !== null);
  return { opened, nowMs, isComplete: isComplete() };
}
