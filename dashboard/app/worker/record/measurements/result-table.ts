/** The cumulative table of laboratory results: a row for each test, whose results are labelled with their days. */
import { toSeriesRecord } from '#client/sdk';
import { ANALYTES, labResultSeries, type LabResultSeries, type Phrase } from '#client/clinical';
import { localDay } from '../../../i18n/local-time.ts';
import { loadDisplayContext } from '../display-context.ts';
import { openDocumentReports } from '../document-reports.ts';
import { findAndOpenRecords, openVersions, recentMonths } from '../find-and-open.ts';
import { withUnavailable, type ChartWithGaps, type ProofView } from '../proof.ts';
import { valueView, type LabValueView } from './lab-results.ts';

/** The present month and the twelve before it. */
const YEAR_MONTHS = 13;

export interface ResultRow {
  test: string;
  name: Phrase;
  /** Newest first. `day` is the reader's, as far as the date has one, and is empty for an undated result. */
  results: (LabValueView & { day: string; hasTime: boolean })[];
}

export async function getResultTable(
  chart: ChartWithGaps,
  { isWhole }: { isWhole: boolean },
): Promise<{ rows: ResultRow[]; proof: ProofView }> {
  const { records, proof } = await findAndOpenRecords(chart, {
    categories: ['laboratory'],
    ...(!isWhole && { months: recentMonths(YEAR_MONTHS, Date.now()) }),
  });
  await Promise.all([openVersions(chart, records), openDocumentReports(chart, records)]);
  const series = labResultSeries(records.map(toSeriesRecord), await loadDisplayContext(chart, records));
  const rows = [...Map.groupBy(series.toSorted(inReportOrder), ({ test }) => test)].map(([test, units]) => ({
    test,
    name: units[0]?.name ?? '',
    results: units
      .flatMap(({ results }) => results)
      .map((result) => ({
        ...valueView(result),
        day: localDay(result.written ?? ''),
        hasTime: result.written?.includes('T') === true,
      }))
      .toSorted((a, b) => b.timeMs - a.timeMs),
  }));
  return { rows, proof: withUnavailable(proof, chart) };
}

/** Known tests come first, in the order of `ANALYTES`, which keeps a panel together. */
const inReportOrder = (a: LabResultSeries, b: LabResultSeries): number => rankOf(a) - rankOf(b);

function rankOf({ name }: LabResultSeries): number {
  const rank = ANALYTES.findIndex((analyte) => analyte.name === [name].flat()[0]);
  return rank < 0 ? ANALYTES.length : rank;
}
