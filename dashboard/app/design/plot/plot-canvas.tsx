import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { clockText, dateText, numberText } from '../../i18n/format.ts';
import { bidiIsolate, t } from '../../i18n/translate.ts';
import {
  plotColumns,
  plotTimeText,
  timeAxisRange,
  withGaps,
  withUnit,
  type PlotLine,
  type PlotSeries,
} from './plot-series.ts';

const DAY_S = 86_400;

interface Drawing {
  series: PlotSeries;
  height: number;
  syncKey: string | undefined;
  /** Somebody drew a frame around a part of it, in Unix milliseconds. */
  onFrame: (frame: readonly [number, number]) => void;
}

/** The drawing itself, loaded when the first plot is shown. */
export function PlotCanvas({ series, height, syncKey, onFrame }: Drawing) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const { times, columns } = withGaps(series);
    const options = uplotOptions(element, { series, height, syncKey, onFrame });
    const plot = new UPlot(options, [times, ...columns], element);
    const observer = new ResizeObserver(() => {
      // Its own drawing changes the height of the box, and the first report is of the size that it has.
      if (element.clientWidth !== plot.width) plot.setSize({ width: element.clientWidth, height });
    });
    observer.observe(element);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    const redraw = (): void => plot.redraw(false);
    scheme.addEventListener('change', redraw);
    return () => {
      observer.disconnect();
      scheme.removeEventListener('change', redraw);
      plot.destroy();
    };
  }, [series, height, syncKey]);
  return (
    <div ref={box} class="plot-canvas" role="img" aria-label={series.label} dir="ltr" translate={false} />
  );
}

type Color = (name: string) => string;

function uplotOptions(element: HTMLElement, { series, height, syncKey, onFrame }: Drawing): UPlot.Options {
  const color: Color = (name) => getComputedStyle(element).getPropertyValue(name);
  const axis = {
    stroke: () => color('--plot-text'),
    grid: { stroke: () => color('--plot-grid'), width: 1 },
    ticks: { stroke: () => color('--plot-grid'), width: 1 },
    font: '13px system-ui, sans-serif',
  };
  const references = series.lines.flatMap(({ reference }) => reference ?? []);
  return {
    width: Math.max(1, element.clientWidth),
    height,
    // Seconds of the browser's own zone: the same as in every other time of the page.
    series: [
      {
        value: legendValue((at) => plotTimeText(series, at * 1000), ''),
        label: t('record.plot.time'),
      },
      ...series.lines.flatMap((line, i) => drawnAs(line, { unit: series.unit, isSecond: i > 0, color })),
    ],
    bands: bandsIn(series, color),
    scales: {
      ...(series.spanMs === undefined
        ? {}
        : { x: { range: (_, low, high) => timeAxisRange(series, low, high) } }),
      y: { range: (_, low, high) => rangeOf(low, high, references) },
    },
    axes: [
      { ...axis, values: (_, splits) => timeLabels(splits), space: 84 },
      { ...axis, size: 52 },
    ],
    legend: { markers: { dash: (_, i) => (plotDash(series, i) === undefined ? 'solid' : 'dashed') } },
    cursor: {
      ...(syncKey === undefined ? {} : { sync: { key: syncKey } }),
      drag: { x: true, y: false, setScale: false },
    },
    hooks: {
      drawClear: [(plot) => drawReferences(plot, references, color('--plot-band'))],
      setSelect: [
        (plot) => {
          const { left, width } = plot.select;
          if (width === 0) return;
          const frame = [plot.posToVal(left, 'x') * 1000, plot.posToVal(left + width, 'x') * 1000] as const;
          plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
          onFrame(frame);
        },
      ],
    },
  };
}

/** What the legend says of a column: the value under the pointer, and the newest while nobody points. */
const legendValue =
  (text: (value: number) => string, none: string) =>
  (plot: UPlot, pointed: number | null, column: number, index: number | null): string => {
    const values = plot.data[column];
    const value = index === null ? values?.[values.length - 1] : pointed;
    return value == null ? none : text(value);
  };

const DASH = [7, 4];

