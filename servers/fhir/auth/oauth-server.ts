import { FhirError, toFhirError } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { AccessScopes } from './access.ts';
import { Approvals } from './approvals.ts';
import { AuthorizeEndpoint } from './authorize-endpoint.ts';
import { identifyClient, type CallingClient } from './client-authentication.ts';
import { AUTH_PATHS, smartConfiguration } from './discovery.ts';
import { alertBox, htmlPage, link } from './html-page.ts';
import { Launches } from './launches.ts';
import { bearerToken, jsonResponse, OAuthError, postedForm, sha256 } from './oauth-messages.ts';
import type { RecordSource } from './patient-lookup.ts';
import { RegisteredClients, type RegisteredClient } from './registered-clients.ts';
import { grantedScopes } from './scopes.ts';
import type { OpenIdInit } from './staff-identity.ts';
import type { StaffPage } from './staff-page.ts';
import { StaffPortal } from './staff-portal.ts';
import { staffHome, StaffSignIn } from './staff-sign-in.ts';
import { systemPrincipal, Tokens } from './tokens.ts';

export interface OAuthServerInit {
  /** The server's own token: 32 random bytes or more, as text. */
  readonly token: string;
  readonly clients?: readonly RegisteredClient[];
  /** The server's address behind a proxy. */
  readonly url?: string;
  /** The hospital's provider. Without one, people sign in with the server's token. */
  readonly openId?: OpenIdInit | undefined;
  readonly pages?: readonly StaffPage[] | undefined;
}

/** The SMART on FHIR authorization server. docs/SMART.md says why it is not built on `oidc-provider`. */
export class OAuthServer {
  /** The access granted by the server's own token. */
  readonly owner: AccessScopes;
  readonly #hasFixedUrl: boolean;
  readonly #clients: RegisteredClients;
  readonly #approvals = new Approvals();
  readonly #tokens: Tokens;
  readonly #launches: Launches;
  readonly #signIn: StaffSignIn;
  readonly #authorize: AuthorizeEndpoint;
  readonly #portal: StaffPortal;

  constructor({ token, clients = [], url, openId, pages = [] }: OAuthServerInit, records: RecordSource) {
    const id = sha256(`phr-fhir-owner ${token}`).toString('hex');
    this.owner = new AccessScopes(AccessScopes.whole.scopes, undefined, { kind: 'owner', id });
    this.#hasFixedUrl = url !== undefined;
    this.#clients = new RegisteredClients(clients);
    this.#tokens = new Tokens(this.#clients, this.#approvals);
    this.#launches = new Launches(this.#clients);
    this.#signIn = new StaffSignIn(token, openId);
    const shared = {
      owner: this.owner,
      clients: this.#clients,
      approvals: this.#approvals,
      launches: this.#launches,
      signIn: this.#signIn,
    };
    this.#authorize = new AuthorizeEndpoint({ ...shared, tokens: this.#tokens, records });
    this.#portal = new StaffPortal({ ...shared, pages });
  }

  /** Whether `answer` serves this path. These endpoints authenticate their callers themselves. */
  static isPublic({ path }: Pick<FhirRequest, 'path'>): boolean {
    return Object.values<string>(AUTH_PATHS).includes(path) || path.startsWith(`${AUTH_PATHS.staff}/`);
  }

  /** @throws FhirError 503 if the provider cannot confirm the token's user */
  async accessOf(token: string): Promise<AccessScopes | undefined> {
    return this.#signIn.isServerToken(token) ? this.owner : await this.#tokens.accessOf(token);
  }

  /**
   * The part of previously granted access that is still valid; undefined if its principal no longer exists.
   */
  remaining(granted: AccessScopes): AccessScopes | undefined {
    const { kind, id } = granted.principal;
    if (kind === 'owner') return id === this.owner.principal.id ? granted : undefined;
    if (kind === 'app') return this.#approvals.poll(id) ? granted : undefined;
    const client = this.#clients.find(id);
    if (client === undefined || !RegisteredClients.isConfidential(client)) return undefined;
    const most = new AccessScopes(grantedScopes(client.scope, ['system']).join(' '));
    return new AccessScopes(granted.scopes, granted.patient, systemPrincipal(client), most);
  }

