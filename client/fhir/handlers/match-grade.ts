/**
 * Grades how well two Patients match: http://hl7.org/fhir/R4/valueset-match-grade.html
 * Twins share nearly all demographics, so a certain match requires a unique number and no conflicting
 * details.
 */
import { objectsOf, shareBirthDate, textOf, type JsonObject } from '#client/clinical';
import type { PatientNumbers } from '../account/patient-matching.ts';
import { foldText } from '../search/matchers.ts';

export interface MatchGrade {
  readonly grade: 'certain' | 'probable' | 'possible';
  /** From 0 to 1. It orders the candidates, and is not a probability. */
  readonly score: number;
}

/**
 * `partial`: one side is less precise, such as an initial or a year. `close`: they differ, perhaps by a typo.
 */
const AGREEMENTS = ['same', 'partial', 'close', 'different'] as const;
type Agreement = (typeof AGREEMENTS)[number] | 'unknown';

const POINTS: Readonly<Record<Agreement, number>> = {
  same: 1,
  partial: 0.75,
  close: 0.6,
  unknown: 0.4,
  different: 0,
};
/** Each grade has its own range of scores. */
const SCORES = { certain: [0.9, 1], probable: [0.6, 0.89], possible: [0.2, 0.59] } as const;
/** Maximum number of names or contact points compared per Patient. */
const VALUES_MAX = 16;

/**
 * Grades a match. Returns undefined if the Patients have too little in common.
 * @param isUnique whether the submitted identifiers belong to exactly one patient
 */
export function gradeMatch(
  sent: JsonObject,
  stored: JsonObject,
  { numbers, isUnique }: { numbers: PatientNumbers; isUnique: boolean },
): MatchGrade | undefined {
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
  const birthOrder = compare(({ multipleBirthInteger: order }) =>
    typeof order === 'number' ? [String(order)] : [],
  );
  const contact = compare(({ telecom }) => objectsOf(telecom).map(({ value }) => wordsOf(value).join('')));
  const postcode = compare(({ address }) =>
    objectsOf(address).map(({ postalCode }) => wordsOf(postalCode).join('')),
  );

  const identity = [given, family, born];
  const count = (...wanted: Agreement[]): number => identity.filter((one) => wanted.includes(one)).length;
  const isSibling =
    given === 'different' ||
    sex === 'different' ||
    birthOrder === 'different' ||
    numbers.differ(sent, stored);
  let grade: MatchGrade['grade'] = 'possible';
  if (numbers.share(sent, stored)) {
    if (isUnique && !isSibling && count('close', 'different') === 0) grade = 'certain';
    else if (!isSibling && given !== 'close' && born !== 'different') grade = 'probable';
  } else if (born === 'different' || count('same', 'partial', 'close') < 2 || count('same') === 0)
    return undefined;
  else if (!isSibling && born === 'same' && count('same', 'partial') === 3) grade = 'probable';

  const evidence = [...identity, ...identity, sex, birthOrder, contact, postcode];
  const share = evidence.reduce((sum, one) => sum + POINTS[one], 0) / evidence.length;
  const [low, high] = SCORES[grade];
  return { grade, score: Number((low + share * (high - low)).toFixed(3)) };
}

const wordsOf = (value: unknown): string[] =>
  foldText(
    [value]
      .flat()
      .flatMap((part) => textOf(part) ?? [])
      .join(' ')
      .slice(0, 256),
  )
    .replaceAll(/['’]/g, '')
    .match(/[\p{L}\p{N}]+/gu) ?? [];

/** A name that is only text is read as given names followed by a family name. */
export const namesOf = (person: JsonObject): { given: string; family: string }[] =>
  objectsOf(person['name']).map(({ given, family, text }) => {
    const last = family === undefined ? wordsOf(text).slice(-1) : wordsOf(family);
    const first = given === undefined ? wordsOf(text).filter((word) => !last.includes(word)) : wordsOf(given);
    return { given: first.join(' '), family: last.join(' ') };
  });

const compareExactly = (a: string, b: string): Agreement => (a === b ? 'same' : 'different');

function compareNames(a: string, b: string): Agreement {
  if (a.replaceAll(' ', '') === b.replaceAll(' ', '')) return 'same';
  const others = b.split(' ');
  const isShortened = a.split(' ').every((word, i) => {
    const other = others[i] ?? word;
    return word === other || word === other[0] || other === word[0];
  });
  if (isShortened) return 'partial';
  return isOneEditApart(a, b) ? 'close' : 'different';
}

function compareDates(a: string, b: string): Agreement {
  if (shareBirthDate({ birthDate: a }, { birthDate: b }))
    return Math.min(a.length, b.length) >= 10 ? 'same' : 'partial';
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
