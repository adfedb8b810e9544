/**
 * The person whom a table or a device's export names. A name may be a nickname, such as "Papa" or "Default User". It is
 * therefore compared only if it has columns of its own for its parts, or if the date may be no more than a year.
 */
import { compareBirthDates } from '../identity/birth-date.ts';
import { fileDetailsAgree } from '../identity/details.ts';
import { lacksNameOf } from '../identity/people.ts';
import type { JsonObject } from '../resource.ts';
import { parseTimeCell } from './table/parse-time.ts';
import { formatSerialDate, SPREADSHEET_EPOCHS } from './table/serial-date.ts';

export interface StatedPerson {
  /** What the table calls the person, if it has a column or titles for people. */
  readonly label?: string;
  readonly name?: string | undefined;
  /** The name to compare beside a year of birth, since `name` may be a number or a whole title. */
  readonly spelledName?: string | undefined;
  /** Set if `name` is a given name with a family name. */
  readonly isFullName?: boolean;
  /** The date of birth, as it is written. */
  readonly born?: string | undefined;
}

/** Programs write this year, or an earlier one, for a date of birth that nobody entered. */
const PLACEHOLDER_YEAR = 1900;

/** The ISO dates that a written date of birth may mean, since its order and century may be open. None if it is no date. */
export function birthDatesOf(text = ''): string[] {
  if (/^(?:19|20)\d\d(?:-(?:0[1-9]|1[0-2]))?$/.test(text))
    return Number(text.slice(0, 4)) > PLACEHOLDER_YEAR ? [text] : [];
  // Five digits are a spreadsheet's serial date, or a date that lost a zero: 12361 may be 1/23/61 or 12/3/61.
  if (/^[1-9]\d{4}$/.test(text))
    return [
      ...SPREADSHEET_EPOCHS.map((since) => formatSerialDate(Number(text), since)),
      ...[1, 2].flatMap((at) => birthDatesOf(`${text.slice(0, at)}/${text.slice(at, 3)}/${text.slice(3)}`)),
    ];
  const { date, isOpen } = parseTimeCell(text) ?? {};
  if (date === undefined) return [];
  const [a, b, c] = date;
  // A two-figure year beside a month's name has been given a century that suits a measurement.
  const written = isOpen
    ? [[c, b, a], [c, a, b], ...(c < 100 ? [date] : [])]
    : [[/\d{4}/.test(text) ? a : a % 100, b, c]];
  return written
    .filter(([, month = 0, day = 0]) => month >= 1 && month <= 12 && day >= 1 && day <= 31)
    .flatMap(([year = 0, ...rest]) =>
      (year < 100 ? [1900 + year, 2000 + year] : [year]).map((one) => [one, ...rest]),
    )
    .filter(([year = 0]) => year > PLACEHOLDER_YEAR)
    .map((parts) => parts.map((part) => String(part).padStart(2, '0')).join('-'));
}

/** Undefined unless the details can be compared with a patient's. */
export function statedPerson(details: StatedPerson): StatedPerson | undefined {
  const { name, spelledName, isFullName = false, born } = details;
  const isDated = birthDatesOf(born).length > 0;
  return isDated || isFullName
    ? {
        ...(name && { name }),
        ...(spelledName && { spelledName }),
        ...(isFullName && { isFullName }),
        ...(isDated && { born }),
      }
    : undefined;
}

/** False for a number, such as "P-104" or "User 2". */
export const isSpelledName = (text: string): boolean => /\p{L}/u.test(text) && !/\d/.test(text);

/** The id by which a user chooses this person. */
export const statedPersonId = ({ label, name, born = '' }: StatedPerson): string => label ?? name ?? born;

/** @param known the Patients that identify the record's owner */
export function compareStated(
  { name = '', spelledName = name, isFullName, born }: StatedPerson,
  known: readonly JsonObject[],
): 'same' | 'different' | 'unsure' | 'unknown' {
  const dates = birthDatesOf(born);
  const found = new Set(
    known.flatMap(({ birthDate }) => dates.map((one) => compareBirthDates(one, birthDate))),
  );
  const isOthers = (text: string): boolean =>
    known.length > 0 && known.every((one) => lacksNameOf(text, one));
  if (found.has('same')) {
    // Many registers give 1 January to everybody whose day of birth is unknown. One word may be a nickname.
    const isStandIn = dates.some((one) => one.endsWith('-01-01'));
    const isNamed = isSpelledName(spelledName) && spelledName.includes(' ');
    return isStandIn && isNamed && isOthers(spelledName) ? 'unsure' : 'same';
  }
  if (found.has('compatible')) {
    const named = known.filter((one) => one['name'] !== undefined);
    if (!isSpelledName(spelledName) || named.length === 0) return 'unknown';
    const stated = { name: [{ text: spelledName }] };
    return named.some((one) => fileDetailsAgree(stated, one)) ? 'same' : 'unsure';
  }
  if (found.has('different')) return 'different';
  return isFullName && isOthers(name) ? 'unsure' : 'unknown';
}
