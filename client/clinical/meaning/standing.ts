/** Whether an allergy, condition, medicine, alert or directive still applies. */
import { conceptExtensions, firstConceptCode } from '../datatypes/codeable-concept.ts';
import { hasPassed, type Clock } from '../datatypes/clock.ts';
import { fhirDateEndMs } from '../datatypes/date.ts';
import { isPlaceholder } from '../datatypes/placeholder.ts';
import { displayTimeAt, type DisplayTime } from './element.ts';
import { isEnteredInError } from '../identity/versions.ts';
import { at, isObject, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { absenceStatement } from './absence.ts';
import type { RecordContext } from './record-context.ts';
import { codedStatus, INTENT_LABELS, NICTIZ_STOP_TYPE, statusRuleOf, type DisplayStatus } from './status.ts';

interface Standing {
  readonly standing: DisplayStatus;
}

interface FindingStanding extends Standing {
  readonly verification: ReturnType<typeof codedStatus>;
  readonly course: ReturnType<typeof codedStatus>;
}

/** The standing of an R4 resource by UTC days, without regard to its other versions. */
export function standingOf(resource: Resource, nowMs: number): DisplayStatus {
  if (isEnteredInError(resource)) return 'void';
  if (absenceStatement(resource) !== undefined) return 'excluded';
  switch (resource.resourceType) {
    case 'AllergyIntolerance':
      return allergyStanding(resource, 'en').standing;
    case 'Condition':
      return conditionStanding(resource, { language: 'en', nowMs }).standing;
    case 'MedicationRequest':
      return prescriptionStanding(resource, { nowMs }).standing;
    case 'MedicationStatement':
      return drugStanding(resource, displayTimeAt(resource, ['effective'], 'en')?.end, { nowMs }).standing;
    case 'CarePlan':
    case 'Consent':
    case 'Flag':
    case 'ServiceRequest': {
      const { standing } = statusRuleOf(resource, true);
      const time = displayTimeAt(resource, ['period', 'provision.period', 'occurrence'], 'en');
      return standing === 'current' && hasPassed(time?.end, { nowMs }) ? 'ended' : standing;
    }
    default:
      return statusRuleOf(resource).standing;
  }
}

export const isExposureRisk = ({ url }: JsonObject): boolean =>
  textOf(url)?.endsWith('/allergyintolerance-substanceExposureRisk') === true;

/** A part of HL7's `substanceExposureRisk` extension, which replaces the code. */
export const exposurePart = (allergy: JsonObject, part: 'substance' | 'exposureRisk'): unknown =>
  objectsOf(allergy['extension'])
    .filter(isExposureRisk)
    .flatMap(({ extension }) => objectsOf(extension))
    .find(({ url }) => url === part)?.['valueCodeableConcept'];

/** Remission does not count as ended, because clinicians still need to know about the cancer. */
const ENDED = ['resolved', 'inactive'] as const;
const ALLERGY_VERIFICATIONS = ['confirmed', 'unconfirmed', 'presumed', 'refuted'];

export function allergyStanding(
  allergy: JsonObject,
  language: string,
): FindingStanding & { readonly ending: DisplayMessageKey | undefined } {
  const verification = codedStatus(allergy['verificationStatus'], ALLERGY_VERIFICATIONS, language);
  const course = codedStatus(allergy['clinicalStatus'], ['active', ...ENDED], language);
  const ending = ENDED.find((one) => one === course.code);
  const isRefuted =
    verification.code === 'refuted' ||
    firstConceptCode(exposurePart(allergy, 'exposureRisk')) === 'no-known-reaction-risk';
  const standing = isRefuted ? 'excluded' : ending === undefined ? 'current' : 'ended';
  return { standing, verification, course, ending };
}

const CONDITION_STATES = [...ENDED, 'remission', 'recurrence', 'relapse'] as const;
const CONDITION_VERIFICATIONS = ['confirmed', 'unconfirmed', 'provisional', 'differential', 'refuted'];

/** The certainty letters of German diagnoses. A means that the coded diagnosis was ruled out. */
const LETTERS: Readonly<Record<string, string>> = { A: 'refuted', V: 'provisional', Z: 'after' };
export const CERTAINTY_URL = /diagnosesicherheit/i;

const letterOf = (condition: JsonObject): string => {
  const [extension] = conceptExtensions(condition['code'], CERTAINTY_URL);
  return LETTERS[firstConceptCode(extension?.['valueCoding'] ?? extension?.['valueCode'])] ?? '';
};

const NO_END = /^(on-?going|(still )?(active|present)|current|continuing|none|(un|not )resolved)\.?$|^000/i;

/** The end of a condition, unless the source only filled the field in, as with "ongoing" or the year 1. */
export function abatementOf(condition: JsonObject, language: string): DisplayTime | null {
  const written = textOf(condition['abatementString'] ?? condition['abatementDateTime'])?.trim() ?? '';
  if (NO_END.test(written) || isPlaceholder(written)) return null;
  return displayTimeAt(condition, ['abatement'], language);
}

/** `Date.parse` alone also finds a date in "persists since 2019". */
const WHOLE_DATE = /^\d{4}(?:-\d\d){0,2}(?:T[\d:.Z+-]+)?$/;

/**
 * Whether only words say that a condition has ended, and they do not suffice. Their whole text must be a date or, unless
 * the condition is coded as active, the name of a status that ends it.
 */
export function hasDoubtfulEnd(condition: JsonObject): boolean {
  const words = textOf(condition['abatementString'])?.trim();
  if (!words || (WHOLE_DATE.test(words) && fhirDateEndMs(words) !== undefined)) return false;
  const { code } = codedStatus(condition['clinicalStatus'], ['active', ...CONDITION_STATES], 'en');
  return (
    code === 'active' || (code === '' && !ENDED.some((one) => one === words.toLowerCase().replace(/\.$/, '')))
  );
}

export function conditionStanding(
  condition: JsonObject,
  context: Clock & Pick<RecordContext, 'language'>,
): FindingStanding & { readonly state: DisplayMessageKey | undefined; readonly isHistory: boolean } {
  const { language } = context;
  const letter = letterOf(condition);
  const written = codedStatus(condition['verificationStatus'], CONDITION_VERIFICATIONS, language);
  const verification = CONDITION_VERIFICATIONS.includes(letter) ? { ...written, code: letter } : written;
  const course = codedStatus(condition['clinicalStatus'], ['active', ...CONDITION_STATES], language);
  const abatement = abatementOf(condition, language);
  // Many systems never update `active`, but in FHIR R4 (con-4) a condition that has abated cannot be active.
  const abated = abatement?.end ?? abatement?.start ?? textOf(condition['abatementString'])?.trim() ?? '';
  const hasAbated = abatement !== null && (fhirDateEndMs(abated) === undefined || hasPassed(abated, context));
  const hasEnded =
    ENDED.some((one) => one === course.code) ||
    (['', 'active'].includes(course.code) && hasAbated && !hasDoubtfulEnd(condition)) ||
    condition['abatementBoolean'] === true;
  return {
    standing: verification.code === 'refuted' ? 'excluded' : hasEnded ? 'ended' : 'current',
    verification,
    course,
    state: CONDITION_STATES.find((one) => one === course.code) ?? (hasEnded ? 'resolved' : undefined),
    isHistory: letter === 'after',
  };
}

/**
 * Real systems leave expired drugs `active` for years, so the period counts too.
 * @param end the end of the period of use, if the resource states one
 */
export function drugStanding(
  resource: JsonObject,
  end: string | null | undefined,
  clock: Clock,
): Standing & { readonly stop: JsonObject | undefined } {
  const stop = objectsOf(resource['modifierExtension']).find(({ url }) =>
    NICTIZ_STOP_TYPE.test(textOf(url) ?? ''),
  );
  const { standing } = statusRuleOf(resource, true);
  const hasEnded = standing === 'current' && (stop !== undefined || hasPassed(end, clock));
  return { standing: hasEnded ? 'ended' : standing, stop };
}

interface PrescriptionStanding extends Standing {
  /** Set if the request is not an order yet. */
  readonly intent: DisplayMessageKey | undefined;
  readonly isReported: boolean;
  /** Whether the prescription is still open although all its instructions have ended. */
  readonly isElapsed: boolean;
}

export function prescriptionStanding(request: JsonObject, clock: Clock): PrescriptionStanding {
  const bounds = objectsOf(request['dosageInstruction']).flatMap(
    (one) => textOf(at(one, 'timing', 'repeat', 'boundsPeriod', 'end')) ?? [],
  );
  // The prescription has ended only if all its instructions have; an instruction without an end date is
  // ongoing.
  const isBounded = bounds.length > 0 && bounds.length === objectsOf(request['dosageInstruction']).length;
  const last = isBounded ? bounds.toSorted().at(-1) : undefined;
  // US Core records self-medication as a reported "plan".
  const isReported = request['reportedBoolean'] === true || isObject(request['reportedReference']);
  // GP Connect: a "plan" with a prescription type authorises the prescriptions that are issued under it.
  const isAuthorisation = objectsOf(request['extension']).some(({ url }) =>
    textOf(url)?.endsWith('-PrescriptionType-1'),
  );
  const intent =
    isReported || isAuthorisation ? undefined : INTENT_LABELS[firstConceptCode(request['intent'])];
  const written = absenceStatement(request) ? 'excluded' : drugStanding(request, undefined, clock).standing;
  const isElapsed = written === 'current' && hasPassed(last, clock);
  const standing = intent !== undefined && written === 'current' ? 'proposed' : isElapsed ? 'ended' : written;
  return { standing, intent, isReported, isElapsed };
}
