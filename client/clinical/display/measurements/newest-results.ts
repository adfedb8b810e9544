/**
 * Chooses the results that a summary shows: the newest of each test, plus any result that is not known to be
 * older.
 */
import { isFromMessage } from '../../codes/hl7-names.ts';
import { isSusceptibility } from '../../laboratory/microbiology.ts';
import { at, objectsOf, type Resource } from '../../resource.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../../datatypes/date.ts';
import { isEmptyPhrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { withoutRangeNotes } from '../line.ts';
import { isBlankObservation } from '../resources/rule.ts';
import { otherSubject, unknownFocus } from '../other-subject.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import type { ResourceDisplay } from '../types.ts';
import { AHEAD_MS, hasDoubtedOwner } from './series.ts';
import { parentsOf } from '../../meaning/result-parents.ts';
import { isolateOf, testIdentity } from '../../meaning/test-identity.ts';
import { hasRejectedSpecimen } from '../../meaning/specimen.ts';
import { isSelfReported } from '../../meaning/self-reported.ts';

/** When a result was taken. A date without a time covers its whole day, and no date covers all time. */
export interface DatedResult {
  readonly resource: Resource;
  readonly fromMs: number;
  readonly toMs: number;
  /** Set if it has no value, or a component that could not be measured. */
  readonly hasFailedPart?: true;
}

export function datedResult(resource: Resource, written: string | null | undefined): DatedResult {
  return {
    resource,
    fromMs: fhirDateStartMs(written) ?? -Infinity,
    toMs: fhirDateEndMs(written ?? '') ?? Infinity,
  };
}

/** Whether a result is final and usable, so that it replaces the earlier ones. */
export const isSettledResult = (
  { resource, fromMs, hasFailedPart }: DatedResult,
  context: RecordContext,
): boolean =>
  fromMs <= context.nowMs + AHEAD_MS &&
  !hasFailedPart &&
  !isBlankObservation(resource) &&
  !hasRejectedSpecimen(resource, context) &&
  !hasDoubtedOwner(resource, context) &&
  !['registered', 'preliminary', 'partial'].includes(String(resource['status'])) &&
  resource['dataAbsentReason'] === undefined;

/**
 * The results of one test that have not been superseded, newest first. Two results from the same time or
 * report are both kept, such as two organisms in one culture. A preliminary or failed result does not replace
 * the last final one, and a susceptibility never replaces a susceptibility of another isolate. A self-reported
 * result replaces no laboratory's, and one that is dated in the future replaces none that was taken.
 */
export function currentResults<T extends DatedResult>(results: readonly T[], context: RecordContext): T[] {
  const sorted = results.toSorted((a, b) => b.fromMs - a.fromMs || 0);
  const isolates = Map.groupBy(sorted, ({ resource }) => isolateKey(resource, context));
  const current = new Set([...isolates.values()].flatMap((same) => unreplaced(same, context)));
  return sorted.filter((one) => current.has(one));
}

/**
 * If the isolate of an HL7 susceptibility is unknown, it could be any isolate, so the result replaces
 * nothing.
 */
function isolateKey(resource: Resource, context: RecordContext): unknown {
  if (!isFromMessage(resource)) return isolateOf(resource, context);
  return at(resource, 'derivedFrom', 'reference') ?? (isSusceptibility(resource) ? resource : undefined);
}

function unreplaced<T extends DatedResult>(sorted: readonly T[], context: RecordContext): T[] {
  const taken = sorted.filter(({ fromMs }) => fromMs <= context.nowMs + AHEAD_MS);
  const reported = taken.find(({ resource }) => !isSelfReported(resource));
  const newest = [sorted[0], taken[0], reported, sorted.find((one) => isSettledResult(one, context))].flatMap(
    (one) => one ?? [],
  );
  const isBeside = (one: T, other: T): boolean => {
    if (one.toMs >= other.fromMs && one.fromMs <= other.toMs) return true;
    // A report for a whole stay may list a numeric value for every day, and later values do supersede earlier
    // ones.
    const report =
      one.resource['valueQuantity'] === undefined ? parentsOf(one.resource, context).at(-1) : undefined;
    return report !== undefined && report === parentsOf(other.resource, context).at(-1);
  };
  return sorted.filter((one) => newest.some((other) => isBeside(one, other)));
}

const isEmptyReport = (resource: Resource, { value, parts }: ResourceDisplay): boolean =>
  resource.resourceType === 'DiagnosticReport' &&
  resource['presentedForm'] === undefined &&
  isEmptyPhrase(value) &&
  parts.length === 0;

/**
 * The current results of each test, newest first. Results that are cancelled, void, implausible or about
 * somebody else are left out.
 */
export function newestResults(
  context: RecordContext,
  isMeant: (resource: Resource) => boolean,
): { resource: Resource; display: ResourceDisplay }[] {
  // A focus that is only a text, such as "Donor", is more likely a person than one that refers to an entry.
  const isApart = (resource: Resource): boolean =>
    !context.isStored &&
    unknownFocus(resource, context) !== undefined &&
    objectsOf(resource['focus']).every((one) => 'reference' in one);
  const results = context.resources
    .filter(
      (resource) => isMeant(resource) && (otherSubject(resource, context) === null || isApart(resource)),
    )
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .filter(({ display }) => display.standing === 'current' && display.isSafe && display.isBelieved)
    .map(({ resource, display }) => ({
      ...datedResult(resource, display.time?.start ?? display.time?.end),
      ...((isEmptyReport(resource, display) ||
        objectsOf(resource['component']).some((part) => 'dataAbsentReason' in part)) && {
        hasFailedPart: true as const,
      }),
      display,
    }));
  const tests = Map.groupBy(
    results,
    ({ resource }) =>
      resource.resourceType +
      testIdentity(resource, resource, context).key +
      (isApart(resource) ? JSON.stringify(resource['focus']) : ''),
  );
  const current = new Set([...tests.values()].flatMap((test) => currentResults(test, context)));
  // Results with the same time stay in record order.
  const kept = results.filter((result) => current.has(result));
  // Remove duplicates, since the same result may have come from two sources.
  const distinct = new Map(kept.map((result) => [JSON.stringify(withoutRangeNotes(result.display)), result]));
  return [...distinct.values()]
    .toSorted((a, b) => b.fromMs - a.fromMs || 0)
    .map(({ resource, display }) => ({ resource, display }));
}
