/**
 * The OpenID provider check during sign-in (docs/SIGN-IN.md). Every node applies it, even one without its own
 * provider.
 */
import { equalBytes } from '#crypto';
import type { LedgerAccount, NodeServices } from '#node/services';
import { HttpError } from '../api/errors.ts';
import type { HandlerRequest } from '../api/handler-types.ts';
import type { Admission } from '../security/sessions.ts';
import type { OpenIdProvider } from './provider.ts';

export interface AdmissionDeps {
  services: Pick<NodeServices, 'nodeId' | 'standIn'>;
  provider: OpenIdProvider | undefined;
}

type Browser = Pick<HandlerRequest<unknown>, 'client' | 'openIdCookie'>;

/**
 * Decides whether an account may have its wrapped root, or a session. Call it only for a request that has proved one of
 * the account's secrets, because a refusal reveals that the account exists.
 *
 * @throws HttpError `provider-elsewhere`, `provider-required`, `provider-refused`, `provider-unavailable`
 */
export async function admit(
  { services, provider }: AdmissionDeps,
  account: LedgerAccount,
  browser: Browser,
): Promise<Admission> {
  const { login } = account;
  if (login === undefined) return {};
  if (provider === undefined || !equalBytes(account.home, services.nodeId)) {
    if (login === null) return {};
    const { standIn } = services;
    if (account.state === 'active' && standIn.isVouchedFor(account) && standIn.isStandingInFor(account.home))
      return { isGuest: true };
    throw new HttpError('provider-elsewhere');
  }
  if (login === null) return await admitUnlinked(provider, account, browser);
  const verdict = await provider.monitor.check(login);
  if (verdict === 'refused') throw new HttpError('provider-refused');
  if (provider.userOf(browser.openIdCookie())?.login === login) return { login };
  if (verdict === 'unreachable' && provider.isRecent(login)) return { login };
  const isDown = verdict === undefined ? provider.health.isDown : verdict === 'unreachable';
  throw new HttpError(isDown ? 'provider-unavailable' : 'provider-required');
}

async function admitUnlinked(
  provider: OpenIdProvider,
  account: LedgerAccount,
  browser: Browser,
): Promise<Admission> {
  const { options, monitor, health } = provider;
  const user = provider.userOf(browser.openIdCookie());
  if (user !== undefined && (await monitor.check(user.login)) !== 'refused') return { login: user.login };
  if (!options.required || browser.client !== 'page' || account.state !== 'active') return {};
  // Administrators unlink an account to work around a provider outage, so admit an unlinked user while the
  // provider is down.
  await health.refresh();
  if (health.isDown) return {};
  throw new HttpError('provider-required');
}

/**
 * Linking an account ends its sessions at every node, except those that were admitted under that login. A guest's session
 * outlasts her node's return, so that she can finish what she is writing.
 */
export function isStillAdmitted(
  { standIn }: AdmissionDeps['services'],
  account: LedgerAccount,
  admission: Admission,
): boolean {
  const { login } = account;
  if (typeof login !== 'string' || admission.login === login || admission.toObject === true) return true;
  return admission.isGuest === true && standIn.isVouchedFor(account);
}