/** The columns of a line as `plotColumns` gives them; the second line of a plot is dashed. */
function drawnAs(
  line: PlotLine,
  { unit, isSecond, color }: { unit: string; isSecond: boolean; color: Color },
): UPlot.Series[] {
  const value = legendValue(numberText, '–');
  const edge = (label: string): UPlot.Series => ({
    label,
    value,
    stroke: 'transparent',
    points: { show: false },
  });
  return [
    ...(line.lows === undefined ? [] : [edge(t('record.plot.lowest')), edge(t('record.plot.highest'))]),
    {
      label: withUnit(line.label, unit),
      stroke: () => color('--plot-line'),
      width: 1.75,
      ...(isSecond ? { dash: DASH } : {}),
      spanGaps: false,
      // In a band only a value that stands alone is a point.
      points: {
        size: 6,
        filter: (plot, i, isShown) =>
          isShown && line.lows === undefined ? null : isolatedPoints(plot.data[i]),
      },
      value,
    },
    ...(line.isEntered?.includes(1) === true ? [{ ...enteredPoints(color), value }] : []),
  ];
}

const plotDash = ({ lines }: PlotSeries, i: number): readonly number[] | undefined =>
  i > plotColumns(lines[0] ?? { label: '', values: [] }).length ? DASH : undefined;

/** Between lowest and highest, which stand before the line itself. */
function bandsIn({ lines }: PlotSeries, color: Color): UPlot.Band[] {
  const bands: UPlot.Band[] = [];
  let next = 1;
  for (const line of lines) {
    if (line.lows !== undefined) bands.push({ series: [next + 1, next], fill: () => color('--plot-spread') });
    next += plotColumns(line).length;
  }
  return bands;
}

/** Open diamonds on the line of what was measured. */
const enteredPoints = (color: Color): UPlot.Series => ({
  label: t('record.plot.entered'),
  paths: () => null,
  points: {
    show: true,
    size: 9,
    width: 2,
    stroke: () => color('--plot-line'),
    fill: () => color('--plot-hole'),
  },
});

/** A value between two gaps has no line: it is drawn as a point. */
function isolatedPoints(values: ArrayLike<number | null | undefined> | undefined): number[] {
  const found: number[] = [];
  for (let i = 0; i < (values?.length ?? 0); i++) {
    if (values?.[i] != null && values[i - 1] == null && values[i + 1] == null) found.push(i);
  }
  return found;
}

type Reference = NonNullable<PlotLine['reference']>;

function rangeOf(
  low: number | null,
  high: number | null,
  references: readonly Reference[],
): [number, number] {
  const edges = references.flatMap((one) => [one.low, one.high]).filter(Number.isFinite);
  const from = Math.min(low ?? Infinity, ...edges);
  const to = Math.max(high ?? -Infinity, ...edges);
  if (!Number.isFinite(from) || !Number.isFinite(to)) return [0, 1];
  // Of one value alone, or of many that are the same, a tenth: creatinine is 0.9, a weight is 90.
  const room = (to - from) * 0.08 || Math.abs(to) * 0.1 || 1;
  return [from - room, to + room];
}

/** The bands in which values usually lie, under the lines. */
function drawReferences(plot: UPlot, references: readonly Reference[], fill: string): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.fillStyle = fill;
  for (const { low, high } of references) {
    // Open on one side, it goes on to the edge.
    const top = high === Infinity ? bbox.top : plot.valToPos(high, 'y', true);
    const foot = low === -Infinity ? bbox.top + bbox.height : plot.valToPos(low, 'y', true);
    ctx.fillRect(bbox.left, top, bbox.width, foot - top);
  }
  ctx.restore();
}

/** The day where it begins or nothing but days is shown, the time of day elsewhere. */
function timeLabels(splits: readonly number[]): string[] {
  const step = (splits[1] ?? 0) - (splits[0] ?? 0);
  const isLong = (splits.at(-1) ?? 0) - (splits[0] ?? 0) > 300 * DAY_S;
  let before = '';
  return splits.map((at) => {
    // Without its year, unless there are several.
    const day = bidiIsolate(dateText(at * 1000).slice(0, isLong ? undefined : -5));
    if (step >= DAY_S) return day;
    const isNew = day !== before;
    before = day;
    const clock = clockText(at * 1000).slice(0, 5);
    return isNew ? `${clock}\n${day}` : clock;
  });
}
