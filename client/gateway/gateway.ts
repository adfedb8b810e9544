import { randomBytes, randomInt } from 'node:crypto';
import { join } from 'node:path';
import { equalBytes, type Backend } from '#crypto';
import type { LocalCodes } from '#client/clinical';
import { ClientError, ledgerRefusalOf } from '#client/sdk';
import { IntakeRouter } from './intake/router.ts';
import { GatewayClock, type ClockSources } from './gateway-clock.ts';
import {
  enrolmentDirectory,
  ENROLMENTS_MAX,
  readWithdrawalMode,
  removeEnrolment,
} from './enrolment/folders.ts';
import { EnrolmentWatcher } from './enrolment/watcher.ts';
import { GatewayError } from './gateway-error.ts';
import type { GatewayEnrolment } from './enrolment/enrolment-file.ts';
import { HttpIntake } from './intake/http-intake.ts';
import { Intake } from './intake/intake.ts';
import { GatewayLane } from './lane.ts';
import { MqttIntake, type MqttState } from './intake/mqtt-intake.ts';
import type { QueuedObject } from './queue/queue.ts';
import { enrolmentOfLane, QUEUE_FILE, QueueDatabase } from './queue/database.ts';
import { RoundRobin } from './upload/round-robin.ts';

/** Soon enough for a doctor who looks at a patient. */
export const SEGMENT_MS_DEFAULT = 2 * 60_000;
/** While nobody looks: with its object a day of a stream costs the ledger four keys and less than 5 kB. */
export const QUIET_MS_DEFAULT = 6 * 60 * 60_000;
const TICK_MS = 1_000;
/** Between the first questions of the lanes: each signs in, and a node takes so many from one address. */
const SIGN_IN_MS = 100;
export const GRACE_MS_DEFAULT = 60 * 60_000;
const UPKEEP_MS = 15_000;
/**
 * Numbers below are of gateways whose broker knows them by a name of 24 characters; a strict broker takes 23 letters and
 * digits (MQTT 3.1.1, 3.1.3.1), and what it keeps for a name is lost when that changes.
 */
const CLIENTS_OLD = 2 ** 47;
/** How soon a new enrolment, and the end of one, is seen. */
const ENROLMENT_SCAN_MS = 2_000;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 60_000;

export interface GatewayInit {
  /** Of one network; the first one's directory of the gateway holds the queue. */
  readonly enrolments: readonly GatewayEnrolment[];
  /** Enrolments that are there and did not open: what the queue has of them is kept. */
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
  /** How long after its end a day is compacted. */
  readonly graceMs?: number;
  /** Only their limits apply, because a device sends LOINC codes and no flags. */
  readonly localCodes?: LocalCodes | undefined;
  readonly clock?: ClockSources;
  readonly fetch?: typeof fetch;
  readonly onAnchored?: (objects: readonly QueuedObject[], height: number) => void;
  /** Opens an enrolment that comes while the gateway runs; without it, what comes waits for the next run. */
  readonly open?: (name: string) => Promise<GatewayEnrolment>;
  /** Enrolments that are served at the same time. */
  readonly enrolmentsMax?: number;
  readonly onEnrolment?: (event: EnrolmentEvent) => void;
  /** Told of every failure to write or send, and of the enrolment that it concerns; the work is tried again. */
  readonly onFailure?: (error: unknown, enrolment: string | null) => void;
}

/** What becomes of an enrolment while the gateway runs. */
export type EnrolmentEvent = { readonly enrolment: string } & (
  | { readonly kind: 'taken-up' }
  | { readonly kind: 'left-out'; readonly error: unknown }
  /** It takes nothing more; so many readings are to be sent before its keys are destroyed. */
  | { readonly kind: 'withdrawn'; readonly readings: number }
  /** It is forgotten. What it had not sent, nobody can send any more. */
  | { readonly kind: 'ended'; readonly givenUp: number }
  /** The network was restored from backups, and so many readings are sent again. */
  | { readonly kind: 'network-restarted'; readonly readings: number }
);

/** Of one enrolment, or of all together. */
export interface GatewayStatus {
  /** Messages on disk that are in no segment yet. */
  readonly messages: number;
  /** Objects that the ledger does not have yet. */
  readonly waiting: number;
  readonly anchored: number;
  readonly queueBytes: number;
  readonly mqtt: 'off' | MqttState;
  /** Code of the last failure to write or send; null when all is well. */
  readonly failure: string | null;
  readonly refusals: Readonly<Record<string, number>>;
  readonly timeMs: number;
}

