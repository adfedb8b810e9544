/** Searches a list of patients that the browser already has. */
import { compareBirthDates, isTypoOf } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { matchesName, transliterated } from '../../i18n/name-match.ts';
import { possibleDates } from './typed-date.ts';
import { plainText } from './typed-text.ts';

interface Identity {
  name: string;
  born: string;
  number?: string | null | undefined;
  former?: string | undefined;
}

const DATE_WORDS_MAX = 3;
/** A shorter word with a typo begins too many names, so it must resemble a whole one. */
const TYPO_LETTERS_MIN = 4;

/**
 * Matches any parts of the name and number, and the date of birth in either order of day and month. If nobody
 * matches, it finds similar names instead, which the page must say. A number or date is never matched loosely.
 */
export function findPatients<Row>(
  rows: readonly Row[],
  query: string,
  identityOf: (row: Row) => Identity,
): { found: Row[]; isSimilar: boolean } {
  const splits = splitsOf(plainText(query));
  const whole = unspaced(plainText(query));
  const matching = (isLoose: boolean): Row[] =>
    rows.filter((row) => {
      const person = identityOf(row);
      // The groups of a number can look like a date.
      if (person.number && unspaced(person.number) === whole) return true;
      return splits.some(
        ({ date, words }) =>
          isBornOn(person, date, words) &&
          words.every(
            (word) =>
              hasWord(person, word) ||
              (isLoose && isSimilarName(`${person.name} ${person.former ?? ''}`, word)),
          ),
      );
    });
  const exact = matching(false);
  const found = exact.length > 0 ? exact : matching(true);
  return { found, isSimilar: found.length > exact.length };
}

/** A patient of whom less is known than was typed, such as only the year, is found together with a name. */
const isBornOn = ({ born }: Identity, date: string, words: readonly string[]): boolean =>
  born.startsWith(date) ||
  (compareBirthDates(born, date) === 'compatible' && words.some((word) => /\p{L}/u.test(word)));

/** Every way to read a query as a date and other words. */
function splitsOf(query: string): { date: string; words: string[] }[] {
  const words = query.split(/[ ,]+/);
  const splits = [{ date: '', words }];
  for (let from = 0; from < words.length; from += 1)
    for (let count = 1; count <= Math.min(DATE_WORDS_MAX, words.length - from); count += 1) {
      const text = words.slice(from, from + count).join(' ');
      // The date parser skips unknown words, and here they are names. A month is a date's only word.
      if (!/\d/.test(text) || (text.match(/(?<![\d\p{L}])\p{L}+/gu) ?? []).length > 1) continue;
      // A word before a whole date is a name, even if it is also a weekday, as Sam and Sun are.
      if (/^\p{L}+ \d+\D+\d+\D+\d/u.test(text)) continue;
      for (const date of birthDates(text)) splits.push({ date, words: words.toSpliced(from, count) });
    }
  // Beside a date, a short number is its day or month, and must not match a digit of something else.
  const hasDate = splits.some(({ date }) => date.includes('-'));
  return splits.filter((split) => !hasDate || !split.words.some((word) => /^\d\d?\.?$/.test(word)));
}

/** A year of birth with two digits can also lie a century earlier. */
const birthDates = (text: string): string[] =>
  possibleDates(text).flatMap((date) => (/\d{3}/.test(text) ? date : [date, date.replace(/^20/, '19')]));

const unspaced = (text: string): string => text.replaceAll(/\s/g, '');

function hasWord({ name, born, number, former = '' }: Identity, word: string): boolean {
  const displayed = /^\d+-\p{L}/u.test(word) ? formatPhrase({ date: born }) : '';
  return matchesName(`${name} ${former} ${born} ${displayed} ${unspaced(number ?? '')}`, word);
}

/** A name without the differences that cannot be heard, such as doubled letters. */
const asHeard = (word: string): string =>
  transliterated(word)
    .normalize('NFKD')
    .replaceAll(/\P{L}/gu, '')
    .replaceAll(/(?<=[aou])e/g, '')
    .replaceAll('ph', 'f')
    .replaceAll('y', 'i')
    .replaceAll(/[cq]/g, 'k')
    .replaceAll(/(.)\1+/g, '$1');

function isSimilarName(name: string, word: string): boolean {
  if (/\d/.test(word)) return false;
  const isNear = (typed: string, part: string): boolean =>
    typed === part ||
    ((typed.length >= TYPO_LETTERS_MIN || Math.abs(typed.length - part.length) <= 1) &&
      typed.length > 2 &&
      isTypoOf(typed, part));
  return name
    .split(/[\s,-]+/)
    .some((part) => isNear(word.toLowerCase(), part.toLowerCase()) || isNear(asHeard(word), asHeard(part)));
}
