/**
 * Lets writes overlap, with the same outcome as if they ran one at a time in their order of arrival. This is
 * optimistic concurrency control with backward validation: a write is planned at once, and planned again if
 * an earlier one changes anything that it read. A condition, a free id or a version therefore still holds
 * when the write is committed.
 */
import { mapConcurrently } from '#client/sdk';

const WRITES_CONCURRENT_MAX = 16;

/** The name that conflicts with every other, for a read or a change that cannot be narrowed down. */
export const EVERYTHING = '*';

/** One attempt at a write. Its names are patients' ids and index terms. */
export interface WriteTurn {
  read(names: Iterable<string>): void;
  /** Call before anything is stored. It throws if the write must be planned again. */
  claim(changes: Iterable<string>): Promise<void>;
}

interface QueuedWrite {
  readonly changes: Set<string>;
  readonly claimed: Promise<void>;
  readonly ended: Promise<void>;
}

export class WriteQueue {
  readonly #running = new Set<QueuedWrite>();

  /** @param task runs at most twice */
  run<T>(task: (turn: WriteTurn) => Promise<T>): Promise<T> {
    return this.#enqueue(async (earlier, publish) => {
      await allEnded(earlier.slice(0, 1 - WRITES_CONCURRENT_MAX));
      const overlapping = earlier.filter((one) => this.#running.has(one));
      const first = new Attempt(overlapping, publish);
      const result = task(first);
      // A refusal, or the finding that nothing has to change, may rest on outdated reads too.
      await result.catch(() => undefined);
      if (await first.isValid()) return await result;
      await allEnded(earlier);
      return await task(new Attempt([], publish));
    });
  }

  /** Runs a task that cannot name its changes in advance, while no other write is being stored. */
  runAlone<T>(task: () => Promise<T>): Promise<T> {
    return this.#enqueue(async (earlier, publish) => {
      publish([EVERYTHING]);
      await allEnded(earlier);
      return await task();
    });
  }

  async drained(): Promise<void> {
    await allEnded([...this.#running]);
  }

  async #enqueue<T>(work: (earlier: QueuedWrite[], publish: Publish) => Promise<T>): Promise<T> {
    const [claimed, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const write = { changes: new Set<string>(), claimed: claimed.promise, ended: ended.promise };
    const earlier = [...this.#running];
    this.#running.add(write);
    try {
      return await work(earlier, (changes) => {
        for (const name of changes) write.changes.add(name);
        claimed.resolve();
      });
    } finally {
      this.#running.delete(write);
      claimed.resolve();
      ended.resolve();
    }
  }
}

type Publish = (changes: Iterable<string>) => void;

const allEnded = (writes: readonly QueuedWrite[]): Promise<unknown> =>
  Promise.all(writes.map(({ ended }) => ended));

class Attempt implements WriteTurn {
  readonly #overlapping: readonly QueuedWrite[];
  readonly #publish: Publish;
  readonly #reads = new Set<string>();
  #isValid: boolean | undefined;

  constructor(overlapping: readonly QueuedWrite[], publish: Publish) {
    this.#overlapping = overlapping;
    this.#publish = publish;
  }

  read(names: Iterable<string>): void {
    for (const name of names) this.#reads.add(name);
  }

  async claim(changes: Iterable<string>): Promise<void> {
    if (!(await this.isValid())) throw new Error('an earlier write changes what this one has read');
    this.#publish(changes);
  }

  /** The first verdict is final, because a write cannot be repeated once it has stored something. */
  async isValid(): Promise<boolean> {
    await Promise.all(this.#overlapping.map(({ claimed }) => claimed));
    const reads = this.#reads;
    return (this.#isValid ??= this.#overlapping.every(
      ({ changes }) =>
        !reads.has(EVERYTHING) && ![...changes].some((name) => name === EVERYTHING || reads.has(name)),
    ));
  }
}

/** Runs independent writes together. After a failure it starts no more, and throws once the others have ended. */
export async function writeTogether<T>(
  items: readonly T[],
  write: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  const attempt = async (item: T): Promise<void> => {
    if (failures.length === 0) await write(item).catch((error: unknown) => failures.push(error));
  };
  await mapConcurrently(items, attempt, WRITES_CONCURRENT_MAX);
  if (failures.length > 0) throw failures[0];
}
