import { GatewayError } from '../gateway-error.ts';
import type { AppHistory } from '../queue/app-history.ts';
import type { IntakeEntry } from '../queue/codec.ts';
import { QUEUE_BYTES_MAX, type EnrolmentQueue } from '../queue/queue.ts';
import type { QueueDatabase } from '../queue/database.ts';
import type { AppBatch } from './app-readings.ts';
import { flagReading, type DeviceReading, type FlaggedReading } from './device-reading.ts';
import { advanceCounters, type CounterGaps, type SourceCounters } from './source-counters.ts';
import type { StoredReadings } from './stored-readings.ts';

export const SOURCES_MAX = 4_096;
/** The group commit window: messages that arrive within this time share one fsync. */
const GROUP_MS = 4;
/** The maximum number of messages waiting to be written to disk. */
const PENDING_MAX = 4_096;

/** Tells a source that its readings are on the gateway's disk. */
export interface IntakeAcknowledgement {
  readonly accepted: number;
  /** The number of accepted readings that were flagged. */
  readonly flagged: number;
  /** The counter after the highest one accepted. */
  readonly next: number;
  /** Ranges of lower counters that have not arrived, if any. They are accepted whenever they arrive. */
  readonly missing?: CounterGaps;
}

/** Tells an app that its readings are on disk. Repeats count as accepted, so that nobody can test a guess. */
export interface AppAcknowledgement {
  readonly accepted: number;
  readonly skipped: number;
}

/** The destination of a message's readings. */
export interface IntakeLane {
  /** The patient's id in hex. */
  readonly patient: string;
  readonly queue: Pick<EnrolmentQueue, 'lane' | 'accept' | 'countersOf' | 'waitingOf'>;
  /** Called once readings are on disk. */
  readonly onTaken?: (readings: readonly FlaggedReading[], source: string) => void;
}

interface Pending {
  readonly lane: IntakeLane;
  readonly entry: IntakeEntry;
  readonly counters: SourceCounters;
  readonly answer: IntakeAcknowledgement;
  readonly resolve: (answer: IntakeAcknowledgement) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Accepts messages from authenticated sources. It validates them, checks their counters, flags readings and
 * writes them to disk. An acknowledgement means that the readings survive a power cut. A source resends an
 * unacknowledged message, and the counters detect duplicates.
 */
export class Intake {
  readonly #file: QueueDatabase;
  readonly #bytesMax: number;
  readonly #stored: StoredReadings | undefined;
  readonly #counters = new Map<string, SourceCounters>();
  #pending: Pending[] = [];
  #timer: NodeJS.Timeout | undefined;
  /** The sources whose first message is not on disk yet. */
  #newSources = 0;
  #failure: GatewayError | undefined;

  constructor(init: { file: QueueDatabase; bytesMax?: number; stored?: StoredReadings | undefined }) {
    this.#stored = init.stored;
    this.#file = init.file;
    this.#bytesMax = init.bytesMax ?? QUEUE_BYTES_MAX;
  }

