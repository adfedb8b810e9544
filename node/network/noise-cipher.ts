import { Buffer } from 'node:buffer';
import { defaultCrypto } from '@chainsafe/libp2p-noise/crypto';
import sodium from 'sodium-native';

type Bytes = Uint8Array;

/** The RFC 8439 functions that the binding's types omit. Each returns the number of bytes written. */
interface ChaCha20Poly1305 {
  crypto_aead_chacha20poly1305_ietf_encrypt(
    sealed: Bytes,
    plain: Bytes,
    additional: Bytes | null,
    unused: null,
    nonce: Bytes,
    key: Bytes,
  ): number;
  /** Throws unless the data was sealed with this key, nonce and associated data. */
  crypto_aead_chacha20poly1305_ietf_decrypt(
    plain: Bytes,
    unused: null,
    sealed: Bytes,
    additional: Bytes | null,
    nonce: Bytes,
    key: Bytes,
  ): number;
}

const cipher = sodium as unknown as ChaCha20Poly1305;
const TAG_BYTES = 16;

/**
 * Flattens a list of byte arrays. A plain array is returned without a new view, since this runs for every
 * frame.
 */
const toContiguous = (data: Bytes | { subarray(): Bytes }): Bytes =>
  data instanceof Uint8Array ? data : data.subarray();
const orNull = (bytes: Bytes): Bytes | null => (bytes.length === 0 ? null : bytes);

/** Noise's cryptography with libsodium's cipher, which is two to five times as fast for a frame. */
export const noiseCrypto: typeof defaultCrypto = {
  ...defaultCrypto,
  chaCha20Poly1305Encrypt(plaintext, nonce, additional, key) {
    const plain = toContiguous(plaintext);
    const sealed = Buffer.allocUnsafe(plain.length + TAG_BYTES);
    cipher.crypto_aead_chacha20poly1305_ietf_encrypt(sealed, plain, orNull(additional), null, nonce, key);
    return sealed;
  },
  chaCha20Poly1305Decrypt(ciphertext, nonce, additional, key) {
    const sealed = toContiguous(ciphertext);
    const plain = new Uint8Array(Math.max(0, sealed.length - TAG_BYTES));
    cipher.crypto_aead_chacha20poly1305_ietf_decrypt(plain, null, sealed, orNull(additional), nonce, key);
    return plain;
  },
};
