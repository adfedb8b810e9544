/**
 * Decides whether a credential is enough to get a wrapped root (docs/SECOND-FACTOR.md, docs/STAND-IN.md).
 *
 * The rule guards the wrapped root, not the session. Whoever has the root can sign in at every member, whereas every
 * client, of any release, has to ask for the wrapped root at `POST /unlock`.
 *
 * There is one waiver. The institution's own network can replace the staff sign-in while that cannot be reached, for an
 * active, linked account that the provider admitted within `outageHours`.
 */
import { fromHex, toHex } from '#crypto';
import type { StaffReport, WrapKind } from '#node/api';
import type { GuestWrap, LedgerAccount, NodeServices, StaffNews } from '#node/services';
import { catchingUp } from '../api/catching-up.ts';
import { HttpError } from '../api/errors.ts';
import type { StaffOptions } from '../options.ts';
import { isStaff } from '../security/authorize.ts';
import { networkMatcher } from '../security/trusted-networks.ts';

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

type ProvenIp = () => string | undefined;

/** A request for a wrapped root that this node stores. */
interface Attempt {
  readonly kind: WrapKind;
  /** Undefined if this node's ledger lacks the account, as while it catches up after a restore. */
  readonly owner: LedgerAccount | undefined;
  /** The login under which this browser has signed in at the provider. Only the one that is already linked counts. */
  readonly login: string | undefined;
  /** The login under which `admit` has let her in. Without this browser's sign-in, it does so only in an outage. */
  readonly admitted: string | undefined;
  /** For a professional of another institution: what the members know of its policy. */
  readonly news?: StaffNews | undefined;
  readonly provenIp: ProvenIp;
}

/** @throws HttpError `second-factor-required`; ServiceError `unavailable` while the owner's role or her institution's policy is unknown */
export function requireSecondFactor(
  deps: SecondFactorDeps,
  { kind, owner, login, admitted, news, provenIp }: Attempt,
): 'met' | 'waived' {
  // A kind that a later release stored has no row, and is withheld too.
  if (Object.hasOwn(IS_SINGLE_FACTOR, kind) && !IS_SINGLE_FACTOR[kind]) return 'met';
  if (owner === undefined) {
    if (isRequiredAnywhere(deps)) throw catchingUp();
    return 'met';
  }
  if (login !== undefined && login === owner.login) return 'met';
  if (stageFor(deps, owner) !== 'required' && news?.secondFactor !== true) {
    // A member that has left states no policy any more.
    const isMember = (): boolean =>
      deps.services.status().validators.some(({ id }) => id === toHex(owner.home));
    if (news !== undefined && news.secondFactor === undefined && isMember()) throw catchingUp();
    return 'met';
  }
  return requireWaiver(owner, admitted, deps.staff?.outageNetworks, provenIp);
}

/**
 * The same for a guest's passphrase at the stand-in. Her own institution decides, so this node's setting plays no part.
 * @param owner an active account that her institution still vouches for
 * @throws HttpError `second-factor-required`
 */
export function requireGuestFactor(
  owner: LedgerAccount,
  { list, guest }: GuestWrap,
  news: StaffNews,
  provenIp: ProvenIp,
): 'met' | 'waived' {
  // The policy arrives before the list that was made under it.
  if (list.secondFactor || news.secondFactor === true)
    return requireWaiver(owner, guest.login ?? undefined, list.networks ?? undefined, provenIp);
  if (list.networks === null || isInside(list.networks, provenIp)) return 'met';
  throw new HttpError('second-factor-required', { why: 'network' });
}

/** @param admitted the login that the provider has admitted within `outageHours`, given only during an outage */
function requireWaiver(
  owner: LedgerAccount,
  admitted: string | undefined,
  networks: readonly string[] | undefined,
  provenIp: ProvenIp,
): 'waived' {
  const isEligible = owner.state === 'active' && admitted !== undefined && admitted === owner.login;
  if (isEligible && isInside(networks, provenIp)) return 'waived';
  throw new HttpError('second-factor-required', isEligible && networks?.length ? { why: 'network' } : {});
}

export const isInside = (networks: readonly string[] | undefined, provenIp: ProvenIp): boolean =>
  networks !== undefined && networkMatcher(networks)(provenIp());

const isRequiredAnywhere = (deps: SecondFactorDeps): boolean =>
  configuredStage(deps) === 'required' ||
  deps.services
    .status()
    .validators.some(({ id }) => deps.services.staffPolicies.of(fromHex(id))?.secondFactor);
