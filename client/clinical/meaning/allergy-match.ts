/**
 * Compares a medicine's name with the names of recorded allergies. This is not decision support: it knows no
 * drug classes, brands or interactions. A match justifies a warning, but the lack of one does not mean that
 * the medicine is safe.
 */
import { at, codingsOf, objectsOf, textOf, type Resource } from '../resource.ts';
import { commonCodeName } from '../datatypes/code-names.ts';
import { isPlaceholder } from '../datatypes/placeholder.ts';
import { stripSemanticTag } from '../datatypes/codeable-concept.ts';

/** Words in product and allergy names that are not substances. */
const FILLER = new Set(
  `allergy allergies allergic and capsule capsules containing cream drug drugs extended for injection mcg medicinal
  oral product release solution substance tablet tablets the with`.split(/\s+/),
);
const WORD_LENGTH_MIN = 3;
/**
 * Minimum length for a word to match as a substring, like "penicillin" in "benzylpenicillin" and
 * "penicillins".
 */
const PART_LENGTH_MIN = 5;

const substanceWords = (name: string): string[] =>
  name
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .split(/\P{L}+/u)
    .filter((word) => word.length >= WORD_LENGTH_MIN && !FILLER.has(word));

/** Names such as "5-FU", "6MP" and "B12". A dose such as "5mg" is none. */
const SHORT_NAME = /\b(?:\d-?(?!m[glu]|[iu][eugi]|hr|st|[nr]d|th|[ap]m)[a-z]{2}|[a-w]-?\d{1,3})\b/g;

const comparedWords = (name: string): string[] => [
  ...substanceWords(name),
  ...(name.toLowerCase().match(SHORT_NAME) ?? []).map((word) => word.replace('-', '')),
];

const contains = (word: string, part: string): boolean =>
  word === part || (part.length >= PART_LENGTH_MIN && word.includes(part));

/** Whether two names share a word that may name a substance. */
export const matchesAllergen = (medicine: string, allergen: string): boolean =>
  overlap(comparedWords(medicine), comparedWords(allergen));

const overlap = (words: readonly string[], others: readonly string[]): boolean =>
  words.some((word) => others.some((other) => contains(word, other) || contains(other, word)));

/** Salts, forms and other words that unrelated medicines share. */
const SHARED = new Set(
  `acetate acid adhesive besilate besylate bromide calcium carbonate chewable chloride citrate coated dispersible
  drops eye film fumarate gastro gel hcl hydrochloride inhaler intolerance magnesium maleate mesilate mesylate modified
  nasal oil ointment patch phosphate potassium powder prolonged resistant sodium spray succinate sulfate sulphate
  suspension syrup tartrate topical vitamin`.split(/\s+/),
);

const isDistinctive = (word: string): boolean => !SHARED.has(word);

/**
 * Like `matchesAllergen`, for a mark that stays in the list of medicines. A shared salt or form is not enough, so that an
 * allergy to morphine sulfate does not mark ferrous sulfate. An allergen that has only such words needs them all.
 */
export function namesAllergen(medicine: string, allergen: string): boolean {
  const words = comparedWords(medicine);
  const wanted = comparedWords(allergen).filter((word) => word !== 'intolerance');
  if (wanted.some(isDistinctive)) return overlap(words.filter(isDistinctive), wanted.filter(isDistinctive));
  // A vitamin's letter is too short to be a word.
  const letter = /vitamin[\s-]+([a-z])\b/i.exec(allergen)?.[1];
  if (letter !== undefined && !new RegExp(`\\b${letter}(?![a-z])`, 'i').test(medicine)) return false;
  return wanted.length > 0 && wanted.every((word) => words.includes(word));
}

/** Every name that an allergy entry gives its substance. */
export function allergenNames(resource: Resource): string[] {
  const concepts = [resource['code'], ...objectsOf(resource['reaction']).map(({ substance }) => substance)];
  return concepts
    .flatMap((concept) => [
      at(concept, 'text'),
      ...objectsOf(objectsOf(concept)[0]?.['coding']).map(
        ({ system, code, display }) => display ?? commonCodeName(textOf(system) ?? '', textOf(code) ?? ''),
      ),
    ])
    .flatMap((name) => textOf(name) ?? []);
}

/** The names of a concept's codes that say more about the substance than `text` does. */
export function codedAllergens(concept: unknown, text: string): string[] {
  const said = new Set(substanceWords(text));
  return codingsOf(concept).flatMap(({ system, code, display }) => {
    const name = stripSemanticTag(display ?? commonCodeName(system, code) ?? '');
    const words = /NullFlavor|absent/i.test(system) || isPlaceholder(name) ? [] : substanceWords(name);
    if (words.every((word) => said.has(word) || said.has(`${word}s`))) return [];
    for (const word of words) said.add(word);
    return name;
  });
}
