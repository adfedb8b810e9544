/** The records that the latest values need beside those of `readLatest`. */
import { isSelfReported, listedResultSeries, type LabResultSeries } from '#client/clinical';
import { toSeriesRecord, type LatestRecords, type OpenedRecord } from '#client/sdk';
import type { ChartAccess } from '../chart-access.ts';
import { loadDisplayContext } from '../display-context.ts';
import { openDocumentReports } from '../document-reports.ts';
import { openHits, openVersions } from '../find-and-open.ts';
import { lacksRange, withLenders } from './borrowed-flags.ts';

/** Adds the measurements under other categories, and the results that lend the latest ones a range. */
export async function withFurtherResults(
  chart: ChartAccess,
  { records, unopened, inOtherCategories = [], isListed = false }: LatestRecords,
): Promise<OpenedRecord[]> {
  const elsewhere = await openHits(chart, inOtherCategories);
  const all = [...records, ...elsewhere];
  await Promise.all([openVersions(chart, elsewhere), openDocumentReports(chart, all)]);
  if (!isListed && unopened.length === 0) return all;
  const tests = listedResultSeries(all.map(toSeriesRecord), await loadDisplayContext(chart, all));
  const borrowing = tests.filter((test) => test.current.some(lacksRange) && !hasLender(test));
  return await withLenders(chart, all, borrowing);
}

/** A test's two newest results are always open. */
const hasLender = ({ results }: LabResultSeries): boolean =>
  results
    .slice(-2)
    .some(({ range, borrowedRemark, resource }) => range && !borrowedRemark && !isSelfReported(resource));
