import type { Backend } from '../backend/backend.ts';
import { uint32, uint64 } from '../bytes.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { delegateScalar, type DelegateRekeyInit, type Rekey } from '../grant/delegation.ts';
import { divideScalar, lagrangeAtZero, sharePublic } from '../grant/polynomial.ts';
import { frame, type Hash } from '../hash.ts';
import { prove, verifyProof } from '../schnorr.ts';

/** One proxy's conversion: E_i = f(i)*E, with a proof of correctness. */
export interface Conversion {
  /** The proxy's share index. */
  readonly index: number;
  /** E_i, 32 bytes. */
  readonly point: Uint8Array;
  /** DLEQ proof, 64 bytes. */
  readonly proof: Uint8Array;
}

/** The access request that a conversion answers. The proof is not valid for any other request. */
export interface ConversionContext {
  readonly chainId: Hash;
  readonly grantId: Hash;
  readonly rekey: number;
  readonly recordId: Uint8Array;
  readonly slot: number;
  /** Id of the delegate. */
  readonly delegate: Uint8Array;
  readonly accessId: Hash;
  readonly height: number;
}

/** The context to which a proxy's proof is bound, besides its points: the whole access request. */
export function proofContext(context: ConversionContext, index: number) {
  const { chainId, grantId, rekey, recordId, slot, delegate, accessId, height } = context;
  const statement = frame(
    chainId,
    grantId,
    uint32(rekey),
    recordId,
    uint32(slot),
    delegate,
    accessId,
    uint64(height),
    uint32(index),
  );
  return { tag: DOMAIN.conversion, statement };
}

export interface ConvertInit {
  /** f(i), 32 bytes. */
  readonly share: Uint8Array;
  /** The capsule of a verified header, 32 bytes. */
  readonly E: Uint8Array;
  readonly index: number;
  readonly context: ConversionContext;
}

/**
 * The proxy's transformation (SCHEME 5): E_i = f(i)*E, with a proof that it has the same discrete logarithm
 * as f(i)*G (Chaum-Pedersen, hedged nonce). The share, E and E_i have 32 bytes, and the proof has 64. The
 * proxy learns neither sigma nor anything about the record. Throws CryptoError('point-invalid' |
 * 'scalar-invalid').
 */
export function convert(backend: Backend, init: ConvertInit): Conversion {
  return converter(backend, init)(init);
}

/**
 * `convert` for many records under one share of 32 bytes (SCHEME 5): f(i)*G is computed once. Throws
 * CryptoError('scalar-invalid'); the result throws as `convert` does.
 */
export function converter(
  backend: Backend,
  { share, index }: Pick<ConvertInit, 'share' | 'index'>,
): (init: Pick<ConvertInit, 'E' | 'context'>) => Conversion {
  const image = backend.group.multiplyBase(share);
  return ({ E, context }) => {
    const point = backend.group.multiply(share, E);
    const proof = prove(backend, proofContext(context, index), [
      { witness: share, pairs: [{ image }, { base: E, image: point }] },
    ]);
    return { index, point, proof };
  };
}

export interface VerifyConversionInit {
  /** The commitments of the polynomial: those of a rekey, or of a sharing. */
  readonly rekey: Pick<Rekey, 'commitments'>;
  readonly E: Uint8Array;
  readonly conversion: Conversion;
  readonly context: ConversionContext;
}

/**
 * Whether the proxy with this index converted correctly for this request, according to the grant's
 * commitments (SCHEME 5). The point has 32 bytes and the proof has 64. Never throws.
 */
export function verifyConversion(backend: Backend, init: VerifyConversionInit): boolean {
  return conversionVerifier(backend, init.rekey)(init);
}

/**
 * `verifyConversion` for many records under one rekey (SCHEME 5): each proxy's public share of 32 bytes is computed once.
 * Never throws.
 */
export function conversionVerifier(
  backend: Backend,
  { commitments }: Pick<Rekey, 'commitments'>,
): (init: Omit<VerifyConversionInit, 'rekey'>) => boolean {
  const images = new Map<number, Uint8Array>();
  return ({ E, conversion: { index, point, proof }, context }) => {
    try {
      const image = images.get(index) ?? sharePublic(backend, commitments, index);
      images.set(index, image);
      // The sums in the proof's verification reject a capsule or point that is not a group element.
      const claim = { pairs: [{ image }, { base: E, image: point }] };
      return verifyProof(backend, proofContext(context, index), [claim], proof);
    } catch {
      return false;
    }
  };
}

export interface CombineInit extends DelegateRekeyInit {
  /** Exactly t conversions, from different proxies. */
  readonly conversions: readonly Conversion[];
}

/**
 * Y = (d_j / D) * sum of num_i * E_i, 32 bytes: the element that the owner computes as a*E (SCHEME 5). It
 * needs small integer numerators and one full multiplication. It does not verify the proofs, so that a reader
 * can try to open first and look for a faulty proxy only if that fails. Throws
 * CryptoError('conversion-invalid') for a wrong count, a repeated index or a bad point, and
 * CryptoError('point-invalid') for a bad X.
 */
export function combine(backend: Backend, init: CombineInit): Uint8Array {
  return combiner(backend, init)(init.conversions);
}

/**
 * `combine` for many records under one rekey (SCHEME 5): d_j, 32 bytes, is computed once. Throws
 * CryptoError('point-invalid') for a bad X; the result throws CryptoError('conversion-invalid').
 */
export function combiner(
  backend: Backend,
  init: DelegateRekeyInit,
): (conversions: readonly Conversion[]) => Uint8Array {
  const d = delegateScalar(backend, init);
  return (conversions) => combineMasked(backend, conversions, init.rekey.commitments.length, d);
}

/**
 * `combine` for the polynomial of a sharing (SCHEME 7), with its 32-byte mask in place of d. It computes
 * m*f(0)*E from exactly `threshold` conversions. Throws CryptoError('conversion-invalid').
 */
export function combineMasked(
  backend: Backend,
  conversions: readonly Conversion[],
  threshold: number,
  mask: Uint8Array,
): Uint8Array {
  requireThreshold(conversions, threshold);
  return interpolate(backend, mask, conversions);
}

function requireThreshold(conversions: readonly Conversion[], threshold: number): void {
  if (threshold < 1 || conversions.length !== threshold) {
    throw new CryptoError('conversion-invalid', 'exactly t conversions');
  }
}

function interpolate(backend: Backend, d: Uint8Array, conversions: readonly Conversion[]): Uint8Array {
  try {
    const { numerators, denominator } = lagrangeAtZero(conversions.map(({ index }) => index));
    const total = backend.group.sum(
      conversions.map(({ point }, i) => ({ coefficient: numerators[i] ?? 0n, point })),
    );
    return backend.group.multiply(divideScalar(d, denominator), total);
  } catch (error) {
    throw new CryptoError('conversion-invalid', 'conversions do not combine', { cause: error });
  }
}
