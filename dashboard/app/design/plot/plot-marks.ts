/** Marks abnormal values and events. Levels differ in shape and size, so colour is never the only indicator. */
import type UPlot from 'uplot';
import { LEVEL_URGENT, type PlotSeries } from './plot-series.ts';

/** The width of the largest mark, in CSS pixels. */
const MARK_WIDTH = 16;

export interface Mark {
  x: number;
  y: number;
  level: number;
  /** Negative for "less than", positive for "more than". */
  bound: number;
  /** Distance from the reference range: negative below it, positive above. */
  excess: number;
}

/** Keeps only the most severe mark in each column on each side of the reference range. */
export function thinMarks(marks: readonly Mark[]): Mark[] {
  const mildestFirst = marks.toSorted((a, b) => a.level - b.level || Math.abs(a.excess) - Math.abs(b.excess));
  const cellOf = ({ x, excess, bound }: Mark): string =>
    `${Math.round(x / MARK_WIDTH)} ${Math.sign(excess)} ${bound}`;
  return [...new Map(mildestFirst.map((mark) => [cellOf(mark), mark])).values()];
}

/** Check every value, even where the line shows only each day's median. */
export function drawMarks(
  plot: UPlot,
  { timesMs, lines }: PlotSeries,
  color: (name: string) => string,
): void {
  const [line] = lines;
  if (line?.levels === undefined) return;
  const { values, levels, bounds, reference } = line;
  const middle = ((plot.scales['y']?.min ?? 0) + (plot.scales['y']?.max ?? 0)) / 2;
  const { low, high } = reference ?? { low: middle, high: middle };
  const { ctx } = plot;
  const ratio = ctx.canvas.width / plot.width;
  const marks: Mark[] = [];
  for (const [i, level] of levels.entries()) {
    const bound = bounds?.[i] ?? 0;
    if (level === 0 && bound === 0) continue;
    const x = plot.valToPos((timesMs[i] ?? 0) / 1000, 'x', true) / ratio;
    const value = values[i] ?? 0;
    const y = plot.valToPos(value, 'y', true) / ratio;
    marks.push({ x, y, level, bound, excess: Math.min(0, value - low) + Math.max(0, value - high) });
  }
  const [halt, danger, surface, text] = [
    color('--halt'),
    color('--danger'),
    color('--plot-hole'),
    color('--plot-text'),
  ];
  ctx.save();
  ctx.scale(ratio, ratio);
  Object.assign(ctx, {
    font: 'bold 11px system-ui, sans-serif',
    textAlign: 'center',
    textBaseline: 'middle',
  });
  // Draw urgent marks last, so that they are on top.
  for (const { x, y, level, bound } of thinMarks(marks).toSorted((a, b) => a.level - b.level)) {
    const isUrgent = level === LEVEL_URGENT;
    ctx.fillStyle = isUrgent ? danger : halt;
    if (level !== 0) fillPolygon(ctx, x, y, isUrgent ? OCTAGON : TRIANGLE);
    ctx.fillStyle = surface;
    if (isUrgent) ctx.fillText('!', x, y + 1);
    ctx.fillStyle = text;
    if (bound !== 0) ctx.fillText(bound < 0 ? '<' : '>', x - 12, y);
  }
  ctx.restore();
}

/** Draws a dashed line for each event, numbered from 1. A number is left out where it would cover the one before it. */
export function drawEvents(plot: UPlot, timesMs: readonly number[], color: (name: string) => string): void {
  const { ctx, bbox } = plot;
  const ratio = ctx.canvas.width / plot.width;
  ctx.save();
  ctx.scale(ratio, ratio);
  ctx.setLineDash([3, 3]);
  Object.assign(ctx, {
    font: 'bold 11px system-ui, sans-serif',
    textAlign: 'center',
    textBaseline: 'top',
    lineWidth: 1,
    strokeStyle: color('--plot-text'),
    fillStyle: color('--plot-text'),
  });
  let numberedX = -Infinity;
  for (const [i, timeMs] of timesMs.entries()) {
    const x = plot.valToPos(timeMs / 1000, 'x', true) / ratio;
    ctx.beginPath();
    ctx.moveTo(x, MARK_WIDTH - 3);
    ctx.lineTo(x, (bbox.top + bbox.height) / ratio);
    ctx.stroke();
    if (x - numberedX < MARK_WIDTH) continue;
    ctx.fillText(String(i + 1), x, 1);
    numberedX = x;
  }
  ctx.restore();
}

/** The index of the value under the pointer, if there is one. */
export function valueAtCursor(plot: UPlot, { timesMs, lines: [line] }: PlotSeries): number | undefined {
  const { left = -1, top = -1 } = plot.cursor;
  if (left < 0 || line === undefined) return undefined;
  const fromMs = plot.posToVal(left - MARK_WIDTH, 'x') * 1000;
  const toMs = plot.posToVal(left + MARK_WIDTH, 'x') * 1000;
  let nearest: number | undefined;
  let least = MARK_WIDTH;
  for (const [i, timeMs] of timesMs.entries()) {
    if (timeMs < fromMs || timeMs > toMs) continue;
    const y = plot.valToPos(line.values[i] ?? Number.NaN, 'y');
    const distance = Math.hypot(plot.valToPos(timeMs / 1000, 'x') - left, y - top);
    if (!(distance <= least)) continue;
    nearest = i;
    least = distance;
  }
  return nearest;
}

interface Polygon {
  readonly corners: number;
  readonly radius: number;
}

const TRIANGLE: Polygon = { corners: 3, radius: 5.5 };
const OCTAGON: Polygon = { corners: 8, radius: 8 };

/** Fills a regular polygon with a horizontal base. */
function fillPolygon(
  ctx: CanvasRenderingContext2D,
  x: number,
  y: number,
  { corners, radius }: Polygon,
): void {
  ctx.beginPath();
  for (let i = 0; i < corners; i++) {
    const angle = ((2 * i + 1) * Math.PI) / corners;
    ctx.lineTo(x + radius * Math.sin(angle), y + radius * Math.cos(angle));
  }
  ctx.fill();
}
