import { RECORD_NONCE_BYTES } from '#crypto';
import { isSpotMeasure } from '#client/clinical';
import type { FlaggedReading } from '../intake/device-reading.ts';
import type { IntakeEntry } from '../queue/codec.ts';
import type { EnrolmentQueue } from '../queue/queue.ts';
import {
  streamDayEndMs,
  streamForReading,
  streamKey,
  type ReadingStream,
  type StreamObject,
  type StreamSample,
} from './stream.ts';

/** The maximum number of objects in an upload, which is what one anchor holds. */
export const OBJECTS_MAX = 64;
/** Maximum number of messages that are put into segments in one transaction. */
const MESSAGES_MAX = 20_000;
/** FHIR limits a string to 1 MB. The remainder is for the marks of gaps. */
const CHARACTERS_MAX = 800_000;
/** The least that a sample counts for. An object then holds up to 100,000, and a day at 1 Hz has 86,400. */
const SAMPLE_CHARACTERS_MIN = 8;
/** Enough for an ambulatory cuff, at one reading every 15 minutes. More come from a monitor, and go into segments. */
const SPOTS_PER_DAY_MAX = 100;

export interface SegmenterInit {
  readonly queue: EnrolmentQueue;
  readonly random: (length: number) => Uint8Array;
  /** The delay before a stream is merged, after its day ends or after late readings. */
  readonly graceMs: number;
}

interface StreamReadings {
  readonly stream: ReadingStream;
  readonly readings: FlaggedReading[];
}

/**
 * Turns messages into objects, and merges the provisional ones. A permanent record belongs to the chart, where people
 * may erase, withhold or correct it, so its readings are never written again. Late readings get a record of their own.
 */
export class Segmenter {
  readonly #init: SegmenterInit;
  #isCompacting = false;

  constructor(init: SegmenterInit) {
    this.#init = init;
  }

  /** Puts all pending messages into objects. @returns the number of their streams */
  cut(nowMs: number): number {
    let count = 0;
    for (;;) {
      const { queue } = this.#init;
      const rows = queue.intake(MESSAGES_MAX);
      const last = rows.at(-1);
      if (last === undefined) return count;
      const streams = streamsOf(rows.map(({ entry }) => entry));
      queue.transaction(() => {
        for (const found of streams) this.#add(found, nowMs);
        queue.dropIntake(last.seq);
      });
      count += streams.length;
    }
  }

  #add({ stream, readings }: StreamReadings, nowMs: number): void {
    const { queue, random, graceMs } = this.#init;
    const dueMs = Math.max(streamDayEndMs(stream), nowMs) + graceMs;
    const add = (nonce: Uint8Array, kind: StreamObject['kind'], samples: readonly StreamSample[]): void =>
      queue.add({ nonce, object: { kind, stream, samples, covers: [], amends: null }, dueMs });
    if (isSpotMeasure(stream.code) && queue.spotsOf(stream) + readings.length <= SPOTS_PER_DAY_MAX) {
      // The id follows from the reading, so the ledger refuses it if a restored gateway sends it again.
      for (const reading of readings) add(queue.nonceFor(nameOf(stream, reading)), 'spot', [reading]);
      return;
    }
    const waiting = queue.unsentSegment(stream);
    const samples = [...(waiting?.object.samples ?? []), ...readings];
    if (waiting && totalCharacters(samples) <= CHARACTERS_MAX)
      queue.replace(waiting, { ...waiting.object, samples });
    else
      for (const part of groupsThatFit(readings, sampleCharacters))
        add(random(RECORD_NONCE_BYTES), 'segment', part);
  }

  /** Whether a stream's day is over, so that its provisional objects are to be merged. */
  hasDue(nowMs: number): boolean {
    return this.#init.queue.dueStreams(nowMs).length > 0;
  }

  /** Merges if a day is over. Unsent objects may belong to that day, so it waits for them; see `resume`. */
  compact(nowMs: number): void {
    this.#isCompacting = true;
    this.resume(nowMs);
  }

  /** Goes on with `compact`, once nothing is unsent or the rest cannot be sent. */
  resume(nowMs: number, { despiteUnsent = false } = {}): void {
    if (!this.#isCompacting || (this.#init.queue.waitingObjects > 0 && !despiteUnsent)) return;
    this.#isCompacting = false;
    if (this.hasDue(nowMs)) this.merge(nowMs);
  }

  /**
   * Queues the objects that replace the provisional ones: a day object for each stream that is due, and a segment for
   * each other. The first anchor removes every provisional record, so these stay if one anchor cannot hold the result.
   */
  merge(nowMs: number): void {
    const { queue, random } = this.#init;
    if (queue.count('replacing') > 0) return;
    const due = new Set(queue.dueStreams(nowMs));
    const groups = [...Map.groupBy(queue.list('provisional'), ({ stream }) => stream).values()].flatMap(
      (segments) => groupsThatFit(segments, ({ object }) => totalCharacters(object.samples)),
    );
    queue.transaction(() => {
      if (groups.length > OBJECTS_MAX) return queue.keepProvisional();
      for (const group of groups) {
        const [first] = group;
        const object: StreamObject = {
          kind: due.has(first.stream) ? 'day' : 'segment',
          stream: first.object.stream,
          samples: group.flatMap((one) => one.object.samples),
          covers: group.map(({ recordId }) => recordId),
          amends: null,
        };
        queue.add({ nonce: random(RECORD_NONCE_BYTES), object, dueMs: nowMs, state: 'replacing' });
      }
    });
  }
}

const nameOf = ({ source }: ReadingStream, { code, n, claimedMs, timeMs, values }: FlaggedReading): string =>
  [source, code, n, claimedMs ?? timeMs, ...values].join('/');

/** The characters that a sample adds to the longest string of its Observation. */
const sampleCharacters = ({ values, claimedMs }: StreamSample): number =>
  Math.max(SAMPLE_CHARACTERS_MIN, ...[claimedMs ?? 0, ...values].map((one) => String(one).length + 1));

const totalCharacters = (samples: readonly StreamSample[]): number =>
  samples.reduce((sum, sample) => sum + sampleCharacters(sample), 0);

/** Splits readings or segments into groups that each fit into one object. */
function groupsThatFit<T>(parts: readonly T[], charactersOf: (part: T) => number): [T, ...T[]][] {
  const groups: [T, ...T[]][] = [];
  let count = 0;
  for (const part of parts) {
    const [last, length] = [groups.at(-1), charactersOf(part)];
    count += length;
    if (last !== undefined && count <= CHARACTERS_MAX) last.push(part);
    else {
      groups.push([part]);
      count = length;
    }
  }
  return groups;
}

function streamsOf(entries: readonly IntakeEntry[]): StreamReadings[] {
  const streams = new Map<string, StreamReadings>();
  for (const { source, readings } of entries) {
    for (const reading of readings) {
      const stream = streamForReading(source, reading);
      const name = streamKey(stream);
      const known = streams.get(name) ?? { stream, readings: [] };
      known.readings.push(reading);
      streams.set(name, known);
    }
  }
  return [...streams.values()];
}
