/** The cumulative table of laboratory results: a row for each test, whose results are labelled with their days. */
import { toHex } from '#crypto';
import { toSeriesRecord } from '#client/sdk';
import {
  ANALYTES,
  listedResultSeries,
  type LabResult,
  type LabResultSeries,
  type Phrase,
} from '#client/clinical';
import { localDay, newestFirst } from '../../../i18n/local-time.ts';
import { loadDisplayContext } from '../display-context.ts';
import { openDocumentReports } from '../document-reports.ts';
import { findAndOpenRecords, openHits, openVersions, recentMonths } from '../find-and-open.ts';
import { withUnavailable, type ChartWithGaps, type ProofView } from '../proof.ts';
import { lacksRange, withLenders } from './borrowed-flags.ts';
import { findOutsideLaboratory } from './filed-elsewhere.ts';
import { valueView, type LabValueView } from './lab-results.ts';

/** The present month and the twelve before it. */
const YEAR_MONTHS = 13;

export interface ResultCell extends LabValueView {
  /** The reader's day, as far as the date has one; empty for an undated result. */
  day: string;
  /** The result's own range, in its own unit. An open side is infinite. */
  range?: [number, number];
}

export interface ResultRow {
  test: string;
  name: Phrase;
  /** Newest first. */
  results: ResultCell[];
}

export async function getResultTable(
  chart: ChartWithGaps,
  { isWhole }: { isWhole: boolean },
): Promise<{ rows: ResultRow[]; proof: ProofView }> {
  const period = isWhole ? {} : { months: recentMonths(YEAR_MONTHS, Date.now()) };
  const [{ records: filed, proof }, outside] = await Promise.all([
    findAndOpenRecords(chart, { categories: ['laboratory'], ...period }),
    findOutsideLaboratory(chart, period),
  ]);
  // A common test that its sender filed elsewhere is also filed under `laboratory`.
  const filedIds = new Set(filed.map(({ hit }) => toHex(hit.recordId)));
  const further = outside.filter(({ recordId }) => !filedIds.has(toHex(recordId)));
  const records = [...filed, ...(await openHits(chart, further))];
  await Promise.all([openVersions(chart, records), openDocumentReports(chart, records)]);
  const seriesIn = async (some: typeof records): Promise<LabResultSeries[]> =>
    listedResultSeries(some.map(toSeriesRecord), await loadDisplayContext(chart, some));
  const own = await seriesIn(records);
  const borrowing = isWhole ? [] : own.filter(({ results }) => results.some(lacksRange));
  const series = borrowing.length === 0 ? own : await seriesIn(await withLenders(chart, records, borrowing));
  const shown = new Set(records.map(({ hit }) => toHex(hit.recordId)));
  const rows = [...Map.groupBy(series.toSorted(inReportOrder), ({ test }) => test)].map(([test, units]) => ({
    test,
    name: units[0]?.name ?? '',
    results: units
      .flatMap(({ results }) => results)
      .filter(({ recordId }) => shown.has(recordId))
      .map(cellOf)
      .toSorted(newestFirst),
  }));
  // A panel that lends a range to one test also holds others.
  return { rows: rows.filter(({ results }) => results.length > 0), proof: withUnavailable(proof, chart) };
}

function cellOf(result: LabResult): ResultCell {
  const { written = '', range, borrowedRemark, isConverted } = result;
  const cell = { ...valueView(result), day: localDay(written) };
  if (range === undefined || borrowedRemark !== undefined || isConverted) return cell;
  // The range has no unit, so the value must not be shown in the reader's.
  return { ...cell, reading: undefined, range: [range[0] ?? -Infinity, range[1] ?? Infinity] };
}

/** Known tests come first, in the order of `ANALYTES`, which keeps a panel together. */
const inReportOrder = (a: LabResultSeries, b: LabResultSeries): number => rankOf(a) - rankOf(b);

function rankOf({ name }: LabResultSeries): number {
  const rank = ANALYTES.findIndex((analyte) => analyte.name === [name].flat()[0]);
  return rank < 0 ? ANALYTES.length : rank;
}
