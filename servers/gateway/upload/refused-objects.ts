import type { QueuedObject } from '../queue/queue.ts';

/** The failed uploads of single objects that end a round, in case the refusal concerns the whole lane. */
const FAILURES_PER_ROUND_MAX = 4;

/**
 * The objects of the uploads that were refused. They leave the batches and are tried one by one, after all others and
 * once in each round, so that one refused object holds back no other.
 */
export class RefusedObjects {
  readonly #refused = new Map<number, { readonly month: string; readonly times: number }>();
  /** The errors of this round, by the object's sequence number. */
  readonly #failures = new Map<number, unknown>();

  get seqs(): number[] {
    return [...this.#refused.keys()];
  }

  has({ seq }: QueuedObject): boolean {
    return this.#refused.has(seq);
  }

  add(objects: readonly QueuedObject[], error: unknown): void {
    for (const { seq, month } of objects) {
      this.#refused.set(seq, { month, times: (this.#refused.get(seq)?.times ?? 0) + 1 });
      if (objects.length === 1) this.#failures.set(seq, error);
    }
  }

  delete({ seq }: QueuedObject): void {
    this.#refused.delete(seq);
    this.#failures.delete(seq);
  }

  /** The month's object that was refused least often, unless the round is over. */
  next(month: string): number | undefined {
    if (this.#failures.size >= FAILURES_PER_ROUND_MAX) return undefined;
    const due = [...this.#refused].filter(([seq, one]) => one.month === month && !this.#failures.has(seq));
    return due.toSorted(([, a], [, b]) => a.times - b.times)[0]?.[0];
  }

  /** Starts the next round. @returns the errors of the last one */
  endRound(): unknown[] {
    const errors = [...this.#failures.values()];
    this.#failures.clear();
    return errors;
  }
}
