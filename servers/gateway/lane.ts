import { setTimeout as delay } from 'node:timers/promises';
import { DAY_MS } from '#base';
import { fromHex, recordIdOf, toHex, type Backend } from '#crypto';
import type { LocalCodes, WriterLimits } from '#client/clinical';
import { isNewerPosition, nearEndMs, type PhrClient } from '#client/sdk';
import { AppHistory } from './queue/app-history.ts';
import { DiskCipher } from './queue/disk-encryption.ts';
import type { GatewayClock } from './gateway-clock.ts';
import { EnrolmentFingerprint, readWithdrawalMode, type WithdrawalMode } from './enrolment/folders.ts';
import { createGatewayClient, type GatewayEnrolment } from './enrolment/enrolment-file.ts';
import { FlushPolicy, type FlushPolicyInit } from './upload/flush-policy.ts';
import { EnrolmentQueue, type QueuedObject } from './queue/queue.ts';
import type { QueueDatabase } from './queue/database.ts';
import type { FlaggedReading } from './intake/device-reading.ts';
import { requeueLost } from './upload/restart-repair.ts';
import { Segmenter } from './upload/segmenter.ts';
import { unmerge } from './upload/unmerge.ts';
import { QueueUploader } from './upload/uploader.ts';
import { UrgentScreen } from './upload/urgent-screen.ts';
import { SourceEpochs } from './intake/source-epochs.ts';
import { SourceIndex } from './intake/source-index.ts';
import { SourceSecrets } from './intake/source-secrets.ts';

/**
 * How often to ask the node whether somebody is viewing the patient: normally, and once a viewer has been
 * reported.
 */
const VIEWER_POLL_MS = 15_000;
const WATCHED_MS = 60_000;
/** The interval between checks of the patient's limits while nothing is sent. */
const LIMITS_POLL_MS = 60_000;
/** How long a source waits while the ledger is asked for the time. */
const CLOCK_TIMEOUT_MS = 3_000;

export interface GatewayLaneInit extends FlushPolicyInit {
  readonly enrolment: GatewayEnrolment;
  readonly backend: Backend;
  readonly file: QueueDatabase;
  readonly clock: GatewayClock;
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  readonly graceMs: number;
  readonly localCodes?: LocalCodes | undefined;
  readonly fetch?: typeof fetch;
  readonly onAnchored?: (objects: readonly QueuedObject[], height: number) => void;
  /** Called when a restart of the network was noticed, with the number of readings that are sent again. */
  readonly onRestart: (readings: number) => void;
}

/**
 * One enrolment of a gateway, for one patient. It has its own keys, kits, source secrets, queue rows and
 * failures, so nothing that happens to one lane affects another.
 */
export class GatewayLane {
  readonly name: string;
  /** The patient's id in hex. */
  readonly patient: string;
  readonly queue: EnrolmentQueue;
  readonly secrets: SourceSecrets;
  readonly sources: SourceIndex;
  readonly history: AppHistory;
  readonly refusals: Record<string, number> = {};
  /** The number of consecutive failures to send. */
  failures = 0;
  failure: string | null = null;
  readonly #directory: string;
  readonly #monotonic: () => number;
  readonly #flushPolicy: FlushPolicy;
  readonly #fingerprint: EnrolmentFingerprint;
  readonly #file: QueueDatabase;
  readonly #client: PhrClient;
  readonly #segmenter: Segmenter;
  readonly #sender: QueueUploader;
  readonly #clock: GatewayClock;
  readonly #onRestart: GatewayLaneInit['onRestart'];
  /** Follows the episodes as readings arrive, to tell when a segment is due. */
  readonly #screen = new UrgentScreen();
  #limits: WriterLimits;
  #remindedMs = Number.NEGATIVE_INFINITY;
  #isUnmerged = false;

