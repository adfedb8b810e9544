/**
 * Decides which records wait in a clinician's inbox. That depends on a record's type, origin and dates, and never on what
 * it says: screening may mark a result, but it cannot know every way in which one says something important.
 */
import { DAY_MS } from '#base';
import { categoryOf, LETTER_TYPES } from '../category.ts';
import { eventDateOf } from '../clinical-month.ts';
import { isFromMessage, isOriginal } from '../codes/hl7-names.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { STEPS } from '../codes/vital-sign-codes.ts';
import { conceptName } from '../datatypes/codeable-concept.ts';
import { fhirDateEndMs } from '../datatypes/date.ts';
import { originOf } from '../identity/origin.ts';
import { labelsOf } from '../laboratory/local-meaning.ts';
import { isRoutingFlag } from '../meaning/message-parts.ts';
import { isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { hasSensorCode } from '../meaning/test-identity.ts';
import { measuredDateOf } from '../measurement/interpret.ts';
import { isFromLaboratory } from '../measurement/unjudged.ts';
import { at, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { LATE_REPORT_MS_MAX } from './urgent-findings.ts';

/** Vital signs, questionnaires and social history are listed only if screening marks them. */
const RESULT_CATEGORIES = new Set(['laboratory', 'imaging', 'procedure', 'other']);
/** FHIR's categories of routine readings, which are filed under `other` if a sender spells them in her own way. */
const ROUTINE_CATEGORY = /^(?:activity|vital.?signs|social.?history|survey)$/i;
const TEST_ANSWER = /^(?:weakly )?(?:positiv|detected|reactive|equivocal|inconclusive|indeterminate)/i;

/** Maximum age of a record that is listed whenever it was issued. */
const ARRIVAL_MS_MAX = 31 * DAY_MS;
/** A record that was issued within this time is listed although it is older. */
const ISSUED_MS_MAX = 7 * DAY_MS;
/** `LATE_REPORT_MS_MAX` for an import. It allows for a slow culture, but not for an export that stamps its own date on everything. */
const LATE_IMPORT_MS_MAX = 84 * DAY_MS;

/**
 * Whether a record is a result, report or document that is recent or has only just been issued.
 * @param context the records written with it
 * @param isDelivered whether another system sent it to one of our servers, and not as part of a history
 */
export function isArrival(resource: JsonObject, context: RecordContext, isDelivered = false): boolean {
  return !isEnteredInError(resource) && isRecentResult(resource, context, isDelivered);
}

/** Whether a result is too old to be a late delivery. What is sent together with one is a history. */
export const isOldResult = (resource: JsonObject, context: RecordContext): boolean =>
  isListedType(resource, context) &&
  (timeOf(resource, context) ?? Infinity) < context.nowMs - LATE_IMPORT_MS_MAX;

/** Whether a record withdraws what would otherwise be an arrival. */
export const isRecentWithdrawal = (resource: JsonObject, context: RecordContext): boolean =>
  isEnteredInError(resource) && isRecentResult(resource, context, true);

const isRecentResult = (resource: JsonObject, context: RecordContext, isDelivered: boolean): boolean =>
  isListedType(resource, context) && isRecent(resource, context, isDelivered);

function isListedType(resource: JsonObject, context: RecordContext): boolean {
  if (isOriginal(resource) || isRoutingFlag(resource)) return false;
  const type = resourceTypeOf(resource);
  return type === 'Observation'
    ? RESULT_CATEGORIES.has(categoryOf(resource)) && !isDiaryEntry(resource, context)
    : LETTER_TYPES.includes(type) || (type === 'DiagnosticReport' && categoryOf(resource) !== 'vital-signs');
}

/** Whether a record that a clinician entered herself is a note or a bedside finding. A test's result or a file never is. */
export function isNoteOrFinding(resource: JsonObject, context: RecordContext): boolean {
  const type = resourceTypeOf(resource);
  if (type === 'Observation')
    return categoryOf(resource) === 'other' && !isFromLaboratory(resource, context) && !mayBeTest(resource);
  const isText = (content: JsonObject): boolean =>
    textOf(at(content, 'attachment', 'contentType'))?.startsWith('text/plain') === true;
  return (
    type === 'Composition' || (type === 'DocumentReference' && objectsOf(resource['content']).every(isText))
  );
}

/** A concentration or a test's answer may be a bedside test's result. This guess only adds to the inbox. */
const mayBeTest = ({ valueQuantity, valueCodeableConcept, valueString }: JsonObject): boolean =>
  /\/.?l$/i.test(textOf(at(valueQuantity, 'unit') ?? at(valueQuantity, 'code')) ?? '') ||
  TEST_ANSWER.test(textOf(conceptName(valueCodeableConcept ?? valueString, 'en')) ?? '');

/** A sensor's stream, a wearable's own metric or a routine reading. Nothing that a report lists is one. */
function isDiaryEntry(observation: JsonObject, context: RecordContext): boolean {
  if (parentsOf(observation, context).some((one) => resourceTypeOf(one) === 'DiagnosticReport')) return false;
  const { category, code, device, specimen } = observation;
  if (hasSensorCode(observation) || loincCodesOf(code).includes(STEPS.code)) return true;
  if (categoryOf(observation) !== 'other' || specimen !== undefined) return false;
  return (
    labelsOf(category).some((label) => ROUTINE_CATEGORY.test(label)) ||
    (device !== undefined && category === undefined && !isFromMessage(observation))
  );
}

function timeOf(resource: JsonObject, context: RecordContext): number | undefined {
  // A discharge letter is as recent as the end of its stay.
  const end = at(resource, 'effectivePeriod', 'end') ?? at(resource, 'context', 'period', 'end');
  return fhirDateEndMs(
    textOf(end) ?? measuredDateOf(resource, context) ?? eventDateOf(resource, context.nowMs),
  );
}

function isRecent(resource: JsonObject, context: RecordContext, isDelivered: boolean): boolean {
  const { nowMs } = context;
  const { file, fileId, server } = originOf(resource);
  // A pull stores its copies through the FHIR server, with their source.
  const source = isFromMessage(resource) ? undefined : (fileId ?? at(resource, 'meta', 'source'));
  const isImported = (file ?? server ?? source) !== undefined;
  const timeMs = timeOf(resource, context);
  // An undated record in an export may be years old, but a message is news.
  if (timeMs === undefined) return !isImported || isFromMessage(resource);
  if (timeMs >= nowMs - ARRIVAL_MS_MAX) return true;
  const issued = [resource, ...parentsOf(resource, context)].find((one) => one['issued'])?.['issued'];
  // A feed may send a late report or letter without saying when it was issued. It may also be sending its history.
  const isFed = (isDelivered || isFromMessage(resource)) && !isImported;
  if (issued === undefined && isFed && timeMs >= nowMs - LATE_IMPORT_MS_MAX) return true;
  return (
    timeMs >= nowMs - (isImported ? LATE_IMPORT_MS_MAX : LATE_REPORT_MS_MAX) &&
    (fhirDateEndMs(textOf(issued ?? resource['date']) ?? '') ?? 0) >= nowMs - ISSUED_MS_MAX
  );
}
