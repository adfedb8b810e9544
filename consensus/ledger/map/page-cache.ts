import { Page, type PageSource } from './page.ts';

const CACHE_BYTES_MAX = 24 * 1024 * 1024;
/** What a page takes in memory beside its bytes. */
const OBJECTS_BYTES = 400;

/** Whole pages by number. With each goes a mark, 32 bits of its hash: no other page is to be taken for it. */
export interface PageStore {
  read(number: number, mark: number): Uint8Array;
  /** The bytes are good until this returns. */
  add(page: Uint8Array, mark: number): number;
}

/** Pages as they are read, and the newest of them in memory: in two generations, of which the older goes as a whole. */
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
    // Pages are read side by side into large arrays: one that stays would keep all its neighbours in memory, and uncounted.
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

  /** Its number may be that of a page which nobody needs any more. */
  add(page: Uint8Array, mark: number): number {
    const number = this.#store.add(page, mark);
    this.#young.delete(number);
    this.#old.delete(number);
    return number;
  }
}
