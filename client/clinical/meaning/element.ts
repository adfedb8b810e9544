/** Finds the elements at a path in a resource and turns them into phrases. */
import {
  at,
  isObject,
  lookupOwn,
  objectsOf,
  resourceTypeOf,
  textOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { conceptCodes, conceptName, firstConceptCode, nonEmptyText } from '../datatypes/codeable-concept.ts';
import { currentNameOf } from '../datatypes/person.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../wording/phrase.ts';
import type { RecordContext } from './record-context.ts';
import { codedStatus, INTENT_LABELS, isDoNotPerform, statusRuleOf } from './status.ts';
import { isEnteredInError } from '../identity/versions.ts';
import { isPlaceholder, NOT_IN_SUMMARY } from '../datatypes/placeholder.ts';
import { choiceText, fhirPeriodText, quantityText, ratioText } from '../datatypes/value.ts';

/** The clinical time at its original precision; never the time at which the network recorded it. */
export interface DisplayTime {
  /** FHIR dates; null if unknown. */
  readonly start: string | null;
  readonly end: string | null;
  /** Set for a period that has not ended, which is shown with `since`. */
  readonly isOpen?: boolean;
  /** Set for such a period that has not begun either, which is shown with `from`. @internal */
  readonly isAhead?: boolean;
  /** An age or free text, if there is no date, e.g. `at 47 years`. */
  readonly text: Phrase | null;
}

const DATE = /^\d{4}(-\d\d(-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d)?)?)?)?$/;
const NAMES = [
  'code',
  'codeCodeableConcept',
  'medicationCodeableConcept',
  'vaccineCode',
  'title',
  'type',
  'description',
  'deviceName',
];

/** The types that are ongoing until they end, and the others whose status changes what a mention of them means. */
const ONGOING_TYPE = /Request$|^(?:NutritionOrder|RequestGroup|MedicationStatement|CarePlan|Goal|Task|Flag)$/;
const STATED_TYPE =
  /^(?:AllergyIntolerance|Appointment|Condition|Device|Immunization|Medication\w+|Procedure)$/;

/**
 * Describes a reference by its own display text, or else by the name of its target. A target that is forbidden, ended or
 * refuted is labelled so. Returns '' for a bare id.
 */
export function referenceText(reference: unknown, from: JsonObject, context: RecordContext): Phrase {
  const display = (isObject(reference) && nonEmptyText(reference['display'])) || '';
  const found = context.resolve(reference, from);
  if (found === undefined) return display === NOT_IN_SUMMARY ? '' : display;
  const name = display === '' || isPlaceholder(display) ? resourceName(found, context) || display : display;
  const labels = stateLabels(found);
  return isEmptyPhrase(name) || labels.length === 0 ? name : [name, ' (', joinPhrases(labels), ')'];
}

function stateLabels(target: Resource): Phrase[] {
  const isOngoing = ONGOING_TYPE.test(target.resourceType);
  if (!isOngoing && !STATED_TYPE.test(target.resourceType)) return [];
  if (isEnteredInError(target)) return [keyedPhrase('entered-in-error')];
  const states = ['refuted', 'unconfirmed', 'provisional', 'differential', 'resolved', 'inactive'] as const;
  const stated = ['verificationStatus', 'clinicalStatus'].map(
    (one) => codedStatus(target[one], states, 'en').code,
  );
  const prohibition = target.resourceType === 'MedicationRequest' ? 'do-not-give' : 'do-not-perform';
  const words = [
    isDoNotPerform(target) ? prohibition : undefined,
    statusRuleOf(target, isOngoing).word,
    target['intent'] === 'plan' ? undefined : lookupOwn(INTENT_LABELS, firstConceptCode(target['intent'])),
    ...states.filter((state) => stated.includes(state)),
  ] as const;
  return words.flatMap((word) => (word === undefined ? [] : [keyedPhrase(word)]));
}

/** The name shown for a resource when another resource refers to it. */
export function resourceName(found: Resource, context: RecordContext): Phrase {
  if (found['name'] !== undefined)
    return currentNameOf(found, context) || (nonEmptyText(found['name']) ?? '');
  // Some systems record "no medication" as an Observation with the code ASSERTION.
  if (found.resourceType === 'Observation' && conceptCodes(found['code']).includes('ASSERTION'))
    return conceptName(found['valueCodeableConcept'], context.language);
  const { medicationReference: drug } = found;
  if (isObject(drug) && found['medicationCodeableConcept'] === undefined)
    return (
      conceptName(context.resolve(drug, found)?.['code'], context.language) ||
      (nonEmptyText(drug['display']) ?? '')
    );
  if (isObject(found['practitioner'])) return referenceText(found['practitioner'], found, context);
  return (
    NAMES.map((member) =>
      conceptName(member === 'deviceName' ? at(found[member], 'name') : found[member], context.language),
    ).find((name) => !isEmptyPhrase(name)) ?? ''
  );
}

