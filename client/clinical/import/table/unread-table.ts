/** Explains a table in which no row is a heading of readings, so that the user can name its columns. */
import { RecordsError } from '../../records-error.ts';
import { rejection, type ParsedItem } from '../import-item.ts';
import { isVitalRole } from './column-names.ts';
import { hasMeasure, hasNamedRows, hasTime, parseHeaderRow, type ImportColumn } from './header-row.ts';
import { isDateCell, isNumber } from './proposals.ts';
import { unreadColumn } from './row-reader.ts';
import type { TableImportOptions } from './table-options.ts';
import { COLUMNS_MAX, plainText, type SourceRow } from './table-row.ts';
import { dayInLine, filledCells, textOfLine } from './title-lines.ts';

/** Scores a row as a heading: first by its known columns, then by its dates and its total columns. */
export function headingScore(columns: readonly ImportColumn[]): number {
  const named = columns.filter(({ text }) => text !== '');
  const known = named.filter(({ role, qualified }) => role ?? qualified);
  return known.length * COLUMNS_MAX + named.filter(({ text }) => isDateCell(text)).length + named.length;
}

/** Whether a row has a number, or only one date. A heading may have a date for each column. */
const isData = (cells: readonly string[]): boolean =>
  cells.length > 1 &&
  (cells.some((cell) => isNumber(cell) && !isDateCell(cell)) || cells.filter(isDateCell).length === 1);

/** The row that looks most like the heading; undefined if the table begins with data. */
function likelyHeading(rows: readonly SourceRow[], options: TableImportOptions): SourceRow | undefined {
  const widths = rows.map((row) => filledCells(row).length).filter((width) => width > 1);
  const usual = widths.toSorted((a, b) => a - b)[widths.length >> 1] ?? 0;
  const lastHeading = rows.findLastIndex((row) => filledCells(row).length > 1 && !isData(filledCells(row)));
  const [best] = rows
    .slice(0, lastHeading + 1)
    .filter((row) => 2 * filledCells(row).length >= usual && !isData(filledCells(row)))
    .map((row) => ({ row, score: headingScore(parseHeaderRow(row.fields ?? [], options)) }))
    .toSorted((a, b) => b.score - a.score);
  return best?.row;
}

/** @throws RecordsError `no-table`, `no-time-column`, `no-measure-column`, after the columns that are not understood */
export function* refuseTable(
  rows: readonly SourceRow[],
  options: TableImportOptions,
): Generator<ParsedItem, never> {
  const heading = likelyHeading(rows, options);
  const { line = 1 } = heading ?? rows.find((row) => isData(filledCells(row))) ?? {};
  const above = rows.filter((row) => row.line < line);
  const below = rows.flatMap((row) =>
    row.line >= line && row !== heading && row.fields ? [row.fields.map(plainText)] : [],
  );
  const headings =
    heading?.fields ?? Array.from({ length: Math.max(0, ...below.map(({ length }) => length)) }, () => '');
  const all = parseHeaderRow(headings.slice(0, COLUMNS_MAX), options);
  const columns = all.filter(({ text }) => text !== '');
  const survey = options.surveying;
  if (survey && all.length > 1) {
    const dated = hasNamedRows(all) && !hasTime(all) ? above.filter(dayInLine) : [];
    const reply = { choices: ['date', 'ignore'], ...(dated.length === 1 && { proposed: 'date' }) };
    for (const row of dated)
      survey.questions.push(rejection(row.line, 'line-unclear', { column: textOfLine(row), ...reply }));
    survey.addTable({ line, columns: all, headings, titles: above.map(textOfLine) }, below, options);
  }
  if (heading === undefined) throw new RecordsError('no-table', { line });
  const isKnown = ({ role }: ImportColumn): boolean =>
    role === 'time' || isVitalRole(role) || (hasMeasure(columns) && role !== undefined);
  for (const one of columns) if (!isKnown(one)) yield rejection(line, ...unreadColumn(one, one.index));
  const code = columns.length < 2 ? 'no-table' : hasTime(columns) ? 'no-measure-column' : 'no-time-column';
  throw new RecordsError(code, { line });
}
