/**
 * Recognises the readings that earlier releases stored under the wrong day. They ignored the date beside an empty
 * timestamp, and could give such a row the day of the row above. They also gave all reports in a file the date of the
 * first, and could prefer the date of a birth or an order to that of the measurement.
 */
import { digest64, DigestSet } from '../../identity/digest-set.ts';
import type { ParsedItem } from '../import-item.ts';
import { namesOtherEvent } from '../table/column-names.ts';
import type { TableLayout } from '../table/layout.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { RowTimeReader, type RowTime } from '../table/row-time.ts';
import type { TableImportOptions } from '../table/table-options.ts';
import type { TableRow } from '../table/table-row.ts';
import type { TimeGroup } from '../table/time-columns.ts';
import { ValueReader } from '../table/value-reader.ts';
import { withForm } from './earlier-forms.ts';
import { EARLIER_CONTEXT_RULES } from './misread-context.ts';
import type { RowValues } from '../table/value-table.ts';

export class MisdatedRows {
  readonly #reader: RowTimeReader;
  readonly #values: ValueReader;
  readonly #times = new WeakMap<TableRow, RowTime>();
  /** A stored reading stands for one row only, so that an equal value on another day is not lost. */
  readonly #claimed = new DigestSet();

  constructor(group: TimeGroup, layout: TableLayout, options: TableImportOptions) {
    const earlier = { ...layout, otherDates: [], isNoonMidnight: true };
    this.#reader = new RowTimeReader({ ...group, fallback: {} }, earlier);
    this.#values = new ValueReader(layout, { ...options, repeats: 'merge' }, EARLIER_CONTEXT_RULES);
  }

  /** Must be called for every row, in order. */
  push(row: TableRow, hasValue: boolean, isInLaterReport: boolean): void {
    const time = this.#reader.read(row, hasValue);
    const { date, clock } = this.#reader.group;
    const isOtherEvent = [date, clock].some((column) => namesOtherEvent(column?.text ?? ''));
    if (isOtherEvent || (date ? isBlankCell(row.peek(date)) : isInLaterReport)) this.#times.set(row, time);
  }

  /** Adds the forms in which a row's readings may be stored. */
  withEarlierForms(items: readonly ParsedItem[], place: RowValues): ParsedItem[] {
    const time = this.#times.get(place.row);
    const misdated = time && 'iso' in time && { ...place, row: place.row.copy(), effective: time.iso };
    const earlier = misdated ? [...this.#values.read(misdated)].flatMap((one) => one.items) : [];
    return items.map((item, i) => {
      if (item.kind !== 'record') return item;
      this.#claimed.add(...digest64(item.key ?? item.bytes));
      const old = earlier.length === items.length ? earlier[i] : undefined;
      if (old?.kind !== 'record' || !this.#claimed.add(...digest64(old.key ?? old.bytes))) return item;
      return withForm(item, old);
    });
  }
}
