/** The searches in conditional creates, updates, deletes and references. */
import { isNeverPersonal, isShared, type Resource } from '#client/clinical';
import type { RecordSet } from '../account/record-set.ts';
import { NO_PATIENT, type ResourceView } from '../account/resource-view.ts';
import { AccessScopes } from '../auth/access.ts';
import { fhirError } from '../fhir-error.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { findMatches, queryPredicate } from '../search/search.ts';
import { contentOf } from './resource-draft.ts';

export const isByIdentifier = ({ filters }: FhirSearchQuery): boolean =>
  filters.every(({ parameter, modifier }) => parameter.name === 'identifier' && modifier === undefined);

/** @param deleted keys that the same transaction deletes, which happens first */
export async function conditionMatches(
  records: RecordSet,
  condition: FhirSearchQuery,
  deleted?: ReadonlySet<string>,
): Promise<ResourceView[]> {
  const { access } = records.caller;
  // A write-only client may still select a patient or a visit by identifier.
  if (!isByIdentifier(condition)) access.require(condition.type, 's');
  const isInStore = records.isInstitution && isNeverPersonal(condition.type) && records.isVisible(NO_PATIENT);
  const { query, charts } = await records.select(condition, isInStore ? NO_PATIENT : undefined, 'charts');
  return findMatches({ charts, access }, query).filter(({ key }) => deleted?.has(key) !== true);
}

/**
 * Different records can hold the same doctor or drug under different ids. Any one of them is a valid target.
 */
export const withoutEqualShared = (views: readonly ResourceView[]): ResourceView[] => [
  ...new Map(
    views
      .toSorted((a, b) => b.createdMs - a.createdMs)
      .map((view) => [isShared(view.resource) ? contentOf(view.resource) : view, view]),
  ).values(),
];

/** Tests a condition on resources that are not stored yet. */
export function unstoredPredicate(condition: FhirSearchQuery): (resource: Resource) => boolean {
  const test = queryPredicate({ charts: new Map(), access: AccessScopes.whole }, condition);
  return (resource) => test({ resource, key: '', patient: NO_PATIENT });
}

/** @throws FhirError 412 when there are several */
export function singleMatch<T>(matches: readonly T[], place: string): T | undefined {
  if (matches.length > 1)
    throw fhirError(412, 'multiple-matches', `${place}: more than one resource matches the condition`, place);
  return matches[0];
}
