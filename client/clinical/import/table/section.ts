import { parseLabUnit } from '../../laboratory/lab-units.ts';
import { knownUnit } from '../../codes/units.ts';
import type { ParsedItem } from '../import-item.ts';
import { hasNamedRows, type ImportColumn } from './header-row.ts';
import { isResultCell } from './laboratory-result.ts';
import { RowReader, type TableHeader } from './row-reader.ts';
import type { TableImportOptions } from './table-reader.ts';
import type { SourceRow } from './table-row.ts';

/** Rows sampled before reading, to infer the date order, the decimal separator and the units. */
const SAMPLE_ROWS = 2_000;

/**
 * A heading row with the rows under it; some files have several. The first rows are buffered until their
 * conventions are known.
 */
export class TableSection {
  readonly header: TableHeader;
  readonly #options: TableImportOptions;
  #sample: SourceRow[] = [];
  #rows: RowReader | undefined;

  constructor(header: TableHeader, options: TableImportOptions) {
    this.header = header;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#rows === undefined && this.#sample.length === 0;
  }

  /** Whether a row has a time in this section's time column, and is therefore not a heading. */
  isData({ fields }: SourceRow): boolean {
    return this.header.columns.some(
      ({ role, index }) => role === 'time' && /\p{Nd}/u.test(fields?.[index] ?? ''),
    );
  }

  isRepeatedHeading(columns: readonly ImportColumn[]): boolean {
    return this.header.columns.every(({ text, index }) => text === (columns[index]?.text ?? ''));
  }

  /** Whether data rows may consist only of text, and so look like headings, as in a laboratory report. */
  get hasRowsOfWords(): boolean {
    return hasNamedRows(this.header.columns);
  }

  *push(row: SourceRow): Generator<ParsedItem> {
    if (this.#rows) return yield* this.#rows.push(row);
    this.#sample.push(row);
    if (this.#sample.length >= SAMPLE_ROWS) yield* this.#begin();
  }

  *end(): Generator<ParsedItem> {
    if (this.isEmpty) return yield { kind: 'reject', line: this.header.line, code: 'no-rows', about: {} };
    const rows = this.#rows ?? (yield* this.#begin());
    yield* rows.end();
  }

  *#begin(): Generator<ParsedItem, RowReader> {
    const sample = this.#sample;
    this.#sample = [];
    const hasMoreRows = sample.length >= SAMPLE_ROWS;
    const columns = withUnitsBelow(this.header.columns, sample[0]?.fields ?? []);
    if (columns !== this.header.columns) sample.shift();
    const rows = new RowReader({ ...this.header, columns }, sample, this.#options, hasMoreRows);
    this.#rows = rows;
    for (const row of sample) yield* rows.push(row);
    return rows;
  }
}

/** Whether a row has units and nothing else, as the second row of a heading may. */
export function isUnitRow(row: readonly string[]): boolean {
  const units = row.map(unitIn);
  return (
    units.some((unit) => unit !== undefined) &&
    row.every((cell, i) => units[i] !== undefined || !/\p{Nd}/u.test(cell))
  );
}

function unitIn(cell: string): string | undefined {
  const text = cell.replaceAll(/[()[\]]/g, '').trim();
  return knownUnit(text) !== undefined || (text.includes('/') && parseLabUnit(text)) ? text : undefined;
}

function withUnitsBelow(columns: readonly ImportColumn[], row: readonly string[]): readonly ImportColumn[] {
  if (!isUnitRow(row) || columns.some(({ role }) => role === 'unit')) return columns;
  // In "HIV, positive, F", the F is a status.
  const isResult = ({ role, index }: ImportColumn): boolean =>
    role === 'value' && isResultCell(row[index]?.trim() ?? '') && unitIn(row[index] ?? '') === undefined;
  const isNamed = ({ role, index }: ImportColumn): boolean =>
    (role === 'test' || role === 'kind' || role === 'person') && Boolean(row[index]?.trim());
  if (columns.some(isResult) && columns.some(isNamed)) return columns;
  return columns.map((column) => {
    const writtenUnit = unitIn(row[column.index] ?? '');
    if (writtenUnit === undefined || column.unit !== undefined) return column;
    return { ...column, writtenUnit, unit: knownUnit(writtenUnit) ?? writtenUnit };
  });
}
