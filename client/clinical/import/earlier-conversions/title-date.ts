import { normalizeHeading } from '../table/column-heading.ts';
import { columnRoleFor, isEntryTime } from '../table/column-names.ts';
import { parseTimeCell, type TimeCell } from '../table/parse-time.ts';

/** The date that releases up to 0.6.0 found above a report. They missed one that was repeated, or stood beside "Collected:". */
export function earlierTitleDate(rows: readonly (readonly string[])[]): TimeCell | undefined {
  const found = rows.flatMap((cells) => {
    const parts = cells.flatMap((cell) => cell.split(/(?<=\p{L}):\s*/u));
    return parts.map(normalizeHeading).flatMap((label, i) => {
      const time = columnRoleFor(label) === 'time' ? parseTimeCell(parts[i + 1] ?? '') : undefined;
      return time?.date === undefined
        ? []
        : { label, day: { date: time.date, isOpen: time.isOpen === true } };
    });
  });
  const measured = found.filter(({ label }) => !isEntryTime(label));
  const [only, other] = measured.length > 0 ? measured : found;
  return other === undefined ? only?.day : undefined;
}
