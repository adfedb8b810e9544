import { randomBytes, randomInt } from 'node:crypto';
import { join } from 'node:path';
import { HOUR_MS, MINUTE_MS } from '#base';
import { equalBytes, toHex, type Backend } from '#crypto';
import type { LocalCodes } from '#client/clinical';
import { ClientError, ledgerRefusalOf } from '#client/sdk';
import { StoredReadings } from './intake/stored-readings.ts';
import { IntakeRouter } from './intake/router.ts';
import { GatewayClock, type ClockSources } from './gateway-clock.ts';
import {
  enrolmentDirectory,
  enrolmentNames,
  ENROLMENTS_MAX,
  readWithdrawalMode,
  removeEnrolment,
} from './enrolment/folders.ts';
import { EnrolmentWatcher } from './enrolment/watcher.ts';
import { GatewayError } from './gateway-error.ts';
import type { GatewayEnrolment } from './enrolment/enrolment-file.ts';
import { HttpIntake, type PublicListener } from './intake/http-intake.ts';
import { Intake } from './intake/intake.ts';
import { GatewayLane } from './lane.ts';
import { MqttIntake, type MqttState } from './intake/mqtt-intake.ts';
import type { QueuedObject } from './queue/queue.ts';
import { enrolmentOfLane, QUEUE_FILE, QueueDatabase } from './queue/database.ts';
import { RoundRobin } from './upload/round-robin.ts';

/** The time between segments while a doctor is viewing the patient. */
export const SEGMENT_MS_DEFAULT = 2 * MINUTE_MS;
/** The time between segments while nobody is viewing. */
export const QUIET_MS_DEFAULT = 6 * HOUR_MS;
const TICK_MS = 1_000;
/** Staggers the lanes' first requests, because each signs in and a node limits sign-ins per address. */
const SIGN_IN_MS = 100;
export const GRACE_MS_DEFAULT = HOUR_MS;
const UPKEEP_MS = 15_000;
/**
 * Client numbers below this belong to gateways with an older, 24-character MQTT client id. A strict broker
 * accepts only 23 letters and digits (MQTT 3.1.1, 3.1.3.1), but changing an id would lose the messages that
 * the broker keeps for it.
 */
const CLIENTS_OLD = 2 ** 47;
/** The interval between checks for new and withdrawn enrolments. */
const ENROLMENT_SCAN_MS = 2_000;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 60_000;

export interface GatewayInit {
  /** All must be on one network. The queue is in the first one's `gatewayDirectory`. */
  readonly enrolments: readonly GatewayEnrolment[];
  /** Set by `InstitutionGateway`, which may start without enrolments. */
  readonly institution?: PublicListener & {
    readonly directory: string;
    readonly admits: (enrolment: string) => Promise<boolean>;
    /** The root key of the gateway's account. */
    readonly root: Uint8Array;
  };
  /** Enrolments that exist but failed to open. Their queued readings are kept. */
  readonly leftOut?: readonly string[];
  readonly backend: Backend;
  /** Port for HTTP on loopback; 0 for any. */
  readonly port: number;
  readonly mqttUrl?: string;
  /** The password of the user that `mqttUrl` names. */
  readonly mqttPassword?: string;
  /** Time between segments while somebody views the patient, and while nobody does; see `FlushPolicy`. */
  readonly segmentMs?: number;
  readonly quietMs?: number;
  /** The delay between the end of a day and its compaction. */
  readonly graceMs?: number;
  /**
   * The institution's local codes. Only their limits are used, because devices send LOINC codes and no flags.
   */
  readonly localCodes?: LocalCodes | undefined;
  readonly clock?: ClockSources;
  readonly fetch?: typeof fetch;
  readonly onAnchored?: (objects: readonly QueuedObject[], height: number) => void;
  /**
   * Opens an enrolment that is added while the gateway runs. Without it, new enrolments wait for the next
   * run.
   */
  readonly open?: (name: string) => Promise<GatewayEnrolment>;
  /** The maximum number of enrolments served at a time. */
  readonly enrolmentsMax?: number;
  readonly onEnrolment?: (event: EnrolmentEvent) => void;
  /** Called for every failure to write or send, with the enrolment concerned. The work is retried. */
  readonly onFailure?: (error: unknown, enrolment: string | null) => void;
}

