import { ClientError, isTransientError, nowOf } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';
import { hasSummaryScope } from '../record/chart-access.ts';
import { newEntryAccess } from '../record/resolve-access.ts';
import { saveOrQueue, type FormInput, type FormResult } from '../record/write-records.ts';

export interface NoteInput extends FormInput {
  patient: string;
  /** If it is blank, the note's first words are its title. */
  title: string;
  text: string;
  /** When it happened, with a zone. It defaults to now. */
  time?: string;
  /** The hex ids of the results that it comments on. */
  commentsOn?: readonly string[];
}

export const CLINICAL_NOTE_LENGTH_MAX = 20_000;
const TITLE_LENGTH_MAX = 60;

/** Adds a doctor's note as a plain-text document, encrypted for the patient and the clinicians in charge. */
export async function addNote(context: WorkerContext, input: NoteInput): Promise<FormResult> {
  const chart = newEntryAccess(context, input.patient);
  const text = input.text.trim();
  if (text === '' || text.length > CLINICAL_NOTE_LENGTH_MAX)
    throw new ClientError('input-invalid', { what: 'note' });
  const note = {
    title: input.title.trim() || firstWords(text),
    text,
    ...(input.commentsOn && { commentsOn: input.commentsOn.map((id) => parseHexId(id)) }),
    date: new Date(input.time ?? nowOf(chart.client)).toISOString(),
    isSummaryScope:
      input.grant === undefined && (await hasSummaryScope(context, input.patient).catch(assumeFullScope)),
  };
  return await saveOrQueue(chart, input, { note });
}

/**
 * Lets a note reach the outbox before the writer's rights are known. The summary has more readers, so it is never
 * guessed. The outbox shows a writer who has only the summary that his note was refused, with its text.
 */
function assumeFullScope(error: unknown): false {
  if (isTransientError(error)) return false;
  throw error;
}

/** The first line, cut between words so that no name or dose is shown in part. */
function firstWords(text: string): string {
  const line = (text.split('\n')[0] ?? '').trim();
  if (line.length <= TITLE_LENGTH_MAX) return line;
  const end = line.lastIndexOf(' ', TITLE_LENGTH_MAX);
  return `${line.slice(0, end > 0 ? end : TITLE_LENGTH_MAX).toWellFormed()}…`;
}
