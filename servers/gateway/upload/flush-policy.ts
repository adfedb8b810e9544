import { HOUR_MS, MINUTE_MS } from '#base';
import { EPISODE_GAP_MS } from '#client/clinical';
import { abnormalValues, type FlaggedReading } from '../intake/device-reading.ts';
import type { Screening } from './urgent-screen.ts';

/** The maximum number of readings in a segment, which keeps its text below FHIR's size limit. */
const READINGS_MAX = 80_000;
/** After this long an abnormal value is reported again, even if it has not worsened. */
const ALERT_REPEAT_MS = HOUR_MS;
/**
 * The longest wait for a reading of an open episode. Readers take 30 minutes without a reading for silence, and some sensors
 * report only every 15.
 */
const EPISODE_WAIT_MS = 10 * MINUTE_MS;
/** The delay before a retry when segments could not be written to disk. */
const RETRY_MS = 15_000;

export interface FlushPolicyInit {
  /** The time between segments while somebody views the patient, and between alerts. */
  readonly segmentMs: number;
  /** The time between segments while nobody views the patient. */
  readonly quietMs: number;
}

/**
 * Decides when waiting readings are sealed into a segment. Every segment has the same permanent cost on the
 * ledger regardless of its size, so readings normally wait a long time. The wait is shorter while somebody is
 * viewing the patient, or while the gateway cannot tell. An abnormal value is sent at once, and again if it
 * worsens. So are an episode's alerts and its recovery. All times are monotonic.
 */
export class FlushPolicy {
  /** Whether somebody is viewing the patient. Assumed to be true until the node has responded. */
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
  /** Since when a reading of an open episode has been waiting. */
  #episodeMs: number | undefined;
  #assumedUntilMs = Number.NEGATIVE_INFINITY;
  /** The most extreme value reported so far, keyed by vital sign and direction (high or low). */
  readonly #told = new Map<string, { readonly value: number; readonly atMs: number }>();

  constructor(init: FlushPolicyInit) {
    this.#init = init;
  }

  /** Notes readings that have been written to disk. */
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

  /** Notes what the readings that were just added did to the patient's episodes. */
  addEvents(events: Screening['events'], nowMs: number): void {
    if (events.has('inside') || nowMs < this.#assumedUntilMs) this.#episodeMs ??= nowMs;
    if ([...events].some((event) => event !== 'inside')) this.hurry();
  }

  /** After a restart or new limits, an episode may be open that the gateway does not know. Its recovery must not wait. */
  assumeEpisode(nowMs: number): void {
    this.#assumedUntilMs = nowMs + EPISODE_GAP_MS;
  }

  /** Seals the waiting readings at the next tick, even if a segment was just sent. */
  hurry(): void {
    this.#isUrgent = this.#readings > 0;
  }

  /** Whether the last `flush` failed. */
  get hasFailed(): boolean {
    return this.#failedMs !== undefined;
  }

  isDue(nowMs: number): boolean {
    const { segmentMs, quietMs } = this.#init;
    if (this.#failedMs !== undefined) return nowMs - this.#failedMs >= RETRY_MS;
    if (this.#readings === 0) return false;
    return (
      this.#isUrgent ||
      nowMs - (this.#episodeMs ?? nowMs) >= EPISODE_WAIT_MS ||
      (this.#isAlert && nowMs - this.#alertMs >= segmentMs) ||
      (this.isWatched && nowMs - this.#cutMs >= segmentMs) ||
      nowMs - this.#firstMs >= quietMs ||
      this.#readings >= READINGS_MAX
    );
  }

  /** Seals all waiting readings by calling `cut`. @throws what `cut` throws */
  flush(nowMs: number, cut: () => void): void {
    this.#failedMs = nowMs;
    cut();
    this.#failedMs = undefined;
    this.#cutMs = nowMs;
    if (this.#isAlert) this.#alertMs = nowMs;
    this.#isAlert = false;
    this.#isUrgent = false;
    this.#episodeMs = undefined;
    this.#readings = 0;
  }
}
