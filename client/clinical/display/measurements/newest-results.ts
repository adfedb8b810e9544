/**
 * Chooses the current results of one test: the newest, plus any result that is not known to be older.
 */
import { isCalendarDate } from '#base';
import { isFromMessage } from '../../codes/hl7-names.ts';
import { isSusceptibility, reportsGrowth } from '../../laboratory/microbiology.ts';
import type { ResultFlag } from '../../codes/result-flag.ts';
import { at, type JsonObject, type Resource } from '../../resource.ts';
import { endOn, startOn, type Clock } from '../../datatypes/clock.ts';
import { isBlankObservation } from '../resources/rule.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { hasDoubtedOwner, isTaken } from './series.ts';
import { parentsOf } from '../../meaning/result-parents.ts';
import { isolateOf } from '../../meaning/test-identity.ts';
import { hasRejectedSpecimen } from '../../meaning/specimen.ts';
import { isSelfReported } from '../../meaning/self-reported.ts';
import { keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { OTHER_ANSWERS_MS, wordsOfAnswer } from './worded-answers.ts';

/** When a result was taken. A date without a time covers its whole day, and no date covers all time. */
export interface DatedResult {
  readonly resource: Resource;
  /** The Observation, component or report that has the value, if the others have rows of their own. @internal */
  readonly part?: JsonObject;
  /** The date as it was written; undefined if there is none. */
  readonly written: string | undefined;
  readonly fromMs: number;
  readonly toMs: number;
  /** Set if it has no value, or a component that could not be measured. */
  readonly hasFailedPart?: true;
}

export function datedResult(
  resource: Resource,
  written: string | null | undefined,
  clock: Clock,
): DatedResult {
  return {
    resource,
    written: written ?? undefined,
    fromMs: startOn(written, clock) ?? -Infinity,
    toMs: endOn(written, clock) ?? Infinity,
  };
}

/** Sorts results newest first. One that is dated in the future comes last, so that it never leads its test. */
export const latestFirst =
  ({ nowMs }: RecordContext) =>
  (a: DatedResult, b: DatedResult): number =>
    Number(isTaken(b.fromMs, nowMs)) - Number(isTaken(a.fromMs, nowMs)) || b.fromMs - a.fromMs || 0;

/** The mark of a result that is dated in the future, or ''. */
export const datedAheadPhrase = ({ fromMs }: DatedResult, { nowMs }: RecordContext): Phrase =>
  isTaken(fromMs, nowMs) ? '' : keyedPhrase('dated-ahead');

/** Whether a result is final and usable, so that it replaces the earlier ones. */
export const isSettledResult = (
  { resource, fromMs, hasFailedPart }: DatedResult,
  context: RecordContext,
): boolean =>
  isTaken(fromMs, context.nowMs) &&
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
 * result replaces no laboratory's, and one that is dated in the future follows those that were taken. A result in
 * words replaces no other answer from the three days before it.
 */
export function currentResults<T extends DatedResult>(results: readonly T[], context: RecordContext): T[] {
  const sorted = results.toSorted((a, b) => b.fromMs - a.fromMs || 0);
  const isolates = Map.groupBy(sorted, ({ resource }) => isolateKey(resource, context));
  const current = new Set([...isolates.values()].flatMap((same) => unreplaced(same, context)));
  return sorted.filter((one) => current.has(one)).toSorted(latestFirst(context));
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

export type FlaggedResult = DatedResult & { readonly flags: readonly ResultFlag[] };

/** The time by which a current result is listed. A finding comes before the unremarkable answers that followed it. */
export function listedAtMs(
  result: FlaggedResult,
  current: readonly FlaggedResult[],
  context: RecordContext,
): number {
  if (!isTaken(result.fromMs, context.nowMs)) return -Infinity;
  const isFinding = ({ flags, resource }: FlaggedResult): boolean =>
    flags.length > 0 || reportsGrowth(resource);
  const [newest = result] = current;
  const isFollowed = result.fromMs < newest.fromMs && result.toMs >= newest.fromMs - OTHER_ANSWERS_MS;
  const isBuried =
    isFollowed && isFinding(result) && !isFinding(newest) && wordsOfAnswer(newest, context) !== '';
  return isBuried ? newest.fromMs + 1 : result.fromMs;
}

/** Whether a result's time lies, in its own zone, on the day of a result without a time. Their order is then unknown. */
const isWrittenWithin = (one: DatedResult, { written }: DatedResult): boolean =>
  isCalendarDate(written) && one.written?.startsWith(written) === true;

function unreplaced<T extends DatedResult>(sorted: readonly T[], context: RecordContext): T[] {
  const taken = sorted.filter(({ fromMs }) => isTaken(fromMs, context.nowMs));
  const reported = taken.find(({ resource }) => !isSelfReported(resource));
  const settled = sorted.find((one) => isSettledResult(one, context));
  const newest = [...new Set([sorted[0], taken[0], reported, settled])].flatMap((one) =>
    one ? withOtherAnswers(one, sorted, context) : [],
  );
  const isBeside = (one: T, other: T): boolean => {
    if (one.toMs >= other.fromMs && one.fromMs <= other.toMs) return true;
    if (isWrittenWithin(one, other) || isWrittenWithin(other, one)) return true;
    // A report for a whole stay may list a numeric value for every day, and later values do supersede earlier
    // ones.
    const report =
      one.resource['valueQuantity'] === undefined ? parentsOf(one.resource, context).at(-1) : undefined;
    return report !== undefined && report === parentsOf(other.resource, context).at(-1);
  };
  return sorted.filter((one) => newest.some((other) => isBeside(one, other)));
}
