/** Completes dates that are spread over several columns, or that lack their year. */
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { DATE_PARTS, withRole, type DatePart } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { parseTimeCell, type DateOrder } from './parse-time.ts';
import { sampleCells, type SampleRows } from './time-columns.ts';

const HALF_YEAR = 6.5;
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

/** Puts a year into "3/14", "14.03. 08:15" or "14 Mar". */
export const withYear = (cell: string, year: number | string): string =>
  /^\d\d?[-./]\d/.test(cell)
    ? cell.replace(/^(\d\d?([-./])\d\d?)\.?(?=$|[ ,])/, (_, day: string, mark: string) => day + mark + year)
    : cell.replace(/(?=,? \d\d?:\d\d|$)/, ` ${year}`);

const hasDate = (cell: string): boolean => parseTimeCell(cell)?.date !== undefined;

/** 2000 is a leap year. */
export const lacksYear = (cell: string): boolean => !hasDate(cell) && hasDate(withYear(cell, 2000));

/** The columns that hold parts of a date: those that the user has named, and "Year", "Month" and "Day" if all are there. */
function partsOf(columns: readonly ImportColumn[], isDated: boolean): Map<DatePart, ImportColumn> {
  const find = (part: DatePart, mayBeHeaded: boolean): ImportColumn | undefined =>
    columns.find(({ answer }) => answer === part) ??
    columns.find(({ answer, words }) => mayBeHeaded && !answer && words === part.replace(' of month', ''));
  const isWhole = !isDated && Boolean(find('month', true) && find('day of month', true));
  return new Map(
    DATE_PARTS.flatMap((part) => {
      const column = find(part, isWhole || (part === 'year' && !isDated));
      return column ? [[part, column]] : [];
    }),
  );
}

export class DateParts {
  readonly parts: ReadonlyMap<DatePart, ImportColumn>;
  /** The column that receives the whole date. */
  readonly index: number;
  readonly #firstYear: number | undefined;
  #year: number | undefined;
  #month: number | undefined;
  readonly #sample: SampleRows;
  #direction: number | undefined;

  /** @param year that of the first row, if the user has given it */
  constructor(columns: readonly ImportColumn[], rows: SampleRows, year: number | undefined) {
    const times = withRole(columns, 'time');
    const holding = (test: (cell: string) => boolean): ImportColumn | undefined =>
      times.find(({ index }) => sampleCells(rows, index).some(test));
    const dated = holding(hasDate);
    this.parts = partsOf(columns, dated !== undefined);
    this.index = (this.parts.get('day of month') ?? dated ?? holding(lacksYear))?.index ?? -1;
    this.#sample = rows;
    this.#firstYear = year;
    this.#year = year;
  }

  /**
   * Moves the whole date into one cell.
   * @param rows given if the rows come in order, so that the year can turn
   */
  complete(cells: string[], rows?: { readonly order: DateOrder | undefined }): string[] {
    if (this.index < 0 || (this.parts.size === 0 && this.#year === undefined)) return cells;
    const [year, hour, minute] = (['year', 'hour', 'minute'] as const).map((part) => this.#part(cells, part));
    let date = this.#dateIn(cells);
    if (isBlankCell(date)) return cells;
    if (lacksYear(date)) {
      const known = year || (rows ? this.#yearOf(date, rows.order) : this.#firstYear);
      if (known) date = withYear(date, known);
    }
    for (const { index } of this.parts.values()) if (index < cells.length) cells[index] = '';
    const clock = hour && /^\d+$/.test(hour) ? `${hour}:${(minute ?? '').padStart(2, '0')}` : hour;
    cells[this.index] = `${date} ${clock}`.trim();
    return cells;
  }

  /** The year turns where the month jumps against the table's direction. If that is unknown, so is the year from there on. */
  #yearOf(cell: string, order: DateOrder | undefined): number | undefined {
    if (this.#year === undefined) return undefined;
    this.#direction ??= directionOf(
      this.#sample.map((row) => monthOf(this.#dateIn(row), order)).filter(Boolean),
    );
    const month = monthOf(cell, order);
    const step = month - (this.#month ?? month);
    this.#month = month;
    if (Math.abs(step) <= HALF_YEAR || Math.sign(step) === this.#direction) return this.#year;
    this.#year = this.#direction !== 0 || Math.abs(step) > 10.5 ? this.#year - Math.sign(step) : undefined;
    return this.#year;
  }

  #dateIn(cells: readonly string[]): string {
    const [month, day] = [this.#part(cells, 'month'), this.#part(cells, 'day of month')];
    return day ? `${day} ${MONTHS[Number(month) - 1] ?? month}` : (cells[this.index] ?? '');
  }

  #part(cells: readonly string[], part: DatePart): string {
    const cell = cells[this.parts.get(part)?.index ?? -1] ?? '';
    return isBlankCell(cell) ? '' : cell.replace(/^(\d+)\.0+$/, '$1');
  }
}

/** A date's month, with its day as a small fraction; 0 if it is no date. */
function monthOf(cell: string, order: DateOrder | undefined): number {
  const { date: [first, second, third] = [0, 0, 0], isOpen } = parseTimeCell(withYear(cell, 2000)) ?? {};
  const [month, day] = isOpen ? (order === 'mdy' ? [first, second] : [second, first]) : [second, third];
  return month + day / 1000;
}

/** 1 if most small steps go forwards, -1 if they go backwards, and otherwise 0. */
function directionOf(months: readonly number[]): number {
  const steps = months.slice(1).map((month, i) => month - (months[i] ?? month));
  return Math.sign(steps.reduce((sum, step) => sum + (Math.abs(step) <= HALF_YEAR ? Math.sign(step) : 0), 0));
}
