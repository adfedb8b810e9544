/**
 * Compares the Patients that a chart already holds. Only structured facts make them different people; names can only
 * raise a doubt. `matchPerson` decides what gets into a chart.
 */
import { codingsOf, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { compareBirthDates } from './birth-date.ts';
import { identifiersOf } from './versions.ts';

/**
 * The result of comparing two people. `unsure` means that the names differ and no other evidence decides;
 * `unknown` means that there is nothing to compare.
 */
type PersonMatch = 'same' | 'different' | 'unsure' | 'unknown';

/** Subscriber and member numbers (HL7 table 0203), which a family may share. */
const FAMILY_NUMBERS: ReadonlySet<string> = new Set(['SN', 'MB']);

/** Scripts that put no space between the family name and the given name. */
const UNSPACED_SCRIPT = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hiragana}\p{sc=Katakana}]/u;

/** Strips accents and vowel points, which some systems omit. The marks of other scripts are part of the spelling. */
export const foldName = (text: string): string =>
  text
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(/\p{Variation_Selector}/gu, '')
    .replaceAll(
      /(?<=[\p{ASCII}\p{sc=Latin}\p{sc=Greek}\p{sc=Cyrillic}\p{scx=Arabic}\p{sc=Hebrew}])\p{M}+/gu,
      '',
    );

const wordsOf = (text: string): string[] => foldName(text).match(/[\p{L}\p{M}]{2,}/gu) ?? [];

const nameWords = (person: JsonObject, ...parts: readonly string[]): string[] =>
  objectsOf(person['name']).flatMap((name) =>
    parts.flatMap((part) => name[part]).flatMap((text) => wordsOf(textOf(text) ?? '')),
  );

/** The words of each name that may be given names. A name's text also has the family name and title that relatives share. */
function givenWords(person: JsonObject, other: JsonObject): string[][] {
  const inEither = (...parts: string[]): string[] =>
    [person, other].flatMap((one) => nameWords(one, ...parts));
  const [given, rest] = [new Set(inEither('given')), new Set(inEither('family', 'prefix', 'suffix'))];
  return objectsOf(person['name']).map((name) =>
    nameWords({ name: [name] }, 'given', 'text').filter((word) => given.has(word) || !rest.has(word)),
  );
}

/** Twins may share a middle name, so the shared word must come first for one of the two. */
function shareGivenName(a: JsonObject, b: JsonObject): boolean | undefined {
  const [ours, theirs] = [givenWords(a, b), givenWords(b, a)];
  const leads = (names: string[][], words: string[]): boolean =>
    names.some(([first = '']) => words.includes(first));
  const scripts = new Set(ours.flat().map((word) => isLatin([word])));
  if (!theirs.flat().some((word) => scripts.has(isLatin([word])))) return undefined;
  return leads(ours, theirs.flat()) || leads(theirs, ours.flat());
}

const isLatin = (words: readonly string[]): boolean => words.some((word) => /\p{Script=Latin}/u.test(word));

/**
 * Whether two names have a word in common. Undefined if a name is missing or the two are in different
 * scripts.
 */
const shareWord = (a: readonly string[], b: readonly string[]): boolean | undefined =>
  a.length === 0 || b.length === 0 || isLatin(a) !== isLatin(b)
    ? undefined
    : a.some((word) => b.includes(word));

/** Whether free text, such as `Reference.display`, has no part of this person's name. */
export function lacksNameOf(text: string, person: JsonObject): boolean {
  const isJoined = objectsOf(person['name']).some(({ family, given, text: whole }) =>
    [unspaced(whole), given === undefined ? '' : unspaced([family, given].flat())].some(
      (name) => UNSPACED_SCRIPT.test(name) && unspaced(text).includes(name),
    ),
  );
  return !isJoined && shareWord(wordsOf(text), nameWords(person, 'text', 'given', 'family')) === false;
}

const unspaced = (parts: unknown): string =>
  foldName(
    [parts]
      .flat()
      .map((part) => textOf(part) ?? '')
      .join(''),
  ).replaceAll(/\s/g, '');

export const differInSex = (a: JsonObject, b: JsonObject): boolean =>
  [a['gender'], b['gender']].includes('male') && [a['gender'], b['gender']].includes('female');

const personalNumbers = (person: JsonObject): string[] =>
  identifiersOf(
    objectsOf(person['identifier']).filter(
      ({ type }) => !codingsOf(type).some(({ code }) => FAMILY_NUMBERS.has(code)),
    ),
  );

export function comparePeople(a: JsonObject, b: JsonObject): PersonMatch {
  if (a === b) return 'same';
  const born = compareBirthDates(a['birthDate'], b['birthDate']);
  const birthOrders = new Set([a, b].flatMap((one) => one['multipleBirthInteger'] ?? []));
  if (born === 'different' || birthOrders.size > 1) return 'different';
  const numbers = personalNumbers(b);
  if (personalNumbers(a).some((number) => numbers.includes(number)) && !differInSex(a, b)) return 'same';
  const given = shareGivenName(a, b);
  if (given === false) return 'unsure';
  // A family name may change, and a record stays hers. Whatever writes to a record uses `matchPerson`.
  if (born !== 'unknown') return 'same';
  const family = shareWord(nameWords(a, 'text', 'family'), nameWords(b, 'text', 'family'));
  if (family === false) return 'unsure';
  const [wordsA, wordsB] = [a, b].map((one) => new Set(nameWords(one, 'text', 'given', 'family')));
  const shared = [...(wordsA ?? [])].filter((word) => wordsB?.has(word));
  return given === true && shared.length > 1 ? 'same' : 'unknown';
}

/** Whether two Patients could be the same person, with no evidence to the contrary. */
export const isSamePerson = (a: JsonObject, b: JsonObject): boolean =>
  ['same', 'unknown'].includes(comparePeople(a, b));
