/** Finds the cells that describe a value, for the readers of vital signs and of laboratory results alike. */
import { recordLaboratoryResult, type LaboratoryResult } from '../../fhir/measure.ts';
import type { ParsedItem, RejectCode, RejectDetails, WarningCounter } from '../import-item.ts';
import { observationItem, type ReadingForm } from '../observation-item.ts';
import { parseHeadingWith, type ColumnHeading } from './column-heading.ts';
import type { ColumnRole } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import type { TableLayout, ValueColumn } from './layout.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { isResultCell } from './laboratory-result.ts';
import { someOf } from './proposals.ts';
import {
  CONTEXT_RULES,
  contextColumns,
  readRowContext,
  type ContextRules,
  type RowContext,
} from './row-context.ts';
import type { TableImportOptions } from './table-options.ts';
import type { TableRow } from './table-row.ts';
import { isBeside } from './time-columns.ts';

/**
 * Maximum number of cached names, and of blood pressure halves that wait for their other half in a later row.
 */
export const KEPT_MAX = 10_000;

/** Matches `1,125` and `250.000`, whose mark may be decimal or may group thousands. */
export const OPEN_MARK = /^[<>≤≥= +-]*[1-9]\d{0,2}([.,])\d{3}(?![\d.,eE])/;

/** A value cell that is being converted to a record. */
export interface ValueCell {
  readonly row: TableRow;
  readonly column: ValueColumn;
  readonly effective: string;
  /** The person it belongs to, if the table says so. */
  readonly person: string;
}

export const reject = (
  { row, column }: ValueCell,
  code: RejectCode,
  about: RejectDetails = {},
): ParsedItem => ({
  kind: 'reject',
  line: row.line,
  code,
  about: { column: column.text, ...about },
});

/**
 * Whether a value cell has content, or is the missing result of a test with a comment such as "haemolysed,
 * repeat".
 */
export function hasValue(row: TableRow, column: ValueColumn, layout: TableLayout): boolean {
  const { isLaboratory, at, columns, values } = layout;
  if (!isLaboratory) return !isBlankCell(row.peek(column));
  return (
    isResultCell(row.peek(column)) ||
    (values.length === 1 &&
      !isBlankCell(row.peek(at.name)) &&
      columns.some((other) => other.role === 'note' && !isBlankCell(row.peek(other))))
  );
}

export class ValueTable {
  readonly layout: TableLayout;
  readonly options: TableImportOptions;
  readonly warnings: WarningCounter;
  readonly headerLine: number;
  readonly rules: ContextRules;
  /** Whether any row has named a measure that can be imported. */
  hasKnown = false;
  readonly #names = new Map<string, ColumnHeading>();
  readonly #companions = new Map<string, ImportColumn | undefined>();
  readonly #contextColumns = new Map<number, readonly ImportColumn[]>();

  constructor(
    layout: TableLayout,
    options: TableImportOptions,
    warnings: WarningCounter,
    headerLine: number,
    rules = CONTEXT_RULES,
  ) {
    this.rules = rules;
    this.layout = layout;
    this.options = options;
    this.warnings = warnings;
    this.headerLine = headerLine;
  }

  /**
   * Finds the column with this role that belongs to a value: the only such column, or else the first one
   * between this value and its neighbour.
   */
  companion(column: ValueColumn, role: ColumnRole): ImportColumn | undefined {
    const key = `${column.index} ${typeof role === 'object' ? role.code : role}`;
    if (!this.#companions.has(key)) {
      const { columns, values } = this.layout;
      const isNested = (other: ImportColumn): boolean => role === 'unit' && Boolean(other.parent);
      const all = columns.filter((other) => other.role === role && !isNested(other));
      const own = columns.find((other) => other.role === role && isNested(other) && isBeside(other, column));
      const next = values.find(({ index }) => index > column.index)?.index ?? Infinity;
      const previous = values.findLast(({ index }) => index < column.index)?.index ?? -1;
      const [from, to] = this.rules.precede(all, this.layout)
        ? [previous, column.index]
        : [column.index, next];
      const isShared =
        all.length === 1 &&
        (values.length === 1 || role === 'unit' || (column.date !== undefined && role !== 'flag'));
      this.#companions.set(
        key,
        own ?? (isShared ? all[0] : all.find(({ index }) => index > from && index < to)),
      );
    }
    return this.#companions.get(key);
  }

  /**
   * Consumes the cells that describe a value.
   * @param placed columns that already have a field in the value's record
   */
  rowContext({ row, column }: ValueCell, placed: readonly (ImportColumn | undefined)[] = []): RowContext {
    const columns = this.#contextColumns.get(column.index) ?? contextColumns(column, this.layout, this.rules);
    this.#contextColumns.set(column.index, columns);
    const unplaced = columns.filter((other) => !placed.includes(other));
    const test = row.peek(this.layout.at.name) || column.name;
    const titles = [row.caption, this.options.part ?? ''];
    return readRowContext(row, unplaced, (unread) => this.rules.specimenOf(test, unread, titles));
  }

  nameOf(text: string): ColumnHeading {
    const known = this.#names.get(text);
    if (known) return known;
    const heading = parseHeadingWith(
      text.replace(/^HK(?:Quantity|Category)TypeIdentifier/, ''),
      this.options,
    );
    if (this.#names.size < KEPT_MAX) this.#names.set(text, heading);
    return heading;
  }

  result(
    { row, column, effective }: ValueCell,
    result: LaboratoryResult,
    notes: RowContext['notes'],
    earlier: readonly LaboratoryResult[] = [],
    asText = result,
  ): ParsedItem {
    const formOf = (one: LaboratoryResult): ReadingForm => ({
      hadNotes: one === asText,
      key: `laboratory|${effective}|${JSON.stringify(one)}`,
      make: (id: string) => recordLaboratoryResult(one, this.measureContext(id, effective)),
    });
    const { key, make } = formOf(result);
    const others = new Map([...earlier, asText].map(formOf).map((form) => [form.key, form]));
    others.delete(key);
    return observationItem(
      row.line,
      key,
      make,
      { column: column.text },
      { notes: () => notes, earlier: [...others.values()] },
    );
  }

  measureContext(id: string, effective: string) {
    const { subject } = this.options;
    return { id, subject, effective, performer: subject };
  }

  /** Some of the names in the rows, if none of them is a measure that can be imported. */
  get onlyUnknown(): string[] {
    return this.hasKnown || this.layout.isLaboratory ? [] : someOf(this.#names.keys());
  }
}
