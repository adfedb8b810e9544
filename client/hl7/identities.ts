/** The texts by whose keyed hashes the inbox recognises a person. */
import { objectsOf, textOf, type JsonObject } from '#client/clinical';

/**
 * What a message says about its patient: a number with the name and date of birth. Once a message with this identity has
 * matched a patient, a later one is about her too, even after her care has ended and the server has forgotten her number.
 */
export const identitiesOf = (patient: JsonObject): string[] =>
  objectsOf(patient['identifier']).map(({ system, value }) =>
    JSON.stringify([system, value, nameOf(patient), patient['birthDate']]),
  );

/** Without its system, because a desk enters a number without one, and the operator can correct the systems later. */
export const numberLabel = (value: unknown): string => `number ${String(value)}`;

export const numberLabels = (patient: JsonObject): string[] =>
  objectsOf(patient['identifier']).map(({ value }) => numberLabel(value));

/** Labels that a message shares with the record that it may belong to. They select messages to try again, and decide nothing. */
export function labelsOf(patient: JsonObject): string[] {
  const birthDate = textOf(patient['birthDate']);
  const names = birthDate === undefined ? [] : nameWords(patient, 'given').slice(0, 4);
  return [...numberLabels(patient), ...names.map((word) => `person ${birthDate} ${word}`)];
}

/** In lower case and without accents. */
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
