/** Concurrent requests for one long job: enough to hide the round trip without overloading the node. */
export const REQUESTS_CONCURRENT = 6;

/** Maps the items in order, with at most `limit` calls in flight. It stops at the first failure. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  map: (item: T, index: number) => Promise<R>,
  limit = REQUESTS_CONCURRENT,
): Promise<R[]> {
  const results: R[] = [];
  const entries = items.entries();
  let hasFailed = false;
  const work = async (): Promise<void> => {
    for (const [index, item] of entries) {
      if (hasFailed) return;
      try {
        results[index] = await map(item, index);
      } catch (error) {
        hasFailed = true;
        throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, work));
  return results;
}

/** Runs tasks one at a time, in the order of the calls. A failure does not stop the next task. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when the tasks queued so far have ended. */
  async drained(): Promise<void> {
    await this.#last;
  }
}