  constructor(init: GatewayLaneInit) {
    const { enrolment, backend, file, clock, fetch, onAnchored } = init;
    this.name = enrolment.name;
    this.patient = toHex(enrolment.patient);
    this.#directory = enrolment.directory;
    this.#fingerprint = new EnrolmentFingerprint(enrolment.directory);
    this.#monotonic = init.monotonic;
    this.#clock = clock;
    this.#limits = { limits: {}, local: init.localCodes?.limits };
    this.#onRestart = init.onRestart;
    this.#flushPolicy = new FlushPolicy(init);
    const cipher = new DiskCipher(enrolment.keys.root);
    this.queue = new EnrolmentQueue(file, {
      name: enrolment.name,
      seal: cipher,
      recordIdOf: (nonce) => recordIdOf(enrolment.patient, enrolment.keys.id, nonce),
    });
    const [term = 0, height = 0] = [this.queue.number('term'), this.queue.number('height')];
    if (isNewerPosition({ term, newestHeight: height }, enrolment.vault))
      Object.assign(enrolment.vault, { newestHeight: height }, term > 0 && { term });
    this.#file = file;
    this.#client = createGatewayClient({ ...enrolment, localCodes: init.localCodes }, backend, fetch);
    // The sealed vault is written only once, at enrolment, so the verified members are kept in the queue file.
    enrolment.vault.trust ??= file.memberTrust(this.#client.chainId);
    const epochs = new SourceEpochs(enrolment.directory, enrolment.keys.root);
    this.secrets = new SourceSecrets(enrolment.keys.root, (source) => epochs.epochOf(source));
    this.sources = new SourceIndex(enrolment.directory, enrolment.keys.root, this.secrets, enrolment.app);
    this.history = new AppHistory(file, this.queue.lane, cipher);
    const { queue } = this;
    if (queue.anchoredObjects > 0) this.#flushPolicy.assumeEpisode(init.monotonic());
    // Jitter, so that gateways do not all compact in the same minute.
    const graceMs = Math.round(init.graceMs * (1 + (enrolment.keys.id[0] ?? 0) / 256));
    this.#segmenter = new Segmenter({ queue, random: (length) => backend.random(length), graceMs });
    this.#sender = new QueueUploader({
      queue,
      client: this.#client,
      clock,
      patient: enrolment.patient,
      writer: enrolment.keys.id,
      isRepairDue: () => this.#isRepairDue,
      limits: (signal) => this.#fetchLimits(signal),
      segmenter: this.#segmenter,
      ...(onAnchored === undefined ? {} : { onAnchored }),
    });
  }

  /**
   * False once the enrolment is withdrawn. It then accepts no more readings, but still sends the queued ones.
   */
  get isOpen(): boolean {
    return this.hasFiles && this.withdrawal === null;
  }

  /** The mode of its withdrawal. Null if it is not withdrawn, or if its files are gone. */
  get withdrawal(): WithdrawalMode | null {
    return this.hasFiles ? readWithdrawalMode(this.#directory) : null;
  }

  /** False if its files are gone or now belong to another enrolment. */
  get hasFiles(): boolean {
    return this.#fingerprint.isSame();
  }

  /** The patient's limits, as last fetched. */
  get limits(): WriterLimits {
    return this.#limits;
  }

  /** Asks the node for the patient's limits. On a failure, the last known ones stay. */
  async refreshLimits(signal: AbortSignal): Promise<void> {
    await this.#fetchLimits(signal).catch(() => undefined);
  }

  /** See `GatewayClock.timeFor`. */
  timeFor(newestMs: number): Promise<number | undefined> {
    return this.#clock.timeFor(newestMs, () => this.#observeTime(AbortSignal.timeout(CLOCK_TIMEOUT_MS)));
  }

  async #observeTime(signal: AbortSignal): Promise<void> {
    this.#clock.observe((await this.#client.head({ signal })).time, false);
  }

  /** Whether the lane has nothing left to send. */
  get isEmpty(): boolean {
    return this.queue.intakeRows === 0 && this.queue.waitingObjects === 0;
  }

  /** Whether it has new objects, and its last failure concerned only some older ones. */
  get canSendMore(): boolean {
    return this.#sender.isHolding && this.queue.count('ready') > 0;
  }

  /** Whether the received readings should be sealed now; see `FlushPolicy`. */
  get isDue(): boolean {
    return this.#flushPolicy.isDue(this.#monotonic());
  }

  get hasFailedToSegment(): boolean {
    return this.#flushPolicy.hasFailed;
  }

  readonly onTaken = (readings: readonly FlaggedReading[], source: string): void => {
    const nowMs = this.#monotonic();
    this.#flushPolicy.addReadings(readings, nowMs);
    const { events, commit } = this.#screen.screen(
      [{ source, readings }],
      this.#limits,
      this.#clock.earliest(),
    );
    commit();
    this.#flushPolicy.addEvents(events, nowMs);
  };

  /**
   * If the limits have changed, the waiting readings are sent at once, because they were screened against the
   * old ones.
   */
  async #fetchLimits(signal: AbortSignal): Promise<WriterLimits> {
    if (!this.#clock.isSettled) await this.#observeTime(signal);
    const limits = await this.#client.alerts.writerLimits(fromHex(this.patient), { signal });
    const textOf = (one: WriterLimits): string => JSON.stringify([one.limits, one.birthDate]);
    if (textOf(limits) !== textOf(this.#limits)) {
      this.#flushPolicy.hurry();
      this.#flushPolicy.assumeEpisode(this.#monotonic());
    }
    this.#limits = limits;
    return limits;
  }

  /** Has the waiting readings written at the next tick. */
  hurry(): void {
    this.#flushPolicy.hurry();
  }

  /** Once a day, returns the time at which the lane's kits run out, if that is near or past. */
  takeReminder(nowMs: number): number | undefined {
    if (nowMs - this.#remindedMs < DAY_MS) return undefined;
    const months = this.#client.vault.keyrings.flatMap(({ kits }) => kits.map(({ name }) => name.period));
    if (months.length > 0) this.#remindedMs = nowMs;
    return nearEndMs(months, nowMs);
  }

  segment(nowMs: number): void {
    this.#flushPolicy.flush(this.#monotonic(), () => this.#segmenter.cut(nowMs));
  }

  /** Merges the days that are over, with their readings that are still unsent. */
  compact(nowMs: number): void {
    if (this.queue.waitingObjects === 0 && this.#segmenter.hasDue(nowMs)) this.segment(nowMs);
    this.#segmenter.compact(nowMs);
  }

  /** Polls the node for the patient's viewers and limits while this lane is served. */
  async pollViewers(signal: AbortSignal, afterMs = 0): Promise<void> {
    await delay(afterMs, undefined, { signal }).catch(() => undefined);
    let limitsMs = Number.NEGATIVE_INFINITY;
    while (!signal.aborted && this.hasFiles) {
      const askedMs = this.#monotonic();
      if (askedMs - limitsMs >= LIMITS_POLL_MS) {
        // On a failure the last known limits stay, and the next round asks again.
        const limits = await this.#fetchLimits(signal).catch(() => undefined);
        if (limits !== undefined) limitsMs = askedMs;
      }
      // On a failure, assume that somebody is viewing.
      const isWatched = await this.#client.records.isWatched({ signal }).catch(() => true);
      this.#flushPolicy.isWatched = isWatched;
      const pauseMs = isWatched ? WATCHED_MS : Math.max(0, VIEWER_POLL_MS - (this.#monotonic() - askedMs));
      await delay(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  /** Saves the verified height, term and members. Call it within a transaction. */
  remember(): void {
    const { chainId, vault } = this.#client;
    this.queue.setNumber('height', vault.newestHeight);
    if (vault.term !== undefined) this.queue.setNumber('term', vault.term);
    if (vault.trust !== null) this.#file.keepMemberTrust(chainId, vault.trust);
  }

  /** Sends a batch. @returns whether there may be more */
  async send(signal: AbortSignal): Promise<boolean> {
    if (!this.#isUnmerged) await unmerge({ queue: this.queue, client: this.#client }, signal);
    this.#isUnmerged = true;
    if (this.#isRepairDue) await this.#repair(signal);
    return await this.#sender.sendTurn(signal);
  }

  get #isRepairDue(): boolean {
    const { term } = this.#client.vault;
    return term !== undefined && term > (this.queue.number('repaired') ?? 0);
  }

  async #repair(signal: AbortSignal): Promise<void> {
    const { queue } = this;
    const { term = 0 } = this.#client.vault;
    const readings = await requeueLost({ queue, client: this.#client }, signal);
    queue.transaction(() => queue.setNumber('repaired', term));
    if (queue.anchoredObjects > 0) this.#onRestart(readings);
  }
}
