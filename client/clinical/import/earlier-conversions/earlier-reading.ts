/** Reads a table a second time, as an earlier release read it, to recognise what that release stored. */
import { digest64, DigestSet } from '../../identity/digest-set.ts';
import { RecordsError } from '../../records-error.ts';
import type { ParsedItem } from '../import-item.ts';
import type { SourceRow } from '../table/table-row.ts';
import { withForm } from './earlier-forms.ts';

/** Takes the rows of a table one by one, as `TableReader` does. */
export interface RowSink {
  readonly widthOf: () => number | undefined;
  push(row: SourceRow): Iterable<ParsedItem>;
  end(): Iterable<ParsedItem>;
}

const signOf = (item: ParsedItem): string | undefined =>
  item.kind === 'record' ? /^(?!laboratory)[^|]*/.exec(item.key ?? '')?.[0] : undefined;
/** That release may have read the row's vital signs in another order, or left one out. */
const mayBeSame = (a: ParsedItem, b: ParsedItem): boolean =>
  !signOf(a) || !signOf(b) || signOf(a) === signOf(b);

/** The records that an earlier release made of a table's lines, which are paired with today's in their order. */
export class EarlierLines {
  /** The earlier records of each line, in the order of their columns. */
  readonly #stored = new Map<number, (ParsedItem | undefined)[]>();
  /** A stored record stands for one row only, so that an equal value of another day is not lost. */
  readonly #claimed = new DigestSet();
  readonly #mayBeSame: typeof mayBeSame;

  constructor(mayPair: typeof mayBeSame = () => true) {
    this.#mayBeSame = mayPair;
  }

  /** @param wasMisread false for records that only keep a later row from claiming them */
  add(items: Iterable<ParsedItem>, wasMisread = true): void {
    for (const item of items) {
      if (item.kind !== 'record') continue;
      const own = this.#claimed.add(...digest64(item.key ?? item.bytes)) ? item : undefined;
      if (wasMisread) this.#stored.set(item.line, [...(this.#stored.get(item.line) ?? []), own]);
    }
  }

  *withForms(items: Iterable<ParsedItem> = []): Generator<ParsedItem> {
    for (const item of items) {
      const stored = item.kind === 'record' ? this.#stored.get(item.line) : undefined;
      const at = stored?.findIndex((one) => one === undefined || this.#mayBeSame(one, item)) ?? -1;
      const [old] = at < 0 ? [] : (stored?.splice(at, 1) ?? []);
      if (stored?.length === 0) this.#stored.delete(item.line);
      yield old ? withForm(item, old) : item;
    }
  }
}

/**
 * Reads a table, and adds to each record the form that an earlier release gave it.
 * @param asEarlier changes a row before the earlier reader gets it
 */
export function withEarlierReading(
  table: RowSink,
  earlier: RowSink,
  asEarlier: (row: SourceRow) => SourceRow,
): RowSink {
  const stored = new EarlierLines(mayBeSame);
  let isRefused = false;
  const read = (row?: SourceRow): Iterable<ParsedItem> => {
    try {
      if (!isRefused) stored.add(row ? earlier.push(asEarlier(row)) : earlier.end());
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      isRefused = true;
    }
    return stored.withForms(row ? table.push(row) : table.end());
  };
  return { widthOf: table.widthOf, push: read, end: read };
}
