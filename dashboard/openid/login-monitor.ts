import { HOUR_MS, MINUTE_MS } from '#base';
import type { NodeStatus } from '#node/api';
import { COLLEAGUES_MAX, corroborate, EVERYBODY_REFUSED } from '#node/api/openid-refusals.ts';
import { failureOf, type OpenIdError, type ProviderSession, type RelyingParty } from '#node/api/openid.ts';
import { monotonicTime, type Clock, type Logger } from '#node/services';
import { describeFailure } from '../api/errors.ts';
import type { Sessions } from '../security/sessions.ts';
import type { Leavers } from './leavers.ts';
import type { LoginStore, LoginTimes } from './login-store.ts';
import type { ProviderHealth } from './provider-health.ts';
import { ANSWER_REUSE_MS, reuseCheck, type Check } from './shared-check.ts';

/** The interval between checks of a login that has an open session. */
export const RECHECK_MS = 60_000;
/**
 * The interval between checks of a login without a session. If these were not checked, a later provider
 * outage would let a disabled user back in.
 */
export const IDLE_RECHECK_MS = 15 * MINUTE_MS;
/** The interval for a login that is too old to admit anybody. These checks only find somebody who has left. */
const DORMANT_RECHECK_MS = 6 * HOUR_MS;
/**
 * How long a refusal may be the first sign of an outage, because a provider's cache lets its users fail one by one.
 * The login is checked at every sweep, and if it is accepted again, so are its browsers.
 */
const DOUBT_MS = HOUR_MS;
/** Two users who were both accepted this recently have failed together, which one expired token does not explain. */
const TOGETHER_MS = 3 * RECHECK_MS;
const CHECKS_CONCURRENT_MAX = 8;
/**
 * The time budget for idle logins in each sweep, so that thousands of them cannot delay the checks of open
 * sessions.
 */
const IDLE_SWEEP_MS_MAX = 15_000;
/** Once throttled, sweeps use only this share of what the provider allowed, which leaves the rest for sign-ins. */
const THROTTLED_SHARE = 0.7;
const THROTTLED_MS = 10 * MINUTE_MS;
/** An open session is reported when the provider has not confirmed its user for this long. */
const UNCHECKED_MS = 5 * MINUTE_MS;

type Verdict = 'confirmed' | 'throttled' | OpenIdError['code'];

interface Login extends LoginTimes {
  session?: ProviderSession;
  check?: Check<Verdict>;
  /** Why the latest check failed. */
  failure?: OpenIdError | undefined;
  /** In monotonic time, like `askedAtMs`, so that setting the clock back does not suspend the checks. */
  confirmedAtMs?: number;
  /** When this login last had its turn. A throttled check does not count. */
  askedAtMs?: number;
  /** When this process refused the login, until the refusal is undone. */
  lockedOutAtMs?: number | undefined;
}

interface Sweep {
  answered: number;
  isThrottled: boolean;
}

interface LoginMonitorInit {
  readonly party: RelyingParty;
  readonly health: ProviderHealth;
  readonly store: LoginStore;
  readonly leavers: Leavers;
  readonly sessions: Pick<Sessions, 'logins' | 'endUnless'>;
  /** Called when a login has signed in, or was refused or readmitted. */
  readonly onChange?: () => void;
  /** How long after its sign-in a login can still admit its user. */
  readonly recentMs: number;
  /** How long after its sign-in a login without a session is still checked. */
  readonly retentionMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Polls the provider to check that its users are still enabled, and ends the sessions of any that it refuses.
 * A provider gives the same response for a disabled user and an expired token, so a refusal lasts only until
 * the next sign-in, or until the provider accepts the same token again.
 */
export class LoginMonitor {
  readonly #init: LoginMonitorInit;
  readonly #logins: Map<string, Login>;
  /** The monotonic time of each login's latest refusal that is over, but still bars the browsers from before it. */
  readonly #lockouts = new Map<string, number>();
  /** As of the last sweep. */
  #unsuspended: ReturnType<Leavers['find']>;
  #throttle = { checksMax: Infinity, untilMs: 0 };
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(init: LoginMonitorInit) {
    this.#init = init;
    this.#logins = new Map(init.store.list());
  }

