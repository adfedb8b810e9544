import { DAY_MS } from '#base';

/** The epochs from which spreadsheets count days. Files created on an old Mac use 1904. */
export const SPREADSHEET_EPOCHS = [1900, 1904] as const;
export type SpreadsheetEpoch = (typeof SPREADSHEET_EPOCHS)[number];

/** Serial dates for the years 1982 to 2068, in either epoch. */
export const isSerialDate = (cell: string): boolean => /^[345]\d{4}(?:[.,]\d+)?$/.test(cell);

const DAYS_BETWEEN = 1_462;

/** Converts a serial date to milliseconds, as if it were UTC, rounded to the second. */
const msOfDays = (days: number, since: SpreadsheetEpoch): number =>
  Date.UTC(1899, 11, 30) + Math.round((days + (since === 1904 ? DAYS_BETWEEN : 0)) * 86_400) * 1000;

/**
 * Formats as `2026-03-13`, with the time of day if the number has a fraction. A fraction alone gives only a
 * time.
 */
export function formatSerialDate(days: number, since: SpreadsheetEpoch, hasClock = days % 1 !== 0): string {
  const iso = new Date(msOfDays(days, since)).toISOString();
  if (days < 1) return iso.slice(11, 19);
  return hasClock ? iso.slice(0, 19).replace('T', ' ') : iso.slice(0, 10);
}

const parseSerialDate = (cell: string): number => Number(cell.replace(',', '.'));

export const withSerialDate = (cell: string, since: SpreadsheetEpoch | undefined): string =>
  since && isSerialDate(cell) ? formatSerialDate(parseSerialDate(cell), since) : cell;

/**
 * The only epoch that puts none of these days in the future; undefined if both qualify or there are no dates.
 */
export function inferSpreadsheetEpoch(cells: readonly string[], nowMs: number): SpreadsheetEpoch | undefined {
  const days = cells.filter(isSerialDate).map(parseSerialDate);
  const isPast = (since: SpreadsheetEpoch): boolean =>
    days.every((count) => msOfDays(count, since) <= nowMs + DAY_MS);
  return days.length > 0 && isPast(1900) && !isPast(1904) ? 1900 : undefined;
}
