/** Marks the values that stand out. Shape and size tell the levels apart, so colour is never the only sign. */
import type UPlot from 'uplot';
import { LEVEL_URGENT, type PlotSeries } from './plot-series.ts';

/** In CSS pixels. Of the marks within one cell of this size, only one is drawn. */
const CELL = 8;

/** Every single value is looked at, also where the line shows only each day's median. */
export function drawMarks(
  plot: UPlot,
  { timesMs, lines }: PlotSeries,
  color: (name: string) => string,
): void {
  const [line] = lines;
  if (line?.levels === undefined) return;
  const { values, levels, bounds } = line;
  const { ctx } = plot;
  const ratio = ctx.canvas.width / plot.width;
  const cells = new Map<string, { x: number; y: number; level: number; bound: number }>();
  for (const [i, level] of levels.entries()) {
    const bound = bounds?.[i] ?? 0;
    if (level === 0 && bound === 0) continue;
    const x = plot.valToPos((timesMs[i] ?? 0) / 1000, 'x', true) / ratio;
    const y = plot.valToPos(values[i] ?? 0, 'y', true) / ratio;
    cells.set(`${Math.round(x / CELL)} ${Math.round(y / CELL)} ${level} ${bound}`, { x, y, level, bound });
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
  // Urgent marks come last, on top.
  for (const { x, y, level, bound } of [...cells.values()].toSorted((a, b) => a.level - b.level)) {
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

interface Polygon {
  readonly corners: number;
  readonly radius: number;
}

const TRIANGLE: Polygon = { corners: 3, radius: 6.5 };
const OCTAGON: Polygon = { corners: 8, radius: 8 };

/** A regular polygon that stands on one of its sides. */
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
