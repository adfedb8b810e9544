import { HAS_PAGES, PAGE_HEAD_BYTES, REFERENCE_BYTES, type Page } from './page.ts';
import { END_BYTES, KEY_BYTES, type Leaf } from './tree.ts';
import type { Words } from './tree-hash.ts';

/** A page's items [from, to), with the hashes of the branches between them. */
export interface Ends {
  readonly page: Page;
  readonly from: number;
  readonly to: number;
}

/**
 * A reference to a subtree that has its own page: the page's number, and the subtree's weight, hash and one of its
 * keys.
 */
export interface Reference extends Words {
  readonly number: number;
  readonly weight: number;
  readonly sample: string;
}

/** Serializes a page from left to right, in the format that `page.ts` describes. */
export class PageWriter {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  readonly #keys: number;
  readonly #hashes: number;
  readonly #payloads: number;
  /** The number of items written so far, and the offset of the next payload. */
  #size = 0;
  #payload: number;

  constructor(ends: number, payloadBytes: number, hasPages: boolean) {
    this.#keys = PAGE_HEAD_BYTES + 4 * ends;
    this.#hashes = this.#keys + KEY_BYTES * ends;
    this.#payloads = PAGE_HEAD_BYTES + END_BYTES * ends - 32;
    this.#payload = this.#payloads;
    this.bytes = roomFor(this.#payloads + payloadBytes);
    this.#view = new DataView(this.bytes.buffer, this.bytes.byteOffset);
    this.#view.setUint32(0, hasPages ? ends + HAS_PAGES : ends);
  }

  leaf({ key, value }: Leaf): void {
    this.#text(key, this.#keys + KEY_BYTES * this.#size);
    this.#text(value, this.#payload);
    this.#ended(this.#payload + value.length, 0);
  }

  reference(stored: Reference): void {
    this.#text(stored.sample, this.#keys + KEY_BYTES * this.#size);
    this.#view.setFloat64(this.#payload, stored.number);
    this.#view.setFloat64(this.#payload + 8, stored.weight);
    this.#words(stored, this.#payload + 16);
    this.#ended(this.#payload + REFERENCE_BYTES, 1);
  }

  /**
   * Copies a range of another page's items, with one bulk copy each for the keys, the hashes and the
   * payloads.
   */
  ends({ page, from, to }: Ends): void {
    if (from === to) return;
    const { bytes } = this;
    bytes.set(page.bytes.subarray(page.keyAt(from), page.keyAt(to)), this.#keys + KEY_BYTES * this.#size);
    bytes.set(page.bytes.subarray(page.hashAt(from), page.hashAt(to - 1)), this.#hashes + 32 * this.#size);
    bytes.set(page.bytes.subarray(page.payloadAt(from), page.payloadAt(to)), this.#payload);
    const shift = this.#payload - page.payloadAt(from);
    for (let end = from; end < to; end++)
      this.#ended(shift + page.payloadAt(end + 1), page.isPage(end) ? 1 : 0);
  }

  /** Writes the hash of the branch that separates the first `middle` items from the following ones. */
  branch(hash: Words, middle = this.#size): void {
    this.#words(hash, this.#hashes + 32 * (middle - 1));
  }

  /** @param payloadEnd the offset at which the next item's payload begins */
  #ended(payloadEnd: number, isPage: 0 | 1): void {
    this.#payload = payloadEnd;
    this.#view.setUint32(PAGE_HEAD_BYTES + 4 * this.#size, ((this.#payload - this.#payloads) << 1) | isPage);
    this.#size += 1;
  }

  #text(text: string, at: number): void {
    for (let i = 0; i < text.length; i++) this.bytes[at + i] = text.charCodeAt(i);
  }

  #words({ h0, h1, h2, h3, h4, h5, h6, h7 }: Words, at: number): void {
    const view = this.#view;
    view.setInt32(at, h0);
    view.setInt32(at + 4, h1);
    view.setInt32(at + 8, h2);
    view.setInt32(at + 12, h3);
    view.setInt32(at + 16, h4);
    view.setInt32(at + 20, h5);
    view.setInt32(at + 24, h6);
    view.setInt32(at + 28, h7);
  }
}

/**
 * Pages are allocated from shared buffers of this size, because allocating one for each page is slower than filling it.
 */
const ROOM_BYTES = 64 * 1024;
let room = new Uint8Array(0);

function roomFor(bytes: number): Uint8Array {
  if (room.length < bytes) room = new Uint8Array(Math.max(ROOM_BYTES, bytes));
  const taken = room.subarray(0, bytes);
  room = room.subarray(bytes);
  return taken;
}
