import { CID, decode, SEAL_PUBLIC_KEY_BYTES, type PublicKeys } from '#crypto';
import { LedgerError, type LedgerErrorCode } from './ledger-error.ts';

/** Turns a decoded value into `T` or throws `ShapeError` with the name of the field. */
export type Shape<T> = (value: unknown, field: string) => T;

export type ValueOf<S extends Shape<unknown>> = ReturnType<S>;
export type Fields = Readonly<Record<string, Shape<unknown>>>;
export type ValuesOf<F extends Fields> = { -readonly [Name in keyof F]: ValueOf<F[Name]> };

/** A read-only view of `T`, for values that a caller passes in. */
export type Given<T> = T extends Uint8Array | CID
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Given<Item>[]
    : { [Name in keyof T]: Given<T[Name]> };

/** Internal to the ledger. Callers convert it to a `LedgerError` that says what was being decoded. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError';
  readonly field: string;

  constructor(field: string) {
    super(field);
    this.field = field;
  }
}

/** A byte string of `lengthMin..lengthMax` bytes. */
export function bytesShape(lengthMin: number, lengthMax: number = lengthMin): Shape<Uint8Array> {
  return (value, field) => {
    if (!(value instanceof Uint8Array) || value.length < lengthMin || value.length > lengthMax) {
      throw new ShapeError(field);
    }
    return value;
  };
}

/** 32 bytes: an id or a hash. */
export const idShape = bytesShape(32);

/** A safe integer in `min..max`. */
export function integerShape(min: number, max: number): Shape<number> {
  return (value, field) => {
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || value > max) {
      throw new ShapeError(field);
    }
    return value;
  };
}

/** A string of `lengthMin..lengthMax` UTF-16 code units. */
export function textShape(lengthMin: number, lengthMax: number): Shape<string> {
  return (value, field) => {
    if (typeof value !== 'string' || value.length < lengthMin || value.length > lengthMax)
      throw new ShapeError(field);
    return value;
  };
}

/** One of a fixed list of values. */
export function oneOf<const W extends readonly (string | boolean)[]>(words: W): Shape<W[number]> {
  return (value, field) => {
    const found = words.find((word) => word === value);
    if (found === undefined) throw new ShapeError(field);
    return found;
  };
}

/**
 * One of a fixed list of strings, or `unknown` for a string that a later version of the rules wrote. Use it only for
 * state on which no rule depends.
 */
export function oneOfOrUnknown<const W extends readonly string[]>(words: W): Shape<W[number] | 'unknown'> {
  const text = textShape(1, 64);
  return (value, field) => {
    const word = text(value, field);
    return words.includes(word) ? word : 'unknown';
  };
}

/** A list of `countMin..countMax` items. */
export function listShape<T>(item: Shape<T>, countMin: number, countMax: number): Shape<T[]> {
  return (value, field) => {
    if (!Array.isArray(value) || value.length < countMin || value.length > countMax)
      throw new ShapeError(field);
    return value.map((entry: unknown) => item(entry, field));
  };
}

/** `null` or the shape. */
export function orNull<T>(shape: Shape<T>): Shape<T | null> {
  return (value, field) => (value === null ? null : shape(value, field));
}

const CODEC_RAW = 0x55;
const CODEC_DAG_CBOR = 0x71;
const SHA2_256 = 0x12;

/** A CIDv1 with sha2-256 over raw or DAG-CBOR bytes, which is the only kind of link that this project uses. */
export const linkShape: Shape<CID> = (value, field) => {
  const cid = CID.asCID(value);
  if (cid === null || cid.version !== 1 || cid.multihash.code !== SHA2_256 || cid.multihash.size !== 32) {
    throw new ShapeError(field);
  }
  if (cid.code !== CODEC_RAW && cid.code !== CODEC_DAG_CBOR) throw new ShapeError(field);
  return cid;
};

/** A map with exactly the given keys. */
export function objectShape<T extends object>(fields: { [K in keyof T]: Shape<T[K]> }): Shape<T> {
  const names = Object.keys(fields) as (keyof T & string)[];
  return (value, field) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) {
      throw new ShapeError(field);
    }
    const given = value as Record<string, unknown>;
    if (Object.keys(given).length !== names.length) throw new ShapeError(field);
    const result: Partial<T> = {};
    for (const name of names) {
      if (!Object.hasOwn(given, name)) throw new ShapeError(name);
      result[name] = fields[name](given[name], name);
    }
    return result as T;
  };
}

/**
 * Public keys (SCHEME 3) of 32, 1216 (X-Wing), 32 and 64 bytes. This checks lengths; `verifyPublicKeys` checks content.
 */
export const publicKeysShape: Shape<PublicKeys> = objectShape<PublicKeys>({
  sign: idShape,
  seal: bytesShape(SEAL_PUBLIC_KEY_BYTES),
  delegate: idShape,
  possession: bytesShape(64),
});

/**
 * Decodes canonical DAG-CBOR of at most `bytesMax` bytes and checks its shape. Throws LedgerError(code) with the bad
 * field.
 */
export function decodeShape<T>(
  code: LedgerErrorCode,
  bytes: Uint8Array,
  bytesMax: number,
  shape: (value: unknown) => T,
): T {
  try {
    return shape(decode(bytes, bytesMax));
  } catch (error) {
    throw new LedgerError(code, { field: error instanceof ShapeError ? error.field : 'encoding' }, error);
  }
}
