import { randomUUID } from 'node:crypto';
import { DAY_MS, HOUR_MS } from '#base';
import type { Principal } from './access.ts';
import type { IdentityClaims } from './id-tokens.ts';
import type { StaffSession } from './staff-sign-in.ts';
import { TokenStore } from './token-store.ts';

export const CODE_MS = 60_000;
export const APP_TOKEN_MS = HOUR_MS;
/** The lifetime of a refresh token and of an `online_access` approval: one working day. */
export const REFRESH_TOKEN_MS = 12 * HOUR_MS;
const OFFLINE_MS = 30 * DAY_MS;

/** SMART's launch context, as it appears in a token response. */
export interface LaunchContext {
  readonly patient?: string | undefined;
  readonly encounter?: string | undefined;
  readonly need_patient_banner?: boolean;
}

/**
 * A user's authorization of an app. When it ends, so do its authorization code, tokens, subscriptions and
 * exports.
 */
export interface Approval {
  readonly clientId: string;
  readonly scopes: readonly string[];
  readonly context: LaunchContext;
  /** Present if the app asked for `openid`. */
  readonly claims: IdentityClaims | undefined;
  /** Undefined if it was approved with the server's token. */
  readonly session: StaffSession | undefined;
  /** Refreshing a token never extends `endMs`. */
  readonly principal: Principal & { readonly endMs: number };
}

export class Approvals {
  readonly #all = new TokenStore<Approval>(OFFLINE_MS);

  add(terms: Omit<Approval, 'principal'>, approver: Principal): Approval {
    const endMs = Date.now() + lifetimeMs(terms.scopes);
    const approval: Approval = { ...terms, principal: { ...approver, kind: 'app', id: randomUUID(), endMs } };
    this.#all.keep(approval.principal.id, approval, endMs);
    return approval;
  }

  list(): Approval[] {
    return this.#all.values();
  }

  revoke({ principal }: Approval): void {
    this.#all.take(principal.id);
  }

  /**
   * Whether the approval is still valid and its user is still authorized.
   * @throws FhirError 503
   */
  async confirm(approval: Approval): Promise<boolean> {
    if ((await approval.session?.identity?.confirm()) === false) this.revoke(approval);
    return this.#all.find(approval.principal.id) !== undefined;
  }

  /** Like `confirm`, without waiting for the provider. */
  poll(id: string): boolean {
    const approval = this.#all.find(id);
    return approval !== undefined && (approval.session?.identity?.poll() ?? true);
  }
}

export const isRefreshable = (scopes: readonly string[]): boolean =>
  scopes.includes('offline_access') || scopes.includes('online_access');

function lifetimeMs(scopes: readonly string[]): number {
  if (scopes.includes('offline_access')) return OFFLINE_MS;
  return isRefreshable(scopes) ? REFRESH_TOKEN_MS : CODE_MS + APP_TOKEN_MS;
}
