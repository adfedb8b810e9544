/**
 * Recognises what releases up to 0.7.0 made of two kinds of table. They folded "2½" to "21⁄2" and the "10⁹" of a name to
 * "109", and did not know some headings of a date, such as "Collected Date". Either can change any later row, so such a
 * table is read a second time, as they read it.
 */
import { digest64, DigestSet } from '../../identity/digest-set.ts';
import { RecordsError } from '../../records-error.ts';
import type { ParsedItem } from '../import-item.ts';
import { normalizeHeading, parseHeading } from '../table/column-heading.ts';
import { isAddedTimeHeading } from '../table/column-names.ts';
import { parseTimeCell } from '../table/parse-time.ts';
import type { SourceRow } from '../table/table-row.ts';
import { withForm } from './earlier-forms.ts';

/** Takes the rows of a table one by one, as `TableReader` does. */
export interface RowSink {
  readonly width: number | undefined;
  push(row: SourceRow): Iterable<ParsedItem>;
  end(): Iterable<ParsedItem>;
}

const labelOf = (cell: string): string => cell.split(':', 1)[0] ?? '';
const hasAddedLabel = (cell: string): boolean =>
  /date|tested/i.test(cell) && isAddedTimeHeading(parseHeading(labelOf(cell)).words);

/** Whether those releases may have read a row in another way. */
export const mayBeMisread = ({ fields }: SourceRow): boolean =>
  (fields ?? []).some(
    (cell) =>
      (/\p{No}/u.test(cell) && /\p{Nd}\p{No}|\p{No}\p{Nd}|[¼-¾⅐-⅟↉]/u.test(cell)) || hasAddedLabel(cell),
  );

/** A row that today's reader reads as those releases read the original. */
function asFolded(row: SourceRow): SourceRow {
  const fold = (cell: string): string =>
    cell.replaceAll(/[^\P{No}⁰¹²³⁴-⁹]/gu, (one) => one.normalize('NFKC'));
  const fields = row.fields?.map((cell, i, all) => {
    const isTitle =
      hasAddedLabel(cell) &&
      (cell.includes(':') || parseTimeCell(all.slice(i + 1).find(Boolean) ?? '')?.date);
    return isTitle
      ? `unread ${normalizeHeading(labelOf(cell))}${cell.slice(labelOf(cell).length)}`
      : fold(cell);
  });
  const covered = row.covered && new Map([...row.covered].map(([index, cell]) => [index, fold(cell)]));
  return { ...row, fields: fields ?? null, ...(covered && { covered }) };
}

/** Reads a table, and adds to each record the form that those releases gave it. */
export class WithFoldedText implements RowSink {
  readonly #table: RowSink;
  /** Undefined once it has refused the table. */
  #earlier: RowSink | undefined;
  /** The earlier records of each line, in the order of their columns. */
  readonly #stored = new Map<number, (ParsedItem | undefined)[]>();
  /** A stored record stands for one row only, so that an equal value of another day is not lost. */
  readonly #claimed = new DigestSet();

  /** @param earlier a reader with the option `isEarlierReading` */
  constructor(table: RowSink, earlier: RowSink) {
    this.#table = table;
    this.#earlier = earlier;
  }

  get width(): number | undefined {
    return this.#table.width;
  }

  push(row: SourceRow): Iterable<ParsedItem> {
    this.#readEarlier((earlier) => earlier.push(asFolded(row)));
    return this.#withForms(this.#table.push(row));
  }

  end(): Iterable<ParsedItem> {
    this.#readEarlier((earlier) => earlier.end());
    return this.#withForms(this.#table.end());
  }

  #readEarlier(read: (earlier: RowSink) => Iterable<ParsedItem>): void {
    try {
      for (const item of this.#earlier ? read(this.#earlier) : []) {
        if (item.kind !== 'record') continue;
        const own = this.#claimed.add(...digest64(item.key ?? item.bytes)) ? item : undefined;
        this.#stored.set(item.line, [...(this.#stored.get(item.line) ?? []), own]);
      }
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      this.#earlier = undefined;
    }
  }

  *#withForms(items: Iterable<ParsedItem>): Generator<ParsedItem> {
    for (const item of items) {
      const stored = item.kind === 'record' ? this.#stored.get(item.line) : undefined;
      const old = stored?.shift();
      if (stored?.length === 0) this.#stored.delete(item.line);
      yield old ? withForm(item, old) : item;
    }
  }
}
