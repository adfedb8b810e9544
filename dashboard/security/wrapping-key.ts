import { wipe, type Backend } from '#crypto';
import type { Clock } from '#node/services';

const KEY_BYTES = 32;
/** A reload takes seconds. Then what the browser kept opens no more. */
export const UNWATCHED_MS = 30_000;

/**
 * Under which a browser keeps an account from one page to the next, so that a reload asks for no passphrase. It is in
 * memory alone, and goes with the session or when no page of it has been open for a while: without the node the browser's
 * disk opens nothing, and without the browser's disk neither does the node.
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

  /** Made when it is first asked for: programs never do. */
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
