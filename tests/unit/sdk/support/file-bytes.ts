import { FILE_PART_BYTES } from '../../../../client/sdk/records/files/manifest.ts';
import type { FileSource } from '#client/sdk';

/** Slightly more than two parts. */
export const TEST_FILE_BYTES = 2 * FILE_PART_BYTES + 1_000_000;

/** Deterministic pseudo-random bytes. */
export function patternedBytes(seed: number, size = TEST_FILE_BYTES): Uint8Array {
  const words = new Uint32Array(Math.ceil(size / 4));
  let state = seed * 2_654_435_761;
  for (let i = 0; i < words.length; i += 1) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    words[i] = state;
  }
  return new Uint8Array(words.buffer, 0, size);
}

/** An in-memory file. */
export const memoryFileSource = (bytes: Uint8Array): FileSource => ({
  size: bytes.length,
  read: async (start, end) => bytes.slice(start, end),
});
