import './sparkline.css';
import { minMax } from '../../../design/plot/min-max.ts';

const WIDTH = 100;
const HEIGHT = 30;

/**
 * A small line without numbers, shown beside the newest value. It is decorative: the plot page gives the same
 * information as text.
 */
export function Sparkline({
  timesMs,
  values,
  usual,
}: {
  timesMs: Float64Array | readonly number[];
  values: Float64Array | readonly number[];
  usual: readonly [number, number] | undefined;
}) {
  const extremes = minMax(values);
  const [first, last] = [timesMs[0], timesMs.at(-1)];
  if (extremes === undefined || first === undefined || last === undefined || last === first) return null;
  const edges = (usual ?? []).filter(Number.isFinite);
  const low = Math.min(extremes.low, ...edges);
  const high = Math.max(extremes.high, ...edges);
  const x = (timeMs: number): number => ((timeMs - first) / (last - first)) * WIDTH;
  const y = (value: number): number => HEIGHT - ((value - low) / (high - low || 1)) * HEIGHT;
  const path = Array.from(
    values,
    (value, i) => `${i === 0 ? 'M' : 'L'}${x(timesMs[i] ?? 0).toFixed(2)} ${y(value).toFixed(2)}`,
  );
  return (
    <svg class="spark" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
      {usual === undefined ? null : (
        <Band top={y(Math.min(high, usual[1]))} foot={y(Math.max(low, usual[0]))} />
      )}
      <path d={path.join('')} />
    </svg>
  );
}

const Band = ({ top, foot }: { top: number; foot: number }) => (
  <rect x="0" width={WIDTH} y={top} height={Math.max(0, foot - top)} />
);
