import { conceptCodes, conceptNames } from '../../datatypes/codeable-concept.ts';
import { choiceText } from '../../datatypes/value.ts';
import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { isEmptyPhrase, joinPhrases, type Phrase } from '../../wording/phrase.ts';

/** The text of a result's only range, if it gives two bounds and only one has a number, which would read as an open range. */
export function halfReadRange({ referenceRange }: JsonObject): string | undefined {
  const [{ low, high, text } = {}, other] = objectsOf(referenceRange);
  const isHalf = other === undefined && (low === undefined) !== (high === undefined);
  const [, from] =
    /([\d.,]*\d)\s*(?:[-–—~]|to|bis|à)\s*[-+.]?\d/.exec(textOf(text)?.slice(0, 200) ?? '') ?? [];
  // A range from zero is open below.
  const isOpen = from === undefined || (low === undefined && Number(from) === 0);
  return isHalf && !isOpen ? textOf(text) : undefined;
}

/**
 * A result's range in the laboratory's words. `scope` has its type, population, ages and remark, and is empty for
 * everybody's normal range. Of several ranges none is given, because each applies to a different population.
 */
export function statedRange(
  result: JsonObject,
  language: string,
): { bounds: Phrase; scope: Phrase } | undefined {
  const [range, other] = objectsOf(result['referenceRange']);
  if (range === undefined || other !== undefined) return undefined;
  const { low, high, type, appliesTo, age } = range;
  const text = textOf(range['text']) ?? '';
  const numbers = choiceText({ valueRange: { low, high } }, 'value', language);
  const hasNumbers = !isEmptyPhrase(numbers) && halfReadRange(result) === undefined;
  if (!hasNumbers && text === '') return undefined;
  // Most texts only repeat the numbers and their unit.
  const hasRemark = /\p{L}{3}/u.test(text.replaceAll(textOf(at(low ?? high, 'unit')) ?? '', ''));
  const scope = joinPhrases([
    ...(conceptCodes(type).includes('normal') ? [] : conceptNames(type, language)),
    ...conceptNames(appliesTo, language),
    age === undefined ? '' : choiceText({ ageRange: age }, 'age', language),
    hasNumbers && hasRemark ? text : '',
  ]);
  return { bounds: hasNumbers ? numbers : text, scope };
}