  async answer(request: FhirRequest): Promise<FhirResponse> {
    switch (request.path) {
      case AUTH_PATHS.smartConfiguration:
      case AUTH_PATHS.openIdConfiguration:
        return jsonResponse(200, smartConfiguration(request));
      case AUTH_PATHS.keys:
        return jsonResponse(200, await this.#tokens.idTokens.keySet());
      case AUTH_PATHS.token:
        return await asJson(request, async (form) => this.#tokens.grant(form, await this.#identify(request)));
      case AUTH_PATHS.revoke:
        return await asJson(request, async (form) => {
          const isOwner = request.access === this.owner || this.#signIn.isServerToken(bearerToken(request));
          this.#tokens.revoke(tokenIn(form), isOwner ? 'privileged' : await this.#identify(request));
          return {};
        });
      case AUTH_PATHS.introspect:
        return await asJson(request, async (form) => {
          const caller = await this.#authenticate(request, 'introspect');
          return await this.#tokens.introspect(tokenIn(form), caller);
        });
      case AUTH_PATHS.launch:
        return await asJson(request, async (form) => {
          const { isPrivileged } = await this.#authenticate(request, 'launch');
          if (!isPrivileged)
            throw new OAuthError('unauthorized_client', 'this client lacks the permission "launch"');
          return this.#launches.create(form, request.publicBase);
        });
      case AUTH_PATHS.authorize:
        return await asPage(request, this.#authorize.answer(request));
      case AUTH_PATHS.callback:
        return await asPage(request, this.#signIn.callback(request));
      default:
        return await asPage(request, this.#portal.answer(request));
    }
  }

  #identify(request: FhirRequest): Promise<CallingClient> {
    return identifyClient(this.#clients, request, this.#hasFixedUrl);
  }

  /** Accepts the server's token, a system's access token, or a confidential client's credentials. */
  async #authenticate(
    request: FhirRequest,
    permission: 'launch' | 'introspect',
  ): Promise<{ id: string | undefined; isPrivileged: boolean }> {
    const inAddress = request.access === AccessScopes.none ? undefined : request.access;
    const principal = ((await this.accessOf(bearerToken(request) ?? '')) ?? inAddress)?.principal;
    if (principal?.kind === 'owner') return { id: undefined, isPrivileged: true };
    const client =
      principal?.kind === 'system'
        ? this.#clients.find(principal.id)
        : (await this.#identify(request)).authenticated;
    if (client === undefined)
      throw new OAuthError('invalid_client', 'this needs client credentials or the access token of a system');
    return { id: client.client_id, isPrivileged: client.permissions?.includes(permission) ?? false };
  }
}

function tokenIn(form: URLSearchParams): string {
  const token = form.get('token');
  if (!token) throw new OAuthError('invalid_request', 'the form field token is missing');
  return token;
}

async function asJson(
  request: FhirRequest,
  handle: (form: URLSearchParams) => Promise<object>,
): Promise<FhirResponse> {
  if (request.method !== 'POST') return jsonResponse(405, { error: 'invalid_request' });
  try {
    return jsonResponse(200, await handle(postedForm(request)));
  } catch (error) {
    if (error instanceof FhirError && error.status === 503)
      return jsonResponse(503, { error: 'temporarily_unavailable' });
    if (!(error instanceof OAuthError)) throw error;
    return jsonResponse(error.code === 'invalid_client' ? 401 : 400, error.parameters);
  }
}

const asPage = (request: FhirRequest, answer: Promise<FhirResponse>): Promise<FhirResponse> =>
  answer.catch((cause: unknown) => {
    const converted = toFhirError(cause);
    const error = converted.status === 503 ? converted : cause;
    if (!(error instanceof FhirError || error instanceof OAuthError)) throw error;
    const body = `${alertBox(error.message)}<p>${link(staffHome(request), 'Go to apps and tools')}</p>`;
    return htmlPage(error instanceof FhirError ? error.status : 400, 'There is a problem', body);
  });
