import { wipe, type Backend } from '#crypto';
import type { Clock } from '#node/services';

const KEY_BYTES = 32;
/**
 * How long the key survives without an open page. It is enough for a reload; afterwards the browser's copy
 * cannot be decrypted.
 */
export const UNWATCHED_MS = 30_000;

/**
 * The key with which a browser encrypts an account between page loads, so that a reload needs no passphrase.
 * It is kept only in memory, and is discarded with the session or when no page has been open for a while.
 * Neither the browser's disk nor the node can open the account without the other.
 */
export class WrappingKey {
  readonly #backend: Backend;
  readonly #clock: Clock;
  #bytes: Uint8Array | undefined;
  #isWatched = false;
  #stopWaiting: (() => void) | undefined;

  constructor(backend: Backend, clock: Clock) {
    this.#backend = backend;
    this.#clock = clock;
  }

  /** Created on first use, since programs never ask for it. */
  get bytes(): Uint8Array {
    this.#bytes ??= this.#backend.random(KEY_BYTES);
    if (!this.#isWatched) this.#stopWaiting ??= this.#clock.setTimeout(() => this.forget(), UNWATCHED_MS);
    return this.#bytes;
  }

  /** Whether a page of the session is open. */
  set isWatched(isWatched: boolean) {
    this.#isWatched = isWatched;
    this.#stopWaiting?.();
    this.#stopWaiting =
      isWatched || this.#bytes === undefined
        ? undefined
        : this.#clock.setTimeout(() => this.forget(), UNWATCHED_MS);
  }

  forget(): void {
    this.#stopWaiting?.();
    this.#stopWaiting = undefined;
    if (this.#bytes !== undefined) wipe(this.#bytes);
    this.#bytes = undefined;
  }
}
