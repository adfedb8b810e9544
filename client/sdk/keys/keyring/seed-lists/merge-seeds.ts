/** Merges a list of seeds that somebody sealed into the seeds that this client has. */
import { equalBytes, toHex } from '#crypto';
import { ClientError } from '#node/api';
import type { VaultKeyring } from '../../../network/vault/vault.ts';
import type { GenerationSeed, KeyringContents } from '../../../network/vault/keyring-contents.ts';
import { findSeed, hasRoomToGrow, newestSeed } from '../seeds.ts';

/** Whether `seeds` has the newest of each category in `known`. */
export const hasNewestSeeds = (seeds: readonly GenerationSeed[], known: readonly GenerationSeed[]): boolean =>
  [...new Set(known.map(({ category }) => category))].every((category) => {
    const [newest, offered] = [newestSeed(known, category), newestSeed(seeds, category)];
    return newest !== undefined && offered !== undefined && equalBytes(newest.seed, offered.seed);
  });

/**
 * Checks that seeds sealed by somebody else leave room for growth, and name no generation beyond their
 * serial. Otherwise a departing doctor could plant keys that outrank the next generation.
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
 * Adds the new seeds. A known seed is never replaced, and a conflicting seed does not invalidate the rest of
 * the box. Otherwise a doctor who gave two people different seeds would permanently cut them off from each
 * other.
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
