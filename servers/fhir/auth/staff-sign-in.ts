import { randomBytes } from 'node:crypto';
import { HOUR_MS, MINUTE_MS } from '#base';
import { escapeMarkup } from '#client/clinical';
import { OpenIdError, RelyingParty, type PendingSignIn } from '#node/api/openid.ts';
import { fhirError } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { hasTooManyGroups } from './access-rules.ts';
import { Colleagues } from './colleagues.ts';
import { AUTH_PATHS } from './discovery.ts';
import { alertBox, hiddenField, htmlPage, link, redirect, TOKEN_FIELD } from './html-page.ts';
import { isSameSecret, postedForm, sha256 } from './oauth-messages.ts';
import { StaffIdentity, type OpenIdInit } from './staff-identity.ts';
import { TokenStore } from './token-store.ts';

const SESSION_MS = 12 * HOUR_MS;
const ATTEMPT_MS = 10 * MINUTE_MS;
/** Maximum pending sign-ins. Anybody can start one, and each holds a URL of up to 16 KiB. */
const ATTEMPTS_MAX = 2_000;
/** Replaces the session cookie, so that the provider does not silently sign the last user in again. */
const SIGNED_OUT = 'signed-out';

export interface StaffSession {
  /** Undefined for the holder of the server's token. */
  readonly identity: StaffIdentity | undefined;
  readonly csrfToken: string;
  /** The cookie that all of one browser's sign-ins at the provider share. */
  readonly browser?: string | undefined;
}

interface Attempt {
  readonly pending: PendingSignIn;
  /** The cookie of the browser that started the sign-in. */
  readonly browser: string;
  readonly returnTo: string;
}

/** Browser sessions: through the hospital's provider, or with the server's token where there is no provider. */
export class StaffSignIn {
  readonly #token: string;
  readonly #provider: { readonly init: OpenIdInit; readonly party: RelyingParty } | undefined;
  readonly #colleagues = new Colleagues();
  readonly #sessions = new TokenStore<StaffSession>(SESSION_MS);
  readonly #attempts = new TokenStore<Attempt>(ATTEMPT_MS, ATTEMPTS_MAX);
  /**
   * The time of each subject's latest sign-out. It is kept on the server, because the next person at the
   * computer could delete a cookie.
   */
  readonly #signOuts = new TokenStore<number>(Infinity);

