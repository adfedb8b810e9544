/** Warns where an entry's text, which the analyst never sees, may reverse its code. The word lists are model-labelled. */
import { at, codingsOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { knownWord, publishedCodes, readConcept } from './codes.ts';
import type { Doubt } from './tables.ts';

const RELATIVE = /\b(?:family h(?:istory|x)|fhx?|mother|father|sister|brother|fo?et(?:al|us)|baby|donor)\b/gi;
const NEGATION =
  /\b(?:no|not|never|denie[sd]|declined|refused|ruled? out|r\/o|excluded|suspected|possible|probable)\b|\?/gi;
/** SNOMED CT and LOINC codes for a family history. */
const FAMILY_HISTORY = '57177007 416471007 10157-6 family-history';

/** Whether a concept has one of the words, but neither in a published code's display nor in our own name. */
function adds(concept: unknown, words: RegExp): boolean {
  const wordsOf = (text: unknown): string[] => textOf(text)?.toLowerCase().match(words) ?? [];
  const texts = [at(concept, 'text'), ...objectsOf(at(concept, 'coding')).map(({ display }) => display)];
  return texts.flatMap(wordsOf).some((word) => {
    const published = codingsOf(concept).filter((coding) => publishedCodes({ coding }).length > 0);
    return ![readConcept(concept).name, ...published.map(({ display }) => display)]
      .flatMap(wordsOf)
      .includes(word);
  });
}

/** @param parents the panels and the report around a result */
export function textDoubts(resource: Resource, parents: readonly JsonObject[]): (Doubt | false)[] {
  const parts = [resource, ...objectsOf(resource['component'])];
  const names =
    resource.resourceType === 'Encounter'
      ? objectsOf(resource['reasonCode']).filter((one) => publishedCodes(one).length > 0)
      : parts.map((part) => part['code'] ?? part['medicationCodeableConcept'] ?? part['vaccineCode']);
  const answers = parts
    .map((part) => part['valueCodeableConcept'])
    .filter((one) => publishedCodes(one).length > 0);
  // A test's name may be a question.
  const statements = resource.resourceType === 'Observation' ? answers : names;
  const isFamilyHistory = knownWord(resource['category'], FAMILY_HISTORY) !== undefined;
  const titles = parents.map(({ code }) => code);
  return [
    (isFamilyHistory || [...titles, ...names, ...answers].some((one) => adds(one, RELATIVE))) && 'subject',
    statements.some((one) => adds(one, NEGATION)) && 'wording',
  ];
}
