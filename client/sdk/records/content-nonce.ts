import { concatBytes, DOMAIN, prf, sha256, type Compartment } from '#crypto';

/**
 * The nonce of the record of these bytes in this compartment: PRF(ix, SHA-256(bytes)), 32 bytes.
 *
 * Who imports a file a second time, from whichever device, finds what is anchored already, since everybody who holds
 * the patient's seeds computes the same nonce, and of it the id of each writer. To all others it is as good as drawn at
 * random; who holds `ix`, now or from an ended grant, can tell whether a record with exactly these bytes is there, as
 * with a search tag (SCHEME 6).
 *
 * What was erased keeps its id for good. To store the same bytes anew there are further nonces: PRF(ix, SHA-256(bytes),
 * u8 attempt).
 * @param attempt how many records of these bytes were erased before, at most 255
 */
export function contentNonceOf(
  { ix }: Pick<Compartment, 'ix'>,
  resource: Uint8Array,
  attempt = 0,
): Uint8Array {
  const digest = sha256(resource);
  return prf(DOMAIN.contentId, ix, attempt === 0 ? digest : concatBytes(digest, Uint8Array.of(attempt)));
}
