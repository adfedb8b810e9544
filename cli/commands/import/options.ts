import {
  COLUMN_MEANINGS,
  DATE_ORDERS,
  IMPORT_FORMATS,
  isColumnMeaning,
  knownUnit,
  resolveTimeZoneInput,
  SPREADSHEET_EPOCHS,
  type DateOrder,
  type ImportAnswers,
  type ImportFormat,
} from '#client/clinical';
import { textListOption, textOption, UsageError, type OptionValues } from '../../command.ts';

/** Options by which a person says once what a file leaves open. */
export const IMPORT_OPTIONS = {
  format: { type: 'string' },
  zone: { type: 'string' },
  unit: { type: 'string', multiple: true },
  'date-order': { type: 'string' },
  'days-since': { type: 'string' },
  column: { type: 'string', multiple: true },
  about: { type: 'string', multiple: true },
} as const;
export const IMPORT_OPTIONS_USAGE =
  '[--zone <zone>] [--unit <unit>] [--date-order <order>] [--days-since <year>] [--column <heading=measure>] [--format <format>]';
export const IMPORT_OPTIONS_HELP = `
  --zone <zone>              where times without a zone were written: Europe/Berlin, +01:00, UTC
  --unit <unit>              of values that name none: mg/dL, or glucose=mg/dL for one column; may be repeated
  --date-order <order>       of dates such as 03/04/2026: dmy (day first), mdy (month first) or ymd
  --days-since <year>        of dates that a spreadsheet left as numbers such as 44632: 1900, or 1904 in files of old Macs
  --column <heading=measure> what a column holds, e.g. "RR oben=systolic" or "Wann=time"; may be repeated
  --about <patient>          whose records to take when they are not only the patient's own, by the id of the Patient in
                             the file, or by the name that it has for them; may be repeated
  --format <format>          ${IMPORT_FORMATS.join(', ')}; default: by content`;

/** @throws UsageError that shows the form */
export function parseImportOptions(values: OptionValues): ImportAnswers & { readonly format?: ImportFormat } {
  const [zone, order, format] = [
    textOption(values, 'zone'),
    textOption(values, 'date-order'),
    textOption(values, 'format'),
  ];
  if (zone !== undefined && resolveTimeZoneInput(zone) === undefined)
    throw new UsageError('--zone takes a place such as Europe/Berlin, or an offset such as +01:00');
  if (order !== undefined && !isOneOf(DATE_ORDERS, order))
    throw new UsageError('--date-order takes dmy (day first), mdy (month first) or ymd (year first)');
  const days = textOption(values, 'days-since');
  const daysSince = SPREADSHEET_EPOCHS.find((year) => String(year) === days);
  if (days !== undefined && daysSince === undefined) throw new UsageError('--days-since takes 1900 or 1904');
  if (format !== undefined && !isOneOf(IMPORT_FORMATS, format))
    throw new UsageError(`--format takes one of ${IMPORT_FORMATS.join(', ')}`);
  const units = textListOption(values, 'unit')
    .flatMap((said) => said.split(','))
    .map(unitOf);
  const columns = Object.fromEntries(textListOption(values, 'column').map(columnOf));
  const people = textListOption(values, 'about').map((one) => one.replace(/^Patient\//, ''));
  return {
    ...(people.length === 0 ? {} : { people }),
    ...(zone === undefined ? {} : { zone }),
    ...(order === undefined ? {} : { dateOrder: order as DateOrder }),
    ...(daysSince === undefined ? {} : { daysSince }),
    ...(format === undefined ? {} : { format: format as ImportFormat }),
    ...(units.length === 0 ? {} : { units }),
    ...(Object.keys(columns).length === 0 ? {} : { columns }),
  };
}

/** What was said of a file, without what the command knows by itself. */
export function pickImportOptions(init: ImportAnswers): ImportAnswers {
  const { zone, units, dateOrder, daysSince, columns, people } = init;
  return JSON.parse(JSON.stringify({ zone, units, dateOrder, daysSince, columns, people })) as ImportAnswers;
}

const isOneOf = (all: readonly string[], text: string): boolean => all.includes(text);

function unitOf(said: string): { measure?: string; unit: string } {
  const at = said.lastIndexOf('=');
  const [measure, unit] = [said.slice(0, Math.max(at, 0)).trim(), said.slice(at + 1).trim()];
  if (knownUnit(unit) === undefined)
    throw new UsageError('--unit takes a unit such as mg/dL, mmol/L, kg, lb, cm, in, °C or °F');
  return measure === '' ? { unit } : { measure, unit };
}

function columnOf(said: string): [string, string] {
  const at = said.lastIndexOf('=');
  const [heading, meaning] = [said.slice(0, at).trim(), said.slice(at + 1).trim()];
  if (at < 1 || heading === '' || !isColumnMeaning(meaning))
    throw new UsageError(`--column takes "heading=measure"; the measures are ${COLUMN_MEANINGS.join(', ')}`);
  return [heading, meaning];
}
