import { GatewayError } from '../gateway-error.ts';
import type { Intake, IntakeAcknowledgement } from './intake.ts';
import type { GatewayLane } from '../lane.ts';
import { SourceRateLimiter } from './source-rate-limiter.ts';
import { parseSourceAddress } from './source-secrets.ts';

/** A source, with the lane that it writes to. */
export interface SourceEndpoint {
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

  constructor(init: IntakeRouterInit) {
    this.#init = init;
    this.#limits = new SourceRateLimiter(init.monotonic);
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
      checkSecret: (secret) => secrets.checkSecret(source, secret),
      openMessage: (topic, payload) => secrets.openMessage(source, topic, payload),
      accept: (message) =>
        this.#limits.within(`${enrolment}/${source}`, message.length, () =>
          this.#init.intake.accept(lane, source, message),
        ),
      status: () => this.#init.statusOf(lane),
    };
  }

  /** Counts a refusal for the gateway and for the lane concerned. */
  refused(text: string, code: string): void {
    const lane = this.#init.lanes.get(parseSourceAddress(text)?.enrolment ?? '');
    for (const counts of [this.refusals, ...(lane === undefined ? [] : [lane.refusals])])
      counts[code] = (counts[code] ?? 0) + 1;
  }
}
