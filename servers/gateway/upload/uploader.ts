import type { WriterLimits } from '#client/clinical';
import {
  ClientError,
  isLedgerRefusal,
  isTransientError,
  provisionalFrom,
  readProvisionalRecords,
  type PhrClient,
} from '#client/sdk';
import type { GatewayClock } from '../gateway-clock.ts';
import { GatewayError } from '../gateway-error.ts';
import type { EnrolmentQueue, ProvisionalSize, QueuedObject } from '../queue/queue.ts';
import { RefusedObjects } from './refused-objects.ts';
import { OBJECTS_MAX, type Segmenter } from './segmenter.ts';
import { GATEWAY_CATEGORY, streamUploadRecord } from './stream.ts';
import { UrgentScreen, type Screening } from './urgent-screen.ts';

/** The maximum number of readings in an upload, which bounds memory after an outage. */
const SAMPLES_MAX = 400_000;
/** The number of provisional objects, and their size in the queue, at which they are replaced. The ledger allows 1,024. */
const PROVISIONAL_MAX = 512;
const PROVISIONAL_BYTES_MAX = 4 * 1024 * 1024;

export interface QueueUploaderInit {
  readonly queue: EnrolmentQueue;
  readonly segmenter: Segmenter;
  /** The parts of the client that the uploader uses. */
  readonly client: Pick<PhrClient, 'head' | 'read'> & {
    readonly records: Pick<PhrClient['records'], 'upload' | 'anchored' | 'canWrite'>;
  };
  readonly clock: GatewayClock;
  readonly patient: Uint8Array;
  /** This gateway's own id. */
  readonly writer: Uint8Array;
  /** Fetches the patient's limits as they are now. */
  readonly limits: (signal: AbortSignal) => Promise<WriterLimits>;
  /** Whether the network has restarted since the queue was last compared with the ledger. */
  readonly isRepairDue: () => boolean;
  readonly onAnchored?: (objects: readonly QueuedObject[], height: number) => void;
}

/** An anchor's effect on the lane's provisional records: it joins them, replaces them or makes them permanent. */
type AnchorMode = 'provisional' | 'replacing' | 'permanent';

/**
 * Uploads queued objects exactly once. Their nonces are on disk before anything is sent, an object that may
 * have been sent is looked up in proven state before a retry, and the ledger accepts each id once and only
 * from this gateway.
 *
 * Provisional records are replaced only if the ledger has exactly those of the queue, and nobody has touched one.
 * Otherwise they stay for good.
 */
export class QueueUploader {
  /** Whether the last turn sent everything but some refused objects, or some months without a kit. */
  isHolding = false;
  readonly #init: QueueUploaderInit;
  /** Follows the episodes in the readings that have reached the ledger. */
  readonly #screen = new UrgentScreen();
  readonly #refused = new RefusedObjects();
  /**
   * The waiting objects whose first upload this process began. The record of any other may have more readings than a
   * restored queue knows, and is never replaced.
   */
  readonly #begun = new Set<number>();

  constructor(init: QueueUploaderInit) {
    this.#init = init;
  }

