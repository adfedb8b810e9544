/** Assigns time columns to value columns. */
import { parseMeridiem } from './column-heading.ts';
import { isEntryTime, namesOtherEvent, timeColumnRank } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { parseTimeCell, type TimeCell } from './parse-time.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { MINUTE_MS } from '#base';

/** The first rows of a table, from which its conventions are inferred. */
export type SampleRows = readonly (readonly string[])[];

/** Value columns that share a time, and the columns that give it. */
export interface TimeGroup {
  readonly values: readonly ImportColumn[];
  /** The date column, which may include the time of day. */
  readonly date?: ImportColumn | undefined;
  readonly clock?: ImportColumn | undefined;
  /** The columns that date a row whose `date` cell is empty, such as a date beside an optional timestamp. */
  readonly fallback?: Pick<TimeGroup, 'date' | 'clock'>;
  /** AM or PM. */
  readonly meridiem?: ImportColumn | undefined;
  /** A date in the heading of the values. */
  readonly heading?: TimeCell;
}

export const sampleCells = (rows: SampleRows, index: number): string[] =>
  rows.map((row) => row[index] ?? '').filter((cell) => !isBlankCell(cell));

/** Whether a column differs between rows that agree in the other columns. */
export const subdivides = (
  column: ImportColumn,
  others: readonly ImportColumn[],
  rows: SampleRows,
  kindOf = (cell: string): unknown => cell,
): boolean =>
  [...Map.groupBy(rows, (row) => others.map(({ index }) => row[index]).join('\0')).values()].some(
    (same) => new Set(sampleCells(same, column.index).map(kindOf)).size > 1,
  );

const isMidnight = ({ clock }: TimeCell): boolean =>
  clock !== undefined && clock.hour + clock.minute + clock.second === 0;

/**
 * Whether a time has a placeholder date. Spreadsheets and databases add their epoch date to a bare time of
 * day.
 */
const hasDummyDate = ({ date }: TimeCell): boolean => [1899, 1900, 1904, 1970].includes(date?.[0] ?? 0);

/** The contents of a time column, as inferred from its cells. */
interface TimeColumn {
  readonly column: ImportColumn;
  readonly times: readonly TimeCell[];
  readonly hasDate: boolean;
  /**
   * Whether the column has a time of day. False if every time is midnight, which programs append to plain
   * dates.
   */
  readonly hasClock: boolean;
}

export function describeTimeColumn(column: ImportColumn, rows: SampleRows): TimeColumn {
  const times = sampleCells(rows, column.index).flatMap((cell) => parseTimeCell(cell) ?? []);
  const isClock = times.every(
    (time) => time.epochMs === undefined && (!time.date || (hasDummyDate(time) && time.clock)),
  );
  const hasClock = times.some(
    (time) => time.epochMs !== undefined || (time.clock && (isClock || !isMidnight(time))),
  );
  return { column, times, hasDate: !isClock, hasClock };
}

/**
 * In a table with several times (morning and evening in one row, or two tables side by side), each value uses
 * the nearest time to its left. If each time follows its values, the nearest time to the right is used.
 * @param isOrdered whether the column order is meaningful; it is not in JSON or in a database export
 */
export function timeGroups(
  columns: readonly ImportColumn[],
  values: readonly ImportColumn[],
  described: readonly TimeColumn[],
  rows: SampleRows,
  isOrdered: boolean,
): TimeGroup[] {
  const dated = values.flatMap((column) => (column.date ? { values: [column], heading: column.date } : []));
  if (dated.length > 0) return dated;
  if (described.some(({ column }) => column.parent)) return nestedGroups(values, described);
  const first = values[0]?.index ?? 0;
  const last = values.at(-1)?.index ?? 0;
  const trails = described.some(
    ({ column: { words, index } }) =>
      index > last &&
      (described.find(({ column }) => column.words === words)?.column.index ?? 0) < last &&
      described.every(({ column }) => column.words !== words || column.index > first),
  );
  const runs = splitIntoRuns(trails ? columns.toReversed() : columns, values, described, isOrdered);
  const groups = (trails ? runs.toReversed() : runs).map((run): TimeGroup => {
    const times = described.filter(({ column }) => run.includes(column));
    const chosen = chooseTimes(times);
    const others = times.filter(
      ({ column, times: cells }) =>
        column !== chosen.date &&
        cells.length > 0 &&
        !isEntryTime(column.words) &&
        !hasOtherDays(column, chosen.date, rows),
    );
    return {
      values: values.filter((column) => run.includes(column)),
      ...chosen,
      fallback: chooseTimes(others),
      meridiem: run.find((column) => isMeridiemColumn(column, times, rows)),
    };
  });
  // A group without a date of its own takes the nearest to its left, or else the first.
  let date = groups.find((group) => group.date)?.date;
  const filled = groups.map((group) => ({ ...group, date: (date = group.date ?? date) }));
  return filled.filter((group) => group.values.length > 0);
}

