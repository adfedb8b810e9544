import { DAY_MS, isCalendarDate, type CalendarDate } from '#base';
import {
  DIASTOLIC,
  signScale,
  SYSTOLIC,
  type LabResultSeries,
  type Phrase,
  type ResultFlag,
  type Series,
  type SeriesReading,
  type SeriesSummary,
  analyteByCode,
  convertLabValue,
  type PatientLimits,
  unitText,
  urgentMeasureOf,
  type UrgentRange,
} from '#client/clinical';
import { loadKeyInformation, type BannerView } from '../key-information.ts';
import type { ProofView } from '../proof.ts';
import { withSummaries } from './plot-summaries.ts';
import { loadVitalSeries, vitalRank } from './vitals.ts';
import type { ChartAccess } from '../chart-access.ts';

/** The data of one plot: a vital sign, both blood pressures, or a laboratory test. */
export interface SeriesView {
  /** The LOINC code; the panel's for a blood pressure. */
  code: string;
  /** The laboratory's name for the test; null for a vital sign, which has our own name. */
  name: Phrase | null;
  unit: string;
  /** The requested period, up to now. */
  spanMs: [number, number];
  timesMs: Float64Array;
  /** See `PlotSeries.dates`. */
  dates: (CalendarDate | undefined)[];
  lines: {
    code: string;
    /** The normal range, or null if there is none. An open side is infinite. */
    usual: [number, number] | null;
    /** The patient's own alert limits, if she has any for this measure. `unit` is set if they cannot be converted to the plot's. */
    limits?: UrgentRange & { unit?: string };
    /** One value per timestamp; NaN where this component was not measured. */
    values: Float64Array;
    /** 1 for values that were entered by hand; null for laboratory results. */
    isEntered: Uint8Array | null;
    /** -1 or 1 where the true value lies below or above the plotted one. */
    bounds: Int8Array;
    /** 1 where a value is out of range, 2 where it is urgent. */
    levels: Uint8Array;
    /** The hex ids of the values' records, and for each value its index among them. */
    records: { ids: string[]; indexes: Uint32Array };
  }[];
  /** One for each line, on a vital sign's own page. */
  summaries?: (SeriesSummary | undefined)[];
  /** The number of readings that the gateway flagged as doubtful. */
  doubted: number;
  /** Whether it has a value that was copied by a merge that was undone. */
  hasOtherPatient: boolean;
}

export interface SeriesPage {
  banner: BannerView;
  found: SeriesView[];
  proof: ProofView;
  isComplete: boolean;
}

const PRESSURE = '85354-9';
const PRESSURES: readonly string[] = [SYSTOLIC.code, DIASTOLIC.code];

/**
 * `code` is a vital sign's code (either pressure selects both), or `all`. `days` is how far back to look, or
 * 0 for all time.
 */
export async function loadSeriesPlots(
  chart: ChartAccess,
  { code, days }: { code: string; days: number },
): Promise<SeriesPage> {
  // Under a share of past months, the period ends with the last of them.
  const last = new Date(chart.share?.newestMs ?? Date.now());
  const toMs = Math.min(Date.now(), Date.UTC(last.getUTCFullYear(), last.getUTCMonth() + 1) - 1);
  const span = days > 0 ? { fromMs: toMs - days * DAY_MS, toMs } : { toMs };
  const [{ banner }, { series, limits, proof, isComplete }] = await Promise.all([
    loadKeyInformation(chart),
    loadVitalSeries(chart, span),
  ]);
  const wanted = PRESSURES.includes(code) ? PRESSURE : code;
  const found = measurementPlots(series, span, limits).filter(
    (plot) => wanted === 'all' || plot.code === wanted,
  );
  return { banner, found: found.map((plot) => withSummaries(plot, series)), proof, isComplete };
}

/** Plots of everything that was measured, both pressures in one. Without `fromMs` each begins with its first value. */
export function measurementPlots(
  all: readonly Series[],
  span: { fromMs?: number; toMs: number },
  own: PatientLimits = {},
): SeriesView[] {
  const { fromMs = -Infinity } = span;
  const shown = all
    .map((one) => ({ ...one, readings: one.readings.filter(({ timeMs }) => timeMs >= fromMs) }))
    .filter(({ readings }) => readings.length > 0)
    .toSorted((a, b) => vitalRank(a.sign.code) - vitalRank(b.sign.code));
  const pressures = PRESSURES.flatMap((code) => shown.filter(({ sign }) => sign.code === code));
  const others = shown.filter((one) => !pressures.includes(one)).map((one) => [one]);
  return [...(pressures.length === 0 ? [] : [pressures]), ...others].map((group) => plotOf(group, span, own));
}

