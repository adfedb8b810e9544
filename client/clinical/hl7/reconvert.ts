/**
 * Finds the two fields that earlier releases converted wrongly, by converting the stored originals again. They lost a
 * specimen such as `U^Urine`, and linked susceptibilities to a colony count, or to an organism that was only a guess.
 */
import { isFromMessage, isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { parseTimeZone } from '../datatypes/time-zone.ts';
import { reportsGrowth } from '../laboratory/microbiology.ts';
import { createRecordContext } from '../meaning/record-context.ts';
import { identifyTest } from '../meaning/test-identity.ts';
import { at, textOf, type JsonObject, type Resource } from '../resource.ts';
import { applyMessage } from './apply-message.ts';
import { ChartDraft, Hl7Conflict, isEqual, keyOf } from './chart-draft.ts';
import { Hl7Error } from './hl7-error.ts';
import { parseMessage } from './message.ts';
import { isWithdrawn } from './revision.ts';
import { isUtf8, peekHeader } from './segments.ts';

/**
 * Returns the members to change in each misconverted result. A result whose value has changed since is left alone.
 * @param resources a chart's originals, and the current versions of its results
 */
export function findMisconverted(resources: readonly Resource[]): Map<Resource, JsonObject> {
  const results = resources.filter((one) => one.resourceType === 'Observation' && isFromMessage(one));
  const stored = new Map(results.map((one) => [keyOf(one), one]));
  const converted = convertAgain(resources.filter(isOriginal));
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
