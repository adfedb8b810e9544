import { readSync } from 'node:fs';

const WINDOW_BYTES = 1024 * 1024;

/** Serves small reads in the order of a file from a few large ones. The bytes that it serves must not be changing. */
export class ReadAhead {
  readonly #fd: number;
  readonly #window = Buffer.allocUnsafe(WINDOW_BYTES);
  #from = 0;
  #to = 0;
  /** A bad sector can take seconds to fail, so no large read follows a failed one. */
  #hasFailed = false;

  constructor(fd: number) {
    this.#fd = fd;
  }

  /** The bytes, valid until the next call. Undefined if the caller must read them itself, and so learn why. */
  read(at: number, length: number): Buffer | undefined {
    if (this.#hasFailed || length > WINDOW_BYTES) return undefined;
    if (at < this.#from || at + length > this.#to) {
      try {
        this.#to = at + readSync(this.#fd, this.#window, 0, WINDOW_BYTES, at);
        this.#from = at;
      } catch {
        this.#hasFailed = true;
        return undefined;
      }
    }
    const start = at - this.#from;
    return at + length <= this.#to ? this.#window.subarray(start, start + length) : undefined;
  }
}
