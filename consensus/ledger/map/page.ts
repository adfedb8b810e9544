import { bitOf, bytesToText, END_BYTES, KEY_BITS, KEY_BYTES } from './tree.ts';

/**
 * A page is a part of the tree, serialized as one byte string. It holds items (`end` in the code), sorted by
 * key, and the hashes of the branches between them. An item is either a key with its value, or a reference to
 * a child page with one of that page's keys. Each branch corresponds to the gap between the two adjacent
 * items where its left subtree ends and its right subtree begins, so no pointers are needed. Numbers are
 * big-endian.
 *
 *   page   = n, or n + 2^31 if any item is a page (4) | n x (end of the payload << 1 | is a page) (4) | n x key (32) | n-1 x hash (32) | payloads
 *   payload = value, or number of the page (8, float) | weight (8, float) | hash (32)
 */
export const PAGE_HEAD_BYTES = 4;
export const REFERENCE_BYTES = 48;
export const HAS_PAGES = 2 ** 31;

/** A source of pages. Pages are immutable: a rewritten page gets a new number. */
export interface PageSource {
  /** @param mark `h0` of the expected subtree; a page with a different mark is refused */
  page(number: number, mark: number): Page;
}

/** A page's bytes, and the source from which its child pages are read. */
export class Page {
  readonly source: PageSource;
  readonly bytes: Uint8Array;
  /** The number of items. */
  readonly size: number;
  /** Whether any item refers to a child page. */
  readonly hasPages: boolean;
  readonly #view: DataView;

  constructor(source: PageSource, bytes: Uint8Array) {
    this.source = source;
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const ends = this.#view.getUint32(0);
    this.hasPages = ends >= HAS_PAGES;
    this.size = ends % HAS_PAGES;
  }

  /** The byte offset of an item's key. */
  keyAt(end: number): number {
    return PAGE_HEAD_BYTES + 4 * this.size + KEY_BYTES * end;
  }

  /** The byte offset of the hash of the branch that separates this item from the next. */
  hashAt(end: number): number {
    return PAGE_HEAD_BYTES + (4 + KEY_BYTES) * this.size + 32 * end;
  }

  /**
   * The byte offset of an item's payload. For the index `size`, it is the offset just after the last payload.
   */
  payloadAt(end: number): number {
    const first = PAGE_HEAD_BYTES + END_BYTES * this.size - 32;
    return end === 0 ? first : first + (this.#view.getUint32(PAGE_HEAD_BYTES + 4 * (end - 1)) >>> 1);
  }

  isPage(end: number): boolean {
    return this.hasPages && (this.#view.getUint32(PAGE_HEAD_BYTES + 4 * end) & 1) === 1;
  }

  key(end: number): string {
    return bytesToText(this.bytes.subarray(this.keyAt(end), this.keyAt(end + 1)));
  }

  value(end: number): string {
    return bytesToText(this.bytes.subarray(this.payloadAt(end), this.payloadAt(end + 1)));
  }

  /** The number of the child page that an item refers to. */
  numberOf(end: number): number {
    return this.#view.getFloat64(this.payloadAt(end));
  }

  /** The weight of the subtree that an item refers to. */
  weightOf(end: number): number {
    return this.#view.getFloat64(this.payloadAt(end) + 8);
  }

  weight(from: number, to: number): number {
    let sum = END_BYTES * (to - from) + this.payloadAt(to) - this.payloadAt(from);
    for (let end = from; this.hasPages && end < to; end++) {
      if (this.isPage(end)) sum += this.weightOf(end) - END_BYTES - REFERENCE_BYTES;
    }
    return sum;
  }

  /** The numbers of the child pages that the items [from, to) refer to. */
  numbers(from: number, to: number): number[] {
    const numbers: number[] = [];
    for (let end = from; this.hasPages && end < to; end++)
      if (this.isPage(end)) numbers.push(this.numberOf(end));
    return numbers;
  }

  /** Looks up a key in the subtree of items [from, to). */
  find(key: string, from: number, to: number): string | undefined {
    const end = this.beside(key, from, to, KEY_BITS).from;
    if (this.isPage(end)) {
      const below = this.source.page(this.numberOf(end), this.#view.getInt32(this.payloadAt(end) + 16));
      return below.find(key, 0, below.size);
    }
    return this.difference(end, key) === KEY_BITS ? this.value(end) : undefined;
  }

  /**
   * Descends along a key's path through the items [from, to) until it reaches a single item or a branch on
   * bit `bitsMax` or later. Returns the range of items in that subtree.
   */
  beside(key: string, from: number, to: number, bitsMax: number): { from: number; to: number } {
    let [low, high] = [from, to];
    while (high - low > 1) {
      const bit = this.branchBit(low, high);
      if (bit >= bitsMax) break;
      const middle = this.middle(low, high, bit);
      if (bitOf(key, bit) === 0) high = middle;
      else low = middle;
    }
    return { from: low, to: high };
  }

  /** The first bit in which an item's key differs from `key`; KEY_BITS if they are equal. */
  difference(end: number, key: string): number {
    const at = this.keyAt(end);
    for (let i = 0; i < KEY_BYTES; i++) {
      const difference = (this.bytes[at + i] as number) ^ key.charCodeAt(i);
      if (difference !== 0) return 8 * i + Math.clz32(difference) - 24;
    }
    return KEY_BITS;
  }

  /**
   * The first bit in which the keys of the items [from, to) differ. The range must have at least two items.
   */
  branchBit(from: number, to: number): number {
    const { bytes } = this;
    const [first, last] = [this.keyAt(from), this.keyAt(to - 1)];
    let i = 0;
    while (i < KEY_BYTES && bytes[first + i] === bytes[last + i]) i++;
    return 8 * i + Math.clz32((bytes[first + i] as number) ^ (bytes[last + i] as number)) - 24;
  }

  /** The index of the first item in [from, to) whose key has the branching bit set. */
  middle(from: number, to: number, bit: number): number {
    const [byte, mask] = [this.keyAt(0) + (bit >> 3), 0x80 >> (bit & 7)];
    let [low, high] = [from + 1, to - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (((this.bytes[byte + KEY_BYTES * middle] as number) & mask) === 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
