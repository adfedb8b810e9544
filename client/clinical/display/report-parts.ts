/**
 * Groups the resources from an HL7 message into the single report that a reader expects. It finds the
 * timeline entry under which each result, susceptibility panel, older version and original is shown.
 */
import { isFromMessage, isOriginal } from '../codes/hl7-names.ts';
import { resourceKeyOf } from '../identity/reference.ts';
import { at, objectsOf, type Resource } from '../resource.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { isolateOf } from '../meaning/test-identity.ts';
import { isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { isUnreadColumns } from '../fhir/unread-columns.ts';

const HOLDER_TYPES = ['DiagnosticReport', 'DocumentReference', 'Encounter'];

/** Whether other resources can be grouped under this one. */
export const isReportHolder = (resource: Resource | undefined): boolean =>
  resource !== undefined &&
  isFromMessage(resource) &&
  HOLDER_TYPES.includes(resource.resourceType) &&
  !isOriginal(resource);

/** The entries that show a resource or link to it, nearest first. An original message may have several. */
export function holdersOf(resource: Resource | undefined, context: RecordContext): Resource[] {
  if (resource !== undefined && isUnreadColumns(resource))
    return [...context.candidatesFor(`Observation/${String(resource['id'])}`, resource)];
  if (resource === undefined || !isFromMessage(resource)) return [];
  const isWithdrawn = (one: Resource): boolean => isEnteredInError(one) || one['status'] === 'cancelled';
  const find = (reference: unknown): Resource[] => [context.resolve(reference, resource) ?? []].flat();
  const reportOf = (result: Resource): Resource[] => parentsOf(result, context).slice(-1) as Resource[];
  const cultureOf = (report: Resource): Resource[] => {
    const results = objectsOf(report['result']).flatMap(find);
    const standing = results.filter((one) => !isEnteredInError(one));
    const cultures = (standing.length > 0 ? standing : results).map((one) => {
      const isolate = isolateOf(one, context);
      return isolate && reportOf(isolate as Resource)[0];
    });
    const [culture] = cultures;
    // The culture shows a panel's results, but not its comment or its files.
    const hasOwnContent = report['conclusion'] !== undefined || report['presentedForm'] !== undefined;
    const isPanel = culture !== undefined && culture !== report && cultures.every((one) => one === culture);
    return isPanel && !hasOwnContent && (isWithdrawn(report) || !isWithdrawn(culture)) ? [culture] : [];
  };
  const withCulture = (one: Resource): Resource[] => [one, ...cultureOf(one)];
  if (isOriginal(resource))
    return ['related', 'encounter'].flatMap((member) =>
      objectsOf(at(resource, 'context', member))
        .flatMap(find)
        .flatMap(withCulture),
    );
  const [current = resource] = find({ reference: resourceKeyOf(resource) });
  if (resource.resourceType !== 'Observation') {
    if (!isReportHolder(resource)) return [];
    return current === resource ? cultureOf(resource) : withCulture(current);
  }
  // A valid result must not be hidden under a withdrawn report.
  return reportOf(current)
    .filter((report) => isWithdrawn(current) || !isWithdrawn(report))
    .flatMap(withCulture);
}
