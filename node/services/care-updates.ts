/** Counts the activity for a clinician's patients, using the ledger's change lists. */
import { equalBytes, toHex } from '#crypto';
import {
  findMember,
  peopleWith,
  readChangeBucket,
  readChangeTimes,
  readChartHead,
  readCount,
  readGrant,
  readItem,
  readRunningGrants,
  respondersOf,
  RULES,
  rulesAt,
  standingNotices,
  type Get,
  type Moment,
} from '#consensus/ledger';
import type { CareUpdates } from '../api/index.ts';

/** Maximum teams, and maximum grants, that are read for one response, newest first. */
const LIST_ITEMS_MAX = 256;

/**
 * Returns undefined under rules without change lists. A receptionist gets no updates about the team's
 * patients.
 */
export function readCareUpdates(
  get: Get,
  now: Moment,
  person: Uint8Array,
  sinceMs: number,
): CareUpdates | undefined {
  if (rulesAt(get, now.height + 1) < RULES.changeLists) return undefined;
  const teams = newestItems(get, 'teams-of', person).filter((team) => findMember(get, team, person));
  const changed = [
    ...[person, ...teams].flatMap((watcher) => changedPatients(get, watcher, sinceMs)),
    // A delegate's change list has the share itself, but not the records that are written under it.
    ...sharedPatients(get, person, now.timeMs).filter((patient) =>
      readChartHead(get, patient).recent.some(({ timeMs }) => timeMs >= sinceMs),
    ),
  ];
  const patients = [...new Map(changed.map((id) => [toHex(id), id])).values()];
  const isUrgent = (patient: Uint8Array): boolean =>
    standingNotices(get, patient).open.some(({ timeMs }) => timeMs >= sinceMs) &&
    [...peopleWith(get, patient, 'acknowledge', now), ...respondersOf(get, patient, now)].some((id) =>
      equalBytes(id, person),
    );
  return { patients: patients.length, hasUrgent: patients.some(isUrgent) };
}

export function newestItems(get: Get, list: 'teams-of' | 'grants-to', owner: Uint8Array): Uint8Array[] {
  const count = readCount(get, list, owner);
  const length = Math.min(count, LIST_ITEMS_MAX);
  return Array.from({ length }, (_, i) => readItem(get, list, owner, count - 1 - i) ?? []).flat();
}

const changedPatients = (get: Get, watcher: Uint8Array, sinceMs: number): Uint8Array[] =>
  readChangeTimes(get, watcher)
    .flatMap((timeMs, bucket) => (timeMs >= sinceMs ? readChangeBucket(get, watcher, bucket).recent : []))
    .flatMap(({ id, timeMs }) => (timeMs >= sinceMs ? [id] : []));

const sharedPatients = (get: Get, delegate: Uint8Array, timeMs: number): Uint8Array[] =>
  newestItems(get, 'grants-to', delegate).flatMap((id) => {
    const patient = readGrant(get, id)?.patient;
    const running = patient === undefined ? [] : readRunningGrants(get, patient, timeMs);
    return patient && running.some(({ grant }) => equalBytes(grant, id)) ? [patient] : [];
  });
