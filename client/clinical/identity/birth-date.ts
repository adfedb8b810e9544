/**
 * Decides whether two dates of birth can be one person's. A date may be a day, a month or only a year, so compare them
 * here, and never as strings.
 */
import { DAY_MS } from '#base';
import { textOf } from '../resource.ts';

/**
 * `same`: both name one day. Only this vouches for a person.
 * `compatible`: they agree, but one has no day. Many people share a year, so the names must agree too.
 * `unknown`: a date is missing.
 */
export type BirthDateMatch = 'same' | 'compatible' | 'different' | 'unknown';

const [YEAR, MONTH, DAY] = ['YYYY'.length, 'YYYY-MM'.length, 'YYYY-MM-DD'.length];

/** Compares two FHIR dates. A time of birth is ignored. */
export function compareBirthDates(a: unknown, b: unknown): BirthDateMatch {
  const [first, second] = [dateOf(a), dateOf(b)];
  if (first === '' || second === '') return 'unknown';
  if (!first.startsWith(second) && !second.startsWith(first)) return 'different';
  return first.length === DAY && second.length === DAY ? 'same' : 'compatible';
}

/** Whether a date has no day, or 1 January, which many registers give to everybody whose day of birth is unknown. */
export const mayStandForYear = (date = ''): boolean => date.length < DAY || date.startsWith('-01-01', YEAR);

/** The key for an index of people: dates of one person have the same year. Empty without a date. */
export const birthYearOf = (date: unknown): string => dateOf(date).slice(0, YEAR);

/** Every date that is the same or compatible, for an index of hashes. A year has up to 379. */
export function matchingBirthDates(date: unknown): string[] {
  const own = dateOf(date);
  if (own === '') return [];
  const startMs = own.length < DAY ? Date.parse(own) : Number.NaN;
  const days = Number.isNaN(startMs)
    ? []
    : Array.from({ length: 366 }, (_, i) => new Date(startMs + i * DAY_MS).toISOString().slice(0, DAY));
  const within = [own, ...days.filter((day) => day.startsWith(own))];
  return [...new Set(within.flatMap((one) => [YEAR, MONTH, DAY].map((length) => one.slice(0, length))))];
}

const dateOf = (value: unknown): string => textOf(value)?.slice(0, DAY) ?? '';
