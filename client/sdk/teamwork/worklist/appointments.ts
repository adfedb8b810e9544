/** Finds a chart's appointments for the worklist. Only a chart's first scan needs its whole log for them. */
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { monthAt, objectsOf, PERIOD_ALL, textOf, upcomingAppointments, type Phrase } from '#client/clinical';
import { ClientError } from '#node/api';
import { findListed, mayBeUpcoming } from '../../reading/checkpoint/lists.ts';
import { openingGaps } from '../../reading/entries/gaps.ts';
import {
  buildDisplayContext,
  isMalformed,
  isReplaced,
  parseRecordResource,
} from '../../records/store/versions.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

export interface ListedAppointment {
  what: Phrase;
  aside?: Phrase;
  start: string;
}

interface ChartAccess {
  readonly client: TeamworkClient;
  readonly patient: Uint8Array;
  readonly options: CallOptions;
}

export interface FoundAppointments {
  readonly appointments: ListedAppointment[];
  /** When a later month with an appointment comes into range. */
  readonly nextMs: number;
  /** When the earliest upcoming appointment was booked, as far as the search reached. */
  readonly bookedMs: number;
  readonly isWhole: boolean;
  readonly hasCopies: boolean;
  /** Whether it is certain that the records so far have nothing to list before `nextMs`. */
  readonly isClear: boolean;
}

const NOTHING: FoundAppointments = {
  appointments: [],
  nextMs: Infinity,
  bookedMs: Infinity,
  isWhole: true,
  hasCopies: false,
  isClear: true,
};

const WANTED = { categories: ['encounter'], keywords: 'type:Appointment', isByPeople: true };

const monthsInRange = (nowMs: number): string[] => [
  ...new Set([nowMs - DAY_MS, nowMs + 2 * DAY_MS].map((timeMs) => monthAt(timeMs))),
];

/** When the next of these months comes into range. */
const nextInRangeMs = (months: readonly string[], nowMs: number): number =>
  Math.min(
    ...months.map((month) => Date.parse(`${month}-01T00:00Z`) - 2 * DAY_MS).filter((ms) => ms > nowMs),
  );

export const isPast = ({ start }: ListedAppointment, nowMs: number): boolean =>
  Date.parse(start) < nowMs - 2 * DAY_MS;

/**
 * Finds all of a chart's appointments, however long ago they were booked.
 * @param sinceMs the start of the records that no scan has covered
 * @param clearUntilMs the earlier records have nothing to list before this time
 */
export async function findAllAppointments(
  access: ChartAccess,
  { sinceMs, clearUntilMs = 0, isLong }: { sinceMs: number; clearUntilMs?: number; isLong: boolean },
  nowMs: number,
): Promise<FoundAppointments> {
  const { client, patient, options } = access;
  if (sinceMs === 0) return await findAppointmentsSince(access, 0, nowMs);
  if (nowMs < clearUntilMs) {
    const { hits, complete } = await client.records.search({ ...WANTED, patient, sinceMs }, options);
    if (complete && hits.length === 0) return { ...NOTHING, nextMs: clearUntilMs };
  }
  if (!isLong) return await findAppointmentsSince(access, 0, nowMs);
  // A checkpoint names only one of a record's months, so only the contents tell which appointments are near.
  const { hits, complete } = await findListed(client.chart({ patient }).records, 'appointments', options);
  const coming = hits.filter((hit) => !isReplaced(hit) && mayBeUpcoming(hit, nowMs));
  const found = await openAppointments(access, coming, nowMs);
  return { ...found, isClear: found.isClear && complete };
}

/** Finds the appointments that were booked since `sinceMs`, opening them only if one is in the current months. */
export async function findAppointmentsSince(
  access: ChartAccess,
  sinceMs: number,
  nowMs: number,
): Promise<FoundAppointments> {
  const { client, patient, options } = access;
  const [months, wanted] = [monthsInRange(nowMs), { ...WANTED, patient, sinceMs }];
  const { hits, complete } = await client.records.search(wanted, options);
  const coming = hits.filter((hit) => !isReplaced(hit) && hit.compartment.period >= monthAt(nowMs - DAY_MS));
  const periods = coming.map(({ compartment }) => compartment.period);
  // A moved appointment is also filed under its former month, and its hit names the later of the two.
  // One with only a requested time may be filed under no month.
  const near =
    periods.includes(PERIOD_ALL) || periods.every((period) => months.includes(period))
      ? coming
      : (await client.records.search({ ...wanted, months }, options)).hits.filter((hit) => !isReplaced(hit));
  // Any later appointment may be the version that postpones one of these.
  const found = await openAppointments(access, near.length === 0 ? [] : coming, nowMs);
  return {
    ...found,
    nextMs: Math.min(found.nextMs, nextInRangeMs(periods, nowMs)),
    bookedMs: Math.min(...coming.map(({ timeMs }) => timeMs)),
    isClear: found.isClear && complete && sinceMs === 0 && (coming.length === 0 || near.length > 0),
  };
}

