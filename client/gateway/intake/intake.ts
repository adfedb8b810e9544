import { GatewayError } from '../gateway-error.ts';
import type { IntakeEntry } from '../queue/codec.ts';
import { QUEUE_BYTES_MAX, type EnrolmentQueue } from '../queue/queue.ts';
import type { QueueDatabase } from '../queue/database.ts';
import { decodeDeviceMessage, flagReading, type FlaggedReading } from './device-reading.ts';
import { advanceCounters, type CounterGaps, type SourceCounters } from './source-counters.ts';

export const SOURCES_MAX = 4_096;
/** Messages that arrive within this time share one sync of the disk. */
const GROUP_MS = 4;
/** Messages that wait for the disk at once; a sender beyond that waits for an answer anyway. */
const PENDING_MAX = 4_096;

/** What a source is told: its readings are on the gateway's disk. */
export interface IntakeAcknowledgement {
  readonly accepted: number;
  /** Of these, how many were flagged. */
  readonly flagged: number;
  /** The counter behind the highest that was taken. */
  readonly next: number;
  /** Runs of lower counters that did not come, if there are any: they are taken whenever they come. */
  readonly missing?: CounterGaps;
}

/** Where the readings of a message go. */
export interface IntakeLane {
  /** Hex. */
  readonly patient: string;
  readonly queue: Pick<EnrolmentQueue, 'lane' | 'accept' | 'countersOf' | 'waitingOf'>;
  /** Told of readings when they are on the disk. */
  readonly onTaken?: (readings: readonly FlaggedReading[]) => void;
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
 * Takes messages of authenticated sources: shape, counters, flags, then the disk. An answer means that the readings
 * survive a power cut; a message without an answer is sent again, and counters tell what is there already.
 */
export class Intake {
  readonly #file: QueueDatabase;
  readonly #now: () => number;
  readonly #bytesMax: number;
  readonly #counters = new Map<string, SourceCounters>();
  #pending: Pending[] = [];
  #timer: NodeJS.Timeout | undefined;
  #sources: number;
  #failure: GatewayError | undefined;

  constructor(init: { file: QueueDatabase; now: () => number; bytesMax?: number }) {
    this.#file = init.file;
    this.#now = init.now;
    this.#bytesMax = init.bytesMax ?? QUEUE_BYTES_MAX;
    this.#sources = init.file.sources;
  }

  /**
   * All readings of a message or none.
   * @throws GatewayError `message-too-large`, `message-malformed`, `other-patient`, `code-unknown`, `unit-mismatch`,
   * `out-of-order`, `replayed` with the counter to go on with, `sources-full`, `share-full`, `queue-full`, `queue-failed`
   */
  accept(lane: IntakeLane, source: string, message: Uint8Array): Promise<IntakeAcknowledgement> {
    const { queue, patient } = lane;
    const readings = decodeDeviceMessage(message, patient);
    const name = `${queue.lane}/${source}`;
    const before = this.#counters.get(name) ?? queue.countersOf(source);
    const numbers = readings.map(({ n }) => n);
    const counters = advanceCounters(before, numbers);
    if (counters === undefined) throw new GatewayError('replayed', { next: before.last + 1 });
    this.#requireRoom(queue, source);
    if (before.last === 0) {
      if (this.#sources >= SOURCES_MAX) throw new GatewayError('sources-full', { sourcesMax: SOURCES_MAX });
      this.#sources += 1;
    }
    const nowMs = this.#now();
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

  /** Why nothing can be written, while that is so. */
  get failure(): GatewayError | undefined {
    return this.#failure;
  }

  /** Puts what waits on the disk now, and answers. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const pending = this.#pending;
    this.#pending = [];
    if (pending.length === 0) return;
    try {
      this.#file.transaction(() => {
        for (const { lane, entry, counters } of pending) lane.queue.accept(entry, counters);
      });
      this.#failure = undefined;
    } catch (error) {
      // What was counted was not kept: the counters of the disk hold again.
      this.#counters.clear();
      this.#sources = this.#file.sources;
      this.#failure =
        error instanceof GatewayError ? error : new GatewayError('queue-failed', {}, { cause: error });
      for (const { reject } of pending) reject(error);
      return;
    }
    for (const { lane, entry, resolve, answer } of pending) {
      lane.onTaken?.(entry.readings);
      resolve(answer);
    }
  }

  /** What is left of the disk when half of it is in use belongs to those who have taken less than their share. */
  #requireRoom(queue: IntakeLane['queue'], source: string): void {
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
