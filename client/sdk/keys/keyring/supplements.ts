/**
 * Supplements hold the data that cannot be derived from a generation's secret: seeds from before the first
 * generation, labels and device plans. A label is stored as its first seed, of which only the name and the
 * generation are used.
 */
import {
  CryptoError,
  equalBytes,
  openSupplement,
  scopeOfCategory,
  sealSupplement,
  toHex,
  type Backend,
  type OpenGeneration,
  type Scope,
} from '#crypto';
import {
  decodeKeyringContents,
  encodeKeyringContents,
  KEYRING_DEVICES_MAX,
  type DevicePlan,
  type GenerationSeed,
  type KeyringContents,
} from '../../network/vault/keyring-contents.ts';
import { hasRoomToGrow } from './seeds.ts';

export type Supplement = Pick<KeyringContents, 'seeds' | 'devices'>;
export type AuthoredSupplement = Supplement & { readonly author: Uint8Array };

const seedsOfScope = (seeds: readonly GenerationSeed[], scope: Scope): GenerationSeed[] =>
  seeds.filter(({ category }) => scopeOfCategory(category) === scope);

export function encryptSupplement(
  backend: Backend,
  generation: OpenGeneration,
  { seeds, devices }: Supplement,
): Uint8Array {
  const { patient } = generation;
  return sealSupplement(backend, generation, {
    summary: encodeKeyringContents({ patient, seeds: seedsOfScope(seeds, 'summary'), kits: [], devices: [] }),
    full: encodeKeyringContents({ patient, seeds: seedsOfScope(seeds, 'full'), kits: [], devices }),
  });
}

/** Undefined for a block that does not open or is malformed. */
export function decryptSupplement(generation: OpenGeneration, block: Uint8Array): Supplement | undefined {
  const open = (scope: Scope): Supplement =>
    decodeKeyringContents(openSupplement(generation, block, scope) ?? new Uint8Array());
  try {
    const [summary, full] = [
      open('summary'),
      generation.scope === 'summary' ? { seeds: [], devices: [] } : open('full'),
    ];
    return {
      seeds: [...seedsOfScope(summary.seeds, 'summary'), ...seedsOfScope(full.seeds, 'full')],
      devices: full.devices,
    };
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}

/** One seed for each name. The first wins. */
export function distinctSeeds(seeds: readonly GenerationSeed[]): GenerationSeed[] {
  const byName = Map.groupBy(seeds, ({ category, generation }) => `${category}/${generation}`);
  return [...byName.values()].flatMap((same) => same.slice(0, 1));
}

/** One plan for each device. The last wins, and a plan without categories removes the device. */
export const distinctPlans = (plans: readonly DevicePlan[]): DevicePlan[] =>
  [...new Map(plans.map((plan) => [toHex(plan.device), plan])).values()].filter(
    ({ categories }) => categories.length > 0,
  );

/**
 * Merges supplements, given oldest first. For a seed the patient's supplement has priority, and then the
 * latest, so that an honest reader can correct an invalid one. The patient's plans replace all earlier ones.
 * Another author's supplement is skipped if it would leave no room for the patient's own.
 */
export function mergeSupplements(
  patient: Uint8Array,
  supplements: readonly AuthoredSupplement[],
  earlierPlans: DevicePlan[],
): Supplement {
  const isHers = ({ author }: AuthoredSupplement): boolean => equalBytes(author, patient);
  const patientSeeds = supplements
    .filter(isHers)
    .toReversed()
    .flatMap(({ seeds }) => seeds);
  let merged: Supplement = { seeds: [], devices: earlierPlans };
  for (const supplement of supplements) {
    const next = {
      seeds: distinctSeeds([...patientSeeds, ...supplement.seeds, ...merged.seeds]),
      devices: distinctPlans([...(isHers(supplement) ? [] : merged.devices), ...supplement.devices]),
    };
    const hasRoom =
      next.devices.length <= KEYRING_DEVICES_MAX / 2 && hasRoomToGrow({ patient, kits: [], ...next });
    if (isHers(supplement) || hasRoom) merged = next;
  }
  return merged;
}
