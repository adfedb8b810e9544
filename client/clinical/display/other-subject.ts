import { conceptName } from '../datatypes/codeable-concept.ts';
import { parseReference } from '../identity/reference.ts';
import { referenceText } from '../meaning/element.ts';
import { isSameReference, resourceSubject, type RecordContext } from '../meaning/record-context.ts';
import { objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { isEmptyPhrase, keyedPhrase, type Phrase } from '../wording/phrase.ts';

const FOCUS_CODE = 'http://hl7.org/fhir/StructureDefinition/observation-focusCode';

/** A focus may also be a tumour, an implant or an order, which is not another person. */
function isThing(focus: JsonObject, resource: JsonObject, context: RecordContext): boolean {
  const [path = ''] = textOf(focus['reference'])?.split('?') ?? [];
  const type =
    context.resolve(focus, resource)?.resourceType ??
    textOf(focus['type'])?.split('/').at(-1) ??
    parseReference(path).type ??
    path;
  return /^(?!Patient|RelatedPerson|Person|Practitioner|Group)[A-Z][a-z]/.test(type);
}

/** The subject of a resource, if it is not the patient who owns the record. */
export function otherSubject(resource: JsonObject, context: RecordContext): Phrase | null {
  for (const { url, valueCodeableConcept } of objectsOf(resource['extension']))
    if (url === FOCUS_CODE) return conceptName(valueCodeableConcept, context.language);
  const subject = resourceSubject(resource);
  // In FHIR R4, `focus` names the subject of an observation that is not the patient, such as a fetus or a
  // donor.
  const focuses = resourceTypeOf(resource) === 'Observation' ? objectsOf(resource['focus']) : [];
  const focus = focuses.find((one) => !isThing(one, resource, context));
  const other = focus !== undefined && !isSameReference(focus, subject) ? focus : subject;
  if (other === undefined || (other === subject && !context.isSomebodyElse(subject, resource))) return null;
  const name = referenceText(other, resource, context);
  return isEmptyPhrase(name) ? keyedPhrase('somebody-else') : name;
}
