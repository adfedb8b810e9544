/** Tells apart the people in the tables of one file. */
import { isBlankCell } from '../../datatypes/parse-value.ts';
import type { ImportColumn } from './header-row.ts';
import { subdivides, type SampleRows } from './time-columns.ts';

const PEOPLE_MAX = 2_000;
const PERSONAL_DETAIL =
  /^(?:(?:pat|patient|patienten|person|subject|participant|member|resident|user|nhs|medical record) ?(?:id|no|nr|number|nummer|name)|(?:first|given|last|family|full) ?name|surname|forename|mrn|user|patient|participant|vorname|nachname|prenom|paciente|paziente|apellidos?|cognome)$/;

/**
 * The columns that together name a row's person: the person column, and each number or part of a name that tells more
 * people apart.
 * @param hasMoreRows whether rows follow the sample, in which a constant detail may still change
 */
export function personColumns(
  columns: readonly ImportColumn[],
  rows: SampleRows,
  hasMoreRows: boolean,
): ImportColumn[] {
  const found = columns.filter(({ role }) => role === 'person').slice(0, 1);
  const details = columns.filter(
    ({ role = 'person', words }) => role === 'person' && PERSONAL_DETAIL.test(words),
  );
  for (const detail of details) if (subdivides(detail, found, rows)) found.push(detail);
  return found.length === 0 && hasMoreRows ? details : found;
}

export const personIn = (cells: readonly string[], columns: readonly ImportColumn[]): string =>
  columns
    .map(({ index }) => cells[index] ?? '')
    .filter((cell) => !isBlankCell(cell))
    .join(' ');

/** The people that a file has named so far. */
export class TablePeople {
  /** The list grows in place, so a question that holds it also offers the people of later rows. */
  readonly names: string[] = [];

  add(name: string): void {
    if (name !== '' && this.names.length < PEOPLE_MAX && !this.names.includes(name)) this.names.push(name);
  }
}
