import type { RejectCode, RejectDetails } from './import-item.ts';
import { limitText } from './limits.ts';

/** Units as people call them, where UCUM has a name of its own. */
const UNIT_NAMES: Readonly<Record<string, string>> = {
  '[lb_av]': 'lb',
  '[in_i]': 'in',
  Cel: '°C',
  '[degF]': '°F',
};
export const unitName = (ucum: string): string => UNIT_NAMES[ucum] ?? ucum;

/**
 * What is wrong with a line or a column, as the command and the page say it, behind the place. Braces are filled from
 * `RejectDetails`.
 */
export const REJECT_TEXTS = {
  'not-json': 'is not JSON in UTF-8, or breaks off',
  'not-a-resource': 'is no FHIR resource',
  ambiguous: 'can be read in two ways',
  'too-large': 'is larger than one record may be',
  'bad-time': 'has no date and time, or none that can be',
  'date-number': 'has dates as the numbers that a spreadsheet counts; the first could be {choices}',
  'bad-value': 'has no number where a value should be',
  'unit-unknown': 'has a unit that this measure does not have: {unit}',
  'measure-unknown': 'is a measure that is not read here',
  implausible: 'has a value that no living person has: check its unit',
  'bad-row': 'is no whole row: a quote in it does not end',
  'no-rows': 'is a heading without rows',
  'unit-missing': 'names no unit, and it could be {choices}',
  'zone-missing': 'has times without a time zone',
  'date-order-missing': 'has dates in which day and month could be either',
  'person-missing': 'names several people: {choices}',
  'column-unknown': 'is a column that is not read here',
  'column-summary': 'is an average or an extreme, no single reading',
  'not-a-reading': 'is no reading: a setting, an alarm, or counted elsewhere',
  'half-pressure': 'has one of the two values of a blood pressure alone',
  'not-a-number': 'says only that it was too high or too low to measure',
  'server-remark': 'is a remark of the server, no record',
  'older-version': 'is an older version of a record in this file',
  deleted: 'was deleted where the file comes from',
  'more-pages': 'is one page of several: get the others as well, the records on them are not in this file',
  'document-alone':
    'is a clinical document: it is stored to be read, with the original; its allergy, medication and problem sections are quoted in the summaries, but do not become separate records',
  'other-person': 'is about somebody else',
  'file-unknown': 'is a file or a sheet that is not read here',
  'file-damaged': 'is damaged or incomplete: get it again',
  'file-empty': 'is empty',
  'system-file': 'is hidden or belongs to the operating system',
  'package-file': 'only lists or displays the other files',
} as const satisfies Record<RejectCode, string>;

/** The reason with its facts, in English. */
export function rejectText(code: RejectCode, { unit = '', choices = [], limit }: RejectDetails = {}): string {
  if (limit !== undefined) return limitText(limit);
  return REJECT_TEXTS[code].replace('{unit}', unitName(unit)).replace(
    '{choices}',
    choices
      .map(unitName)
      .join(', ')
      .replace(/, (?=[^,]+$)/, ' or '),
  );
}
