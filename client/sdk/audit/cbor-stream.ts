import { concatBytes, decode, encode, equalBytes } from '#crypto';
import { ClientError } from '#node/api';

/** Of one value in the file: a segment with its proof, or all changes of the members. */
const VALUE_BYTES_MAX = 64 * 1024 * 1024;
const [BYTES, TEXT, LIST, MAP] = [2, 3, 4, 5];
/** The longest head of CBOR that a length below 2^32 has. */
const HEAD_BYTES_MAX = 5;

/** Bytes that need not be in memory, such as a file. */
export interface AuditByteSource {
  readonly size: number;
  /** Fewer at the end. */
  read(at: number, length: number): Uint8Array;
}

/** The head of a list or map in canonical CBOR is that of its length as a number, under another major type (RFC 8949, 3). */
export function encodeCborHead(major: number, length: number): Uint8Array {
  return encode(length).map((byte, i) => (i === 0 ? byte | (major << 5) : byte));
}

/**
 * The beginning of a canonical DAG-CBOR map whose last member is a list: its items follow, each as `encode` makes it.
 * @param name sorts behind those of `members`, by length and then by bytes
 */
export function encodeCborPreamble(members: object, name: string, items: number): Uint8Array {
  return concatBytes(encode({ ...members, [name]: [] }).subarray(0, -1), encodeCborHead(LIST, items));
}

const malformed = (): ClientError => new ClientError('input-invalid', { what: 'audit file' });

/** Goes through canonical DAG-CBOR one value after the other, and takes nothing that `decode` would refuse of the whole. */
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

  /** How many members follow, each a name and a value. */
  map(): number {
    return this.#length(MAP);
  }

  /** How many items follow. */
  list(): number {
    return this.#length(LIST);
  }

  /** @throws ClientError `input-invalid`, CryptoError `encoding` */
  value(): unknown {
    const from = this.#at;
    this.skip();
    return decode(this.#source.read(from, this.#at - from), VALUE_BYTES_MAX);
  }

  /** Goes past a value without reading what its strings hold. */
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
