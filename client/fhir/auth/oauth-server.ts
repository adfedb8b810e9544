import { createHash, randomUUID, timingSafeEqual } from 'node:crypto';
import { isLoopback } from '#client/sdk';
import { AccessScopes, grantedScopes, type Principal } from './access.ts';
import { APPROVAL_PAGE_HEADERS, approvalPage, authorizationErrorPage } from './approval-page.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { ID_TOKEN_ALGORITHM, IdTokenIssuer } from './id-tokens.ts';
import {
  CLIENT_ASSERTION_ALGORITHMS,
  RegisteredClients,
  type RegisteredClient,
} from './registered-clients.ts';
import { TokenStore } from './token-store.ts';

const SYSTEM_TOKEN_MS = 5 * 60_000;
const APP_TOKEN_MS = 60 * 60_000;
const CODE_MS = 60_000;
const APPROVAL_MS = 10 * 60_000;
/** A working day: the life of one refresh token, and of an approval with `online_access`. */
const RENEWAL_MS = 12 * 60 * 60_000;
/** The life of an approval with `offline_access`. */
const OFFLINE_MS = 30 * 24 * 60 * 60_000;
const ASSERTION_TYPE = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
const [AUTHORIZE, TOKEN] = ['auth/authorize', 'auth/token'] as const;
const KEYS = 'auth/keys';
/** One document serves both: what SMART and what OpenID Connect ask of it have the same names. */
const CONFIGURATIONS = ['.well-known/smart-configuration', '.well-known/openid-configuration'];
/** What apps may know besides records: the patient, who let them in, and that they may come again. */
const CONTEXTS = ['openid', 'fhirUser', 'profile', 'launch/patient', 'offline_access', 'online_access'];

/** What somebody let an app do. */
interface AppApproval {
  readonly clientId: string;
  readonly scopes: readonly string[];
  readonly patient: string | undefined;
  readonly nonce?: string | undefined;
  /** Shared by all tokens of this approval; renewing never moves its end. */
  readonly principal: Principal & { readonly endMs: number };
}
interface AuthorizationCode extends AppApproval {
  readonly redirectUri: string;
  readonly challenge: string;
}

export interface OAuthServerInit {
  readonly clients: readonly RegisteredClient[];
  /** Where callers reach the server, when that is not where it listens. */
  readonly url: string | undefined;
  /** The server's own token. */
  readonly token: string;
  /** Among whom the person chooses the one whom an app is about. */
  patients(request: FhirRequest): Promise<readonly { readonly id: string; readonly name: string }[]>;
  /** Who lets apps in: the holder of the account. */
  holder(request: FhirRequest): Promise<{ readonly resourceType: string; readonly id: string } | undefined>;
}

/** An answer of OAuth 2.0 (RFC 6749, 5.2) in place of a token. */
class OAuthError extends Error {
  readonly code: string;

  constructor(code: string, description: string) {
    super(description);
    this.code = code;
  }
}

const jsonResponse = (status: number, value: object): FhirResponse => ({
  status,
  headers: { pragma: 'no-cache' },
  text: { mediaType: 'application/json', content: JSON.stringify(value) },
});

const isLoopbackUrl = (address: string): boolean => isLoopback(URL.parse(address) ?? { hostname: '' });
const withoutSlash = (address: string): string => address.replace(/\/+$/, '');

/**
 * How programs get tokens of their own, short-lived and with less than all rights: systems by their keys (SMART Backend
 * Services), apps by a person who lets them in (SMART App Launch, standalone, with PKCE).
 */
export class OAuthServer {
  readonly #init: OAuthServerInit;
  readonly #clients: RegisteredClients;
  readonly #systems = new TokenStore<AccessScopes>(SYSTEM_TOKEN_MS);
  readonly #apps = new TokenStore<AccessScopes>(APP_TOKEN_MS);
  readonly #codes = new TokenStore<AuthorizationCode>(CODE_MS);
  readonly #approvals = new TokenStore<string>(APPROVAL_MS);
  readonly #renewals = new TokenStore<AppApproval>(RENEWAL_MS);
  readonly #identities = new IdTokenIssuer();
  /** Prefix of the ids of approvals, which end with this process. */
  readonly #runId = randomUUID();
  /** The access of whoever has the server's own token. */
  readonly owner: AccessScopes;

