import { toHex } from '#crypto';
import { upcomingAppointments, type UpcomingAppointment } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { findHits, openHits } from '../record/find-and-open.ts';
import { loadDisplayContext } from '../record/key-information.ts';
import { parseRecordResource } from '../record/resource-view.ts';
import { requireWriteAccess } from '../record/resolve-access.ts';

export interface AppointmentView extends Omit<UpcomingAppointment, 'resource'> {
  /** Of the record, hex. */
  id: string;
}

/** Appointments that lie ahead, the next first. Those of former months are not opened. */
export async function listUpcomingAppointments(
  context: WorkerContext,
  input: { patient: string },
): Promise<AppointmentView[]> {
  const self = await requireWriteAccess(context, input.patient);
  const found = await findHits(self, { keywords: ['type:Appointment'] });
  // Yesterday is still today somewhere; `all` comes after every month.
  const month = new Date(Date.now() - 86_400_000).toISOString().slice(0, 7);
  const hits = found.hits.filter(({ compartment }) => compartment.period >= month);
  const records = await openHits(self, hits);
  const ids = new Map(records.map((record) => [parseRecordResource(record), toHex(record.hit.recordId)]));
  return upcomingAppointments(await loadDisplayContext(self, records)).flatMap(({ resource, ...rest }) => {
    const id = ids.get(resource);
    return id === undefined ? [] : [{ id, ...rest }];
  });
}
