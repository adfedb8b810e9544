import { xmlAttachments } from '../cda/attached-cda.ts';
import type { Resource } from '../resource.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import type { Phrase } from '../wording/phrase.ts';
import { displayResource } from './display-resource.ts';
import { headPhrase, notedValuePhrase } from './line.ts';
import { noteExcerpt } from './note-excerpt.ts';

/** Long enough for a note of instructions to be read in full. */
const NOTE_LENGTH_MAX = 600;
const TABLE_OR_MEDICINES = / \| |\bm[eé]di[ck](?:ation|ine|ament)/i;

/** One version of an entry in a list of changes: its statement, and its value or the start of its text. */
export function newsPhrase(resource: Resource, context: RecordContext): [head: Phrase, value: Phrase] {
  const display = displayResource(resource, context);
  const excerpt = display.standing === 'void' ? '' : noteExcerpt(resource, context, NOTE_LENGTH_MAX);
  const value = excerpt || notedValuePhrase(display);
  // One line cannot hold a letter's tables, or say which of its medicines have been stopped since.
  const isLetter =
    resource.resourceType === 'DocumentReference' && (xmlAttachments(resource).length > 0 || excerpt === '');
  return [headPhrase(display), isLetter && TABLE_OR_MEDICINES.test(JSON.stringify(value)) ? '' : value];
}
