import { abnormalValues, type FlaggedReading } from '../intake/device-reading.ts';

/** Readings of one segment, so that its text stays below what FHIR allows. */
const READINGS_MAX = 80_000;
/** After so long a value that is no further out than before is told again. */
const ALERT_REPEAT_MS = 60 * 60_000;
/** When the disk did not take the segments. */
const RETRY_MS = 15_000;

export interface FlushPolicyInit {
  /** Between segments while somebody looks, and between alerts. */
  readonly segmentMs: number;
  /** Between segments when nobody does. */
  readonly quietMs: number;
}

/**
 * When the readings that wait are sealed. A segment costs the ledger the same for good, however much is in it, so they wait
 * long; but not while somebody looks at the patient or nobody knows whether, nor when a value is out of the usual: that goes
 * out at once, and again when it gets worse. All times are of a clock that never goes back.
 */
export class FlushPolicy {
  /** True also while the node does not say. */
  isWatched = true;
  readonly #init: FlushPolicyInit;
  #readings = 0;
  #firstMs = 0;
  #cutMs = Number.NEGATIVE_INFINITY;
  /** When the last attempt failed. */
  #failedMs: number | undefined;
  #alertMs = Number.NEGATIVE_INFINITY;
  #isAlert = false;
  #isUrgent = false;
  /** By sign and side, the value furthest out. */
  readonly #told = new Map<string, { readonly value: number; readonly atMs: number }>();

  constructor(init: FlushPolicyInit) {
    this.#init = init;
  }

  /** Readings that are on the disk now. */
  addReadings(readings: readonly FlaggedReading[], nowMs: number): void {
    if (this.#readings === 0) this.#firstMs = nowMs;
    this.#readings += readings.length;
    for (const { sign, side, value } of readings.flatMap(abnormalValues)) {
      const name = `${sign}/${side}`;
      const told = this.#told.get(name);
      const isFurther = told === undefined || (side === 'low' ? value < told.value : value > told.value);
      if (!isFurther && nowMs - told.atMs < ALERT_REPEAT_MS) continue;
      this.#told.set(name, { value, atMs: nowMs });
      this.#isAlert = true;
    }
  }

  /** What waits is sealed at the next tick, however recently a segment went out. */
  hurry(): void {
    this.#isUrgent = this.#readings > 0;
  }

  isDue(nowMs: number): boolean {
    const { segmentMs, quietMs } = this.#init;
    if (this.#failedMs !== undefined) return nowMs - this.#failedMs >= RETRY_MS;
    if (this.#readings === 0) return false;
    return (
      this.#isUrgent ||
      (this.#isAlert && nowMs - this.#alertMs >= segmentMs) ||
      (this.isWatched && nowMs - this.#cutMs >= segmentMs) ||
      nowMs - this.#firstMs >= quietMs ||
      this.#readings >= READINGS_MAX
    );
  }

  /** Seals all that waits by `cut`. @throws what that throws */
  flush(nowMs: number, cut: () => void): void {
    this.#failedMs = nowMs;
    cut();
    this.#failedMs = undefined;
    this.#cutMs = nowMs;
    if (this.#isAlert) this.#alertMs = nowMs;
    this.#isAlert = false;
    this.#isUrgent = false;
    this.#readings = 0;
  }
}
