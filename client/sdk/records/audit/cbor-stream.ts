import { concatBytes, decode, encode, equalBytes } from '#crypto';
import { ClientError } from '#node/api';
import { encodeCborHead } from '../store/cbor-head.ts';

/** The size limit for one value in the file: a segment with its proof, or the list of membership changes. */
const VALUE_BYTES_MAX = 64 * 1024 * 1024;
const [BYTES, TEXT, LIST, MAP] = [2, 3, 4, 5];
/** The maximum size of a CBOR head for a length below 2^32. */
const HEAD_BYTES_MAX = 5;

/** Bytes that need not be in memory, such as a file. */
export interface AuditByteSource {
  readonly size: number;
  /** Returns fewer bytes at the end of the source. */
  read(at: number, length: number): Uint8Array;
}

/**
 * Encodes the start of a canonical DAG-CBOR map whose last member is an array. The caller appends the items,
 * each encoded with `encode`.
 *
 * @param name must sort after the keys of `members`, by length and then by bytes
 */
export function encodeCborPreamble(members: object, name: string, items: number): Uint8Array {
  return concatBytes(encode({ ...members, [name]: [] }).subarray(0, -1), encodeCborHead(LIST, items));
}

const malformed = (): ClientError => new ClientError('input-invalid', { what: 'audit file' });

/**
 * Reads canonical DAG-CBOR one value at a time. It rejects everything that `decode` would reject in the whole
 * file.
 */
export class CborStreamReader {
  readonly #source: AuditByteSource;
  #at: number;

  constructor(source: AuditByteSource, at = 0) {
    this.#source = source;
    this.#at = at;
  }

  get at(): number {
    return this.#at;
  }

  /** Reads the head of a map and returns its number of entries. */
  map(): number {
    return this.#length(MAP);
  }

  /** Reads the head of an array and returns its number of items. */
  list(): number {
    return this.#length(LIST);
  }

  /** @throws ClientError `input-invalid`, CryptoError `encoding` */
  value(): unknown {
    const from = this.#at;
    this.skip();
    return decode(this.#source.read(from, this.#at - from), VALUE_BYTES_MAX);
  }

  /** Skips a value without reading the contents of its strings. */
  skip(): void {
    const end = Math.min(this.#source.size, this.#at + VALUE_BYTES_MAX);
    for (let open = 1; open > 0; open -= 1) {
      const { major, length } = this.#head();
      if (major === BYTES || major === TEXT) this.#at += length;
      else if (major === LIST) open += length;
      else if (major === MAP) open += 2 * length;
      if (this.#at > end) throw malformed();
    }
  }

  #length(wanted: number): number {
    const { major, length } = this.#head();
    if (major !== wanted) throw malformed();
    return length;
  }

  #head(): { major: number; length: number } {
    const bytes = this.#source.read(this.#at, HEAD_BYTES_MAX);
    const [major, short] = [(bytes[0] ?? 0xff) >> 5, (bytes[0] ?? 0xff) & 0x1f];
    const head = bytes.subarray(0, short < 24 ? 1 : 1 + 2 ** (short - 24));
    const length = short < 24 ? short : head.subarray(1).reduce((sum, byte) => 256 * sum + byte, 0);
    if (major > MAP || !equalBytes(head, encodeCborHead(major, length))) throw malformed();
    this.#at += head.length;
    return { major, length };
  }
}