/** A change of an enrolment's state while the gateway runs. */
export type EnrolmentEvent = { readonly enrolment: string } & (
  | { readonly kind: 'taken-up' }
  | { readonly kind: 'left-out'; readonly error: unknown }
  /** The enrolment accepts no more readings. `readings` must be sent before its keys are destroyed. */
  | { readonly kind: 'withdrawn'; readonly readings: number }
  /** The enrolment was removed, and its `givenUp` unsent readings are lost. */
  | { readonly kind: 'ended'; readonly givenUp: number }
  /** The enrolment cannot write readings measured from `at` on, unless it is extended. */
  | { readonly kind: 'expiring'; readonly at: string }
  /** The queue was damaged, and `readings` unsent readings are lost. The others are sent. */
  | { readonly kind: 'damaged'; readonly readings: number }
  /** The network was restored from backups, and `readings` readings are sent again. */
  | { readonly kind: 'network-restarted'; readonly readings: number }
);

/** The status of one enrolment, or of all together. */
export interface GatewayStatus {
  /** Messages on disk that are not in a segment yet. */
  readonly messages: number;
  /** Objects that the ledger does not have yet. */
  readonly waiting: number;
  readonly anchored: number;
  readonly queueBytes: number;
  readonly mqtt: 'off' | MqttState;
  /** The code of the last failure to write or send; null if there is none. */
  readonly failure: string | null;
  readonly refusals: Readonly<Record<string, number>>;
  readonly timeMs: number;
}

/** A gateway. All its enrolments' lanes share one intake, one queue file and one upload scheduler. */
export class Gateway {
  readonly #file: QueueDatabase;
  readonly #clock: GatewayClock;
  readonly #intake: Intake;
  readonly #lanes: Map<string, GatewayLane>;
  readonly #line: RoundRobin<GatewayLane>;
  readonly #router: IntakeRouter;
  readonly #http: HttpIntake;
  readonly #mqtt: MqttIntake | undefined;
  readonly #onFailure: NonNullable<GatewayInit['onFailure']>;
  readonly #onEnrolment: NonNullable<GatewayInit['onEnrolment']>;
  readonly #directory: string;
  readonly #laneOf: (enrolment: GatewayEnrolment) => GatewayLane;
  readonly #watch: EnrolmentWatcher | undefined;
  /** The lanes whose withdrawal has been reported. */
  readonly #withdrawn = new Set<GatewayLane>();
  readonly #ended = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #retries = new Map<GatewayLane, NodeJS.Timeout>();
  #failure: string | null = null;

