/**
 * Runs tasks one at a time, in the order of the calls. A task never starts before `run` returns, and a failure does not
 * stop the next task. A task that waits for a later task of the same queue waits forever.
 */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(task: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when the tasks queued so far have ended. */
  async drained(): Promise<void> {
    await this.#last;
  }
}

/** Runs tasks with the same key in sequence, and tasks with different keys concurrently. Idle keys use no memory. */
export class KeyedQueue {
  readonly #tails = new Map<string, Promise<unknown>>();

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(task);
    const tail = result.catch(() => undefined);
    this.#tails.set(key, tail);
    try {
      return await result;
    } finally {
      if (this.#tails.get(key) === tail) this.#tails.delete(key);
    }
  }

  /** Resolves when the tasks queued so far have ended. */
  async drained(): Promise<void> {
    await Promise.all(this.#tails.values());
  }
}
