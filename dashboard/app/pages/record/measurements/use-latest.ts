import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { TabShown } from '../../../design/tab-shown.ts';
import { useCall, type CallState } from '../../../state/use-call.ts';
import type { LatestView } from '../../../worker/record/measurements/latest.ts';
import type { ChartRef } from '../../../worker/record/resolve-access.ts';

export interface Latest {
  /** The widest reading that has arrived. */
  state: CallState<LatestView>;
  /** The wider reading, while it is loading or if it has failed. */
  wider: CallState<LatestView> | undefined;
  openAll: () => void;
  /** Keeps the search for older values from starting, until the returned function is called. */
  hold: () => () => void;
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
  const holds = useRef(0);
  const [, setReleases] = useState(0);
  // An effect, because a part of the screen that appears in this render takes its hold in a layout effect.
  useEffect(() => {
    if (holds.current === 0 && recent.kind === 'ready' && hasEnded(recent) && hasEnded(first))
      setMayWiden(true);
  });
  const hold = (): (() => void) => {
    holds.current += 1;
    return () => {
      holds.current -= 1;
      setReleases((count) => count + 1);
    };
  };
  const actions = { openAll: (): void => setWhole(true), hold };
  if (isWidest) return { state: whole, wider: undefined, ...actions };
  if (anyAge.kind === 'ready') return { state: anyAge, wider: isWhole ? whole : undefined, ...actions };
  return { state: recent, wider: anyAge, ...actions };
}

/** The search for older values occupies the worker for seconds, so it waits for this part of the first screen. */
export function useBeforeOlderValues({ hold }: Latest, isLoading: boolean): void {
  // A hidden tab does not repeat its calls, so one may stay loading.
  const isAwaited = useContext(TabShown) && isLoading;
  useLayoutEffect(() => (isAwaited ? hold() : undefined), [isAwaited]);
}
