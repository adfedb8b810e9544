/** Finds the cells that describe a value, for the readers of vital signs and of laboratory results alike. */
import { recordLaboratoryResult, type LaboratoryResult } from '../../fhir/measure.ts';
import { rejection, WarningCounter, type ParsedItem, type RejectCode } from '../import-item.ts';
import { observationItem, type ReadingForm, type ReadingPlace } from '../observation-item.ts';
import { parseHeadingWith, type ColumnHeading } from './column-heading.ts';
import { withRole, type ColumnRole } from './column-names.ts';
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

/** The values of one time and person in a row. */
export interface RowValues extends ReadingPlace {
  readonly row: TableRow;
  readonly columns: readonly ValueColumn[];
  /** The person they belong to, if the table says so. */
  readonly person: string;
}

/** One of them, which is being converted to a record. */
export type ValueCell = RowValues & { readonly column: ValueColumn };

export const reject = ({ row, column }: ValueCell, code: RejectCode): ParsedItem =>
  rejection(row.line, code, { column: column.text });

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
  /** Problems that affect a whole column, or that one answer would resolve. Each is reported once, at the end. */
  readonly warnings = new WarningCounter();
  readonly rules: ContextRules;
  /** Whether any row has named a measure that can be imported. */
  hasKnown = false;
  readonly #names = new Map<string, ColumnHeading>();
  readonly #companions = new Map<string, ImportColumn | undefined>();
  readonly #contextColumns = new Map<number, readonly ImportColumn[]>();

  constructor(layout: TableLayout, options: TableImportOptions, rules = CONTEXT_RULES) {
    this.layout = layout;
    this.options = options;
    this.rules = rules;
  }

  /** The text of the cell with this role that belongs to a value. */
  beside({ row, column }: ValueCell, role: ColumnRole): string {
    return row.peek(this.companion(column, role));
  }

  /**
   * Finds the column with this role that belongs to a value: the only such column, or else the first one
   * between this value and its neighbour.
   */
  companion(column: ValueColumn, role: ColumnRole): ImportColumn | undefined {
    const key = `${column.index} ${typeof role === 'object' ? role.code : role}`;
    if (!this.#companions.has(key)) {
      const { columns, values } = this.layout;
      const { nested = [], all = [] } = Object.groupBy(withRole(columns, role), ({ parent }) =>
        role === 'unit' && parent ? 'nested' : 'all',
      );
      const next = values.find(({ index }) => index > column.index)?.index ?? Infinity;
      const previous = values.findLast(({ index }) => index < column.index)?.index ?? -1;
      const [from, to] = this.rules.precede(all, this.layout)
        ? [previous, column.index]
        : [column.index, next];
      const isShared =
        all.length === 1 &&
        (values.length === 1 || role === 'unit' || (column.date !== undefined && role !== 'flag'));
      const placed = isShared ? all[0] : all.find(({ index }) => index > from && index < to);
      this.#companions.set(key, nested.find((other) => isBeside(other, column)) ?? placed);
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
    const name = text.replace(/^HK(?:Quantity|Category)TypeIdentifier/, '');
    const heading = this.#names.get(text) ?? parseHeadingWith(name, this.options);
    if (this.#names.size < KEPT_MAX) this.#names.set(text, heading);
    return heading;
  }

  result(
    cell: ValueCell,
    result: LaboratoryResult,
    notes: RowContext['notes'],
    earlier: readonly LaboratoryResult[] = [],
  ): ParsedItem {
    // Release 0.4.0 stored the last of the earlier results with the row's notes.
    const formOf = (one: LaboratoryResult): ReadingForm => ({
      hadNotes: one === earlier.at(-1),
      key: `laboratory|${cell.effective}|${JSON.stringify(one)}`,
      make: (context) => recordLaboratoryResult(one, context),
    });
    const form = formOf(result);
    const others = new Map(earlier.map(formOf).map((one) => [one.key, one]));
    others.delete(form.key);
    const extras = { notes: () => notes, earlier: [...others.values()] };
    return observationItem(cell, form, { column: cell.column.text }, extras);
  }

  /** Some of the names in the rows, if none of them is a measure that can be imported. */
  get onlyUnknown(): string[] {
    return this.hasKnown || this.layout.isLaboratory ? [] : someOf(this.#names.keys());
  }
}