function plotOf(
  group: readonly Series[],
  { fromMs, toMs }: { fromMs?: number; toMs: number },
  own: PatientLimits,
): SeriesView {
  const rows = rowsOf(group.map(({ readings }) => readings));
  const [first] = group;
  const one = rows.map((row) => row.find((reading) => reading !== undefined));
  const timesMs = Float64Array.from(one, (reading) => reading?.timeMs ?? 0);
  const largest = one.reduce((max, reading) => Math.max(max, reading?.value ?? 0), 0);
  const { unit, factor } = signScale(first?.sign.ucum ?? '', largest);
  return {
    code: PRESSURES.includes(first?.sign.code ?? '') ? PRESSURE : (first?.sign.code ?? ''),
    name: null,
    unit,
    spanMs: [fromMs ?? timesMs[0] ?? toMs, toMs],
    timesMs,
    dates: datesOf(one),
    lines: group.map(({ sign, usual }, i) => ({
      code: sign.code,
      usual: usual === undefined ? null : [usual[0] * factor, usual[1] * factor],
      ...ownLimits(own, sign.code, unit),
      values: Float64Array.from(rows, (row) => (row[i]?.value ?? Number.NaN) * factor),
      bounds: Int8Array.from(rows, (row) => sideOf(row[i]?.bound)),
      levels: Uint8Array.from(rows, (row) =>
        levelOf(row[i]?.flags.includes('implausible') === false ? row[i].outside : []),
      ),
      isEntered: Uint8Array.from(rows, (row) => (row[i]?.origin === 'entered' ? 1 : 0)),
      records: indexed(rows.map((row) => row[i]?.recordId ?? '')),
    })),
    doubted: rows.filter((row) => row.some((reading) => (reading?.flags.length ?? 0) > 0)).length,
    hasOtherPatient: rows.some((row) => row.some((reading) => reading?.mayBeOtherPatient)),
  };
}

function datesOf(values: readonly ({ written?: string | undefined } | undefined)[]): SeriesView['dates'] {
  const dates = values.map((one) => (isCalendarDate(one?.written) ? one.written : undefined));
  return dates.some(Boolean) ? dates : [];
}

function ownLimits(
  own: PatientLimits,
  code: string,
  plotUnit: string,
): Pick<SeriesView['lines'][number], 'limits'> {
  const measure = urgentMeasureOf(code);
  const limits = measure && own[measure.code];
  if (measure === undefined || limits === undefined) return {};
  const unit = unitText(measure.ucum);
  if (unit === plotUnit) return { limits };
  const [low, high] = [limits.low, limits.high].map((limit) =>
    limit === null ? null : convertLabValue(limit, measure.ucum, plotUnit, analyteByCode(measure.code)),
  );
  return { limits: low === undefined || high === undefined ? { ...limits, unit } : { low, high } };
}

/** A wearable's record holds hundreds of values, so each id crosses to the page only once. */
function indexed(all: readonly string[]): SeriesView['lines'][number]['records'] {
  const ids = [...new Set(all)];
  const places = new Map(ids.map((id, i) => [id, i]));
  return { ids, indexes: Uint32Array.from(all, (id) => places.get(id) ?? 0) };
}

const sideOf = (bound: SeriesReading['bound']): number => (bound === undefined ? 0 : bound === '<' ? -1 : 1);

/** See `PlotLine.levels`. */
const levelOf = (flags: readonly ResultFlag[]): number =>
  flags.includes('critical') ? 2 : Math.min(1, flags.length);

/** Plots a test's dated numeric results from the first until now, with the laboratory's range. */
export function labResultPlot(
  { test, name, unit, range, results }: LabResultSeries,
  toMs: number,
  own: PatientLimits = {},
): SeriesView {
  const numbers = results.filter(({ value, fromMs }) => value !== undefined && Number.isFinite(fromMs));
  const timesMs = Float64Array.from(numbers, ({ fromMs }) => fromMs);
  const code = `${test} ${unit}`;
  const checked = numbers.findLast(({ checkedAs }) => checkedAs)?.checkedAs ?? '';
  return {
    code,
    name,
    unit,
    spanMs: [timesMs[0] ?? toMs, toMs],
    timesMs,
    dates: datesOf(numbers),
    lines: [
      {
        code,
        usual: bandOf({ range, results }),
        ...ownLimits(own, checked, unit),
        values: Float64Array.from(numbers, ({ value = Number.NaN }) => value),
        isEntered: null,
        bounds: Int8Array.from(numbers, ({ bound }) => sideOf(bound)),
        levels: Uint8Array.from(numbers, ({ flags }) => levelOf(flags)),
        records: indexed(numbers.map(({ recordId }) => recordId)),
      },
    ],
    doubted: 0,
    hasOtherPatient: numbers.some((one) => one.mayBeOtherPatient),
  };
}

/** The band of a test's plot. There is none if it would make a result look normal that nobody has judged. */
export const bandOf = ({
  range,
  results,
}: Pick<LabResultSeries, 'range' | 'results'>): [number, number] | null =>
  range === null || results.some(({ unjudged, flags }) => unjudged && flags.length === 0)
    ? null
    : [range[0] ?? -Infinity, range[1] ?? Infinity];

/** Aligns readings with the same time into rows, with a column for each vital sign. No reading is dropped. */
function rowsOf(columns: readonly (readonly SeriesReading[])[]): (SeriesReading | undefined)[][] {
  if (columns.length === 1) return (columns[0] ?? []).map((reading) => [reading]);
  const cursors = columns.map(() => 0);
  const rows: (SeriesReading | undefined)[][] = [];
  for (;;) {
    const heads = columns.map((column, i) => column[cursors[i] ?? 0]);
    const timeMs = Math.min(...heads.map((reading) => reading?.timeMs ?? Infinity));
    if (timeMs === Infinity) return rows;
    const row = heads.map((reading) => (reading?.timeMs === timeMs ? reading : undefined));
    for (const [i, reading] of row.entries()) if (reading !== undefined) cursors[i] = (cursors[i] ?? 0) + 1;
    rows.push(row);
  }
}