  constructor(init: OAuthServerInit) {
    this.#init = init;
    this.#clients = new RegisteredClients(init.clients);
    const id = createHash('sha256').update(`phr-fhir-owner ${init.token}`).digest('hex');
    this.owner = new AccessScopes(AccessScopes.whole.scopes, undefined, { kind: 'owner', id });
  }

  static isPublic({ path }: Pick<FhirRequest, 'path'>): boolean {
    return path === AUTHORIZE || path === TOKEN || path === KEYS || CONFIGURATIONS.includes(path);
  }

  accessOf(token: string): AccessScopes | undefined {
    return this.#isOwnToken(token) ? this.owner : (this.#systems.find(token) ?? this.#apps.find(token));
  }

  /** What is left today of access that was granted earlier; undefined when its principal is gone. */
  remaining(granted: AccessScopes): AccessScopes | undefined {
    const { kind, id, endMs = 0 } = granted.principal;
    if (kind === 'owner') return id === this.owner.principal.id ? granted : undefined;
    if (kind === 'app') return id.startsWith(this.#runId) && Date.now() < endMs ? granted : undefined;
    const client = this.#clients.find(id);
    if (client === undefined || !RegisteredClients.isConfidential(client)) return undefined;
    return granted.within(new AccessScopes(grantedScopes(client.scope, ['system']).join(' ')));
  }

  #isOwnToken(token: string): boolean {
    const given = Buffer.from(token);
    const wanted = Buffer.from(this.#init.token);
    return given.length === wanted.length && timingSafeEqual(given, wanted);
  }

  /** For the paths that `isPublic` names. */
  async answer(request: FhirRequest): Promise<FhirResponse> {
    const { path, method } = request;
    if (CONFIGURATIONS.includes(path)) return jsonResponse(200, smartConfiguration(request));
    if (path === KEYS) return jsonResponse(200, await this.#identities.keySet());
    if (path === AUTHORIZE) return await this.#authorize(request);
    if (method !== 'POST') return jsonResponse(405, { error: 'invalid_request' });
    try {
      return await this.#token(request, new URLSearchParams(new TextDecoder().decode(request.body)));
    } catch (error) {
      if (!(error instanceof OAuthError)) throw error;
      const { code, message } = error;
      return jsonResponse(code === 'invalid_client' ? 401 : 400, { error: code, error_description: message });
    }
  }

  async #token(request: FhirRequest, form: URLSearchParams): Promise<FhirResponse> {
    const asked = form.get('grant_type');
    const client = await this.#clientIn(request, form);
    if (asked === 'client_credentials') {
      if (client === undefined || !RegisteredClients.isConfidential(client))
        throw new OAuthError('invalid_client', 'a system signs in with client_assertion or its secret');
      const scopes = grantedScopes(form.get('scope') ?? '', ['system'], client.scope);
      if (scopes.length === 0) throw new OAuthError('invalid_scope', 'none of this was registered');
      const scope = scopes.join(' ');
      const access = new AccessScopes(scope, undefined, { kind: 'system', id: client.client_id });
      return tokenResponse({ access_token: this.#systems.issue(access), scope }, SYSTEM_TOKEN_MS);
    }
    if (asked !== 'authorization_code' && asked !== 'refresh_token')
      throw new OAuthError('unsupported_grant_type', 'see grant_types_supported');
    const isRenewal = asked === 'refresh_token';
    const refreshToken = form.get('refresh_token') ?? '';
    const approved = isRenewal ? this.#renewals.find(refreshToken) : this.#approvedBy(form);
    // Apps without keys leave their name out when they renew.
    const known = this.#clients.find(approved?.clientId ?? '');
    const isNameless = isRenewal && (known === undefined || !RegisteredClients.isConfidential(known));
    const named = client?.client_id ?? parseClientCredentials(request, form).id;
    const clientId = named === '' && isNameless ? approved?.clientId : named;
    if (approved === undefined || approved.clientId !== clientId)
      throw new OAuthError('invalid_grant', 'this is not good, or not good any more');
    if (!isRenewal) return await this.#appToken(approved, approved.scopes, request);
    const scopes = renewedScopes(form.get('scope') ?? '', approved.scopes);
    this.#renewals.take(refreshToken);
    return await this.#appToken(approved, scopes, request);
  }

  /** @throws OAuthError for a bad proof, and for who has keys or a secret and shows none */
  async #clientIn(request: FhirRequest, form: URLSearchParams): Promise<RegisteredClient | undefined> {
    const assertion = form.get('client_assertion');
    if (assertion === null) {
      const { id, secret } = parseClientCredentials(request, form);
      const named = this.#clients.find(id);
      if (
        named !== undefined &&
        RegisteredClients.isConfidential(named) &&
        !RegisteredClients.knowsSecret(named, secret)
      )
        throw new OAuthError(
          'invalid_client',
          `this client signs in with ${named.jwks === undefined ? 'its secret' : 'client_assertion'}`,
        );
      return named;
    }
    // The address in a request is the caller's own word: a proof made for another server must not be good here.
    const isOurs = this.#init.url !== undefined || isLoopbackUrl(request.base);
    const client =
      isOurs && form.get('client_assertion_type') === ASSERTION_TYPE
        ? await this.#clients.verifyAssertion(assertion, `${request.base}/${TOKEN}`)
        : undefined;
    if (client === undefined)
      throw new OAuthError(
        'invalid_client',
        'client_assertion is not a fresh JWT of a registered client for this address',
      );
    return client;
  }

  #approvedBy(form: URLSearchParams): AppApproval | undefined {
    const code = this.#codes.take(form.get('code') ?? '');
    const verifier = form.get('code_verifier');
    const challenge = verifier === null ? '' : createHash('sha256').update(verifier).digest('base64url');
    return code?.challenge === challenge && code.redirectUri === form.get('redirect_uri') ? code : undefined;
  }

  /** @param granted the scopes of this access token; the refresh token keeps all that were approved */
  async #appToken(
    approved: AppApproval,
    granted: readonly string[],
    request: FhirRequest,
  ): Promise<FhirResponse> {
    const { clientId, scopes, patient, principal } = approved;
    const scope = granted.join(' ');
    // `launch/patient` alone tells the app whom to show, and does not confine `user/` scopes.
    const only = scopes.some(isPatientScope) ? patient : undefined;
    const isRenewed = scopes.includes('offline_access') || scopes.includes('online_access');
    const renewal = { clientId, scopes, patient, principal };
    return tokenResponse(
      {
        access_token: this.#apps.issue(new AccessScopes(scope, only, principal), principal.endMs),
        scope,
        ...(patient === undefined ? {} : { patient }),
        ...(granted.includes('openid') ? { id_token: await this.#identityToken(approved, request) } : {}),
        ...(isRenewed ? { refresh_token: this.#renewals.issue(renewal, principal.endMs) } : {}),
      },
      Math.min(APP_TOKEN_MS, principal.endMs - Date.now()),
    );
  }

  async #identityToken(
    { clientId, scopes, nonce }: AppApproval,
    request: FhirRequest,
  ): Promise<string | undefined> {
    const holder = await this.#init.holder(request);
    if (holder === undefined) return undefined;
    const { resourceType, id: subject } = holder;
    const isUserAsked = scopes.includes('fhirUser') || scopes.includes('profile');
    const user = isUserAsked ? `${resourceType}/${subject}` : undefined;
    return await this.#identities.issue({ issuer: request.publicBase, clientId, subject, user, nonce });
  }

  /** Shows the person who asks for what, until she has said yes; then the app has its code. */
  async #authorize(request: FhirRequest): Promise<FhirResponse> {
    const { query, body, method, base } = request;
    const clientId = query.get('client_id') ?? '';
    const redirectUri = query.get('redirect_uri') ?? '';
    const client = this.#clients.find(clientId);
    if (!isAllowedRedirect(redirectUri, client))
      return authorizationErrorPage(
        client === undefined
          ? 'An app that is not registered must run on this machine, and this one does not.'
          : 'This app is registered with another redirect_uri.',
      );
    const back = (answer: Record<string, string>): FhirResponse =>
      redirection(redirectUri, { ...answer, state: query.get('state') ?? '' });
    const challenge = query.get('code_challenge') ?? '';
    // Older apps have none; whoever takes their code has still to prove that it is the app.
    const isWithout = client !== undefined && RegisteredClients.isConfidential(client) && challenge === '';
    const isBound = challenge !== '' && query.get('code_challenge_method') === 'S256';
    if (query.get('response_type') !== 'code' || !(isBound || isWithout))
      return back({
        error: 'invalid_request',
        error_description: 'needs response_type=code and PKCE with S256',
      });
    if (withoutSlash(query.get('aud') ?? base) !== base)
      return back({ error: 'invalid_request', error_description: 'aud is another server' });
    const scopes = appScopes(query.get('scope') ?? '', client);
    if (scopes.length === 0) return back({ error: 'invalid_scope' });

    const form = new URLSearchParams(method === 'POST' ? new TextDecoder().decode(body) : '');
    const asked = {
      appName: client?.client_name ?? 'this app',
      destination: new URL(redirectUri).host,
      scopes,
    };
    const approvedFor = this.#approvals.take(form.get('approval') ?? '');
    const isApproved =
      request.access === this.owner ||
      this.#isOwnToken(form.get('token') ?? '') ||
      approvedFor === query.toString();
    if (!isApproved) return approvalPage({ ...asked, isWrong: form.has('token') });
    const nonce = query.get('nonce') ?? undefined;
    const endMs = Date.now() + approvalMs(scopes);
    const principal = { kind: 'app', id: `${this.#runId}/${randomUUID()}`, endMs } as const;
    const approved = { clientId, scopes, redirectUri, challenge, nonce, principal };
    if (!scopes.some((scope) => /^(?:launch\/)?patient/.test(scope)))
      return back({ code: this.#codes.issue({ ...approved, patient: undefined }) });
    const patients = await this.#init.patients(request);
    if (patients.length === 0)
      return back({ error: 'access_denied', error_description: 'this account has no patient' });
    const chosen = patients.length > 1 ? form.get('patient') : patients[0]?.id;
    const patient = patients.find(({ id }) => id === chosen)?.id;
    if (patient === undefined)
      return approvalPage({ ...asked, patients, approval: this.#approvals.issue(query.toString()) });
    return back({ code: this.#codes.issue({ ...approved, patient }) });
  }
}

/** How long an approval lasts. Without a refresh token, that is as long as its code and its one access token. */
function approvalMs(scopes: readonly string[]): number {
  if (scopes.includes('offline_access')) return OFFLINE_MS;
  return scopes.includes('online_access') ? RENEWAL_MS : CODE_MS + APP_TOKEN_MS;
}

const tokenResponse = (answer: object, lifetimeMs: number): FhirResponse =>
  jsonResponse(200, { ...answer, token_type: 'Bearer', expires_in: Math.floor(lifetimeMs / 1000) });

/** By which a client names itself, in the header (RFC 6749, 2.3.1) or the form. An app that nobody registered may send any secret. */
function parseClientCredentials(request: FhirRequest, form: URLSearchParams): { id: string; secret: string } {
  const [, basic] = /^Basic +([\w+/=-]{1,2048})$/i.exec(request.header('authorization') ?? '') ?? [];
  if (basic === undefined)
    return { id: form.get('client_id') ?? '', secret: form.get('client_secret') ?? '' };
  const [id = '', ...secret] = Buffer.from(basic, 'base64').toString().split(':');
  // Both are encoded as in a form.
  const [first = '', second = ''] = [id, secret.join(':')].map(
    (text) => new URLSearchParams(`_=${text}`).get('_') ?? '',
  );
  return { id: first, secret: second };
}

/** An app that nobody registered gets its code only on this machine, where no other site can fetch it. */
function isAllowedRedirect(redirectUri: string, client: RegisteredClient | undefined): boolean {
  if (client !== undefined) return client.redirect_uris?.includes(redirectUri) ?? false;
  return /^https?:/.test(redirectUri) && isLoopbackUrl(redirectUri);
}

function appScopes(asked: string, client: RegisteredClient | undefined): string[] {
  const context = asked.split(/\s+/).filter((scope) => CONTEXTS.includes(scope));
  const granted = grantedScopes(asked, ['patient', 'user'], client?.scope);
  // A token is confined to a patient as a whole, and its scopes must say so.
  const confined = granted.some(isPatientScope)
    ? granted.map((scope) => scope.replace(/^user/, 'patient'))
    : granted;
  return granted.length === 0 ? [] : [...new Set([...context, ...confined])];
}

const isPatientScope = (scope: string): boolean => scope.startsWith('patient/');

/** A refresh may ask for fewer scopes, and never gets more (RFC 6749, section 6). */
function renewedScopes(asked: string, approved: readonly string[]): readonly string[] {
  if (asked.trim() === '') return approved;
  const context = asked.split(/\s+/).filter((scope) => CONTEXTS.includes(scope) && approved.includes(scope));
  const granted = grantedScopes(asked, ['patient', 'user'], approved.join(' '));
  if (granted.length === 0) throw new OAuthError('invalid_scope', 'none of this was approved');
  return [...context, ...granted];
}

function redirection(to: string, parameters: Record<string, string>): FhirResponse {
  const url = new URL(to);
  for (const [name, value] of Object.entries(parameters)) if (value !== '') url.searchParams.set(name, value);
  return { status: 303, headers: { ...APPROVAL_PAGE_HEADERS, location: url.href } };
}

/** https://hl7.org/fhir/smart-app-launch/conformance.html */
const smartConfiguration = ({ base, publicBase }: FhirRequest): object => ({
  issuer: publicBase,
  jwks_uri: `${base}/${KEYS}`,
  subject_types_supported: ['public'],
  id_token_signing_alg_values_supported: [ID_TOKEN_ALGORITHM],
  authorization_endpoint: `${base}/${AUTHORIZE}`,
  token_endpoint: `${base}/${TOKEN}`,
  grant_types_supported: ['authorization_code', 'client_credentials', 'refresh_token'],
  response_types_supported: ['code'],
  code_challenge_methods_supported: ['S256'],
  token_endpoint_auth_methods_supported: [
    'none',
    'private_key_jwt',
    'client_secret_basic',
    'client_secret_post',
  ],
  token_endpoint_auth_signing_alg_values_supported: CLIENT_ASSERTION_ALGORITHMS,
  scopes_supported: [...['patient', 'user', 'system'].map((level) => `${level}/*.cruds`), ...CONTEXTS],
  capabilities: [
    'sso-openid-connect',
    'launch-standalone',
    'client-public',
    'client-confidential-asymmetric',
    'client-confidential-symmetric',
    'context-standalone-patient',
    'permission-patient',
    'permission-user',
    'permission-offline',
    'permission-online',
    'permission-v1',
    'permission-v2',
  ],
});

/**
 * Where a client that reads the CapabilityStatement finds the same. Who comes with a token in the address is told of no
 * sign-in, since some clients then refuse to go on without one.
 */
export const capabilitySecurity = (base: string, isSignedIn: boolean): object =>
  isSignedIn ? { cors: true } : { cors: true, ...signInOf(base) };

const signInOf = (base: string): object => ({
  service: [
    {
      coding: [
        { system: 'http://terminology.hl7.org/CodeSystem/restful-security-service', code: 'SMART-on-FHIR' },
      ],
    },
  ],
  extension: [
    {
      url: 'http://fhir-registry.smarthealthit.org/StructureDefinition/oauth-uris',
      extension: [
        { url: 'authorize', valueUri: `${base}/${AUTHORIZE}` },
        { url: 'token', valueUri: `${base}/${TOKEN}` },
      ],
    },
  ],
  description: 'Authorization: Bearer, with the token of this server or one from SMART sign-in',
});
