import { dirname, join } from 'node:path';
import { DAY_MS, HOUR_MS } from '#base';
import {
  loginOf,
  OpenIdError,
  PAGES_CALLBACK_PATH,
  RelyingParty,
  type ProviderSession,
} from '#node/api/openid.ts';
import { HttpError } from '../api/errors.ts';
import type { DashboardOptions, OpenIdOptions } from '../options.ts';
import { SESSION_ABSOLUTE_MS, type Sessions } from '../security/sessions.ts';
import { OpenIdCookies } from './cookie.ts';
import { Leavers } from './leavers.ts';
import { LoginMonitor } from './login-monitor.ts';
import { LoginStore } from './login-store.ts';
import { ProviderHealth } from './provider-health.ts';

const NAME_LENGTH_MAX = 120;

/** The institution's OpenID provider, at which browsers sign in. Its tokens never leave the node. */
export class OpenIdProvider {
  readonly options: OpenIdOptions;
  readonly health: ProviderHealth;
  readonly monitor: LoginMonitor;
  readonly #node: DashboardOptions;
  readonly #party: RelyingParty;
  readonly #cookies: OpenIdCookies;

  constructor(options: OpenIdOptions, node: DashboardOptions, sessions: Sessions) {
    const { accountsFile, services, backend, clock, logger } = node;
    // Use a separate file, to keep the tokens out of backups.
    const file = accountsFile === undefined ? ':memory:' : join(dirname(accountsFile), 'openid.sqlite');
    const recentMs = Math.max(SESSION_ABSOLUTE_MS, options.outageHours * HOUR_MS);
    this.options = options;
    this.#node = node;
    this.#party = new RelyingParty(options);
    this.#cookies = new OpenIdCookies(backend, clock);
    this.health = new ProviderHealth({ party: this.#party, clock, logger });
    this.monitor = new LoginMonitor({
      health: this.health,
      party: this.#party,
      store: new LoginStore(file, services.selfSealer),
      leavers: new Leavers(services),
      recentMs,
      retentionMs: Math.max(recentMs, options.watchDays * DAY_MS),
      sessions,
      onChange: () => services.standInFeed.changed(),
      clock,
      logger,
    });
  }

  /** @param host one of this node's allowed host names */
  async begin(host: string): Promise<{ url: string; cookie: string }> {
    if (!(await this.health.isReachable())) throw new HttpError('provider-unavailable');
    const secure = new URL(`https://${host}`).origin;
    const origin = secure === this.#node.publicOrigin ? secure : `http://${host}`;
    // Force a new login, because on a shared computer the provider's own session may be the previous user's.
    const { url, pending } = await this.#party
      .begin(`${origin}${PAGES_CALLBACK_PATH}`, { prompts: ['login'] })
      .catch((error: unknown) => this.#fail(error));
    return { url, cookie: this.#cookies.issue({ kind: 'pending', pending }) };
  }

  /** Completes the sign-in that this browser began, and returns its new cookie. */
  async finish(cookie: string | undefined, query: URLSearchParams): Promise<string> {
    const begun = this.#cookies.read(cookie);
    if (begun?.kind !== 'pending' || begun.pending.state !== query.get('state'))
      throw new HttpError('provider-sign-in-failed', { reason: 'not_started_here' });
    const session = await this.#party.finish(begun.pending, query).catch(async (error: unknown) => {
      // The browser chose the code, so the node confirms the refusal with a request of its own.
      if (error instanceof OpenIdError && error.isClientRefused) await this.health.probeClient(0);
      if (error instanceof OpenIdError && error.isAlgorithmUnusable) this.health.issuedUnusableToken(error);
      return this.#fail(error);
    });
    // Without a refresh token, the node would never learn that the user was disabled.
    if (session.refreshToken === undefined) this.#fail(new OpenIdError('refused', 'no_refresh_token'));
    const login = this.#loginOf(session.subject);
    this.monitor.signedIn(login, session);
    return this.#cookies.issue({ kind: 'signed-in', login, name: displayName(session) });
  }

  /** The user who signed in with this cookie, unless the provider has since refused that login. */
  userOf(cookie: string | undefined): { login: string; name: string } | undefined {
    const user = this.#cookies.read(cookie);
    if (user?.kind !== 'signed-in') return undefined;
    return this.monitor.isAdmittedSince(user.login, user.monotonicMs) ? user : undefined;
  }

  /** Whether the login's latest sign-in is recent enough to count during an outage. */
  isRecent(login: string): boolean {
    const { signedInAtMs = -Infinity } = this.monitor.find(login) ?? {};
    return this.#node.clock.now() - signedInAtMs < this.options.outageHours * HOUR_MS;
  }

  /** Until when the login counts during an outage; 0 if the provider has refused it. */
  admittedUntilMs(login: string): number {
    const { signedInAtMs = 0, refusedAtMs = 0 } = this.monitor.find(login) ?? {};
    return signedInAtMs > refusedAtMs ? signedInAtMs + this.options.outageHours * HOUR_MS : 0;
  }

  #loginOf(subject: string): string {
    return loginOf(this.#node.services.chainId, this.options.issuer, subject);
  }

  #fail(error: unknown): never {
    if (!(error instanceof OpenIdError)) throw error;
    const { code, reason } = error;
    throw new HttpError(code === 'refused' ? 'provider-sign-in-failed' : 'provider-unavailable', { reason });
  }
}

function displayName({ claims, subject }: ProviderSession): string {
  const [name = subject, username] = [claims['name'], claims['preferred_username']].filter(
    (claim): claim is string => typeof claim === 'string' && claim !== '',
  );
  return (username === undefined ? name : `${name} (${username})`).slice(0, NAME_LENGTH_MAX);
}
