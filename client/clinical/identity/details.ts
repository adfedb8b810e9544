/**
 * Compares two Patients detail by detail, as the first step of `matchPerson`. Twins share nearly everything, so a single
 * letter counts. A server picks its patient among thousands, so it files only what passes this step (`detailsAgree`).
 */
import { decimalOf } from '../datatypes/decimal.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';
import { compareBirthDates } from './birth-date.ts';
import { foldName } from './people.ts';

/**
 * `partial`: one side is less precise, such as an initial or a year. `close`: they differ, perhaps by a typo.
 */
const AGREEMENTS = ['same', 'partial', 'close', 'different'] as const;
export type Agreement = (typeof AGREEMENTS)[number] | 'unknown';

type Details = Readonly<
  Record<'given' | 'family' | 'born' | 'sex' | 'birthOrder' | 'contact' | 'postcode', Agreement>
>;

/** Maximum number of names or contact points compared per Patient. */
const VALUES_MAX = 16;
/** Words that number a newborn, as in "Twin II". They have no initial. */
export const isNumeral = (word: string): boolean => /^(?:\d+|i{2,3}|iv)$/.test(word);

export function compareDetails(sent: JsonObject, stored: JsonObject): Details {
  const compare = (valuesOf: (person: JsonObject) => string[], test = compareExactly): Agreement => {
    const [ours = [], theirs = []] = [sent, stored].map((person) =>
      valuesOf(person).filter(Boolean).slice(0, VALUES_MAX),
    );
    const found = new Set(ours.flatMap((a) => theirs.map((b) => test(a, b))));
    return AGREEMENTS.find((agreement) => found.has(agreement)) ?? 'unknown';
  };
  const given = compare((person) => namesOf(person).map((name) => name.given), compareNames);
  const family = compare((person) => namesOf(person).map((name) => name.family), compareNames);
  const born = compare(({ birthDate }) => [textOf(birthDate) ?? ''], compareDates);
  const sex = compare(({ gender }) => (gender === 'male' || gender === 'female' ? [gender] : []));
  const birthOrder = compare(({ multipleBirthInteger: order }) => [String(decimalOf(order) ?? '')]);
  const contact = compare(({ telecom }) => objectsOf(telecom).map(({ value }) => wordsOf(value).join('')));
  const postcode = compare(({ address }) =>
    objectsOf(address).map(({ postalCode }) => wordsOf(postalCode).join('')),
  );
  return { given, family, born, sex, birthOrder, contact, postcode };
}

/** Whether no name, date of birth, sex or birth order disagrees. With a unique number, that is a certain match. */
export const detailsAgree = ({ given, family, born, sex, birthOrder }: Details): boolean =>
  [given, family, born, sex, birthOrder].every((one) => one !== 'close' && one !== 'different');

/** Whether one has given names only in Latin letters and the other in none, so that a person must compare the names. */
export function differInScript(a: JsonObject, b: JsonObject): boolean {
  const [ours = [], theirs = []] = [a, b].map((person) =>
    namesOf(person)
      .flatMap(({ given, family }) => given || family || [])
      .map((name) => /\p{Script=Latin}/u.test(name)),
  );
  return ours.length > 0 && theirs.length > 0 && !ours.some((isLatin) => theirs.includes(isLatin));
}

/** Like `detailsAgree`, for files, which give a name in any order, in part, with a title or in another script. */
export function fileDetailsAgree(a: JsonObject, b: JsonObject): boolean {
  const details = compareDetails(a, b);
  const contains = (whole: string[], part: string[]): boolean => part.every((word) => whole.includes(word));
  const isSameName =
    differInScript(a, b) ||
    wordsOfNames(a).some((one) =>
      wordsOfNames(b).some((other) => contains(one, other) || contains(other, one)),
    );
  return detailsAgree(isSameName ? { ...details, given: 'same', family: 'same' } : details);
}

/** A bare family name, such as a maiden name, fits every relative, so it counts only if there is no fuller one. */
const wordsOfNames = (person: JsonObject): string[][] =>
  namesOf(person)
    .filter(({ given }, _, all) => given !== '' || all.every((one) => one.given === ''))
    .map(({ given, family }) => wordsOf([given, family]))
    .filter(({ length }) => length > 0);

const wordsOf = (value: unknown): string[] =>
  foldName(
    [value]
      .flat()
      .flatMap((part) => textOf(part) ?? [])
      .join(' ')
      .slice(0, 256),
  )
    .replaceAll(/['’]/g, '')
    .match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];

export const withoutTitle = (name: string): string => name.replace(/^(?:mrs?|ms|miss|dr)\.? /i, '');

/** A name that is only text is read as given names followed by a family name, and in reverse if it has a comma. */
export const namesOf = (person: JsonObject): { given: string; family: string }[] =>
  objectsOf(person['name'])
    .slice(0, VALUES_MAX)
    .flatMap(withCommaReading)
    .map(({ given, family, text: whole }) => {
      const text = withoutTitle(textOf(whole) ?? '');
      const last = family === undefined ? wordsOf(text).slice(-1) : wordsOf(family);
      const first =
        given === undefined ? wordsOf(text).filter((word) => !last.includes(word)) : wordsOf(given);
      return { given: first.join(' '), family: last.join(' ') };
    });

/** The first reading stays, because a comma may also set off a suffix, as in "Pat Example, Jr". */
function withCommaReading(name: JsonObject): JsonObject[] {
  const [family = '', given = ''] = withoutTitle(textOf(name['text']) ?? '').split(',');
  const isOnlyText = name['family'] === undefined && name['given'] === undefined;
  return isOnlyText && given.trim() !== '' ? [name, { family, given: withoutTitle(given.trim()) }] : [name];
}

const compareExactly = (a: string, b: string): Agreement => (a === b ? 'same' : 'different');

export const isInitial = (letter: string, word: string): boolean =>
  letter === word[0] && !isNumeral(word) && !/\p{sc=Han}/u.test(letter);

function compareNames(a: string, b: string): Agreement {
  if (a.replaceAll(' ', '') === b.replaceAll(' ', '')) return 'same';
  const others = b.split(' ');
  const isShortened = a.split(' ').every((word, i) => {
    const other = others[i] ?? word;
    return word === other || isInitial(word, other) || isInitial(other, word);
  });
  if (isShortened) return 'partial';
  return isOneEditApart(a, b) ? 'close' : 'different';
}

function compareDates(a: string, b: string): Agreement {
  const match = compareBirthDates(a, b);
  if (match !== 'different') return match === 'compatible' ? 'partial' : match;
  const [year, month, day] = a.split('-');
  return b === `${year}-${day}-${month}` || isOneEditApart(a, b) ? 'close' : 'different';
}

/** Whether two strings differ by one insertion, deletion, substitution or transposition. */
function isOneEditApart(a: string, b: string): boolean {
  let i = 0;
  while (i < a.length && a[i] === b[i]) i += 1;
  const endsAlike = (skipA: number, skipB: number): boolean => a.slice(i + skipA) === b.slice(i + skipB);
  return (
    endsAlike(1, 1) ||
    endsAlike(1, 0) ||
    endsAlike(0, 1) ||
    (a[i] === b[i + 1] && a[i + 1] === b[i] && endsAlike(2, 2))
  );
}
