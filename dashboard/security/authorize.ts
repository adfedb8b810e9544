import { concatBytes, equalBytes, toHex } from '#crypto';
import type { ROUTES } from '#node/api';
import type { LedgerAccount, ServiceErrorDetails } from '#node/services';

/** Who asks: somebody without a session, or the account of a session as the ledger knows it now. */
export type Requester = { kind: 'stranger' } | { kind: 'account'; account: LedgerAccount };

export type ApiAccessLevel = (typeof ROUTES)[number]['access'];

/** What is asked: the access that the route demands, and the transaction where one is sent. */
export interface RequestedAction {
  access: ApiAccessLevel;
  transaction?: { sender: Uint8Array; kind: string };
}

export type AuthorizationDecision =
  | { allowed: true; /** The rule that allowed it. */ by: string }
  | { allowed: false; code: 'unauthorized' | 'forbidden'; facts: ServiceErrorDetails };

/** The one kind that an id sends which the ledger does not know yet. */
export const REGISTER_KIND = 'person.register';

/** The kinds that the ledger takes from a suspended sender. */
const OBJECTIONS: ReadonlySet<string> = new Set([
  'card.block',
  'erasure.cancel',
  'guardianship.end',
  'membership.object',
  'recovery.veto',
]);

const forbidden = ({ state }: LedgerAccount): AuthorizationDecision => ({
  allowed: false,
  code: 'forbidden',
  facts: { state },
});

/**
 * The one place that decides. Nothing is allowed unless a rule says so.
 *
 * A waiting (pending) account keeps its session, because it has to read its own state; it may send transactions,
 * and it is the ledger that refuses them. What touches records wants an active account. A suspended account may be in
 * a thief's hands, or silenced on purpose: it can read the ledger and send objections, and nothing else.
 */
export function authorize(actor: Requester, action: RequestedAction): AuthorizationDecision {
  switch (action.access) {
    case 'public':
      return { allowed: true, by: 'public' };
    case 'any-session':
      return withSession(actor, () => ({ allowed: true, by: 'own session' }));
    case 'session':
      return withSession(actor, (account) =>
        account.state === 'suspended' ? forbidden(account) : { allowed: true, by: 'own session' },
      );
    case 'active':
      return withSession(actor, (account) =>
        account.state === 'active' ? { allowed: true, by: 'active account' } : forbidden(account),
      );
    case 'register-or-session':
      return mayTransact(actor, action.transaction);
    default:
      return { allowed: false, code: 'forbidden', facts: {} };
  }
}

/** States in which an account can hold a session. */
export function mayHoldSession(account: LedgerAccount): boolean {
  return account.state === 'active' || account.state === 'pending' || account.state === 'suspended';
}

/** What a session is bound to: it ends when the account's key changes, and when a suspension begins or ends. */
export const bindingOf = ({ signPublicKey, state }: LedgerAccount): Uint8Array =>
  concatBytes(signPublicKey, Uint8Array.of(Number(state === 'suspended')));

export const isCurrentSessionKey = (account: LedgerAccount, binding: string): boolean =>
  mayHoldSession(account) && toHex(bindingOf(account)) === binding;

function withSession(
  actor: Requester,
  decide: (account: LedgerAccount) => AuthorizationDecision,
): AuthorizationDecision {
  if (actor.kind !== 'account' || !mayHoldSession(actor.account)) {
    return { allowed: false, code: 'unauthorized', facts: {} };
  }
  return decide(actor.account);
}

function mayTransact(actor: Requester, transaction: RequestedAction['transaction']): AuthorizationDecision {
  if (transaction === undefined) return { allowed: false, code: 'forbidden', facts: {} };
  if (actor.kind === 'stranger') {
    return transaction.kind === REGISTER_KIND
      ? { allowed: true, by: 'registration' }
      : { allowed: false, code: 'unauthorized', facts: {} };
  }
  return withSession(actor, (account) => {
    if (account.state === 'suspended' && !OBJECTIONS.has(transaction.kind)) return forbidden(account);
    return equalBytes(account.id, transaction.sender)
      ? { allowed: true, by: 'own transaction' }
      : { allowed: false, code: 'forbidden', facts: { sender: 'another account' } };
  });
}
