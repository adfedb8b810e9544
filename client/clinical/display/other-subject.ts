import { isLabResult } from '../category.ts';
import { analyteIn } from '../laboratory/analytes.ts';
import { conceptName } from '../datatypes/codeable-concept.ts';
import { parseReference } from '../identity/reference.ts';
import { referenceText } from '../meaning/element.ts';
import { isSameReference, resourceSubject, type RecordContext } from '../meaning/record-context.ts';
import { objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../wording/phrase.ts';

const FOCUS_CODE = 'http://hl7.org/fhir/StructureDefinition/observation-focusCode';
const PERSON_TYPE = /^(?:Patient|RelatedPerson|Person|Practitioner|Group)/;

function focusType(focus: JsonObject, resource: JsonObject, context: RecordContext): string {
  const [path = ''] = textOf(focus['reference'])?.split('?') ?? [];
  return (
    context.resolve(focus, resource)?.resourceType ??
    textOf(focus['type'])?.split('/').at(-1) ??
    parseReference(path).type ??
    path
  );
}

/** A focus may also be a tumour, an implant or an order, which is not another person. */
function isThing(focus: JsonObject, resource: JsonObject, context: RecordContext): boolean {
  const type = focusType(focus, resource, context);
  return /^[A-Z][a-z]/.test(type) && !PERSON_TYPE.test(type);
}

/** The subject of a resource, if it is not the patient who owns the record. */
export function otherSubject(resource: JsonObject, context: RecordContext): Phrase | null {
  for (const { url, valueCodeableConcept } of objectsOf(resource['extension']))
    if (url === FOCUS_CODE) return conceptName(valueCodeableConcept, context.language);
  const subject = resourceSubject(resource);
  // In FHIR R4, `focus` names the subject of an observation that is not the patient, such as a fetus or a
  // donor.
  const focuses = resourceTypeOf(resource) === 'Observation' ? objectsOf(resource['focus']) : [];
  const people = focuses.filter((one) => !isThing(one, resource, context) && !isSameReference(one, subject));
  const others =
    people.length > 0 || subject === undefined || !context.isSomebodyElse(subject, resource)
      ? people
      : [subject];
  const names = others.map((one) => referenceText(one, resource, context) || keyedPhrase('somebody-else'));
  return others.length === 0 ? null : joinPhrases(uniquePhrases(names));
}

/**
 * The source's words for a focus that may be a thing or a person, because it has no type and this reader cannot resolve
 * it. Undefined if the Observation is known to be the patient's, or somebody else's. A vital sign whose focus is only a
 * text, such as "Fetus", counts as somebody else's.
 */
export function unknownFocus(observation: JsonObject, context: RecordContext): Phrase | undefined {
  if (!('focus' in observation) || resourceTypeOf(observation) !== 'Observation') return undefined;
  const subject = resourceSubject(observation);
  const people = objectsOf(observation['focus']).filter(
    (one) => !isThing(one, observation, context) && !isSameReference(one, subject),
  );
  const isTest = isLabResult(observation) || analyteIn(observation['code']) !== undefined;
  const isUnknown = (one: JsonObject): boolean =>
    !PERSON_TYPE.test(focusType(one, observation, context)) && (isTest || 'reference' in one);
  const isOthers =
    objectsOf(observation['extension']).some(({ url }) => url === FOCUS_CODE) ||
    (subject !== undefined && context.isSomebodyElse(subject, observation));
  if (people.length === 0 || isOthers || !people.every(isUnknown)) return undefined;
  const names = people.map((one) => referenceText(one, observation, context) || keyedPhrase('unknown-focus'));
  return joinPhrases(uniquePhrases(names));
}

/** The tumours, implants and diseases that an observation is about. */
export const focusNames = (observation: JsonObject, context: RecordContext): Phrase[] =>
  objectsOf(observation['focus'])
    .filter((one) => ['BodyStructure', 'Condition', 'Device'].includes(focusType(one, observation, context)))
    .map((one) => referenceText(one, observation, context));