/** Renders any element as text, recognising its FHIR data type by its shape. */
function elementText(value: unknown, from: JsonObject, context: RecordContext): Phrase {
  const { language } = context;
  if (typeof value === 'string')
    return DATE.test(value) && value.length > 4 ? { date: value } : (nonEmptyText(value) ?? '');
  if (typeof value === 'number') return quantityText(value);
  if (typeof value === 'boolean') return choiceText({ valueBoolean: value }, 'value', language);
  if (!isObject(value)) return '';
  if (value['reference'] !== undefined || (value['display'] !== undefined && value['code'] === undefined))
    return referenceText(value, from, context);
  if (value['coding'] !== undefined) return conceptName(value, language);
  if (value['family'] !== undefined || value['given'] !== undefined)
    return currentNameOf({ name: value }, context);
  if (value['numerator'] !== undefined) return ratioText(value);
  if (value['low'] !== undefined || value['high'] !== undefined)
    return choiceText({ valueRange: value }, 'value', language);
  if (value['start'] !== undefined || value['end'] !== undefined) return fhirPeriodText(value);
  // A phone number or an identifier also has a `value`, but is not a quantity.
  if (value['currency'] !== undefined) return choiceText({ valueMoney: value }, 'value', language);
  if (typeof value['value'] === 'string' && value['unit'] === undefined)
    return nonEmptyText(value['value']) ?? '';
  if (value['value'] !== undefined) return quantityText(value);
  if (value['line'] !== undefined || value['city'] !== undefined)
    return (
      nonEmptyText(value['text']) ??
      joinPhrases(
        [...[value['line']].flat(), value['postalCode'], value['city'], value['country']].map(nonEmptyText),
      )
    );
  return conceptName(
    nonEmptyText(value['text']) === undefined ? (value['title'] ?? value['name'] ?? value) : value,
    language,
  );
}

/**
 * Phrases for all elements at a path such as `activity.detail.code`; `value[x]` matches any type.
 * @param from the resource that `element` is a part of, against which references are resolved
 */
export function phrasesAt(
  element: JsonObject,
  path: string,
  context: RecordContext,
  from = element,
): Phrase[] {
  const steps = path.split('.');
  const last = steps.pop() ?? '';
  let here = [element];
  for (const step of steps) here = here.flatMap((one) => objectsOf(one[step]));
  return here
    .flatMap((one) =>
      last.endsWith('[x]')
        ? [
            referenceText(one[last.replace('[x]', 'Reference')], from, context) ||
              choiceText(one, last.slice(0, -3), context.language),
          ]
        : (Array.isArray(one[last]) ? one[last] : [one[last]]).map((value: unknown) =>
            elementText(value, from, context),
          ),
    )
    .filter((text) => !isEmptyPhrase(text));
}

/**
 * Whether a phrase is an unnamed code from a little-known system, such as `GKV (versicherungsart-de-basis)`.
 * The source must have that code, because `Seizure (febrile)` has the same shape.
 */
export const isUnknownSystemCode = (text: Phrase, source: unknown): boolean =>
  typeof text === 'string' &&
  /^\S+ \([\w.:-]+\)$/.test(text) &&
  JSON.stringify(source).includes(`"code":"${text.slice(0, text.indexOf(' '))}"`);

/** The first non-empty phrase among these paths, preferring readable text to a bare code. */
export const firstPhraseAt = (
  resource: JsonObject,
  paths: readonly string[],
  context: RecordContext,
): Phrase => {
  const found = paths.map((path) => phrasesAt(resource, path, context)).filter((texts) => texts.length > 0);
  return joinPhrases(
    uniquePhrases(
      found.find((texts) => !texts.every((text) => isUnknownSystemCode(text, resource))) ?? found[0] ?? [],
    ),
  );
};

const isTime = (value: unknown): value is string => textOf(value) !== undefined && textOf(value) !== '';

/**
 * The time given by the first of these members that has one. A member such as `performed` may be a date, a
 * period, an age or text.
 */
export function displayTimeAt(
  resource: JsonObject,
  members: readonly string[],
  language: string,
): DisplayTime | null {
  for (const path of members) {
    const steps = path.split('.');
    const member = steps.pop() ?? '';
    const holder =
      steps.reduce<JsonObject | undefined>((one, step) => objectsOf(one?.[step])[0], resource) ?? {};
    const date = ['', 'DateTime', 'Instant', 'Date'].map((type) => holder[`${member}${type}`]).find(isTime);
    if (date !== undefined) return { start: date, end: null, text: null };
    const period = holder[`${member}Period`] ?? holder[member];
    if (isObject(period) && (isTime(period['start']) || isTime(period['end'])))
      return {
        start: textOf(period['start']) ?? null,
        end: textOf(period['end']) ?? null,
        text: null,
      };
    const age = quantityText(holder[`${member}Age`]);
    const said =
      nonEmptyText(holder[`${member}String`]) ??
      choiceText({ [`${member}Range`]: holder[`${member}Range`] }, member, language);
    const text = isEmptyPhrase(age) ? said : keyedPhrase('at-age', { age });
    if (!isEmptyPhrase(text)) return { start: null, end: null, text };
  }
  return null;
}

/** Splits a type name such as `FamilyMemberHistory` into words, for types without a display name. */
export const resourceTypeText = (resource: unknown): string =>
  resourceTypeOf(resource)
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .replace(/^./, (first) => first.toUpperCase());
