import { buildDisplayContext, ClientError, parseRecordResource, type OpenedRecord } from '#client/sdk';
import {
  appointmentResource,
  cancelledAppointment,
  referencesIn,
  toAppointmentEntry,
  type AppointmentEntry,
  type Resource,
} from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { findHits, openHits, recordById } from '../record/find-and-open.ts';
import { requireWriteAccess, type RecordLocator } from '../record/resolve-access.ts';
import { toWriteResult, type FormInput, type WriteResult } from '../record/write-records.ts';
import { chartOf, patientReference, type ChartAccess } from '../record/chart-access.ts';
import { openedResource, replaceRecord } from './entries.ts';

/** `record` is the appointment to change; empty for a new one. */
export interface SaveAppointmentInput extends RecordLocator, FormInput {
  entry: AppointmentEntry;
}

const ACTOR_TYPES =
  'Location Practitioner PractitionerRole HealthcareService Organization RelatedPerson'.split(' ');

/** An imported appointment may name its doctor and its place only by reference. */
async function actorResolver(
  chart: ChartAccess,
  record: OpenedRecord,
): Promise<(actor: unknown) => Resource | undefined> {
  const appointment = parseRecordResource(record);
  if (record.origin === undefined || referencesIn(appointment ?? {}).length === 0) return () => undefined;
  const { hits } = await findHits(chart, {
    anyOf: ACTOR_TYPES.map((type) => `type:${type}`),
    isByPeople: true,
  });
  const context = buildDisplayContext(await openHits(chart, hits), undefined);
  return (actor) => context.resolve(actor, appointment);
}

export async function readAppointment(
  context: WorkerContext,
  { patient, record }: RecordLocator,
): Promise<AppointmentEntry> {
  const chart = await requireWriteAccess(context, patient);
  const stored = await recordById(chart, record);
  const entry = toAppointmentEntry(openedResource(stored), await actorResolver(chart, stored));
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
    const resource = appointmentResource(
      entry,
      { ...by, resolve: await actorResolver(chart, before) },
      openedResource(before),
    );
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
