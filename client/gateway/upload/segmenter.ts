import { RECORD_NONCE_BYTES } from '#crypto';
import { READING_BEHIND_MS_MAX } from '../intake/device-reading.ts';
import type { IntakeEntry } from '../queue/codec.ts';
import type { EnrolmentQueue, QueuedObject } from '../queue/queue.ts';
import {
  streamDayEndMs,
  streamForReading,
  streamKey,
  type ReadingStream,
  type StreamObject,
  type StreamSample,
} from './stream.ts';

/** Maximum number of messages that are put into segments in one transaction. */
const MESSAGES_MAX = 20_000;
/**
 * FHIR limits a string to 1 MB, and a day at 1 Hz has 86,400 readings. Readings beyond the limit stay in
 * their segments.
 */
export const SAMPLES_PER_DAY_OBJECT_MAX = 100_000;
const STREAMS_MAX = 16;

export interface SegmenterInit {
  readonly queue: EnrolmentQueue;
  readonly random: (length: number) => Uint8Array;
  /** The delay before a stream is compacted, after its day ends or after late readings. */
  readonly graceMs: number;
}

type NewSegment = Pick<StreamObject, 'stream' | 'samples'> & Partial<Pick<StreamObject, 'covers'>>;

/**
 * Turns messages into segments, merges a stream's unsent segments, and compacts a finished day's segments
 * into one object.
 */
export class Segmenter {
  readonly #init: SegmenterInit;

  constructor(init: SegmenterInit) {
    this.#init = init;
  }

  /** Puts all pending messages into segments, one per stream. @returns the number of segments */
  cut(nowMs: number): number {
    let segments = 0;
    for (;;) {
      const { queue } = this.#init;
      const rows = queue.intake(MESSAGES_MAX);
      const last = rows.at(-1);
      if (last === undefined) return segments;
      const streams = streamsOf(rows.map(({ entry }) => entry));
      queue.transaction(() => {
        for (const found of streams) this.#addSegment(found, nowMs);
        queue.dropIntake(last.seq);
      });
      segments += streams.length;
    }
  }

  /** @returns its sequence number in the queue */
  #addSegment({ stream, samples, covers = [] }: NewSegment, nowMs: number): number {
    const { queue, random, graceMs } = this.#init;
    const waiting = queue.unsentSegment(streamKey(stream));
    const all = [...(waiting?.object.samples ?? []), ...samples];
    if (waiting && all.length <= SAMPLES_PER_DAY_OBJECT_MAX) {
      queue.replace(waiting, {
        ...waiting.object,
        samples: all,
        covers: [...waiting.object.covers, ...covers],
      });
      return waiting.seq;
    }
    const object: StreamObject = { kind: 'segment', stream, samples, covers, amends: null };
    const dueMs = Math.max(streamDayEndMs(stream), nowMs) + graceMs;
    return queue.add({ nonce: random(RECORD_NONCE_BYTES), object, dueMs });
  }

  /** Moves the readings of all provisional segments into permanent ones, one for each stream. */
  settle(nowMs: number): void {
    const { queue } = this.#init;
    queue.transaction(() => {
      const streams = Map.groupBy(queue.provisional(), ({ stream }) => stream);
      for (const segments of streams.values()) {
        for (const part of partsOf(segments)) {
          const [first] = part;
          if (first === undefined) continue;
          const samples = part.flatMap(({ object }) => object.samples);
          const covers = part.map(({ recordId }) => recordId);
          const seq = this.#addSegment({ stream: first.object.stream, samples, covers }, nowMs);
          queue.cover(
            part.map((one) => one.seq),
            seq,
          );
        }
      }
    });
  }

  /** Whether there is a stream to compact. */
  hasDue(nowMs: number): boolean {
    return this.#init.queue.dueStreams(nowMs, 1).length > 0;
  }

  /**
   * Builds the day object of every stream that is due. If a stream already has one, a new version amends it
   * with the late readings.
   *
   * @returns the number of objects built
   */
  compact(nowMs: number): number {
    const { queue } = this.#init;
    let made = 0;
    for (const stream of queue.dueStreams(nowMs, STREAMS_MAX)) {
      queue.transaction(() => {
        if (this.#compactStream(queue.ofStream(stream), nowMs)) made += 1;
      });
    }
    queue.transaction(() => queue.forgetDays(nowMs - 2 * READING_BEHIND_MS_MAX));
    return made;
  }

  #compactStream(objects: readonly QueuedObject[], nowMs: number): boolean {
    const { queue, random } = this.#init;
    const day = objects.findLast(({ object }) => object.kind === 'day');
    const segments = objects.filter(({ object }) => object.kind === 'segment');
    const [first] = segments;
    if (first === undefined) return false;
    const samples = [...(day?.object.samples ?? [])];
    const taken: QueuedObject[] = [];
    for (const segment of segments) {
      if (samples.length + segment.object.samples.length > SAMPLES_PER_DAY_OBJECT_MAX) break;
      samples.push(...segment.object.samples);
      taken.push(segment);
    }
    const left = segments
      .slice(taken.length)
      .filter(({ state }) => state !== 'provisional')
      .map(({ seq }) => seq);
    // These segments will not be compacted. Mark them as covered by 0, an unused sequence number, to exclude
    // them from later compaction.
    queue.cover(left, 0);
    if (taken.length === 0) return false;
    // Segments whose upload has not begun are sent only as part of this object.
    const begun = taken.filter((segment) => !isFresh(segment));
    const object: StreamObject = {
      kind: 'day',
      stream: first.object.stream,
      samples,
      covers: [...(day?.object.covers ?? []), ...begun.map(({ recordId }) => recordId)],
      amends: day?.header ? { recordId: day.recordId, header: day.header } : null,
    };
    const seq = queue.add({ nonce: random(RECORD_NONCE_BYTES), object, dueMs: nowMs });
    const seqs = taken.map((segment) => segment.seq);
    queue.cover(seqs, seq);
    queue.merge(taken.filter(isFresh));
    return true;
  }
}

/** Whether a segment and all its readings have never been part of an upload attempt. */
const isFresh = ({ state, object }: QueuedObject): boolean => state === 'ready' && object.covers.length === 0;

/** Splits segments into groups that each fit into one object. */
function partsOf(segments: readonly QueuedObject[]): QueuedObject[][] {
  const parts: QueuedObject[][] = [];
  let count = Number.POSITIVE_INFINITY;
  for (const segment of segments) {
    const { length } = segment.object.samples;
    count += length;
    if (count > SAMPLES_PER_DAY_OBJECT_MAX) {
      parts.push([]);
      count = length;
    }
    parts.at(-1)?.push(segment);
  }
  return parts;
}

function streamsOf(entries: readonly IntakeEntry[]): { stream: ReadingStream; samples: StreamSample[] }[] {
  const streams = new Map<string, { stream: ReadingStream; samples: StreamSample[] }>();
  for (const { source, readings } of entries) {
    for (const reading of readings) {
      const stream = streamForReading(source, reading);
      const name = streamKey(stream);
      const known = streams.get(name) ?? { stream, samples: [] };
      const { timeMs, values, claimedMs } = reading;
      known.samples.push({ timeMs, values, claimedMs });
      streams.set(name, known);
    }
  }
  return [...streams.values()];
}
