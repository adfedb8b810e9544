import { conceptCodes, conceptNames } from '../../datatypes/codeable-concept.ts';
import { choiceText } from '../../datatypes/value.ts';
import { objectsOf, type JsonObject } from '../../resource.ts';
import { joinPhrases, type Phrase } from '../../wording/phrase.ts';

/** The type, population and ages of a result's first range, in the laboratory's words. Empty for everybody's normal range. */
export function rangeScopePhrase(result: JsonObject, language: string): Phrase {
  const [range] = objectsOf(result['referenceRange']);
  if (range === undefined) return '';
  const { type, appliesTo, age } = range;
  return joinPhrases([
    ...(conceptCodes(type).includes('normal') ? [] : conceptNames(type, language)),
    ...conceptNames(appliesTo, language),
    age === undefined ? '' : choiceText({ ageRange: age }, 'age', language),
  ]);
}
