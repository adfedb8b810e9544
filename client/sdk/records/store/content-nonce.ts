import { concatBytes, DOMAIN, prf, sha256, type Compartment } from '#crypto';

/**
 * The 32-byte nonce of the record with these bytes in this compartment: PRF(ix, SHA-256(bytes)).
 *
 * Everybody with the patient's seeds derives the same nonce, and from it the record id for each writer. A
 * repeated import from any device therefore finds what is already anchored. To anybody else the nonce looks
 * random. A holder of `ix`, even from an ended grant, can test whether a record with exactly these bytes
 * exists, as with a search tag (SCHEME 6).
 *
 * An erased record keeps its id permanently, so storing the same bytes again needs a further nonce: PRF(ix,
 * SHA-256(bytes), u8 attempt).
 *
 * @param attempt the number of records with these bytes that were erased before, at most 255
 */
export function contentNonceOf(
  { ix }: Pick<Compartment, 'ix'>,
  resource: Uint8Array,
  attempt = 0,
): Uint8Array {
  const digest = sha256(resource);
  return prf(DOMAIN.contentId, ix, attempt === 0 ? digest : concatBytes(digest, Uint8Array.of(attempt)));
}
