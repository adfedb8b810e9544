import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { systemRandom } from '../backend/random.ts';
import { concatBytes, equalBytes, utf8, wipe } from '../bytes.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { decode, encode } from '../encoding.ts';
import { hash, kdf } from '../hash.ts';
import { ROOT_BYTES } from '../bounds.ts';
import { expectBytes, expectBytesUpTo, expectInteger, expectMap } from '../shape.ts';
import { loadKdf, passphraseBytes } from './keystore.ts';

/** The size limit for an account box. It holds only a root and a person's id, or a label. */
export const ACCOUNT_BOX_BYTES_MAX = 1024;
const PLAINTEXT_BYTES_MAX = 512;
const PRF_BYTES = 32;
const NAME_BYTES_MAX = 256;

/**
 * The secrets derived from one credential: the id under which the node stores the wrapped root, and the key
 * that opens it. Neither reveals the other, and the id cannot be computed without the credential.
 */
export interface AccountSecrets {
  /** 32 bytes. */
  readonly lookup: Uint8Array;
  /** 32 bytes. */
  readonly key: Uint8Array;
}

/** A root and its account's id, which cannot be derived from the root after a key change. */
export interface AccountRoot {
  /** 32 bytes. */
  readonly root: Uint8Array;
  /** Person id, 32 bytes. */
  readonly person: Uint8Array;
}

/**
 * The network and node of an account, 32 bytes each. The same passphrase gives different secrets at another
 * node.
 */
export interface AccountPlace {
  readonly chainId: Uint8Array;
  readonly nodeId: Uint8Array;
}

function secretsOf(secret: Uint8Array, way: string): AccountSecrets {
  const output = kdf(DOMAIN.account, secret, [utf8(way)], 64);
  return { lookup: output.slice(0, 32), key: output.slice(32) };
}

/**
 * Derives the secrets from an account name and passphrase (SCHEME 7). The passphrase, of 1 to 1024 bytes, is
 * stretched once with Argon2id, as for a keystore, and salted with the chain, node and name. The name is
 * required, because it separates people who have the same passphrase. It has 1 to 256 bytes after NFKC,
 * lower-casing and trimming.
 *
 * @throws CryptoError `input-invalid` for other lengths
 */
export async function secretsFromPassphrase(
  init: AccountPlace & { readonly name: string; readonly passphrase: string },
): Promise<AccountSecrets> {
  const name = utf8(init.name.normalize('NFKC').trim().toLowerCase());
  if (name.length < 1 || name.length > NAME_BYTES_MAX) throw new CryptoError('input-invalid', 'account name');
  const password = passphraseBytes(init.passphrase);
  const salt = hash(DOMAIN.account, utf8('salt'), init.chainId, init.nodeId, name);
  const stretch = await loadKdf('argon2id');
  const stretched = await stretch(password, salt);
  const secrets = secretsOf(stretched, 'passphrase');
  wipe(password, stretched);
  return secrets;
}

/**
 * The 32-byte salt for a passkey's PRF (WebAuthn level 3, `prf` extension). It is the same for everybody at a
 * node (SCHEME 7). Never throws.
 */
export function passkeySalt({ chainId, nodeId }: AccountPlace): Uint8Array {
  return hash(DOMAIN.account, utf8('passkey-salt'), chainId, nodeId);
}

/**
 * Derives the secrets from the 32-byte output of a passkey's PRF for `passkeySalt` (SCHEME 7).
 * @throws CryptoError `key-invalid`
 */
export function secretsFromPasskey(output: Uint8Array): AccountSecrets {
  if (output.length !== PRF_BYTES) throw new CryptoError('key-invalid', 'a PRF output has 32 bytes');
  return secretsOf(output, 'passkey');
}

/**
 * Derives the secrets from the 32-byte root in a recovery code. The box that they open only supplies the
 * account's id (SCHEME 7).
 * @throws CryptoError `key-invalid`
 */
