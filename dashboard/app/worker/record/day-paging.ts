import type { RecordListRow } from './record-list.ts';

const dayOf = ({ read }: RecordListRow): string => read?.written.slice(0, 10) ?? '';

/**
 * The first `count` lines and the rest of their last day, unless that is as many again. What devices measured on it is never
 * cut: it is added up into one line.
 * @param lines the newest first
 */
export function takeWholeDays(lines: readonly RecordListRow[], count: number): RecordListRow[] {
  const shown = lines.slice(0, count);
  const last = shown.at(-1);
  const rest = lines.slice(count).filter((line) => last !== undefined && dayOf(line) === dayOf(last));
  return [...shown, ...(rest.length <= count ? rest : rest.filter(({ row }) => row !== null))];
}

/**
 * Of a device of which only the newest records were opened, the oldest day may have more: it waits with the earlier ones, unless
 * there is no other.
 * @param lines the newest first
 */
export function dropPartialDay(
  lines: readonly RecordListRow[],
  devices: ReadonlySet<string>,
): readonly RecordListRow[] {
  const measured = lines.filter(({ row }) => row !== null);
  const oldest = new Map(
    measured.filter(({ writer }) => devices.has(writer)).map((line) => [line.writer, dayOf(line)]),
  );
  const begun = [...oldest.values()].toSorted().at(-1);
  if (begun === undefined || !measured.some((line) => dayOf(line) > begun)) return lines;
  return lines.filter((line) => line.row === null || dayOf(line) > begun);
}
