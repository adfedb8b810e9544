/** The context of a value: the other cells of its row, and the titles above it. */
import { namesOtherSpecimen } from '../../meaning/specimen.ts';
import type { RowNote } from '../observation-item.ts';
import type { ColumnRole } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { isBloodSpecimen } from './laboratory-result.ts';
import type { TableLayout, ValueColumn } from './layout.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import type { TableRow } from './table-row.ts';

export interface RowContext {
  /** `Heading: cell` for each cell that has no field in the record. Comments are added without a heading. */
  readonly notes: readonly RowNote[];
  /** The cell or title that names a specimen other than blood; '' if there is none. */
  readonly specimen: string;
  /** Whether the row has words that we do not understand, which may change what the value means. */
  readonly hasUnreadWords: boolean;
}

/**
 * Maximum notes per value. Every value repeats its row's notes, which would multiply in a table with hundreds
 * of columns.
 */
const NOTES_MAX = 24;
const KEPT_ROLES: ReadonlySet<ColumnRole | undefined> = new Set([
  undefined,
  'note',
  'kind',
  'specimen',
] as const);

/**
 * Returns the columns that may describe a value. If several have the same heading, as for morning and
 * evening, the next one after the value is used.
 */
export function contextColumns(
  value: ValueColumn,
  { columns, at, groups, format }: TableLayout,
): ImportColumn[] {
  const used = new Set(
    [at.name, at.event, ...groups.map(({ meridiem }) => meridiem)].map((one) => one?.index),
  );
  // In a sensor's or app's log, the other columns only hold ids and counters, repeated over thousands of
  // rows.
  const isLog = format !== undefined && format.value === undefined;
  const kept = columns.filter(
    ({ role, index, person, wasUnread }) =>
      (isLog ? role === 'note' : KEPT_ROLES.has(role) || (wasUnread === true && index !== value.index)) &&
      !used.has(index) &&
      (person ?? value.person) === value.person,
  );
  return [...Map.groupBy(kept, ({ text, index }) => text || index).values()].flatMap(
    (same) => same.find(({ index }) => index > value.index) ?? same.slice(-1),
  );
}

const isUnread = ({ role }: ImportColumn): boolean => role === undefined || role === 'kind';

/** @param titles the nearest first */
export function readRowContext(
  row: TableRow,
  columns: readonly ImportColumn[],
  titles: readonly string[],
): RowContext {
  const cells = columns
    .map((column) => ({ column, text: row.peek(column) }))
    .filter(({ text }) => !isBlankCell(text));
  const kept = cells.slice(0, NOTES_MAX);
  const isValue = ({ role }: ImportColumn): boolean => !KEPT_ROLES.has(role);
  for (const { column } of kept) if (!isValue(column)) row.take(column);
  const unread = cells.filter(({ column }) => isUnread(column)).map(({ text }) => text);
  const stated = cells.find(({ column }) => column.role === 'specimen')?.text;
  const specimen = stated ?? [...unread, ...titles].find(namesOtherSpecimen) ?? '';
  return {
    notes: kept.map(({ column, text }) => ({
      text: column.role === 'note' || column.text === '' ? text : `${column.text}: ${text}`,
      isUnread: isUnread(column),
      isObsolete: isValue(column),
    })),
    specimen: isBloodSpecimen(specimen) ? '' : specimen,
    hasUnreadWords: stated === undefined && unread.some((text) => /\p{L}/u.test(text)),
  };
}
