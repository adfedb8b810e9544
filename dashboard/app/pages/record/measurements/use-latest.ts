import { useState } from 'preact/hooks';
import { useCall, type CallState } from '../../../state/use-call.ts';
import type { LatestView } from '../../../worker/record/measurements/latest.ts';
import type { ChartRef } from '../../../worker/record/resolve-access.ts';

export interface Latest {
  /** The widest reading that has arrived. */
  state: CallState<LatestView>;
  /** The wider reading, while it is loading or if it has failed. */
  wider: CallState<LatestView> | undefined;
  openAll: () => void;
}

const hasEnded = (state: CallState<unknown>): boolean =>
  state.kind === 'failed' || (state.kind === 'ready' && state.isPart !== true);

/**
 * The latest values of a chart: first those of this month and last, and then those of any age. Each reading stays live
 * until the wider one has arrived.
 *
 * @param first the call of the first screen, with which older values must not compete
 */
export function useLatest(chartRef: ChartRef, first: CallState<unknown>, isWanted = true): Latest {
  const [isWhole, setWhole] = useState(false);
  const name = 'record.getLatestMeasurements';
  const whole = useCall(name, { ...chartRef, isWhole: true }, isWanted && isWhole);
  const isWidest = whole.kind === 'ready';
  const [mayWiden, setMayWiden] = useState(false);
  const anyAge = useCall(name, chartRef, isWanted && mayWiden && !isWidest);
  const recent = useCall(
    name,
    { ...chartRef, isRecent: true },
    isWanted && anyAge.kind !== 'ready' && !isWidest,
  );
  if (!mayWiden && recent.kind === 'ready' && hasEnded(recent) && hasEnded(first)) setMayWiden(true);
  const openAll = (): void => setWhole(true);
  if (isWidest) return { state: whole, wider: undefined, openAll };
  if (anyAge.kind === 'ready') return { state: anyAge, wider: isWhole ? whole : undefined, openAll };
  return { state: recent, wider: anyAge, openAll };
}
