import { isEntryTime } from '../table/column-names.ts';
import type { TimeCell } from '../table/parse-time.ts';
import { labelledDates, titleParts } from '../table/title-lines.ts';
import type { SourceRow } from '../table/table-row.ts';

/** The date that releases up to 0.6.0 found above a report. They missed one that was repeated, or stood beside "Collected:". */
export function earlierTitleDate(rows: readonly SourceRow[]): TimeCell | undefined {
  const found = rows.flatMap((row) => labelledDates(titleParts(row)));
  const measured = found.filter(({ label }) => !isEntryTime(label));
  const [only, other] = measured.length > 0 ? measured : found;
  return other === undefined ? only?.day : undefined;
}
