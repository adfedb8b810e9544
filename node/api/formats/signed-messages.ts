/** The exact bytes that are signed for a sign-in, a change of credentials and a directory root. */
import { concatBytes, DOMAIN, encode, hash } from '#crypto';

/**
 * The statement that a member signs about its passphrase-hardening key. A replaced key still unlocks existing
 * accounts, but is not used for new ones.
 */
export const hardeningKeyStatement = (
  chainId: Uint8Array,
  node: Uint8Array,
  publicKey: Uint8Array,
  { isReplaced }: { readonly isReplaced: boolean },
): Uint8Array => concatBytes(chainId, node, publicKey, Uint8Array.from(isReplaced ? [1] : []));
import type { CredentialChange } from '../schemas/accounts.ts';

/**
 * The bytes that a sign-in signs: chain, node, person and challenge. The node id stops a replay at another
 * node, and the domain tag stops the signature from being used for a transaction.
 */
export function sessionStatement(
  chainId: Uint8Array,
  nodeId: Uint8Array,
  person: Uint8Array,
  challenge: Uint8Array,
): Uint8Array {
  return concatBytes(chainId, nodeId, person, challenge);
}

/** The 32 bytes that a person signs to add or remove a credential (SCHEME 7). The challenge makes the signature single-use. */
export function credentialChangeDigest(
  { chainId, nodeId, person }: Readonly<Record<'chainId' | 'nodeId' | 'person', Uint8Array>>,
  challenge: Uint8Array,
  change: CredentialChange,
): Uint8Array {
  return hash(DOMAIN.credential, chainId, nodeId, person, challenge, encode(change));
}

/** The bytes that a validator signs to state the directory's root after this block. */
export const directoryRootBytes = (blockHash: Uint8Array, root: Uint8Array): Uint8Array =>
  concatBytes(blockHash, root);
