/** Timers and clocks in virtual time. */
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { after, currentProcess, loop, sleep, wallClockMs, type ScheduledEvent } from './event-loop.ts';

const IMMEDIATE_MS = 0.01;

type Callback = (...args: unknown[]) => void;

/** Stands in for Node's `Timeout` and `Immediate`. */
export class Timer {
  readonly #process = currentProcess();
  readonly #run: () => void;
  readonly #ms: number;
  #event: ScheduledEvent | undefined;

  constructor(run: () => void, ms: number, { repeats = false } = {}) {
    this.#ms = ms;
    this.#run = () => {
      if (repeats) this.refresh();
      run();
    };
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.#event = after(this.#ms, this.#run, this.#process);
    return this;
  }

  close(): this {
    if (this.#event) this.#event.run = undefined;
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }
}

export function installClocks(): void {
  // Node's own `fetch` classes load on first use, and must get the real timers.
  void Response;
  const clear = (timer: unknown): void => void (timer instanceof Timer && timer.close());
  const replacements = {
    setTimeout: (run: Callback, ms: number, ...args: unknown[]) => new Timer(() => run(...args), delayOf(ms)),
    setInterval: (run: Callback, ms: number, ...args: unknown[]) =>
      new Timer(() => run(...args), delayOf(ms), { repeats: true }),
    setImmediate: (run: Callback, ...args: unknown[]) => new Timer(() => run(...args), IMMEDIATE_MS),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, replacements);
  Object.assign(timers, replacements);
  Object.assign(timersPromises, {
    setImmediate: (value: unknown) => sleep(IMMEDIATE_MS).then(() => value),
    setTimeout: abortableSleep,
  });
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    after(ms, () =>
      controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
    );
    return controller.signal;
  };
  Date.now = () => Math.floor(wallClockMs());
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, kind) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], kind),
  });
  // Reading the clock costs time, or time slices would never end.
  performance.now = () => {
    const process = currentProcess();
    process?.spend(process.host.stepMs);
    return process ? process.nowMs - process.startedAtMs : loop.nowMs;
  };
}

const delayOf = (ms: number): number => (ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1);

function abortableSleep<T>(ms: number, value: T, { signal }: { signal?: AbortSignal } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      timer.close();
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const timer = new Timer(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, delayOf(ms));
    if (signal?.aborted) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}
