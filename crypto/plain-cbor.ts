import { CID } from './link.ts';

/**
 * A single-pass codec for the subset of canonical DAG-CBOR that nearly all our data uses: arrays, maps with
 * ASCII keys, bytes, ASCII strings, integers from 0 to 2^53 - 1, true, false, null and links in this
 * network's form. For anything else, including non-canonical input, it returns `undefined` and the caller
 * falls back on the library.
 */
export const plainCbor = { encode, decode };

const DEPTH_MAX = 64;
const TEXT_MAX = 4096;
/** The smallest numbers that need 1, 2, 4 and 8 bytes after the initial byte. */
const LEAST = [24, 0x100, 0x1_0000, 0x1_0000_0000] as const;
const NUMBER = 0;
const BYTES = 2;
const TEXT = 3;
const LIST = 4;
const MAP = 5;
const [FALSE, TRUE, NULL, TAG] = [0xf4, 0xf5, 0xf6, 0xd8];
/** The prefix of a link's 36 bytes: tag 42, the head of a 37-byte string, and a zero byte. */
const LINK_HEAD = [TAG, 0x2a, 0x58, 0x25, 0] as const;
const LINK_BYTES = 36;

const NOTHING = new Uint8Array(0);
let source: Uint8Array = NOTHING;
/** The read offset. It runs past the end of truncated input, which the final check in `decode` detects. */
let at = 0;

function decode(bytes: Uint8Array): unknown {
  // Slicing a Buffer would return a Buffer that shares its memory, so view it as a plain Uint8Array.
  source =
    bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  at = 0;
  const value = readValue(0);
  const isWhole = at === source.length;
  source = NOTHING;
  return isWhole ? value : undefined;
}

const readByte = (): number => source[at++] ?? -1;

/** Reads a head's argument, given the head's low five bits. Returns -1 unless it is in its shortest form. */
function readNumber(low: number): number {
  if (low < 24) return low;
  const least = LEAST[low - 24];
  if (least === undefined) return -1;
  let value = 0;
  for (let left = 1 << (low - 24); left > 0; left--) value = value * 256 + readByte();
  return value >= least && value <= Number.MAX_SAFE_INTEGER ? value : -1;
}

function readValue(depth: number): unknown {
  const head = readByte();
  if (head === NULL) return null;
  if (head === TRUE || head === FALSE) return head === TRUE;
  if (head === TAG) return readLink();
  const kind = head >> 5;
  const number = readNumber(head & 31);
  if (number < 0 || depth > DEPTH_MAX) return undefined;
  if (kind === NUMBER) return number;
  if (kind === BYTES) return source.slice(at, (at += number));
  if (kind === TEXT) return readText(number);
  if (kind === LIST) return readList(number, depth);
  return kind === MAP ? readMap(number, depth) : undefined;
}

function readText(length: number): string | undefined {
  if (length > TEXT_MAX) return undefined;
  for (let i = at; i < at + length; i++) if ((source[i] ?? 0) > 0x7f) return undefined;
  // Spreading the arguments would go through an iterator, which is slower.
  return Reflect.apply(String.fromCharCode, undefined, source.subarray(at, (at += length)));
}

function readList(length: number, depth: number): unknown[] | undefined {
  const list: unknown[] = [];
  for (let i = 0; i < length; i++) {
    const item = readValue(depth + 1);
    if (item === undefined) return undefined;
    list.push(item);
  }
  return list;
}

function readMap(length: number, depth: number): Record<string, unknown> | undefined {
  const map: Record<string, unknown> = {};
  let before = '';
  for (let i = 0; i < length; i++) {
    const name = readName();
    if (name === undefined || !isAfter(name, before) || isSpecial(name)) return undefined;
    const value = readValue(depth + 1);
    if (value === undefined) return undefined;
    map[name] = value;
    before = name;
  }
  return map;
}

/** A cache of recent map keys, indexed by a hash of their characters. The same few keys recur constantly. */
const names: (string | undefined)[] = Array.from({ length: 1024 });

function readName(): string | undefined {
  const head = readByte();
  const length = readNumber(head & 31);
  if (head >> 5 !== TEXT || length < 0) return undefined;
  let sum = length;
  for (let i = at; i < at + length && i < source.length; i++) sum = (sum * 31 + (source[i] ?? 0)) & 1023;
  const known = names[sum];
  if (known !== undefined && isHere(known, length)) {
    at += length;
    return known;
  }
  const name = readText(length);
  if (length < 32) names[sum] = name;
  return name;
}

