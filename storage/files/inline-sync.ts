// These are imported rather than used as globals, because Node runs a getter on each use of the global.
import { Buffer } from 'node:buffer';
import { performance } from 'node:perf_hooks';

/**
 * The average time that an fsync may block the process, and the maximum unused budget that can accumulate.
 */
const WAIT_MS = 1;
const SAVED_MS_MAX = 20;
/** Bytes of zeros that are preallocated after a short write at the end of a file. */
const PREALLOCATION_BYTES = 256 * 1024;
const SHORT_BYTES_MAX = PREALLOCATION_BYTES / 8;

/**
 * Allows blocking syncs while the disk is fast, because a round trip to another thread costs more time and
 * CPU. On a slow disk, nearly all syncs go to another thread.
 */
export class InlineSyncBudget {
  #savedMs = 0;

  /** Runs `now` if the budget allows. Returns false if the caller must sync asynchronously instead. */
  tryInline(now: () => void): boolean {
    this.#savedMs = Math.min(SAVED_MS_MAX, this.#savedMs + WAIT_MS);
    if (this.#savedMs <= 0) return false;
    const begun = performance.now();
    now();
    this.#savedMs -= performance.now() - begun;
    return true;
  }
}

/**
 * Pads a short write that would extend the file with zeros, so that the next writes need not extend it.
 * Syncing a file that has grown also writes the file system's journal, which takes twice as long.
 */
export function withPreallocation(bytes: Uint8Array, position: number, size: number): Uint8Array {
  if (position + bytes.length <= size || bytes.length > SHORT_BYTES_MAX) return bytes;
  return Buffer.concat([bytes], bytes.length + PREALLOCATION_BYTES);
}
