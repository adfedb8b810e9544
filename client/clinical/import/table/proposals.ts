/** Describes a table's columns, and proposes what the unknown ones hold. Nothing is read by these guesses. */
import { analyteByPrintedName } from '../../laboratory/analytes.ts';
import { titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import type { RejectDetails } from '../import-item.ts';
import type { ImportTable } from '../questions.ts';
import { parseHeading } from './column-heading.ts';
import { isVitalRole, meaningOf, namesOtherEvent } from './column-names.ts';
import { lacksYear } from './date-parts.ts';
import { columnKey, hasMeasure, hasTime, type ImportColumn } from './header-row.ts';
import { parseTimeCell } from './parse-time.ts';
import { sampleCells, type SampleRows } from './time-columns.ts';

const SAMPLES_MAX = 4;
const SAMPLE_LENGTH_MAX = 80;

export const someOf = (cells: Iterable<string>): string[] =>
  [...new Set(cells)].slice(0, SAMPLES_MAX).map((cell) => cell.slice(0, SAMPLE_LENGTH_MAX));

export const areMost = (cells: readonly string[], test: (cell: string) => boolean): boolean =>
  2 * cells.filter(test).length > cells.length;

export const isNumber = (cell: string): boolean =>
  /^[<>]? ?-?\d[\d.,/]*(?: ?[\p{L}%°][^\s\d]*)?$/u.test(cell);

export function isDateCell(cell: string): boolean {
  const { date, epochMs } = parseTimeCell(cell) ?? {};
  return (date ?? epochMs) !== undefined || (!/^\d+\.\d+$/.test(cell) && lacksYear(cell));
}

export function likelyContent({ index, text }: ImportColumn, rows: SampleRows): RejectDetails['holds'] {
  const cells = sampleCells(rows, index);
  if (areMost(cells, isDateCell)) return namesOtherEvent(text) ? undefined : 'dates';
  if (areMost(cells, isNumber)) return 'numbers';
  return areMost(cells, (cell) => /^\p{L}/u.test(cell)) ? 'words' : undefined;
}

const PERSON = /\b(?:who|wearer|owner|kid|child|family member)\b/;
export const mayHoldPeople = ({ words }: ImportColumn): boolean => PERSON.test(words);

const BY_HEADING: readonly (readonly [RegExp, string])[] = [
  [/^(?:year|yr|jahr|annee|ano|anno|jaar|年)$/, 'year'],
  [/^(?:month|monat|mois|mes|mese|maand|月)$/, 'month'],
  [/^(?:tag|jour|giorno|dag|日)$/, 'day of month'],
  [PERSON, 'person'],
];

export const namesTest = (cell: string): boolean =>
  analyteByPrintedName(cell) !== undefined || isVitalRole(parseHeading(cell).role);

function proposalFor(
  column: ImportColumn,
  columns: readonly ImportColumn[],
  rows: SampleRows,
): string | undefined {
  const cells = sampleCells(rows, column.index);
  const content = likelyContent(column, rows);
  const has = (role: string): boolean => columns.some((one) => one.role === role);
  const headed = BY_HEADING.find(([pattern]) => pattern.test(column.words))?.[1];
  if (headed !== undefined) return headed;
  // A date as a heading dates its values once the rows have names.
  if (parseTimeCell(column.text)?.date) return 'ignore';
  const isClock = areMost(cells, (cell) => /^\d\d?:\d\d/.test(cell) && parseTimeCell(cell) !== undefined);
  if ((content === 'dates' || isClock) && !hasTime(columns)) return 'time';
  if (areMost(cells, (cell) => /^\d{2,3} ?\/ ?\d{2,3}$/.test(cell))) return 'blood pressure';
  if (areMost(cells, titlesOtherSpecimen)) return 'specimen';
  if (!has('test') && areMost([...new Set(cells)], namesTest)) return 'test name';
  if (content !== 'numbers' || hasMeasure(columns)) return 'ignore';
  if (has('test') || has('kind')) return 'value';
  // A measure that we do not know is kept under its own heading.
  return column.writtenUnit === undefined ? undefined : 'laboratory result';
}

/** @param headings as the file has them */
export const describeColumns = (
  headings: readonly string[],
  columns: readonly ImportColumn[],
  rows: SampleRows,
): ImportTable['columns'] =>
  columns.flatMap((column) => {
    const { index, role, answer } = column;
    const heading = headings[index]?.trim() ?? '';
    const samples = someOf(sampleCells(rows, index));
    if (heading === '' && samples.length === 0) return [];
    const meaning = answer ?? (role && meaningOf(role));
    const proposed = meaning === undefined ? proposalFor(column, columns, rows) : undefined;
    return {
      key: columnKey(headings, index),
      heading,
      samples,
      ...(meaning && { meaning }),
      ...(proposed && { proposed }),
    };
  });
