import { ClientError } from '#client/sdk';
import { wordsOf } from '#client/clinical';
import { utf8 } from '#crypto';
import type { WorkerContext } from '../rpc/context.ts';
import { requireInCharge } from '../record/chart-access.ts';
import { documentRecords, saveOrQueue, type FormInput, type FormResult } from '../record/write-records.ts';

export interface NoteInput extends FormInput {
  patient: string;
  title: string;
  text: string;
}

export const CLINICAL_NOTE_LENGTH_MAX = 20_000;

/** A note of the doctor: a document with plain text, sealed to the patient and who is in charge of her. */
export async function addNote(context: WorkerContext, input: NoteInput): Promise<FormResult> {
  const chart = await requireInCharge(context, input.patient);
  const [title, text] = [input.title.trim(), input.text.trim()];
  if (title === '' || text === '' || text.length > CLINICAL_NOTE_LENGTH_MAX)
    throw new ClientError('input-invalid', { what: 'note' });
  const content = { contentType: 'text/plain', title, bytes: utf8(text), date: new Date().toISOString() };
  // The words of a note are found as the words of any other record.
  const words = [...wordsOf(title), ...wordsOf(text)];
  // The summary scope has no keys for documents.
  return await saveOrQueue(chart, input, () =>
    documentRecords(chart, content, words).map((record) =>
      chart.isSummary ? { ...record, category: 'emergency' } : record,
    ),
  );
}
