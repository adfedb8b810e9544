import { localDay } from '../../i18n/local-time.ts';
import type { RecordListRow } from './record-list.ts';

const dayOf = ({ read }: RecordListRow): string => localDay(read?.written ?? '');

/**
 * The first `count` rows plus the rest of their last day, unless that would more than double them. Device
 * measurements of that day are never cut, because they are summed into one row.
 * @param rows newest first
 */
export function takeWholeDays(rows: readonly RecordListRow[], count: number): RecordListRow[] {
  const shown = rows.slice(0, count);
  const last = shown.at(-1);
  const rest = rows.slice(count).filter((row) => last !== undefined && dayOf(row) === dayOf(last));
  return [...shown, ...(rest.length <= count ? rest : rest.filter(({ series }) => series !== null))];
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
  if (begun === undefined || !measured.some((row) => dayOf(row) > begun)) return rows;
  return rows.filter((row) => row.series === null || dayOf(row) > begun);
}
