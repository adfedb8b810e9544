/**
 * Waits for `ms`, or rejects with the signal's reason as soon as it is aborted. `sleep(0)` yields to the
 * event loop. Use this in code that also runs in browsers; the daemon uses its `Clock`, which tests can
 * control.
 */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = (): void => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    }, ms);
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
