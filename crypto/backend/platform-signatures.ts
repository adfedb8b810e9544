import { hasStrictEncoding } from './ed25519-strict.ts';

/** The arguments of `Signatures.verify`: a 64-byte signature, a message and a 32-byte key. */
export interface SignatureCheck {
  readonly signature: Uint8Array;
  readonly message: Uint8Array;
  readonly publicKey: Uint8Array;
}

/**
 * Returns the signatures that Web Crypto's Ed25519 accepts. It is about twenty times faster than JavaScript,
 * for callers with thousands to verify. Encodings are checked as in both backends (SCHEME 1), and the
 * equation is the cofactorless one of RFC 8032, 5.1.7. Never throws: on a platform without Ed25519 it returns
 * none, and the caller falls back on a backend.
 */
export async function goodSignatures(checks: readonly SignatureCheck[]): Promise<SignatureCheck[]> {
  const keys = new Map<string, Promise<CryptoKey>>();
  const isGood = async ({ signature, message, publicKey }: SignatureCheck): Promise<boolean> => {
    if (!hasStrictEncoding(signature, publicKey)) return false;
    const name = publicKey.join();
    const key = keys.get(name) ?? importKey(publicKey);
    keys.set(name, key);
    return await crypto.subtle.verify('Ed25519', await key, own(signature), own(message));
  };
  try {
    const verdicts = await Promise.all(checks.map(isGood));
    return checks.filter((_, i) => verdicts[i]);
  } catch {
    return [];
  }
}

const importKey = async (publicKey: Uint8Array): Promise<CryptoKey> =>
  await crypto.subtle.importKey('raw', own(publicKey), 'Ed25519', false, ['verify']);

/** Copies the bytes, because Web Crypto does not accept views of memory that may be shared. */
const own = (bytes: Uint8Array): Uint8Array<ArrayBuffer> => Uint8Array.from(bytes);
