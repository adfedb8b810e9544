import { ZipPassThrough } from 'fflate';

/** CRC-32 and length of a stream, as gzip and zip record them. fflate computes these when it writes, but never checks them. */
export class Crc32 {
  // An uncompressed zip entry is fflate's only public way to its CRC-32.
  readonly #entry = new ZipPassThrough('');

  constructor() {
    this.#entry.ondata = () => undefined;
  }

  add(bytes: Uint8Array): void {
    this.#entry.push(bytes);
  }

  /** Ends the stream and compares it. Lengths count modulo 2^32, as in gzip. */
  matches(crc: number, size: number): boolean {
    this.#entry.push(new Uint8Array(0), true);
    return this.#entry.crc >>> 0 === crc && this.#entry.size >>> 0 === size >>> 0;
  }
}
