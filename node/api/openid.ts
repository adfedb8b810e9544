/**
 * OpenID Connect relying party (authorization code flow with PKCE), shared by the node's server and the FHIR server.
 * It is not exported from `index.ts`, so that the pages and the SDK do not load `openid-client`.
 */
import * as oidc from 'openid-client';
import { CodedError, sleep } from '#base';
import { sha256, toHex, utf8 } from '#crypto';

const PROVIDER_TIMEOUT_SECONDS = 10;
/** How far the provider's clock may lag behind ours, as in `openid-client`. */
const CLOCK_LAG_MS_MAX = 30_000;
/**
 * Minimum interval between rechecks with Entra ID. It treats 15 token requests in five minutes as a loop, and
 * rejects them with the same error as for a disabled user (AADSTS50196).
 */
const MICROSOFT_RECHECK_MS_MIN = 30_000;
const SCOPE_DEFAULT = 'openid profile offline_access';
/** A refresh token that no provider has issued. */
const PROBE_TOKEN = 'phr-probe';
const UNUSABLE_ALGORITHM = 'unusable_algorithm_';
const LOOPBACK_HOSTS = ['127.0.0.1', '[::1]', 'localhost'];

/**
 * Derives a user's login id, in hex. Account links on the ledger store this hash, so its input format must
 * never change.
 */
export const loginOf = (chainId: Uint8Array, issuer: string, subject: string): string =>
  toHex(sha256(utf8(JSON.stringify(['openid-login', toHex(chainId), new URL(issuer).href, subject]))));

/** The path of a node's redirect URI. */
export const PAGES_CALLBACK_PATH = '/sign-in/callback';

export interface RelyingPartyInit {
  readonly issuer: string;
  readonly clientId: string;
  /** A function gives the current secret, or undefined while there is none, which counts as an outage. */
  readonly clientSecret: string | (() => string | undefined);
  /** The default is `client_secret_basic`, whose URL-encoding some providers do not undo. */
  readonly authMethod?: 'client_secret_basic' | 'client_secret_post' | undefined;
  readonly scope?: string | undefined;
  /**
   * Whether to send `prompt=consent` with `offline_access`. The default depends on the discovery document.
   */
  readonly consent?: boolean | undefined;
  /**
   * A claim that authorization depends on. If the ID token lacks it, a failed UserInfo request counts as an
   * outage.
   */
  readonly neededClaim?: string | undefined;
}

/** The secrets of one sign-in attempt. The caller must bind them to the browser that began it. */
export interface PendingSignIn {
  readonly state: string;
  readonly nonce: string;
  readonly codeVerifier: string;
  readonly redirectUri: string;
  readonly authenticatedSinceMs?: number | undefined;
}

interface SignInOptions {
  /** Values of `prompt`. With `login`, the user must authenticate again during this attempt. */
  readonly prompts?: readonly string[];
  /** The user must have authenticated at or after this time. */
  readonly authenticatedSinceMs?: number | undefined;
}

export type OpenIdClaims = Readonly<Record<string, unknown>>;

/**
 * `refused` means that the provider rejected the user. `unreachable` means that there was no valid response.
 */
export class OpenIdError extends CodedError<'refused' | 'unreachable'> {
  override readonly name = 'OpenIdError';
  /** The protocol's or the library's error code. It is safe to log, unlike the library's error, which can hold tokens. */
  readonly reason: string;
  /** The HTTP status of the provider's own answer. An error in a callback, which a browser can forge, has none. */
  readonly status: number | undefined;

  constructor(code: OpenIdError['code'], reason: string, status?: number) {
    super(code, { message: `OpenID provider: ${code} (${reason})` });
    this.reason = reason;
    this.status = status;
  }

  /** Whether the provider rejected this client, as for an expired secret. */
  get isClientRefused(): boolean {
    return this.status !== undefined && !this.isThrottled && CLIENT_REFUSALS.includes(this.reason);
  }

  /** Whether the provider itself said no to this user, unlike a refusal that we conclude, as from a missing token. */
  get isUserRefused(): boolean {
    return this.code === 'refused' && this.status !== undefined;
  }

