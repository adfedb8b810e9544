import { signal } from '@preact/signals';
import { recentBlocks } from './network.ts';

/**
 * Increments shortly after a block with new records. Measurement pages then reload, so a wearable's values
 * are live.
 */
export const recordsRevision = signal(0);

/** Increments on each write from this window, which makes an open chart reload immediately. */
export const chartRevision = signal(0);

export function refreshChart(): void {
  chartRevision.value += 1;
}

const CALM_MS = 1_500;
const PAUSE_MS = 10_000;
let timer = 0;
let countedMs = 0;
/** Set if a change arrived while the page was hidden. */
let isMissed = false;

recentBlocks.subscribe(([newest]) => {
  if (timer !== 0 || newest === undefined || (newest.transactions === 0 && !isMissed)) return;
  isMissed = document.hidden;
  if (isMissed) return;
  const count = (): void => {
    [timer, countedMs] = [0, Date.now()];
    recordsRevision.value += 1;
  };
  timer = window.setTimeout(count, Math.max(CALM_MS, countedMs + PAUSE_MS - Date.now()));
});
