/** The title, date and words of a PDF, read on this device with PDF.js. Nothing is rendered, run or fetched. */
import type { DocumentText } from '../../fhir/document-index.ts';
import { isObject, textOf } from '../../resource.ts';
import { wordsOf } from '../../search/tokenizer.ts';
import type { SeekableFile } from '../streams/seekable-file.ts';
import { calendarDay } from './file-names.ts';
import type { getDocument } from './pdf-library.ts';

/** A PDF is held in memory while it is read. */
const PDF_BYTES_MAX = 64 * 1024 * 1024;
const PAGES_MAX = 200;
const WORDS_MAX = 5000;
const PAGE_LENGTH_MAX = 200_000;
/** PDF.js runs on this thread, so the time is checked only where it pauses. */
const READING_MS_MAX = 20_000;
/** Titles that programs write by themselves: a file's name, or a placeholder. */
const GENERATED_TITLE =
  /^(?:untitled|unknown|about:blank)$|^Microsoft \w+ - |\.(?:docx?|rtf|odt|pdf|xlsx?|html?|tmp|txt)$/i;

type Pdf = Awaited<ReturnType<typeof getDocument>['promise']>;

export interface PdfContents {
  readonly title?: string | undefined;
  /** `YYYY-MM-DD`. */
  readonly day?: string | undefined;
  readonly text: DocumentText;
}

/** Undefined for a file that is not a PDF. A PDF that cannot be read is not an error: its coverage is `unread`. */
export async function readPdf(file: SeekableFile): Promise<PdfContents | undefined> {
  if (!isPdf(await file.read(0, Math.min(file.size, 1024)))) return undefined;
  if (file.size > PDF_BYTES_MAX) return { text: { coverage: 'unread', words: [] } };
  const library = await import('./pdf-library.ts');
  const task = library.getDocument({
    // Copied, because PDF.js takes ownership of the bytes.
    data: new Uint8Array(await file.read(0, file.size)),
    // Its warnings can quote the document.
    verbosity: 0,
    useWasm: false,
    useWorkerFetch: false,
    useSystemFonts: false,
    disableFontFace: true,
  });
  const found: Findings = { words: new Set(), hasBlankPage: false };
  let timer: ReturnType<typeof setTimeout> | undefined;
  const endMs = performance.now() + READING_MS_MAX;
  const isWhole = await Promise.race([
    task.promise.then((pdf) => readDocument(pdf, found, endMs)).catch(() => false),
    new Promise<boolean>((resolve) => void (timer = setTimeout(resolve, READING_MS_MAX, false))),
  ]);
  clearTimeout(timer);
  void task.destroy().catch(() => undefined);
  const words = [...found.words].slice(0, WORDS_MAX);
  const coverage =
    words.length === 0 ? (isWhole ? 'none' : 'unread') : isWhole && !found.hasBlankPage ? 'all' : 'part';
  return { title: found.title, day: found.day, text: { coverage, words } };
}

/** Readers accept a header anywhere in the first kilobyte. */
export const isPdf = (head: Uint8Array): boolean =>
  /%PDF-\d/.test(String.fromCodePoint(...head.subarray(0, 1024)));

interface Findings {
  title?: string | undefined;
  day?: string | undefined;
  readonly words: Set<string>;
  /** A page without text may be a scan, whose words cannot be searched. */
  hasBlankPage: boolean;
}

/** @returns whether all pages were read within the limits */
async function readDocument(pdf: Pdf, found: Findings, endMs: number): Promise<boolean> {
  const { info, metadata } = await pdf.getMetadata();
  const entries = isObject(info) ? info : {};
  // The metadata stream is null when the file has none.
  const xmp = (name: string): unknown => (metadata as typeof metadata | null)?.get(name);
  const title = (textOf(entries['Title']) ?? textOf(xmp('dc:title')))?.trim();
  found.title = title === undefined || GENERATED_TITLE.test(title) ? undefined : title;
  const created = textOf(entries['CreationDate']) ?? textOf(xmp('xmp:createdate'));
  found.day = calendarDay(created?.replace(/^D:/, ''));
  for (let number = 1; number <= Math.min(pdf.numPages, PAGES_MAX); number += 1) {
    const page = await pdf.getPage(number);
    const pieces = (page.streamTextContent() as ReadableStream<TextPiece>).getReader();
    let text = '';
    let isCut = false;
    for (let next = await pieces.read(); !next.done && !isCut; next = await pieces.read()) {
      for (const { str = '', hasEOL } of next.value.items) text += hasEOL === true ? `${str}\n` : str;
      isCut = text.length > PAGE_LENGTH_MAX || performance.now() > endMs;
    }
    page.cleanup();
    // A word that is hyphenated at the end of a line is also found whole.
    const words = wordsOf(`${text}\n${text.replaceAll(/[-\u00AD]\n/g, '')}`);
    found.hasBlankPage ||= words.length === 0;
    for (const word of words) found.words.add(word);
    if (isCut || found.words.size > WORDS_MAX || performance.now() > endMs) return false;
  }
  return pdf.numPages <= PAGES_MAX;
}

interface TextPiece {
  readonly items: readonly { readonly str?: string; readonly hasEOL?: boolean }[];
}
