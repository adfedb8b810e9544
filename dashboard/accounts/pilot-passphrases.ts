/**
 * A passphrase from a pilot can be checked only by the one or two other members of its time. The node lacks
 * the secret to add more, so that waits for the owner's next sign-in.
 */
import type { NodeStatus } from '#node/api';
import { HARDENERS_ASKED, type NodeServices } from '#node/services';
import { isStaff } from '../security/authorize.ts';
import { configuredStage, type SecondFactorDeps } from './second-factor.ts';
import type { WrapStore } from './wrap-store.ts';

/** The staff among a list of owners. Roles never change, and the status asks every second. */
const staffAmong = new WeakMap<readonly Uint8Array[], Uint8Array[]>();

/**
 * The number of passphrases that still depend on one member. Where a second factor is required, unlinked staff never
 * sign in with theirs, so those would be counted for good.
 */
export function countPendingPassphrases(
  { services, staff }: Pick<SecondFactorDeps, 'staff'> & { services: Pick<NodeServices, 'account'> },
  wraps: WrapStore,
): number {
  if (configuredStage({ staff }) !== 'required') return wraps.countHardenedByAtMost(1);
  const owners = wraps.listOwnersHardenedOnce();
  const ofStaff =
    staffAmong.get(owners) ??
    owners.filter((id) => {
      const account = services.account(id);
      return account !== undefined && isStaff(account);
    });
  staffAmong.set(owners, ofStaff);
  return owners.length - ofStaff.filter((id) => typeof services.account(id)?.login !== 'string').length;
}

/** Whether some passphrase at this node may open with none of the answers, if only this many members give one. */
export function mayLackHardener(
  { pilot, validators }: NodeStatus,
  wraps: WrapStore,
  answering: number,
): boolean {
  const silent = Math.min(HARDENERS_ASKED, validators.length - 1) - answering;
  return pilot !== undefined && wraps.countHardenedByAtMost(silent) > 0;
}

/** Whether setting this passphrase again now would let more members check it. */
export function canGainHardeners(
  { pilot, validators }: NodeStatus,
  wraps: WrapStore,
  lookup: Uint8Array,
): boolean {
  if (pilot === undefined) return false;
  const able = validators.filter(
    ({ self, connected, silence }) => !self && connected && silence !== 'unresponsive',
  );
  const hardeners = wraps.countHardeners(lookup);
  return hardeners > 0 && hardeners < Math.min(HARDENERS_ASKED, able.length);
}