  /**
   * Accepts all readings of a message or none.
   *
   * @throws GatewayError `replayed` with the next counter, `sources-full`, `share-full`, `queue-full`,
   * `queue-failed`
   */
  accept(
    lane: IntakeLane,
    source: string,
    readings: readonly DeviceReading[],
    nowMs: number,
  ): Promise<IntakeAcknowledgement> {
    const { queue } = lane;
    const name = `${queue.lane}/${source}`;
    const before = this.#counters.get(name) ?? queue.countersOf(source);
    const numbers = readings.map(({ n }) => n);
    const counters = advanceCounters(before, numbers);
    if (counters === undefined) throw new GatewayError('replayed', { next: before.last + 1 });
    this.#requireRoom(queue, source, nowMs);
    if (before.last === 0) {
      if (this.#file.sources + this.#newSources >= SOURCES_MAX)
        throw new GatewayError('sources-full', { sourcesMax: SOURCES_MAX });
      this.#newSources += 1;
    }
    const judged = readings.map((reading) => flagReading(reading, nowMs));
    this.#counters.set(name, counters);
    const flagged = judged.filter(({ flags }) => flags.length > 0).length;
    const { promise, resolve, reject } = Promise.withResolvers<IntakeAcknowledgement>();
    const { last, gaps } = counters;
    const missing = gaps.length === 0 ? {} : { missing: gaps };
    const answer = { accepted: judged.length, flagged, next: last + 1, ...missing };
    this.#pending.push({ lane, entry: { source, readings: judged }, counters, answer, resolve, reject });
    this.#timer ??= setTimeout(() => this.flush(), GROUP_MS);
    return promise;
  }

  /**
   * Stores the readings that an app has not sent before. They are on disk when it returns.
   * @throws GatewayError `share-full`, `queue-full`, `queue-failed`
   */
  acceptBatch(
    lane: IntakeLane & { readonly history: AppHistory },
    source: string,
    batch: AppBatch,
    nowMs: number,
  ): AppAcknowledgement {
    const { queue, history } = lane;
    this.#requireRoom(queue, source, nowMs);
    const { readings, answer } = this.#write(() => {
      const { fresh, overflow } = history.add(source, batch.readings, nowMs, batch.isUrgent);
      const missing = this.#stored?.missing(lane.patient, source, fresh) ?? fresh;
      if (missing.length > 0) queue.accept({ source, readings: missing }, queue.countersOf(source));
      const skipped = batch.skipped + overflow;
      const lastReadingMs = fresh.reduce(
        (last, { timeMs }) => Math.max(last ?? 0, timeMs),
        history.activity.lastReadingMs,
      );
      history.note({ lastReadingMs, skipped, refusal: batch.averaged > 0 ? 'readings-averaged' : null });
      const count = batch.thinned + overflow;
      if (count > 0) history.note({ thinned: { count, timeMs: nowMs } });
      return { readings: missing, answer: { accepted: batch.readings.length - overflow, skipped } };
    });
    if (readings.length > 0) lane.onTaken?.(readings, source);
    return answer;
  }

  /** Why no reading is accepted: a full queue, or the last write error until a write succeeds again. */
  get failure(): GatewayError | undefined {
    const bytesMax = this.#bytesMax;
    return (
      this.#failure ??
      (this.#file.bytes >= bytesMax ? new GatewayError('queue-full', { bytesMax }) : undefined)
    );
  }

  /** Writes the pending messages to disk now, and acknowledges them. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const pending = this.#pending;
    this.#pending = [];
    this.#newSources = 0;
    if (pending.length === 0) return;
    try {
      this.#write(() => {
        for (const { lane, entry, counters } of pending) lane.queue.accept(entry, counters);
      });
    } catch (error) {
      // Nothing was stored, so fall back to the counters on disk.
      this.#counters.clear();
      for (const { reject } of pending) reject(error);
      return;
    }
    for (const { lane, entry, resolve, answer } of pending) {
      lane.onTaken?.(entry.readings, entry.source);
      resolve(answer);
    }
  }

  #write<T>(work: () => T): T {
    try {
      const result = this.#file.transaction(work);
      this.#failure = undefined;
      return result;
    } catch (cause) {
      this.#failure = cause instanceof GatewayError ? cause : new GatewayError('queue-failed', {}, { cause });
      throw this.#failure;
    }
  }

  /**
   * Once the queue is half full, the copies of stored readings make room. The remaining space is reserved for
   * sources that have used less than their share.
   */
  #requireRoom(queue: IntakeLane['queue'], source: string, nowMs: number): void {
    if (this.#file.bytes >= this.#bytesMax / 2) this.#file.evictStored(nowMs);
    const [bytes, bytesMax] = [this.#file.bytes, this.#bytesMax];
    if (this.#pending.length >= PENDING_MAX || bytes >= bytesMax)
      throw new GatewayError('queue-full', { bytesMax });
    if (bytes < bytesMax / 2) return;
    const own = queue.waitingOf(source);
    const { readings, sources } = this.#file.waitingReadings;
    const others = sources + (own === 0 ? 1 : 0);
    const readingsMax = Math.floor((readings * bytesMax) / bytes / Math.max(1, others));
    if (own > 0 && own >= readingsMax) throw new GatewayError('share-full', { readingsMax });
  }
}
