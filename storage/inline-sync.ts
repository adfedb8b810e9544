// Not the globals of these names: Node has a getter run for each use of them.
import { Buffer } from 'node:buffer';
import { performance } from 'node:perf_hooks';

/** What a sync may keep the process waiting, on average; and how much of that can be saved up. */
const WAIT_MS = 1;
const SAVED_MS_MAX = 20;
/** Of zeros behind a short write at the end of a file. */
const PREALLOCATION_BYTES = 256 * 1024;
const SHORT_BYTES_MAX = PREALLOCATION_BYTES / 8;

/**
 * Lets the process wait for a disk that is quick: to hand a sync to another thread and hear back takes time, and
 * more of the processor. What a slow disk is asked goes that way, but for one in so many.
 */
export class InlineSyncBudget {
  #savedMs = 0;

  /** Runs `now` if there is time for it; false when the caller is to have it done elsewhere. */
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
 * What to write at `position` of a file of `size` bytes: a short write that makes it longer brings zeros along for those after it.
 * A sync of a file that has grown has to write the file system's own log as well, which takes twice as long.
 */
export function withPreallocation(bytes: Uint8Array, position: number, size: number): Uint8Array {
  if (position + bytes.length <= size || bytes.length > SHORT_BYTES_MAX) return bytes;
  return Buffer.concat([bytes], bytes.length + PREALLOCATION_BYTES);
}
