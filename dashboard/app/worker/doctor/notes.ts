import { ClientError, type UploadRecord } from '#client/sdk';
import { attach, clinicalMonthOf, encodeResource, wordsOf } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { patientReference, requireInCharge, type ChartAccess } from '../record/chart-access.ts';
import { toUploadRecord, toWriteResult, type WriteResult } from '../record/write-records.ts';
import { saveForm } from '../record/save-form.ts';

export interface NoteInput {
  patient: string;
  title: string;
  text: string;
}

export const CLINICAL_NOTE_LENGTH_MAX = 20_000;

/** A note of the doctor: a document with plain text, sealed to the patient and who is in charge of her. */
export async function addNote(context: WorkerContext, input: NoteInput): Promise<WriteResult> {
  const chart = await requireInCharge(context, input.patient);
  const [title, text] = [input.title.trim(), input.text.trim()];
  if (title === '' || text === '' || text.length > CLINICAL_NOTE_LENGTH_MAX)
    throw new ClientError('input-invalid', { what: 'note' });
  const form = { patient: chart.patient, input: { title, text } };
  const make = (): UploadRecord[] => recordsOf(chart, { title, text });
  const [written] = await saveForm(chart.client, form, make, chart.options);
  return toWriteResult(chart, written);
}

function recordsOf(chart: ChartAccess, { title, text }: Pick<NoteInput, 'title' | 'text'>): UploadRecord[] {
  const { reference, binary } = attach({
    id: crypto.randomUUID(),
    subject: patientReference(chart),
    contentType: 'text/plain',
    title,
    bytes: new TextEncoder().encode(text),
    date: new Date().toISOString(),
  });
  const month = clinicalMonthOf(reference);
  // The words of a note are found as the words of any other record.
  const words = [...wordsOf(title), ...wordsOf(text)];
  return [
    toUploadRecord(chart, { bytes: encodeResource(reference), resource: reference, month, words }),
    toUploadRecord(chart, { bytes: encodeResource(binary), resource: binary, month }),
  ];
}
