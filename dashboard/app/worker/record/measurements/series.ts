import {
  DIASTOLIC,
  SYSTOLIC,
  type LabResultSeries,
  type Phrase,
  type Series,
  type SeriesReading,
} from '#client/clinical';
import { loadKeyInformation, type BannerView } from '../key-information.ts';
import type { ProofView } from '../proof.ts';
import { loadVitalSeries } from './vitals.ts';
import type { ChartAccess } from '../chart-access.ts';

/** What one plot shows: one sign, both parts of the blood pressure, or one test of a laboratory. */
export interface SeriesView {
  /** LOINC; of the panel for a pressure. */
  code: string;
  /** What the laboratory calls its test; null for a sign, which has a name of ours. */
  name: Phrase | null;
  unit: string;
  /** What was looked at, from its first month until now. */
  spanMs: [number, number];
  timesMs: Float64Array;
  lines: {
    code: string;
    /** Null where nothing is; a range may be open on one side, which is infinite then. */
    usual: [number, number] | null;
    /** For each time; NaN where this part was not measured. */
    values: Float64Array;
    /** 1 where a value was typed in; null for a laboratory's. */
    isEntered: Uint8Array | null;
    /** -1 and 1 where what was measured lies below or above the value. */
    bounds: Int8Array;
  }[];
  sensed: number;
  entered: number;
  /** Readings that the gateway did not believe. */
  doubted: number;
}

export interface SeriesPage {
  banner: BannerView;
  found: SeriesView[];
  proof: ProofView;
  isComplete: boolean;
}

const PRESSURE = '85354-9';
const PRESSURES: readonly string[] = [SYSTOLIC.code, DIASTOLIC.code];

const UNITS: Readonly<Record<string, string>> = {
  Cel: '°C',
  'mm[Hg]': 'mmHg',
  '/min': '/min',
  'kg/m2': 'kg/m²',
  '{steps}': '',
};

/** UCUM as people write it. */
const unitOf = (ucum: string): string => UNITS[ucum] ?? ucum;

/** `code`: of a sign, of either pressure for both, or `all`; `months`: 0 for a whole life. */
export async function loadSeriesPlots(
  chart: ChartAccess,
  input: { code: string; months: number },
): Promise<SeriesPage> {
  const [{ banner }, { series: all, proof, isComplete }] = await Promise.all([
    loadKeyInformation(chart),
    loadVitalSeries(chart, input.months),
  ]);
  const last = new Date(chart.share?.newestMs ?? Date.now());
  const fromMs =
    input.months === 0
      ? undefined
      : Date.UTC(last.getUTCFullYear(), last.getUTCMonth() - input.months + 1, 1);
  const wanted = PRESSURES.includes(input.code) ? PRESSURE : input.code;
  const found = measurementPlots(all, { ...(fromMs === undefined ? {} : { fromMs }), toMs: Date.now() });
  return {
    banner,
    found: found.filter(({ code }) => wanted === 'all' || code === wanted),
    proof,
    isComplete,
  };
}

/** Plots of everything that was measured, both pressures in one. Without `fromMs` each begins with its first value. */
export function measurementPlots(
  all: readonly Series[],
  span: { fromMs?: number; toMs: number },
): SeriesView[] {
  const pressures = PRESSURES.flatMap((code) => all.filter(({ sign }) => sign.code === code));
  const others = all.filter((one) => !pressures.includes(one)).map((one) => [one]);
  return [...(pressures.length === 0 ? [] : [pressures]), ...others].map((group) => plotOf(group, span));
}

function plotOf(group: readonly Series[], { fromMs, toMs }: { fromMs?: number; toMs: number }): SeriesView {
  const rows = rowsOf(group.map(({ readings }) => readings));
  const [first] = group;
  const one = rows.map((row) => row.find((reading) => reading !== undefined));
  const timesMs = Float64Array.from(one, (reading) => reading?.timeMs ?? 0);
  return {
    code: PRESSURES.includes(first?.sign.code ?? '') ? PRESSURE : (first?.sign.code ?? ''),
    name: null,
    unit: unitOf(first?.sign.ucum ?? ''),
    spanMs: [fromMs ?? timesMs[0] ?? toMs, toMs],
    timesMs,
    lines: group.map(({ sign }, i) => ({
      code: sign.code,
      usual: [sign.usual[0], sign.usual[1]],
      values: Float64Array.from(rows, (row) => row[i]?.value ?? Number.NaN),
      bounds: Int8Array.from(rows, (row) => sideOf(row[i])),
      isEntered: Uint8Array.from(rows, (row) => (row[i]?.origin === 'entered' ? 1 : 0)),
    })),
    sensed: one.filter((reading) => reading?.origin === 'sensed').length,
    entered: one.filter((reading) => reading?.origin === 'entered').length,
    doubted: rows.filter((row) => row.some((reading) => (reading?.flags.length ?? 0) > 0)).length,
  };
}

const sideOf = (reading: Pick<SeriesReading, 'bound'> | undefined): number =>
  reading?.bound === undefined ? 0 : reading.bound === '<' ? -1 : 1;

/** The course of a test from its first result until now, with the laboratory's range. */
export function labResultPlot(
  { key, name, unit, range, readings }: LabResultSeries,
  toMs: number,
): SeriesView {
  const timesMs = Float64Array.from(readings, ({ timeMs }) => timeMs);
  return {
    code: key,
    name,
    unit,
    spanMs: [timesMs[0] ?? toMs, toMs],
    timesMs,
    lines: [
      {
        code: key,
        usual: range === null ? null : [range[0] ?? -Infinity, range[1] ?? Infinity],
        values: Float64Array.from(readings, ({ value }) => value),
        isEntered: null,
        bounds: Int8Array.from(readings, sideOf),
      },
    ],
    sensed: readings.length,
    entered: 0,
    doubted: readings.filter(({ flags }) => flags.length > 0).length,
  };
}

/** Readings of the same moment side by side, each in the column of its sign; nothing is left out. */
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
