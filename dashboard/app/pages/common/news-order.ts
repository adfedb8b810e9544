/** The order of a chart's changes, and which of them are folded away. */
import { isClinicianKind } from '#client/clinical';
import type { NewsRow } from '../../worker/news.ts';

const ROWS_SHOWN = 6;
const NOTES_SHOWN = 3;
/** Other changes that are shown below instructions. */
const OTHERS_SHOWN = 2;

interface ArrangedNews {
  /** The clinicians' medicines, all of them, and then their newest notes. */
  instructions: NewsRow[];
  others: NewsRow[];
  folded: NewsRow[];
}

/** @param rows newest first */
export function arrangeNews(rows: readonly NewsRow[], isForPatient: boolean): ArrangedNews {
  const given = (kind: NewsRow['kind']): NewsRow[] =>
    rows.filter((row) => isForPatient && row.kind === kind && isByClinician(row));
  const instructions = [...given('medicine'), ...given('note').slice(0, NOTES_SHOWN)];
  // A change to what the patient wrote herself is never folded away from her.
  const hers = rows.filter(
    ({ kind, action }) => isForPatient && (kind === 'directive' || kind === 'entry') && action !== 'imported',
  );
  const rest = rows.filter((row) => !instructions.includes(row) && !hers.includes(row));
  const count = instructions.length === 0 ? ROWS_SHOWN : OTHERS_SHOWN;
  return { instructions, others: [...hers, ...rest.slice(0, count)], folded: rest.slice(count) };
}

export const isChangedMedicine = (row: NewsRow): boolean => row.kind === 'medicine' && isByClinician(row);

const isByClinician = ({ author, action }: NewsRow): boolean =>
  isClinicianKind(author.kind) && action !== 'imported';
