import { toHex } from '#crypto';
import { ClientError, resourceRecord, type UploadedRecord, type UploadRecord } from '#client/sdk';
import { encodeResource, measure, measureBloodPressure, measuredSignOf } from '#client/clinical';
import { currentInstitutions } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { patientReference, type ChartAccess } from './chart-access.ts';
import { saveThroughOutbox, type PendingWrite } from './outbox.ts';
import { isClinician, requireWriteAccess, type WriteTarget } from './resolve-access.ts';
import { mapPerClient } from '../cache/per-client.ts';

/** What became of something that was written. */
export interface WriteResult {
  id: string;
  height: number;
  /** Institutions that signed that they hold it, of how many; null when it was there before. */
  holders: number | null;
  institutions: number;
}

/** Forms whose records nobody has acknowledged, as long as their keys are here. */
const openForms = mapPerClient<readonly UploadRecord[]>();
const OPEN_FORMS_MAX = 8;

/**
 * Saves what a form says. Saved again after a lost answer it is the same record, byte for byte, and so there once: made anew it
 * would have another id and time.
 * @param input everything that the person put in
 */
export async function saveForm(
  chart: ChartAccess,
  input: unknown,
  make: () => readonly UploadRecord[],
): Promise<WriteResult> {
  const { client, patient, options } = chart;
  const forms = openForms(client);
  const key = JSON.stringify([patient.join(), input]);
  const records = forms.get(key) ?? make();
  forms.set(key, records);
  const [oldest] = forms.keys();
  if (forms.size > OPEN_FORMS_MAX && oldest !== undefined) forms.delete(oldest);
  const [written] = await client.records.upload({ patient, records }, options);
  forms.delete(key);
  return toWriteResult(chart, written);
}

/** The outcome of a write that can wait in the outbox. */
export type FormResult = WriteResult | PendingWrite;

export interface FormInput {
  /** Identifies one sending of a form. It is kept with the draft, so sending that again after a reload stores nothing twice. */
  submission?: string;
}

/** Saves a new clinical entry, or leaves it in the outbox while the network cannot confirm it. */
export async function saveOrQueue(
  chart: ChartAccess,
  input: FormInput,
  make: () => readonly UploadRecord[],
): Promise<FormResult> {
  const result = await saveThroughOutbox(chart, make(), input.submission && JSON.stringify(input));
  return result !== undefined && 'pending' in result ? result : toWriteResult(chart, result);
}

export interface MeasurementInput extends WriteTarget, FormInput {
  /** LOINC; `85354-9` takes both pressures. */
  code: string;
  value: number;
  /** Diastolic pressure. */
  second?: number;
  unit?: string;
  /** With zone. */
  effective: string;
}

export async function addMeasurement(context: WorkerContext, input: MeasurementInput): Promise<FormResult> {
  const chart = await requireWriteAccess(context, input.patient ?? '');
  return await saveOrQueue(chart, input, () => {
    const resource = measurementResource(chart, input, isClinician(context));
    return [toUploadRecord(chart, { bytes: encodeResource(resource), resource })];
  });
}

function measurementResource(chart: ChartAccess, input: MeasurementInput, isByDoctor: boolean) {
  const subject = patientReference(chart);
  const id = crypto.randomUUID();
  const performer = `${isByDoctor ? 'Practitioner' : 'Patient'}/${toHex(chart.client.keys.id)}`;
  const init = { id, subject, effective: input.effective, performer };
  if (input.code === '85354-9')
    return measureBloodPressure({ value: input.value }, { value: input.second ?? Number.NaN }, init);
  const sign = measuredSignOf(input.code);
  if (sign === undefined) throw new ClientError('input-invalid', { what: 'measure' });
  return measure(sign, { value: input.value, unit: input.unit }, init);
}

/** A resource with the category, month and keywords that its own content gives. `words`: what it is found by besides. */
export function toUploadRecord(
  chart: ChartAccess,
  init: { bytes: Uint8Array; resource: unknown; words?: readonly string[] },
): UploadRecord {
  const { bytes, resource, words: keywords } = init;
  return resourceRecord(resource, { bytes, keywords, author: toHex(chart.client.keys.id) });
}

export function toWriteResult({ client }: ChartAccess, written: UploadedRecord | undefined): WriteResult {
  if (written === undefined) throw new ClientError('record-invalid', { what: 'nothing was written' });
  return {
    id: toHex(written.recordId),
    height: written.height,
    holders: written.holders,
    institutions: currentInstitutions(client).length,
  };
}