  constructor(token: string, init: OpenIdInit | undefined) {
    this.#token = token;
    if (init === undefined) return;
    const { issuer, client_id: clientId, scope, consent, groups_claim: groupsClaim, access } = init.settings;
    const neededClaim = access.some(({ group }) => group !== undefined) ? groupsClaim : undefined;
    this.#provider = {
      init,
      party: new RelyingParty({
        issuer,
        clientId,
        clientSecret: init.clientSecret,
        authMethod: init.settings.token_endpoint_auth_method,
        scope,
        consent,
        neededClaim,
      }),
    };
  }

  get hasProvider(): boolean {
    return this.#provider !== undefined;
  }

  isServerToken(token: string | null | undefined): boolean {
    return isSameSecret(token, this.#token);
  }

  /**
   * The browser's session, if its user is still authorized.
   * @throws FhirError 403, 503
   */
  async sessionOf(request: FhirRequest): Promise<StaffSession | undefined> {
    const session = this.#find(request);
    return (await session?.identity?.confirm()) === false ? undefined : session;
  }

  /** Starts a sign-in that returns the browser to this request's URL. */
  async challenge(request: FhirRequest): Promise<FhirResponse> {
    const { publicBase, path, query } = request;
    const returnTo = `${publicBase}/${encodeURI(path)}${query.size > 0 ? `?${query}` : ''}`;
    return await this.#begin(request, returnTo);
  }

  async #begin(request: FhirRequest, returnTo: string, authenticatedSinceMs?: number): Promise<FhirResponse> {
    if (this.#provider === undefined) return this.#askForToken(request, returnTo);
    const { init, party } = this.#provider;
    const prompts = new Set([init.settings.prompt ?? []].flat());
    if (readCookie(request, 'session') === SIGNED_OUT) prompts.add('login');
    try {
      const { url, pending } = await party.begin(`${request.publicBase}/${AUTH_PATHS.callback}`, {
        prompts: [...prompts],
        authenticatedSinceMs,
      });
      // Tabs that sign in at the same time share the cookie.
      const browser = readCookie(request, 'attempt') ?? randomSecret();
      this.#attempts.keep(pending.state, { pending, browser, returnTo });
      return withCookie(redirect(url), request, 'attempt', browser);
    } catch (error) {
      return this.#failure(error, request, returnTo);
    }
  }

  /** Handles the browser's return from the provider. */
  async callback(request: FhirRequest): Promise<FhirResponse> {
    const attempt = this.#attempts.take(request.query.get('state') ?? '');
    if (!this.#provider || !attempt || !isSameSecret(readCookie(request, 'attempt'), attempt.browser))
      return failurePage(400, 'This sign-in has expired, or began in another browser.', staffHome(request));
    const { init, party } = this.#provider;
    try {
      const session = await party.finish(attempt.pending, request.query);
      // The user is known only at this point. If they have not re-entered their credentials since signing
      // out, force a second attempt.
      const signedOutMs = this.#signOuts.find(session.subject) ?? 0;
      if (signedOutMs > (attempt.pending.authenticatedSinceMs ?? 0))
        return await this.#begin(request, attempt.returnTo, signedOutMs);
      // Without a refresh token, the server could not learn that the user has been disabled.
      if (session.refreshToken === undefined) throw new OpenIdError('unreachable', 'no_refresh_token');
      const identity = new StaffIdentity(init, session, this.#colleagues);
      if (identity.rules.length === 0)
        return this.#refusal(request, attempt.returnTo, {
          subject: session.subject,
          reason: hasTooManyGroups(init.settings, session.claims) ? 'too_many_groups' : 'no_rule',
        });
      if (await init.isReceptionist?.(session.subject))
        return this.#refusal(request, attempt.returnTo, { subject: session.subject, reason: 'receptionist' });
      init.onEvent({ event: 'signed-in', subject: session.subject });
      return this.#open(request, identity, attempt.returnTo);
    } catch (error) {
      return this.#failure(error, request, attempt.returnTo);
    }
  }

  /** Signs the user out locally, which works even while the provider is down. */
  async signOut(request: FhirRequest): Promise<{ browser?: string | undefined; page: FhirResponse }> {
    const ended = this.#find(request);
    const cookie = readCookie(request, 'session');
    // A cross-site POST carries no session cookie, and must not be able to sign the user out by overwriting
    // it.
    if (cookie === undefined) return { page: redirect(staffHome(request)) };
    this.#sessions.take(cookie);
    if (ended?.identity) this.#signOuts.keep(ended.identity.user.subject, Date.now());
    const page = signedOutPage(request, await this.#provider?.party.endSessionUrl());
    const browser = ended?.browser ?? readCookie(request, 'attempt');
    return { browser, page: withCookie(page, request, 'session', SIGNED_OUT) };
  }

  /** @throws FhirError 403 for a POST that did not come from one of this session's pages */
  #find(request: FhirRequest): StaffSession | undefined {
    const session = this.#sessions.find(readCookie(request, 'session') ?? '');
    if (
      session &&
      request.method === 'POST' &&
      !isSameSecret(postedForm(request).get('csrf'), session.csrfToken)
    )
      throw fhirError(
        403,
        'forbidden',
        'This form has expired and nothing was changed. Go back and reload the page.',
      );
    return session;
  }

  #askForToken(request: FhirRequest, returnTo: string): FhirResponse {
    const token = postedForm(request).get('token');
    if (this.isServerToken(token)) return this.#open(request, undefined, returnTo);
    const problem = token === null ? '' : alertBox('The token is incorrect.');
    return htmlPage(
      403,
      'Sign in',
      `${problem}<form method="post">${TOKEN_FIELD}<button>Sign in</button></form>`,
    );
  }

  #open(request: FhirRequest, identity: StaffIdentity | undefined, returnTo: string): FhirResponse {
    this.#sessions.take(readCookie(request, 'session') ?? '');
    const cookie = this.#sessions.issue({
      identity,
      csrfToken: randomSecret(),
      browser: readCookie(request, 'attempt'),
    });
    return withCookie(redirect(returnTo), request, 'session', cookie);
  }

  #refusal(
    request: FhirRequest,
    returnTo: string,
    facts: { subject?: string; reason: string },
  ): FhirResponse {
    this.#provider?.init.onEvent({ event: 'sign-in-refused', ...facts });
    return withCookie(failurePage(403, refusalText(facts.reason), returnTo), request, 'session', SIGNED_OUT);
  }

  #failure(error: unknown, request: FhirRequest, returnTo: string): FhirResponse {
    if (!(error instanceof OpenIdError)) throw error;
    const { code, reason } = error;
    if (code === 'refused') return this.#refusal(request, returnTo, { reason });
    this.#provider?.init.onEvent({ event: 'provider-failure', reason });
    return failurePage(502, `The hospital’s sign-in service gave no usable answer (${reason}).`, returnTo);
  }
}