export function secretsFromRoot(root: Uint8Array): AccountSecrets {
  if (root.length !== ROOT_BYTES) throw new CryptoError('key-invalid', 'a root has 32 bytes');
  return secretsOf(root, 'recovery-code');
}

/**
 * The secrets of the box that holds a person's former roots, derived from the current 32-byte root (SCHEME
 * 7). Never throws.
 */
export const secretsOfFormerRoots = (root: Uint8Array): AccountSecrets => secretsOf(root, 'former-roots');

/** The secrets of a page's cached view, derived from its name and a 32-byte root (SCHEME 7). Never throws. */
export const secretsOfView = (root: Uint8Array, name: string): AccountSecrets =>
  secretsOf(root, `view/${name}`);

/**
 * Seals at most 512 bytes, or `bytesMax`, with XChaCha20-Poly1305, a random nonce and a key commitment
 * (SCHEME 7). The lookup id is authenticated too, so that a node cannot serve a box under another id.
 *
 * @throws CryptoError `too-large`
 */
export function sealAccountBox(
  secrets: AccountSecrets,
  plaintext: Uint8Array,
  bytesMax: number = PLAINTEXT_BYTES_MAX,
): Uint8Array {
  if (plaintext.length > bytesMax) throw new CryptoError('too-large', 'account box');
  const nonce = systemRandom(24);
  const { key, commitment } = boxKeys(secrets, nonce);
  const box = xchacha20poly1305(key, nonce, secrets.lookup).encrypt(plaintext);
  return encode({ version: 1, nonce, commitment, box });
}

/**
 * Opens a box made by `sealAccountBox`: at most 512 bytes, or `bytesMax` (SCHEME 7).
 * @throws CryptoError `open-failed` if the key or id is wrong, or the box is damaged
 */
export function openAccountBox(
  secrets: AccountSecrets,
  box: Uint8Array,
  bytesMax: number = PLAINTEXT_BYTES_MAX,
): Uint8Array {
  try {
    const keys = ['version', 'nonce', 'commitment', 'box'] as const;
    const map = expectMap(decode(box, bytesMax + PLAINTEXT_BYTES_MAX), keys, 'account box');
    expectInteger(map.version, 1, 1, 'version');
    const nonce = expectBytes(map.nonce, 24, 'nonce');
    const { key, commitment } = boxKeys(secrets, nonce);
    if (!equalBytes(commitment, expectBytes(map.commitment, 32, 'commitment')))
      throw new CryptoError('open-failed');
    const sealed = expectBytesUpTo(map.box, bytesMax + 16, 'box');
    return xchacha20poly1305(key, nonce, secrets.lookup).decrypt(sealed);
  } catch {
    throw new CryptoError('open-failed');
  }
}

function boxKeys(secrets: AccountSecrets, nonce: Uint8Array): { key: Uint8Array; commitment: Uint8Array } {
  const output = kdf(DOMAIN.account, secrets.key, [utf8('box'), secrets.lookup, nonce], 64);
  return { key: output.subarray(0, 32), commitment: output.subarray(32) };
}

/**
 * Wraps an account's root and person id, 32 bytes each (SCHEME 7).
 * @throws CryptoError `encoding` for other lengths
 */
export function wrapAccount(secrets: AccountSecrets, { root, person }: AccountRoot): Uint8Array {
  const plaintext = concatBytes(
    expectBytes(root, ROOT_BYTES, 'root'),
    expectBytes(person, ROOT_BYTES, 'person'),
  );
  const box = sealAccountBox(secrets, plaintext);
  wipe(plaintext);
  return box;
}

/** Unwraps an account's root and person id, 32 bytes each (SCHEME 7). @throws CryptoError `open-failed` */
export function unwrapAccount(secrets: AccountSecrets, box: Uint8Array): AccountRoot {
  const plaintext = openAccountBox(secrets, box);
  if (plaintext.length !== 2 * ROOT_BYTES) throw new CryptoError('open-failed');
  const opened = { root: plaintext.slice(0, ROOT_BYTES), person: plaintext.slice(ROOT_BYTES) };
  wipe(plaintext);
  return opened;
}
