/**
 * Recovers the rows of a quote from its text, which is all that an extract or an emergency summary has. A heading
 * alone never removes a cell: its value must also be a mere code, date or "Active".
 */
import { CELL, type NarrativeRow } from '../../datatypes/narrative-lines.ts';
import { columnOf, isHeadingCell, nameColumn, type Column } from './quote-columns.ts';

/** The separator between rows. Where the text is shown on one line, the semicolon still separates them. */
export const ROW_BREAK = ';\n';

export interface Field {
  readonly heading: string;
  readonly column: Column;
  readonly value: string;
}

export interface ShortRow extends NarrativeRow {
  /** The allergen, medicine or problem. '' for a caption, prose or a row of unknown columns. */
  readonly name: string;
  /** The other cells of a named row, without blanks and codes. */
  readonly fields: readonly Field[];
  /** The row without its routine cells, e.g. `Latex (Rash, Mild)`. */
  readonly text: string;
}

/** Words by which a status, a caption or a title says that something is over. */
export const OVER =
  /\b(?:inactive|not active|resolved|completed?|no longer|not tak(?:e|ing)|stop(?:ped)?|ceased|discontinued?|d\/c|ended|expired|aborted|outgrown|former|past|previous|prior history|historic(?:al)?)\b/i;
/** Statuses that the form of an entry cannot express. */
export const UNLISTABLE =
  /\b(?:refuted|denied|tolerated|ruled? out|(?:entered.in.)?error|erroneous|deleted|removed|nullified|cancell?ed|not given|hold|held|suspended|paused)\b/i;

const BLANK = /^[–…-]*$/;
const CODE = /^\[?(?:rxnorm|snomed(?:.?ct)?|unii|icd-?\d+(?:-cm)?)?[\s:-]*\d*\]?$/i;
const INLINE_CODE =
  /(?<=\S) ?(?:\/ (?:rxnorm|snomed(?:.?ct)?)[ :]+\d+|[[(](?:(?:rxnorm|snomed(?:.?ct)?)[ :]+\d+|\d+-snomed.?ct)[\])])/gi;
const DATE_WORD =
  /^(?:onset|[ap]m|tz?|z|utc|[ecmp][sd]t|st|nd|rd|th|mon|tue|wed|thu|fri|sat|sun|jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|(?:sep(?:t|tem)?|octo?|nov(?:em)?|dec(?:em)?)(?:ber)?)$/i;
const PLAIN_TYPE =
  /^(?:drug|medication|(?:drug |food )?allergy(?: to substance)?|propensity to adverse reactions(?: to drug)?)(?: \(disorder\))?$/i;
const GRADED = /^([^(),/]+) \( ?(mild|moderate|severe) ?\)$/i;
/** The columns that a reader wants first. */
const LEADING: readonly Column[] = ['dose', 'reaction', 'severity', 'status'];
/** Headings that are never values. A row that has one begins another table, even if its other words are unknown. */
const SURE_HEADING = /^(?:reactions?|reaction\(s\)|severity|status|dose|dates?|directions|instructions)$/i;
/** Limits the headings and spanned cells that every row repeats. */
const REPEATED_LENGTH_MAX = 500;
/** The number of rows that are read to tell a heading from a value. */
const SAMPLE_ROWS = 20;

export const quoteRows = (text: string): NarrativeRow[] =>
  text.split(ROW_BREAK).map((row, i, rows) => {
    const cells = row.split(' | ');
    // Within a table, "Drug allergy | Resolved" is an entry, although it consists of heading words.
    const mayBegin = !rows[i - 1]?.includes(' | ') || cells.some((cell) => SURE_HEADING.test(cell));
    return { cells, isHeading: cells.length > 1 && mayBegin && areHeadings(cells, rows, i) };
  });

/** A word such as "Resolved" is an entry's status, unless the rows below give its column a date, a yes or a no. */
function areHeadings(cells: readonly string[], rows: readonly string[], at: number): boolean {
  if (!cells.every(isHeadingCell)) return false;
  if (cells.some((cell) => SURE_HEADING.test(cell))) return true;
  const below = rows.slice(at + 1, at + 1 + SAMPLE_ROWS).map((row) => row.split(' | '));
  const states = cells.flatMap((cell, i) => (/^(?:\w+ed|inactive)$/i.test(cell) ? i : []));
  const isAnswer = (value = ''): boolean => isOneDate(value) || /^(?:yes|no|[ynx]|true|false)$/i.test(value);
  return states.length === 0 || below.some((row) => states.some((i) => isAnswer(row[i])));
}

/** The rows of a quote. Named rows carry their headings in their fields, so a row of headings precedes only the others. */
export function shortRows(text: string): ShortRow[] {
  const rows: ShortRow[] = [];
  let headings: readonly string[] = [];
  let above: readonly string[] = [];
  for (const row of quoteRows(text)) {
    const cells = row.cells.map((cell, i) => (cell === CELL.above ? (above[i] ?? cell) : cell));
    above = cells.map((cell) => (cell.length > REPEATED_LENGTH_MAX ? CELL.above : cell));
    const isHeading = row.isHeading || (cells.length > 1 && cells.some((cell) => SURE_HEADING.test(cell)));
    // A caption ends a table, so the rows below it may have other columns.
    if (isHeading || cells.length === 1)
      headings = row.isHeading && cells.join().length < REPEATED_LENGTH_MAX ? cells : [];
    const named = isHeading ? undefined : namedRow(cells, headings);
    const last = rows.at(-1);
    if (named) {
      if (last?.cells === headings) rows.pop();
      rows.push({ cells, isHeading, ...named, text: shortText(named) });
      continue;
    }
    const plain = plainRow(cells, isHeading);
    if (last?.name && !isHeading && headings.length > 0 && plain.text !== cells[0])
      rows.push(plainRow(headings, true));
    rows.push(plain);
  }
  return rows;
}

