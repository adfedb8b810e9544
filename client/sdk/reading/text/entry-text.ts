/** The searchable text of one opened record. */
import {
  bytesFile,
  displayedFiles,
  displayedPassages,
  documentWordsText,
  filePassages,
  foldText,
  hasWord,
  keywordsOf,
  MORE_WORDS_KEYWORD,
  otherForms,
  ownTextOf,
  readPdf,
  textOf,
  toBase64,
  untaggableTerms,
  type DisplayedFile,
  type JsonObject,
  type Phrase,
  type RecordContext,
  type Resource,
  type SearchTerms,
  type TextCoverage,
} from '#client/clinical';
import { parseTerms } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { RecordQuery } from '../entries/source.ts';

export interface EntryText {
  readonly passages: readonly Phrase[];
  /** The record's own words, for `hasWord`. */
  readonly folded: string;
  /** The keywords that answer the rest of a query, such as a date or a code. */
  readonly keywords: ReadonlySet<string>;
  /** The files whose text is not all among the passages. `isAbsent`: its Binary was not among the opened records. */
  readonly unread: readonly {
    readonly title: string;
    readonly isPartly: boolean;
    readonly isAbsent: boolean;
  }[];
}

interface PdfText {
  readonly coverage: TextCoverage;
  readonly pages: readonly string[];
}

const NO_TEXT: PdfText = { coverage: 'unread', pages: [] };

/** Both caches are keyed by parts of an opened record, so they end with it. */
const pdfTexts = new WeakMap<JsonObject, Promise<PdfText>>();
const wrappedFiles = new WeakMap<Uint8Array, Resource>();

/** The terms of a query for `matchesText`. @throws ClientError `input-invalid` */
export function textTermsOf({ keywords = [], anyOf = [] }: RecordQuery): SearchTerms {
  const untaggable = anyOf.length === 0 ? untaggableTerms(keywords.join(' ')) : [];
  return untaggable.length > 0 ? untaggable : parseTerms({ keywords, anyOf });
}

/** Lets each term match the other forms of its typed word, which is its first keyword. */
export const withWordForms = (terms: SearchTerms, known: ReadonlySet<string>): SearchTerms =>
  terms.map((term) => [...new Set([...term, ...otherForms(term[0] ?? '', known)])]);

export const matchesText = ({ folded, keywords }: EntryText, terms: SearchTerms): boolean =>
  terms.every((term) => term.some((keyword) => keywords.has(keyword) || hasWord(folded, keyword)));

/** Whether an HL7 message, whose passages are its segments, has a term outside its allergies. */
export function matchesBesideAllergies({ passages }: EntryText, terms: SearchTerms): boolean {
  const others = passages.filter((one) => typeof one !== 'string' || !/^(?:AL1|IAM)\W/.test(one));
  const folded = foldText(ownTextOf(others));
  return terms.flat().some((keyword) => hasWord(folded, keyword));
}

/** A record's resource. A record that is no FHIR resource is shown as a file, so it gets a resource that holds it. */
export function shownResource(record: OpenedRecord): Resource {
  const { mediaType: contentType, resource: bytes } = record;
  const known = parseRecordResource(record) ?? wrappedFiles.get(bytes);
  if (known !== undefined) return known;
  const wrapped = { resourceType: 'Media', content: { contentType, data: toBase64(bytes) } };
  wrappedFiles.set(bytes, wrapped);
  return wrapped;
}

export async function readEntryText(record: OpenedRecord, context: RecordContext): Promise<EntryText> {
  const resource = shownResource(record);
  const files = displayedFiles(resource, context);
  const pdfs = await readPdfs(files);
  const passages = [...pdfs.flatMap(({ pages }) => pages), ...displayedPassages(resource, context)];
  const unread = files.flatMap((file, i) => {
    const { title, kind, content, reference, indexed } = file;
    const isRead = (): boolean => file.isCopy === true || filePassages(file).length > 0;
    const coverage = indexed ?? (isRead() ? 'all' : pdfs[i]?.coverage);
    const isAbsent = content === undefined && reference !== undefined && kind !== 'other' && !indexed;
    return coverage === 'all' ? [] : { title, isPartly: coverage === 'part', isAbsent };
  });
  const folded = foldText(`${ownTextOf(passages)}\n${documentWordsText(resource)}`);
  return { passages, folded, keywords: keywordsOfRecord(record, resource), unread };
}

/** The stored keywords, and those for which the writer had no room. */
function keywordsOfRecord({ keywords, hit }: OpenedRecord, resource: Resource): Set<string> {
  const stored = keywords.map(({ keyword }) => keyword);
  const { category, period: month } = hit.compartment;
  const isCut = stored.includes(MORE_WORDS_KEYWORD);
  return new Set(isCut ? [...stored, ...keywordsOf(resource, { category, month })] : stored);
}

/** The text of each file that is a PDF. An entry lists only a PDF's distinct words, so its sentences need the file. */
export async function readPdfs(files: readonly DisplayedFile[]): Promise<PdfText[]> {
  const texts: PdfText[] = [];
  for (const { kind, content } of files) {
    if (kind === 'pdf' && content && !pdfTexts.has(content)) pdfTexts.set(content, readPdfText(content));
    texts.push((await (content && pdfTexts.get(content))) ?? NO_TEXT);
  }
  return texts;
}

async function readPdfText(content: JsonObject): Promise<PdfText> {
  const pages: string[] = [];
  try {
    const bytes = Uint8Array.from(atob(textOf(content['data']) ?? ''), (char) => char.charCodeAt(0));
    const pdf = await readPdf(bytesFile(bytes), (page) => pages.push(page));
    return { coverage: pdf?.text.coverage ?? 'unread', pages: [pages.join('\n')] };
  } catch {
    // The data is not base64, or PDF.js could not be loaded. The next search tries again.
    queueMicrotask(() => pdfTexts.delete(content));
    return NO_TEXT;
  }
}
