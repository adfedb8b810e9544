import { BoundedMap, HOUR_MS } from '#base';
import { COLLEAGUES_MAX, corroborate, EVERYBODY_REFUSED } from '#node/api/openid-refusals.ts';
import { failureOf, type OpenIdError, type ProviderSession } from '#node/api/openid.ts';

/** The server checks a token only when it is used, so an older one may simply have expired. */
const CONFIRMED_MS_MAX = 12 * HOUR_MS;

/** The users whom the provider accepted last. They show whether a refusal is about one user or is an outage. */
export class Colleagues {
  readonly #bySubject = new BoundedMap<string, { session: ProviderSession; atMs: number }>(
    COLLEAGUES_MAX + 1,
  );
  /** Saves asking about everybody at each retry. The next token that the provider issues ends it. */
  #isEverybodyRefused = false;

  accepted(session: ProviderSession): void {
    this.#isEverybodyRefused = false;
    this.#bySubject.delete(session.subject);
    this.#bySubject.set(session.subject, { session, atMs: Date.now() });
  }

  /** Like `session.recheck`, but throws `unreachable` instead of a refusal while the provider accepts nobody. */
  async recheck(session: ProviderSession): Promise<void> {
    let failure = await this.#ask(session);
    if (failure?.isUserRefused) failure = await this.#corroborate(session, failure);
    if (failure?.code === 'refused' && this.#bySubject.get(session.subject)?.session === session)
      this.#bySubject.delete(session.subject);
    if (failure !== undefined) throw failure;
  }

  async #corroborate(session: ProviderSession, refusal: OpenIdError): Promise<OpenIdError | undefined> {
    if (this.#isEverybodyRefused) return EVERYBODY_REFUSED;
    const colleagues = [...this.#bySubject]
      .filter(([subject, { atMs }]) => subject !== session.subject && Date.now() - atMs < CONFIRMED_MS_MAX)
      .map(([, other]) => this.#ask.bind(this, other.session))
      .toReversed();
    const failure = await corroborate(refusal, () => this.#ask(session), colleagues);
    if (failure === EVERYBODY_REFUSED) this.#isEverybodyRefused = true;
    return failure;
  }

  async #ask(session: ProviderSession, isFresh?: boolean): Promise<OpenIdError | undefined> {
    const failure = await failureOf(session.recheck(isFresh));
    if (failure === undefined) this.accepted(session);
    return failure;
  }
}
