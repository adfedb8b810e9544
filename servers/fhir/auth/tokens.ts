import { MINUTE_MS } from '#base';
import { throughClient } from './access-rules.ts';
import { AccessScopes, type Principal } from './access.ts';
import {
  APP_TOKEN_MS,
  CODE_MS,
  isRefreshable,
  REFRESH_TOKEN_MS,
  type Approval,
  type Approvals,
} from './approvals.ts';
import type { CallingClient } from './client-authentication.ts';
import { IdTokenIssuer } from './id-tokens.ts';
import { OAuthError, sha256 } from './oauth-messages.ts';
import { RegisteredClients, type RegisteredClient } from './registered-clients.ts';
import { confinedScopes, CONTEXT_SCOPES, grantedScopes, isPatientScope } from './scopes.ts';
import { TokenStore } from './token-store.ts';

const SYSTEM_TOKEN_MS = 5 * MINUTE_MS;
/**
 * A token that is reused within this time is treated as a race in the app. Later reuse is treated as theft
 * (RFC 9700, 4.14).
 */
const REUSE_GRACE_MS = 10_000;

interface IssuedToken {
  readonly clientId: string;
  readonly access: AccessScopes;
  readonly approval?: Approval;
}

interface AuthorizationCode {
  readonly approval: Approval;
  readonly redirectUri: string;
  readonly challenge: string;
  readonly nonce: string | undefined;
}

/** Issues (RFC 6749), revokes (RFC 7009) and introspects (RFC 7662) tokens. Methods throw `OAuthError`. */
export class Tokens {
  readonly idTokens = new IdTokenIssuer();
  readonly codes = new TokenStore<AuthorizationCode>(CODE_MS);
  readonly #systems = new TokenStore<IssuedToken>(SYSTEM_TOKEN_MS);
  readonly #apps = new TokenStore<IssuedToken>(APP_TOKEN_MS);
  readonly #refresh = new TokenStore<IssuedToken>(REFRESH_TOKEN_MS);
  readonly #spent = new TokenStore<{ approval: Approval; atMs: number }>(REFRESH_TOKEN_MS);
  readonly #clients: RegisteredClients;
  readonly #approvals: Approvals;

  constructor(clients: RegisteredClients, approvals: Approvals) {
    this.#clients = clients;
    this.#approvals = approvals;
  }

