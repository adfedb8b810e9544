/** Finds the person whom an app's JSON names outside its lists of readings. */
import { isObject, type JsonObject } from '../../resource.ts';
import { birthDatesOf, isSpelledName, type StatedPerson } from '../stated-person.ts';
import { normalizeHeading, parseHeading } from './column-heading.ts';
import { isFillerWord } from './column-names.ts';
import { isNeutralWord } from './qualifiers.ts';
import { FAMILY_NAME, GIVEN_NAME, isBirthLabel, WHO } from './table-people.ts';

const DEPTH_MAX = 4;
const KEY_LENGTH_MAX = 80;
/** The keys of details that are not the owner's. A missing word costs only a question. */
const RELATIVE =
  /\b(?:mother|father|parent|sister|brother|sibling|twin|spouse|partner|wife|husband|child(?:ren)?|baby|son|daughter)s?\b/;
const PERSON = new RegExp(`^(?:${WHO})`);
const NAME = new RegExp(`^(?:(?:${WHO}|full) ?)?name$`);

/** A text or number, with the normalised keys that lead to it. */
interface Member {
  readonly parents: readonly string[];
  readonly key: string;
  readonly text: string;
}

/**
 * The details in an object. Any date of birth counts, unless its keys name a relative. A name counts only beside that
 * date or under a key for a person, because devices and doctors have names too.
 * @param outer the details around the object, which apply unless it has its own
 */
export function ownerIn(holder: JsonObject, outer: StatedPerson | undefined): StatedPerson | undefined {
  const members = [...membersOf(holder, [])].toSorted((a, b) => a.parents.length - b.parents.length);
  const births = members.filter(isBirth);
  const birth =
    births.find((one) => one.parents.every(isOwners) && isBirthLabel(one.key)) ??
    births.find((one) => !RELATIVE.test(pathOf(one)));
  const around = birth?.parents.filter((key) => !isBirthLabel(key));
  const isBesideBirth = ({ parents }: Member): boolean =>
    around?.every((key, i) => key === parents[i]) === true &&
    parents.slice(around.length).every((key) => NAME.test(key));
  const names = [
    ...members.filter(isBesideBirth),
    ...members.filter((one) => one.parents.every(isPersonal) && !RELATIVE.test(pathOf(one))),
  ].filter(({ text }) => isSpelledName(text));
  // `name.first` is a first name.
  const [given, family, whole] = [GIVEN_NAME, FAMILY_NAME, NAME].map(
    (pattern) =>
      names.find(({ key, parents }) => pattern.test(key) || pattern.test(`${key} ${parents.at(-1)}`))?.text,
  );
  const isFullName = given !== undefined && family !== undefined;
  const name = isFullName ? `${given} ${family}` : (whole ?? given ?? family);
  if (birth === undefined && (name === undefined || outer !== undefined)) return outer;
  const named = name === undefined ? outer : { name, isFullName };
  return { ...named, born: birth?.text };
}

/** Whether a key only groups values, as `data` does. */
export const saysNothing = (key: string): boolean =>
  normalizeHeading(key)
    .split(' ')
    .every((word) => isNeutralWord(word) || isFillerWord(word));

const isOwners = (key: string): boolean => saysNothing(key) || parseHeading(key).role === 'person';
const isPersonal = (key: string): boolean => isOwners(key) || PERSON.test(key);
const pathOf = ({ parents, key }: Member): string => [...parents, key].join(' ');

/** The label may be the end of a key, span two, or be the parent's, as in `ownerDob`, `birth.date` and `dob.year`. */
const isBirth = (member: Member): boolean =>
  [pathOf(member), member.parents.join(' ')].some((path) =>
    [1, 2, 3].some((count) => isBirthLabel(path.split(' ').slice(-count).join(' '))),
  ) && birthDatesOf(member.text).length > 0;

function* membersOf(holder: JsonObject, parents: readonly string[]): Generator<Member> {
  for (const [name, member] of Object.entries(holder)) {
    // A database's export has its only user in a list.
    const value: unknown = Array.isArray(member) && member.length === 1 ? member[0] : member;
    const key = normalizeHeading(name.slice(0, KEY_LENGTH_MAX));
    if (typeof value === 'string' || typeof value === 'number') yield { parents, key, text: String(value) };
    else if (isObject(value) && parents.length < DEPTH_MAX) {
      // A list of one reading must not lend the name of its test.
      const inner = membersOf(value, [...parents, key]);
      yield* value === member || PERSON.test(key) ? inner : [...inner].filter(isBirth);
    }
  }
}
