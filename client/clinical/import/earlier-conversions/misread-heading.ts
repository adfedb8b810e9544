/**
 * Recognises the rows that releases up to 0.6.0 read under the wrong heading. They missed a report's later headings,
 * the specimen in its title, and some units in a second heading row.
 */
import { digest64, DigestSet } from '../../identity/digest-set.ts';
import type { ParsedItem } from '../import-item.ts';
import type { RowReader } from '../table/row-reader.ts';
import type { SourceRow } from '../table/table-row.ts';
import { withForm } from './earlier-forms.ts';

export class MisreadHeading {
  readonly #rows: RowReader;
  /** The earlier records of each line, in the order of their columns. */
  readonly #stored = new Map<number, (ParsedItem | undefined)[]>();
  /** A stored record stands for one row only, so that an equal value of another specimen is not lost. */
  readonly #claimed = new DigestSet();

  /** @param rows reads under the heading that those releases used */
  constructor(rows: RowReader) {
    this.#rows = rows;
  }

  /** Must be called for every row, in order. */
  push(row: SourceRow, wasMisread: boolean): void {
    for (const item of this.#rows.push(row)) {
      if (item.kind !== 'record') continue;
      const own = this.#claimed.add(...digest64(item.key ?? item.bytes)) ? item : undefined;
      if (wasMisread) this.#stored.set(item.line, [...(this.#stored.get(item.line) ?? []), own]);
    }
  }

  *withEarlierForms(items: Iterable<ParsedItem>): Generator<ParsedItem> {
    for (const item of items) {
      const stored = item.kind === 'record' ? this.#stored.get(item.line) : undefined;
      const old = stored?.shift();
      if (stored?.length === 0) this.#stored.delete(item.line);
      yield old ? withForm(item, old) : item;
    }
  }
}
