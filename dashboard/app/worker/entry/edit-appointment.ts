import { ClientError } from '#client/sdk';
import {
  appointmentResource,
  cancelledAppointment,
  toAppointmentEntry,
  type AppointmentEntry,
} from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { recordById } from '../record/find-and-open.ts';
import { requireWriteAccess, type RecordLocator } from '../record/resolve-access.ts';
import { toWriteResult, type FormInput, type WriteResult } from '../record/write-records.ts';
import { chartOf, patientReference } from '../record/chart-access.ts';
import { openedResource, replaceRecord } from './entries.ts';

/** `record` is the appointment to change; empty for a new one. */
export interface SaveAppointmentInput extends RecordLocator, FormInput {
  entry: AppointmentEntry;
}

export async function readAppointment(
  context: WorkerContext,
  { patient, record }: RecordLocator,
): Promise<AppointmentEntry> {
  const entry = toAppointmentEntry(
    openedResource(await recordById(await requireWriteAccess(context, patient), record)),
  );
  if (entry === undefined) throw new ClientError('not-found', { what: 'appointment' });
  return entry;
}

export async function saveAppointment(
  context: WorkerContext,
  input: SaveAppointmentInput,
): Promise<WriteResult> {
  const { entry, record } = input;
  const chart = await requireWriteAccess(context, input.patient);
  if (entry.what.trim() === '' || Number.isNaN(Date.parse(entry.start)) || !(entry.minutes > 0))
    throw new ClientError('input-invalid', { what: 'appointment' });
  const by = { id: crypto.randomUUID(), subject: patientReference(chart), now: new Date().toISOString() };
  const act = { key: input.submission, input: entry };
  if (record !== '') {
    const before = await recordById(chart, record);
    const resource = appointmentResource(entry, by, openedResource(before));
    return replaceRecord(chart, before, resource, act);
  }
  return toWriteResult(
    await chartOf(chart).create(appointmentResource(entry, by), { ...chart.options, ...act }),
  );
}

export async function cancelAppointment(
  context: WorkerContext,
  { patient, record, submission }: RecordLocator & FormInput,
): Promise<WriteResult> {
  const chart = await requireWriteAccess(context, patient);
  const before = await recordById(chart, record);
  const stored = openedResource(before);
  if (stored.resourceType !== 'Appointment') throw new ClientError('not-found', { what: 'appointment' });
  return replaceRecord(chart, before, cancelledAppointment(stored, new Date().toISOString()), {
    key: submission,
    input: 'cancelled',
  });
}
