import { isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { isStaffEntry } from '../staff-entry.ts';
import { referenceText } from './datatypes/element.ts';
import { isEmptyPhrase, type Phrase } from './phrase.ts';
import type { RecordContext } from './record-context.ts';

/** Who answers for what a record says, the nearest first: who ordered a drug counts before who is to hand it out. */
const MEMBERS = ['requester', 'performer', 'author', 'asserter', 'recorder'] as const;
/** A message is by who sent it. Of a request for one, that is who shall send it. */
const OF_MESSAGES = ['sender'] as const;

/**
 * Whom a record names as its source: the laboratory that measured, the doctor who prescribed or wrote. '' when it names
 * nobody, or the patient: then whoever put it into the record says more.
 */
export function performerOf(resource: JsonObject, context: RecordContext): Phrase {
  if (isStaffEntry(resource)) return '';
  const members: readonly string[] = resourceTypeOf(resource) === 'Communication' ? OF_MESSAGES : MEMBERS;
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
