import {
  COLUMN_MEANINGS,
  DATE_ORDERS,
  IMPORT_FORMATS,
  isColumnMeaning,
  knownEncoding,
  knownUnit,
  LINE_MEANINGS,
  resolveTimeZoneInput,
  SPREADSHEET_EPOCHS,
  type ImportAnswers,
  type ImportFormat,
} from '#client/clinical';
import { UsageError } from '../../command.ts';
import type { Options } from '../../options.ts';

const REPEATS = ['keep', 'merge'] as const;

/** Options that resolve the ambiguities of a file. */
export const IMPORT_OPTIONS = {
  '--format <format>': {
    description: 'file format; detected from the content by default',
    choices: IMPORT_FORMATS,
  },
  '--encoding <name>': 'encoding of text that is not UTF-8, such as windows-1252',
  '--zone <zone>': 'time zone of times that have none, such as Europe/Berlin, +01:00 or UTC',
  '--unit <unit>': {
    description: 'unit of values that have none: mg/dL, or glucose=mg/dL for one column',
    repeatable: true,
  },
  '--date-order <order>': {
    description: 'order of day, month and year in dates such as 03/04/2026',
    choices: DATE_ORDERS,
  },
  '--days-since <year>': 'epoch of spreadsheet dates such as 44632: 1900, or 1904 for files from old Macs',
  '--column <heading=measure>': {
    description: `what a column holds, such as "RR oben=systolic", "#3=weight" for the third column if it has no heading, or "Fe=test: Ferritin (µg/L)": ${COLUMN_MEANINGS.join(', ')}`,
    repeatable: true,
  },
  '--line <text=meaning>': {
    description:
      'what a line between the readings says about the rows below it: ignore (nothing), specimen, date, or skip to leave them out',
    repeatable: true,
  },
  '--year <year>': 'year of the first row, for dates that have none',
  '--decimal-mark <mark>': 'decimal mark of results such as 1,125: "." or ","',
  '--repeats <how>': {
    description: 'whether equal readings of one day or time are kept apart or merged',
    choices: REPEATS,
  },
  '--future <how>': { description: 'leave out the rows that are dated in the future', choices: ['skip'] },
  '--about <patient>': {
    description:
      "whose records to take from a file about several people: the Patient's id or name, or the name of a sheet or a column",
    repeatable: true,
  },
} as const;

/** @throws UsageError that shows the expected format */
export function parseImportOptions(
  options: Options,
): ImportAnswers & { readonly format?: Exclude<ImportFormat, 'folder'> } {
  const [zone, order] = [options.text('zone'), options.text('date-order')];
  if (zone !== undefined && resolveTimeZoneInput(zone) === undefined)
    throw new UsageError('--zone takes a place such as Europe/Berlin, or an offset such as +01:00');
  const dateOrder = DATE_ORDERS.find((known) => known === order);
  if (dateOrder !== order)
    throw new UsageError('--date-order takes dmy (day first), mdy (month first) or ymd (year first)');
  const days = options.text('days-since');
  const daysSince = SPREADSHEET_EPOCHS.find((year) => String(year) === days);
  if (days !== undefined && daysSince === undefined) throw new UsageError('--days-since takes 1900 or 1904');
  const encoding = options.text('encoding');
  if (encoding !== undefined && knownEncoding(encoding) === undefined)
    throw new UsageError('--encoding takes a name such as windows-1252, windows-1251 or shift_jis');
  const format = options.choice('format', IMPORT_FORMATS);
  const units = options.list('unit').flatMap(splitUnits).map(unitOf);
  const columns = Object.fromEntries(options.list('column').map(columnOf));
  const people = options.list('about').map((one) => one.replace(/^Patient\//, ''));
  const lines = Object.fromEntries(options.list('line').map(lineOf));
  const year = options.text('year');
  if (year !== undefined && !/^(?:19|20)\d\d$/.test(year))
    throw new UsageError('--year takes a year such as 2026');
  const decimalMark = options.text('decimal-mark');
  if (decimalMark !== undefined && decimalMark !== '.' && decimalMark !== ',')
    throw new UsageError('--decimal-mark takes "." or ","');
  const answers = pickImportOptions({
    zone,
    encoding,
    dateOrder,
    daysSince,
    decimalMark,
    year: year === undefined ? undefined : Number(year),
    repeats: options.choice('repeats', REPEATS),
    future: options.choice('future', ['skip'] as const),
    ...(people.length > 0 && { people }),
    ...(units.length > 0 && { units }),
    ...(Object.keys(columns).length > 0 && { columns }),
    ...(Object.keys(lines).length > 0 && { lines }),
  });
  return { ...answers, ...(format && { format }) };
}

/** Picks the user's answers about a file, without the settings that the command supplies itself. */
export function pickImportOptions(init: {
  readonly [K in keyof ImportAnswers]?: ImportAnswers[K] | undefined;
}): ImportAnswers {
  const { zone, units, dateOrder, daysSince, encoding, columns, lines, people } = init;
  const { year, decimalMark, repeats, future } = init;
  const all = {
    zone,
    units,
    dateOrder,
    daysSince,
    encoding,
    columns,
    lines,
    people,
    year,
    decimalMark,
    repeats,
    future,
  };
  return JSON.parse(JSON.stringify(all)) as ImportAnswers;
}

/** Splits a list at the commas that follow a unit. Other commas belong to a heading, such as "Glucose, fasting". */
function splitUnits(argument: string): string[] {
  const parts: string[] = [];
  for (const piece of argument.split(',')) {
    const last = parts.at(-1);
    const isNew = last === undefined || last.includes('=') || knownUnit(last.trim()) !== undefined;
    parts.push(isNew ? piece : `${parts.pop()},${piece}`);
  }
  return parts;
}

function unitOf(argument: string): { measure?: string; unit: string } {
  const at = argument.lastIndexOf('=');
  const [measure, unit] = [argument.slice(0, Math.max(at, 0)).trim(), argument.slice(at + 1).trim()];
  if (knownUnit(unit) === undefined)
    throw new UsageError('--unit takes a unit such as mg/dL, mmol/L, kg, lb, cm, in, °C or °F');
  return measure === '' ? { unit } : { measure, unit };
}

function columnOf(argument: string): [string, string] {
  const at = argument.lastIndexOf('=');
  const [heading, meaning] = [argument.slice(0, at).trim(), argument.slice(at + 1).trim()];
  if (at < 1 || heading === '' || !isColumnMeaning(meaning))
    throw new UsageError(`--column takes "heading=measure"; the measures are ${COLUMN_MEANINGS.join(', ')}`);
  return [heading, meaning];
}

function lineOf(argument: string): [string, (typeof LINE_MEANINGS)[number]] {
  const at = argument.lastIndexOf('=');
  const meaning = LINE_MEANINGS.find((one) => one === argument.slice(at + 1).trim());
  if (at < 1 || meaning === undefined)
    throw new UsageError(`--line takes "text=meaning"; the meanings are ${LINE_MEANINGS.join(', ')}`);
  return [argument.slice(0, at).trim(), meaning];
}
