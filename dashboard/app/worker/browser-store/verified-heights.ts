import { emptyVault, isNewerPosition, type MemberTrust, type Vault } from '#client/sdk';
import { storeRequest, type StoredHeightRow } from './database.ts';

/** A vault with the newest height and members of a network that this browser has verified; empty if it has stored none. */
export async function loadVault(chain: string): Promise<Vault> {
  try {
    const stored = await storeRequest<unknown>('heights', [{ kind: 'get', key: chain }]);
    const { height, term, trust } = (stored ?? {}) as Partial<StoredHeightRow>;
    return {
      ...emptyVault(),
      newestHeight: isHeight(height) ? height : 0,
      ...(isHeight(term) && { term }),
      trust: isTrust(trust) ? trust : null,
    };
  } catch {
    return emptyVault();
  }
}

/** Stores a vault's position and members, unless another window has stored a newer one. */
export async function saveVerifiedHeight(chain: string, vault: Vault): Promise<void> {
  const { newestHeight: height, term = 0, trust } = vault;
  const save = async (): Promise<void> => {
    if (!isNewerPosition(vault, await loadVault(chain))) return;
    await storeRequest('heights', [
      { kind: 'put', row: { chain, height, term, trust } satisfies StoredHeightRow },
    ]);
  };
  try {
    // Without the lock, another window could store a newer height between the read and the write.
    await (globalThis.navigator?.locks?.request(`height ${chain}`, save) ?? save());
  } catch {
    // A browser without storage still verifies everything within this visit.
  }
}

const isHeight = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value > 0;

const isTrust = (value: Partial<MemberTrust> | null | undefined): value is MemberTrust =>
  isHeight(value?.fromHeight) && value.hash instanceof Uint8Array && Number.isSafeInteger(value.timeMs);
