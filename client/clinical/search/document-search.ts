/**
 * Full-text search in PDFs. A record has room for 64 search tags, but a letter has hundreds of words. The
 * longest words become tags, and a record with more words is tagged for a second pass, in which the reader's
 * device opens it and matches the words locally.
 */
import { documentWordsText } from '../fhir/document-index.ts';
import { keywordsOf, type KeywordContext } from './keywords.ts';
import { wordsOf } from '../wording/tokenizer.ts';
import { messageTextOf } from '../fhir/message-text.ts';
import { attachedText } from '../datatypes/attached-text.ts';
import { isConvertedOriginal } from '../codes/hl7-names.ts';
import { isObject, objectsOf, resourceTypeOf, textOf } from '../resource.ts';

/** The keyword of documents that have more words than tags. */
export const MORE_WORDS_KEYWORD = 'text:more';

/** The words of a document's file or of a message; none for any other resource. */
export function documentWords(resource: unknown): string[] {
  const isMessage = isObject(resource) && resource['resourceType'] === 'Communication';
  return wordsOf(isMessage ? messageTextOf(resource) : documentWordsText(resource) || noteTextOf(resource));
}

/** The plain text that a program has put into a DocumentReference itself. */
function noteTextOf(resource: unknown): string {
  if (resourceTypeOf(resource) !== 'DocumentReference' || isConvertedOriginal(resource)) return '';
  return objectsOf(resource)
    .flatMap(({ content }) => objectsOf(content))
    .flatMap(({ attachment }) => objectsOf(attachment))
    .filter(({ contentType }) => /^text\/(?:plain|markdown)/i.test(textOf(contentType) ?? ''))
    .map(({ contentType, data }) => attachedText(contentType, data))
    .join(' ');
}

/** A record's keywords, with the remaining slots filled by words from its file. */
export function withDocumentWords(
  resource: unknown,
  keywords: readonly string[],
  max: number,
  isImported = false,
): string[] {
  // An export can hold thousands of notes, and every search for a word would open the long ones.
  const isSkipped =
    isImported && resourceTypeOf(resource) === 'DocumentReference' && documentWordsText(resource) === '';
  // Prefer long words, which tend to be the distinctive ones: names of drugs, diagnoses and procedures.
  const words = isSkipped ? [] : documentWords(resource).toSorted((a, b) => b.length - a.length);
  const all = [...new Set([...keywords, ...words])];
  return words.length === 0 || all.length <= max
    ? all.slice(0, max)
    : [...all.slice(0, max - 1), MORE_WORDS_KEYWORD];
}

/**
 * Whether an opened document matches every term (see `searchTermsOf`), using its keywords or the words of its
 * file.
 */
export function documentMatches(
  resource: unknown,
  terms: readonly (readonly string[])[],
  context: KeywordContext,
): boolean {
  const known = new Set([...keywordsOf(resource, context), ...documentWords(resource)]);
  return terms.every((keywords) => keywords.some((keyword) => known.has(keyword)));
}
