import { equalBytes, toHex } from '#crypto';
import { ClientError } from '#node/api';
import {
  encodeKeyringContents,
  KEYRING_CONTENTS_BYTES_MAX,
  type GenerationSeed,
  type KeyringContents,
} from './contents.ts';
import type { VaultKeyring } from '../account/vault.ts';

/** What a keyring may hold with what somebody else sealed: half of what a box takes, or less. */
const FOREIGN_SEEDS_MAX = 6000;
/** Of one category: more than a life has ends of access, and few enough to be searched. */
export const FOREIGN_GENERATIONS_MAX = 300;
const FOREIGN_CATEGORIES_MAX = 64;
const FOREIGN_BYTES_MAX = KEYRING_CONTENTS_BYTES_MAX / 2;

/** Seeds are overwritten when a session ends. */
export const isWiped = (seed: Uint8Array): boolean => seed.every((byte) => byte === 0);

export const newestSeed = (seeds: readonly GenerationSeed[], category: string): GenerationSeed | undefined =>
  seeds.filter((seed) => seed.category === category).toSorted((a, b) => b.generation - a.generation)[0];

export const findSeed = (
  seeds: readonly GenerationSeed[],
  { category, generation }: Pick<GenerationSeed, 'category' | 'generation'>,
): GenerationSeed | undefined =>
  seeds.find((seed) => seed.category === category && seed.generation === generation);

/** Whether `seeds` has the newest of each category in `known`. */
export const hasNewestSeeds = (seeds: readonly GenerationSeed[], known: readonly GenerationSeed[]): boolean =>
  [...new Set(known.map(({ category }) => category))].every((category) => {
    const [newest, offered] = [newestSeed(known, category), newestSeed(seeds, category)];
    return newest !== undefined && offered !== undefined && equalBytes(newest.seed, offered.seed);
  });

/** Whether a keyring that includes what somebody else sealed leaves room for many new generations. */
export function hasRoomToGrow(merged: KeyringContents): boolean {
  const generations = Map.groupBy(merged.seeds, ({ category }) => category);
  return (
    [...generations.values()].every(({ length }) => length <= FOREIGN_GENERATIONS_MAX) &&
    generations.size <= FOREIGN_CATEGORIES_MAX &&
    merged.seeds.length <= FOREIGN_SEEDS_MAX &&
    encodeKeyringContents({ ...merged, kits: [] }).length <= FOREIGN_BYTES_MAX &&
    // Nobody could tell these from keys that were overwritten.
    !merged.seeds.some(({ seed }) => isWiped(seed))
  );
}

/**
 * What somebody else seals must leave room to grow. It may name no generation beyond its serial either, or a departing
 * doctor could plant keys that outrank the generation that follows him.
 * @throws ClientError `record-invalid`
 */
export function assertSeedCapacity(
  merged: VaultKeyring,
  offered: readonly GenerationSeed[],
  serial: number,
): void {
  if (offered.some(({ generation }) => generation > serial) || !hasRoomToGrow(merged))
    throw new ClientError('record-invalid', { what: 'keyring without room' });
}

/**
 * Adds what is new. A seed that is known is never replaced, and a second one under its name does not spoil the rest of the box:
 * otherwise one doctor who gave two people different seeds would cut them off from each other for good.
 */
export function mergeSeeds(mine: VaultKeyring, contents: KeyringContents): VaultKeyring {
  const seeds = [...mine.seeds, ...contents.seeds.filter((seed) => !findSeed(mine.seeds, seed))];
  const devices = [...mine.devices, ...contents.devices];
  return {
    ...mine,
    seeds,
    devices: [...new Map(devices.map((plan) => [toHex(plan.device), plan])).values()],
  };
}
