/** Gives a result that came without a range the same mark in a list, and on its page, as in the table of results. */
import { toHex } from '#crypto';
import { parseRecordResource, toSeriesRecord, type OpenedRecord } from '#client/sdk';
import { isLabResult, labResultSeries, type RecordContext } from '#client/clinical';
import type { ChartAccess } from '../chart-access.ts';
import { allowingGaps, findHits, openedRecordCache, openHits } from '../find-and-open.ts';
import type { ResourceDisplayView } from '../resource-view.ts';

/** The number of a test's newest records that are opened to find its range. */
const LENDERS_MAX = 8;

function lacksRange(record: OpenedRecord): boolean {
  const result = parseRecordResource(record) ?? {};
  return isLabResult(result) && 'valueQuantity' in result && !('referenceRange' in result);
}

/** Opens the results that may lend these records a range. A chart's lists need none: its overview has opened them. */
export async function openLenders(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
  context: RecordContext,
): Promise<void> {
  const unranged = records.filter(lacksRange);
  const categories = [...new Set(unranged.map(({ hit }) => hit.compartment.category))];
  const tests = labResultSeries(unranged.map(toSeriesRecord), context);
  const found = await Promise.all(
    tests.map(({ keywords }) => findHits(chart, { categories, anyOf: keywords, isByPeople: true })),
  );
  const newest = found.flatMap(({ hits }) =>
    hits.toSorted((a, b) => b.compartment.period.localeCompare(a.compartment.period)).slice(0, LENDERS_MAX),
  );
  await openHits(allowingGaps(chart), [...new Set(newest)]);
}

/** Returns a function that adds to the view of one of `records` the flag that a borrowed range gives it. */
export function borrowedFlags(chart: ChartAccess, records: readonly OpenedRecord[], context: RecordContext) {
  const ids = new Set(records.filter(lacksRange).map(({ hit }) => toHex(hit.recordId)));
  const opened = ids.size === 0 ? [] : [...openedRecordCache(chart).values()].map(toSeriesRecord);
  const results = labResultSeries(
    opened.filter(({ resource }) => isLabResult(resource)),
    context,
  ).flatMap((series) =>
    series.results.filter(({ recordId, borrowedRemark }) => borrowedRemark && ids.has(recordId)),
  );
  const byId = new Map(results.map((result) => [result.recordId, result]));
  return (id: string, read: ResourceDisplayView): ResourceDisplayView => {
    const { flags, borrowedRemark } = byId.get(id) ?? {};
    return flags && borrowedRemark && read.struck === null && read.parts.length === 0
      ? { ...read, flags, borrowedRemark }
      : read;
  };
}
