import { DOMAIN, encode, equalBytes, hash, utf8 } from '#crypto';
import { bytesToText } from '../map/tree.ts';
import { decodeShape, listShape, type Fields, type Given, type ValuesOf } from '../shape.ts';
import type { Id } from './field.ts';

/**
 * Reads a state value. A node passes `readsOf(state)`, a client `provenReader(values)`. What readers give must
 * not be changed.
 */
export type Get = (key: Uint8Array) => Uint8Array | undefined;

/** Bytes go into a key as they are, a number as 8 bytes, big-endian; a word at the end lengthens the label: `label/word`. */
type KeyPart = Uint8Array | number | string;

interface Codec<T> {
  encode(value: Given<T>): Uint8Array;
  /** @throws LedgerError `state-malformed` */
  decode(bytes: Uint8Array): T;
}

/** One kind of value of the state: where it lies and how it is written, the same for nodes and clients. */
export interface Entry<Parts extends KeyPart[], T> extends Codec<T> {
  /** hash(DOMAIN.stateKey, label, parts...), 32 bytes. */
  readonly key: (...parts: Parts) => Uint8Array;
  /** Undefined when there is none. @throws LedgerError `state-malformed` */
  readonly read: (get: Get, ...parts: Parts) => T | undefined;
  write(state: { put(key: Uint8Array, value: Uint8Array): void }, ...rest: [...Parts, Given<T>]): void;
}

export type EntryOf<E extends { decode(bytes: Uint8Array): unknown }> = ReturnType<E['decode']>;

export interface Place<Parts extends KeyPart[]> {
  readonly key: (...parts: Parts) => Uint8Array;
  /** A list of these fields, in this order. The newest `remembered` values are decoded once. */
  holds<F extends Fields>(bytesMax: number, fields: F, remembered?: number): Entry<Parts, ValuesOf<F>>;
  /** The 32 bytes themselves. */
  holdsId(): Entry<Parts, Id>;
}

/** Declares an entry: `at<[patient: Id]>('kits', 1).holds(16, { serial: countShape })`. No two have one label. */
export function at<Parts extends KeyPart[]>(label: string, count: Parts['length']): Place<Parts> {
  const key = keysOf(label, count);
  const entryOf = <T>(codec: Codec<T>): Entry<Parts, T> => ({
    ...codec,
    key,
    read: (get, ...parts) => {
      const bytes = get(key(...parts));
      return bytes === undefined ? undefined : codec.decode(bytes);
    },
    write: (state, ...rest) => state.put(key(...(rest as KeyPart[])), codec.encode(rest[count] as Given<T>)),
  });
  return {
    key,
    holds: (bytesMax, fields, remembered) => {
      const codec = listCodec(label, bytesMax, fields);
      return entryOf(remembered === undefined ? codec : remembering(codec, remembered));
    },
    holdsId: () => entryOf<Id>({ encode: (id) => id, decode: (id) => id }),
  };
}

/**
 * What comes after `count` parts is none: `ids.map(key)` hands over more. The checks of a transaction ask for the same few
 * keys again and again, so the last one of no part, or of one id, is kept.
 */
function keysOf(label: string, count: number): (...parts: KeyPart[]) => Uint8Array {
  const labelBytes = utf8(label);
  const lastId = new Uint8Array(32);
  let last: Uint8Array | undefined;
  return (...parts) => {
    if (count === 0) return (last ??= hash(DOMAIN.stateKey, labelBytes));
    const end = parts[count - 1];
    if (count === 1 && end instanceof Uint8Array && end.length === 32) {
      if (last !== undefined && equalBytes(lastId, end)) return last;
      lastId.set(end);
      return (last = hash(DOMAIN.stateKey, labelBytes, end));
    }
    const name = typeof end === 'string' ? utf8(`${label}/${end}`) : labelBytes;
    const rest = parts.slice(0, count).filter((part) => typeof part !== 'string');
    return hash(DOMAIN.stateKey, name, ...rest.map(bytesOf));
  };
}

function bytesOf(part: Uint8Array | number): Uint8Array {
  if (typeof part !== 'number') return part;
  const bytes = new Uint8Array(8);
  for (let i = 7, left = part; left > 0; i -= 1, left = Math.floor(left / 256)) bytes[i] = left % 256;
  return bytes;
}

function listCodec<F extends Fields>(label: string, bytesMax: number, fields: F): Codec<ValuesOf<F>> {
  const shapes = Object.entries(fields);
  const list = listShape((value: unknown) => value, shapes.length, shapes.length);
  return {
    encode: (value) => encode(shapes.map(([name]) => (value as Record<string, unknown>)[name])),
    decode: (bytes) =>
      decodeShape('state-malformed', bytes, bytesMax, (decoded) => {
        const values = list(decoded, label);
        const result: Record<string, unknown> = {};
        for (const [i, [name, shape]] of shapes.entries())
          result[name] = shape(values[i], `${label}.${name}`);
        return result as ValuesOf<F>;
      }),
  };
}

/**
 * A codec that remembers the newest `max` values it decoded, by their bytes, for entries that nearly every transaction
 * reads and few change. Decoding is a function of the bytes alone, so nothing depends on what is remembered. The same
 * bytes give the same object: it is frozen, with its lists.
 */
export function remembering<T extends object>(codec: Codec<T>, max: number): Codec<T> {
  const known = new Map<string, T>();
  // `readsOf` gives the same array for each read of an entry, and nobody changes what he has read.
  const same = new WeakMap<Uint8Array, T>();
  const decode = (bytes: Uint8Array): T => {
    const text = bytesToText(bytes);
    const found = known.get(text);
    if (found !== undefined) return found;
    const value = codec.decode(bytes);
    for (const part of Object.values(value)) if (Array.isArray(part)) Object.freeze(part);
    known.set(text, Object.freeze(value));
    if (known.size > max) {
      const oldest = known.keys().next();
      if (!oldest.done) known.delete(oldest.value);
    }
    return value;
  };
  return {
    encode: (value) => codec.encode(value),
    decode: (bytes) => {
      let value = same.get(bytes);
      if (value === undefined) same.set(bytes, (value = decode(bytes)));
      return value;
    },
  };
}
