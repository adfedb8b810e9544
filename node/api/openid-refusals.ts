/**
 * Tells a provider's verdict on a user from a failure of the provider itself. One that cannot reach its directory
 * answers every refresh token with `invalid_grant`, exactly as for a disabled user. A refusal therefore counts only
 * while the provider accepts somebody.
 */
import { OpenIdError } from './openid.ts';

/** How many other users are asked about before a refusal is blamed on the provider. */
export const COLLEAGUES_MAX = 8;
export const EVERYBODY_REFUSED = new OpenIdError('unreachable', 'everybody_refused');

/** Asks the provider about one user. Undefined means that it accepts her. For `isFresh`, see `ProviderSession.recheck`. */
export type Recheck = (isFresh?: boolean) => Promise<OpenIdError | undefined>;

/**
 * Compares a refusal with the provider's answers about other users.
 *
 * @param user asks again about the user who was refused
 * @param colleagues ask about other users, starting with the one whom the provider accepted last
 * @returns the failure to act on: a refusal that stands, or `EVERYBODY_REFUSED`; undefined if she is accepted now
 */
export async function corroborate(
  refusal: OpenIdError,
  user: Recheck,
  colleagues: readonly Recheck[],
): Promise<OpenIdError | undefined> {
  // Ask about one colleague first, which usually settles it. The rest go together, because each may time out.
  for (const batch of [colleagues.slice(0, 1), colleagues.slice(1, COLLEAGUES_MAX)]) {
    // An acceptance from before the refusal does not show that the provider still works.
    const failures = await Promise.all(batch.map((recheck) => recheck(true)));
    const accepted = batch.find((_, index) => failures[index] === undefined);
    if (accepted !== undefined) return await recheckBetween(refusal, user, accepted);
    if (failures.some(isThrottling)) return refusal;
  }
  // With nobody to compare her with, a test account or an only user must still be locked out.
  return colleagues.length === 0 ? refusal : EVERYBODY_REFUSED;
}

/** An outage may have just begun or ended, so the refusal must fall between two acceptances of the colleague. */
async function recheckBetween(
  refusal: OpenIdError,
  user: Recheck,
  colleague: Recheck,
): Promise<OpenIdError | undefined> {
  if ((await user()) === undefined) return undefined;
  const other = await colleague();
  return other === undefined || isThrottling(other) ? refusal : EVERYBODY_REFUSED;
}

/** Anybody can cause throttling, so it must not turn a refusal into an outage. */
const isThrottling = (failure: OpenIdError | undefined): boolean => failure?.reason === 'too_many_requests';