  get isThrottled(): boolean {
    return this.status === 429;
  }

  /** Whether the provider signed an ID token in a way that we do not accept. The reason ends with the algorithm. */
  get isAlgorithmUnusable(): boolean {
    return this.reason.startsWith(UNUSABLE_ALGORITHM);
  }
}

export async function failureOf(request: Promise<void>): Promise<OpenIdError | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof OpenIdError) return error;
    throw error;
  }
}

/** Whether the URL uses HTTPS, or plain HTTP on a loopback address. */
export function isSecureUrl(address: string): boolean {
  const url = URL.parse(address);
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && LOOPBACK_HOSTS.includes(url.hostname));
}

/** Discovers the provider on first use, so a server can start while the provider is down. Methods throw `OpenIdError`. */
export class RelyingParty {
  readonly #init: RelyingPartyInit;
  #configuration: Promise<oidc.Configuration> | undefined;
  /** The secret that `#configuration` uses. */
  #secret: string | undefined;

  constructor(init: RelyingPartyInit) {
    if (!isSecureUrl(init.issuer)) throw new RangeError('the issuer must be an https address');
    this.#init = init;
  }

  /**
   * Starts a sign-in. The user can edit the returned URL, so `finish` verifies that any required
   * authentication took place.
   */
  async begin(
    redirectUri: string,
    { prompts = [], authenticatedSinceMs }: SignInOptions = {},
  ): Promise<{ url: string; pending: PendingSignIn }> {
    const nowMs = Date.now();
    const sinceMs = prompts.includes('login') ? nowMs : authenticatedSinceMs;
    const [state, nonce, codeVerifier] = [
      oidc.randomState(),
      oidc.randomNonce(),
      oidc.randomPKCECodeVerifier(),
    ];
    const configuration = await this.#discover();
    const prompt = promptFor(configuration.serverMetadata(), this.#init, prompts);
    const url = oidc.buildAuthorizationUrl(configuration, {
      ...(prompt !== '' && { prompt }),
      // `max_age` obliges the provider to state `auth_time` (OpenID Connect Core, 3.1.2.1).
      ...(sinceMs !== undefined && { max_age: String(Math.max(0, Math.ceil((nowMs - sinceMs) / 1000))) }),
      redirect_uri: redirectUri,
      scope: this.#init.scope ?? SCOPE_DEFAULT,
      state,
      nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256',
    });
    return {
      url: url.href,
      pending: { state, nonce, codeVerifier, redirectUri, authenticatedSinceMs: sinceMs },
    };
  }

  /** @param query the query parameters of the provider's redirect */
  async finish(pending: PendingSignIn, query: URLSearchParams): Promise<ProviderSession> {
    const configuration = await this.#discover();
    const tokens = await oidc
      .authorizationCodeGrant(configuration, new URL(`?${query.toString()}`, pending.redirectUri), {
        expectedState: pending.state,
        expectedNonce: pending.nonce,
        pkceCodeVerifier: pending.codeVerifier,
      })
      .catch(throwTokenError);
    if (pending.authenticatedSinceMs !== undefined)
      requireAuthenticatedSince(pending.authenticatedSinceMs, tokens.claims());
    const subject = tokens.claims()?.sub ?? '';
    const claims = await readClaims(configuration, tokens, subject, this.#init.neededClaim, true);
    return this.resume({ subject, claims, refreshToken: tokens.refresh_token });
  }

  /** The provider's logout URL, or undefined if it has none or discovery fails. */
  endSessionUrl(): Promise<string | undefined> {
    return this.#discover()
      .then((configuration) => oidc.buildEndSessionUrl(configuration).href)
      .catch(() => undefined);
  }

  /** Checks that the provider answers now, bypassing the cached discovery document. */
  async probe(): Promise<void> {
    await new RelyingParty(this.#init).#discover();
  }

  /** The signature algorithms that the provider offers for ID tokens. It does not say which one this client gets. */
  async algorithms(): Promise<{ usable: string[]; unusable: string[] }> {
    const offered = (await this.#discover()).serverMetadata().id_token_signing_alg_values_supported ?? [];
    return {
      usable: offered.filter((name) => !isUnusableAlgorithm(name)),
      unusable: offered.filter(isUnusableAlgorithm),
    };
  }

  /**
   * Tests the client's credentials with a made-up refresh token. Passing is no proof, because a provider may
   * reject the token before it looks at the secret.
   */
  async probeClient(): Promise<void> {
    await probeClient(await this.#discover());
  }

  /**
   * Sends an authorization request as a browser would, without following the redirect to the login form.
   * @returns the provider's error code or HTTP status if it refuses the request
   */
  async tryAuthorization(redirectUri: string, options: SignInOptions): Promise<string | undefined> {
    const { url } = await this.begin(redirectUri, options);
    const signal = AbortSignal.timeout(PROVIDER_TIMEOUT_SECONDS * 1000);
    const response = await fetch(url, { redirect: 'manual', signal }).catch(throwOpenIdError);
    await response.body?.cancel();
    const error = URL.parse(response.headers.get('location') ?? '', url)?.searchParams.get('error');
    if (typeof error === 'string') return safeReason(error);
    return response.status >= 400 ? `HTTP ${response.status}` : undefined;
  }

  /** Continues a session that the caller stored. */
  resume(stored: StoredProviderSession): ProviderSession {
    return new ProviderSession(() => this.#discover(), stored, this.#init.neededClaim);
  }

  #discover(): Promise<oidc.Configuration> {
    const { issuer, clientId, clientSecret, authMethod } = this.#init;
    const secret = typeof clientSecret === 'string' ? clientSecret : clientSecret();
    if (secret === undefined) return Promise.reject(new OpenIdError('unreachable', 'no_client_secret'));
    if (secret !== this.#secret) this.#configuration = undefined;
    this.#secret = secret;
    const authenticate = authMethod === 'client_secret_post' ? oidc.ClientSecretPost : oidc.ClientSecretBasic;
    const url = new URL(issuer);
    this.#configuration ??= oidc
      .discovery(url, clientId, undefined, authenticate(secret), {
        timeout: PROVIDER_TIMEOUT_SECONDS,
        execute: [
          oidc.enableNonRepudiationChecks,
          ...(url.protocol === 'http:' ? [oidc.allowInsecureRequests] : []),
        ],
      })
      .catch((error: unknown) => {
        this.#configuration = undefined;
        return throwOpenIdError(error);
      });
    return this.#configuration;
  }
}

export interface StoredProviderSession {
  readonly subject: string;
  readonly refreshToken: string | undefined;
  readonly claims?: OpenIdClaims;
}

/** One user's sign-in at the provider. */
export class ProviderSession {
  readonly subject: string;
  /** Claims from the latest ID token and UserInfo response. */
  claims: OpenIdClaims;
  /** The provider may rotate this token on any `recheck`, even one that then fails. */
  refreshToken: string | undefined;
  readonly #discover: () => Promise<oidc.Configuration>;
  readonly #neededClaim: string | undefined;
  #rechecking: Promise<void> | undefined;
  #confirmedMs = Number.NEGATIVE_INFINITY;

  constructor(
    discover: () => Promise<oidc.Configuration>,
    stored: StoredProviderSession,
    neededClaim?: string,
  ) {
    this.#discover = discover;
    this.#neededClaim = neededClaim;
    this.subject = stored.subject;
    this.claims = stored.claims ?? {};
    this.refreshToken = stored.refreshToken;
  }

  /**
   * Asks whether the user is still enabled, and updates the claims. It uses the refresh grant, because a provider may
   * honour an access token until it expires. Concurrent calls share one request: a refresh token may be single-use.
   *
   * @param isFresh waits out Microsoft's pause, instead of repeating an acceptance from before this call
   */
  async recheck(isFresh = false): Promise<void> {
    if (isFresh) await this.#outwaitPause();
    this.#rechecking ??= this.#refresh().finally(() => {
      this.#rechecking = undefined;
    });
    await this.#rechecking;
  }

  async #outwaitPause(): Promise<void> {
    const confirmedMs = this.#confirmedMs;
    const pauseMs = this.#pauseMs(await this.#discover());
    if (pauseMs === 0) return;
    await sleep(pauseMs);
    // An acceptance that came meanwhile is fresh enough.
    if (this.#confirmedMs === confirmedMs) this.#confirmedMs = Number.NEGATIVE_INFINITY;
  }

  /** How much longer the last acceptance is repeated without asking the provider. */
  #pauseMs(configuration: oidc.Configuration): number {
    const leftMs = MICROSOFT_RECHECK_MS_MIN - Math.abs(Date.now() - this.#confirmedMs);
    return leftMs > 0 && isMicrosoft(configuration.serverMetadata()) ? leftMs : 0;
  }

  async #refresh(): Promise<void> {
    if (this.refreshToken === undefined) throw new OpenIdError('refused', 'no_refresh_token');
    const configuration = await this.#discover();
    if (this.#pauseMs(configuration) > 0) return;
    const tokens = await oidc
      .refreshTokenGrant(configuration, this.refreshToken)
      .catch(async (error: unknown) => {
        const { reason, status } = toTokenError(error);
        // LemonLDAP::NG answers so for a token that has expired, or that it deleted when it refused its user.
        if (reason === 'invalid_request') throw new OpenIdError('refused', reason, status);
        if (toOpenIdError(error).code !== 'refused' || !toTokenError(error).isClientRefused)
          return throwTokenError(error);
        // `access_denied` with 401 can mean the user or the client. The answer to another token tells which.
        await probeClient(configuration);
        return throwOpenIdError(error);
      });
    this.refreshToken = tokens.refresh_token ?? this.refreshToken;
    this.claims = await readClaims(configuration, tokens, this.subject, this.#neededClaim, false);
    this.#confirmedMs = Date.now();
  }
}

async function probeClient(configuration: oidc.Configuration): Promise<void> {
  await oidc.refreshTokenGrant(configuration, PROBE_TOKEN).catch((cause: unknown) => {
    const error = toTokenError(cause);
    if (error.code !== 'refused' && error.reason !== 'invalid_request') throw error;
  });
}

/** Detects Entra ID and AD FS by fields that only their discovery documents have. */
const isMicrosoft = (metadata: oidc.ServerMetadata): boolean =>
  'cloud_instance_name' in metadata || 'microsoft_multi_refresh_token' in metadata;

/**
 * Builds the `prompt` parameter. A provider that follows OpenID Connect Core, section 11, ignores
 * `offline_access` without `consent`. Microsoft's providers do not need `consent`, and reject more than one
 * value (AADSTS90023).
 */
function promptFor(
  metadata: oidc.ServerMetadata,
  init: RelyingPartyInit,
  prompts: readonly string[],
): string {
  const supported = metadata['prompt_values_supported'];
  const takesConsent = !isMicrosoft(metadata) && (!Array.isArray(supported) || supported.includes('consent'));
  const isOffline = (init.scope ?? SCOPE_DEFAULT).split(' ').includes('offline_access');
  const values = [
    ...new Set([...prompts, ...((init.consent ?? (isOffline && takesConsent)) ? ['consent'] : [])]),
  ];
  if (!isMicrosoft(metadata)) return values.join(' ');
  return values.includes('login') ? 'login' : (values[0] ?? '');
}

/**
 * Requires a recent authentication, measuring its age by the provider's own clock. The library's `maxAge`
 * uses our clock, so it accepts a session that is 30 seconds too old. Here our clock is used only to limit
 * the effect of a backdated `iat`.
 */
function requireAuthenticatedSince(sinceMs: number, token: oidc.IDToken | undefined): void {
  if (token?.auth_time === undefined) throw new OpenIdError('refused', 'no_auth_time');
  const nowMs = Date.now();
  const issuedMs = Math.max(token.iat * 1000, nowMs - CLOCK_LAG_MS_MAX);
  // `auth_time` is rounded down to whole seconds.
  const ageMs = issuedMs - (token.auth_time + 1) * 1000;
  if (ageMs > nowMs - sinceMs) throw new OpenIdError('refused', 'old_auth_time');
}

/**
 * Reads the user's claims from both the ID token and UserInfo, since providers differ in where they put them.
 * UserInfo is optional: AD FS returns 401 for ordinary tokens, and the user then has only the ID token's
 * claims.
 * @param wantsProfile also query UserInfo for display-only claims, such as the name
 */
async function readClaims(
  configuration: oidc.Configuration,
  tokens: oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers,
  subject: string,
  neededClaim: string | undefined,
  wantsProfile: boolean,
): Promise<OpenIdClaims> {
  const signed = tokens.claims();
  if (signed !== undefined && signed.sub !== subject) throw new OpenIdError('refused', 'subject_changed');
  const isNeeded = neededClaim !== undefined && signed?.[neededClaim] === undefined;
  if (configuration.serverMetadata().userinfo_endpoint === undefined || !(isNeeded || wantsProfile))
    return { ...signed };
  const userInfo = await oidc
    .fetchUserInfo(configuration, tokens.access_token, subject)
    .catch((error: unknown) => (isNeeded && !isUnauthorized(error) ? throwOpenIdError(error) : {}));
  return { ...userInfo, ...signed };
}

const isUnauthorized = (error: unknown): boolean => [401, 403].includes(statusOf(error) ?? 0);

function statusOf(error: unknown): number | undefined {
  if (error instanceof oidc.WWWAuthenticateChallengeError || error instanceof oidc.ResponseBodyError)
    return error.status;
  return error instanceof Error && error.cause instanceof Response ? error.cause.status : undefined;
}

const safeReason = (error: string): string => (/^[a-z_]{1,64}$/.test(error) ? error : 'unknown');

const REFUSALS = ['invalid_grant', 'access_denied', 'login_required', 'interaction_required'];
const CLIENT_REFUSALS = ['invalid_client', 'unauthorized_client'];

function throwOpenIdError(error: unknown): never {
  throw toOpenIdError(error);
}

function throwTokenError(error: unknown): never {
  throw toTokenError(error);
}

/** At the token endpoint, 401 rejects the client (RFC 6749, 5.2), unless the answer blames the token. */
function toTokenError(cause: unknown): OpenIdError {
  const error = toOpenIdError(cause);
  const isAboutClient = error.status === 401 && !/grant|token/.test(error.reason);
  return isAboutClient ? new OpenIdError('unreachable', 'invalid_client', error.status) : error;
}

function toOpenIdError(error: unknown): OpenIdError {
  const status = statusOf(error);
  const unreachable = (reason: string): OpenIdError => new OpenIdError('unreachable', reason, status);
  if (status === 429) return unreachable('too_many_requests');
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    if (error.error_description?.startsWith('AADSTS50196:')) return unreachable('too_many_requests');
    const reason = safeReason(error.error);
    return REFUSALS.includes(reason) ? new OpenIdError('refused', reason, status) : unreachable(reason);
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError)
    return unreachable(safeReason(error.cause[0]?.parameters.error ?? 'invalid_client'));
  if (status !== undefined && status >= 400) return unreachable(`http_${status}`);
  const algorithm = algorithmOf(error);
  if (isUnusableAlgorithm(algorithm)) return unreachable(`${UNUSABLE_ALGORITHM}${String(algorithm)}`);
  // `fetch` gives the system's code, such as that of an untrusted certificate, in its cause.
  return unreachable(codeOf(error) ?? codeOf((error as Error).cause) ?? 'no_answer');
}

/** ID tokens are verified with the provider's public keys, which rules out a MAC or no signature. */
const isUnusableAlgorithm = (name: unknown): boolean =>
  typeof name === 'string' && /^(?:HS\d{3}|none)$/.test(name);

/** The library gives the algorithm, or the whole header, of a token that it rejects as the innermost cause. */
function algorithmOf(error: unknown): unknown {
  if (error instanceof Error) return algorithmOf(error.cause);
  const facts = error as { alg?: unknown; header?: { alg?: unknown } } | null | undefined;
  return facts?.alg ?? facts?.header?.alg;
}

const codeOf = (error: unknown): string | undefined =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
