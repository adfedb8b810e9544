import { comparePeople, isSamePerson, lacksNameOf, type PersonMatch } from '../identity/people.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';

/** Whether both say something by which two people can be told apart. */
const isComparable = (a: JsonObject, b: JsonObject): boolean =>
  ['birthDate', 'name'].some((member) => [a, b].every((one) => hasValue(one[member])));
const hasValue = (value: unknown): boolean => textOf(value) !== undefined || objectsOf(value).length > 0;

/** Of somebody whom only the free text of a reference names, such as "Mrs Engel", any part of the name may stand there. */
function compare(person: JsonObject, other: JsonObject): PersonMatch {
  const [called, full] = person['resourceType'] === undefined ? [person, other] : [other, person];
  const text = called['resourceType'] === undefined ? textOf(at(called, 'name', 'text')) : undefined;
  if (text !== undefined && called['birthDate'] === undefined && full['resourceType'] !== undefined)
    return lacksNameOf(text, full) ? 'unsure' : 'same';
  return isSamePerson(person, other) ? 'same' : comparePeople(person, other);
}

/**
 * How somebody in a file compares with the patient whose record it goes into.
 * @param known Patients that say who she is: by her account, or in her record
 */
export function matchPatient(person: JsonObject, known: readonly JsonObject[]): PersonMatch {
  const matches = known.filter((one) => isComparable(person, one)).map((one) => compare(person, one));
  return (['same', 'unsure', 'different'] as const).find((match) => matches.includes(match)) ?? 'unknown';
}

/** Of one person in a file: whether she is the patient, and whether her records are taken without being asked for. */
export interface PatientMatch {
  readonly match: PersonMatch;
  readonly isTaken: boolean;
}

/**
 * Whose records an import takes when nobody says it: the patient's own. Where nothing tells who she is, those of the one
 * person whom a file is about; of several at most one can be she. Anybody else's need a word, at the command line
 * `--about`, on the page a tick.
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
