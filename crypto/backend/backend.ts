/**
 * The interface between the scheme and the libraries that do the arithmetic. Both implementations give the
 * same bytes and accept the same inputs (tests/property/crypto/backends.slow.test.ts).
 */

/** One term of a sum: `coefficient * point`; the coefficient may be any integer and is taken mod l. */
export interface GroupTerm {
  readonly coefficient: bigint;
  readonly point: Uint8Array;
}

/**
 * ristretto255 (RFC 9496). Elements are 32 bytes and canonical, and the identity is rejected as an input.
 * Scalars are 32 bytes, little-endian, canonical and non-zero.
 */
export interface Group {
  /** Encoding of the generator G. */
  readonly generator: Uint8Array;
  /** True for a canonical encoding of an element other than the identity. Never throws. */
  isElement(bytes: Uint8Array): boolean;
  /** `scalar * point`, for secret scalars. Throws CryptoError('point-invalid' | 'scalar-invalid'). */
  multiply(scalar: Uint8Array, point: Uint8Array): Uint8Array;
  /** `scalar * G`, for secret scalars. Throws CryptoError('scalar-invalid'). */
  multiplyBase(scalar: Uint8Array): Uint8Array;
  /**
   * The sum of all terms. Its running time depends on the coefficients, so use it only with public values.
   * The result may be the identity (32 zero bytes), which `isElement` rejects. Throws
   * CryptoError('point-invalid') for a bad point.
   */
  sum(terms: readonly GroupTerm[]): Uint8Array;
}

export interface SignatureKeyPair {
  /** 32 bytes, RFC 8032. */
  readonly publicKey: Uint8Array;
  /** 32 bytes: the seed of RFC 8032. */
  readonly secretKey: Uint8Array;
}

/** Ed25519 (RFC 8032), with the same strict verification in both backends: see `crypto/backend/ed25519-strict.ts`. */
export interface Signatures {
  keyPair(seed: Uint8Array): SignatureKeyPair;
  /** 64 bytes, deterministic. */
  sign(message: Uint8Array, secretKey: Uint8Array): Uint8Array;
  /** Never throws: a value of a wrong length is simply not a valid signature. */
  verify(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean;
}

/** AES-256-GCM over the chunks of one body. crypto/record/chunk-cipher.ts defines the nonces. */
export interface ChunkCipher {
  /** Writes into `target` if given, which must be 16 bytes longer than the chunk. */
  seal(
    chunk: Uint8Array,
    index: number,
    isLast: boolean,
    target?: Uint8Array,
  ): Uint8Array | Promise<Uint8Array>;
  /** Throws or rejects unless the chunk was sealed at this position. */
  open(sealed: Uint8Array, index: number, isLast: boolean): Uint8Array | Promise<Uint8Array>;
}

/** The cipher and hash for record bodies, which can have many megabytes. */
export interface Bodies {
  chunkCipher(dek: Uint8Array): ChunkCipher | Promise<ChunkCipher>;
  sha256(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

/**
 * X-Wing (SCHEME 2): a secret key of 32 bytes, a public key of 1216, a capsule of 1120 and a shared secret of 32.
 * Every method throws for a wrong length, and the last two also for an X25519 point of low order.
 */
export interface XWing {
  keygen(seed: Uint8Array): { publicKey: Uint8Array; secretKey: Uint8Array };
  /** Takes 64 bytes of randomness. */
  encapsulate(publicKey: Uint8Array, coins: Uint8Array): { cipherText: Uint8Array; sharedSecret: Uint8Array };
  decapsulate(cipherText: Uint8Array, secretKey: Uint8Array): Uint8Array;
}

/** Argon2id (RFC 9106) with noble's parameters: memory in KiB, passes, lanes, output bytes, secret, associated data. */
export type Argon2id = (
  password: Uint8Array,
  salt: Uint8Array,
  parameters: {
    m: number;
    t: number;
    p: number;
    dkLen: number;
    key?: Uint8Array;
    personalization?: Uint8Array;
  },
) => Promise<Uint8Array>;

export interface Backend {
  readonly name: string;
  readonly group: Group;
  readonly signatures: Signatures;
  /** Default: Web Crypto, which is available everywhere. */
  readonly bodies?: Bodies;
  /** The platform's SHA-256. The first client with this backend installs it for the whole SDK. */
  readonly sha256?: (bytes: Uint8Array) => Uint8Array;
  /** @internal An X-Wing with the platform's X25519, installed like `sha256`. */
  readonly xWing?: XWing;
  /** @internal The platform's Argon2id, installed like `sha256`. */
  readonly argon2id?: Argon2id | undefined;
  /** Bytes from the system's random number generator. */
  random(length: number): Uint8Array;
}
