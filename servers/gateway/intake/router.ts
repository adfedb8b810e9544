import { DAY_MS, MINUTE_MS } from '#base';
import type { AppUpload } from '#client/clinical';
import { GatewayError } from '../gateway-error.ts';
import { APP_UPLOAD_BYTES_MAX } from './app-body.ts';
import { toAppBatch, type AppBatch } from './app-readings.ts';
import { decodeDeviceMessage, DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import { lookupKey } from './source-index.ts';
import type { AppAcknowledgement, Intake, IntakeAcknowledgement } from './intake.ts';
import type { GatewayLane } from '../lane.ts';
import { SourceRateLimiter } from './source-rate-limiter.ts';
import { parseSourceAddress } from './source-secrets.ts';

/** An upload costs a proof and a sync whatever its size, so the rate limit adds this to it. */
const UPLOAD_COST_BYTES = 16 * 1024;
const LIMITS_TIMEOUT_MS = 5_000;
/** An app's times are parsed this far ahead, because the gateway's clock may have started in 1970. */
const PARSED_AHEAD_MS = 100 * 365 * DAY_MS;
/** Refusals that the app's user must repair, and that her page therefore shows. */
const SHOWN_REFUSALS: readonly string[] = ['message-malformed', 'message-too-large', 'readings-averaged'];

export interface AppEndpoint {
  /** The source's address. */
  readonly name: string;
  /** Receives a body within the source's rate. @throws GatewayError `too-fast` */
  receive(read: () => Promise<Uint8Array>): Promise<Uint8Array>;
  /** @throws GatewayError, see `Intake.acceptBatch`; `too-fast`, `source-unknown`, `clock-unsettled` */
  upload(
    read: () => Promise<Uint8Array>,
    decode: (body: Uint8Array, nowMs: number) => AppUpload,
  ): Promise<AppAcknowledgement>;
}

/** A source, with the lane that it writes to. */
export interface SourceEndpoint extends AppEndpoint {
  /** @throws GatewayError `forged` */
  checkSecret(secret: string): void;
  /** Authenticates an MQTT payload and returns its message. @throws GatewayError `forged` */
  openMessage(topic: string, payload: Uint8Array): Uint8Array;
  /** @throws GatewayError, see `decodeDeviceMessage` and `Intake.accept`; `too-fast` */
  accept(message: Uint8Array): Promise<IntakeAcknowledgement>;
  /** The part of the gateway's status that this lane's sources may see. */
  status(): unknown;
}

export interface IntakeRouterInit {
  readonly lanes: ReadonlyMap<string, GatewayLane>;
  readonly intake: Intake;
  readonly monotonic: () => number;
  readonly now: () => number;
  /** Asks the ledger whether an enrolment may still write. */
  readonly admits?: ((enrolment: string) => Promise<boolean>) | undefined;
  readonly statusOf: (lane: GatewayLane) => unknown;
}

/**
 * Routes each message to the lane that its address names. The required secret is derived from that lane's own
 * keys, so one patient's device cannot write to another patient.
 */
export class IntakeRouter {
  readonly refusals: Record<string, number> = {};
  readonly #init: IntakeRouterInit;
  readonly #limits: SourceRateLimiter;
  readonly #appLimits: SourceRateLimiter;

  constructor(init: IntakeRouterInit) {
    this.#init = init;
    this.#limits = new SourceRateLimiter(init.monotonic);
    this.#appLimits = new SourceRateLimiter(init.monotonic, 2 * APP_UPLOAD_BYTES_MAX);
  }

  /** @throws GatewayError `forged` for a malformed address, `source-unknown` */
  route(text: string): SourceEndpoint {
    const address = parseSourceAddress(text);
    if (address === undefined) throw new GatewayError('forged');
    const { enrolment, source } = address;
    const lane = this.#init.lanes.get(enrolment);
    if (lane === undefined || !lane.isOpen) throw new GatewayError('source-unknown');
    const { secrets } = lane;
    return {
      ...this.#appEndpoint(lane, source),
      checkSecret: (secret) => secrets.checkSecret(source, secret),
      openMessage: (topic, payload) => secrets.openMessage(source, topic, payload),
      accept: (message) =>
        this.#limits.within(`${enrolment}/${source}`, message.length, () =>
          this.#accept(lane, source, message),
        ),
      status: () => this.#init.statusOf(lane),
    };
  }

  /** Finds a source by its `hashedSecret` alone. @throws GatewayError `forged` */
  routeApp(hashed: string): AppEndpoint {
    const key = lookupKey(hashed);
    for (const lane of this.#init.lanes.values()) {
      const source = lane.sources.find(key);
      if (source !== undefined && lane.isOpen) return this.#appEndpoint(lane, source);
    }
    throw new GatewayError('forged');
  }

  /** A device may have no memory, so its readings are flagged rather than refused while the time is unknown. */
  async #accept(lane: GatewayLane, source: string, message: Uint8Array): Promise<IntakeAcknowledgement> {
    const readings = decodeDeviceMessage(message, lane.patient);
    const nowMs = await lane.timeFor(Math.max(...readings.map(({ timeMs }) => timeMs)));
    if (this.#init.lanes.get(lane.name) !== lane) throw new GatewayError('source-unknown');
    return await this.#init.intake.accept(lane, source, readings, nowMs ?? this.#init.now());
  }

  /** @throws GatewayError `clock-unsettled`, so that the app keeps the readings that would be left out or misdated */
  async #batchOf(lane: GatewayLane, upload: AppUpload): Promise<{ batch: AppBatch; nowMs: number }> {
    const assumedMs = this.#init.now();
    const batch = toAppBatch(upload, assumedMs, lane.limits);
    const nowMs = await lane.timeFor(batch.newestMs ?? assumedMs);
    if (nowMs === undefined) throw new GatewayError('clock-unsettled', { retryMs: MINUTE_MS });
    return {
      batch: Math.abs(nowMs - assumedMs) < MINUTE_MS ? batch : toAppBatch(upload, nowMs, lane.limits),
      nowMs,
    };
  }

  #appEndpoint(lane: GatewayLane, source: string): AppEndpoint {
    const { intake, now, admits } = this.#init;
    const name = `${lane.name}/${source}`;
    const upload: AppEndpoint['upload'] = async (read, decode) => {
      try {
        const body = await this.#appLimits.within(name, UPLOAD_COST_BYTES, read);
        return await this.#appLimits.within(name, body.length, async () => {
          // A large upload may be thinned, and a first one can arrive before the lane has asked for the limits.
          if (body.length > DEVICE_MESSAGE_BYTES_MAX)
            await lane.refreshLimits(AbortSignal.timeout(LIMITS_TIMEOUT_MS));
          if ((await admits?.(lane.name)) === false) throw new GatewayError('source-unknown');
          const { batch, nowMs } = await this.#batchOf(lane, decode(body, now() + PARSED_AHEAD_MS));
          if (!lane.isOpen) throw new GatewayError('source-unknown');
          return intake.acceptBatch(lane, source, batch, nowMs);
        });
      } catch (error) {
        if (error instanceof GatewayError && SHOWN_REFUSALS.includes(error.code) && lane.isOpen) {
          const skipped = Number(error.facts['skipped'] ?? 0);
          lane.queue.transaction(() => lane.history.note({ refusal: error.code, skipped }));
        }
        throw error;
      }
    };
    const receive: AppEndpoint['receive'] = async (read) => {
      const body = await this.#appLimits.within(name, 0, read);
      return await this.#appLimits.within(name, body.length, async () => body);
    };
    return { name, receive, upload };
  }

  /** Counts a refusal for the gateway and for the lane concerned. */
  refused(text: string, code: string): void {
    const lane = this.#init.lanes.get(parseSourceAddress(text)?.enrolment ?? '');
    for (const counts of [this.refusals, ...(lane === undefined ? [] : [lane.refusals])])
      counts[code] = (counts[code] ?? 0) + 1;
  }
}
