import { ClientError } from '#client/sdk';
import { appointmentOf, appointmentResource, cancelledAppointment, clinicalMonthOf } from '#client/clinical';
import type { AppointmentEntry } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { recordById } from '../record/find-and-open.ts';
import { saveForm } from '../record/save-form.ts';
import { ownerFor } from '../record/resolve-access.ts';
import type { RecordPlace } from '../record/resolve-access.ts';
import { prepared, writtenOf } from '../record/write-records.ts';
import type { Written } from '../record/write-records.ts';
import { subjectOf } from '../record/chart-access.ts';
import { replace, resourceOf } from './entries.ts';

/** `record`: the one that it changes; empty for a new one. */
export interface SaveAppointment extends RecordPlace {
  entry: AppointmentEntry;
}

export async function readAppointment(
  context: WorkerContext,
  { patient, record }: RecordPlace,
): Promise<AppointmentEntry> {
  const entry = appointmentOf(resourceOf(await recordById(await ownerFor(context, patient), record)));
  if (entry === undefined) throw new ClientError('not-found', { what: 'appointment' });
  return entry;
}

export async function saveAppointment(context: WorkerContext, input: SaveAppointment): Promise<Written> {
  const { entry, record } = input;
  const self = await ownerFor(context, input.patient);
  if (entry.what.trim() === '' || Number.isNaN(Date.parse(entry.start)) || !(entry.minutes > 0))
    throw new ClientError('input-invalid', { what: 'appointment' });
  const by = { id: crypto.randomUUID(), subject: subjectOf(self), now: new Date().toISOString() };
  if (record !== '') {
    const before = await recordById(self, record);
    const resource = appointmentResource(entry, by, resourceOf(before));
    // It is looked for in its month.
    return replace(self, before, resource, clinicalMonthOf(resource));
  }
  const make = () => {
    const resource = appointmentResource(entry, by);
    return [prepared(self, { bytes: new TextEncoder().encode(JSON.stringify(resource)), resource })];
  };
  const [written] = await saveForm(self.client, { patient: self.patient, input: entry }, make, self.options);
  return writtenOf(self, written);
}

export async function cancelAppointment(
  context: WorkerContext,
  { patient, record }: RecordPlace,
): Promise<Written> {
  const self = await ownerFor(context, patient);
  const before = await recordById(self, record);
  const stored = resourceOf(before);
  if (stored.resourceType !== 'Appointment') throw new ClientError('not-found', { what: 'appointment' });
  return replace(self, before, cancelledAppointment(stored, new Date().toISOString()));
}
