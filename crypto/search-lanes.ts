import { uint32, uint64, utf8 } from './bytes.ts';
import { DOMAIN } from './domain-tags.ts';
import { prfOfEach } from './prf-words.ts';
import { normaliseKeyword } from './search.ts';
import { wordsOf } from './sha256-words.ts';

/**
 * Derives the keys and tags of SCHEME 3 and 6 for many lanes at once, as 8 big-endian words each. A local
 * search uses this to try every month of a patient's life. Other code uses `deriveCompartment`,
 * `laneIndexKey`, `keywordKey` and `searchTag`, which give the same bytes.
 */

/** The number of words in a key, and in each result of `searchTagsOf`, whose first four words are the tag. */
export const LANE_KEY_WORDS = 8;

/**
 * The index key `ix` (SCHEME 3) for each period of a category's generation, from its seed of 32 bytes. Never
 * throws.
 */
export function indexKeysOf(
  { category, generation, seed }: { category: string; generation: number; seed: Uint8Array },
  periods: readonly string[],
): Int32Array {
  const key = wordsOf(seed);
  const [name, number] = [utf8(category), uint32(generation)];
  const seeds = new Int32Array(periods.length * LANE_KEY_WORDS);
  for (const [i, period] of periods.entries())
    seeds.set(prfOfEach(key, DOMAIN.period, name, number, utf8(period)), i * LANE_KEY_WORDS);
  return prfOfEach(seeds, DOMAIN.index);
}

/**
 * `laneIndexKey` (SCHEME 3) of one writer under each index key. The writer's id has 32 bytes. Never throws.
 */
export function laneIndexKeysOf(indexKeys: Int32Array, writer: Uint8Array): Int32Array {
  return prfOfEach(indexKeys, DOMAIN.laneIndex, writer);
}

/** `keywordKey` (SCHEME 6), 32 bytes in each lane; the keyword is normalised here. Throws CryptoError('input-invalid'). */
export function keywordKeysOf(laneKeys: Int32Array, keyword: string): Int32Array {
  return prfOfEach(laneKeys, DOMAIN.keyword, utf8(normaliseKeyword(keyword)));
}

/** `searchTag` (SCHEME 6) of the n-th record under each keyword key: 16 bytes, the first 4 of 8 words. Never throws. */
export function searchTagsOf(keywordKeys: Int32Array, n: number): Int32Array {
  return prfOfEach(keywordKeys, DOMAIN.searchTag, uint64(n));
}
