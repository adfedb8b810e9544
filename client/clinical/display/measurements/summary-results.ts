/** Chooses the whole resources that a summary and `$lastn` show for a chart's results. */
import { categoryOf, isLabResult } from '../../category.ts';
import { ucumOf } from '../../codes/units.ts';
import { vitalSignOfPart } from '../../measurement/flags.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { isSelfReported } from '../../meaning/self-reported.ts';
import { testIdentity } from '../../meaning/test-identity.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { isEmptyPhrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { withoutRangeNotes } from '../line.ts';
import { otherSubject, unknownFocus } from '../other-subject.ts';
import { resultOf } from '../resources/observation.ts';
import type { ResourceDisplay } from '../types.ts';
import {
  currentResults,
  datedAheadPhrase,
  datedResult,
  latestFirst,
  listedAtMs,
  type FlaggedResult,
} from './newest-results.ts';
import { isTaken } from './series.ts';

const hasValue = (part: JsonObject): boolean => !isEmptyPhrase(resultOf(part, 'en'));

const isEmptyReport = (resource: Resource, { value, parts }: ResourceDisplay): boolean =>
  resource.resourceType === 'DiagnosticReport' &&
  resource['presentedForm'] === undefined &&
  isEmptyPhrase(value) &&
  parts.length === 0;

const isEmptyObservation = (resource: Resource): boolean =>
  resource.resourceType === 'Observation' &&
  resource['hasMember'] === undefined &&
  ![resource, ...objectsOf(resource['component'])].some(hasValue);

interface ShownResult extends FlaggedResult {
  readonly display: ResourceDisplay;
}

function shownResult(resource: Resource, context: RecordContext): ShownResult {
  const display = displayResource(resource, context);
  const hasFailedPart =
    isEmptyReport(resource, display) ||
    isEmptyObservation(resource) ||
    objectsOf(resource['component']).some((part) => 'dataAbsentReason' in part);
  const dated = datedResult(resource, display.time?.start ?? display.time?.end, context);
  const mark = datedAheadPhrase(dated, context);
  return {
    ...dated,
    ...(hasFailedPart && { hasFailedPart }),
    flags: display.flags,
    display: mark === '' ? display : { ...display, qualifiers: [...display.qualifiers, mark] },
  };
}

const isUsable = ({ display }: ShownResult): boolean =>
  display.standing === 'current' && display.isSafe && display.isBelieved;

const testKey = (resource: Resource, context: RecordContext): string =>
  resource.resourceType + testIdentity(resource, resource, context).key;

/**
 * Splits a laboratory's test that only its name identifies, such as a count of cells and their percentage. As in a chart,
 * words go with the newest number.
 */
function splitByUnit(test: ShownResult[], context: RecordContext): ShownResult[][] {
  const unitOf = ({ resource: { valueQuantity } }: ShownResult): string =>
    ucumOf(textOf(at(valueQuantity, 'code') ?? at(valueQuantity, 'unit')) ?? '');
  const lead = test.toSorted((a, b) => b.fromMs - a.fromMs || 0).find(unitOf);
  if (lead === undefined || !isLabResult(lead.resource)) return [test];
  const { analyte, loinc } = testIdentity(lead.resource, lead.resource, context);
  if ((analyte ?? loinc) !== undefined) return [test];
  return [...Map.groupBy(test, (one) => unitOf(one) || unitOf(lead)).values()];
}

/** The values in a resource: its own, its components' and those of the results that it contains. */
function valuesIn(owner: Resource): { resource: Resource; part: JsonObject }[] {
  const inside = objectsOf(owner['contained']) as Resource[];
  return [owner, ...inside]
    .filter(({ resourceType }) => resourceType === 'Observation')
    .flatMap((resource) => {
      // The components beside a value are its details, and so are a position or a cuff size.
      if (hasValue(resource)) return { resource, part: resource };
      const isVital = categoryOf(resource) === 'vital-signs';
      return objectsOf(resource['component'])
        .filter((part) => hasValue(part) && (!isVital || vitalSignOfPart(part) !== undefined))
        .map((part) => ({ resource, part }));
    });
}

/** The panels and reports that hold a test's current result. A later one of their name may have other tests. */
function currentPanels(results: readonly ShownResult[], context: RecordContext): Set<ShownResult> {
  const values = results.flatMap((owner) =>
    valuesIn(owner.resource).map((value) => ({
      ...value,
      owner,
      written: owner.written,
      fromMs: owner.fromMs,
      toMs: owner.toMs,
    })),
  );
  const isInside = ({ part, owner }: (typeof values)[number]): boolean => part !== owner.resource;
  if (!values.some(isInside)) return new Set();
  const tests = Map.groupBy(values, ({ part, resource, owner }) =>
    JSON.stringify([testIdentity(part, resource, context).key, owner.display.about]),
  );
  return new Set(
    [...tests.values()]
      .flatMap((test) => currentResults(test, context))
      .filter(isInside)
      .map(({ owner }) => owner),
  );
}

/**
 * The current results of each test, newest first. Results that are cancelled, void, implausible or about
 * somebody else are left out, and so is a vital sign that is dated in the future, as in `latestValues`.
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
    .filter(isUsable)
    .filter(
      ({ resource, fromMs }) => isTaken(fromMs, context.nowMs) || categoryOf(resource) !== 'vital-signs',
    );
  const tests = Map.groupBy(
    results,
    ({ resource }) =>
      testKey(resource, context) + (isApart(resource) ? JSON.stringify(resource['focus']) : ''),
  );
  const times = new Map(
    [...tests.values()]
      .flatMap((test) => splitByUnit(test, context))
      .map((test) => currentResults(test, context))
      .flatMap((current) => current.map((one) => [one, listedAtMs(one, current, context)] as const)),
  );
  for (const panel of currentPanels(results, context)) if (!times.has(panel)) times.set(panel, panel.fromMs);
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
    .toSorted(latestFirst(context));
  const tests = Map.groupBy(results, (one) =>
    JSON.stringify([
      testKey(one.resource, context),
      isUsable(one),
      isTaken(one.fromMs, context.nowMs),
      one.display.about,
    ]),
  );
  const panels = currentPanels(results.filter(isUsable), context);
  const firstWithTies = (sorted: readonly ShownResult[]): ShownResult[] =>
    sorted.filter(({ fromMs }) => fromMs >= (sorted[max - 1]?.fromMs ?? -Infinity));
  return [...tests.values()]
    .flatMap((test) => splitByUnit(test, context))
    .flatMap((test) => [
      ...new Set([
        ...firstWithTies(test),
        ...firstWithTies(test.filter(({ resource }) => !isSelfReported(resource))),
        ...currentResults(test, context),
        ...test.filter((one) => panels.has(one)),
      ]),
    ])
    .map(({ resource }) => resource);
}
