/** Merges a list of seeds that somebody sealed into the seeds that this client has. */
import { equalBytes, toHex } from '#crypto';
import { ClientError } from '#node/api';
import type { VaultKeyring } from '../../account/vault.ts';
import type { GenerationSeed, KeyringContents } from '../contents.ts';
import { findSeed, hasRoomToGrow, newestSeed } from '../seeds.ts';

/** Whether `seeds` has the newest of each category in `known`. */
export const hasNewestSeeds = (seeds: readonly GenerationSeed[], known: readonly GenerationSeed[]): boolean =>
  [...new Set(known.map(({ category }) => category))].every((category) => {
    const [newest, offered] = [newestSeed(known, category), newestSeed(seeds, category)];
    return newest !== undefined && offered !== undefined && equalBytes(newest.seed, offered.seed);
  });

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
export function mergeSeeds(own: VaultKeyring, contents: KeyringContents): VaultKeyring {
  const seeds = [...own.seeds, ...contents.seeds.filter((seed) => !findSeed(own.seeds, seed))];
  const devices = [...own.devices, ...contents.devices];
  return {
    ...own,
    seeds,
    devices: [...new Map(devices.map((plan) => [toHex(plan.device), plan])).values()],
  };
}
