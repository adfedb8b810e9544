/**
 * Decides whether a credential is enough to get a wrapped root (docs/SECOND-FACTOR.md).
 *
 * The rule guards the wrapped root, not the session. Whoever has the root can sign in at every member, whereas every
 * client, of any release, has to ask for the wrapped root at `POST /unlock`.
 */
import { fromHex } from '#crypto';
import type { StaffReport, WrapKind } from '#node/api';
import type { LedgerAccount, NodeServices } from '#node/services';
import { catchingUp } from '../api/catching-up.ts';
import { HttpError } from '../api/errors.ts';
import type { StaffOptions } from '../options.ts';
import { isStaff } from '../security/authorize.ts';

/** Whether knowing a credential is enough to use it, so that it can be phished or guessed. */
const IS_SINGLE_FACTOR: Readonly<Record<WrapKind, boolean>> = {
  passphrase: true,
  // It needs its device, and a PIN or fingerprint.
  passkey: false,
  // The code is the root itself, so withholding its wrap would protect nothing.
  'recovery-code': false,
};

export interface SecondFactorDeps {
  services: Pick<NodeServices, 'staffPolicies' | 'status'>;
  staff: StaffOptions | undefined;
}

type Stage = StaffReport['secondFactor'];

/** This node's own setting. */
export function configuredStage({ staff }: Pick<SecondFactorDeps, 'staff'>): Stage {
  if (staff?.secondFactor === 'announce') return 'announced';
  return staff?.secondFactor === true ? 'required' : 'off';
}

/**
 * The stricter of this node's setting and the policy of the account's own institution. The account's state does not
 * matter, because a root that was taken from an applicant still works after her approval.
 */
export function stageFor(deps: SecondFactorDeps, account: LedgerAccount): Stage {
  if (!isStaff(account)) return 'off';
  return deps.services.staffPolicies.of(account.home)?.secondFactor === true
    ? 'required'
    : configuredStage(deps);
}

/**
 * @param owner undefined if this node's ledger lacks the account, as while it catches up after a restore
 * @param login the login under which this browser has signed in at the provider. Only the one that is already linked
 * counts, and an outage of the provider waives nothing.
 * @throws HttpError `second-factor-required`; ServiceError `unavailable` while the owner's role is unknown
 */
export function requireSecondFactor(
  deps: SecondFactorDeps,
  { kind, owner, login }: { kind: WrapKind; owner: LedgerAccount | undefined; login: string | undefined },
): void {
  // A kind that a later release stored has no row, and is withheld too.
  if (Object.hasOwn(IS_SINGLE_FACTOR, kind) && !IS_SINGLE_FACTOR[kind]) return;
  if (owner === undefined) {
    if (isRequiredAnywhere(deps)) throw catchingUp();
    return;
  }
  if (stageFor(deps, owner) !== 'required' || (login !== undefined && login === owner.login)) return;
  throw new HttpError('second-factor-required');
}

const isRequiredAnywhere = (deps: SecondFactorDeps): boolean =>
  configuredStage(deps) === 'required' ||
  deps.services
    .status()
    .validators.some(({ id }) => deps.services.staffPolicies.of(fromHex(id))?.secondFactor);
