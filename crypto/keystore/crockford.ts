/** Encodes codes that people write down or type. Their length in bytes must be a multiple of five. */

/** Crockford's base 32: no I, L, O, U. */
const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

export function encodeCrockford(bytes: Uint8Array): string {
  let letters = '';
  let buffer = 0;
  let bits = 0;
  for (const byte of bytes) {
    buffer = ((buffer << 8) | byte) & 0xffff;
    bits += 8;
    while (bits >= 5) {
      bits -= 5;
      letters += ALPHABET.charAt((buffer >> bits) & 31);
    }
  }
  return letters;
}

/**
 * Accepts either case, white space or hyphens anywhere, O for 0, and I or L for 1. Returns undefined for an
 * invalid letter or length.
 */
export function decodeCrockford(code: string, byteCount: number): Uint8Array | undefined {
  const letterCount = (byteCount * 8) / 5;
  if (code.length > 4 * letterCount) return undefined;
  // Convert only ASCII, because Unicode upper-casing would map letters of other alphabets to valid ones.
  const upper = code.replace(/[a-z]/g, (letter) => letter.toUpperCase());
  const letters = upper.replace(/[\s-]/g, '').replace(/O/g, '0').replace(/[IL]/g, '1');
  if (letters.length !== letterCount) return undefined;
  const bytes = new Uint8Array(byteCount);
  let buffer = 0;
  let bits = 0;
  let offset = 0;
  for (const letter of letters) {
    const value = ALPHABET.indexOf(letter);
    if (value < 0) return undefined;
    buffer = ((buffer << 5) | value) & 0xffff;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes[offset++] = (buffer >> bits) & 0xff;
  }
  return bytes;
}
