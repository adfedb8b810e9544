import type { AppUpload } from '#client/clinical';
import { GatewayError } from '../gateway-error.ts';
import { APP_UPLOAD_BYTES_MAX } from './app-body.ts';
import { toAppBatch } from './app-readings.ts';
import { DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import { lookupKey } from './source-index.ts';
import type { AppAcknowledgement, Intake, IntakeAcknowledgement } from './intake.ts';
import type { GatewayLane } from '../lane.ts';
import { SourceRateLimiter } from './source-rate-limiter.ts';
import { parseSourceAddress } from './source-secrets.ts';

/** An upload costs a proof and a sync whatever its size, so the rate limit adds this to it. */
const UPLOAD_COST_BYTES = 16 * 1024;
const LIMITS_TIMEOUT_MS = 5_000;
/** Refusals that the app's user must repair, and that her page therefore shows. */
const SHOWN_REFUSALS: readonly string[] = ['message-malformed', 'message-too-large', 'readings-averaged'];

export interface AppEndpoint {
  /** The source's address. */
  readonly name: string;
  /** Receives a body within the source's rate. @throws GatewayError `too-fast` */
  receive(read: () => Promise<Uint8Array>): Promise<Uint8Array>;
  /** @throws GatewayError, see `Intake.acceptBatch`; `too-fast`, `source-unknown` */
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
  /** @throws GatewayError, see `Intake.accept`; `too-fast` */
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
          this.#init.intake.accept(lane, source, message),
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
          if ((await admits?.(lane.name)) === false || !lane.isOpen) throw new GatewayError('source-unknown');
          return intake.acceptBatch(lane, source, toAppBatch(decode(body, now()), now(), lane.limits));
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