  async accessOf(token: string): Promise<AccessScopes | undefined> {
    const issued = this.#systems.find(token) ?? this.#apps.find(token);
    return issued !== undefined && (await this.#isActive(issued)) ? issued.access : undefined;
  }

  async grant(form: URLSearchParams, caller: CallingClient): Promise<object> {
    switch (form.get('grant_type')) {
      case 'client_credentials':
        return this.#grantSystem(form, caller);
      case 'authorization_code':
        return await this.#redeemCode(form, caller);
      case 'refresh_token':
        return await this.#redeemRefreshToken(form, caller);
      default:
        throw new OAuthError('unsupported_grant_type', 'see grant_types_supported');
    }
  }

  /**
   * Revokes a token; an unknown token is not an error. If the approval has no other usable token, the
   * approval ends too.
   */
  revoke(token: string, caller: CallingClient | 'privileged'): void {
    const store = this.#storeOf(token);
    const spent = this.#spent.find(token)?.approval;
    const issued = store?.find(token) ?? (spent && appToken(spent, spent.scopes));
    if (issued === undefined) return;
    if (caller !== 'privileged' && !this.#isIssuedTo(caller, issued)) throw invalidGrant();
    store?.take(token);
    const { approval } = issued;
    if (approval && (store !== this.#apps || !isRefreshable(approval.scopes)))
      this.#approvals.revoke(approval);
  }

  /**
   * Introspects a token. A refresh token is reported only to its own client, so that a resource server cannot
   * mistake it for an access token.
   */
  async introspect(
    token: string,
    caller: { id: string | undefined; isPrivileged: boolean },
  ): Promise<object> {
    const store = this.#storeOf(token);
    const issued = store?.find(token);
    const exp = Math.floor((store?.expiryMs(token) ?? 0) / 1000);
    const isAccessToken = store !== this.#refresh;
    const mayAsk = issued?.clientId === caller.id || (caller.isPrivileged && isAccessToken);
    if (issued === undefined || !mayAsk || !(await this.#isActive(issued))) return { active: false };
    return {
      active: true,
      client_id: issued.clientId,
      scope: issued.access.scopes,
      exp,
      ...(isAccessToken && { token_type: 'Bearer' }),
      ...issued.approval?.context,
      ...issued.approval?.claims,
    };
  }

  #grantSystem(form: URLSearchParams, { authenticated: client }: CallingClient): object {
    if (client === undefined)
      throw new OAuthError('invalid_client', 'a system signs in with client_assertion or its secret');
    if (!form.get('scope')) throw new OAuthError('invalid_scope', 'the form field scope is missing');
    const scope = grantedScopes(form.get('scope') ?? '', ['system'], client.scope).join(' ');
    if (scope === '')
      throw new OAuthError('invalid_scope', 'none of these scopes is registered for this client');
    const access = new AccessScopes(scope, undefined, systemPrincipal(client));
    return bearer(this.#systems.issue({ clientId: client.client_id, access }), scope, SYSTEM_TOKEN_MS);
  }

  async #redeemCode(form: URLSearchParams, caller: CallingClient): Promise<object> {
    const secret = form.get('code') ?? '';
    const code = this.codes.take(secret) ?? this.#refuse(secret, caller);
    const { approval } = code;
    const verifier = form.get('code_verifier');
    const isBound =
      code.challenge === (verifier === null ? '' : sha256(verifier).toString('base64url')) &&
      code.redirectUri === form.get('redirect_uri') &&
      approval.clientId === caller.id;
    if (!isBound || !(await this.#approvals.confirm(approval))) throw invalidGrant();
    this.#spent.keep(secret, { approval, atMs: Date.now() }, Date.now() + CODE_MS);
    return await this.#grantApp(approval, approval.scopes, code.nonce);
  }

  async #redeemRefreshToken(form: URLSearchParams, caller: CallingClient): Promise<object> {
    const secret = form.get('refresh_token') ?? '';
    const approval = this.#refresh.find(secret)?.approval ?? this.#refuse(secret, caller);
    if (!this.#isIssuedTo(caller, approval) || !(await this.#approvals.confirm(approval)))
      throw invalidGrant();
    const scopes = refreshedScopes(form.get('scope') ?? '', approval.scopes);
    // Another request may have used the refresh token while this one was waiting for the provider.
    if (this.#refresh.take(secret) === undefined) throw invalidGrant();
    this.#spent.keep(secret, { approval, atMs: Date.now() });
    return await this.#grantApp(approval, scopes);
  }

  /** Refuses an unknown code or refresh token, and ends its approval if it is a replay. */
  #refuse(secret: string, caller: CallingClient): never {
    const spent = this.#spent.find(secret);
    if (spent && this.#isIssuedTo(caller, spent.approval) && Date.now() - spent.atMs > REUSE_GRACE_MS)
      this.#approvals.revoke(spent.approval);
    throw invalidGrant();
  }

  /** @param granted the scopes of this access token; the refresh token keeps all that were approved */
  async #grantApp(approval: Approval, granted: readonly string[], nonce?: string): Promise<object> {
    const { clientId, scopes, context, claims } = approval;
    const { endMs } = approval.principal;
    const token = this.#apps.issue(appToken(approval, granted), endMs);
    return {
      ...bearer(token, granted.join(' '), Math.min(APP_TOKEN_MS, endMs - Date.now())),
      ...context,
      ...(claims &&
        granted.includes('openid') && { id_token: await this.idTokens.issue(claims, clientId, nonce) }),
      ...(isRefreshable(scopes) && { refresh_token: this.#refresh.issue(appToken(approval, scopes), endMs) }),
    };
  }

  /** Public SMART apps may leave out their `client_id` once they have a token. */
  #isIssuedTo(caller: CallingClient, { clientId }: { clientId: string }): boolean {
    const client = this.#clients.find(clientId);
    return (
      caller.id === clientId || (caller.id === '' && !(client && RegisteredClients.isConfidential(client)))
    );
  }

  async #isActive({ approval }: IssuedToken): Promise<boolean> {
    return approval === undefined || (await this.#approvals.confirm(approval));
  }

  #storeOf(token: string): TokenStore<IssuedToken> | undefined {
    return [this.#systems, this.#apps, this.#refresh].find((store) => store.find(token) !== undefined);
  }
}

export const systemPrincipal = (client: RegisteredClient): Principal => ({
  kind: 'system',
  id: client.client_id,
  ...throughClient(client),
});

function appToken(approval: Approval, granted: readonly string[]): IssuedToken {
  const { clientId, scopes, context, principal } = approval;
  // A launch context only tells the app which patient to show, and does not confine `user/` scopes.
  const patient = scopes.some(isPatientScope) ? context.patient : undefined;
  return { clientId, approval, access: new AccessScopes(granted.join(' '), patient, principal) };
}

/** A refresh may ask for fewer scopes, and never gets more (RFC 6749, section 6). */
function refreshedScopes(asked: string, approved: readonly string[]): readonly string[] {
  if (asked.trim() === '') return approved;
  const context = asked
    .split(/\s+/)
    .filter((scope) => CONTEXT_SCOPES.includes(scope) && approved.includes(scope));
  const wanted = approved.some(isPatientScope) ? confinedScopes(asked.split(/\s+/)).join(' ') : asked;
  const granted = grantedScopes(wanted, ['patient', 'user'], approved.join(' '));
  if (granted.length === 0 && !context.includes('openid'))
    throw new OAuthError('invalid_scope', 'none of these scopes was approved');
  return [...new Set([...context, ...granted])];
}

const bearer = (token: string, scope: string, lifetimeMs: number): object => ({
  access_token: token,
  scope,
  token_type: 'Bearer',
  expires_in: Math.floor(lifetimeMs / 1000),
});

const invalidGrant = (): OAuthError =>
  new OAuthError(
    'invalid_grant',
    'the code or token is unknown, expired, revoked or belongs to another client',
  );
