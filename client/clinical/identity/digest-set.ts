const SHARDS = 256;
const CAPACITY_FIRST = 16;
const LOAD_MAX = 0.75;

/** An open-addressing table of pairs of 32-bit words; (0, 0) marks an empty slot. */
interface Shard {
  words: Uint32Array<ArrayBuffer>;
  count: number;
}

function placeOf(words: Uint32Array, high: number, low: number): number {
  const places = words.length / 2;
  let place = (low >>> 8) % places;
  for (;;) {
    const [a, b] = [words[place * 2] ?? 0, words[place * 2 + 1] ?? 0];
    if ((a === 0 && b === 0) || (a === high && b === low)) return place;
    place = (place + 1) % places;
  }
}

/**
 * A set of 64-bit digests that takes about 14 bytes each. Detecting duplicates means remembering millions of
 * readings, and a Set of strings would take ten times as much. It grows one shard at a time, so it never
 * holds two full copies.
 */
export class DigestSet {
  readonly #shards: Shard[] = Array.from({ length: SHARDS }, () => ({
    words: new Uint32Array(CAPACITY_FIRST * 2),
    count: 0,
  }));

  has(high: number, low: number): boolean {
    const first = high === 0 && low === 0 ? 1 : high >>> 0;
    const shard = this.#shards[(low >>> 0) % SHARDS];
    if (!shard) return false;
    const place = placeOf(shard.words, first, low >>> 0);
    return shard.words[place * 2] !== 0 || shard.words[place * 2 + 1] !== 0;
  }

  /** Adds a digest and returns whether it was new. */
  add(high: number, low: number): boolean {
    const first = high === 0 && low === 0 ? 1 : high >>> 0;
    const second = low >>> 0;
    const shard = this.#shards[second % SHARDS];
    if (!shard) return false;
    const place = placeOf(shard.words, first, second);
    if (shard.words[place * 2] !== 0 || shard.words[place * 2 + 1] !== 0) return false;
    shard.words[place * 2] = first;
    shard.words[place * 2 + 1] = second;
    shard.count += 1;
    if (shard.count > (shard.words.length / 2) * LOAD_MAX) grow(shard);
    return true;
  }
}

function grow(shard: Shard): void {
  const old = shard.words;
  const words = new Uint32Array(Math.ceil((old.length / 2) * 1.5) * 2);
  for (let i = 0; i < old.length; i += 2) {
    const [high, low] = [old[i] ?? 0, old[i + 1] ?? 0];
    if (high === 0 && low === 0) continue;
    const place = placeOf(words, high, low);
    words[place * 2] = high;
    words[place * 2 + 1] = low;
  }
  shard.words = words;
  // Free the old buffer now, because the garbage collector would wait until much more had accumulated.
  old.buffer.transfer(0);
}

/**
 * A 64-bit hash of text or bytes, as two words (two multiply-xor lanes, as in cyrb53). It detects ordinary
 * duplicates but is not collision-resistant, which is acceptable because the file belongs to the person who
 * imports it.
 */
export function digest64(value: string | Uint8Array): readonly [number, number] {
  let a = 0xdeadbeef ^ value.length;
  let b = 0x41c6ce57 ^ value.length;
  for (let i = 0; i < value.length; i += 1) {
    const unit = typeof value === 'string' ? value.charCodeAt(i) : (value[i] ?? 0);
    a = Math.imul(a ^ unit, 2_654_435_761);
    b = Math.imul(b ^ unit, 1_597_334_677);
  }
  a = Math.imul(a ^ (a >>> 16), 2_246_822_507) ^ Math.imul(b ^ (b >>> 13), 3_266_489_909);
  b = Math.imul(b ^ (b >>> 16), 2_246_822_507) ^ Math.imul(a ^ (a >>> 13), 3_266_489_909);
  return [a >>> 0, b >>> 0];
}

/** A digest as 16 hex digits. */
export const digestHex = (words: readonly [number, number]): string =>
  words.map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