/** Whether a JSON member such as `date` stands within a measure that holds this value. */
export const isBeside = ({ parent }: ImportColumn, value: ImportColumn): boolean =>
  Boolean(parent) && `${value.parent}.`.startsWith(`${parent}.`);

/** In JSON, a measure has the time within it, or else that of its row. */
function nestedGroups(values: readonly ImportColumn[], described: readonly TimeColumn[]): TimeGroup[] {
  const shared = chooseTimes(described.filter(({ column }) => !column.parent));
  const timesOf = (value: ImportColumn) => described.filter(({ column }) => isBeside(column, value));
  return [...Map.groupBy(values, (value) => timesOf(value)[0]).values()].map((group) => {
    const { date, clock } = chooseTimes(group.slice(0, 1).flatMap(timesOf));
    return date
      ? { values: group, date, clock, fallback: shared }
      : { values: group, ...shared, ...(clock && { clock }) };
  });
}

/**
 * Splits the columns into runs that share a time. A new run starts at a time column that follows values and
 * repeats a part (date or time of day) that the current run already has.
 */
function splitIntoRuns(
  columns: readonly ImportColumn[],
  values: readonly ImportColumn[],
  described: readonly TimeColumn[],
  isOrdered: boolean,
): ImportColumn[][] {
  const runs: ImportColumn[][] = [];
  const run: ImportColumn[] = [];
  for (const column of columns) {
    const time = described.find((one) => one.column === column);
    const known = time === undefined ? [] : described.filter((one) => run.includes(one.column));
    const isCovered =
      (time?.hasDate !== true || known.some(({ hasDate }) => hasDate)) &&
      (time?.hasClock !== true || known.some(({ hasClock }) => hasClock));
    const isAgain =
      known.some((one) => one.column.words === column.words) ||
      (isOrdered &&
        time !== undefined &&
        time.times.length > 0 &&
        isCovered &&
        !isEntryTime(column.words) &&
        values.some((value) => columns.indexOf(value) > columns.indexOf(column)));
    if (isAgain && run.some((one) => values.includes(one))) runs.push(run.splice(0));
    run.push(column);
  }
  return [...runs, run];
}

/**
 * Chooses one date-time column, or else a date column and a time column. The time of entry is used only if it
 * agrees with the date.
 */
function chooseTimes(columns: readonly TimeColumn[]): Pick<TimeGroup, 'date' | 'clock'> {
  const ranked = columns.toSorted((a, b) => timeColumnRank(a.column.words) - timeColumnRank(b.column.words));
  const measured = ranked.find(({ column, hasDate }) => hasDate && !isEntryTime(column.words));
  const agrees = ({ times }: TimeColumn): boolean =>
    measured === undefined || times.every(({ date }, i) => String(date) === String(measured.times[i]?.date));
  const usable = ranked.filter((one) => !isEntryTime(one.column.words) || agrees(one));
  const clock = usable.find(({ hasDate, hasClock }) => hasClock && !hasDate)?.column;
  const whole = usable.find(
    ({ column, hasDate, hasClock }) =>
      hasDate && hasClock && (clock === undefined || !isEntryTime(column.words)),
  );
  if (whole) return { date: whole.column };
  const atMidnight = clock
    ? undefined
    : usable.find(({ hasDate, times }) => hasDate && times.some(isMidnight));
  const date = (atMidnight ?? usable.find(({ hasDate }) => hasDate))?.column;
  // Keep an unreadable time column, so that each row's rejection can name it.
  return date === undefined && clock === undefined ? { date: ranked[0]?.column } : { date, clock };
}

/** Whether two columns disagree about the day in most rows that have both, and so date different events. */
function hasOtherDays(one: ImportColumn, other: ImportColumn | undefined, rows: SampleRows): boolean {
  const dayIn = (cell = ''): string | undefined =>
    parseTimeCell(cell)
      ?.date?.map((number) => number % 100)
      .toSorted((a, b) => a - b)
      .join();
  const pairs = rows
    .map((row) => [dayIn(row[one.index]), dayIn(row[other?.index ?? -1])])
    .filter((days) => !days.includes(undefined));
  return 2 * pairs.filter(([a, b]) => a !== b).length > pairs.length;
}

