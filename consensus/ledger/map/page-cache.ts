import { Page, type PageSource } from './page.ts';

const CACHE_BYTES_MAX = 24 * 1024 * 1024;
/** Memory overhead of a cached page, in addition to its bytes. */
const OBJECTS_BYTES = 400;

/**
 * Stores pages by number. Each has a mark, 32 bits of its subtree's hash, so that reading the wrong page is detected.
 */
export interface PageStore {
  read(number: number, mark: number): Uint8Array;
  /** Stores a page and returns its number. The bytes are valid only during the call. */
  add(page: Uint8Array, mark: number): number;
}

/**
 * A cache of recently read pages, in two generations. When the young one is full, the old one is dropped as a whole.
 */
export class PageCache implements PageSource {
  readonly #store: PageStore;
  #young = new Map<number, Page>();
  #old = new Map<number, Page>();
  #bytes = 0;

  constructor(store: PageStore) {
    this.#store = store;
  }

  page(number: number, mark: number): Page {
    const young = this.#young.get(number);
    if (young !== undefined) return young;
    const old = this.#old.get(number);
    const found = old ?? new Page(this, this.#store.read(number, mark));
    // Pages are read into large shared buffers. Copy a long-lived page, or it would keep its whole buffer
    // alive without counting towards the cache size.
    const isStaying = old !== undefined || found.hasPages;
    const isShared = found.bytes.buffer.byteLength > found.bytes.length;
    const page = isStaying && isShared ? new Page(this, found.bytes.slice()) : found;
    this.#young.set(number, page);
    this.#bytes += page.bytes.length + OBJECTS_BYTES;
    if (this.#bytes > CACHE_BYTES_MAX / 2) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#bytes = 0;
    }
    return page;
  }

  /** The store may reuse the number of an obsolete page, so any cached page with that number is evicted. */
  add(page: Uint8Array, mark: number): number {
    const number = this.#store.add(page, mark);
    this.#young.delete(number);
    this.#old.delete(number);
    return number;
  }
}
