import { RecordsError } from '../../records-error.ts';
import { decodeTextStream } from '../streams/text-decoding.ts';
import type { ByteSource, ImportAnswers, ImportItem, ImportOptions, ParsedItem } from '../import-item.ts';
import { deduplicate } from '../deduplicate.ts';
import type { ByteCounter } from '../streams/byte-reader.ts';
import {
  isHeaderRow,
  isMeasureColumn,
  isUnrelatedHeaderRow,
  parseHeaderRow,
  type ImportColumn,
} from './layout.ts';
import { CsvRowReader, type CsvRow } from './csv-rows.ts';
import { TableSection } from './section.ts';
import type { StepSourceByDay } from './step-deduplication.ts';
import { parseTimeCell } from './parse-time.ts';

/** So much is looked at to find out what parts the columns and where their heading is. */
const HEAD_LENGTH = 64 * 1024;
/** What is parsed at a time: few enough rows that they die young, before a collection keeps them. */
const SLICE_LENGTH = 4 * 1024;
const TITLES_MAX = 100;
const COLUMNS_MAX = 256;
const SEPARATORS = [',', ';', '\t', '|'];

interface DetectedHeader {
  readonly separator: string;
  readonly line: number;
  readonly score: number;
}

/** The separator under which a heading row shows most, titles above it passed over. */
function detectHeader(head: string, isWhole: boolean, answers: ImportAnswers): DetectedHeader | undefined {
  const found = SEPARATORS.flatMap((separator) => {
    for (const { line, fields } of headRows(head, isWhole, separator)) {
      const columns = fields === null ? [] : parseHeaderRow(fields, answers);
      if (!isHeaderRow(columns)) continue;
      return { separator, line, score: columns.filter(({ role }) => role !== undefined).length };
    }
    return [];
  });
  return found.toSorted((a, b) => b.score - a.score)[0];
}

function headRows(head: string, isWhole: boolean, separator: string): CsvRow[] {
  const reader = new CsvRowReader(separator);
  const rows = [...reader.push(head), ...(isWhole ? reader.end() : [])];
  return rows.slice(0, TITLES_MAX).filter(({ fields }) => (fields?.length ?? 0) <= COLUMNS_MAX);
}

/** What the columns of a table without a time or a measure are called, for the person to say what they hold. */
function* unread(line: number, columns: readonly ImportColumn[]): Generator<ParsedItem> {
  for (const column of columns)
    if (column.role !== 'time' && !isMeasureColumn(column) && column.text !== '')
      yield { kind: 'reject', line, code: 'column-unknown', about: { column: column.text } };
}

/** Why a table is none of ours, with its most telling row: which columns it has, and what is not among them. */
function* unrecognizedTableError(
  head: string,
  isWhole: boolean,
  answers: ImportAnswers,
): Generator<ParsedItem> {
  const [best] = SEPARATORS.flatMap((separator) =>
    headRows(head, isWhole, separator).map(({ line, fields }) => {
      const columns = parseHeaderRow(fields ?? [], answers).filter(({ text }) => text !== '');
      const known = columns.filter(({ role }) => role !== undefined).length;
      return { line, columns, score: known * COLUMNS_MAX + columns.length };
    }),
  ).toSorted((a, b) => b.score - a.score || a.line - b.line);
  const { line = 1, columns = [] } = best ?? {};
  // Data from the first row on.
  if (columns.some(({ text }) => parseTimeCell(text) !== undefined))
    throw new RecordsError('no-table', { line });
  const hasTime = columns.some(({ role }) => role === 'time');
  const hasMeasure = columns.some(isMeasureColumn);
  yield* unread(line, columns);
  const code =
    columns.length < 2 ? 'no-table' : hasTime && !hasMeasure ? 'no-measure-column' : 'no-time-column';
  throw new RecordsError(code, { line });
}

/** @throws RecordsError `no-table`, `no-time-column`, `no-measure-column` */
export async function* parseCsv(
  source: ByteSource,
  options: TableImportOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const pieces = decodeTextStream(source, counter, (text) => detectHeader(text, false, options)?.score ?? 0);
  let head = '';
  let isWhole = false;
  while (head.length < HEAD_LENGTH && !isWhole) {
    const { value, done } = await pieces.next();
    isWhole = done === true;
    head += value ?? '';
  }
  const beginning = detectHeader(head, isWhole, options);
  if (beginning === undefined) return yield* unrecognizedTableError(head, isWhole, options);
  const reader = new CsvRowReader(beginning.separator);
  let section: TableSection | undefined;
  let isAfterGap = false;
  const take = function* (rows: Iterable<CsvRow>): Generator<ParsedItem> {
    for (const row of rows) {
      if (row.line < beginning.line) continue;
      const columns = section?.isData(row) === true ? [] : parseHeaderRow(row.fields ?? [], options);
      if (isHeaderRow(columns)) {
        if (section) yield* section.end();
        section = new TableSection(row.line, columns, options);
        reader.width = columns.length;
      } else if (isUnrelatedHeaderRow(columns, isAfterGap)) {
        if (section) yield* section.end();
        section = undefined;
        yield* unread(row.line, columns);
      } else if (section) yield* section.push(row);
      isAfterGap = (row.fields ?? []).filter((field) => field.trim() !== '').length < 2;
    }
  };
  yield* take(reader.push(head));
  for await (const piece of pieces)
    for (let at = 0; at < piece.length; at += SLICE_LENGTH)
      yield* take(reader.push(piece.slice(at, at + SLICE_LENGTH)));
  yield* take(reader.end());
  if (section) yield* section.end();
}

export type TableImportOptions = ImportOptions &
  ImportAnswers & {
    readonly subject: string;
    /** Of the file. */
    readonly name?: string;
    readonly nowMs?: number;
    /** Of all files that are imported together. */
    readonly stepDays?: StepSourceByDay;
  };

/**
 * Vital signs as a table: a heading row with a time and measures, under titles if there are any, then a row a moment.
 * Which headings, units, dates and numbers are known is in `table/`; what a table leaves open the person answers. A row
 * gives an Observation for each measure, and one for both pressures. What is not read is reported, columns at the end.
 * @throws RecordsError `no-table`, `no-time-column`, `no-measure-column`
 */
export function importCsv(source: ByteSource, options: TableImportOptions): AsyncGenerator<ImportItem> {
  const counter: ByteCounter = { bytesRead: 0 };
  return deduplicate('csv', parseCsv(source, options, counter), counter, options);
}
