/** Describes a table's columns, and proposes what the unknown ones hold. Nothing is read by these guesses. */
import { knownUnit } from '../../codes/units.ts';
import { WEIGHT } from '../../codes/vital-sign-codes.ts';
import { parseLabUnit } from '../../laboratory/lab-units.ts';
import { analyteByPrintedName } from '../../laboratory/analytes.ts';
import { titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import { lookupOwn } from '../../resource.ts';
import type { ImportTable } from '../questions.ts';
import { fitsSign, parseHeading } from './column-heading.ts';
import { columnRoleFor, isEntryTime, isVitalRole, meaningOf, namesOtherEvent } from './column-names.ts';
import { lacksYear } from './date-parts.ts';
import {
  columnKeys,
  hasMeasure,
  hasTime,
  tableContext,
  type ImportColumn,
  type TableHints,
  type TableHeader,
} from './header-row.ts';
import { isInertColumn } from './inert.ts';
import { isUsualResult } from './laboratory-result.ts';
import type { TableLayout } from './layout.ts';
import { parseTimeCell } from './parse-time.ts';
import { isOwnersNamePart } from './table-people.ts';
import { sampleCells, type SampleRows } from './time-columns.ts';

const SAMPLES_MAX = 4;
const SAMPLE_LENGTH_MAX = 80;
const NAMES_MAX = 40;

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

const holds = ({ index }: ImportColumn, rows: SampleRows, test: (cell: string) => boolean): boolean =>
  areMost(sampleCells(rows, index), test);
export const isQuantity = (cell: string): boolean => isNumber(cell) && !isDateCell(cell);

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

const isBetween = (cell: string | undefined, low: number, high: number): boolean =>
  /^\d+$/.test(cell ?? '') && Number(cell) >= low && Number(cell) <= high;

/** The first of two neighbouring columns whose numbers look like a blood pressure. */
function systolicAmong(open: readonly ImportColumn[], rows: SampleRows): ImportColumn | undefined {
  return open.find(({ index }, i) => {
    const filled = rows.filter((row) => row[index]);
    const fitting = filled.filter(
      (row) => isBetween(row[index], 80, 240) && isBetween(row[index + 1], 40, Number(row[index]) - 15),
    );
    return open[i + 1]?.index === index + 1 && 2 * fitting.length > filled.length;
  });
}

/** A column's content, as far as its own heading and cells show. */
function evidentMeaning(
  column: ImportColumn,
  columns: readonly ImportColumn[],
  rows: SampleRows,
): string | undefined {
  const cells = sampleCells(rows, column.index);
  const lacks = (role: string): boolean => !columns.some((one) => one.role === role);
  const headed = BY_HEADING.find(([pattern]) => pattern.test(column.words))?.[1];
  if (headed !== undefined)
    return headed === 'day of month' && areMost(cells, isDateCell) ? undefined : headed;
  const [, test = '', amount, volume] = /^(.+)_(\w+)_([dm]?l)$/i.exec(column.text) ?? [];
  const [name, unit] = [test.replaceAll('_', ' '), `${amount}/${volume?.replace(/l$/, 'L')}`];
  if (test && !column.qualified && isUsualResult(name, unit) && areMost(cells, isNumber))
    return `test: ${name} (${unit})`;
  if (column.role === 'pressure') return 'respiratory rate';
  if (areMost(cells, (cell) => /^\d{2,3} ?\/ ?\d{2,3}$/.test(cell) && Number.parseInt(cell) > 60))
    return 'blood pressure';
  if (areMost(cells, (cell) => /^[^\s@]+@[^\s@]+$/.test(cell))) return 'person';
  if (areMost(cells, titlesOtherSpecimen)) return 'specimen';
  if (lacks('test') && areMost([...new Set(cells)], namesTest)) return 'test name';
  const isUnit = (cell: string): boolean =>
    /^(?:%|\D.+|.+\/.+)$/.test(cell) && !!(knownUnit(cell) ?? parseLabUnit(cell));
  if (lacks('unit') && !isOwnersNamePart(column) && areMost(cells, isUnit)) return 'unit';
  if (lacks('range') && areMost(cells, (cell) => /^[\d.]+ ?[-–] ?[\d.]+$/.test(cell)) && !lacks('test'))
    return 'reference range';
  const isMass = fitsSign(knownUnit(column.text) ?? '', WEIGHT);
  return isMass && !hasMeasure(columns) ? 'weight' : undefined;
}

/**
 * Proposes a meaning for each open column, except for numbers that could be any measure.
 * @param title the names of the file and the sheet
 */
function proposalsFor(
  open: readonly ImportColumn[],
  columns: readonly ImportColumn[],
  rows: SampleRows,
  title: string,
): Map<ImportColumn, string | undefined> {
  const proposals = new Map(open.map((column) => [column, evidentMeaning(column, columns, rows)]));
  const free = (): ImportColumn[] => open.filter((one) => proposals.get(one) === undefined);
  const propose = (column: ImportColumn | undefined, meaning: string): void => {
    if (column && proposals.get(column) === undefined) proposals.set(column, meaning);
  };
  const isClock = (cell: string): boolean =>
    /^\d\d?[:h]\d\d/.test(cell) && parseTimeCell(cell) !== undefined && !isDateCell(cell);
  const isHour = (cell: string): boolean => isClock(cell) || /^\d\d? ?(?:h|uhr)$/i.test(cell);
  // The date of a report or an entry may be long after that of the measurement.
  if (!hasTime(columns.filter((one) => !isEntryTime(one.words) && !holds(one, rows, isHour)))) {
    // A long id looks like a Unix time.
    const times = free().filter(
      ({ text, words }) =>
        !namesOtherEvent(text) && !(hasTime(columns) && isEntryTime(words)) && !/\bid$/.test(words),
    );
    for (const test of hasTime(columns) ? [isDateCell] : [isDateCell, isClock]) {
      const first = times.find((one) => holds(one, rows, test));
      propose(first, 'time');
    }
  }
  // A date as a heading dates its values once the rows have names.
  const numbers = free().filter((one) => holds(one, rows, isQuantity) && !parseTimeCell(one.text)?.date);
  const values = numbers.filter(({ words, isSummary }) => !isSummary && !/\bid$/.test(words));
  const pressures = values.filter(
    ({ words }) => !hasMeasure(columns) || /bp|press|druck|sys|dia|^(?:upper|lower)$/.test(words),
  );
  const upper = systolicAmong(pressures, rows);
  const [, lower, next] = upper ? columns.slice(upper.index) : [];
  propose(upper, 'systolic');
  propose(lower, 'diastolic');
  const isPulse = next && pressures.includes(next) && holds(next, rows, (cell) => isBetween(cell, 40, 150));
  if (isPulse && !isInertColumn(next)) propose(next, 'heart rate');
  const filled = columns.filter(({ index }) => sampleCells(rows, index).length > 0);
  const meanings = [...proposals.values(), ...filled.map(({ role }) => role && meaningOf(role))];
  const titled = title
    .split(' ')
    .map(columnRoleFor)
    .find((role) => typeof role === 'object');
  const isKnown = hasMeasure(filled) || meanings.includes('weight');
  const only = values.length === 1 ? values[0] : values.find(({ words }) => words.startsWith('value'));
  for (const column of isKnown ? [] : values)
    if (meanings.includes('test name')) propose(column, 'value');
    else if (column.qualified && /^(?:current|today|actual)$/i.test(column.qualified.qualifier))
      propose(column, meaningOf(column.qualified.role));
    else if (titled && column === only) propose(column, meaningOf(titled));
    // A measure that we do not know is kept under its own heading.
    else if (column.writtenUnit !== undefined && column.role === undefined)
      propose(column, 'laboratory result');
  for (const column of free()) if (isKnown || !numbers.includes(column)) propose(column, 'ignore');
  return proposals;
}

export function describeColumns(
  header: TableHeader,
  rows: SampleRows,
  hints: TableHints,
): ImportTable['columns'] {
  const { headings, columns: read } = header;
  // A first column without a heading passes for the date, but R and pandas put row numbers there.
  const numbersRows = (one: ImportColumn): boolean =>
    one.text === '#1' && one.answer === undefined && holds(one, rows, (cell) => /^\d{1,4}$/.test(cell));
  const columns = read.map((one) => (numbersRows(one) ? { ...one, role: undefined } : one));
  const isUnnamed = !columns.some(
    (one) => one.role === 'test' || one.role === 'kind' || (!one.role && holds(one, rows, namesTest)),
  );
  // "Measurement" may hold the measure's name or its value.
  const isOpen = (one: ImportColumn): boolean =>
    one.answer === undefined &&
    (one.role === undefined ||
      // An infant breathes faster than "RR" is taken to mean.
      (one.role === 'pressure' &&
        one.words === 'rr' &&
        holds(one, rows, (cell) => /^\d\d(?: ?\/ ?min)?$/.test(cell))) ||
      ((one.role === 'kind' || (one.role === 'value' && isUnnamed)) &&
        !hasMeasure(columns) &&
        holds(one, rows, isQuantity)));
  const keys = columnKeys(headings);
  const proposals = proposalsFor(columns.filter(isOpen), columns, rows, tableContext(read, hints).title);
  return columns.flatMap((column) => {
    const { index, role, answer } = column;
    const heading = headings[index]?.trim() ?? '';
    const samples = someOf(sampleCells(rows, index));
    if (heading === '' && samples.length === 0) return [];
    const meaning = proposals.has(column) ? undefined : (answer ?? (role && meaningOf(role)));
    const proposed = proposals.get(column);
    const key = keys[index] ?? '';
    return { key, heading, samples, ...(meaning && { meaning }), ...(proposed && { proposed }) };
  });
}

/** The unknown measures that rows name. The user can explain them like columns. */
export function describeNames(layout: TableLayout, rows: SampleRows, { columns = {} }: TableHints) {
  const { name } = layout.at;
  if (name === undefined || name.answer || layout.isLaboratory) return [];
  return [...Map.groupBy(rows, (row) => row[name.index] ?? '')].slice(0, NAMES_MAX).flatMap(([key, own]) => {
    const isKnown =
      namesTest(key.replace(/^HK\w+?Identifier/, '')) || layout.columns.some(({ text }) => text === key);
    const samples = someOf(sampleCells(own, layout.values[0]?.index ?? -1));
    const meaning = lookupOwn(columns, key);
    return key === '' || isKnown ? [] : { key, heading: '', samples, ...(meaning && { meaning }) };
  });
}
