/** A new version of an entry drops the old narrative, but must keep the words that only the narrative had. */
import { conceptName, isBareCode } from '../datatypes/codeable-concept.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { at, objectsOf, type Resource } from '../resource.ts';
import { isEmptyPhrase } from '../wording/phrase.ts';

/** The narrative's text if it says more than the elements, or stands in for a missing name; otherwise ''. */
export function unsaidNarrative(resource: Resource): string {
  const { resourceType, text, medicationCodeableConcept, code = medicationCodeableConcept } = resource;
  const [name, words] = [conceptName(code, 'en'), narrativeText(text)];
  const isNameless = isEmptyPhrase(name)
    ? ['Condition', 'Procedure'].includes(resourceType)
    : isBareCode(name, resource);
  return (isNameless || at(text, 'status') === 'additional') && words !== name ? words : '';
}

/** Marks words that their editor could not correct, and that may name an old dose or date. */
export const BEFORE_CHANGE = 'Before the change: ';

/** Removes the narrative, and adds its unsaid words as a note. */
export function withoutNarrative(resource: Resource, label = ''): Resource {
  const { text: _, ...rest } = resource;
  const words = unsaidNarrative(resource);
  return words === '' ? rest : { ...rest, note: [...objectsOf(rest['note']), { text: label + words }] };
}
