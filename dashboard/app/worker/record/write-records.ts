import { toHex } from '#crypto';
import { ClientError, resourceRecord, type UploadedRecord, type UploadRecord } from '#client/sdk';
import {
  attach,
  clinicalMonthOf,
  encodeResource,
  measure,
  measureBloodPressure,
  measuredSignOf,
  type DocumentText,
} from '#client/clinical';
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
/** Each may hold a document of 8 MB. */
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

const FILE_TYPES = new Set(['application/pdf', 'image/png', 'image/jpeg', 'text/plain']);
export const INLINE_DOCUMENT_BYTES_MAX = 8_000_000;

/** Whether a document is one record, which the page can show as it is. */
export const isInlineDocument = ({ type, size }: File): boolean =>
  FILE_TYPES.has(type) && size <= INLINE_DOCUMENT_BYTES_MAX;

/** Of a document only its day was asked: FHIR wants a time of its own besides, which nobody said. */
export function singleDayPeriod(date: string): { start: string; end: string } {
  const day = date.slice(0, 10);
  return { start: day, end: day };
}

/** A document of the patient: PDF, picture or plain text, with what it is and when it was made. */
export async function addDocument(
  chart: ChartAccess,
  input: { file: File; title: string; date: string; text?: DocumentText | undefined },
): Promise<WriteResult> {
  const { file, title, date, text } = input;
  if (!FILE_TYPES.has(file.type)) throw new ClientError('input-invalid', { what: 'type of the file' });
  const bytes = new Uint8Array(await file.arrayBuffer());
  const content = { contentType: file.type, title, bytes, date, text, period: singleDayPeriod(date) };
  const form = { title, date, name: file.name, size: file.size, changed: file.lastModified };
  return await saveForm(chart, form, () => documentRecords(chart, content));
}

/** A DocumentReference and its Binary, filed under the same month. `words`: what the document is found by besides. */
export function documentRecords(
  chart: ChartAccess,
  content: Omit<Parameters<typeof attach>[0], 'id' | 'subject'>,
  words: readonly string[] = [],
): UploadRecord[] {
  const subject = patientReference(chart);
  const { reference, binary } = attach({ ...content, id: crypto.randomUUID(), subject });
  const month = clinicalMonthOf(reference);
  return [
    toUploadRecord(chart, { bytes: encodeResource(reference), resource: reference, month, words }),
    toUploadRecord(chart, { bytes: encodeResource(binary), resource: binary, month }),
  ];
}

/** A resource with the category, month and keywords that its own content gives. `words`: what it is found by besides. */
export function toUploadRecord(
  chart: ChartAccess,
  init: { bytes: Uint8Array; resource: unknown; month?: string; words?: readonly string[] },
): UploadRecord {
  const { bytes, resource, month, words: keywords } = init;
  return resourceRecord(resource, { bytes, month, keywords, author: toHex(chart.client.keys.id) });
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
