/**
 * Recognises what releases up to 0.7.0 made of two kinds of table. They folded "2½" to "21⁄2" and the "10⁹" of a name to
 * "109", and did not know some headings of a date, such as "Collected Date". Either can change any later row, so such a
 * table is read a second time, as they read it.
 */
import { normalizeHeading, parseHeading, type ColumnHeading } from '../table/column-heading.ts';
import { isAddedTimeHeading } from '../table/column-names.ts';
import { parseTimeCell } from '../table/parse-time.ts';
import type { SourceRow } from '../table/table-row.ts';

const labelOf = (cell: string): string => cell.split(':', 1)[0] ?? '';
const hasAddedLabel = (cell: string): boolean =>
  /date|tested/i.test(cell) && isAddedTimeHeading(parseHeading(labelOf(cell)).words);

/** Whether those releases may have read a row in another way. */
export const mayBeMisread = ({ fields }: SourceRow): boolean =>
  (fields ?? []).some(
    (cell) =>
      (/\p{No}/u.test(cell) && /\p{Nd}\p{No}|\p{No}\p{Nd}|[¼-¾⅐-⅟↉]/u.test(cell)) || hasAddedLabel(cell),
  );

/** A heading as those releases read it. */
export const earlierHeading = (heading: ColumnHeading): ColumnHeading => {
  const { text, name, words, role } = heading;
  return role === 'time' && isAddedTimeHeading(words) ? { text, name, words } : heading;
};

/** A row that today's reader reads as those releases read the original. */
export function asFolded(row: SourceRow): SourceRow {
  const fold = (cell: string): string =>
    cell.replaceAll(/[^\P{No}⁰¹²³⁴-⁹]/gu, (one) => one.normalize('NFKC'));
  const fields = row.fields?.map((cell, i, all) => {
    const isTitle =
      hasAddedLabel(cell) &&
      (cell.includes(':') || parseTimeCell(all.slice(i + 1).find(Boolean) ?? '')?.date);
    return isTitle
      ? `unread ${normalizeHeading(labelOf(cell))}${cell.slice(labelOf(cell).length)}`
      : fold(cell);
  });
  const covered = row.covered && new Map([...row.covered].map(([index, cell]) => [index, fold(cell)]));
  return { ...row, fields: fields ?? null, ...(covered && { covered }) };
}
