import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { clockText, dateText } from '../../i18n/format.ts';
import { bidiIsolate } from '../../i18n/translate.ts';
import { minMax } from './min-max.ts';
import { aggregateIntoBands } from './plot-bands.ts';
import { drawEvents, drawMarks, valueAtCursor } from './plot-marks.ts';
import {
  measuredText,
  nearestValue,
  withGaps,
  type PlotLine,
  type PlotSeries,
  type Span,
} from './plot-series.ts';

const DAY_S = 86_400;
const AXIS_HEIGHT = 26;
const POINT_SIZE = 5;

export interface PlotCanvasProps {
  /** A series with a single line, because each quantity has its own scale and reference range. */
  series: PlotSeries;
  spanMs: Span;
  height: number;
  hasTimeLabels: boolean;
  /** Called when the user drags across part of the plot. */
  onZoom: (spanMs: Span) => void;
  /** The times of the numbered events. */
  eventsMs: readonly number[];
  /** The index of the value under the pointer, or else of the nearest in time; undefined when the pointer leaves. */
  onPoint: (i: number | undefined) => void;
  /** Called with the address of a value that the user selects. */
  onFollow: ((link: string) => void) | undefined;
}

/** The canvas, which is loaded when the first plot is shown. */
export function PlotCanvas(props: PlotCanvasProps) {
  const { series, spanMs, height, hasTimeLabels, eventsMs, onFollow } = props;
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const drawn = aggregateIntoBands(series);
    const { times, columns } = withGaps(drawn);
    const plot = new UPlot(uplotOptions(element, props, drawn), [times, ...columns], element);
    // uPlot swallows the click that ends a drag.
    plot.over.addEventListener('click', () => {
      const link = series.lines[0]?.links?.[valueAtCursor(plot, series) ?? -1];
      if (link) onFollow?.(link);
    });
    const observer = new ResizeObserver(() => {
      // Only react to width changes: drawing changes the box's height, and the first callback reports the
      // current size.
      if (element.clientWidth !== plot.width)
        plot.setSize({ width: element.clientWidth, height: plot.height });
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
  }, [series, spanMs, height, hasTimeLabels, eventsMs.join()]);
  return <div ref={box} class="plot-canvas" aria-hidden="true" dir="ltr" translate={false} />;
}

type Color = (name: string) => string;

function uplotOptions(element: HTMLElement, props: PlotCanvasProps, drawn: PlotSeries): UPlot.Options {
  const { series, spanMs, height, hasTimeLabels, eventsMs, onZoom, onPoint } = props;
  const color: Color = (name) => getComputedStyle(element).getPropertyValue(name);
  const axis = {
    stroke: () => color('--plot-text'),
    grid: { stroke: () => color('--plot-grid'), width: 1 },
    ticks: { show: false },
    font: '12px system-ui, sans-serif',
  };
  const [line = { label: '', values: [] }] = drawn.lines;
  const hasClock = series.dates.length === 0 || series.dates.includes(undefined);
  return {
    width: Math.max(1, element.clientWidth),
    height: height + (hasTimeLabels ? AXIS_HEIGHT : 0),
    // Use the same margins in every plot, so that the time axes line up. Half a label can pass the end of the axis.
    padding: [eventsMs.length === 0 ? 8 : 14, 30, hasTimeLabels ? 0 : 8, 0],
    series: [{}, ...columnStyles(line, color)],
    bands: line.lows === undefined ? [] : [{ series: [2, 1], fill: () => color('--plot-spread') }],
    scales: {
      x: { range: () => [spanMs[0] / 1000, spanMs[1] / 1000] },
      // Compute the range from the raw values, so that every mark fits.
      y: { range: () => valueRange(series.lines[0] ?? line) },
    },
    axes: [
      {
        ...axis,
        size: hasTimeLabels ? AXIS_HEIGHT : 0,
        space: 76,
        values: (_, splits, _axis, _space, step) => (hasTimeLabels ? timeLabels(splits, step, hasClock) : []),
      },
      { ...axis, size: 48, space: 22, values: (_, splits) => splits.map(measuredText) },
    ],
    legend: { show: false },
    cursor: {
      y: false,
      points: { show: false },
      sync: { key: 'plots' },
      drag: { x: true, y: false, setScale: false },
    },
    hooks: {
      drawClear: [(plot) => drawReference(plot, line.reference, color('--plot-band'))],
      draw: [(plot) => drawEvents(plot, eventsMs, color), (plot) => drawMarks(plot, series, color)],
      setCursor: [
        (plot) => {
          const { left = -1 } = plot.cursor;
          const { values = [], links } = series.lines[0] ?? {};
          const pointed = valueAtCursor(plot, series);
          plot.over.classList.toggle('is-link', pointed !== undefined && links !== undefined);
          onPoint(
            left < 0
              ? undefined
              : (pointed ?? nearestValue(series.timesMs, values, plot.posToVal(left, 'x') * 1000)),
          );
        },
      ],
      setSelect: [
        (plot) => {
          const { left, width } = plot.select;
          if (width === 0) return;
          const span = [plot.posToVal(left, 'x') * 1000, plot.posToVal(left + width, 'x') * 1000] as const;
          plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
          onZoom(span);
        },
      ],
    },
  };
}

