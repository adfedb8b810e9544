/**
 * Remembers what a device was once allowed to write, because readers search a long lane only for that. A former plan is
 * stored under an id that no device has, so every release keeps it and none gives kits for it.
 */
import { equalBytes } from '#crypto';
import { monthAt } from '#client/clinical';
import { KEYRING_DEVICES_MAX, type DevicePlan } from '../../network/vault/keyring-contents.ts';

/** A keyring with this many plans gets no further former one, which leaves room for new devices. */
const PLANS_MAX = KEYRING_DEVICES_MAX / 4;

/** A device's id is a hash of its key, so its complement is nobody's id. */
const formerIdOf = (device: Uint8Array): Uint8Array => device.map((byte) => byte ^ 0xff);

/** A device's present and former plans as one. Undefined if the keyring has neither. */
export function lifetimePlanOf(plans: readonly DevicePlan[], device: Uint8Array): DevicePlan | undefined {
  const ids = [device, formerIdOf(device)];
  const own = plans.filter((plan) => ids.some((id) => equalBytes(id, plan.device)));
  if (own.length === 0) return undefined;
  return {
    device,
    categories: [...new Set(own.flatMap(({ categories }) => categories))],
    months: [...new Set(own.flatMap(({ months }) => months))],
  };
}

/**
 * The former plan to store before `next` replaces a device's plan. Undefined unless the device loses a category, or a
 * month from before the network began: readers search the later months anyway.
 */
export function formerPlanBefore(
  plans: readonly DevicePlan[],
  next: DevicePlan,
  genesisMs: number,
): DevicePlan | undefined {
  const plan = lifetimePlanOf(plans, next.device);
  const isNarrowed =
    plan?.categories.some((name) => !next.categories.includes(name)) ||
    plan?.months.some((month) => month < monthAt(genesisMs) && !next.months.includes(month));
  return plan && isNarrowed && plans.length < PLANS_MAX
    ? { ...plan, device: formerIdOf(next.device) }
    : undefined;
}
