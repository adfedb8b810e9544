/**
 * The filing rule: the month under which a resource is encrypted, and so which shares can open it.
 *
 * Most resources describe an event and are filed under its month. An allergy, medicine or condition describes the present.
 * Filed under its onset, an allergy since 2010 would never reach a colleague whose share began this year.
 */
import { DAY_MS } from '#base';
import { clinicalMonthOf } from './clinical-month.ts';
import { absenceStatement } from './meaning/absence.ts';
import { toR4 } from './fhir-versions/to-r4.ts';
import { at, resourceTypeOf, textOf, type Resource } from './resource.ts';
import { standingOf } from './meaning/standing.ts';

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

/** The UTC month of a time, as `YYYY-MM`. */
export const monthAt = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);

/** How long an entry counts as just recorded. It allows for time zones and for time spent in the outbox. */
const JUST_RECORDED_MS = 31 * DAY_MS;

/**
 * Returns the month under which a resource is filed if it is entered at `nowMs`. That is the month of entry for a current
 * list entry, and for an ended one that somebody has just recorded, such as "no longer takes warfarin". Everything else
 * is filed under its clinical month.
 */
export function filingMonthOf(
  resource: unknown,
  { nowMs, isImported = false }: { readonly nowMs: number; readonly isImported?: boolean },
): string {
  // Handle `sent` here. `clinicalMonthOf` ignores it and must not change, because the ids of imported records
  // depend on it.
  if (resourceTypeOf(resource) === 'Communication') return clinicalMonthOf({ date: at(resource, 'sent') });
  if (!isListEntry(resource)) return clinicalMonthOf(resource);
  const recordedMs = Date.parse(textOf(at(resource, 'recordedDate') ?? at(resource, 'dateAsserted')) ?? '');
  const isNews = !isImported && nowMs - recordedMs < JUST_RECORDED_MS;
  return isNews || isCurrentListEntry(resource, nowMs) ? monthAt(nowMs) : clinicalMonthOf(resource);
}
