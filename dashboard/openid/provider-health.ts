/**
 * Decides whether the provider has an outage: it does not answer, rejects this client, or refuses every user. An
 * outage waives `required`, so nothing that a browser can cause counts as one: neither a callback nor throttling.
 */
import { MINUTE_MS } from '#base';
import { EVERYBODY_REFUSED } from '#node/api/openid-refusals.ts';
import { failureOf, type OpenIdError, type RelyingParty } from '#node/api/openid.ts';
import { monotonicTime, type Clock, type Logger } from '#node/services';
import { ANSWER_REUSE_MS, reuseCheck, type Check } from './shared-check.ts';

/** The interval between tests of the client's credentials while no user's token proves them. */
const CLIENT_PROBE_MS = 5 * MINUTE_MS;

interface ProviderHealthInit {
  readonly party: RelyingParty;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ProviderHealth {
  readonly #init: ProviderHealthInit;
  #discovery: Check<void> | undefined;
  #discoveryFailure: OpenIdError | undefined;
  #probe: Check<void> | undefined;
  #probeFailure: OpenIdError | undefined;
  /** A refusal of the client, or of everybody, that the check of a user has met, and that the probe has not seen. */
  #refusal: OpenIdError | undefined;
  /** An ID token that no sign-in can use. The probes cannot see this, because they get no token. */
  #unusableToken: OpenIdError | undefined;
  #acceptedAtMs = -Infinity;
  #wasDown = false;

  constructor(init: ProviderHealthInit) {
    this.#init = init;
  }

  get isDown(): boolean {
    return this.#outage !== undefined;
  }

  /** Whether the outage is only inferred from refused tokens, which may all have expired. That waives no second factor. */
  get isRefusingEverybody(): boolean {
    return this.#outage?.reason === EVERYBODY_REFUSED.reason;
  }

  /** The code of an outage, or of any other failure of the provider. */
  get fault(): string | undefined {
    return (this.#outage ?? this.#discoveryFailure ?? this.#probeFailure ?? this.#unusableToken)?.reason;
  }

  get #outage(): OpenIdError | undefined {
    if (this.#discoveryFailure?.isThrottled === false) return this.#discoveryFailure;
    return this.#probeFailure?.isClientRefused ? this.#probeFailure : this.#refusal;
  }

  /** Notes that the provider has issued a token. */
  accepted(): void {
    this.#acceptedAtMs = monotonicTime(this.#init.clock);
    this.#refusal = this.#probeFailure = this.#unusableToken = undefined;
    this.#logChange();
  }

  refused(refusal: OpenIdError): void {
    if (!this.#probeFailure?.isClientRefused) this.#refusal = refusal;
    this.#logChange();
  }

  issuedUnusableToken(failure: OpenIdError): void {
    this.#unusableToken = failure;
  }

  /** Brings `isDown` and `fault` up to date. */
  async refresh(): Promise<void> {
    if (!(await this.isReachable())) return;
    if (this.fault !== undefined) await this.probeClient();
    else if (monotonicTime(this.#init.clock) - this.#acceptedAtMs >= CLIENT_PROBE_MS)
      await this.probeClient(CLIENT_PROBE_MS);
  }

  async isReachable(): Promise<boolean> {
    const { party, clock } = this.#init;
    this.#discovery = reuseCheck(clock, this.#discovery, ANSWER_REUSE_MS, async () => {
      this.#discoveryFailure = await failureOf(party.probe());
      this.#logChange();
    });
    await this.#discovery.answer;
    return this.#discoveryFailure?.isThrottled !== false;
  }

  async probeClient(reuseMs = ANSWER_REUSE_MS): Promise<void> {
    const { party, clock } = this.#init;
    this.#probe = reuseCheck(clock, this.#probe, reuseMs, async () => {
      this.#probeFailure = await failureOf(party.probeClient());
      // A probe that sees the refusal will also see it end. Otherwise, only an issued token ends it.
      if (this.#probeFailure?.isClientRefused) this.#refusal = undefined;
      this.#logChange();
    });
    await this.#probe.answer;
  }

  #logChange(): void {
    const [{ logger }, outage] = [this.#init, this.#outage];
    if (outage !== undefined && !this.#wasDown)
      logger.warn({ reason: outage.reason }, 'openid-provider-down');
    if (outage === undefined && this.#wasDown) logger.info({}, 'openid-provider-up');
    this.#wasDown = outage !== undefined;
  }
}
