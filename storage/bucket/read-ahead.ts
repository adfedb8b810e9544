import type { Range } from '../blocks/pack-format.ts';

/** Read-ahead on both sides of an isolated read: enough for the other block of a typical record. */
const MARGIN_BYTES = 8 * 1024;
/** Read-ahead for a read near an earlier one, which suggests a chart whose records were written together. */
const WIDE_MARGIN_BYTES = 512 * 1024;
const CACHE_BYTES_MAX = 16 * 1024 * 1024;
/** Maximum age of cached data. It is short, so that the cache does not hide a lost pack. */
const AGE_MS_MAX = 30_000;

interface Window extends Range {
  readonly name: string;
  readonly atMs: number;
  readonly bytes: Promise<Uint8Array>;
}

type Fetch = (name: string, range: Range) => Promise<Uint8Array>;

/** Serves nearby reads of a pack from one request, even while that request is in flight. */
export class ReadAhead {
  readonly #fetch: Fetch;
  readonly #now: () => number;
  /** Newest first. */
  #windows: Window[] = [];

  constructor(fetch: Fetch, now: () => number) {
    this.#fetch = fetch;
    this.#now = now;
  }

  async read(name: string, range: Range): Promise<Uint8Array> {
    const window = this.#find(name, range, 0) ?? this.#open(name, range);
    const start = range.offset - window.offset;
    try {
      // Copied, so that a block does not keep its whole window in memory.
      return new Uint8Array((await window.bytes).subarray(start, start + range.length));
    } catch (error) {
      this.drop(name);
      throw error;
    }
  }

  drop(name: string): void {
    this.#windows = this.#windows.filter((window) => window.name !== name);
  }

  #find(name: string, { offset, length }: Range, slack: number): Window | undefined {
    return this.#windows.find(
      (window) =>
        window.name === name &&
        offset >= window.offset - slack &&
        offset + length <= window.offset + window.length + slack &&
        Math.abs(this.#now() - window.atMs) < AGE_MS_MAX,
    );
  }

  #open(name: string, wanted: Range): Window {
    const margin = this.#find(name, wanted, WIDE_MARGIN_BYTES) ? WIDE_MARGIN_BYTES : MARGIN_BYTES;
    const offset = Math.max(0, wanted.offset - margin);
    const range = { offset, length: wanted.offset + wanted.length + margin - offset };
    const window = { ...range, name, atMs: this.#now(), bytes: this.#fetch(name, range) };
    let total = 0;
    this.#windows = [window, ...this.#windows].filter(({ length }) => (total += length) <= CACHE_BYTES_MAX);
    return window;
  }
}
