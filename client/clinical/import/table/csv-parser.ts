import { RecordsError } from '../../records-error.ts';
import { textOf } from '../streams/text-decoding.ts';
import type { ByteSource, Found, ImportAnswers, ImportItem, ImportOptions } from '../import-item.ts';
import { sortOut } from '../deduplicate.ts';
import type { Reading } from '../deduplicate.ts';
import { columnsOf, isHeading, isMeasure, isOtherHeading } from './layout.ts';
import type { Column } from './layout.ts';
import { RowReader } from './csv-rows.ts';
import type { Row } from './csv-rows.ts';
import { Section } from './section.ts';
import type { StepDays } from './step-deduplication.ts';
import { writtenTime } from './parse-time.ts';

/** So much is looked at to find out what parts the columns and where their heading is. */
const HEAD_LENGTH = 64 * 1024;
/** What is parsed at a time: few enough rows that they die young, before a collection keeps them. */
const SLICE_LENGTH = 4 * 1024;
const TITLES_MAX = 100;
const COLUMNS_MAX = 256;
const SEPARATORS = [',', ';', '\t', '|'];

interface Beginning {
  readonly separator: string;
  readonly line: number;
  readonly score: number;
}

/** The separator under which a heading row shows most, titles above it passed over. */
function beginningOf(head: string, isWhole: boolean, answers: ImportAnswers): Beginning | undefined {
  const found = SEPARATORS.flatMap((separator) => {
    for (const { line, fields } of headRows(head, isWhole, separator)) {
      const columns = fields === null ? [] : columnsOf(fields, answers);
      if (!isHeading(columns)) continue;
      return { separator, line, score: columns.filter(({ role }) => role !== undefined).length };
    }
    return [];
  });
  return found.toSorted((a, b) => b.score - a.score)[0];
}

function headRows(head: string, isWhole: boolean, separator: string): Row[] {
  const reader = new RowReader(separator);
  const rows = [...reader.push(head), ...(isWhole ? reader.end() : [])];
  return rows.slice(0, TITLES_MAX).filter(({ fields }) => (fields?.length ?? 0) <= COLUMNS_MAX);
}

/** What the columns of a table without a time or a measure are called, for the person to say what they hold. */
function* unread(line: number, columns: readonly Column[]): Generator<Found> {
  for (const column of columns)
    if (column.role !== 'time' && !isMeasure(column) && column.text !== '')
      yield { kind: 'reject', line, code: 'column-unknown', about: { column: column.text } };
}

/** Why a table is none of ours, with its most telling row: which columns it has, and what is not among them. */
function* strangeTable(head: string, isWhole: boolean, answers: ImportAnswers): Generator<Found> {
  const [best] = SEPARATORS.flatMap((separator) =>
    headRows(head, isWhole, separator).map(({ line, fields }) => {
      const columns = columnsOf(fields ?? [], answers).filter(({ text }) => text !== '');
      const known = columns.filter(({ role }) => role !== undefined).length;
      return { line, columns, score: known * COLUMNS_MAX + columns.length };
    }),
  ).toSorted((a, b) => b.score - a.score || a.line - b.line);
  const { line = 1, columns = [] } = best ?? {};
  // Data from the first row on.
  if (columns.some(({ text }) => writtenTime(text) !== undefined))
    throw new RecordsError('no-table', { line });
  const hasTime = columns.some(({ role }) => role === 'time');
  const hasMeasure = columns.some(isMeasure);
  yield* unread(line, columns);
  const code =
    columns.length < 2 ? 'no-table' : hasTime && !hasMeasure ? 'no-measure-column' : 'no-time-column';
  throw new RecordsError(code, { line });
}

/** @throws RecordsError `no-table`, `no-time-column`, `no-measure-column` */
export async function* foundInRows(
  source: ByteSource,
  options: TableOptions,
  reading: Reading,
): AsyncGenerator<Found> {
  const pieces = textOf(source, reading, (text) => beginningOf(text, false, options)?.score ?? 0);
  let head = '';
  let isWhole = false;
  while (head.length < HEAD_LENGTH && !isWhole) {
    const { value, done } = await pieces.next();
    isWhole = done === true;
    head += value ?? '';
  }
  const beginning = beginningOf(head, isWhole, options);
  if (beginning === undefined) return yield* strangeTable(head, isWhole, options);
  const reader = new RowReader(beginning.separator);
  let section: Section | undefined;
  let isAfterGap = false;
  const take = function* (rows: Iterable<Row>): Generator<Found> {
    for (const row of rows) {
      if (row.line < beginning.line) continue;
      const columns = section?.isData(row) === true ? [] : columnsOf(row.fields ?? [], options);
      if (isHeading(columns)) {
        if (section) yield* section.end();
        section = new Section(row.line, columns, options);
        reader.width = columns.length;
      } else if (isOtherHeading(columns, isAfterGap)) {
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

export type TableOptions = ImportOptions &
  ImportAnswers & {
    readonly subject: string;
    /** Of the file. */
    readonly name?: string;
    readonly nowMs?: number;
    /** Of all files that are imported together. */
    readonly stepDays?: StepDays;
  };

/**
 * Vital signs as a table: a heading row with a time and measures, under titles if there are any, then a row a moment.
 * Which headings, units, dates and numbers are known is in `table/`; what a table leaves open the person answers. A row
 * gives an Observation for each measure, and one for both pressures. What is not read is reported, columns at the end.
 * @throws RecordsError `no-table`, `no-time-column`, `no-measure-column`
 */
export function importCsv(source: ByteSource, options: TableOptions): AsyncGenerator<ImportItem> {
  const reading: Reading = { bytesRead: 0 };
  return sortOut('csv', foundInRows(source, options, reading), reading, options);
}
