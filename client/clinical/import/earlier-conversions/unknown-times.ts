import type { ColumnHeading } from '../table/column-heading.ts';
import { isAddedTimeHeading } from '../table/column-names.ts';

/** A heading as releases up to 0.7.0 read it. They did not know some headings of a date, such as "Collected Date". */
export function earlierHeading(heading: ColumnHeading): ColumnHeading {
  const { text, name, words, role } = heading;
  return role === 'time' && isAddedTimeHeading(words) ? { text, name, words } : heading;
}
