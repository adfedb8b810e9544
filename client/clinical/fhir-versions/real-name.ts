/** Lets an entry's real name take the place of a placeholder, wherever its source has put that name. */
import { extensionOriginalText, nonEmptyText, stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { isPlaceholder } from '../datatypes/placeholder.ts';
import { absenceCodesOf, isWrittenAbsence } from '../codes/absence-codes.ts';
import { at, isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';

const NAMED_TYPE =
  /^(?:AllergyIntolerance|Condition|Device|Flag|Immunization|Medication\w*|Procedure|ServiceRequest)$/;
const NAMING_MEMBERS = ['code', 'medicationCodeableConcept', 'vaccineCode', 'type'];
/** SNOMED CT's "unknown" and "other". */
const PLACEHOLDER_CODES = new Set(['261665006', '74964007']);
/** A generated narrative is a name only if it is short, and neither lists elements nor begins by saying that something is missing. */
const BARE_NAME =
  /^(?!.*\b(?:narrative|status|id|code)\b)(?![^,;(]*\b(?:no|(?<!do )not|none|nil|unknown)\b).{1,200}$/i;

export function withRealName(resource: JsonObject): JsonObject {
  if (!NAMED_TYPE.test(resourceTypeOf(resource))) return resource;
  const member = NAMING_MEMBERS.find((one) => isObject(resource[one])) ?? '';
  const concept = resource[member];
  if (!isObject(concept) || isName(concept['text'])) return resource;
  const { text, ...rest } = concept;
  const codings = objectsOf(concept['coding']);
  const real = codings.filter((one) => !isNullCoding(one));
  const hasPlaceholder =
    real.length < codings.length ||
    [text, ...codings.map(({ display }) => display)].some((one) => one && !isName(one));
  if (!hasPlaceholder && codings.length > 0) return resource;
  // "Unknown" beside the code for "no known allergy" is the weaker statement, and must stay.
  if (
    absenceCodesOf(concept).length > 0 ||
    real.some(({ display }) => isWrittenAbsence(stripSemanticTag(textOf(display) ?? '')))
  )
    return resource;
  const name = [
    ...real.map(({ display }) => display),
    extensionOriginalText([concept, ...codings]),
    narrativeName(resource),
  ].find(isName);
  if (name !== undefined) return { ...resource, [member]: { ...concept, text: name } };
  const coding = real.filter(({ display }) => display === undefined);
  return coding.length > 0 ? { ...resource, [member]: { ...rest, coding } } : resource;
}

function isName(value: unknown): boolean {
  const text = nonEmptyText(value);
  return text !== undefined && !isPlaceholder(stripSemanticTag(text));
}

/** Whether a coding says only that the real code is unknown. */
const isNullCoding = ({ system, code }: JsonObject): boolean =>
  /NullFlavor|data-absent-reason|113883\.5\.1008$/i.test(textOf(system) ?? '') ||
  PLACEHOLDER_CODES.has(textOf(code) ?? '');

function narrativeName({ text }: JsonObject): string | undefined {
  const [status, words] = [at(text, 'status'), narrativeText(text)];
  return status === 'additional' || (status !== 'empty' && BARE_NAME.test(words)) ? words : undefined;
}
