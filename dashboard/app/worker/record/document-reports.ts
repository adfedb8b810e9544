import { DAY_MS } from '#base';
import { buildDisplayContext, isReplaced, parseRecordResource, type OpenedRecord } from '#client/sdk';
import { codingsOf, isLabResult, LOINC, parentsOf, PERIOD_ALL, type JsonObject } from '#client/clinical';
import { findHits, openedRecordCache, openHits } from './find-and-open.ts';
import type { ChartWithGaps } from './proof.ts';

/** A LOINC code implies the specimen. For a name such as "Sodium", only the report or panel may give it. */
export const isUncodedResult = (resource: JsonObject): boolean =>
  resource['resourceType'] === 'Observation' &&
  isLabResult(resource) &&
  codingsOf(resource['code']).every(({ system }) => system !== LOINC);

/** Looks among the documents for the reports of uncoded results, since a report without a category is filed there. */
export async function openDocumentReports(
  chart: ChartWithGaps,
  records: readonly OpenedRecord[],
): Promise<void> {
  if (chart.share?.coverage.compartments.every(({ category }) => category !== 'document')) return;
  const uncoded = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    return resource && isUncodedResult(resource) && !isReplaced(record.hit)
      ? { resource, hit: record.hit }
      : [];
  });
  if (uncoded.length === 0) return;
  const context = buildDisplayContext([...openedRecordCache(chart).values()], undefined);
  const alone = uncoded.filter(({ resource }) => parentsOf(resource, context).length === 0);
  if (alone.length === 0) return;
  const firstMs = alone.reduce((first, { hit }) => Math.min(first, hit.timeMs), Infinity);
  const { hits } = await findHits(chart, {
    categories: ['document'],
    months: [...new Set([PERIOD_ALL, ...alone.map(({ hit }) => hit.compartment.period)])],
    keywords: ['type:DiagnosticReport'],
    isByPeople: true,
    // A report is stored with its results or after them, so the older log is not read.
    ...(chart.share === undefined && { sinceMs: firstMs - DAY_MS }),
  });
  await openHits(chart, hits);
}
