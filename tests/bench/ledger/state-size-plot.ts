/** The measurements that `state-size.ts` takes for one size of state. */
export interface StateMeasurements {
  readonly keys: number;
  /** Start-up time. All times here are CPU times. The first start also builds the pages. */
  readonly startMs: number;
  readonly firstStartMs: number;
  /**
   * The growth in process memory including garbage, and the ledger's peak memory after garbage collection.
   */
  readonly memoryMiB: number;
  readonly heldMiB: number;
  readonly blockMs: number;
  readonly changedKeyUs: number;
  readonly proofMs: number;
  readonly diskMiB: number;
}

const [WIDTH, HEIGHT, MARGIN] = [260, 150, 34];
const CHARTS: [title: string, of: (figures: StateMeasurements) => number][] = [
  ['start, ms', ({ startMs }) => startMs],
  ['memory of the ledger, MiB', ({ memoryMiB }) => memoryMiB],
  ['a changed key, µs', ({ changedKeyUs }) => changedKeyUs],
  ['proof of 64 keys, ms', ({ proofMs }) => proofMs],
];

/**
 * Plots costs against the number of keys as an SVG, with a logarithmic key axis and a cost axis from zero.
 */
export function statePlot(figures: readonly StateMeasurements[]): string {
  const charts = CHARTS.map(([title, of], i) => {
    const x = (i % 2) * WIDTH;
    const y = Math.floor(i / 2) * HEIGHT;
    return `<g transform="translate(${x} ${y})">${chart(title, figures, of)}</g>`;
  });
  const style =
    'text{font:11px sans-serif;fill:#444}.t{font-weight:bold}polyline{fill:none;stroke:#2563eb;stroke-width:2}circle{fill:#2563eb}path{stroke:#bbb}';
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${2 * WIDTH} ${2 * HEIGHT}"><style>${style}</style><rect width="100%" height="100%" fill="#fff"/>${charts.join('')}</svg>\n`;
}

function chart(
  title: string,
  figures: readonly StateMeasurements[],
  of: (each: StateMeasurements) => number,
): string {
  const decades = figures.map(({ keys }) => Math.log10(keys));
  const [first, last] = [Math.min(...decades), Math.max(...decades)];
  const highest = Math.max(...figures.map(of));
  const [right, bottom] = [WIDTH - MARGIN, HEIGHT - MARGIN];
  const points = figures.map((each, i) => {
    const x = MARGIN + (((decades[i] ?? 0) - first) / (last - first || 1)) * (right - MARGIN);
    const y = bottom - (of(each) / highest) * (bottom - MARGIN - 8);
    return { x: Math.round(x), y: Math.round(y), cost: of(each), power: Math.round(decades[i] ?? 0) };
  });
  const marks = points.map(
    ({ x, y, cost, power }) =>
      `<circle cx="${x}" cy="${y}" r="3"/><text x="${x}" y="${y - 7}" text-anchor="middle">${cost.toFixed(cost < 10 ? 1 : 0)}</text>` +
      `<text x="${x}" y="${bottom + 15}" text-anchor="middle">10<tspan dy="-4" font-size="8">${power}</tspan></text>`,
  );
  const line = points.map(({ x, y }) => `${x},${y}`).join(' ');
  return `<text class="t" x="${MARGIN - 14}" y="18">${title}</text><path d="M${MARGIN - 14} ${bottom}H${right + 14}"/><polyline points="${line}"/>${marks.join('')}`;
}
