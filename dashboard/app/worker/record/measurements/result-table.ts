/** The cumulative table of laboratory results: a row for each test in one unit, whose results are labelled with their days. */
import { toHex } from '#crypto';
import { toSeriesRecord } from '#client/sdk';
import {
  ANALYTES,
  listedResultSeries,
  roundConverted,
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
import { comparableView, type LabValueView } from './lab-results.ts';

/** The present month and the twelve before it. */
const YEAR_MONTHS = 13;

export interface ResultCell extends LabValueView {
  /** The reader's day, as far as the date has one; empty for an undated result. */
  day: string;
  /** The result's own range, in the unit of its row. An open side is infinite. */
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
  const rows = series.toSorted(inReportOrder).map(({ test, name, unit, results }) => ({
    test: `${test} ${unit}`,
    name,
    results: inOneUnit(
      results
        .filter(({ recordId }) => shown.has(recordId))
        .map((result) => cellOf(result, unit))
        .toSorted(newestFirst),
    ),
  }));
  // A panel that lends a range to one test also holds others.
  return { rows: rows.filter(({ results }) => results.length > 0), proof: withUnavailable(proof, chart) };
}

function cellOf(result: LabResult, unit: string): ResultCell {
  const { written = '', range, borrowedRemark, isConverted } = result;
  const cell = { ...comparableView(result, unit), day: localDay(written) };
  if (range === undefined || borrowedRemark !== undefined) return cell;
  const [low = -Infinity, high = Infinity] = range;
  if (!isConverted) return { ...cell, range: [low, high] };
  // The written range is in the other unit.
  return cell.writtenRange ? cell : { ...cell, range: [roundConverted(low), roundConverted(high)] };
}

/** Known tests come first, in the order of `ANALYTES`, which keeps a panel together. */
const inReportOrder = (a: LabResultSeries, b: LabResultSeries): number => rankOf(a) - rankOf(b);

function rankOf({ name }: LabResultSeries): number {
  const rank = ANALYTES.findIndex((analyte) => analyte.name === [name].flat()[0]);
  return rank < 0 ? ANALYTES.length : rank;
}

/** A row is shown in the reader's own unit only if all of its values can be. A range has no unit, and cannot. */
const inOneUnit = (cells: ResultCell[]): ResultCell[] =>
  cells.every(({ reading, range }) => reading && !range)
    ? cells
    : cells.map((cell) => ({ ...cell, reading: undefined }));