/** One style for each column of `plotColumns`. */
function columnStyles(line: PlotLine, color: Color): UPlot.Series[] {
  const stroke = (): string => color('--plot-line');
  const edge: UPlot.Series = { stroke: 'transparent', points: { show: false } };
  const entered: UPlot.Series = {
    paths: () => null,
    points: { show: true, size: 8, width: 1.75, stroke, fill: () => color('--plot-hole') },
  };
  return [
    ...(line.lows === undefined ? [] : [edge, { ...edge }]),
    {
      stroke,
      width: 1.5,
      spanGaps: false,
      // In a band, only isolated values are drawn as points.
      points: {
        size: POINT_SIZE,
        fill: stroke,
        filter: (plot, i, isShown) => (isShown && line.lows === undefined ? null : isolatedPoints(plot, i)),
      },
    },
    ...(line.isEntered?.includes(1) === true ? [entered] : []),
  ];
}

/** The values whose line, from gap to gap, is too short to see. They are drawn as points. */
function isolatedPoints(plot: UPlot, column: number): number[] {
  const [times, values] = [plot.data[0], plot.data[column]];
  const xOf = (i: number): number => plot.valToPos(times[i] ?? 0, 'x');
  const found: number[] = [];
  let start = 0;
  for (let end = 0; end < times.length; end++) {
    if (values?.[end] == null) start = end + 1;
    else if (values[end + 1] == null && xOf(end) - xOf(start) < POINT_SIZE)
      for (let i = start; i <= end; i++) found.push(i);
  }
  return found;
}

function valueRange({ values, reference }: PlotLine): [number, number] {
  const { low, high } = minMax(values) ?? {};
  const edges = reference === undefined ? [] : [reference.low, reference.high].filter(Number.isFinite);
  const from = Math.min(low ?? Infinity, ...edges);
  const to = Math.max(high ?? -Infinity, ...edges);
  if (!Number.isFinite(from) || !Number.isFinite(to)) return [0, 1];
  // If all values are equal, pad by a tenth of the value, since scales differ: creatinine is 0.9 and a weight
  // is 90.
  const room = (to - from) * 0.12 || Math.abs(to) * 0.1 || 1;
  return [from - room, to + room];
}

/** Draws the reference range behind the line. An open side extends to the edge. */
function drawReference(plot: UPlot, reference: PlotLine['reference'], fill: string): void {
  if (reference === undefined) return;
  const { ctx, bbox } = plot;
  const top = reference.high === Infinity ? bbox.top : plot.valToPos(reference.high, 'y', true);
  const foot = reference.low === -Infinity ? bbox.top + bbox.height : plot.valToPos(reference.low, 'y', true);
  ctx.save();
  ctx.fillStyle = fill;
  ctx.fillRect(bbox.left, top, bbox.width, foot - top);
  ctx.restore();
}

/** Labels midnight ticks with the date and other ticks with the time, unless no value has a time of day. */
function timeLabels(splits: readonly number[], step: number, hasClock: boolean): string[] {
  return splits.map((at) => {
    const clock = clockText(at * 1000).slice(0, 5);
    if (step < DAY_S && clock !== '00:00') return hasClock ? clock : '';
    const date = dateText(at * 1000);
    // Show the year on month labels, but not on day labels.
    return bidiIsolate(step > 27 * DAY_S ? date.replace(/^\d+\W/, '') : date.replace(/\W\d{4}$/, ''));
  });
}
