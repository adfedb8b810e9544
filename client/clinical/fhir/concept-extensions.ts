import { conceptExtensions } from '../datatypes/codeable-concept.ts';
import { isObject, objectsOf, type JsonObject } from '../resource.ts';

/** Removes the extensions that `conceptExtensions` finds. */
export function withoutConceptExtensions(concept: unknown, url: RegExp): unknown {
  const found = conceptExtensions(concept, url);
  if (!isObject(concept) || found.length === 0) return concept;
  const without = ({ extension, ...rest }: JsonObject): JsonObject => {
    const kept = objectsOf(extension).filter((one) => !found.includes(one));
    return kept.length === 0 ? rest : { ...rest, extension: kept };
  };
  const coding = objectsOf(concept['coding']).map(without);
  return { ...without(concept), ...(coding.length > 0 && { coding }) };
}
