/** The days under which an earlier import may have stored a table's row, by another year, order or column of dates. */
import { DAY_MS } from '#base';
import {
  DATE_ORDERS,
  localMsIn,
  parseTimeCell,
  withDayAndMonthExchanged,
  type RowReading,
} from '#client/clinical';

/** A category and month that has erased or withheld readings. */
export interface DecidedPlace {
  readonly category: string;
  readonly month: string;
  /** When the last of them was stored. */
  readonly storedMs: number;
}

/** The readings of a row share its cells. */
const writtenTimes = new WeakMap<readonly string[], number[]>();

/** Every time that a row's cells may state, as on the clock. */
function timesIn(row: readonly string[]): number[] {
  const times =
    writtenTimes.get(row) ??
    row
      .map((cell) => parseTimeCell(cell))
      .flatMap((cell) => DATE_ORDERS.map((order) => localMsIn(cell, order, Date.now())))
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
  const written = timesIn(row);
  const times = [time, withDayAndMonthExchanged(time), ...written.map((ms) => new Date(ms).toISOString())];
  const days = [...new Set(times.map((one) => one.slice(4, 10)))];
  // No import has stored a row before its date, so new readings never resemble last year's.
  const earliestMs = written.length > 0 && !isYearGiven ? Math.min(...written) - DAY_MS : 0;
  return places
    .filter(({ storedMs }) => storedMs >= earliestMs)
    .flatMap(({ category, month }) =>
      days.flatMap((day) =>
        day.startsWith(month.slice(4)) ? { category, time: month.slice(0, 4) + day } : [],
      ),
    );
}
