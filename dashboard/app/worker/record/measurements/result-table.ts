/** The cumulative table of laboratory results: a row for each test, whose results are labelled with their days. */
import { toSeriesRecord } from '#client/sdk';
import {
  ANALYTES,
  labResultSeries,
  type LabResult,
  type LabResultSeries,
  type Phrase,
} from '#client/clinical';
import { localDay } from '../../../i18n/local-time.ts';
import { loadDisplayContext } from '../display-context.ts';
import { openDocumentReports } from '../document-reports.ts';
import { findAndOpenRecords, openVersions, recentMonths } from '../find-and-open.ts';
import { withUnavailable, type ChartWithGaps, type ProofView } from '../proof.ts';
import { valueView, type LabValueView } from './lab-results.ts';

/** The present month and the twelve before it. */
const YEAR_MONTHS = 13;

export interface ResultCell extends LabValueView {
  /** The reader's day, as far as the date has one; empty for an undated result. */
  day: string;
  hasTime: boolean;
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
      .map(cellOf)
      .toSorted((a, b) => b.timeMs - a.timeMs),
  }));
  return { rows, proof: withUnavailable(proof, chart) };
}

function cellOf(result: LabResult): ResultCell {
  const { written = '', range, rangeFrom, isConverted } = result;
  const cell = { ...valueView(result), day: localDay(written), hasTime: written.includes('T') };
  if (range === undefined || rangeFrom !== undefined || isConverted) return cell;
  // The range has no unit, so the value must not be shown in the reader's.
  return { ...cell, reading: undefined, range: [range[0] ?? -Infinity, range[1] ?? Infinity] };
}

/** Known tests come first, in the order of `ANALYTES`, which keeps a panel together. */
const inReportOrder = (a: LabResultSeries, b: LabResultSeries): number => rankOf(a) - rankOf(b);

function rankOf({ name }: LabResultSeries): number {
  const rank = ANALYTES.findIndex((analyte) => analyte.name === [name].flat()[0]);
  return rank < 0 ? ANALYTES.length : rank;
}
