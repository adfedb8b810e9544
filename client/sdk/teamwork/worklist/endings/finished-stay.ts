/**
 * Recognises a discharge that is only in the chart. An HL7 discharge leaves the care open for late results, so that it expires
 * long after the stay, and listing it would flood a ward.
 */
import { DAY_MS } from '#base';
import { equalBytes, fromHex } from '#crypto';
import {
  CARE_LIFETIME_MS_MAX,
  readChartHead,
  readCount,
  readItem,
  readJob,
  readLane,
  readPerson,
  readRecord,
  readTeam,
  readWriters,
  type Get,
} from '#consensus/ledger';
import { at, textOf } from '#client/clinical';
import { followState } from '../../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import { tryParseResource } from '../../../records/store/resource-record.ts';
import { isReplaced } from '../../../records/store/versions.ts';
import type { TeamworkClient } from '../../teamwork-client.ts';
import type { LimitedCare } from './lapsed-care.ts';
import { skippingUnreadable } from '../../../records/store/open-record.ts';

/** Whatever a team writes in this first part of its care belongs to the stay, such as a late discharge letter. */
const FIRST_WEEKS_MS = 42 * DAY_MS;
/** How far the paperwork of an admission or a discharge may lie from the event. */
const PAPERWORK_MS = 3 * DAY_MS;
/** How long after a discharge an interface's writes count as late results. */
const LATE_RESULTS_MS = 14 * DAY_MS;
/** An emergency visit and the stay after it. A patient with more visits keeps returning, as for dialysis. */
const STAY_VISITS_MAX = 2;
const STAY_CLASSES: readonly unknown[] = ['IMP', 'ACUTE', 'NONAC', 'EMER', 'OBSENC', 'SS'];
const ENDED_STATUSES: readonly unknown[] = ['finished', 'cancelled'];

/** A team member's newest write. */
export interface TeamWrite {
  readonly id: Uint8Array;
  readonly timeMs: number;
}

const startOf = ({ sinceMs, untilMs }: LimitedCare): number =>
  Math.max(sinceMs, untilMs - CARE_LIFETIME_MS_MAX);

export function readTeamWrites(get: Get, care: LimitedCare): TeamWrite[] {
  const patient = fromHex(care.patient);
  const members = readTeam(get, fromHex(care.team))?.members ?? [];
  const isMember = (id: Uint8Array): boolean => members.some(({ person }) => equalBytes(person, id));
  const { recent, droppedMs } = readChartHead(get, patient);
  if (members.length === 0) return [];
  // The head names only the newest writers, and nobody before rules version 5.
  const writes =
    recent.length > 0 && droppedMs < startOf(care)
      ? recent.filter(({ id }) => isMember(id))
      : readWriters(get, patient)
          .filter(isMember)
          .map((id) => {
            const last = readLane(get, patient, id)?.lastRecord;
            return { id, timeMs: (last && readRecord(get, last)?.timeMs) ?? 0 };
          });
  return writes.filter(({ timeMs }) => timeMs >= startOf(care));
}

export function hasConnectedDevice(get: Get, patient: Uint8Array): boolean {
  return Array.from({ length: readCount(get, 'devices-of', patient) }, (_, i) => {
    const device = readItem(get, 'devices-of', patient, i);
    return device && readPerson(get, device)?.status;
  }).includes('active');
}

/** Whether the team gets a device's alerts, which it does even after a stay. */
export const isMonitoring = (get: Get, care: LimitedCare): boolean =>
  care.scope === 'full' && hasConnectedDevice(get, fromHex(care.patient));

export const lastWriteMs = (writes: readonly TeamWrite[]): number =>
  Math.max(0, ...writes.map(({ timeMs }) => timeMs));

/**
 * Whether the team's only visits are a stay that is over, and only paperwork and late results have followed. In any doubt
 * the answer is no, so that the warning is shown.
 */
export async function hasLeftAfterStay(
  client: TeamworkClient,
  care: LimitedCare,
  writes: readonly TeamWrite[],
  options: CallOptions,
): Promise<boolean> {
  // A referral that has been renewed outlasts any stay.
  const isRenewed = care.ground === 'referral' && startOf(care) > care.sinceMs + PAPERWORK_MS;
  if (care.scope !== 'full' || writes.length === 0 || isRenewed) return false;
  const [patient, team, sinceMs] = [fromHex(care.patient), fromHex(care.team), startOf(care)];
  const found = await client.records.search(
    {
      patient,
      sinceMs: care.sinceMs,
      categories: ['encounter'],
      keywords: 'type:Encounter',
      isByPeople: true,
    },
    options,
  );
  const hits = found.hits.filter(
    (hit) => !isReplaced(hit) && writes.some(({ id }) => equalBytes(id, hit.writer)),
  );
  if (!found.complete || hits.length === 0 || hits.length > STAY_VISITS_MAX) return false;
  const opened = await client.records.openAll(hits, skippingUnreadable(options));
  if (opened.length < hits.length) return false;
  const visits = opened.map((record) => {
    const visit = tryParseResource(record);
    const timeOf = (name: string): number => Date.parse(textOf(at(visit, 'period', name)) ?? '');
    return {
      writer: record.hit.writer,
      isOver:
        STAY_CLASSES.includes(at(visit, 'class', 'code')) && ENDED_STATUSES.includes(at(visit, 'status')),
      beganLater: !(timeOf('start') <= sinceMs + PAPERWORK_MS),
      endMs: timeOf('end') || timeOf('start') || 0,
    };
  });
  const leftMs = Math.max(...visits.map(({ endMs }) => endMs));
  if (leftMs < sinceMs - PAPERWORK_MS || !visits.every(({ isOver }) => isOver)) return false;
  const later = writes.filter(
    ({ timeMs }) =>
      timeMs > Math.max(leftMs + PAPERWORK_MS, sinceMs + FIRST_WEEKS_MS) &&
      !hits.some((hit) => hit.timeMs === timeMs),
  );
  if (later.some(({ timeMs }) => timeMs > leftMs + LATE_RESULTS_MS)) return false;
  return await followState(
    client,
    (get) =>
      later.every(({ id }) => readJob(get, team, id) === 'program') &&
      // A stay that began after this team's care may have been elsewhere, unless the team's own interface reports it.
      visits.some(
        ({ writer, beganLater }) =>
          !beganLater ||
          (readJob(get, team, writer) === 'program' && readCount(get, 'teams-of', writer) <= 1),
      ),
    options,
  );
}
