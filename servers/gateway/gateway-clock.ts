import { MINUTE_MS } from '#base';
import { isTimely } from './intake/device-reading.ts';

/** Maximum time by which a correct clock can lag behind the ledger's time. */
const BEHIND_MS_MAX = 2 * MINUTE_MS;
/** The maximum age of a block that has just been committed. */
const AHEAD_MS_MAX = 10 * MINUTE_MS;
/** Minimum time between two requests to the ledger that readings cause. */
const CHECK_MS_MIN = 15_000;

export interface ClockSources {
  /** The machine's clock, Unix milliseconds; may be wrong and may jump. */
  wall(): number;
  /** Monotonic time in milliseconds. */
  monotonic(): number;
}

/**
 * The clock against which readings' times are checked. It advances with the monotonic clock, so a jump of the
 * machine's clock has no effect, and it is corrected by the times of committed blocks. The monotonic clock stops
 * while the machine sleeps, so after a start or a jump the time is unsettled until the ledger confirms it.
 */
export class GatewayClock {
  readonly #sources: ClockSources;
  #base: number;
  #since: number;
  /** The time of the newest block, when it was last asked for. A stalled node's is old. */
  #ledgerMs: number | undefined;
  /** How far the machine's clock was ahead when the ledger last confirmed the time. */
  #settledOffsetMs = Number.NaN;
  #check: { readonly wallMs: number; readonly isAnswered: Promise<boolean> } | undefined;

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

  get isSettled(): boolean {
    return Math.abs(this.#sources.wall() - this.now() - this.#settledOffsetMs) <= BEHIND_MS_MAX;
  }

  /** The earliest that it can be, so that a clock that may be ahead makes no reading too old to alert. */
  earliest(): number {
    return this.isSettled ? this.now() : Math.min(this.now(), this.#ledgerMs ?? 0);
  }

  /**
   * The time by which to judge a source's readings. Before the source's clock is called wrong, the ledger is asked. If
   * that settles nothing, a source is believed when it agrees with the machine or with the newest block.
   * @param newestMs the time of the newest reading
   * @param ask makes this clock observe the newest block
   * @returns undefined if it is unknown whose clock is wrong
   */
  async timeFor(newestMs: number, ask: () => Promise<void>): Promise<number | undefined> {
    if (isTimely(newestMs, this.now())) return this.now();
    const wallMs = this.#sources.wall();
    if (this.#check === undefined || Math.abs(wallMs - this.#check.wallMs) >= CHECK_MS_MIN)
      this.#check = {
        wallMs,
        isAnswered: ask().then(
          () => true,
          () => false,
        ),
      };
    if ((await this.#check.isAnswered) && this.isSettled) return this.now();
    return [this.now(), wallMs, this.#ledgerMs ?? wallMs].find((time) => isTimely(newestMs, time));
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
    // An old block would agree with the machine only by chance. Alone, it never sets the clock back.
    const agrees = wall >= ledgerMs - BEHIND_MS_MAX && wall <= ledgerMs + AHEAD_MS_MAX;
    if (agrees) this.#set(wall);
    else if (!isRight(now)) this.#set(ledgerMs);
    this.#ledgerMs = ledgerMs;
    if (agrees || isFresh) this.#settledOffsetMs = wall - this.now();
  }

  #set(timeMs: number): void {
    this.#base = timeMs;
    this.#since = this.#sources.monotonic();
  }
}
