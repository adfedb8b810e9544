import type { ImportColumn } from './header-row.ts';
import type { TableLayout } from './layout.ts';
import type { TimeCell } from './parse-time.ts';

export interface TableHeader {
  readonly line: number;
  readonly columns: readonly ImportColumn[];
  /** The date of a table that has none in its rows: from its title, or the name of its file. */
  readonly day?: TimeCell | undefined;
  /** The text of the single-cell row above the heading. */
  readonly caption?: string | undefined;
  /** The conventions of the whole report, if this heading is that of one panel. */
  readonly report?: TableLayout;
}