/** Words a row alike for every system, so that equal rows of different letters merge. */
function shortText({ name, fields }: Pick<ShortRow, 'name' | 'fields'>): string {
  const kept = fields
    .filter((one) => !isRoutine(one))
    .map((one) => (one.column === 'reaction' ? { ...one, value: one.value.replace(GRADED, '$1, $2') } : one));
  return namedText(name, kept);
}

function plainRow(cells: readonly string[], isHeading: boolean): ShortRow {
  const filled = cells.slice(0, cells.findLastIndex((cell) => !BLANK.test(cell)) + 1);
  return { cells, isHeading, name: '', fields: [], text: filled.join(', ') };
}

export const namedText = (name: string, fields: readonly Field[]): string =>
  fields.length === 0 ? name : `${name} (${fields.map(fieldText).join(', ')})`;

/** A value, with its heading unless it explains itself. */
export function fieldText({ heading, column, value }: Field): string {
  const isPlain =
    column === 'status' ||
    (['reaction', 'severity'].includes(column) && !(/status/i.test(heading) && hasStatus(value))) ||
    /^(?:directions?|instructions?|sig|dose|dosage|route|frequency)$/i.test(heading);
  return isPlain && !/^(?:yes|no|none|unknown|n\/a|\P{L}*)$/iu.test(value) ? value : `${heading}: ${value}`;
}

/** Whether a text is one date. A period is not, because its end says that the entry is over. */
export function isOneDate(text: string): boolean {
  const day = text.replace(/\d\d?:\d\d(?::\d\d(?:\.\d+)?)?(?:[+-]\d\d:?\d\d)?/, '');
  const numbers = day.match(/\d+/g) ?? [];
  return (
    numbers.length > 0 &&
    numbers.length <= 3 &&
    // As in "3-10 May 2020" or "May 3-10".
    !/(?<![\d-])\d\d?[–-]\d\d? \p{L}{3}|\p{L}{3}\.? \d\d?[–-]\d\d?(?![\d-])/u.test(day) &&
    numbers.filter(({ length }) => length > 2).length <= 1 &&
    !/^[–.<→-]|[–-] .|^(?:\d\d|\p{L}+)[–-](?:\d\d$|\p{L}+ \d)/u.test(day) &&
    (day.match(/\p{L}+/gu) ?? []).every((word) => DATE_WORD.test(word))
  );
}

export const hasStatus = (text: string): boolean => OVER.test(text) || UNLISTABLE.test(text);

function isRoutine({ column, value }: Field): boolean {
  if ((column === 'reaction' || column === 'severity') && /^n\/a$/i.test(value)) return true;
  if (column === 'person') return !hasStatus(value) && isOneDate(/^\w+ on (.+)/.exec(value)?.[1] ?? '');
  if (column === 'start' || column === 'recorded') return isOneDate(value);
  return column === 'type' ? PLAIN_TYPE.test(value) : /^active$/i.test(value);
}

function namedRow(
  written: readonly string[],
  headings: readonly string[],
): Pick<ShortRow, 'name' | 'fields'> | undefined {
  const cells = written.map((cell) => cell.replaceAll(INLINE_CODE, ''));
  const others = cells.slice(1).filter((cell) => !BLANK.test(cell));
  const isSelfLabelled =
    headings.length === 0 && others.length > 0 && others.every((cell) => labelledFields(cell));
  const at = isSelfLabelled ? 0 : cells.length === headings.length ? nameColumn(headings) : -1;
  const name = cells[at] ?? '';
  if (BLANK.test(name) || cells.includes(CELL.left)) return undefined;
  const fields = cells
    .flatMap((value, i) => {
      const heading = headings[i] ?? '';
      if (i === at) return [];
      return (
        (/^(?:dates?|details?|)$/i.test(heading) && labelledFields(value)) || {
          heading,
          column: columnOf(heading),
          value,
        }
      );
    })
    .filter(({ column, value }) => !BLANK.test(value) && !(column === 'code' && CODE.test(value)));
  const isCaption = fields.length === 0 && (hasStatus(name) || /allergies|:$/i.test(name));
  if (isCaption) return undefined;
  const rank = ({ column }: Field): number =>
    LEADING.includes(column) ? LEADING.indexOf(column) : LEADING.length;
  return {
    name: name.replaceAll(/ \(([^()]+)\)/g, (whole, type: string) => (PLAIN_TYPE.test(type) ? '' : whole)),
    fields: fields.toSorted((a, b) => rank(a) - rank(b)),
  };
}

/** Reads a cell such as `Reaction: Hives / Status: Active`. */
function labelledFields(cell: string): Field[] | undefined {
  const fields = cell.split(' / ').map((part) => {
    const [, heading = '', value = ''] = /^([^:]+): (.+)$/.exec(part) ?? [];
    return { heading, column: columnOf(heading), value };
  });
  return fields.every(({ heading }) => isHeadingCell(heading)) ? fields : undefined;
}