function refusalText(reason: string): string {
  if (['no_rule', 'receptionist'].includes(reason))
    return 'Your account does not have access to this server. Ask your IT service desk for access.';
  if (['no_auth_time', 'old_auth_time'].includes(reason))
    return `The hospital’s sign-in service did not confirm a new sign-in (${reason}). If this happens again, tell your IT service desk.`;
  return reason === 'too_many_groups'
    ? `You are in too many groups for the hospital’s sign-in service to list them (${reason}). Ask your IT service desk to use app roles for this server.`
    : `The sign-in was cancelled, or the hospital’s sign-in service refused it (${reason}). If this happens again, tell your IT service desk.`;
}

export const staffHome = ({ publicBase }: FhirRequest): string => `${publicBase}/${AUTH_PATHS.staff}`;

export const csrfField = ({ csrfToken }: StaffSession): string => hiddenField('csrf', csrfToken);

/** Shows who is signed in, at the top of each page. */
export const sessionHeader = (request: FhirRequest, session: StaffSession): string => `<header>
${link(staffHome(request), 'PHR Mesh')}<span>${escapeMarkup(session.identity?.user.name ?? 'Operator')}</span>
<form method="post" action="${escapeMarkup(staffHome(request))}/sign-out">${csrfField(session)}<button>Sign out</button></form>
</header>`;

/** Ending the provider's session also affects the hospital's other applications, so the user decides. */
function signedOutPage(request: FhirRequest, endSessionUrl: string | undefined): FhirResponse {
  const offer =
    endSessionUrl === undefined
      ? ''
      : `<p>Is this a shared computer? ${link(endSessionUrl, 'Sign out of your hospital account too')}.</p>`;
  return htmlPage(200, 'You have signed out', `${offer}<p>${link(staffHome(request), 'Sign in again')}</p>`);
}

const failurePage = (status: number, text: string, retryUrl: string): FhirResponse =>
  htmlPage(
    status,
    'You could not be signed in',
    `${alertBox(text)}<p>${link(retryUrl, 'Sign in again')}</p>`,
  );

const randomSecret = (): string => randomBytes(32).toString('base64url');

type CookieKind = 'session' | 'attempt';

const isHttps = ({ publicBase }: FhirRequest): boolean => publicBase.startsWith('https:');

/** Servers on one host share cookies, so the name depends on the server's address. */
const cookieName = (request: FhirRequest, kind: CookieKind): string =>
  `${isHttps(request) ? '__Host-' : ''}phr-fhir-${kind}-${sha256(request.publicBase).toString('hex', 0, 4)}`;

const readCookie = (request: FhirRequest, kind: CookieKind): string | undefined =>
  new RegExp(`(?:^|; )${cookieName(request, kind)}=([\\w-]{1,64})(?:;|$)`).exec(
    request.header('cookie') ?? '',
  )?.[1];

function withCookie(
  response: FhirResponse,
  request: FhirRequest,
  kind: CookieKind,
  value: string,
): FhirResponse {
  const reach = isHttps(request) ? 'Path=/; Secure' : `Path=${new URL(request.publicBase).pathname}`;
  const cookie = `${cookieName(request, kind)}=${value}; ${reach}; HttpOnly; SameSite=Lax`;
  return { ...response, headers: { ...response.headers, 'set-cookie': cookie } };
}
