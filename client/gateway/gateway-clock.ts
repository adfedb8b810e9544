import { MINUTE_MS } from '#base';

/** Maximum time by which a correct clock can lag behind the ledger's time. */
const BEHIND_MS_MAX = 2 * MINUTE_MS;
/** The maximum age of a block that has just been committed. */
const AHEAD_MS_MAX = 10 * MINUTE_MS;

export interface ClockSources {
  /** The machine's clock, Unix milliseconds; may be wrong and may jump. */
  wall(): number;
  /** Monotonic time in milliseconds. */
  monotonic(): number;
}

/**
 * The clock against which readings' times are checked. It advances with the monotonic clock, so a jump of the
 * machine's clock has no effect, and it is corrected by the times of committed blocks.
 */
export class GatewayClock {
  readonly #sources: ClockSources;
  #base: number;
  #since: number;

  /**
   * @param floorMs the latest time that an earlier run saw; a machine whose clock has been reset starts from
   * there
   */
  constructor(sources: ClockSources, floorMs: number) {
    this.#sources = sources;
    this.#base = Math.max(sources.wall(), floorMs);
    this.#since = sources.monotonic();
  }

  now(): number {
    return Math.round(this.#base + (this.#sources.monotonic() - this.#since));
  }

  /**
   * Corrects the clock by a block's time.
   *
   * @param isFresh the block has just been committed, so a clock that is far ahead of it is wrong
   */
  observe(ledgerMs: number, isFresh: boolean): void {
    const [now, wall] = [this.now(), this.#sources.wall()];
    const isRight = (time: number): boolean =>
      time >= ledgerMs - BEHIND_MS_MAX && (!isFresh || time <= ledgerMs + AHEAD_MS_MAX);
    if (isRight(wall) && (isFresh || Math.abs(wall - now) <= BEHIND_MS_MAX || !isRight(now))) this.#set(wall);
    else if (!isRight(now)) this.#set(ledgerMs);
  }

  #set(timeMs: number): void {
    this.#base = timeMs;
    this.#since = this.#sources.monotonic();
  }
}
