/** The title, date and words of a PDF, read on this device with PDF.js. Nothing is rendered, run or fetched. */
import type { DocumentText } from '../../fhir/document-index.ts';
import { at, isObject, textOf } from '../../resource.ts';
import { wordsOf } from '../../wording/tokenizer.ts';
import type { SeekableFile } from '../../streams/seekable-file.ts';
import { calendarDay } from './file-names.ts';
import type * as Library from './pdf-library.ts';

/** Maximum PDF size, since the whole file is held in memory while it is read. */
const PDF_BYTES_MAX = 64 * 1024 * 1024;
const PAGES_MAX = 200;
const WORDS_MAX = 5000;
const PAGE_LENGTH_MAX = 200_000;
/** Time limit for reading a PDF. PDF.js runs on this thread, so the limit is checked only when it yields. */
const READING_MS_MAX = 20_000;
/** Matches auto-generated titles: a file name or a placeholder. */
const GENERATED_TITLE =
  /^(?:untitled|unknown|about:blank|\(anonymous\))$|^Microsoft \w+ - |\.(?:docx?|rtf|odt|pdf|xlsx?|html?|tmp|txt)$/i;

/**
 * The fraction of a page that pictures may cover before they count as content. A logo or a signature stays
 * below it.
 */
const PICTURE_SHARE_MAX = 0.1;

type Drawing = Pick<typeof Library, 'AnnotationMode' | 'OPS'>;
type Pdf = Awaited<ReturnType<typeof Library.getDocument>['promise']>;
type Page = Awaited<ReturnType<Pdf['getPage']>>;

export interface PdfContents {
  readonly title?: string | undefined;
  /** `YYYY-MM-DD`. */
  readonly day?: string | undefined;
  readonly text: DocumentText;
}

/**
 * Reads a PDF, or returns undefined if the file is not one. An unreadable PDF is not an error: its coverage
 * is `unread`.
 *
 * @param onPage receives the text of each page
 */
export async function readPdf(
  file: SeekableFile,
  onPage?: (text: string) => void,
): Promise<PdfContents | undefined> {
  if (!isPdf(await file.read(0, Math.min(file.size, 1024)))) return undefined;
  if (file.size > PDF_BYTES_MAX) return { text: { coverage: 'unread', words: [] } };
  const library = await import('./pdf-library.ts');
  const task = library.getDocument({
    // Copied, because PDF.js takes ownership of the bytes.
    data: new Uint8Array(await file.read(0, file.size)),
    // PDF.js warnings can quote the document.
    verbosity: 0,
    useWasm: false,
    useWorkerFetch: false,
    useSystemFonts: false,
    disableFontFace: true,
    isOffscreenCanvasSupported: false,
    isImageDecoderSupported: false,
  });
  const found: Findings = { words: new Set(), hasUnreadContent: false, onPage };
  let timer: ReturnType<typeof setTimeout> | undefined;
  const endMs = performance.now() + READING_MS_MAX;
  const isWhole = await Promise.race([
    task.promise.then((pdf) => readDocument(pdf, found, endMs, library)).catch(() => false),
    new Promise<boolean>((resolve) => void (timer = setTimeout(resolve, READING_MS_MAX, false))),
  ]);
  clearTimeout(timer);
  void task.destroy().catch(() => undefined);
  const words = [...found.words].slice(0, WORDS_MAX);
  const coverage =
    words.length === 0 ? (isWhole ? 'none' : 'unread') : isWhole && !found.hasUnreadContent ? 'all' : 'part';
  return { title: found.title, day: found.day, text: { coverage, words } };
}

/** Whether a file is a PDF. Its header may be anywhere in the first kilobyte, but not inside an archive. */
export function isPdf(head: Uint8Array): boolean {
  const start = String.fromCodePoint(...head.subarray(0, 1024));
  const at = start.search(/%PDF-\d/);
  return at >= 0 && !/^(?:PK|Rar!|7z|.{257}ustar)/s.test(start.slice(0, at));
}

interface Findings {
  title?: string | undefined;
  day?: string | undefined;
  readonly words: Set<string>;
  readonly onPage: ((text: string) => void) | undefined;
  /** A page without text, a large picture, text in a font that cannot be decoded, or an embedded form or file. */
  hasUnreadContent: boolean;
}

