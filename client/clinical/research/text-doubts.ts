/** Warns where an entry's text, which the analyst never sees, may reverse its code. The word lists are model-labelled. */
import { at, codingsOf, objectsOf, textOf, type Resource } from '../resource.ts';
import { knownWord, publishedCodes, readConcept } from './codes.ts';
import type { Doubt } from './tables.ts';

const RELATIVE = /\b(?:family h(?:istory|x)|fhx?|mother|father|sister|brother|fo?et(?:al|us)|baby|donor)\b/gi;
const NEGATION =
  /\b(?:no|not|never|denie[sd]|declined|refused|ruled? out|r\/o|excluded|suspected|possible|probable)\b|\?/gi;
/** SNOMED CT and LOINC codes for a family history. */
const FAMILY_HISTORY = '57177007 416471007 10157-6 family-history';

/** Whether a concept's text has one of the words, and neither a published code's display nor our own name has it. */
function adds(concept: unknown, words: RegExp): boolean {
  const wordsOf = (text: unknown): string[] => textOf(text)?.toLowerCase().match(words) ?? [];
  return wordsOf(at(concept, 'text')).some((word) => {
    const published = codingsOf(concept).filter((coding) => publishedCodes({ coding }).length > 0);
    return ![readConcept(concept).name, ...published.map(({ display }) => display)]
      .flatMap(wordsOf)
      .includes(word);
  });
}

export function textDoubts(resource: Resource): (Doubt | false)[] {
  const parts = [resource, ...objectsOf(resource['component'])];
  const names = parts.map((part) => part['code'] ?? part['medicationCodeableConcept'] ?? part['vaccineCode']);
  const answers = parts
    .map((part) => part['valueCodeableConcept'])
    .filter((one) => publishedCodes(one).length > 0);
  // A test's name may be a question.
  const statements = resource.resourceType === 'Observation' ? answers : names;
  const isFamilyHistory = knownWord(resource['category'], FAMILY_HISTORY) !== undefined;
  return [
    (isFamilyHistory || [...names, ...answers].some((one) => adds(one, RELATIVE))) && 'subject',
    statements.some((one) => adds(one, NEGATION)) && 'wording',
  ];
}
