import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { conceptName, conceptNames, firstConceptCode } from '../../datatypes/codeable-concept.ts';
import { notSaidIn } from '../../datatypes/repetition.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import type { DisplayKind, ResourceDisplay } from '../types.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { phrasesAt } from '../../meaning/element.ts';
import { statusRuleOf } from '../../meaning/status.ts';
import { hasPassed, type Clock } from '../../datatypes/clock.ts';

/** The result of one type's rule; `displayResource` adds the parts that all types share. */
export type DisplayDraft = Partial<Omit<ResourceDisplay, 'type' | 'isSafe' | 'kind' | 'statement'>> & {
  readonly kind: DisplayKind;
  readonly statement: Phrase;
};
export type DisplayRule = (resource: JsonObject, context: RecordContext) => DisplayDraft;

/**
 * The standing and label derived from `status`, which most types have.
 *
 * @param lasts whether the type is ongoing until it ends, like a plan
 */
export function statusFields(
  resource: JsonObject,
  lasts = false,
): Pick<ResourceDisplay, 'standing' | 'labels'> {
  const { standing, word } = statusRuleOf(resource, lasts);
  return { standing, labels: word === undefined ? [] : [keyedPhrase(word)] };
}

/**
 * Marks a resource as ended if its end date has passed. Real systems leave flags, orders and devices `active`
 * for years.
 */
export function endIfExpired(draft: DisplayDraft, clock: Clock): DisplayDraft {
  return draft.standing === 'current' && hasPassed(draft.time?.end, clock)
    ? { ...draft, standing: 'ended', labels: [keyedPhrase('ended'), ...(draft.labels ?? [])] }
    : draft;
}

/** Whether a resource is an Observation with neither a result nor a reason for its absence. */
export const isBlankObservation = (resource: JsonObject): boolean =>
  resource['resourceType'] === 'Observation' &&
  !Object.keys(resource).some((member) =>
    /^(value|component|hasMember|interpretation|dataAbsentReason)/.test(member),
  );

/** Whether the narrative may say something that no element does (FHIR R4, NarrativeStatus). */
export function needsNarrative(resource: JsonObject): boolean {
  const status = at(resource, 'text', 'status');
  return status === 'additional' || (status !== 'empty' && isBlankObservation(resource));
}

/** STU3 has no `statusReason` on medicines, so guides such as GP Connect keep the reason and its date in an extension. */
const statusReasonParts = ({ extension }: JsonObject): JsonObject[] =>
  objectsOf(extension)
    .filter(({ url }) => /status-?reason/i.test(textOf(url) ?? ''))
    .flatMap((one) => [one, ...objectsOf(one['extension'])]);

export const statusChangeDate = (resource: JsonObject): string | undefined =>
  statusReasonParts(resource).flatMap(({ valueDateTime }) => textOf(valueDateTime) ?? [])[0];

/** The reason why something was stopped or not done. */
export const statusReasonPhrase = (resource: JsonObject, language: string): Phrase =>
  joinPhrases([
    ...conceptNames(resource['statusReason'], language),
    ...conceptNames(resource['cancelationReason'], language),
    ...statusReasonParts(resource).flatMap((one) =>
      conceptNames(one['valueCodeableConcept'] ?? one['valueString'], language),
    ),
    ...objectsOf(resource['statusReasonCodeableConcept']).flatMap((one) => conceptNames(one, language)),
  ]);

/** The reason for an order or a procedure, e.g. `for hypertension`. */
export function reasonPhrases(resource: JsonObject, context: RecordContext): Phrase[] {
  const coded = conceptNames(resource['reasonCode'], context.language);
  const referred = notSaidIn(joinPhrases(coded), phrasesAt(resource, 'reasonReference', context));
  return [...coded, ...referred].map((reason) => keyedPhrase('because', { reason }));
}

/** How soon a request is to be carried out; '' if it is routine. */
export function priorityPhrase({ priority }: JsonObject, language: string): Phrase {
  const code = firstConceptCode(priority);
  if (code === 'urgent' || code === 'asap' || code === 'stat') return keyedPhrase(`priority.${code}`);
  return code === 'routine' ? '' : conceptName(priority, language);
}

/** The phrases at these paths. Members of one repeated element form a row, so that each amount or side stays with its name. */
export const rowsAt = (element: JsonObject, paths: readonly string[], context: RecordContext): Phrase[][] =>
  [...Map.groupBy(paths, (path) => path.replace(/\..*/, ''))].flatMap(([member, own]) => {
    const read = (holder: JsonObject): Phrase[] =>
      own.flatMap((path) => phrasesAt(holder, path, context, element));
    return own.length === 1
      ? read(element).map((phrase) => [phrase])
      : objectsOf(element[member]).map((one) => read({ [member]: one }));
  });