  /** @throws GatewayError `not-enrolled`, `already-running`, `queue-failed`, `transport-insecure` */
  constructor(init: GatewayInit) {
    const { enrolments, port, mqttUrl, institution, leftOut = [] } = init;
    const [first] = enrolments;
    const directory = institution?.directory ?? first?.gatewayDirectory;
    if (directory === undefined) throw new GatewayError('not-enrolled');
    this.#directory = directory;
    QueueDatabase.markRestored(join(this.#directory, QUEUE_FILE));
    this.#file = new QueueDatabase(join(this.#directory, QUEUE_FILE));
    const sources = init.clock ?? { wall: () => Date.now(), monotonic: () => performance.now() };
    this.#clock = new GatewayClock(sources, this.#file.number('time') ?? 0);
    this.#onFailure = init.onFailure ?? (() => undefined);
    this.#onEnrolment = init.onEnrolment ?? (() => undefined);
    const { backend, fetch, onAnchored } = init;
    const shared = {
      backend,
      localCodes: init.localCodes,
      file: this.#file,
      clock: this.#clock,
      monotonic: () => sources.monotonic(),
      segmentMs: init.segmentMs ?? SEGMENT_MS_DEFAULT,
      quietMs: init.quietMs ?? QUIET_MS_DEFAULT,
      graceMs: init.graceMs ?? GRACE_MS_DEFAULT,
      ...(fetch === undefined ? {} : { fetch }),
    };
    const stored = institution && new StoredReadings(this.#file, institution.root);
    this.#laneOf = (enrolment) =>
      new GatewayLane({
        enrolment,
        ...shared,
        onAnchored: (objects, height) => {
          const contents = objects.map(({ object }) => object);
          stored?.add(toHex(enrolment.patient), contents, this.#clock.now());
          onAnchored?.(objects, height);
        },
        onRestart: (readings) => {
          stored?.clear();
          this.#onEnrolment({ kind: 'network-restarted', enrolment: enrolment.name, readings });
        },
      });
    this.#lanes = new Map(enrolments.map((enrolment) => [enrolment.name, this.#laneOf(enrolment)]));
    this.#dropKeyless(leftOut);
    this.#watch = first && this.#watchOf(init, first.genesis);
    this.#intake = new Intake({ file: this.#file, stored });
    this.#line = new RoundRobin((lane) => this.#turn(lane));
    this.#router = new IntakeRouter({
      lanes: this.#lanes,
      intake: this.#intake,
      monotonic: () => sources.monotonic(),
      now: () => this.#clock.now(),
      admits: institution?.admits,
      statusOf: (lane) => this.#statusOf([lane], lane.refusals),
    });
    this.#http = new HttpIntake({
      router: this.#router,
      port,
      listener: institution && { host: institution.host, tls: institution.tls },
    });
    if (mqttUrl !== undefined)
      this.#mqtt = new MqttIntake({
        router: this.#router,
        url: mqttUrl,
        password: init.mqttPassword,
        clientId: this.#clientId(),
      });
  }

  #watchOf(
    { open, enrolmentsMax = ENROLMENTS_MAX, leftOut = [] }: GatewayInit,
    genesis: Uint8Array,
  ): EnrolmentWatcher | undefined {
    if (open === undefined) return undefined;
    return new EnrolmentWatcher({
      directory: this.#directory,
      enrolmentsMax,
      open,
      leftOut,
      served: () => new Set(this.#lanes.keys()),
      take: (enrolment) => {
        if (!equalBytes(genesis, enrolment.genesis)) throw new GatewayError('other-network');
        this.add(enrolment);
      },
      onLeftOut: (enrolment, error) => this.#onEnrolment({ kind: 'left-out', enrolment, error }),
    });
  }

  /**
   * The MQTT client id, under which a broker keeps messages while this gateway is offline. It is independent
   * of the enrolments.
   */
  #clientId(): string {
    const known = this.#file.number('client') ?? CLIENTS_OLD + randomInt(CLIENTS_OLD);
    this.#file.setNumber('client', known);
    const name = known.toString(16);
    return known < CLIENTS_OLD ? `phr-gateway-${name}` : `phrgateway${name}`;
  }

  /** @returns the HTTP port */
  async start(): Promise<number> {
    const port = await this.#http.start();
    this.#mqtt?.start();
    // Send the readings from an earlier run without further delay.
    this.segment();
    const { signal } = this.#ended;
    for (const [i, lane] of [...this.#lanes.values()].entries())
      void lane.pollViewers(signal, i * SIGN_IN_MS);
    this.#timers.push(
      setInterval(() => this.segmentDue(), TICK_MS),
      setInterval(() => this.compact(), UPKEEP_MS),
      setInterval(() => void this.scanEnrolments(), ENROLMENT_SCAN_MS),
    );
    return port;
  }

  /** Stops accepting and sending. The queue stays on disk for the next run. */
  async stop(): Promise<void> {
    for (const timer of [...this.#timers, ...this.#retries.values()]) clearTimeout(timer);
    this.#ended.abort();
    await this.#mqtt?.stop();
    await this.#http.stop();
    this.#intake.flush();
    await this.#line.stop();
    await this.#watch?.stop();
    this.#remember();
    this.#file.close();
  }

  /** Serves another enrolment of the same network. Its first request to the node waits for `afterMs`. */
  add(enrolment: GatewayEnrolment, afterMs = 0): void {
    const lane = this.#laneOf(enrolment);
    this.#lanes.set(enrolment.name, lane);
    if (!lane.isEmpty) this.#each(() => lane.segment(this.#clock.now()), [lane]);
    void lane.pollViewers(this.#ended.signal, afterMs);
    this.#onEnrolment({ kind: 'taken-up', enrolment: enrolment.name });
  }

  /** The open database, for its backup. */
  get file(): QueueDatabase {
    return this.#file;
  }

  /** The code of a failure that concerns every enrolment; null if there is none. */
  get queueFailure(): string | null {
    return this.#intake.failure?.code ?? this.#failure;
  }

  lane(name: string): GatewayLane | undefined {
    return this.#lanes.get(name);
  }

  /** Puts all received readings into segments now, and sends them. */
  segment(): void {
    this.#intake.flush();
    this.#each((lane) => lane.segment(this.#clock.now()));
  }

  /** Like `segment`, for only the lanes that are due. */
  segmentDue(): void {
    const due = [...this.#lanes.values()].filter(({ isDue }) => isDue);
    this.#each((lane) => {
      lane.compact(this.#clock.now());
      if (lane.isDue) lane.segment(this.#clock.now());
    }, due);
  }

  status(): GatewayStatus & { readonly enrolments: Readonly<Record<string, string | null>> } {
    const lanes = [...this.#lanes.values()];
    return {
      ...this.#statusOf(lanes, this.#router.refusals),
      enrolments: Object.fromEntries(lanes.map(({ name, failure }) => [name, failure])),
    };
  }

  /** Compacts the days that are due now, uploads the result, and reports enrolments that will expire. */
  compact(): void {
    this.#each((lane) => {
      const readings = lane.queue.takeLoss();
      if (readings) this.#onEnrolment({ kind: 'damaged', enrolment: lane.name, readings });
      lane.compact(this.#clock.now());
    });
    for (const [enrolment, lane] of this.#lanes) {
      const endMs = lane.takeReminder(this.#clock.now());
      if (endMs !== undefined)
        this.#onEnrolment({ kind: 'expiring', enrolment, at: new Date(endMs).toISOString() });
    }
    try {
      this.#remember();
      this.#file.expireStored(this.#clock.earliest());
    } catch (error) {
      this.#fail(error);
    }
  }

  #statusOf(lanes: readonly GatewayLane[], refusals: Readonly<Record<string, number>>): GatewayStatus {
    const sum = (of: (lane: GatewayLane) => number): number => lanes.reduce((all, lane) => all + of(lane), 0);
    const failure = lanes.map((lane) => lane.failure).find((one) => one !== null) ?? null;
    return {
      messages: sum(({ queue }) => queue.intakeRows),
      waiting: sum(({ queue }) => queue.waitingObjects),
      anchored: sum(({ queue }) => queue.anchoredObjects),
      queueBytes: this.#file.bytes,
      mqtt: this.#mqtt?.state ?? 'off',
      failure: this.#intake.failure?.code ?? failure ?? this.#failure,
      refusals: { ...refusals },
      timeMs: this.#clock.now(),
    };
  }

  /** Runs `work` for each lane. A failure in one lane does not affect the others. */
  #each(work: (lane: GatewayLane) => void, lanes: Iterable<GatewayLane> = this.#lanes.values()): void {
    for (const lane of lanes) {
      this.#try(lane, work);
      this.#ask(lane);
    }
  }

  #try(lane: GatewayLane, work: (lane: GatewayLane) => void): void {
    try {
      work(lane);
    } catch (error) {
      this.#fail(error, lane);
    }
  }

  #fail(error: unknown, lane?: GatewayLane): void {
    if (lane === undefined) this.#failure = codeOf(error);
    else lane.failure = codeOf(error);
    this.#onFailure(error, lane?.name ?? null);
  }

  #remember(): void {
    this.#file.transaction(() => {
      this.#file.setNumber('time', this.#clock.now());
      for (const lane of this.#lanes.values()) lane.remember();
    });
    this.#failure = null;
  }

  /** Picks up new enrolments, and ends the withdrawn ones that are ready to end. */
  async scanEnrolments(): Promise<void> {
    if (this.#ended.signal.aborted) return;
    try {
      for (const lane of this.#lanes.values()) if (!lane.isOpen) this.#try(lane, () => this.#end(lane));
      for (const name of this.leftOut) this.#endUnopened(name);
      await this.#watch?.scan();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** The enrolments that exist on disk but are not served. */
  get leftOut(): readonly string[] {
    return this.#watch?.leftOut ?? enrolmentNames(this.#directory).filter((name) => !this.#lanes.has(name));
  }

  /** Ends a withdrawn lane once its queue is sent, or at once with `give-up`. */
  #end(lane: GatewayLane): void {
    const { name, queue, withdrawal, hasFiles } = lane;
    if (!this.#withdrawn.has(lane)) {
      this.#withdrawn.add(lane);
      const { readings } = this.#file.unsentOf(queue.lane);
      this.#onEnrolment({ kind: 'withdrawn', enrolment: name, readings });
      this.#intake.flush();
      lane.segment(this.#clock.now());
      this.#ask(lane);
    }
    if (this.#line.isSending(lane) || !(lane.isEmpty || withdrawal === 'give-up')) return;
    clearTimeout(this.#retries.get(lane));
    this.#retries.delete(lane);
    this.#withdrawn.delete(lane);
    this.#lanes.delete(name);
    // Delete the rows first. If the process stops in between, the next start finishes the removal.
    const givenUp = this.#file.giveUp(queue.lane);
    if (hasFiles) removeEnrolment(this.#directory, name);
    this.#onEnrolment({ kind: 'ended', enrolment: name, givenUp });
  }

  /**
   * An enrolment that fails to open cannot send, so a withdrawal ends it only if its queue is empty, or with
   * `give-up`.
   */
  #endUnopened(name: string): void {
    const withdrawal = readWithdrawalMode(enrolmentDirectory(this.#directory, name));
    const lanes = this.#file.lanes().filter((lane) => enrolmentOfLane(lane) === name);
    const isEmpty = lanes.every((lane) => this.#file.unsentOf(lane).rows === 0);
    if (withdrawal === null || !(isEmpty || withdrawal === 'give-up')) return;
    const givenUp = lanes.reduce((sum, lane) => sum + this.#file.giveUp(lane), 0);
    removeEnrolment(this.#directory, name);
    this.#onEnrolment({ kind: 'ended', enrolment: name, givenUp });
  }

  /**
   * Deletes and reports the rows of lanes whose keys were removed while the gateway was down. They can no
   * longer be decrypted.
   */
  #dropKeyless(leftOut: readonly string[]): void {
    const kept = new Set([...this.#lanes.values()].map(({ queue }) => queue.lane));
    for (const lane of this.#file.lanes()) {
      const enrolment = enrolmentOfLane(lane);
      if (kept.has(lane) || leftOut.includes(enrolment)) continue;
      this.#onEnrolment({ kind: 'ended', enrolment, givenUp: this.#file.giveUp(lane) });
    }
  }

  #ask(lane: GatewayLane): void {
    if (this.#ended.signal.aborted) return;
    if (!this.#retries.has(lane) || lane.canSendMore) this.#line.enqueue(lane);
  }

  async #turn(lane: GatewayLane): Promise<boolean> {
    const { signal } = this.#ended;
    try {
      const hasMore = await lane.send(signal);
      if (hasMore) return true;
      lane.failures = 0;
      if (!lane.hasFailedToSegment) lane.failure = null;
    } catch (error) {
      if (signal.aborted) return false;
      this.#fail(error, lane);
      lane.failures += 1;
      const again = (): void => {
        this.#retries.delete(lane);
        this.#line.enqueue(lane);
      };
      clearTimeout(this.#retries.get(lane));
      this.#retries.set(lane, setTimeout(again, retryMs(lane.failures)));
    }
    return false;
  }
}

/** Exponential backoff up to a minute, with jitter so that gateways do not all retry at once. */
function retryMs(failures: number): number {
  const longest = Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** Math.min(failures, 16));
  return longest / 2 + ((randomBytes(1)[0] ?? 0) / 255) * (longest / 2);
}

function codeOf(error: unknown): string {
  if (error instanceof GatewayError) return error.code;
  if (error instanceof ClientError) return ledgerRefusalOf(error) ?? error.api?.code ?? error.code;
  return 'internal';
}
