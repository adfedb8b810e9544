/**
 * Maintains the lists in `schema/changes.ts`. They are derived from every transaction's outcome, so no rule
 * has to update them.
 */
import { equalBytes, toHex } from '#crypto';
import { CHANGED_PATIENTS_MAX, RECENT_WRITERS_MAX } from '../bounds.ts';
import type { Overlay } from '../overlay.ts';
import {
  changeBucketOf,
  readCare,
  readChangeBucket,
  readChangesStart,
  readChangeTimes,
  readChartHead,
  readCovers,
  readCustodians,
  readPerson,
  readTreating,
  STATE,
  type Get,
  type RecentChanges,
} from '../schema/index.ts';
import { type Transaction, READINGS } from '../transaction.ts';
import type { Outcome } from './rule.ts';
import { survivorsOf } from '../duplicates.ts';
import { linkEarlierDuplicate } from './care/merge.ts';

/**
 * @param before the state before this transaction, so that somebody whose care it ends also sees the change
 */
export function listChanges(
  state: Overlay,
  before: Get,
  { kind, sender }: Transaction,
  { patient, persons = [], audited = [] }: Outcome,
  timeMs: number,
): void {
  const patients = distinct([...(patient ? [patient] : []), ...audited.map((line) => line.patient)]);
  if (patients.length === 0 || READINGS.has(kind)) return;
  if (STATE.changesStart.read(state.get) === undefined)
    STATE.changesStart.write(state, { timeMs: readChangesStart(state.get) ?? timeMs });
  const isAnchor = kind === 'record.anchor';
  if (patient && (isAnchor || kind === 'record.erase')) {
    const head = readChartHead(state.get, patient);
    STATE.chartHead.write(state, patient, {
      ...(isAnchor ? withChange(head, sender, timeMs, RECENT_WRITERS_MAX) : head),
      count: head.count + 1,
      erasures: head.erasures + Number(!isAnchor),
    });
  }
  // Include named doctors: a proposed assignment, a share or a request concerns a doctor who is not in
  // charge.
  const named = persons.filter((id) => readPerson(state.get, id)?.role === 'doctor');
  for (const one of patients) {
    const earlier = isAnchor ? [] : watchersOf(before, one, timeMs);
    for (const watcher of distinct([...watchersOf(state.get, one, timeMs), ...earlier, ...named]))
      listPatient(state, watcher, one, timeMs);
  }
}

/**
 * Counts a change to a duplicate as a change to the records that it was merged into, so that no cached view of them
 * stays complete. Any transaction about a duplicate of earlier rules, even a reading, links it.
 */
export function listMergeChanges(
  state: Overlay,
  before: Get,
  { kind }: Transaction,
  { patient, audited = [] }: Outcome,
  timeMs: number,
): void {
  for (const one of distinct([...(patient ? [patient] : []), ...audited.map((line) => line.patient)])) {
    const isClosing = kind === 'person.close';
    const isChanged =
      linkEarlierDuplicate(state, one) || isClosing || kind === 'record.anchor' || kind === 'person.erase';
    const survivors = isChanged
      ? [...survivorsOf(state.get, one), ...(isClosing ? survivorsOf(before, one) : [])]
      : [];
    for (const chart of distinct(isClosing && survivors.length > 0 ? [one, ...survivors] : survivors)) {
      const head = readChartHead(state.get, chart);
      STATE.chartHead.write(state, chart, { ...head, count: head.count + 1 });
      for (const watcher of distinct(watchersOf(state.get, chart, timeMs)))
        listPatient(state, watcher, chart, timeMs);
    }
  }
}

const watchersOf = (get: Get, patient: Uint8Array, timeMs: number): Uint8Array[] => [
  ...readCustodians(get, patient),
  ...readCovers(get, patient).flatMap(({ doctor, untilMs }) => (timeMs < untilMs ? [doctor] : [])),
  ...readTreating(get, patient, timeMs).map(({ delegate }) => delegate),
  ...readCare(get, patient).periods.flatMap(({ team, untilMs }) =>
    untilMs === null || timeMs < untilMs ? [team] : [],
  ),
];

function listPatient(state: Overlay, watcher: Uint8Array, patient: Uint8Array, timeMs: number): void {
  const bucket = changeBucketOf(patient);
  const listed = readChangeBucket(state.get, watcher, bucket);
  STATE.changeBucket.write(state, watcher, bucket, withChange(listed, patient, timeMs, CHANGED_PATIENTS_MAX));
  STATE.changeTimes.write(state, watcher, {
    times: readChangeTimes(state.get, watcher).with(bucket, timeMs),
  });
}

function withChange(list: RecentChanges, id: Uint8Array, timeMs: number, max: number): RecentChanges {
  const all = [{ id, timeMs }, ...list.recent.filter((one) => !equalBytes(one.id, id))];
  return { recent: all.slice(0, max), droppedMs: all[max]?.timeMs ?? list.droppedMs };
}

const distinct = (ids: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(ids.map((id) => [toHex(id), id])).values(),
];
