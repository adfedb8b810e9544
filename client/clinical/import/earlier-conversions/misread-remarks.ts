/**
 * Recognises the headings that earlier releases misread. Up to 0.9.0, they dropped a remark such as "(urine/24h)" beside a
 * unit, and took the German "am Mittag" for AM. Up to 0.10.0, they took "(total/HDL)" for a unit and "Normal Min" for a summary.
 */
import { ADDED_LIMIT, parseHeading, parseHeadingWith } from '../table/column-heading.ts';
import type { SourceRow } from '../table/table-row.ts';

const hadOtherName = (cell: string): boolean =>
  cell.includes('/') &&
  /[([{<]/.test(cell) &&
  parseHeading(cell).name !== parseHeadingWith(cell, { hasEarlierSpecimens: true }).name;

const NOON = /\bam\s+\w*mittag\b/i;
const wasMorning = (cell: string): boolean =>
  NOON.test(cell) && (cell.replace(NOON, '').trim() === '' || parseHeading(cell).role === 'time');

const wasNoLimit = (cell: string): boolean =>
  /normal|range/i.test(cell) && ADDED_LIMIT.test(parseHeading(cell).words);

export const hasMisreadRemark = ({ fields }: SourceRow): boolean =>
  (fields ?? []).some((cell) => hadOtherName(cell) || wasMorning(cell) || wasNoLimit(cell));

/** A row that today's reader reads as those releases read the original. */
export const withNoonAsAm = (row: SourceRow): SourceRow => ({
  ...row,
  fields: row.fields?.map((cell) => (wasMorning(cell) ? cell.replace(NOON, 'am') : cell)) ?? null,
});
