/**
 * DocumentReference metadata that FHIR has no elements for: whether the date is an estimate, and the words of
 * the file's text. The words are inside the encrypted record, so they are erased, shared and exported with
 * it.
 */
import { at, objectsOf, textOf } from '../resource.ts';
import { RESTRICTED_LABEL } from '../cda/confidentiality.ts';

const TAG_SYSTEM = 'urn:phr-mesh:document';
export const WORDS_EXTENSION = 'urn:phr-mesh:document-words';

/** How much of a PDF's text can be searched. `none`: it has no text, like a scan. `unread`: locked, damaged or too large. */
export type TextCoverage = 'all' | 'part' | 'none' | 'unread';

export interface DocumentText {
  readonly coverage: TextCoverage;
  /** Distinct and normalised, in the order of the text. */
  readonly words: readonly string[];
}

export interface DocumentIndex {
  /** The document does not state its date: it was taken from the file's name or modification time. */
  readonly isDateEstimated?: boolean | undefined;
  readonly text?: DocumentText | undefined;
  /** The document's source restricts it, which keeps it out of shares. */
  readonly isRestricted?: boolean | undefined;
}

type DocumentTag = 'date-estimated' | `text-${TextCoverage}`;

/** The members of a DocumentReference that hold an index. */
export function documentIndexMembers({ isDateEstimated, text, isRestricted }: DocumentIndex) {
  const codes: DocumentTag[] = [
    ...(isDateEstimated === true ? (['date-estimated'] as const) : []),
    ...(text === undefined ? [] : ([`text-${text.coverage}`] as const)),
  ];
  const valueString = text?.words.join(' ') ?? '';
  const meta = {
    ...(isRestricted === true && { security: [RESTRICTED_LABEL] }),
    ...(codes.length > 0 && { tag: codes.map((code) => ({ system: TAG_SYSTEM, code })) }),
  };
  return {
    ...(Object.keys(meta).length > 0 && { meta }),
    ...(valueString !== '' && { extension: [{ url: WORDS_EXTENSION, valueString } as const] }),
  };
}

export const hasDocumentTag = (resource: unknown, tag: DocumentTag): boolean =>
  objectsOf(at(resource, 'meta')).some((meta) =>
    objectsOf(meta['tag']).some(({ system, code }) => system === TAG_SYSTEM && code === tag),
  );

/** Returns the searchable text extracted from a document's attachment, or an empty string for other resources. */
export function documentWordsText(resource: unknown): string {
  const extensions = objectsOf(resource).flatMap(({ extension }) => objectsOf(extension));
  return textOf(extensions.find(({ url }) => url === WORDS_EXTENSION)?.['valueString']) ?? '';
}
