/** The days under which an earlier import may have stored a table's row, by another year, epoch, order or column. */
import { DAY_MS } from '#base';
import {
  DATE_ORDERS,
  localMsIn,
  parseTimeCell,
  withDayAndMonthExchanged,
  withSerialDate,
  withYear,
  type RowReading,
} from '#client/clinical';

/** A category and month that has erased or withheld readings. */
export interface DecidedPlace {
  readonly category: string;
  readonly month: string;
  /** When the last of them was stored. */
  readonly storedMs: number;
}

/** The distance between the two epochs of spreadsheets. */
const EPOCHS_APART_MS = 1_462 * DAY_MS;

const dayAt = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** A column that is not read as the time keeps its serial numbers, and gets no year. A decimal is no day and month. */
const timeCellOf = (cell: string, year: string) =>
  parseTimeCell(withSerialDate(cell, 1900)) ??
  (Number.isNaN(Number(cell)) ? parseTimeCell(withYear(cell, year)) : undefined);

/** The readings of a row share its cells. */
const writtenTimes = new WeakMap<readonly string[], number[]>();

/** Every time that a row's cells may state, as on the clock. */
function timesIn(row: readonly string[], year: string): number[] {
  const times =
    writtenTimes.get(row) ??
    row
      .map((cell) => timeCellOf(cell, year))
      .flatMap((cell) => DATE_ORDERS.map((order) => localMsIn(cell, order)))
      .filter(Number.isFinite);
  writtenTimes.set(row, times);
  return times;
}

/**
 * @param isYearGiven set if the user has named the year, which the row's cells then show as their own
 * @returns those of the days that lie in one of the places, each with that place's category
 */
export function possibleDays(
  { time }: RowReading,
  row: readonly string[],
  places: readonly DecidedPlace[],
  isYearGiven: boolean,
): Pick<RowReading, 'category' | 'time'>[] {
  const written = timesIn(row, time.slice(0, 4));
  const times = [time, withDayAndMonthExchanged(time), ...written.map(dayAt)];
  const days = [...new Set(times.map((one) => one.slice(4, 10)))];
  const inOtherEpoch = [-1, 1].map((sign) => dayAt(Date.parse(time.slice(0, 10)) + sign * EPOCHS_APART_MS));
  // No import has stored a row before its date, so new readings never resemble last year's.
  const earliestMs = written.length > 0 && !isYearGiven ? Math.min(...written) - DAY_MS : 0;
  return places
    .filter(({ storedMs }) => storedMs >= earliestMs)
    .flatMap(({ category, month }) =>
      [...days.map((day) => month.slice(0, 4) + day), ...inOtherEpoch]
        .filter((day) => day.startsWith(month))
        .map((day) => ({ category, time: day })),
    );
}