  /**
   * Sends one batch for every month that has pending data, or else the merged days. Neither a month without a kit nor
   * a refused object blocks the others.
   * @returns whether there may be more
   * @throws a failure of the whole lane at once, and any other when nothing else is left; the objects stay in the queue
   */
  async sendTurn(signal: AbortSignal): Promise<boolean> {
    const { queue, segmenter, clock } = this.#init;
    this.isHolding = false;
    await this.#findAnchored(queue.list('replacing'), signal);
    const held: unknown[] = [];
    let hasMore = false;
    for (const month of queue.waitingMonths()) {
      if (signal.aborted) return false;
      try {
        if (await this.#sendSome(month, signal)) hasMore = true;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
        held.push(error);
      }
    }
    if (hasMore) return true;
    held.push(...this.#refused.endRound());
    segmenter.resume(clock.now(), { despiteUnsent: held.length > 0 });
    hasMore = await this.#replace(signal);
    this.isHolding = held.length > 0;
    if (this.isHolding) throw held[0];
    return hasMore;
  }

  /** @returns false if this month has nothing to send now */
  async #sendSome(month: string, signal: AbortSignal): Promise<boolean> {
    const { queue, segmenter, clock } = this.#init;
    const batch = this.#nextBatch(month);
    if (batch.length === 0) return false;
    const doubtful = batch.filter(({ state }) => state === 'sending');
    if (await this.#findAnchored(doubtful, signal)) return true;
    // This request also keeps objects from being marked as `sending` while the node is unreachable.
    const canJoin = await this.#canJoin(month, signal);
    const limits = await this.#init.limits(signal);
    if (this.#init.isRepairDue()) return true;
    // Read the queue again, because unsent segments may have grown during the requests above.
    const unsent = this.#nextBatch(month);
    const screening = this.#screenAll(unsent, limits);
    // An urgent record is not provisional: it must stay on the ledger until it is acknowledged. Nor does it
    // wait for a merge.
    const isUrgent = screening.findings.some(({ length }) => length > 0);
    const standing = queue.provisionalSize;
    const isProvisional = canJoin && !isUrgent && unsent.every(isNewSegment) && hasRoom(standing, unsent);
    const isWorthMerging = canJoin && standing.objects > standing.streams.size;
    if (isWorthMerging && !isProvisional && !isUrgent && !unsent.some((one) => this.#refused.has(one))) {
      segmenter.merge(clock.now());
      await this.#replace(signal);
      return true;
    }
    queue.transaction(() => queue.markSending(unsent));
    screening.suspend();
    for (const { seq, state } of unsent) if (state === 'ready') this.#begun.add(seq);
    // A restart of the network can undo a day's record, and bring back the segments that it replaced.
    const isReplacing = !isUrgent && (await this.#canReplace(unsent, 'some', signal));
    const mode = isProvisional ? 'provisional' : isReplacing ? 'replacing' : 'permanent';
    try {
      await this.#upload(unsent, { mode, screening }, signal);
    } catch (error) {
      if (!mayConcernOneObject(error)) throw error;
      this.#setAside(unsent, error);
      return true;
    }
    await this.#observeTime(signal);
    return true;
  }

  #nextBatch(month: string): QueuedObject[] {
    const { queue } = this.#init;
    const waiting = queue.waiting(month, OBJECTS_MAX, this.#refused.seqs);
    const retried = waiting.length === 0 ? this.#refused.next(month) : undefined;
    return retried === undefined ? bounded(waiting) : [queue.at(retried) ?? []].flat();
  }

  /** Sends the merged objects in one anchor, whatever their months. @returns whether there were any */
  async #replace(signal: AbortSignal): Promise<boolean> {
    const { queue } = this.#init;
    const merged = queue.list('replacing');
    if (merged.length === 0) return false;
    try {
      const canReplace = await this.#canReplace(merged, 'all', signal);
      if (this.#init.isRepairDue()) return true;
      if (canReplace) {
        await this.#upload(merged, { mode: 'replacing' }, signal);
        return true;
      }
    } catch (error) {
      if (!mayConcernOneObject(error)) throw error;
    }
    // An earlier attempt may have been committed meanwhile.
    if (!(await this.#findAnchored(merged, signal))) queue.transaction(() => queue.keepProvisional());
    return true;
  }

  async #upload(
    objects: readonly QueuedObject[],
    { mode, screening }: { mode: AnchorMode; screening?: Screening },
    signal: AbortSignal,
  ): Promise<void> {
    const { queue, client, patient, writer } = this.#init;
    const records = objects.map(({ object, nonce }, i) => ({
      ...streamUploadRecord(object, nonce, { patient, writer }),
      urgent: screening?.findings[i] ?? [],
    }));
    const [isProvisional, isReplacing] = [mode === 'provisional', mode === 'replacing'];
    const uploaded = await client.records
      .upload({ patient, records, isProvisional, isReplacing, isAtomic: isReplacing }, { signal })
      .catch((error: unknown) => {
        // An earlier attempt succeeded. The next lookup in the state shows which objects it stored.
        if (!isLedgerRefusal(error, 'record-exists')) throw error;
      });
    if (uploaded === undefined) return;
    queue.transaction(() => {
      for (const [i, one] of objects.entries()) {
        const result = uploaded[i];
        if (result) queue.markAnchored(one, result.header, result.isProvisional);
      }
      if (!isProvisional) queue.keepProvisional();
    });
    screening?.commit();
    this.#onStored(objects, uploaded.at(-1)?.height ?? 0);
  }

  /**
   * Readings are screened here rather than at intake, so that readings delayed by an outage are checked
   * against the newest limits.
   */
  #screenAll(objects: readonly QueuedObject[], limits: WriterLimits): Screening {
    const parts = objects.map(({ object: { stream, samples, covers } }) => ({
      source: stream.source,
      // The readings of a merged object were screened in their segments.
      readings: (covers.length > 0 ? [] : samples).map(({ timeMs, values }) => ({
        code: stream.code,
        timeMs,
        values,
      })),
    }));
    return this.#screen.screen(parts, limits, this.#init.clock.earliest());
  }

  /** Whether more provisional records could be replaced together with those that the ledger has. */
  async #canJoin(month: string, signal: AbortSignal): Promise<boolean> {
    const { queue, client, patient, writer } = this.#init;
    const { count } = await readProvisionalRecords(client, { patient, writer, ids: [] }, { signal });
    if (count !== queue.count('provisional')) return false;
    const months = queue.provisionalMonths();
    return months.every((one) => one === month) || (await this.#canWrite([month, ...months], signal));
  }

  /**
   * Whether these objects cover every provisional record, and each is untouched.
   * @param needed how many of the records that they cover must still be provisional
   */
  async #canReplace(
    objects: readonly QueuedObject[],
    needed: 'all' | 'some',
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client, patient, writer } = this.#init;
    const ids = objects.flatMap(({ object }) => object.covers);
    const months = objects.map(({ month }) => month);
    if (ids.length === 0 || !(await this.#canWrite(months, signal))) return false;
    const { count, untouched } = await readProvisionalRecords(client, { patient, writer, ids }, { signal });
    return untouched === count && (needed === 'all' ? count === ids.length : count > 0);
  }

  async #canWrite(months: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { client, patient } = this.#init;
    return await client.records.canWrite(patient, { category: GATEWAY_CATEGORY, months }, { signal });
  }

  /** Marks the objects that an earlier attempt stored. @returns whether there were any */
  async #findAnchored(doubtful: readonly QueuedObject[], signal: AbortSignal): Promise<boolean> {
    const { queue, client, patient, writer } = this.#init;
    if (doubtful.length === 0) return false;
    const ids = doubtful.map(({ recordId }) => recordId);
    const found = await client.records.anchored(ids, { signal });
    const known = doubtful.flatMap((one, i) => {
      const entry = found[i];
      return entry === undefined ? [] : [{ one, ...entry }];
    });
    if (known.length === 0) return false;
    const from = (await provisionalFrom(client, { patient, writer }, { signal })) ?? Infinity;
    queue.transaction(() => {
      for (const { one, header, sequence } of known)
        queue.markAnchored(one, header, sequence >= from && this.#begun.has(one.seq));
    });
    this.#onStored(
      known.map(({ one }) => one),
      Math.max(...known.map(({ height }) => height)),
    );
    return true;
  }

  #onStored(objects: readonly QueuedObject[], height: number): void {
    const { segmenter, clock, onAnchored } = this.#init;
    for (const one of objects) {
      this.#begun.delete(one.seq);
      this.#refused.delete(one);
    }
    segmenter.resume(clock.now());
    onAnchored?.(objects, height);
  }

  #setAside(objects: readonly QueuedObject[], error: unknown): void {
    const { queue } = this.#init;
    const [one] = objects.length === 1 ? objects : [];
    if (one?.object.amends && isLedgerRefusal(error, 'record-erased', 'previous-amended')) {
      // Somebody has erased or corrected the record that this object was to restore.
      this.#refused.delete(one);
      queue.transaction(() => {
        queue.addWaiting(one.object.stream, -one.object.samples.length);
        queue.delete(one);
      });
    } else if (one?.object.amends && isLedgerRefusal(error, 'record-unknown')) {
      queue.transaction(() => queue.replace(one, { ...one.object, amends: null }));
    } else this.#refused.add(objects, error);
  }

  async #observeTime(signal: AbortSignal): Promise<void> {
    const head = await this.#init.client.head({ signal });
    this.#init.clock.observe(head.time, true);
  }
}

const isNewSegment = ({ object: { kind, covers, amends } }: QueuedObject): boolean =>
  kind === 'segment' && covers.length === 0 && amends === null;

/** Whether one anchor could still replace the provisional objects, after these have joined them. */
const hasRoom = ({ objects, bytes, streams }: ProvisionalSize, added: readonly QueuedObject[]): boolean =>
  objects < PROVISIONAL_MAX &&
  bytes < PROVISIONAL_BYTES_MAX &&
  new Set([...streams, ...added.map(({ stream }) => stream)]).size <= OBJECTS_MAX;

/** False for the failures of the disk, the network and the keys, which no other choice of objects avoids. */
const mayConcernOneObject = (error: unknown): boolean =>
  error instanceof ClientError
    ? ['refused', 'input-invalid', 'contended'].includes(error.code) && !isTransientError(error)
    : !(error instanceof GatewayError);

function bounded(objects: readonly QueuedObject[]): QueuedObject[] {
  let samples = 0;
  return objects.filter(({ object }, i) => {
    samples += object.samples.length;
    return i === 0 || samples <= SAMPLES_MAX;
  });
}
