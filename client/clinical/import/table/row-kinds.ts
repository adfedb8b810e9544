/** Tells the kinds of row in a table apart. These tests have no state. */
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { isEntryTime } from './column-names.ts';
import { hasNamedRows, hasTime, type ImportColumn } from './header-row.ts';
import { parseTimeCell } from './parse-time.ts';
import type { TableHeader } from './table-header.ts';
import type { TableSection } from './section.ts';
import { plainText, type SourceRow } from './table-row.ts';
import { filledCells } from './title-lines.ts';

/** Whether a section is a laboratory report, whose date stands above its rows. */
export const isReport = (section: TableSection | undefined): boolean =>
  section !== undefined && !hasTime(section.header.columns);

/**
 * Classifies a row that opens no section, but may be a heading within one.
 * @param own the row, read as a heading
 * @param subheading the heading of the rows above, if it is not the section's
 */
export function innerHeadingKind(
  own: readonly ImportColumn[],
  section: TableSection,
  subheading: TableHeader | undefined,
): 'panel' | 'repeated' | 'dated-panel' | undefined {
  if (isReport(section) && (hasNamedRows(own) || headsPreviousValues(own, section.header.columns)))
    return 'panel';
  if (section.isRepeatedHeading(own)) return 'repeated';
  return isDatedPanelHeading(own, (subheading ?? section.header).columns) ? 'dated-panel' : undefined;
}

export const isDatedUnder = ({ columns }: TableHeader, { fields }: SourceRow): boolean =>
  columns.some(({ role, index }) => role === 'time' && /\d/.test(fields?.[index] ?? ''));

/** Whether a row has only words in its first cell, as the title of a table does. */
export function isCaption(row: SourceRow): boolean {
  const [text = '', other] = filledCells(row);
  return other === undefined && /^\D+$/.test(text) && plainText(row.fields?.[0] ?? '') === text;
}

/** Tells a row such as ",Potassium,4.1" from a heading row whose date column has no name. */
export function isUndatedResult(columns: readonly ImportColumn[], isAfterGap: boolean): boolean {
  const [first, ...others] = columns;
  if (first?.role !== 'time' || first.words !== '' || hasNamedRows(columns)) return false;
  return !isAfterGap || others.some(({ words }) => /^\d/.test(words));
}

/** Whether a row such as "Haematology,Unit,2026-03-13" heads a further panel of a cumulative report. */
const isDatedPanelHeading = (own: readonly ImportColumn[], above: readonly ImportColumn[]): boolean =>
  (above[0]?.role === 'test' || above[0]?.role === 'kind') &&
  above.some(({ date, index }) => date && parseTimeCell(own[index]?.text ?? '')?.date) &&
  above.some(({ role, index, text }) => (role === 'unit' || role === 'range') && own[index]?.text === text);

/**
 * Classifies a row of a cumulative report that has only a label and dates, some of which are not those of its heading.
 * Without a label, or with "Date", they date the results below. "Haematology" may head a panel, but "LMP" is a test.
 */
export function dateRowKind(
  row: SourceRow,
  own: readonly ImportColumn[],
  above: readonly ImportColumn[],
): 'heading' | 'unclear' | undefined {
  if (above[0]?.role !== 'test' && above[0]?.role !== 'kind') return undefined;
  if (!above.some(({ date }) => date)) return undefined;
  const [label = '', ...cells] = (row.fields ?? []).map(plainText);
  const dates = cells.map((cell) => parseTimeCell(cell)?.date);
  const isDated = (i: number): boolean =>
    dates[i] !== undefined && (i + 1 >= above.length || above[i + 1]?.date !== undefined);
  if (cells.some((cell, i) => !isBlankCell(cell) && !isDated(i))) return undefined;
  if (dates.every((date, i) => date === undefined || String(date) === String(above[i + 1]?.date?.date)))
    return undefined;
  if (isEntryTime(own[0]?.words ?? '')) return undefined;
  return label === '' || own[0]?.words === 'date' ? 'heading' : 'unclear';
}

/** Whether a heading such as "Test,Previous,Current" puts earlier values where the results were. */
const headsPreviousValues = (own: readonly ImportColumn[], above: readonly ImportColumn[]): boolean =>
  own.some(({ role }) => role === 'test' || role === 'kind') &&
  above.some(
    ({ role, index }) =>
      role === 'value' && /^(?:prev|prior|vorwert|vorbefund)/.test(own[index]?.words ?? ''),
  );

export function looksLikeData(row: SourceRow): boolean {
  const [first = '', ...others] = filledCells(row);
  return parseTimeCell(first)?.date !== undefined && others.some((cell) => /^\d[\d.,/]*$/.test(cell));
}
