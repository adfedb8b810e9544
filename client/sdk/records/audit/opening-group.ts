import { sleep } from '#base';

/** An allergy must not wait long for a slow part of its screen. */
const WAIT_MS_MAX = 200;
const POLL_MS = 50;

/** The concurrent openings of one action. Their audit lines wait for each other, so that they share a block. */
export class OpeningGroup {
  readonly #preparing = new Set<Promise<unknown>>();
  #gathering: Promise<void> | undefined;

  /** Adds an opening that will know its records once `headers` has settled. */
  add(headers: Promise<unknown>): void {
    const settled: Promise<unknown> = Promise.allSettled([headers]).then(() =>
      this.#preparing.delete(settled),
    );
    this.#preparing.add(settled);
  }

  /** Resolves for all callers at once, when every opening has its headers or the time is up. */
  gathered(): Promise<void> {
    return (this.#gathering ??= this.#gather());
  }

  async #gather(): Promise<void> {
    const untilMs = performance.now() + WAIT_MS_MAX;
    do {
      if (this.#preparing.size > 0) await Promise.race([Promise.all(this.#preparing), sleep(POLL_MS)]);
      // Let the openings that begin in this turn of the event loop join.
      await sleep(0);
    } while (this.#preparing.size > 0 && performance.now() < untilMs);
    this.#gathering = undefined;
  }
}
