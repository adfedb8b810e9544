import type { WriterLimits } from '#client/clinical';
import { ClientError, isLedgerRefusal, provisionalFrom, type PhrClient } from '#client/sdk';
import type { GatewayClock } from '../gateway-clock.ts';
import type { EnrolmentQueue, QueuedObject } from '../queue/queue.ts';
import { GATEWAY_CATEGORY, streamUploadRecord } from './stream.ts';
import { RunThrottle, urgentPeaks, type UrgentPeak } from './urgent-screen.ts';

/** The maximum number of objects in an upload, which is what one anchor holds. */
const OBJECTS_MAX = 64;
/** The maximum number of readings in an upload, which bounds memory when day objects are sent. */
const SAMPLES_MAX = 400_000;
/**
 * The number of provisional objects that triggers their replacement. It is half the ledger's limit, since
 * another upload may be in flight.
 */
const PROVISIONAL_MAX = 512;

export interface QueueUploaderInit {
  readonly queue: EnrolmentQueue;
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
  readonly monotonic: () => number;
  /** Moves the readings of all provisional objects into permanent ones. */
  readonly settle: () => void;
  readonly onAnchored?: (objects: readonly QueuedObject[], height: number) => void;
}

/**
 * Uploads queued objects exactly once. Their nonces are on disk before anything is sent, an object that may
 * have been sent is looked up in proven state before a retry, and the ledger accepts each id once and only
 * from this gateway.
 */
export class QueueUploader {
  readonly #init: QueueUploaderInit;
  /** Throttles alerts, based on those that have reached the ledger. */
  readonly #raised = new RunThrottle();

  constructor(init: QueueUploaderInit) {
    this.#init = init;
  }

  /**
   * Sends one batch for every month that has pending data. A month without a kit does not block the others.
   * @returns whether there may be more
   * @throws the first failure that is not specific to one month; whatever is not anchored stays in the queue
   */
  async sendTurn(signal: AbortSignal): Promise<boolean> {
    const { queue } = this.#init;
    let held: ClientError | undefined;
    let hasMore = false;
    for (const month of queue.waitingMonths()) {
      if (signal.aborted) return false;
      try {
        if (await this.#sendSome(month, signal)) hasMore = true;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
        held = error;
      }
    }
    if (held !== undefined && !hasMore) throw held;
    return hasMore;
  }

  /** @returns false if this month has no pending objects */
  async #sendSome(month: string, signal: AbortSignal): Promise<boolean> {
    const { queue, client, patient, writer } = this.#init;
    const doubtful = queue.waiting(month, OBJECTS_MAX).filter(({ state }) => state === 'sending');
    if (await this.#findAnchored(doubtful, signal)) return true;
    // A permanent upload replaces all provisional records, so their readings must be included in it.
    if (queue.isSettling || queue.provisionalObjects >= PROVISIONAL_MAX) this.#init.settle();
    const canReplace = queue.isSettling && (await this.#canReplace(signal));
    if (queue.waiting(month, 1).length === 0) return false;
    const limits = await this.#init.limits(signal);
    if (this.#init.isRepairDue()) return true;
    // Read the queue only now, because unsent segments may have grown during the requests above.
    const unsent = bounded(queue.waiting(month, OBJECTS_MAX));
    if (unsent.length === 0) return false;
    const peaks = unsent.map((one) => this.#peaksOf(one, limits));
    // An urgent record is not provisional: it must stay on the ledger until it is acknowledged. It is also
    // sent without waiting for the day's other segments.
    const isUrgent = peaks.some(({ length }) => length > 0);
    const isProvisional = !isUrgent && !queue.isSettling;
    const isReplacing = !isUrgent && queue.isSettling && canReplace;
    queue.transaction(() => queue.markSending(unsent));
    const records = unsent.map(({ object, nonce }, i) => ({
      ...streamUploadRecord(object, nonce, { patient, writer }),
      urgent: peaks[i] ?? [],
    }));
    try {
      const uploaded = await client.records.upload(
        { patient, records, isProvisional, isReplacing },
        { signal },
      );
      queue.transaction(() => {
        for (const [i, one] of unsent.entries()) {
          const result = uploaded[i];
          if (result) queue.markAnchored(one, result.header, stateOf(result.isProvisional));
        }
        if (!isProvisional && !isReplacing) queue.keepProvisional();
      });
      this.#raised.note(peaks.flat(), this.#init.monotonic());
      this.#init.onAnchored?.(unsent, uploaded.at(-1)?.height ?? 0);
    } catch (error) {
      if (isLedgerRefusal(error, 'previous-amended')) this.#standAlone(unsent);
      // An earlier attempt succeeded. The next lookup in the state shows which objects it stored.
      else if (!isLedgerRefusal(error, 'record-exists')) throw error;
      return true;
    }
    await this.#observeTime(signal);
    return true;
  }

  /**
   * Readings are screened here rather than at intake, so that readings delayed by an outage are checked
   * against the newest limits.
   */
  #peaksOf(queued: QueuedObject, limits: WriterLimits): UrgentPeak[] {
    const { queue, clock, monotonic } = this.#init;
    const { code, flags } = queued.object.stream;
    const readings = queue.newSamples(queued).map(({ timeMs, values }) => ({ code, flags, timeMs, values }));
    return this.#raised.due(urgentPeaks(readings, limits, clock.now()), monotonic());
  }

  /** Provisional records must stay if an object that contains their readings cannot be written now. */
  async #canReplace(signal: AbortSignal): Promise<boolean> {
    const { queue, client, patient } = this.#init;
    const months = queue.provisionalMonths();
    return await client.records.canWrite(patient, { category: GATEWAY_CATEGORY, months }, { signal });
  }

  /** Marks the objects that an earlier attempt stored. @returns whether there were any */
  async #findAnchored(doubtful: readonly QueuedObject[], signal: AbortSignal): Promise<boolean> {
    const { queue, client, patient, writer } = this.#init;
    if (doubtful.length === 0) {
      // Do not mark anything as `sending` while the node is unreachable.
      await client.head({ signal });
      return false;
    }
    const ids = doubtful.map(({ recordId }) => recordId);
    const found = await client.records.anchored(ids, { signal });
    const known = doubtful.flatMap((one, i) => {
      const entry = found[i];
      return entry === undefined ? [] : [{ one, ...entry }];
    });
    if (known.length === 0) return false;
    const from = await provisionalFrom(client, { patient, writer }, { signal });
    queue.transaction(() => {
      for (const { one, header, sequence } of known)
        queue.markAnchored(one, header, stateOf(from !== null && sequence >= from));
    });
    this.#init.onAnchored?.(
      known.map(({ one }) => one),
      Math.max(...known.map(({ height }) => height)),
    );
    return true;
  }

  /**
   * A doctor or the patient has amended the day object, so the new one is stored beside their version and
   * amends nothing.
   */
  #standAlone(unsent: readonly QueuedObject[]): void {
    const { queue } = this.#init;
    queue.transaction(() => {
      for (const one of unsent) {
        if (one.object.amends !== null) queue.replace(one, { ...one.object, amends: null });
      }
    });
  }

  async #observeTime(signal: AbortSignal): Promise<void> {
    const head = await this.#init.client.head({ signal });
    this.#init.clock.observe(head.time, true);
  }
}

const stateOf = (isProvisional = false): 'anchored' | 'provisional' =>
  isProvisional ? 'provisional' : 'anchored';

function bounded(objects: readonly QueuedObject[]): QueuedObject[] {
  let samples = 0;
  return objects.filter(({ object }, i) => {
    samples += object.samples.length;
    return i === 0 || samples <= SAMPLES_MAX;
  });
}
