import { randomBytes } from 'node:crypto';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { concatBytes, decode, DOMAIN, encodeUserData, kdf, prf, toHex, utf8 } from '#crypto';
import { GatewayError } from '../gateway-error.ts';

const NONCE_BYTES = 24;
/** Maximum size of a decrypted value. One day of readings from one source at 1 Hz is about 1 MB. */
const PLAINTEXT_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Encrypts the gateway's data on disk with XChaCha20-Poly1305, using a key derived from the root key and a
 * random nonce for each value. The value's storage location (`place`) is the associated data, so a ciphertext
 * cannot be moved to another location.
 */
export class DiskCipher {
  readonly #key: Uint8Array;
  readonly #nameKey: Uint8Array;

  constructor(root: Uint8Array) {
    this.#key = kdf(DOMAIN.gatewayDisk, root, [utf8('boxes')], 32);
    this.#nameKey = kdf(DOMAIN.gatewayDisk, root, [utf8('names')], 32);
  }

  /** Canonical CBOR of `value`, sealed for `place`. */
  seal(place: string, value: unknown): Uint8Array {
    const nonce = new Uint8Array(randomBytes(NONCE_BYTES));
    return concatBytes(
      nonce,
      xchacha20poly1305(this.#key, nonce, utf8(place)).encrypt(encodeUserData(value)),
    );
  }

  /** @throws GatewayError `disk-damaged` */
  open(place: string, box: Uint8Array): unknown {
    try {
      return decode(this.#decrypt(place, box), PLAINTEXT_BYTES_MAX);
    } catch (cause) {
      throw new GatewayError('disk-damaged', { place: place.split(':')[0] ?? '' }, { cause });
    }
  }

  /** Like `open`, but undefined for a box that fails its authentication, which no retry can mend. */
  tryOpen(place: string, box: Uint8Array): unknown {
    let plaintext: Uint8Array;
    try {
      plaintext = this.#decrypt(place, box);
    } catch {
      return undefined;
    }
    return decode(plaintext, PLAINTEXT_BYTES_MAX);
  }

  #decrypt(place: string, box: Uint8Array): Uint8Array {
    const cipher = xchacha20poly1305(this.#key, box.subarray(0, NONCE_BYTES), utf8(place));
    return cipher.decrypt(box.subarray(NONCE_BYTES));
  }

  /** A stable pseudonym of 32 hex digits for a name that must not be stored on disk. */
  pseudonym(name: string): string {
    return toHex(this.digest(name).subarray(0, 16));
  }

  /** A keyed hash of 32 bytes. */
  digest(name: string): Uint8Array {
    return prf(DOMAIN.gatewayDisk, this.#nameKey, utf8(name));
  }
}