  get status(): NonNullable<NodeStatus['staffSignIn']> {
    const { health, sessions } = this.#init;
    const open = [...sessions.logins()].flatMap((id) => this.#logins.get(id) ?? []);
    const fault =
      health.fault ?? (open.every(({ failure }) => failure) ? open[0]?.failure?.reason : undefined);
    const late = open.filter((login) => this.#unconfirmedMs(login) > UNCHECKED_MS);
    const unsuspended = this.#unsuspended;
    return {
      ...(fault !== undefined && { fault }),
      unchecked: late.length,
      ...(unsuspended && { unsuspended }),
    };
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
    await Promise.allSettled([...this.#logins.values()].flatMap(({ check }) => check?.answer ?? []));
    this.#init.store.close();
  }

  signedIn(id: string, session: ProviderSession): void {
    this.#init.health.accepted();
    const signedInAtMs = this.#init.clock.now();
    // A refusal precedes this sign-in, even if the clock has been set back since.
    const refusedAtMs = Math.min(this.#logins.get(id)?.refusedAtMs ?? 0, signedInAtMs - 1);
    const login = { signedInAtMs, refusedAtMs, session, confirmedAtMs: monotonicTime(this.#init.clock) };
    this.#keepLockout(id);
    this.#logins.set(id, login);
    this.#save(id, login);
    this.#init.onChange?.();
  }

  find(id: string): Readonly<LoginTimes> | undefined {
    return this.#logins.get(id);
  }

  /** Whether the login is known, and has not been refused since this monotonic time. */
  isAdmittedSince(id: string, monotonicMs: number): boolean {
    const login = this.#logins.get(id);
    return login !== undefined && !isRefused(login) && monotonicMs > (this.#lockouts.get(id) ?? -Infinity);
  }

  refusals(): { login: string; atMs: number }[] {
    return [...this.#logins].flatMap(([login, times]) =>
      isRefused(times) ? { login, atMs: times.refusedAtMs } : [],
    );
  }

  /** The provider's current verdict; undefined for a login that is no longer checked. */
  async check(id: string): Promise<Verdict | undefined> {
    const login = this.#logins.get(id);
    if (login === undefined || this.#isStopped) return undefined;
    if (!this.#isWatched(login)) return 'refused';
    login.check = reuseCheck(this.#init.clock, login.check, ANSWER_REUSE_MS, () => this.#recheck(id, login));
    return await login.check.answer;
  }

  async #recheck(id: string, login: Login): Promise<Verdict> {
    const { health, clock, logger } = this.#init;
    let failure = await this.#ask(id, login);
    if (failure?.isUserRefused && !isRefused(login)) failure = await this.#corroborate(id, login, failure);
    // A newer sign-in may have revoked the token that was being checked.
    if (this.#logins.get(id) !== login) return (await this.check(id)) ?? 'refused';
    // Only a login's first refusal counts, so that one odd token cannot keep up an outage that others disprove.
    if (failure?.isClientRefused && !login.failure?.isClientRefused && !isRefused(login))
      health.refused(failure);
    login.failure = failure;
    if (!failure?.isThrottled) login.askedAtMs = monotonicTime(clock);
    if (failure === undefined) return 'confirmed';
    if (isRefused(login)) return 'refused';
    if (failure.code === 'refused') this.#lockOut(id, login, failure);
    else if (!health.isDown) logger.warn({ reason: failure.reason }, 'openid-check-failed');
    // Callers can cause throttling, so it must not admit them as an outage does.
    return failure.reason === 'too_many_requests' && !health.isDown ? 'throttled' : failure.code;
  }

  /** Redeems the login's token. It acts on an acceptance, and leaves a failure to the caller. */
  async #ask(id: string, login: Login, isFresh?: boolean): Promise<OpenIdError | undefined> {
    const session = this.#sessionOf(id, login);
    const { refreshToken } = session;
    const failure = await failureOf(session.recheck(isFresh));
    if (failure === undefined) this.#init.health.accepted();
    if (this.#logins.get(id) !== login) return failure;
    if (session.refreshToken !== refreshToken) this.#save(id, login);
    if (failure !== undefined) return failure;
    login.confirmedAtMs = monotonicTime(this.#init.clock);
    if (isRefused(login)) this.#readmit(id, login);
    return undefined;
  }

  async #corroborate(id: string, login: Login, refusal: OpenIdError): Promise<OpenIdError | undefined> {
    const { health } = this.#init;
    if (health.fault === EVERYBODY_REFUSED.reason) return EVERYBODY_REFUSED;
    const confirmedAtMs = (each: Login): number => each.confirmedAtMs ?? Number.MIN_SAFE_INTEGER;
    const colleagues = [...this.#logins]
      .filter(([other, each]) => other !== id && (!isRefused(each) || this.#isInDoubt(each)))
      .toSorted(([, a], [, b]) => confirmedAtMs(b) - confirmedAtMs(a) || b.signedInAtMs - a.signedInAtMs)
      .slice(0, COLLEAGUES_MAX)
      .filter(([other, each]) => this.#sessionOf(other, each).refreshToken !== undefined);
    const rechecks = colleagues.map(([other, each]) => this.#ask.bind(this, other, each));
    const failure = await corroborate(refusal, () => this.#ask(id, login), rechecks);
    if (failure !== EVERYBODY_REFUSED) return failure;
    // An outage admits her, and a single colleague's token may simply have expired.
    if (colleagues.length === 1 && !colleagues.some(([, only]) => this.#wasJustAccepted(only)))
      return refusal;
    health.refused(failure);
    return failure;
  }

  #wasJustAccepted(login: Login): boolean {
    return !isRefused(login) && this.#unconfirmedMs(login) <= TOGETHER_MS;
  }

  #unconfirmedMs({ confirmedAtMs, signedInAtMs }: Login): number {
    const { clock } = this.#init;
    return confirmedAtMs === undefined ? clock.now() - signedInAtMs : monotonicTime(clock) - confirmedAtMs;
  }

  #lockOut(id: string, login: Login, { reason }: OpenIdError): void {
    const { sessions, clock, logger } = this.#init;
    login.refusedAtMs = Math.max(clock.now(), login.signedInAtMs);
    login.lockedOutAtMs = monotonicTime(clock);
    sessions.endUnless((_account, _binding, admission) => admission.login !== id);
    logger.warn({ reason }, 'openid-login-refused');
    this.#save(id, login);
    this.#init.onChange?.();
  }

  #readmit(id: string, login: Login): void {
    if (!this.#isInDoubt(login)) this.#keepLockout(id);
    login.refusedAtMs = 0;
    login.lockedOutAtMs = undefined;
    // A finished check would still answer with the refusal.
    if (login.check?.atMs !== Infinity) delete login.check;
    this.#init.logger.info({}, 'openid-login-readmitted');
    this.#save(id, login);
    this.#init.onChange?.();
  }

  /** Makes the browsers that signed in before the current refusal go to the provider again, even after it ends. */
  #keepLockout(id: string): void {
    const atMs = this.#logins.get(id)?.lockedOutAtMs;
    if (atMs !== undefined) this.#lockouts.set(id, atMs);
  }

  /** Whether the provider is still asked about this login. A refusal may be false, so it does not end that at once. */
  #isWatched(login: Login): boolean {
    return !isRefused(login) || this.#init.clock.now() - login.refusedAtMs < this.#init.recentMs;
  }

  #isInDoubt(login: LoginTimes | undefined): boolean {
    return login !== undefined && isRefused(login) && this.#init.clock.now() - login.refusedAtMs < DOUBT_MS;
  }

  #discardToken(id: string, login: Login): void {
    const session = this.#sessionOf(id, login);
    if (session.refreshToken === undefined) return;
    session.refreshToken = undefined;
    this.#save(id, login);
  }

  #sessionOf(id: string, login: Login): ProviderSession {
    return (login.session ??= this.#init.party.resume(this.#init.store.readSession(id)));
  }

  #save(id: string, login: Login): void {
    this.#write((store) => store.put(id, login, this.#sessionOf(id, login)));
  }

  async #sweep(): Promise<void> {
    const { health, sessions, recentMs, retentionMs, clock } = this.#init;
    await health.refresh();
    const active = sessions.logins();
    for (const [id, login] of this.#logins) {
      if (!this.#isWatched(login)) this.#discardToken(id, login);
      if (active.has(id) || isRefused(login) || clock.now() - login.signedInAtMs < retentionMs) continue;
      this.#logins.delete(id);
      this.#write((store) => store.remove(id));
    }
    const checksMax = monotonicTime(clock) < this.#throttle.untilMs ? this.#throttle.checksMax : Infinity;
    const sweep = { answered: 0, isThrottled: false };
    await this.#checkAll(this.#due(active, ANSWER_REUSE_MS, checksMax), Infinity, sweep);
    const {
      doubtful = [],
      idle = [],
      dormant = [],
    } = Object.groupBy(
      [...this.#logins.keys()].filter((id) => !active.has(id)),
      (id) => {
        if (this.#isInDoubt(this.find(id))) return 'doubtful';
        return clock.now() - (this.find(id)?.signedInAtMs ?? 0) < recentMs ? 'idle' : 'dormant';
      },
    );
    const idleMax = Math.max(checksMax - sweep.answered, Math.ceil(checksMax / 10));
    // Only a token ends this outage, and there may be no open session to bring one.
    const probesMax = health.fault === EVERYBODY_REFUSED.reason ? COLLEAGUES_MAX : 0;
    const due = [
      ...this.#due([...idle, ...dormant], ANSWER_REUSE_MS, probesMax),
      ...this.#due(idle, IDLE_RECHECK_MS, idleMax),
      ...this.#due(doubtful, ANSWER_REUSE_MS, idleMax),
      ...this.#due(dormant, DORMANT_RECHECK_MS, idleMax),
    ];
    await this.#checkAll(due.slice(0, idleMax).values(), monotonicTime(clock) + IDLE_SWEEP_MS_MAX, sweep);
    if (this.#isStopped) return;
    this.#unsuspended = this.#init.leavers.find(
      new Map(this.refusals().map(({ login, atMs }) => [login, atMs])),
    );
    if (sweep.isThrottled && sweep.answered > 0 && checksMax === Infinity)
      this.#throttle = {
        checksMax: Math.ceil(sweep.answered * THROTTLED_SHARE),
        untilMs: monotonicTime(clock) + THROTTLED_MS,
      };
  }

  /** The logins that have waited longest for a check, so that each gets its turn when sweeps are cut short. */
  #due(ids: Iterable<string>, intervalMs: number, countMax: number): IterableIterator<string> {
    const beforeMs = monotonicTime(this.#init.clock) - intervalMs;
    return [...ids]
      .flatMap((id) => {
        const login = this.#logins.get(id);
        return login === undefined || !this.#isWatched(login)
          ? []
          : { id, atMs: login.askedAtMs ?? Number.MIN_SAFE_INTEGER };
      })
      .filter(({ atMs }) => atMs <= beforeMs)
      .toSorted((a, b) => a.atMs - b.atMs)
      .slice(0, countMax)
      .map(({ id }) => id)
      .values();
  }

  async #checkAll(queue: IterableIterator<string>, untilMs: number, sweep: Sweep): Promise<void> {
    // Each worker ends at its own first 429, so that a limit on a single user does not end the sweep.
    const work = async (): Promise<void> => {
      for (const id of queue) {
        if (monotonicTime(this.#init.clock) >= untilMs) return;
        await this.check(id);
        if (this.#logins.get(id)?.failure?.isThrottled) return void (sweep.isThrottled = true);
        sweep.answered += 1;
      }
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
