/**
 * A known device remembers how other institutions evaluated a passphrase, so that the passphrase also works while none of
 * them answers (SCHEME 7). The entry must stay unauthenticated: with a checksum, a thief could test guesses without the node.
 */
import { concatBytes, DOMAIN, hash, toHex, utf8, type AccountPlace, type AccountSecrets } from '#crypto';
import { maskHardening, type Hardening } from '#crypto/hardening';
import type { OfflineStore } from '../../network/offline/offline-store.ts';

const KEY_BYTES = 32;

/** The size of an entry. Every other entry of an offline store is sealed, and so larger. @internal */
export const KNOWN_DEVICE_BYTES = 2 * KEY_BYTES;

interface DeviceAccount extends AccountPlace {
  readonly offlineStore?: OfflineStore | undefined;
  readonly name: string;
}

/** The form in which account names are compared, as in `secretsFromPassphrase`. */
export const foldAccountName = (name: string): string => name.normalize('NFKC').trim().toLowerCase();

function entryName({ chainId, nodeId, name }: DeviceAccount): string {
  const account = utf8(foldAccountName(name));
  return toHex(hash(DOMAIN.accountHardening, utf8('device'), chainId, nodeId, account));
}

/** Saves the hardening on this device. A storage error is ignored, so that it does not fail the sign-in. */
export async function rememberHardening(
  account: DeviceAccount,
  secrets: AccountSecrets,
  hardening: Hardening,
): Promise<void> {
  const { publicKey, tag } = maskHardening(secrets, hardening);
  await account.offlineStore?.put(entryName(account), concatBytes(publicKey, tag)).catch(() => undefined);
}

/**
 * Returns undefined if this device does not know the account. A wrong passphrase yields a hardening that
 * unlocks nothing.
 */
export async function recallHardening(
  account: DeviceAccount,
  secrets: AccountSecrets,
): Promise<Hardening | undefined> {
  const name = entryName(account);
  const entry = (await account.offlineStore?.list(name).catch(() => undefined))?.get(name);
  if (entry?.length !== KNOWN_DEVICE_BYTES) return undefined;
  return maskHardening(secrets, { publicKey: entry.subarray(0, KEY_BYTES), tag: entry.subarray(KEY_BYTES) });
}
