import { sha256 } from '#crypto';

/** Records in a section, the unit in which nodes exchange inventories: 8 KiB of bits. */
export const SECTION_RECORDS = 65_536;
const SECTION_BYTES = SECTION_RECORDS / 8;
/** Records in a word, a 32-bit number with the first record in its lowest bit. */
export const WORD_RECORDS = 32;
const EMPTY = new Uint8Array(SECTION_BYTES);

/** A set of record numbers, with one bit for each. A million records take 125 KB. */
export class RecordBitmap {
  readonly #sections: (Uint8Array | undefined)[] = [];
  /** Cached hashes of the sections. A write removes its section's entry. */
  readonly #hashes = new Map<number, Uint8Array>();

  has(number: number): boolean {
    const byte = this.#sections[sectionIndex(number)]?.[(number % SECTION_RECORDS) >>> 3] ?? 0;
    return (byte & (1 << (number & 7))) !== 0;
  }

  /** The word that starts at `from`, which must be a multiple of `WORD_RECORDS`. */
  word(from: number): number {
    const bits = this.#sections[sectionIndex(from)];
    if (bits === undefined) return 0;
    const at = (from & (SECTION_RECORDS - 1)) >>> 3;
    return (
      (bits[at] ?? 0) | ((bits[at + 1] ?? 0) << 8) | ((bits[at + 2] ?? 0) << 16) | ((bits[at + 3] ?? 0) << 24)
    );
  }

  set(number: number, isIn: boolean): void {
    const bits = this.#writable(sectionIndex(number));
    const at = (number % SECTION_RECORDS) >>> 3;
    const mask = 1 << (number & 7);
    const byte = bits[at] ?? 0;
    bits[at] = isIn ? byte | mask : byte & ~mask;
  }

  /** A section's bits, with the lowest number first in each byte. Do not modify them. */
  section(index: number): Uint8Array {
    return this.#sections[index] ?? EMPTY;
  }

  hashOf(index: number): Uint8Array {
    const hash = this.#hashes.get(index) ?? sha256(this.section(index));
    this.#hashes.set(index, hash);
    return hash;
  }

  /** Replaces a section. If `bits` is too short, the remaining records are not in the set. */
  replace(index: number, bits: Uint8Array): void {
    const own = this.#writable(index);
    own.fill(0);
    own.set(bits.subarray(0, SECTION_BYTES));
  }

  clear(): void {
    this.#sections.length = 0;
    this.#hashes.clear();
  }

  #writable(index: number): Uint8Array {
    this.#hashes.delete(index);
    while (this.#sections.length <= index) this.#sections.push(undefined);
    return (this.#sections[index] ??= new Uint8Array(SECTION_BYTES));
  }
}

/** A mask of the records before `end`, in the word that starts at `from`. */
export function maskBefore(end: number, from: number): number {
  if (end - from >= WORD_RECORDS) return -1;
  return end <= from ? 0 : ~(-1 << (end - from));
}

export function sectionIndex(number: number): number {
  return Math.floor(number / SECTION_RECORDS);
}

/** The number of sections needed for `count` records. */
export function sectionCount(count: number): number {
  return Math.ceil(count / SECTION_RECORDS);
}
