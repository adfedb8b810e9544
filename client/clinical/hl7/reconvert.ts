/**
 * Finds what earlier releases converted wrongly, by converting the stored originals again. They lost a specimen such as
 * `U^Urine`, linked susceptibilities to a colony count or a guessed organism, removed the findings that a later message
 * merely left out, and missed corrections in ADT and MDM messages.
 */
import { HL7_REPLACED_URL, isFromMessage, isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { parseTimeZone } from '../datatypes/time-zone.ts';
import { reportsGrowth } from '../laboratory/microbiology.ts';
import { createRecordContext } from '../meaning/record-context.ts';
import { identifyTest } from '../meaning/test-identity.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { applyMessage } from './apply-message.ts';
import { ChartDraft, Hl7Conflict, isEqual, keyOf } from './chart-draft.ts';
import { compact } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { parseMessage } from './message.ts';
import { isWithdrawn } from './revision.ts';
import { isUtf8, peekHeader } from './segments.ts';

/** Today's reading of a chart's HL7 results, where it differs from the stored one. */
export interface Reconversion {
  /** The members to change in each misconverted result. A result whose value has changed since is left alone. */
  readonly changes: ReadonlyMap<Resource, JsonObject>;
  /** The next version of each result that was wrongly removed or missed a correction, and of a report that lost a file. */
  readonly restored: ReadonlyMap<Resource, Resource>;
}

/**
 * @param resources a chart's originals, and the current versions of its results and reports
 * @param earlier their other versions, oldest first
 */
export function reconvert(resources: readonly Resource[], earlier: readonly Resource[]): Reconversion {
  const originals = resources.filter(isOriginal);
  const converted = convertAgain(originals);
  const stored = byKey(resources);
  const history = Map.groupBy(earlier, keyOf);
  const reports = resources.filter(({ resourceType }) => resourceType === 'DiagnosticReport');
  return {
    changes: findMisconverted(stored, converted),
    restored: new Map([
      ...reports.flatMap((report) => findRemoved(report, stored, converted, history)),
      ...findUncorrected(originals, stored, converted, history),
    ]),
  };
}

type ByKey = ReadonlyMap<string, Resource>;

const byKey = (resources: readonly Resource[]): ByKey => new Map(resources.map((one) => [keyOf(one), one]));

/** Restores nothing unless the originals explain the rest of the report, because a missing one may have corrected it. */
function findRemoved(
  report: Resource,
  stored: ByKey,
  converted: ByKey,
  history: ReadonlyMap<string, readonly Resource[]>,
): [Resource, Resource][] {
  if (isWithdrawn(report['status'])) return [];
  const findings: [Resource, Resource][] = [];
  for (const key of objectsOf(report['result']).map(({ reference }) => String(reference))) {
    const result = stored.get(key);
    const today = converted.get(key);
    if (result === undefined || today === undefined) return [];
    if (saysTheSame(result, today)) continue;
    const earlier = history.get(key) ?? [];
    if (!wasLeftOut(result, earlier)) return [];
    const wasEdited = !saysTheSame(earlier.findLast((one) => !isMarkedReplaced(one)) ?? today, today);
    if (!wasEdited) findings.push([result, compact({ ...today, meta: nextMeta(result) })]);
  }
  const files = objectsOf(converted.get(keyOf(report))?.['presentedForm']).filter(({ id }) =>
    findings.some(([removed]) => textOf(id)?.startsWith(String(removed['id']))),
  );
  const presentedForm = [...files, ...objectsOf(report['presentedForm'])];
  return files.length === 0 ? findings : [[report, { ...report, presentedForm }], ...findings];
}

/** Finds the results that are still as they were before an ADT or MDM message corrected them. */
function findUncorrected(
  originals: readonly Resource[],
  stored: ByKey,
  converted: ByKey,
  history: ReadonlyMap<string, readonly Resource[]>,
): [Resource, Resource][] {
  const others = originals.filter(({ description }) => !/^(?:ADT|MDM) /.test(String(description)));
  if (others.length === originals.length) return [];
  return [...convertAgain(others)].flatMap(([key, first]): [Resource, Resource][] => {
    const result = stored.get(key);
    const today = converted.get(key);
    if (first.resourceType !== 'Observation' || !result || !today || !saysTheSame(result, first)) return [];
    const wasApplied = [result, ...(history.get(key) ?? [])].some((one) => saysTheSame(one, today));
    return wasApplied ? [] : [[result, compact({ ...today, meta: nextMeta(result) })]];
  });
}

const isMarkedReplaced = ({ extension }: Resource): boolean => at(extension, 'url') === HL7_REPLACED_URL;

/** Whether a later message removed a result. An import also withdraws the stored record, under the same version number. */
function wasLeftOut(result: Resource, earlier: readonly Resource[]): boolean {
  const version = at(result, 'meta', 'versionId');
  const isSameVersion = (one: Resource): boolean =>
    version !== undefined && at(one, 'meta', 'versionId') === version;
  return isWithdrawn(result['status']) && [result, ...earlier.filter(isSameVersion)].some(isMarkedReplaced);
}

/** An import numbers its versions, and readers take the highest for the current one. */
function nextMeta({ meta }: Resource): JsonObject | undefined {
  const [own] = objectsOf(meta);
  const version = Number(own?.['versionId']);
  return Number.isSafeInteger(version) ? { ...own, versionId: String(version + 1) } : own;
}

const saysTheSame = (a: Resource, b: Resource): boolean =>
  isWithdrawn(a['status']) ? isWithdrawn(b['status']) : !isWithdrawn(b['status']) && hasSameValue(a, b);

function findMisconverted(stored: ByKey, converted: ByKey): Map<Resource, JsonObject> {
  const results = [...stored.values()].filter(
    (one) => one.resourceType === 'Observation' && isFromMessage(one),
  );
  const linked = (result: Resource): Resource | undefined =>
    stored.get(String(at(result, 'derivedFrom', 'reference')));
  return new Map(
    results.flatMap((result): [Resource, JsonObject][] => {
      const today = converted.get(keyOf(result));
      if (today === undefined || isWithdrawn(result['status']) || !hasSameValue(result, today)) return [];
      const [count, organism] = [linked(result), linked(today)];
      const wasGuessed = count !== undefined && organism === undefined && converted.has(keyOf(count));
      const changes = {
        ...(wasGuessed && { derivedFrom: today['derivedFrom'] }),
        ...(isOtherSpecimen(today) && !isOtherSpecimen(result) && { specimen: today['specimen'] }),
        ...(count !== undefined &&
          organism !== undefined &&
          !reportsGrowth(count) &&
          reportsGrowth(organism) &&
          !isWithdrawn(organism['status']) && { derivedFrom: today['derivedFrom'] }),
      };
      return Object.keys(changes).length === 0 ? [] : [[result, changes]];
    }),
  );
}

/** Converts these messages again, as if the chart were empty. Ids derive from the messages, so they are the stored ones. */
function convertAgain(originals: readonly Resource[]): Map<string, Resource> {
  const chart = new Map<string, Resource>();
  const dateOf = ({ date }: Resource): number => Date.parse(textOf(date) ?? '') || 0;
  for (const original of originals.toSorted((a, b) => dateOf(a) - dateOf(b))) {
    const bytes = originalBytes(original);
    // The writer's settings are not stored, but the time of collection shows its zone.
    const collected = textOf(at(original, 'context', 'period', 'start')) ?? '';
    const settings = {
      zone: parseTimeZone(/T.*([+-]\d\d:\d\d)$/.exec(collected)?.[1] ?? 'Z'),
      processingId: peekHeader(bytes)?.at(11),
      charset: isUtf8(bytes) ? 'utf-8' : undefined,
    };
    const draft = new ChartDraft(String(at(original, 'subject', 'reference')), chart);
    try {
      for (const message of parseMessage(bytes, settings)) applyMessage(draft, message, true);
    } catch (error) {
      if (error instanceof Hl7Error || error instanceof Hl7Conflict) continue;
      throw error;
    }
    for (const [key, resource] of draft.changes) chart.set(key, resource);
  }
  return chart;
}

/** A stored decimal such as 4.0 is read as a text, and a converted one is raw JSON. */
const answerOf = ({ valueQuantity, valueString, valueCodeableConcept }: Resource): unknown[] => [
  Number(at(valueQuantity, 'value', 'rawJSON') ?? at(valueQuantity, 'value') ?? 0),
  textOf(valueString)?.replaceAll(/\s/g, ''),
  at(valueCodeableConcept, 'coding', 'code'),
];

const hasSameValue = (a: Resource, b: Resource): boolean => isEqual(answerOf(a), answerOf(b));

const isOtherSpecimen = (result: Resource): boolean =>
  identifyTest(result, result, createRecordContext([], { nowMs: 0 })).specimen === 'other';
