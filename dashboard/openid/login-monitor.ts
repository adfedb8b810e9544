import { MINUTE_MS } from '#base';
import { OpenIdError, type ProviderSession, type RelyingParty } from '#node/api/openid.ts';
import type { Clock, Logger } from '#node/services';
import { describeFailure } from '../api/errors.ts';
import type { Sessions } from '../security/sessions.ts';
import type { LoginStore, LoginTimes } from './login-store.ts';

/** The interval between checks of a login that has an open session. */
export const RECHECK_MS = 60_000;
/**
 * The interval between checks of a login without a session. If these were not checked, a later provider
 * outage would let a disabled user back in.
 */
export const IDLE_RECHECK_MS = 15 * MINUTE_MS;
/** How long a response from the provider is cached, so that the requests of one sign-in share it. */
export const ANSWER_REUSE_MS = 5_000;
const CHECKS_CONCURRENT_MAX = 8;
/**
 * The time budget for idle logins in each sweep, so that thousands of them cannot delay the checks of open
 * sessions.
 */
const IDLE_SWEEP_MS_MAX = 15_000;

type Verdict = 'confirmed' | OpenIdError['code'];

/** A check that is under way has `atMs: Infinity`. */
interface Check {
  readonly verdict: Promise<Verdict>;
  atMs: number;
}

interface Login extends LoginTimes {
  session?: ProviderSession;
  check?: Check;
}

interface LoginMonitorInit {
  readonly party: RelyingParty;
  readonly store: LoginStore;
  readonly sessions: Pick<Sessions, 'logins' | 'endUnless'>;
  /** How long after its sign-in a login without a session is still checked. */
  readonly retentionMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Polls the provider to check that its users are still enabled, and ends the sessions of any that it refuses.
 * A provider gives the same response for a disabled user and an expired token, so a refusal lasts only until
 * the next sign-in.
 */
export class LoginMonitor {
  /** Whether the provider failed the latest probe. */
  isDown = false;
  readonly #init: LoginMonitorInit;
  readonly #logins: Map<string, Login>;
  #probe: Check | undefined;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(init: LoginMonitorInit) {
    this.#init = init;
    this.#logins = new Map(init.store.list());
  }

  start(): void {
    const { clock, logger } = this.#init;
    void this.#sweep()
      .catch((error: unknown) => logger.error(describeFailure(error), 'openid-sweep-failed'))
      .finally(() => {
        if (!this.#isStopped) this.#cancel = clock.setTimeout(() => this.start(), RECHECK_MS);
      });
  }

  /** Waits for running checks, because each may bring a new refresh token that must be stored. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel?.();
    await Promise.allSettled([...this.#logins.values()].flatMap(({ check }) => check?.verdict ?? []));
    this.#init.store.close();
  }

  signedIn(id: string, session: ProviderSession): void {
    const refusedAtMs = this.#logins.get(id)?.refusedAtMs ?? 0;
    const login = { signedInAtMs: this.#init.clock.now(), refusedAtMs, session };
    this.#logins.set(id, login);
    this.#write((store) => store.put(id, login, session));
  }

  find(id: string): Readonly<LoginTimes> | undefined {
    return this.#logins.get(id);
  }

  refusals(): { login: string; atMs: number }[] {
    return [...this.#logins].flatMap(([login, times]) =>
      isRefused(times) ? { login, atMs: times.refusedAtMs } : [],
    );
  }

  /** The provider's current verdict; undefined for a login that has not signed in recently. */
  async check(id: string, reuseMs = ANSWER_REUSE_MS): Promise<Verdict | undefined> {
    const login = this.#logins.get(id);
    if (login === undefined || this.#isStopped) return undefined;
    if (isRefused(login)) return 'refused';
    login.check = this.#reuse(login.check, reuseMs, () => this.#recheck(id, login));
    return await login.check.verdict;
  }

  async isReachable(): Promise<boolean> {
    const { party, logger } = this.#init;
    this.#probe = this.#reuse(this.#probe, ANSWER_REUSE_MS, async () => {
      const failure = await failureOf(party.probe());
      if (failure !== undefined && !this.isDown)
        logger.warn({ reason: failure.reason }, 'openid-provider-down');
      if (failure === undefined && this.isDown) logger.info({}, 'openid-provider-up');
      this.isDown = failure !== undefined;
      return this.isDown ? 'unreachable' : 'confirmed';
    });
    return (await this.#probe.verdict) === 'confirmed';
  }

  #reuse(last: Check | undefined, reuseMs: number, ask: () => Promise<Verdict>): Check {
    const { clock } = this.#init;
    if (last !== undefined && clock.now() - last.atMs < reuseMs) return last;
    const check: Check = { atMs: Infinity, verdict: ask().finally(() => (check.atMs = clock.now())) };
    return check;
  }

  async #recheck(id: string, login: Login): Promise<Verdict> {
    const { party, store, sessions, clock, logger } = this.#init;
    const session = (login.session ??= party.resume(store.readSession(id)));
    const { refreshToken } = session;
    const failure = await failureOf(session.recheck());
    // A newer sign-in may have revoked the token that was being checked.
    if (this.#logins.get(id) !== login) return (await this.check(id)) ?? 'refused';
    if (failure?.code === 'refused') {
      login.refusedAtMs = Math.max(clock.now(), login.signedInAtMs);
      session.refreshToken = undefined;
      sessions.endUnless((_account, _binding, admission) => admission.login !== id);
      logger.warn({ reason: failure.reason }, 'openid-login-refused');
    } else if (failure !== undefined && !this.isDown) {
      logger.warn({ reason: failure.reason }, 'openid-check-failed');
    }
    if (session.refreshToken !== refreshToken) this.#write(() => store.put(id, login, session));
    return failure?.code ?? 'confirmed';
  }

  async #sweep(): Promise<void> {
    const { sessions, retentionMs, clock } = this.#init;
    await this.isReachable();
    const active = sessions.logins();
    for (const [id, login] of this.#logins) {
      if (active.has(id) || isRefused(login) || clock.now() - login.signedInAtMs < retentionMs) continue;
      this.#logins.delete(id);
      this.#write((store) => store.remove(id));
    }
    await this.#checkAll(active.values(), ANSWER_REUSE_MS, Infinity);
    await this.#checkAll(this.#logins.keys(), IDLE_RECHECK_MS, clock.now() + IDLE_SWEEP_MS_MAX);
  }

  async #checkAll(queue: IterableIterator<string>, reuseMs: number, untilMs: number): Promise<void> {
    const work = async (): Promise<void> => {
      for (const id of queue) if (this.#init.clock.now() < untilMs) await this.check(id, reuseMs);
    };
    await Promise.all(Array.from({ length: CHECKS_CONCURRENT_MAX }, work));
  }

  /**
   * Writes to the store, tolerating failure. A full disk must not block sign-ins or lockouts, so both work
   * from memory.
   */
  #write(change: (store: LoginStore) => void): void {
    try {
      change(this.#init.store);
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'openid-store-failed');
    }
  }
}

const isRefused = ({ refusedAtMs, signedInAtMs }: LoginTimes): boolean => refusedAtMs >= signedInAtMs;

async function failureOf(request: Promise<void>): Promise<OpenIdError | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof OpenIdError) return error;
    throw error;
  }
}
