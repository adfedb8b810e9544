/** Interprets the status and the modifier extensions of a resource, which can change its meaning. */
import { at, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { conceptCodes, conceptName, firstConceptCode } from '../datatypes/codeable-concept.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { keyedPhrase, type Phrase } from '../wording/phrase.ts';
import { isSelfReported, selfReportedStatus } from './self-reported.ts';

/**
 * `excluded`: looked for and not found, or refuted. `not-done`: not given, taken or carried out. `void`:
 * entered in error, or an older version.
 */
export type DisplayStatus = 'current' | 'ended' | 'planned' | 'proposed' | 'not-done' | 'excluded' | 'void';

/** How a status affects the statement, and what must be shown for it. */
interface StatusRule {
  readonly standing: DisplayStatus;
  /** Shown before the statement. */
  readonly word?: DisplayMessageKey;
  /** Shown after a statement that is valid but provisional or amended. */
  readonly aside?: Phrase;
}

const rule = (standing: DisplayStatus, word: DisplayMessageKey): StatusRule => ({ standing, word });
const currentWithAside = (aside: DisplayMessageKey): StatusRule => ({
  standing: 'current',
  aside: keyedPhrase(aside),
});
const PLAIN: StatusRule = { standing: 'current' };

/** Statuses that readers assume anyway, and that are therefore not shown. */
const SILENT =
  'active final completed complete current available finished fulfilled accepted ready triaged checked-in';

/** The status codes, across all FHIR R4 types, that change a statement's meaning. */
const STATUSES: Readonly<Record<string, StatusRule>> = {
  ...Object.fromEntries(SILENT.split(' ').map((status) => [status, PLAIN])),
  'entered-in-error': rule('void', 'entered-in-error'),
  cancelled: rule('not-done', 'cancelled'),
  canceled: rule('not-done', 'cancelled'),
  revoked: rule('not-done', 'revoked'),
  rejected: rule('not-done', 'rejected'),
  declined: rule('not-done', 'declined'),
  refused: rule('not-done', 'declined'),
  noshow: rule('not-done', 'no-show'),
  'not-done': rule('not-done', 'not-done'),
  abandoned: rule('not-done', 'not-done'),
  'not-taken': rule('not-done', 'not-taken'),
  failed: rule('not-done', 'failed'),
  aborted: rule('ended', 'aborted'),
  stopped: rule('ended', 'stopped'),
  ended: rule('ended', 'ended'),
  terminated: rule('ended', 'ended'),
  withdrawn: rule('ended', 'revoked'),
  'off-study': rule('ended', 'ended'),
  closed: rule('ended', 'closed'),
  inactive: rule('ended', 'inactive'),
  retired: rule('ended', 'retired'),
  superseded: rule('ended', 'superseded'),
  replaced: rule('ended', 'superseded'),
  unavailable: rule('ended', 'unavailable'),
  unsatisfactory: rule('ended', 'unsatisfactory'),
  'on-hold': rule('ended', 'on-hold'),
  onhold: rule('ended', 'on-hold'),
  suspended: rule('ended', 'on-hold'),
  draft: rule('proposed', 'draft'),
  proposed: rule('proposed', 'proposed'),
  pending: rule('proposed', 'pending'),
  waitlist: rule('planned', 'waiting-list'),
  requested: rule('planned', 'requested'),
  received: rule('planned', 'requested'),
  planned: rule('planned', 'planned'),
  booked: rule('planned', 'booked'),
  intended: rule('planned', 'planned'),
  preparation: rule('planned', 'planned'),
  'not-started': rule('planned', 'planned'),
  scheduled: rule('planned', 'booked'),
  registered: rule('planned', 'registered'),
  arrived: rule('current', 'arrived'),
  'in-progress': rule('current', 'in-progress'),
  onleave: rule('current', 'in-progress'),
  preliminary: currentWithAside('preliminary'),
  partial: currentWithAside('partial'),
  amended: currentWithAside('amended'),
  corrected: currentWithAside('corrected'),
  appended: currentWithAside('amended'),
  unknown: currentWithAside('status-unknown'),
};

/**
 * For ongoing types (an order, a plan, a medication), completion means that they have ended. This does not
 * apply to a visit or an operation.
 */
const DONE: Readonly<Record<string, StatusRule>> = {
  completed: rule('ended', 'completed'),
  fulfilled: rule('ended', 'completed'),
  finished: rule('ended', 'ended'),
};

/** @param lasts whether the type is ongoing until it ends */
export function statusRuleOf(resource: JsonObject, lasts = false): StatusRule {
  const status = firstConceptCode(
    resource['status'] ?? resource['lifecycleStatus'] ?? resource['participantStatus'],
  );
  const code = status
    .trim()
    .toLowerCase()
    .replaceAll(/[\s_]+/g, '-');
  if (code === '') return PLAIN;
  if (isSelfReported(resource)) return { standing: 'current', aside: selfReportedStatus(resource) };
  // An unknown status is shown as written, never dropped.
  return (
    (lasts ? lookupOwn(DONE, code) : undefined) ??
    lookupOwn(STATUSES, code) ?? {
      standing: 'current',
      aside: code.replaceAll('-', ' '),
    }
  );
}

/** SNOMED CT codes that some systems send in place of HL7's clinical and verification statuses. */
const SNOMED_STATUSES: Readonly<Record<string, string>> = {
  55561003: 'active',
  73425007: 'inactive',
  413322009: 'resolved',
  410605003: 'confirmed',
  415684004: 'unconfirmed',
  410516002: 'refuted',
  410594000: 'refuted',
};

/**
 * Reads a status that is a CodeableConcept.
 * @returns the matching code from `known`; otherwise an empty code and the status's text, which must be shown
 * to the reader
 */
export function codedStatus(
  concept: unknown,
  known: readonly string[],
  language: string,
): { readonly code: string; readonly unknown: Phrase } {
  const code = [firstConceptCode(concept), ...conceptCodes(concept), textOf(at(concept, 'text')) ?? '']
    .map((one) => lookupOwn(SNOMED_STATUSES, one) ?? one.toLowerCase())
    .find((one) => known.includes(one) || one === 'unknown' || one === 'entered-in-error');
  return { code: code ?? '', unknown: code === undefined ? conceptName(concept, language) : '' };
}

/** Dutch extension: this entry in a medication history stops the drug. */
export const NICTIZ_STOP_TYPE = /^http:\/\/nictiz\.nl\/fhir\/.*StopType$/;
/** Dutch extension: the period after which a cyclical schedule repeats. */
export const NICTIZ_CYCLICAL_SCHEDULE = /^http:\/\/nictiz\.nl\/fhir\/.*RepeatPeriodCyclicalSchedule$/;
/** Modifier extensions that this project reads. */
const KNOWN_MODIFIERS = [
  /^http:\/\/hl7\.org\/fhir\/StructureDefinition\/request-doNotPerform$/,
  NICTIZ_STOP_TYPE,
  NICTIZ_CYCLICAL_SCHEDULE,
];

/** Whether all modifiers directly on a resource or element are known. Nested elements are not checked. */
export const hasKnownOwnModifiers = (element: JsonObject): boolean =>
  textOf(element['implicitRules']) === undefined &&
  objectsOf(element['modifierExtension']).every(({ url }) =>
    KNOWN_MODIFIERS.some((known) => known.test(textOf(url) ?? '')),
  );

/**
 * Whether we understand every modifier in a resource. FHIR R4 (extensibility, conformance rules) forbids
 * acting on a resource while ignoring an unknown modifierExtension or implicitRules.
 */
export function hasOnlyKnownModifiers(resource: JsonObject, depth = 0): boolean {
  if (depth > 8) return true;
  if (!hasKnownOwnModifiers(resource)) return false;
  // A contained drug has no line of its own that could warn.
  const drug = textOf(at(resource, 'medicationReference', 'reference'));
  const contained = drug && objectsOf(resource['contained']).find(({ id }) => `#${textOf(id)}` === drug);
  if (contained && !hasOnlyKnownModifiers(contained, depth + 1)) return false;
  return Object.entries(resource).every(
    ([member, child]) =>
      member === 'contained' ||
      member === 'extension' ||
      objectsOf(child).every((one) => hasOnlyKnownModifiers(one, depth + 1)),
  );
}

export const isDoNotPerform = (resource: JsonObject): boolean =>
  resource['doNotPerform'] === true ||
  resource['doNotPerform'] === 'true' ||
  objectsOf(resource['modifierExtension']).some(
    ({ url, valueBoolean }) =>
      textOf(url)?.endsWith('/request-doNotPerform') === true && valueBoolean === true,
  );

/** Labels for the intents of a request that is not an order yet. */
export const INTENT_LABELS: Readonly<Record<string, DisplayMessageKey>> = {
  proposal: 'proposed',
  plan: 'planned',
  option: 'option',
};