/** Finds the upcoming appointments of every month. */
export async function findUpcomingAppointments(
  access: ChartAccess,
  nowMs: number,
): Promise<FoundAppointments> {
  const { client, patient, options } = access;
  const { hits } = await client.records.search({ ...WANTED, patient }, options);
  const coming = hits.filter((hit) => !isReplaced(hit) && mayBeUpcoming(hit, nowMs));
  const { booked, isWhole } = await readBooked(access, coming, nowMs);
  return {
    ...NOTHING,
    appointments: booked.map(({ merges: _merges, ...one }) => one),
    isWhole,
    isClear: false,
  };
}

async function openAppointments(
  access: ChartAccess,
  hits: readonly Hit[],
  nowMs: number,
): Promise<FoundAppointments> {
  const { booked, isWhole } = await readBooked(access, hits, nowMs);
  const monthOf = ({ start }: Booked): string => start.slice(0, 7);
  const near = booked.filter(
    (one) => !isPast(one, nowMs) && monthsInRange(nowMs).some((month) => monthOf(one) <= month),
  );
  return {
    ...NOTHING,
    appointments: near.map(({ merges: _merges, ...one }) => one),
    nextMs: nextInRangeMs(booked.map(monthOf), nowMs),
    isWhole,
    hasCopies: near.some(({ merges }) => merges),
    isClear: isWhole && near.length === 0,
  };
}

type Booked = ListedAppointment & Pick<OpenedRecord, 'merges'>;

/** Uses the device's cache, unless a record is unavailable or unreadable, or a merge was undone since. */
async function readBooked(
  { client, patient, options }: ChartAccess,
  hits: readonly Hit[],
  nowMs: number,
): Promise<{ booked: Booked[]; isWhole: boolean }> {
  const { records } = client;
  const damaged: Hit[] = [];
  const read = (opened: readonly OpenedRecord[]): Promise<Uint8Array> => {
    const isRead = damaged.length === 0 && !opened.some(isMalformed);
    return Promise.resolve(utf8(JSON.stringify(isRead ? bookedIn(opened, nowMs) : null)));
  };
  try {
    const digest = await records.digest(hits, read, {
      ...skippingUnreadable(options, damaged),
      slot: `appointments 2/${toHex(patient)}`,
    });
    const booked = JSON.parse(new TextDecoder().decode(digest)) as Booked[] | null;
    const merges = new Set(booked?.flatMap((one) => one.merges ?? []));
    if (booked && !(await records.hasMergeChanged(merges, options))) return { booked, isWhole: true };
  } catch (error) {
    if (!(error instanceof ClientError) || error.api?.code !== 'block-unavailable') throw error;
  }
  // An audit line makes an incomplete scan due again, so this reading writes at most one an hour.
  const { records: opened, ...lacking } = await client.chart({ patient }).records.openAvailable(hits, {
    ...options,
    reports: 'on-disclosure',
  });
  await records.reopened(
    opened.map(({ hit }) => hit),
    options,
  );
  return { booked: bookedIn(opened, nowMs), isWhole: openingGaps(lacking).length === 0 };
}

function bookedIn(records: readonly OpenedRecord[], nowMs: number): Booked[] {
  const mergesOf = new Map(records.map((record) => [parseRecordResource(record), record.merges]));
  return upcomingAppointments({ ...buildDisplayContext(records, undefined), nowMs: nowMs - DAY_MS })
    .filter(({ isOff }) => !isOff)
    .flatMap(({ resource, what, aside, start }) => {
      const merges = mergesOf.get(resource);
      // This result is cached, so it needs the requested times that follow the next one.
      const later = (resource['start'] === undefined ? objectsOf(resource['requestedPeriod']) : [])
        .flatMap((period) => textOf(period['start']) ?? [])
        .filter((time) => Date.parse(time) > Date.parse(start));
      return [start, ...later].map((time) => ({ what, aside, start: time, ...(merges && { merges }) }));
    });
}
