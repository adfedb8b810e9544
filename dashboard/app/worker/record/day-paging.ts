import { localDay } from '../../i18n/local-time.ts';
import type { RecordListRow } from './record-list.ts';

/** The day on which a record begins. A device's readings may go on into the next. */
const dayOf = ({ read }: RecordListRow): string => localDay(read?.written ?? '');

/** The row with only its readings of some days; nothing if it has none on them. */
function onDays(row: RecordListRow, isWanted: (day: string) => boolean): RecordListRow[] {
  if (!row.series?.length) return isWanted(dayOf(row)) ? [row] : [];
  const series = row.series.filter(({ day }) => isWanted(day));
  return series.length === 0 ? [] : [{ ...row, series }];
}

/**
 * The first `count` rows plus the rest of their last day, unless that would more than double them. Device
 * measurements of that day are never cut, because they are summed into one row.
 * @param rows newest first
 */
export function takeWholeDays(rows: readonly RecordListRow[], count: number): RecordListRow[] {
  const shown = rows.slice(0, count);
  const last = shown.at(-1);
  if (last === undefined) return [];
  const lastDay = dayOf(last);
  const rest = rows.slice(count).flatMap((row) => onDays(row, (day) => day >= lastDay));
  const taken = [...shown, ...(rest.length <= count ? rest : rest.filter(({ series }) => series !== null))];
  // If no record is left for a later page, none may lose its earlier readings.
  return taken.length === rows.length ? [...rows] : taken;
}

/**
 * Drops the oldest day of a device whose older records were not opened, since that day may be incomplete. The day
 * stays if it is the only one.
 * @param rows newest first
 */
export function dropPartialDay(
  rows: readonly RecordListRow[],
  devices: ReadonlySet<string>,
): readonly RecordListRow[] {
  const measured = rows.filter(({ series }) => series !== null);
  const oldest = new Map(
    measured.filter(({ writer }) => devices.has(writer)).map((row) => [row.writer, dayOf(row)]),
  );
  const begun = [...oldest.values()].toSorted().at(-1);
  if (begun === undefined) return rows;
  const kept = rows.flatMap((row) => (row.series === null ? row : onDays(row, (day) => day > begun)));
  return kept.some(({ series }) => series !== null) ? kept : rows;
}
