import { MINUTE_MS } from '#base';
import { textOf } from '#client/clinical';
import { ClientError } from '#client/sdk';
import { OpenIdError, type ProviderSession } from '#node/api/openid.ts';
import { FhirError } from '../fhir-error.ts';
import { matchingRules } from './access-rules.ts';
import type { StaffUser } from './access.ts';
import { Colleagues } from './colleagues.ts';
import { sha256 } from './oauth-messages.ts';
import type { AccessRule, OpenIdSettings } from './settings.ts';

/** How long the provider's last confirmation stays valid while the provider is unreachable. */
const UNCONFIRMED_MS_MAX = 5 * MINUTE_MS;
const RETRY_MS = 15_000;
const NAME_LENGTH_MAX = 128;

export interface OpenIdInit {
  readonly settings: OpenIdSettings;
  readonly clientSecret: string;
  /** Receptionists are refused regardless of the access rules. Called at sign-in and at each recheck. */
  readonly isReceptionist?: (subject: string) => Promise<boolean>;
  /** Receives lines for the security log. */
  onEvent(line: {
    readonly event: 'signed-in' | 'sign-in-refused' | 'locked-out' | 'provider-failure' | 'node-failure';
    readonly subject?: string;
    readonly reason?: string;
  }): void;
}

/**
 * One sign-in at the provider. The browser session and all approvals made in it end when the sign-in ends.
 */
export class StaffIdentity {
  readonly user: StaffUser;
  readonly rules: readonly AccessRule[];
  readonly #init: OpenIdInit;
  readonly #session: ProviderSession;
  readonly #colleagues: Colleagues;
  #confirmedMs = Date.now();
  #retryMs = 0;
  #checking: Promise<void> | undefined;
  #isNodeAtFault = false;
  #isLockedOut = false;

  constructor(init: OpenIdInit, session: ProviderSession, colleagues = new Colleagues()) {
    const { issuer } = init.settings;
    const { subject, claims } = session;
    const name = textOf(claims['name']) ?? textOf(claims['preferred_username']) ?? subject;
    const id = `staff-${sha256(`${issuer} ${subject}`).toString('hex', 0, 16)}`;
    this.user = { id, issuer, subject, name: name.slice(0, NAME_LENGTH_MAX) };
    this.rules = matchingRules(init.settings, subject, claims);
    this.#init = init;
    this.#session = session;
    this.#colleagues = colleagues;
    colleagues.accepted(session);
  }

  /**
   * Whether the user is still authorized.
   * @throws FhirError 503 if the provider has been unreachable for too long
   */
  async confirm(): Promise<boolean> {
    await this.#checkIfDue();
    if (this.#isLockedOut) return false;
    if (this.#isFresh) return true;
    const diagnostics = this.#isNodeAtFault
      ? 'This server cannot reach the network to confirm your access. Try again shortly.'
      : 'The hospital’s sign-in service is not answering. Try again shortly.';
    throw new FhirError(503, { code: 'transient', diagnostics }, { 'retry-after': String(RETRY_MS / 1000) });
  }

  /**
   * Like `confirm`, for frequent background checks: it starts a recheck if one is due, but does not wait for
   * it.
   */
  poll(): boolean {
    void this.#checkIfDue();
    // A confirmation also grows old when nobody asks, which says nothing about the provider.
    const hasFailed = this.#retryMs > this.#confirmedMs;
    return !this.#isLockedOut && (this.#isFresh || !hasFailed);
  }

  get #isFresh(): boolean {
    return Date.now() - this.#confirmedMs < UNCONFIRMED_MS_MAX;
  }

  async #checkIfDue(): Promise<void> {
    const dueMs = Math.max(this.#confirmedMs + this.#init.settings.recheck_seconds * 1000, this.#retryMs);
    if (this.#isLockedOut || Date.now() < dueMs) return;
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    await this.#checking;
  }

  async #check(): Promise<void> {
    const askedMs = Date.now();
    try {
      await this.#colleagues.recheck(this.#session);
      const current = matchingRules(this.#init.settings, this.user.subject, this.#session.claims);
      if (!this.rules.every((rule) => current.includes(rule))) this.#lockOut('left_group');
      else if (await this.#init.isReceptionist?.(this.user.subject)) this.#lockOut('receptionist');
      else this.#confirmedMs = askedMs;
    } catch (error) {
      if (error instanceof OpenIdError && error.code === 'refused') return this.#lockOut(error.reason);
      this.#retryMs = Date.now() + RETRY_MS;
      this.#isNodeAtFault = error instanceof ClientError;
      if (error instanceof ClientError)
        return this.#init.onEvent({ event: 'node-failure', reason: error.code });
      this.#init.onEvent({
        event: 'provider-failure',
        reason: error instanceof OpenIdError ? error.reason : 'internal',
      });
    }
  }

  #lockOut(reason: string): void {
    this.#isLockedOut = true;
    this.#init.onEvent({ event: 'locked-out', subject: this.user.subject, reason });
  }
}
