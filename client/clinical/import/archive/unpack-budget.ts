import { RecordsError } from '../../records-error.ts';

/** The unpacked size that is allowed for any compressed file. */
const UNPACKED_BYTES_MIN = 512 * 1024 * 1024;
/**
 * Maximum compression ratio above that size. Health exports are repetitive, but stay far below it; DEFLATE's
 * maximum is 1,032.
 */
const RATIO_MAX = 200;

/** Guards against zip bombs by limiting the bytes that a compressed file and the archives in it unpack to. */
export class UnpackBudget {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(packedBytes: number) {
    this.#bytesMax = Math.max(UNPACKED_BYTES_MIN, packedBytes * RATIO_MAX);
  }

  /** @throws RecordsError `too-large` */
  spend(bytes: number): void {
    if (this.#bytes + bytes > this.#bytesMax)
      throw new RecordsError('too-large', { unpackedBytesMax: this.#bytesMax });
    this.#bytes += bytes;
  }
}
