/** Presents the quotes from documents, alike for a letter, its extract and its copy in an emergency summary. */
import { writtenAbsence } from '../../meaning/absence.ts';
import { isNarrowTitle } from '../../meaning/section-title.ts';
import type { KeyInformationSectionId } from '../../meaning/sections.ts';
import { isEmptyPhrase, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { isDocument } from './document-sections.ts';
import { comparable } from './entry.ts';
import type { Quote } from './key-information.ts';
import { isHeadingCell } from './quote-columns.ts';
import { namedText, ROW_BREAK, shortRows, type ShortRow } from './quote-rows.ts';

export interface QuotedList {
  readonly source: Phrase;
  /** The section's title, in lower case. */
  readonly title: string;
  readonly rows: readonly ShortRow[];
  readonly isFromCodes: boolean;
  readonly mayBeOtherPatient: boolean;
}

const [FROM_CODES, OTHER_PATIENT] = [keyedPhrase('from-codes'), keyedPhrase('other-patient')];
/** A summary stores a quote as `document, date, section: “text”`. */
const STORED = /^([^“|\n]+): “(.*)”$/s;
const BEFORE_TITLE = /^.*?, (?:\d\d-)?(?:[a-z]{3}-)?\d{4}(?:, |$)/;
const NO_DATA =
  /^no (?:known )?allerg(?:y|ies) (?:(?:data|information) (?:is )?(?:applicable|available)|or alert(?:s| problems))\.?$/i;
/** The whole text of a section that a template includes although it has nothing for it. */
const NO_CONTENT =
  /^(?:unknown|none(?: recorded)?|(?:advance directives? |information |data )?(?:excluded\/)?not available|no (?:known )?(?:information|data|(?:advance directives?|medical equipment|implant(?:ed|able) devices|implants)(?: information)?)(?: available| recorded| documented| on file| in the system| exist for this patient)?)\.?$/i;
const OTHER_HEADING = /^(?:yes \/ no|file name|device|udi|procedure)$/i;

/** Undefined for a quote that is not a document's own text. */
export function quotedList(quote: Quote, text = quote.text): QuotedList | undefined {
  if (typeof text !== 'string' || !isDocument(quote.resource)) return undefined;
  const own = comparable(quote.title ?? '');
  const [, stored, inner = text] = (own === '' && STORED.exec(text)) || [];
  const isDoubted = (source: Phrase): boolean => comparable(source).includes(comparable(OTHER_PATIENT));
  const source =
    stored === undefined ? quote.source : isDoubted(quote.source) ? [quote.source, ': ', stored] : stored;
  const whole = stored === undefined ? own : comparable(stored).replace(BEFORE_TITLE, '');
  const title = whole.replace(comparable(FROM_CODES), '');
  const rows = shortRows(inner);
  const repeatsTitle = rows.length > 1 && comparable(rows[0]?.text ?? '') === title;
  return {
    source,
    title,
    rows: repeatsTitle ? rows.slice(1) : rows,
    isFromCodes: title !== whole,
    mayBeOtherPatient: isDoubted(source),
  };
}

/**
 * Whether each row can be read by itself, because nothing around it can qualify it: no caption, no narrow title
 * such as "Outgrown allergies", and no doubt about the patient.
 */
export const rowsStandAlone = (list: QuotedList, section: KeyInformationSectionId): boolean =>
  (list.isFromCodes || list.rows.every(({ name }) => name !== '')) &&
  !isNarrowTitle(list.title, section) &&
  !list.mayBeOtherPatient;

/**
 * A quote prefixed with the name of its document. It is never truncated, because any row may be important.
 */
export const quotePhrase = ({ source, text }: Pick<Quote, 'source' | 'text'>): Phrase =>
  isEmptyPhrase(source) ? text : keyedPhrase('quote', { source, text });

/** A whole quote for the banner, with its source, and without the rows that have an entry. */
export function bannerQuote(quote: Quote): Phrase {
  const text = quote.rest ?? quote.text;
  const list = quotedList(quote, text);
  if (list === undefined) return quotePhrase({ source: quote.source, text });
  const rows = list.rows.map((row) => (row.name === '' ? row.text : namedText(row.name, row.fields)));
  return quotePhrase({ source: list.source, text: rows.join(ROW_BREAK) });
}

/** A quote's allergies for the banner: one for each row, or else the whole quote. */
export function quotedAllergies(quote: Quote): Phrase[] {
  const list = quotedList(quote, quote.rest);
  if (list === undefined || !rowsStandAlone(list, 'allergies')) return [bannerQuote(quote)];
  if (!list.isFromCodes) return list.rows.map(({ text }) => text);
  // Some systems write "null" for a code that has no name.
  return list.rows.map(({ text }) => [
    text === 'null' ? keyedPhrase('unnamed-allergy') : text,
    ' (',
    FROM_CODES,
    ')',
  ]);
}

/** Whether a quote says nothing but "No known allergies" or the like, below its headings. */
export function onlyDeniesAllergies(quote: Quote): boolean {
  const rows = quotedList(quote)?.rows.filter(({ isHeading }, i) => i > 0 || !isHeading) ?? [];
  return (
    rows.length > 0 &&
    rows.every(
      ({ text }) => NO_DATA.test(text) || (/allerg|^nk/i.test(text) && writtenAbsence(text, 'allergies')),
    )
  );
}

/** Whether a quote has only its template's headings and a "No information" or the like. */
export function isEmptyTemplate(quote: Quote, section: KeyInformationSectionId): boolean {
  const list = section === 'directives' || section === 'devices' ? quotedList(quote) : undefined;
  if (list === undefined || (section === 'directives' && !/^(?:advanced? directives?)?$/.test(list.title)))
    return false;
  const isHeading = ({ cells }: ShortRow): boolean =>
    cells.length > 1 && cells.every((cell) => isHeadingCell(cell) || OTHER_HEADING.test(cell));
  const rows = list.rows.filter((row, i) => i > 0 || !isHeading(row));
  return rows.length > 0 && rows.every(({ text }) => NO_CONTENT.test(text));
}
