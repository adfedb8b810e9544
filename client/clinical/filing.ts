/**
 * The filing rule: the months and categories under which a resource is encrypted, and so which shares can open it.
 *
 * Most resources describe an event and are filed under its month. An allergy, medicine or condition describes the present.
 * Filed under its onset, an allergy since 2010 would never reach a colleague whose share began this year. The same
 * goes for a directive or an alert.
 */
import { DAY_MS } from '#base';
import { clinicalMonthOf, eventMonthOf, searchableMonth } from './clinical-month.ts';
import { absenceStatement } from './meaning/absence.ts';
import { toR4 } from './fhir-versions/to-r4.ts';
import {
  at,
  lookupOwn,
  objectsOf,
  resourceTypeOf,
  textOf,
  type JsonObject,
  type Resource,
} from './resource.ts';
import { standingOf } from './meaning/standing.ts';
import { ADDED_BY_TYPE, categoryOf, type Category } from './category.ts';
import { keyInformationSectionFor } from './meaning/sections.ts';
import { isCoded } from './meaning/directive.ts';
import { createRecordContext, type RecordContext } from './meaning/record-context.ts';
import { parentsOf } from './meaning/result-parents.ts';
import { identifyTest } from './meaning/test-identity.ts';
import { isBloodPressurePanel } from './laboratory/known-tests.ts';

/** The categories of the allergy, medication and problem lists, which are only safe to use when they are complete. */
export const LIST_CATEGORIES: readonly string[] = ['allergy', 'medication', 'condition'];

const LIST_TYPES = new Set(['AllergyIntolerance', 'Condition', 'MedicationRequest', 'MedicationStatement']);

/** Whether a resource is an entry of the allergy, medication or problem list. */
export const isListEntry = (resource: unknown): resource is Resource =>
  LIST_TYPES.has(resourceTypeOf(toR4(resource)));

/** Whether a resource is a list entry that has not ended. Paused drugs, "do not give" and "none known" are current. */
export function isCurrentListEntry(input: unknown, nowMs: number): boolean {
  const resource = toR4(input);
  if (!isListEntry(resource)) return false;
  const standing = standingOf(resource, nowMs);
  if (standing === 'void') return false;
  if (['active', 'on-hold'].includes(textOf(resource['status']) ?? '')) return true;
  return absenceStatement(resource) !== undefined || !['ended', 'excluded', 'not-done'].includes(standing);
}

/** The list with which a directive, an alert or an answer about allergies is shared, whatever its own type. */
export function warningListOf(resource: Resource): Category | undefined {
  if (LIST_TYPES.has(resource.resourceType)) return undefined;
  const section = keyInformationSectionFor(resource);
  if (section === 'allergies' || resource.resourceType === 'AdverseEvent') return 'allergy';
  return section === 'directives' || section === 'alerts' ? 'condition' : undefined;
}

/** Whether an R4 resource is a list entry, a directive or an alert that still applies, and so belongs to the present. */
export const isCurrentEntry = (resource: Resource, nowMs: number): boolean =>
  warningListOf(resource) === undefined
    ? isCurrentListEntry(resource, nowMs)
    : absenceStatement(resource) !== undefined ||
      ['current', 'planned', 'proposed'].includes(standingOf(resource, nowMs));

/** Where a clinical entry goes if nothing says what it is. The share form warns that documents can mention anything. */
export const CATCH_ALL_CATEGORY = 'document';

/**
 * The category by which an R4 resource is shared. It is `other` only for messages and for records that are not clinical.
 * @param context gives the record around a result, whose report or specimen may say what it is
 */