/** @returns whether all pages were read within the limits */
async function readDocument(pdf: Pdf, found: Findings, endMs: number, library: Drawing): Promise<boolean> {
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
    for (const annotation of await page.getAnnotations()) text += `\n${annotationText(annotation)}`;
    page.cleanup();
    found.onPage?.(text);
    // Also index the joined form of words that are hyphenated at the end of a line.
    const words = wordsOf(`${text}\n${text.replaceAll(/[-\u00AD]\n/g, '')}`);
    found.hasUnreadContent ||= words.length === 0;
    for (const word of words) found.words.add(word);
    if (isCut || found.words.size > WORDS_MAX || performance.now() > endMs) return false;
  }
  if (pdf.numPages > PAGES_MAX) return false;
  found.hasUnreadContent ||= entries['IsXFAPresent'] === true || (await pdf.getAttachments()) !== null;
  // Looking for unread content is slower than reading the text, so do it last and stop at the first hit.
  for (let number = 1; number <= pdf.numPages && !found.hasUnreadContent; number += 1) {
    if (performance.now() > endMs) return false;
    found.hasUnreadContent = await hasUnreadContent(await pdf.getPage(number), library);
  }
  return true;
}

/** The text of a form field's value or of a comment. */
function annotationText(annotation: unknown): string {
  if (!isObject(annotation)) return '';
  const { fieldType, fieldValue, fieldName, options, password } = annotation;
  const values =
    password === true ? [] : [fieldValue].flat().filter((value) => fieldType !== 'Btn' || value !== 'Off');
  const chosen = (Array.isArray(options) ? options : []).filter((one) =>
    values.includes(at(one, 'exportValue')),
  );
  return [
    ...values,
    ...chosen.map((one) => at(one, 'displayValue')),
    // A ticked checkbox has only the value "Yes", so include its field name.
    fieldType === 'Btn' && values.some(Boolean) ? fieldName : '',
    at(annotation, 'contentsObj', 'str'),
  ]
    .flatMap((value) => textOf(value) ?? [])
    .join('\n')
    .slice(0, PAGE_LENGTH_MAX);
}

/**
 * Whether a page draws large pictures, or uses a font that cannot be loaded. The latter happens with the predefined
 * character maps of East Asian fonts (ISO 32000, 9.7.5.2), which this build of PDF.js does not include.
 */
async function hasUnreadContent(page: Page, { AnnotationMode, OPS }: Drawing): Promise<boolean> {
  const { fnArray, argsArray } = await page.getOperatorList({ annotationMode: AnnotationMode.DISABLE });
  const [left = 0, bottom = 0, right = 0, top = 0] = page.view;
  page.cleanup();
  const pictures = [OPS.paintImageXObject, OPS.paintInlineImageXObject, OPS.paintImageMaskXObject];
  const tiles = [
    OPS.paintImageXObjectRepeat,
    OPS.paintImageMaskXObjectGroup,
    OPS.paintInlineImageXObjectGroup,
  ];
  // A picture fills the unit square, so its area is the determinant of the transformation.
  const saved: number[] = [];
  let [scale, area] = [1, 0];
  for (const [i, operator] of fnArray.entries()) {
    const values = (argsArray[i] ?? []) as ArrayLike<unknown>;
    if (operator === OPS.save || operator === OPS.paintFormXObjectBegin) saved.push(scale);
    if (operator === OPS.transform) scale *= determinant(values);
    else if (operator === OPS.paintFormXObjectBegin) scale *= determinant(values[0] ?? [1, 0, 0, 1]);
    else if (operator === OPS.restore || operator === OPS.paintFormXObjectEnd) scale = saved.pop() ?? 1;
    else if (pictures.includes(operator)) area += Math.abs(scale);
    else if (tiles.includes(operator)) return true;
    else if (operator === OPS.setFont && isBrokenFont(page, String(values[0]))) return true;
  }
  return area > PICTURE_SHARE_MAX * (right - left) * (top - bottom);
}

/** Whether a font failed to load. PDF.js then stores the error message in place of the font. */
const isBrokenFont = ({ commonObjs }: Page, name: string): boolean =>
  commonObjs.has(name) && typeof commonObjs.get(name) === 'string';

function determinant(matrix: unknown): number {
  const [a = 1, b = 0, c = 0, d = 1] = Array.from(matrix as ArrayLike<number>);
  return a * d - b * c;
}

interface TextPiece {
  readonly items: readonly { readonly str?: string; readonly hasEOL?: boolean }[];
}
