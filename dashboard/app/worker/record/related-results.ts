/** Opens the records that give a result its meaning, and the results of a report, for the display context. */
import { equalBytes, toHex } from '#crypto';
import {
  buildDisplayContext,
  correctionChains,
  parseRecordResource,
  type Hit,
  type OpenedRecord,
} from '#client/sdk';
import {
  objectsOf,
  parentsOf,
  PERIOD_ALL,
  textOf,
  type JsonObject,
  type RecordContext,
} from '#client/clinical';
import { chartOf } from './chart-access.ts';
import { isUncodedResult } from './document-reports.ts';
import { findHits, openedRecordCache, openHits, openVersions } from './find-and-open.ts';
import type { ChartWithGaps } from './proof.ts';

/** The number of records that one step opens around an entry. */
const STEP = 64;
const STEPS_MAX = 16;
const RECORDS_MAX = 2_048;

export async function openRelatedResults(
  chart: ChartWithGaps,
  records: readonly OpenedRecord[],
  scope: { withPanels?: boolean } = {},
): Promise<void> {
  await openMissingResults(chart, records, scope);
  await openCorrectedResults(chart, records);
}

/**
 * References are not indexed, so it opens the nearest records until nothing is missing.
 * @param withPanels also looks for a result's panel, which can be any Observation
 */
export async function openMissingResults(
  chart: ChartWithGaps,
  records: readonly OpenedRecord[],
  { withPanels = false } = {},
): Promise<void> {
  const results = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    const isResult = resource && ['Observation', 'DiagnosticReport'].includes(resource.resourceType);
    return isResult ? { resource, hit: record.hit } : [];
  });
  const untried = new Map<string, Hit[]>();
  let left = RECORDS_MAX;
  for (let step = 0; step < STEPS_MAX && results.length > 0; step += 1) {
    const context = buildDisplayContext([...openedRecordCache(chart).values()], undefined);
    const missing = results.map((one) => ({
      ...one,
      types: missingTypes(one.resource, context, withPanels),
    }));
    const needs = missing.flatMap(({ types, ...one }) =>
      [...new Set(types)].map((type) => ({ ...one, type })),
    );
    // A step grows with the number of missing records, so that a list of reports needs few round trips.
    const size = Math.min(left, Math.max(STEP, missing.flatMap(({ types }) => types).length));
    const wanted = new Set<Hit>();
    for (const [type, same] of Map.groupBy(needs, (need) => need.type)) {
      const hits =
        untried.get(type) ?? (await findHits(chart, { keywords: [`type:${type}`], isByPeople: true })).hits;
      const unopened = chartOf(chart).records.unopened(hits);
      for (const { hit, resource } of same) {
        if (wanted.size >= size) break;
        const seeksPanel = type === 'Observation' && !('result' in resource || 'hasMember' in resource);
        for (const one of nearest(unopened, hit, seeksPanel)) wanted.add(one);
      }
      untried.set(
        type,
        unopened.filter((hit) => !wanted.has(hit)),
      );
    }
    if (wanted.size === 0) return;
    left -= wanted.size;
    await openHits(chart, [...wanted]);
  }
}

/**
 * Opens the later versions of the results that these reports and panels list. The cache may have only the version that
 * was opened before a correction, which the report would then show. Results among `records` are the caller's concern.
 */
export async function openCorrectedResults(
  chart: ChartWithGaps,
  records: readonly OpenedRecord[],
): Promise<void> {
  const given = new Set<JsonObject>(records.flatMap((record) => parseRecordResource(record) ?? []));
  const reached = new Set([...given].filter((one) => 'result' in one || 'hasMember' in one));
  if (reached.size === 0) return;
  const cached = [...openedRecordCache(chart).values()];
  const context = buildDisplayContext(cached, undefined);
  for (const one of reached)
    for (const reference of objectsOf(one['result'] ?? one['hasMember']))
      for (const member of context.candidatesFor(reference, one)) reached.add(member);
  const listed = cached.filter((record) => {
    const resource = parseRecordResource(record);
    return resource !== undefined && reached.has(resource) && !given.has(resource);
  });
  if (listed.length === 0) return;
  const ids = new Set(listed.map(({ hit }) => toHex(hit.recordId)));
  const sinceMs = listed.reduce((first, { hit }) => Math.min(first, hit.timeMs), Infinity);
  const { hits } = await findHits(chart, { keywords: ['type:Observation'], sinceMs, isByPeople: true });
  const chains = correctionChains(hits).filter((chain) =>
    chain.some(({ recordId }) => ids.has(toHex(recordId))),
  );
  await openHits(chart, chartOf(chart).records.unopened(chains.flat()));
  await openVersions(chart, listed);
}

/** The type of each record that a result or report needs, and that the context lacks. */
function missingTypes(resource: JsonObject, context: RecordContext, withPanels: boolean): string[] {
  const types: string[] = [];
  const follow = (from: JsonObject, member: string, type: string): JsonObject[] =>
    objectsOf(from[member]).flatMap((reference) => {
      const targets = context.candidatesFor(reference, from);
      if (targets.length === 0 && textOf(reference['reference'])?.startsWith('#') === false) types.push(type);
      return targets;
    });
  const members = new Set([resource]);
  for (const one of members)
    for (const member of follow(one, 'result' in one ? 'result' : 'hasMember', 'Observation'))
      members.add(member);
  const parents = parentsOf(resource, context);
  for (const one of [...members, ...parents]) follow(one, 'specimen', 'Specimen');
  const needsParent = parents.length === 0 && isUncodedResult(resource);
  if (needsParent) types.push('DiagnosticReport');
  if (needsParent && withPanels) types.push('Observation');
  return types;
}

/**
 * One step of the hits that share the entry's month or block, or have no date; after those, the ones that were written
 * beside it. Most results have no panel, so that search is narrower.
 */
function nearest(hits: readonly Hit[], entry: Hit, seeksPanel: boolean): Hit[] {
  const months = [entry.compartment.period, PERIOD_ALL];
  const by = (member: 'height' | 'sequence', a: Hit, b: Hit): number =>
    Math.abs(a[member] - entry[member]) - Math.abs(b[member] - entry[member]);
  const inMonth = hits
    .filter(({ compartment, height }) => months.includes(compartment.period) || height === entry.height)
    .filter(({ compartment }) => !seeksPanel || compartment.category !== 'vital-signs');
  const isBeside = ({ writer, sequence }: Hit): boolean =>
    equalBytes(writer, entry.writer) && Math.abs(sequence - entry.sequence) <= STEP / 2;
  return (inMonth.length > 0 || seeksPanel ? inMonth : hits.filter(isBeside))
    .toSorted((a, b) => by('height', a, b) || by('sequence', a, b))
    .slice(0, STEP);
}