export function sharingCategoryOf(
  resource: Resource,
  context: () => RecordContext = () => createRecordContext([resource], { nowMs: 0 }),
): Category {
  const category = warningListOf(resource) ?? categoryOf(resource);
  if (category === CATCH_ALL_CATEGORY && holdsOnlyLabResults(resource, context)) return 'laboratory';
  // The key information does not search the vital signs of a busy device.
  if (category === 'vital-signs' && keyInformationSectionFor(resource) === 'blood-group') return 'laboratory';
  if (category !== 'other') return category;
  const { resourceType, scope, type } = resource;
  if (resourceType === 'Observation') return resultCategoryOf(resource, context());
  const isDocument =
    (resourceType === 'Consent' && isCoded(scope, ['treatment'])) ||
    (resourceType === 'Bundle' && type === 'document');
  return isDocument ? CATCH_ALL_CATEGORY : (lookupOwn(ADDED_BY_TYPE, resourceType) ?? 'other');
}

/** A conclusion or a file can mention anything, so a report that has one stays among the documents. */
function holdsOnlyLabResults(report: Resource, context: () => RecordContext): boolean {
  const results = objectsOf(report['contained']).filter((one) => resourceTypeOf(one) === 'Observation');
  return (
    report.resourceType === 'DiagnosticReport' &&
    !Object.keys(report).some((name) => /^(conclusion|presentedForm)/.test(name)) &&
    at(report, 'text', 'status') !== 'additional' &&
    results.length >= Math.max(1, objectsOf(report['result']).length) &&
    results.every((one) => sharingCategoryOf(one as Resource, context) === 'laboratory')
  );
}

function resultCategoryOf(result: Resource, context: RecordContext): Category {
  const categoryOfValue = (part: JsonObject): Category | undefined => {
    const { test } = identifyTest(part, result, context);
    if (test?.analyte) return 'laboratory';
    return test && (test.sign || isBloodPressurePanel(test.code)) ? 'vital-signs' : undefined;
  };
  if (result['specimen'] !== undefined || keyInformationSectionFor(result) === 'blood-group')
    return 'laboratory';
  if (isCoded(result['category'], ['sdoh'])) return 'social-history';
  // One pulse among the components does not make an examination a vital sign.
  const [ofComponents, ...others] = new Set(objectsOf(result['component']).map(categoryOfValue));
  return (
    categoryOfValue(result) ??
    (others.length === 0 ? ofComponents : undefined) ??
    parentsOf(result, context)
      .map(categoryOf)
      .find((one) => one !== 'other') ??
    CATCH_ALL_CATEGORY
  );
}

/** The UTC month of a time, as `YYYY-MM`. */
export const monthAt = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);

/** How long an entry counts as just recorded. It allows for time zones and for time spent in the outbox. */
const JUST_RECORDED_MS = 31 * DAY_MS;

/**
 * Returns the month under which a resource is filed if it is entered at `nowMs`. That is the month of entry for a current
 * list entry, and for an ended one that somebody has just recorded, such as "no longer takes warfarin". Everything else
 * is filed under the month of its event.
 *
 * Another system's summary asserts every past medicine anew. So an imported end is never news, and one that a server
 * relays only if it says that it has just ended.
 */
export function filingMonthOf(
  resource: unknown,
  {
    nowMs,
    isImported = false,
    isRelayed = false,
  }: { readonly nowMs: number; readonly isImported?: boolean; readonly isRelayed?: boolean | undefined },
): string {
  if (resourceTypeOf(resource) === 'Communication')
    return searchableMonth(clinicalMonthOf({ date: at(resource, 'sent') }), nowMs);
  // An implant that is in use is as undated as its Device.
  if (resourceTypeOf(resource) === 'DeviceUseStatement' && at(resource, 'status') === 'active')
    return searchableMonth(clinicalMonthOf(resource), nowMs);
  if (!isListEntry(resource)) return eventMonthOf(resource, nowMs);
  const isRecent = (date: unknown): boolean => nowMs - Date.parse(textOf(date) ?? '') < JUST_RECORDED_MS;
  const ended = at(resource, 'effectivePeriod', 'end') ?? at(resource, 'abatementDateTime');
  const isNews =
    !isImported &&
    isRecent(at(resource, 'recordedDate') ?? at(resource, 'dateAsserted')) &&
    (!isRelayed || isRecent(ended));
  return isNews || isCurrentListEntry(resource, nowMs) ? monthAt(nowMs) : eventMonthOf(resource, nowMs);
}