/** Headings of dates that are not the reading's own, or are the same in another zone. */
const OTHER_TIME = /\b(?:end|onset|wake|sleep|week|month|next|due|last|local|utc|gmt)\b|modif|sync|upload/;
/** A time that cannot be a mere number. */
const isTime = (cell: string): boolean =>
  /\d[-./:]\d|\p{L}.*\d{4}|^\d{10}|^20\d{6}$/u.test(cell) && parseTimeCell(cell) !== undefined;
type TableTimes = Readonly<{ groups: readonly TimeGroup[]; otherDates: readonly ImportColumn[] }>;

/** The columns of times that contradict each other, each with the likeliest answer. */
export function rivalTimes({ groups, otherDates }: TableTimes, rows: SampleRows): [ImportColumn, string][] {
  const used = groups[0]?.date;
  const first = ({ index }: ImportColumn): string => sampleCells(rows, index)[0] ?? '';
  const others = otherDates.filter((one) => (one.answer ?? 'time') === 'time' && isTime(first(one)));
  const dated = others.filter((one) => parseTimeCell(first(one))?.date);
  if (used === undefined || used.answer || dated.length === 0) return [];
  const differing = dated.filter((one) => {
    if (isEntryTime(one.words) || namesOtherEvent(`(${one.text}`) || OTHER_TIME.test(one.words)) return false;
    // A time of day may pass midnight now and then.
    if (first(one).includes(':')) return hasOtherDays(one, used, rows);
    return rows.some((row) => hasOtherDays(one, used, [row]));
  });
  // A form adds the local time at which it was sent to the day that it asked for.
  const isSent = /stamp|stempel|temporal|horodat/.test(used.words) && / [\d:]+ ?[APM]*$/.test(first(used));
  if ((isSent && differing.length > 0) || others.some((one) => contradictsUnixTime(one, used, rows)))
    return [used, ...others].map((one) => [one, one === used ? 'ignore' : 'time']);
  // A column that is called only "Date" may date the row, and a time beside it only a part of it.
  const day = differing.find((one) => one.role === 'time' && !/[ :]/.test(one.words + first(one)));
  if (day) return [used, ...dated].map((one) => [one, one === day ? 'time' : 'ignore']);
  const isFull = ({ index }: ImportColumn): boolean => 2 * sampleCells(rows, index).length > rows.length;
  const unknown = differing.filter((one) => (one.answer ?? !one.role) && isFull(one));
  if (unknown.length === 0 || isEntryTime(used.words)) return [];
  return [used, ...unknown].map((one) => [one, one === used ? 'time' : 'ignore']);
}

/** Whether written times of day are those of a column of Unix times in most rows, but not in all, even with summer time. */
function contradictsUnixTime(written: ImportColumn, unix: ImportColumn, rows: SampleRows): boolean {
  const offsets = rows.flatMap((row) => {
    const epochMs = parseTimeCell(row[unix.index] ?? '')?.epochMs;
    const clock =
      epochMs && row[written.index]?.includes(':') && parseTimeCell(row[written.index] ?? '')?.clock;
    return clock && epochMs ? (Math.floor(epochMs / MINUTE_MS) - clock.hour * 60 - clock.minute) % 1440 : [];
  });
  const usual = offsets.toSorted((a, b) => a - b)[offsets.length >> 1] ?? 0;
  // Zones differ by quarters of an hour, and a written time may be rounded to the minute.
  const odd = offsets.filter((offset) => (Math.abs(offset - usual) + 1) % 15 > 2);
  return odd.length > 0 && 2 * odd.length < offsets.length;
}

/** Recognises an AM/PM column by its heading, or by its cells if it is next to a time column. */
function isMeridiemColumn(
  { role, index, qualified }: ImportColumn,
  times: readonly TimeColumn[],
  rows: SampleRows,
): boolean {
  if (role !== undefined && role !== 'time') return role === 'meridiem';
  if (qualified || !times.some(({ column }) => Math.abs(column.index - index) === 1)) return false;
  const cells = [...new Set(sampleCells(rows, index))];
  return (
    cells.length < 8 &&
    cells.every((cell) => /^\D{1,12}$/.test(cell)) &&
    cells.some((cell) => !/\s\S\S/.test(cell) && parseMeridiem(cell) !== undefined)
  );
}
