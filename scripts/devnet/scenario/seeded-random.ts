import { DOMAIN, hash, utf8 } from '#crypto';

/** Pseudo-random numbers seeded by a text. They are for sample data, and must never be used for keys. */
export interface SeededDraws {
  /** 0 <= x < 1 */
  next(): number;
  /** A value between the bounds, with the given number of decimals. */
  between(low: number, high: number, digits?: number): number;
}

/** mulberry32 over the first four bytes of a hash of the text. */
export function seededDraws(text: string): SeededDraws {
  const bytes = hash(DOMAIN.devnet, utf8('draw'), utf8(text));
  let state = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296;
  };
  return {
    next,
    between: (low, high, digits = 0) => Number((low + (high - low) * next()).toFixed(digits)),
  };
}

/** Derives a 31-bit integer from a text, for generators that need their own seed. */
export const seedNumber = (text: string): number => Math.floor(seededDraws(text).next() * 0x7fff_ffff);
