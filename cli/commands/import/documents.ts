/** Descriptions of the files that an import or an upload stores unparsed, as documents. */
import type { DocumentPreview, TextCoverage } from '#client/clinical';

export const TEXT_COVERAGE_NOTES: Readonly<Record<TextCoverage, string>> = {
  all: 'its text can be searched',
  part: 'only part of its text can be searched',
  none: 'it has no text to search, like a scan',
  unread: 'its text cannot be searched: it is locked, damaged or too large to read',
};

export function formatDocument(document: DocumentPreview): string {
  const { name, title, day, isDateEstimated, files, person, text } = document;
  const notes = [
    files > 1 ? `${name}, ${files} files as one zip archive` : name,
    ...(person === undefined ? [] : [`names the patient ${person}`]),
    ...(text === undefined ? [] : [TEXT_COVERAGE_NOTES[text]]),
  ];
  return `  ${day}${isDateEstimated ? ' (estimated)' : ''}  ${title}: ${notes.join('; ')}`;
}

/** A document as an entry of `stored` in the JSON of a dry run. */
export function documentJson({ name, title, day, ...more }: DocumentPreview, about: string): object {
  const place = { type: 'DocumentReference', category: 'document', month: day.slice(0, 7) };
  return { what: title, time: day, ...place, about, line: 1, part: name, ...more };
}
