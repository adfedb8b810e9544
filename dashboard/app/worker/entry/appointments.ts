import { findListed, mayBeUpcoming, parseRecordResource } from '#client/sdk';
import { upcomingAppointments, type UpcomingAppointment } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { requireWriteAccess } from '../record/resolve-access.ts';
import { chartOf, readingContext } from '../record/chart-access.ts';
import { toHex } from '#crypto';
import { loadDisplayContext } from '../record/display-context.ts';

export interface AppointmentView extends Omit<UpcomingAppointment, 'resource'> {
  /** The record's hex id. */
  id: string;
}

/** An appointment of the coming months that the node cannot fetch now, or that cannot be read. */
export interface UnavailableAppointment {
  id: string;
  isUnavailable: true;
}

/** The upcoming appointments, soonest first. Those of past months are not opened. */
export async function listUpcomingAppointments(
  context: WorkerContext,
  input: { patient: string },
): Promise<(AppointmentView | UnavailableAppointment)[]> {
  const chart = await requireWriteAccess(readingContext(context), input.patient);
  const found = await findListed(chartOf(chart).records, 'appointments', chart.options);
  const hits = found.hits.filter((hit) => mayBeUpcoming(hit, Date.now()));
  const { records, unavailable, unreadable } = await chartOf(chart).records.openAvailable(
    hits,
    chart.options,
  );
  const ids = new Map(records.map((record) => [parseRecordResource(record), toHex(record.hit.recordId)]));
  const listed = upcomingAppointments(await loadDisplayContext(chart, records)).flatMap(
    ({ resource, ...rest }) => {
      const id = ids.get(resource);
      return id === undefined ? [] : [{ id, ...rest }];
    },
  );
  return [
    ...listed,
    ...[...unavailable, ...unreadable].map(({ recordId }) => ({
      id: toHex(recordId),
      isUnavailable: true as const,
    })),
  ];
}
