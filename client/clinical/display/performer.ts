import { isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { isStaffEntry } from '../staff-entry.ts';
import { referenceText } from '../meaning/element.ts';
import { isEmptyPhrase, type Phrase } from '../wording/phrase.ts';
import type { RecordContext } from '../meaning/record-context.ts';

/**
 * The members that name who is responsible for a resource, in order of preference: a drug's prescriber comes
 * before its dispenser.
 */
const MEMBERS = ['requester', 'performer', 'author', 'asserter', 'recorder'] as const;
/** The author of a message is its sender. In a CommunicationRequest, `sender` is only the intended sender. */
const OF_MESSAGES = ['sender'] as const;
/** The `performer` of a request is its addressee, such as the team to which a patient is referred. */
const OF_REQUESTS = MEMBERS.filter((member) => member !== 'performer');

/**
 * The source that a record names, such as the laboratory that measured or the doctor who prescribed. Returns
 * '' if it names nobody or the patient; the record's writer is then more informative.
 */
export function performerOf(resource: JsonObject, context: RecordContext): Phrase {
  if (isStaffEntry(resource)) return '';
  const type = resourceTypeOf(resource);
  const members: readonly string[] =
    type === 'Communication' ? OF_MESSAGES : type.endsWith('Request') ? OF_REQUESTS : MEMBERS;
  const names = members
    .flatMap((member) => objectsOf(resource[member]))
    .map((one) => (isObject(one['actor']) ? one['actor'] : one))
    .filter((one) => !isPatient(one, resource, context))
    .map((one) => referenceText(one, resource, context));
  return names.find((one) => !isEmptyPhrase(one)) ?? '';
}

const isPatient = (reference: JsonObject, from: JsonObject, context: RecordContext): boolean =>
  reference['type'] === 'Patient' ||
  /(^|\/)Patient\//.test(textOf(reference['reference']) ?? '') ||
  resourceTypeOf(context.resolve(reference, from)) === 'Patient';
