/**
 * Decides when the worker loads its WebAssembly. Nothing ever waits for it, because JavaScript gives the same
 * results. On a slow line the download would still delay a page, so it comes last.
 */
import { call, hasPendingCalls, workerUrl } from '../worker/rpc/call.ts';

/** The storage key of the build whose WebAssembly this browser has in its cache. */
const CACHED_BUILD = 'phr-wasm';
/** At this speed, 4 Mbit/s, the download takes about as long as it saves. */
const FAST_BYTES_PER_MS_MIN = 500;
/** A shorter download says little about the line. */
const SAMPLE_BYTES_MIN = 30_000;
const CHECK_INTERVAL_MS = 500;
/** Several checks in a row must find the page idle, because it is also idle between two steps. */
const IDLE_CHECKS = 3;

function load(): void {
  call('account.loadFastCrypto', undefined).then(
    (isLoaded) => isLoaded && localStorage.setItem(CACHED_BUILD, workerUrl),
    () => undefined,
  );
}

/** Judges the line by the download of the page's own script. A cached script proves nothing. */
function isLineFast(): boolean {
  const samples = (performance.getEntriesByType('resource') as PerformanceResourceTiming[]).filter(
    ({ transferSize }) => transferSize >= SAMPLE_BYTES_MIN,
  );
  return (
    samples.length > 0 &&
    samples.every((one) => one.transferSize >= FAST_BYTES_PER_MS_MIN * (one.responseEnd - one.responseStart))
  );
}

/** Loads the WebAssembly before the sign-in, if it is cached or the line is fast. */
export function loadFastCryptoIfCheap(): void {
  if (localStorage.getItem(CACHED_BUILD) === workerUrl || isLineFast()) load();
}

/** Loads the WebAssembly once the page waits for nothing, unless the returned function is called first. */
export function loadFastCryptoWhenIdle(): () => void {
  let idle = 0;
  const timer = setInterval(() => {
    // A page whose script is still on its way has made no call yet, but shows a placeholder.
    idle = hasPendingCalls() || document.querySelector('.loading') ? 0 : idle + 1;
    if (idle < IDLE_CHECKS) return;
    clearInterval(timer);
    load();
  }, CHECK_INTERVAL_MS);
  return () => clearInterval(timer);
}
