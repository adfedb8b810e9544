/**
 * Chooses the results that a summary shows: the newest of each test, plus any result that is not known to be
 * older.
 */
import { isFromMessage } from '../../codes/hl7-names.ts';
import { isSusceptibility, reportsGrowth } from '../../laboratory/microbiology.ts';
import type { ResultFlag } from '../../codes/result-flag.ts';
import { at, objectsOf, type JsonObject, type Resource } from '../../resource.ts';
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
import { OTHER_ANSWERS_MS, wordsOfAnswer } from './worded-answers.ts';

/** When a result was taken. A date without a time covers its whole day, and no date covers all time. */
export interface DatedResult {
  readonly resource: Resource;
  /** The Observation, component or report that has the value, if the others have rows of their own. @internal */
  readonly part?: JsonObject;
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
 * result replaces no laboratory's, and one that is dated in the future replaces none that was taken. A result in
 * words replaces no other answer from the three days before it.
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

/** A result, and if it is in words, each other answer of the days before it, back to the last final number. */
function withOtherAnswers<T extends DatedResult>(lead: T, sorted: readonly T[], context: RecordContext): T[] {
  const answers = new Map([[wordsOfAnswer(lead, context), lead]]);
  if (answers.has('')) return [lead];
  for (const one of sorted.slice(sorted.indexOf(lead) + 1)) {
    if (one.toMs < lead.fromMs - OTHER_ANSWERS_MS || isBlankObservation(one.resource)) continue;
    const words = wordsOfAnswer(one, context);
    if (words === '' && isSettledResult(one, context)) return [...answers.values(), one];
    if (!answers.has(words)) answers.set(words, one);
  }
  return [...answers.values()];
}

/** The time back to which a test's results must be known in order to tell its current ones. */
export function currentSinceMs(current: readonly DatedResult[], context: RecordContext): number {
  const settled = current.filter((one) => isSettledResult(one, context));
  const number = settled.find((one) => wordsOfAnswer(one, context) === '');
  return Math.max(number?.fromMs ?? -Infinity, (settled[0]?.fromMs ?? -Infinity) - OTHER_ANSWERS_MS);
}

type FlaggedResult = DatedResult & { readonly flags: readonly ResultFlag[] };

/** The time by which a current result is listed. A finding comes before the unremarkable answers that followed it. */
export function listedAtMs(
  result: FlaggedResult,
  current: readonly FlaggedResult[],
  context: RecordContext,
): number {
  const isFinding = ({ flags, resource }: FlaggedResult): boolean =>
    flags.length > 0 || reportsGrowth(resource);
  const [newest = result] = current;
  const isFollowed = result.fromMs < newest.fromMs && result.toMs >= newest.fromMs - OTHER_ANSWERS_MS;
  const isBuried =
    isFollowed && isFinding(result) && !isFinding(newest) && wordsOfAnswer(newest, context) !== '';
  return isBuried ? newest.fromMs + 1 : result.fromMs;
}

function unreplaced<T extends DatedResult>(sorted: readonly T[], context: RecordContext): T[] {
  const taken = sorted.filter(({ fromMs }) => fromMs <= context.nowMs + AHEAD_MS);
  const reported = taken.find(({ resource }) => !isSelfReported(resource));
  const settled = sorted.find((one) => isSettledResult(one, context));
  const newest = [...new Set([sorted[0], taken[0], reported, settled])].flatMap((one) =>
    one ? withOtherAnswers(one, sorted, context) : [],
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

interface ShownResult extends FlaggedResult {
  readonly display: ResourceDisplay;
}

function shownResult(resource: Resource, context: RecordContext): ShownResult {
  const display = displayResource(resource, context);
  const hasFailedPart =
    isEmptyReport(resource, display) ||
    objectsOf(resource['component']).some((part) => 'dataAbsentReason' in part);
  return {
    ...datedResult(resource, display.time?.start ?? display.time?.end),
    ...(hasFailedPart && { hasFailedPart }),
    flags: display.flags,
    display,
  };
}

const isUsable = ({ display }: ShownResult): boolean =>
  display.standing === 'current' && display.isSafe && display.isBelieved;

const testKey = (resource: Resource, context: RecordContext): string =>
  resource.resourceType + testIdentity(resource, resource, context).key;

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
    .map((resource) => shownResult(resource, context))
    .filter(isUsable);
  const tests = Map.groupBy(
    results,
    ({ resource }) =>
      testKey(resource, context) + (isApart(resource) ? JSON.stringify(resource['focus']) : ''),
  );
  const times = new Map(
    [...tests.values()]
      .map((test) => currentResults(test, context))
      .flatMap((current) => current.map((one) => [one, listedAtMs(one, current, context)] as const)),
  );
  // Results with the same time stay in record order.
  const kept = results.filter((result) => times.has(result));
  // Remove duplicates, since the same result may have come from two sources.
  const distinct = new Map(kept.map((result) => [JSON.stringify(withoutRangeNotes(result.display)), result]));
  return [...distinct.values()]
    .toSorted((a, b) => (times.get(b) ?? 0) - (times.get(a) ?? 0) || 0)
    .map(({ resource, display }) => ({ resource, display }));
}

/**
 * The newest `max` results of each test, with those of the same time and the test's other current ones. Results that
 * `newestResults` leaves out are counted apart, so that they displace none of the patient's.
 * @param hasUndone whether withdrawn, cancelled and awaited results are wanted too
 */
export function lastResults(
  resources: readonly Resource[],
  context: RecordContext,
  { max, hasUndone }: { readonly max: number; readonly hasUndone: boolean },
): Resource[] {
  const results = resources
    .map((resource) => shownResult(resource, context))
    .filter(({ display }) => hasUndone || !['void', 'not-done', 'planned'].includes(display.standing))
    .toSorted((a, b) => b.fromMs - a.fromMs || 0);
  const tests = Map.groupBy(results, (one) =>
    JSON.stringify([testKey(one.resource, context), isUsable(one), one.display.about]),
  );
  const firstWithTies = (sorted: readonly ShownResult[]): ShownResult[] =>
    sorted.filter(({ fromMs }) => fromMs >= (sorted[max - 1]?.fromMs ?? -Infinity));
  return [...tests.values()]
    .flatMap((test) => [
      ...new Set([
        ...firstWithTies(test),
        ...firstWithTies(test.filter(({ resource }) => !isSelfReported(resource))),
        ...currentResults(test, context),
      ]),
    ])
    .map(({ resource }) => resource);
}
