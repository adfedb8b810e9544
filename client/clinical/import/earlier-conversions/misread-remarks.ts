/** Recognises the headings that releases up to 0.9.0 misread. They dropped a remark such as "(urine/24h)" beside a unit. */
import { parseHeading, parseHeadingWith } from '../table/column-heading.ts';
import type { SourceRow } from '../table/table-row.ts';

const hadOtherName = (cell: string): boolean =>
  cell.includes('/') &&
  /[([{<]/.test(cell) &&
  parseHeading(cell).name !== parseHeadingWith(cell, { hasEarlierSpecimens: true }).name;

export const hasMisreadRemark = ({ fields }: SourceRow): boolean => (fields ?? []).some(hadOtherName);
