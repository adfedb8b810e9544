/** The identifying strings whose keyed hashes the inbox uses to recognise a person. */
import { matchingBirthDates, objectsOf, textOf, type JsonObject } from '#client/clinical';

/**
 * A patient's identities in a message: each number combined with the name and date of birth. Once an identity
 * has matched a patient, later messages with it belong to the same patient, even after care has ended and the
 * server has forgotten the number.
 */
export const identitiesOf = (patient: JsonObject): string[] =>
  objectsOf(patient['identifier']).map(({ system, value }) =>
    JSON.stringify([system, value, nameOf(patient), patient['birthDate']]),
  );

/** The identities under which the inbox remembers that staff have filed such a message for a patient. */
export const confirmationsOf = (patient: JsonObject): string[] =>
  identitiesOf(patient).map((identity) => `confirmed ${identity}`);

/**
 * The label omits the system, because a desk enters numbers without one, and the operator can correct the
 * systems later.
 */
export const numberLabel = (value: unknown): string => `number ${String(value)}`;

export const numberLabels = (patient: JsonObject): string[] =>
  objectsOf(patient['identifier']).map(({ value }) => numberLabel(value));

/** Makes a person's labels. They are stored under her own date of birth, and looked up with `matchingLabels`. */
type Labeller = (patient: JsonObject, dates?: readonly string[]) => string[];

/** The labels under which this person may be stored, also with a more or less precise date of birth. */
export const matchingLabels = (people: readonly JsonObject[], labeller: Labeller): Set<string> =>
  new Set(people.flatMap((one) => labeller(one, matchingBirthDates(one['birthDate']))));

const ownDate = ({ birthDate }: JsonObject): string[] => [textOf(birthDate) ?? []].flat();

/**
 * Labels that a message shares with the record that it may belong to. They only select messages to retry, and
 * never decide a match.
 */
export const labelsOf: Labeller = (patient, dates = ownDate(patient)) => {
  const names = nameWords(patient, 'given').slice(0, 4);
  return [
    ...numberLabels(patient),
    ...dates.flatMap((date) => names.map((word) => `person ${date} ${word}`)),
  ];
};

/** Adds the date of birth alone, which finds an initial or another script. It would select too many routine messages. */
export const urgentLabelsOf: Labeller = (patient, dates = ownDate(patient)) => [
  ...labelsOf(patient, dates),
  ...dates.map((date) => `born ${date}`),
];

/** Labels that recognise a former patient: her numbers, or her full name with her date of birth. */
export const careLabels: Labeller = (patient, dates = ownDate(patient)) => {
  const [given] = nameWords(patient, 'given');
  const families = given === undefined ? [] : nameWords(patient, 'family').slice(0, 4);
  const named = dates.flatMap((date) => families.map((family) => `person ${date} ${given} ${family}`));
  return [...numberLabels(patient), ...named];
};

/** The words of a patient's given or family names, in lower case and without accents. */
export const nameWords = (patient: JsonObject, part: 'given' | 'family'): string[] =>
  objectsOf(patient['name'])
    .flatMap((name) => name[part])
    .flatMap(
      (text) =>
        textOf(text)
          ?.normalize('NFKD')
          .replaceAll(/\p{M}/gu, '')
          .toLowerCase()
          .match(/\p{L}+/gu) ?? [],
    );

const nameOf = (patient: JsonObject): unknown =>
  objectsOf(patient['name']).map(({ family, given }) => [family, given])[0];
