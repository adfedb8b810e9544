import { compareBirthDates } from '../identity/birth-date.ts';
import { fileDetailsAgree } from '../identity/details.ts';
import { comparePeople, isSamePerson, lacksNameOf, type PersonMatch } from '../identity/people.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';

/** Whether both have a name, or birth dates that decide without one. */
const isComparable = (a: JsonObject, b: JsonObject): boolean =>
  [a, b].every(({ name }) => hasValue(name)) ||
  ['same', 'different'].includes(compareBirthDates(a['birthDate'], b['birthDate']));
/** Whether the sex or birth order tells apart two people whose years of birth agree. */
const isContradicted = (a: JsonObject, b: JsonObject): boolean =>
  compareBirthDates(a['birthDate'], b['birthDate']) === 'compatible' && !fileDetailsAgree(a, b);
const hasValue = (value: unknown): boolean => textOf(value) !== undefined || objectsOf(value).length > 0;

/**
 * If a person is named only in a reference's free text, such as "Mrs Engel", any part of the name may match.
 */
function compare(person: JsonObject, other: JsonObject): PersonMatch {
  const [called, full] = person['resourceType'] === undefined ? [person, other] : [other, person];
  const text = called['resourceType'] === undefined ? textOf(at(called, 'name', 'text')) : undefined;
  if (text !== undefined && called['birthDate'] === undefined && full['resourceType'] !== undefined)
    return lacksNameOf(text, full) ? 'unsure' : 'same';
  if (!isSamePerson(person, other)) return comparePeople(person, other);
  return fileDetailsAgree(person, other) ? 'same' : 'unsure';
}

/**
 * Compares a person in a file with the owner of the target record.
 * @param known Patients that identify the owner, from the account or the record
 */
export function matchPatient(person: JsonObject, known: readonly JsonObject[]): PersonMatch {
  const matches = known.flatMap((one) =>
    isComparable(person, one) || isContradicted(person, one) ? compare(person, one) : [],
  );
  return (['same', 'unsure', 'different'] as const).find((match) => matches.includes(match)) ?? 'unknown';
}

/** Whether a person in a file is the patient, and whether that person's records are imported by default. */
export interface PatientMatch {
  readonly match: PersonMatch;
  readonly isTaken: boolean;
}

/**
 * Decides whose records are imported by default: the patient's own. If the patient's identity is unknown, a
 * file's only person is assumed to be the patient; of several people, at most one can be. Anybody else must
 * be selected explicitly, with `--about` or a checkbox on the page.
 */
export function matchPatients(people: readonly JsonObject[], known: readonly JsonObject[]): PatientMatch[] {
  const found = people.map((person) => matchPatient(person, known));
  const [first] = people;
  const isOne =
    first !== undefined &&
    people.every((person) => person === first || matchPatient(person, [first]) === 'same');
  const isOpen = isOne && found.every((match) => match === 'unknown');
  return found.map((match) => ({ match, isTaken: match === 'same' || isOpen }));
}
