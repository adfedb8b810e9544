import { isSamePerson } from '../display/record-context.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';

/** Whether both say something by which two people can be told apart. */
const isComparable = (a: JsonObject, b: JsonObject): boolean =>
  ['birthDate', 'name'].some((member) => [a, b].every((one) => hasValue(one[member])));
const hasValue = (value: unknown): boolean => textOf(value) !== undefined || objectsOf(value).length > 0;

/**
 * Whether somebody in a file is the patient whose record it goes into; undefined where nothing tells.
 * @param known Patients that say who she is: by her account, or in her record
 */
function isPatient(person: JsonObject, known: readonly JsonObject[]): boolean | undefined {
  const telling = known.filter((patient) => isComparable(person, patient));
  return telling.length === 0 ? undefined : telling.some((patient) => isSamePerson(person, patient));
}

/** Of one person in a file: whether she is the patient, and whether her records are taken without being asked for. */
export interface PatientMatch {
  readonly isPatient: boolean | undefined;
  readonly isTaken: boolean;
}

/**
 * Whose records an import takes when nobody says it: the patient's own. Where nothing tells who she is, those of the one
 * person whom a file is about; of several at most one can be she. Anybody else's need a word, at the command line
 * `--about`, on the page a tick.
 */
export function matchPatients(people: readonly JsonObject[], known: readonly JsonObject[]): PatientMatch[] {
  const found = people.map((person) => isPatient(person, known));
  const [first] = people;
  const isOne =
    first !== undefined &&
    people.every(
      (person) => person === first || (isComparable(person, first) && isSamePerson(person, first)),
    );
  const isOpen = isOne && !found.includes(true) && !found.includes(false);
  return found.map((is) => ({ isPatient: is, isTaken: is === true || isOpen }));
}
