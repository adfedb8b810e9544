import { sha256 } from '@noble/hashes/sha2.js';

/** SHA-256 (FIPS 180-4) of bytes, as a fresh array of 32 bytes. Never throws. */
export type Sha256 = (bytes: Uint8Array) => Uint8Array;

let current: Sha256 = sha256;

/** The SHA-256 behind every hash of the scheme: noble's, unless `useSha256` has replaced it. */
export const digest: Sha256 = (bytes) => current(bytes);

/** Input lengths on which a replacement is compared with noble's, including those around block boundaries. */
const PROBE_LENGTHS = [0, 1, 3, 31, 32, 55, 56, 63, 64, 65, 119, 120, 200, 1000, 4096, 70_000];

/**
 * Installs a faster SHA-256 (FIPS 180-4) for the whole process. Ids, links, state keys and roots are hashes,
 * and a node computes thousands a second. The implementation is first compared with noble's, so that a faulty
 * platform is detected at startup and not by a fork.
 *
 * @throws Error if a digest differs; this platform must not run the native backend
 */
export function useSha256(implementation: Sha256): void {
  if (implementation === current) return;
  for (const length of PROBE_LENGTHS) {
    const probe = Uint8Array.from({ length }, (_, i) => (i * 131 + length) & 255);
    if (implementation(probe).join() !== sha256(probe).join())
      throw new Error(`SHA-256 of ${length} bytes differs`);
  }
  current = implementation;
}
