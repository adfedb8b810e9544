/**
 * Links between accounts and logins at their home institution's OpenID provider. A link is on the ledger so that every
 * node knows that only the home node may open a session for the account.
 */
import { idShape } from '../shape.ts';
import { at } from './entry.ts';
import type { Id } from './field.ts';
import { kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

/**
 * Administrators cannot link their accounts, because they must be able to act when the provider or their own
 * node is down.
 */
export const LINKABLE_ROLES = ['doctor', 'staff', 'researcher', 'auditor'] as const;

export const LOGIN_KINDS = {
  'login.link': kind({
    by: LINKABLE_ROLES,
    since: RULES.logins,
    /** A hash of the provider's issuer and the user's subject, computed by the home node. */
    body: { login: idShape },
  }),
  'login.unlink': kind({ by: ['administrator'], since: RULES.logins, body: { person: idShape } }),
};

export const LOGIN_STATE = {
  login: at<[person: Id]>('login', 1).holdsId(),
};
export const readLogin = LOGIN_STATE.login.read;