/** A gateway: one intake, one queue and one line of senders for the lanes of all its enrolments. */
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
  /** Lanes of which it was said that they are withdrawn. */
  readonly #withdrawn = new Set<GatewayLane>();
  readonly #ended = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #retries = new Map<GatewayLane, NodeJS.Timeout>();
  #failure: string | null = null;

  /** @throws GatewayError `not-enrolled`, `already-running`, `queue-failed`, `transport-insecure` */
  constructor(init: GatewayInit) {
    const { enrolments, port, mqttUrl, leftOut = [] } = init;
    const [first] = enrolments;
    if (first === undefined) throw new GatewayError('not-enrolled');
    this.#directory = first.gatewayDirectory;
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
      ...(onAnchored === undefined ? {} : { onAnchored }),
    };
    this.#laneOf = (enrolment) =>
      new GatewayLane({
        enrolment,
        ...shared,
        onRestart: (readings) =>
          this.#onEnrolment({ kind: 'network-restarted', enrolment: enrolment.name, readings }),
      });
    this.#lanes = new Map(enrolments.map((enrolment) => [enrolment.name, this.#laneOf(enrolment)]));
    this.#dropKeyless(leftOut);
    this.#watch = this.#watchOf(init, first.genesis);
    this.#intake = new Intake({ file: this.#file, now: () => this.#clock.now() });
    this.#line = new RoundRobin((lane) => this.#turn(lane));
    this.#router = new IntakeRouter({
      lanes: this.#lanes,
      intake: this.#intake,
      monotonic: () => sources.monotonic(),
      statusOf: (lane) => this.#statusOf([lane], lane.refusals),
    });
    this.#http = new HttpIntake({ router: this.#router, port });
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
        const lane = this.#laneOf(enrolment);
        this.#lanes.set(enrolment.name, lane);
        void lane.pollViewers(this.#ended.signal);
        this.#onEnrolment({ kind: 'taken-up', enrolment: enrolment.name });
      },
      onLeftOut: (enrolment, error) => this.#onEnrolment({ kind: 'left-out', enrolment, error }),
    });
  }

  /** Under which a broker keeps messages while this gateway is away, whichever enrolments come and go. */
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
    // What an earlier run took in has waited long enough.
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

  /** Stops taking and sending; what is on the disk stays there for the next run. */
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

  /** Puts what has come into segments now, and sends them. */
  segment(): void {
    this.#intake.flush();
    this.#each((lane) => lane.segment(this.#clock.now()));
  }

  /** The same for the patients for whom it is time. */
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

  /** Compacts the days that are due now, and sends. */
  compact(): void {
    this.#each((lane) => lane.compact(this.#clock.now()));
    try {
      this.#remember();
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

  /** One lane's failure is its own. */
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

  /** Takes up enrolments that are new, and ends those that are withdrawn and may end. */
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

  /** Enrolments that are there and are not served. */
  get leftOut(): readonly string[] {
    return this.#watch?.leftOut ?? [];
  }

  /** Ends a lane that was withdrawn, when it has sent what it had or is to give that up. */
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
    // The rows go first: what ends here in between ends again at the next start.
    const givenUp = this.#file.giveUp(queue.lane);
    if (hasFiles) removeEnrolment(this.#directory, name);
    this.#onEnrolment({ kind: 'ended', enrolment: name, givenUp });
  }

  /** One that does not open can send nothing: it ends when it has nothing to send, or is to give that up. */
  #endUnopened(name: string): void {
    const withdrawal = readWithdrawalMode(enrolmentDirectory(this.#directory, name));
    const lanes = this.#file.lanes().filter((lane) => enrolmentOfLane(lane) === name);
    const isEmpty = lanes.every((lane) => this.#file.unsentOf(lane).rows === 0);
    if (withdrawal === null || !(isEmpty || withdrawal === 'give-up')) return;
    const givenUp = lanes.reduce((sum, lane) => sum + this.#file.giveUp(lane), 0);
    removeEnrolment(this.#directory, name);
    this.#onEnrolment({ kind: 'ended', enrolment: name, givenUp });
  }

  /** Rows of lanes whose keys were removed while the gateway was down: nobody can open them any more, and that is said. */
  #dropKeyless(leftOut: readonly string[]): void {
    const kept = new Set([...this.#lanes.values()].map(({ queue }) => queue.lane));
    for (const lane of this.#file.lanes()) {
      const enrolment = enrolmentOfLane(lane);
      if (kept.has(lane) || leftOut.includes(enrolment)) continue;
      this.#onEnrolment({ kind: 'ended', enrolment, givenUp: this.#file.giveUp(lane) });
    }
  }

  #ask(lane: GatewayLane): void {
    if (!this.#ended.signal.aborted && !this.#retries.has(lane)) this.#line.enqueue(lane);
  }

  async #turn(lane: GatewayLane): Promise<boolean> {
    const { signal } = this.#ended;
    try {
      const hasMore = await lane.send(signal);
      if (hasMore) return true;
      lane.failures = 0;
      lane.failure = null;
    } catch (error) {
      if (signal.aborted) return false;
      this.#fail(error, lane);
      lane.failures += 1;
      const again = (): void => {
        this.#retries.delete(lane);
        this.#line.enqueue(lane);
      };
      this.#retries.set(lane, setTimeout(again, retryMs(lane.failures)));
    }
    return false;
  }
}

/** Twice as long after every failure, up to a minute, and never all gateways at once. */
function retryMs(failures: number): number {
  const longest = Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** Math.min(failures, 16));
  return longest / 2 + ((randomBytes(1)[0] ?? 0) / 255) * (longest / 2);
}

function codeOf(error: unknown): string {
  if (error instanceof GatewayError) return error.code;
  if (error instanceof ClientError) return ledgerRefusalOf(error) ?? error.api?.code ?? error.code;
  return 'internal';
}
