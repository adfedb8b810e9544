import './table.css';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n/translate.ts';
import { Button } from './button.tsx';
import { NotPrinted } from './not-printed.tsx';

export interface DataTableColumn<R> {
  label: string;
  cell: (row: R) => ComponentChildren;
  /** Makes the column sortable. */
  sort?: (row: R) => number | string;
  isNumber?: boolean;
  /** The cell that names the row. */
  isHead?: boolean;
}

interface Sorting {
  /** The index of the sorted column. */
  at: number;
  isDown: boolean;
}

/** A table on wide screens. On a phone each row becomes a block with labels. */
export function Table<R>(props: {
  caption: string;
  /** Hides the caption visually, but not from screen readers, when a heading above says the same. */
  isCaptionHidden?: boolean;
  columns: readonly DataTableColumn<R>[];
  rows: readonly R[];
  keyOf: (row: R) => string;
  /** The number of rows shown initially. */
  pageSize?: number;
}) {
  const { columns, rows, keyOf, pageSize = 50 } = props;
  const [sorting, setSorting] = useState<Sorting>();
  const [shown, setShown] = useState(pageSize);
  const sorted = sortRows(rows, columns, sorting);
  return (
    <div class="table-box">
      <table class="table">
        <caption class={props.isCaptionHidden === true ? 'hidden' : undefined}>{props.caption}</caption>
        <thead>
          <tr>
            {columns.map((column, at) => (
              <HeadCell key={at} at={at} column={column} sorting={sorting} onSort={setSorting} />
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, shown).map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column, at) => {
                const className = column.isNumber === true ? 'number' : undefined;
                return column.isHead === true ? (
                  <th key={at} scope="row" class={className} data-label={column.label}>
                    {column.cell(row)}
                  </th>
                ) : (
                  <td key={at} class={className} data-label={column.label}>
                    {column.cell(row)}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
      <NotPrinted count={sorted.length - shown} />
      {sorted.length > shown ? (
        <Button kind="secondary" onClick={() => setShown(shown + pageSize)}>
          {t('design.table.more', { count: sorted.length - shown })}
        </Button>
      ) : null}
    </div>
  );
}

function HeadCell<R>(props: {
  at: number;
  column: DataTableColumn<R>;
  sorting: Sorting | undefined;
  onSort: (sorting: Sorting) => void;
}) {
  const { at, column, sorting, onSort } = props;
  const className = column.isNumber === true ? 'number' : undefined;
  if (column.sort === undefined) {
    return (
      <th scope="col" class={className}>
        {column.label}
      </th>
    );
  }
  const isThis = sorting?.at === at;
  return (
    <th
      scope="col"
      class={className}
      aria-sort={isThis ? (sorting.isDown ? 'descending' : 'ascending') : 'none'}
    >
      <button
        type="button"
        class="sort"
        aria-label={t('design.table.sort', { column: column.label })}
        onClick={() => onSort({ at, isDown: isThis && !sorting.isDown })}
      >
        {column.label}
      </button>
    </th>
  );
}

function sortRows<R>(
  rows: readonly R[],
  columns: readonly DataTableColumn<R>[],
  sorting: Sorting | undefined,
): readonly R[] {
  const value = sorting && columns[sorting.at]?.sort;
  if (sorting === undefined || value === undefined) return rows;
  const sign = sorting.isDown ? -1 : 1;
  return rows.toSorted((a, b) => {
    const [one, other] = [value(a), value(b)];
    if (typeof one === 'string' && typeof other === 'string') return sign * one.localeCompare(other);
    // Missing values go last in both directions.
    if (Number.isNaN(one)) return Number.isNaN(other) ? 0 : 1;
    if (Number.isNaN(other)) return -1;
    return one < other ? -sign : one > other ? sign : 0;
  });
}
