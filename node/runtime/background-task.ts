import type { Clock } from './clock.ts';

/** Work that runs after a delay, one run at a time, until it is stopped. The work handles its own errors. */
export class BackgroundTask {
  readonly #clock: Pick<Clock, 'setTimeout'>;
  readonly #stopping = new AbortController();
  #running: Promise<void> = Promise.resolve();
  #cancel: (() => void) | undefined;
  /** The run that is due, and waits for the run in progress. */
  #due: (() => Promise<void>) | undefined;

  constructor(clock: Pick<Clock, 'setTimeout'>) {
    this.#clock = clock;
  }

  get isStopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** A signal that aborts when the task is stopped. Each call gives a new one, so that listeners do not pile up. */
  signal(): AbortSignal {
    return AbortSignal.any([this.#stopping.signal]);
  }

  /** A signal that aborts when the task is stopped, or after `timeoutMs`. */
  deadline(timeoutMs: number): AbortSignal {
    return AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(timeoutMs)]);
  }

  /** Schedules a run, replacing any that is already scheduled. A run in progress finishes first, and at most one waits for it. */
  schedule(delayMs: number, work: () => Promise<void>): void {
    if (this.isStopped) return;
    this.#cancel?.();
    this.#cancel = this.#clock.setTimeout(() => {
      if (this.#due === undefined) this.#running = this.#running.then(() => this.#runDue());
      this.#due = work;
    }, delayMs);
  }

  #runDue(): Promise<void> | undefined {
    const work = this.#due;
    this.#due = undefined;
    return work?.();
  }

  /** Resolves when the run in progress has ended. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#cancel?.();
    await this.#running;
  }
}
