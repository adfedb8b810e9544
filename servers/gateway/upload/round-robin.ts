/** The maximum number of lanes that send at a time. The others wait in a queue. */
const SENDING_MAX = 4;

/**
 * A round-robin scheduler for uploads. Each entry sends one batch and goes to the back of the queue if it has
 * more, so a large backlog does not delay the others.
 */
export class RoundRobin<T> {
  readonly #turn: (one: T) => Promise<boolean>;
  #line: T[] = [];
  readonly #sending = new Map<T, Promise<void>>();
  readonly #askedAgain = new Set<T>();
  #isEnded = false;

  /** @param turn sends one batch; resolves with whether there is more; never rejects */
  constructor(turn: (one: T) => Promise<boolean>) {
    this.#turn = turn;
  }

  enqueue(one: T): void {
    if (this.#sending.has(one)) this.#askedAgain.add(one);
    else if (!this.#line.includes(one)) this.#line.push(one);
    this.#next();
  }

  /** Whether this entry is sending now. */
  isSending(one: T): boolean {
    return this.#sending.has(one);
  }

  /** Stops scheduling, and resolves when the uploads in progress have finished. */
  async stop(): Promise<void> {
    this.#isEnded = true;
    this.#line = [];
    await Promise.all(this.#sending.values());
  }

  #next(): void {
    while (!this.#isEnded && this.#sending.size < SENDING_MAX) {
      const one = this.#line.shift();
      if (one === undefined) return;
      this.#sending.set(one, this.#take(one));
    }
  }

  async #take(one: T): Promise<void> {
    const hasMore = await this.#turn(one);
    this.#sending.delete(one);
    if (this.#askedAgain.delete(one) || hasMore) this.enqueue(one);
    else this.#next();
  }
}
