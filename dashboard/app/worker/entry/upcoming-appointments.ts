import { toHex } from '#crypto';
import { comingAppointments } from '#client/clinical';
import type { ComingAppointment } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { hitsOf, openAll } from '../record/find-and-open.ts';
import { groundFor } from '../record/key-information.ts';
import { resourceIn } from '../record/resource-view.ts';
import { ownerFor } from '../record/resolve-access.ts';

export interface AppointmentView extends Omit<ComingAppointment, 'resource'> {
  /** Of the record, hex. */
  id: string;
}

/** Appointments that lie ahead, the next first. Those of former months are not opened. */
export async function appointments(
  context: WorkerContext,
  input: { patient: string },
): Promise<AppointmentView[]> {
  const self = await ownerFor(context, input.patient);
  const found = await hitsOf(self, { keywords: ['type:Appointment'] });
  // Yesterday is still today somewhere; `all` comes after every month.
  const month = new Date(Date.now() - 86_400_000).toISOString().slice(0, 7);
  const hits = found.hits.filter(({ compartment }) => compartment.period >= month);
  const records = await openAll(self, hits);
  const ids = new Map(records.map((record) => [resourceIn(record), toHex(record.hit.recordId)]));
  return comingAppointments(await groundFor(self, records)).flatMap(({ resource, ...rest }) => {
    const id = ids.get(resource);
    return id === undefined ? [] : [{ id, ...rest }];
  });
}