function isHere(name: string, length: number): boolean {
  if (name.length !== length) return false;
  for (let i = 0; i < length; i++) if (name.charCodeAt(i) !== source[at + i]) return false;
  return true;
}

/** The order of map keys: by length, then by characters. */
function isAfter(name: string, before: string): boolean {
  return name.length === before.length ? name > before : name.length > before.length;
}

/**
 * Keys with a special meaning in JavaScript, or by which the library recognises links made by other copies of
 * itself.
 */
function isSpecial(name: string): boolean {
  return name === '/' || name === 'asCID' || name === '__proto__' || name === '';
}

function readLink(): CID | undefined {
  at -= 1;
  for (const expected of LINK_HEAD) if (readByte() !== expected) return undefined;
  const bytes = source.slice(at, (at += LINK_BYTES));
  const [version, codec, hash, length] = bytes;
  const isOurs = version === 1 && (codec === 0x55 || codec === 0x71) && hash === 0x12 && length === 0x20;
  return isOurs && bytes.length === LINK_BYTES ? CID.decode(bytes) : undefined;
}

/** Large enough for a block of transactions. Larger values are left to the library. */
const target = new Uint8Array(2 * 1024 * 1024);
/**
 * The write offset. It may run past the end of `target`, where writes are ignored; the final check in
 * `encode` detects that.
 */
let length = 0;

function encode(value: unknown): Uint8Array | undefined {
  // A getter on the value may call `encode` itself. The nested call writes after this one's bytes and then
  // resets the offset.
  const from = length;
  try {
    return writeValue(value, 0) && length <= target.length ? target.slice(from, length) : undefined;
  } finally {
    // Wipe the buffer, since the bytes may be secret.
    target.fill(0, from, length);
    length = from;
  }
}

function writeHead(kind: number, value: number): void {
  let size = 0;
  while (value >= (LEAST[size] ?? Number.POSITIVE_INFINITY)) size += 1;
  target[length++] = (kind << 5) | (size === 0 ? value : 23 + size);
  for (let left = size === 0 ? 0 : 1 << (size - 1); left > 0; left--)
    target[length++] = left > 4 ? value / 256 ** (left - 1) : value >>> (8 * (left - 1));
}

function writeBytes(bytes: ArrayLike<number>): boolean {
  if (length + bytes.length > target.length) return false;
  target.set(bytes, length);
  length += bytes.length;
  return true;
}

function writeValue(value: unknown, depth: number): boolean {
  if (typeof value === 'string') return writeText(value);
  if (typeof value === 'number') {
    if (!Number.isSafeInteger(value) || value < 0 || Object.is(value, -0)) return false;
    writeHead(NUMBER, value);
    return true;
  }
  if (value === null || typeof value === 'boolean') {
    target[length++] = value === null ? NULL : value ? TRUE : FALSE;
    return true;
  }
  if (typeof value !== 'object' || depth > DEPTH_MAX) return false;
  if (value instanceof Uint8Array) {
    writeHead(BYTES, value.length);
    return writeBytes(value);
  }
  if (Array.isArray(value)) {
    writeHead(LIST, value.length);
    for (let i = 0; i < value.length; i++) if (!writeValue(value[i], depth + 1)) return false;
    return true;
  }
  if (value instanceof CID)
    return value.bytes.length === LINK_BYTES && writeBytes(LINK_HEAD) && writeBytes(value.bytes);
  const isPlain = Object.getPrototypeOf(value) === Object.prototype;
  return isPlain && writeMap(value as Record<string, unknown>, depth);
}

function writeText(text: string): boolean {
  if (text.length > TEXT_MAX) return false;
  writeHead(TEXT, text.length);
  for (let i = 0; i < text.length; i++) {
    const letter = text.charCodeAt(i);
    if (letter > 0x7f) return false;
    target[length++] = letter;
  }
  return true;
}

function writeMap(map: Record<string, unknown>, depth: number): boolean {
  const fields = Object.keys(map);
  let before = '';
  for (const name of fields) {
    if (!isAfter(name, before)) {
      fields.sort((a, b) => (isAfter(a, b) ? 1 : -1));
      break;
    }
    before = name;
  }
  writeHead(MAP, fields.length);
  for (const name of fields) {
    if (isSpecial(name) || !writeText(name) || !writeValue(map[name], depth + 1)) return false;
  }
  return true;
}
