import { DOMAIN, encode, hash, signTagged, verifyTagged, type Backend } from '#crypto';
import { HEIGHT_MAX, NONCE_MAX, SIGNATURE_BYTES, TRANSACTION_BYTES_MAX } from './bounds.ts';
import { bytesToText } from './map/tree.ts';
import { KINDS, TRANSACTION_KINDS, type Bodies, type TransactionKind } from './schema/index.ts';
import {
  bytesShape,
  decodeShape,
  idShape,
  integerShape,
  listShape,
  objectShape,
  oneOfOrUnknown,
  ShapeError,
} from './shape.ts';

/** A transaction of one kind. The signature covers every field. */
export interface TransactionOf<K extends TransactionKind> {
  readonly version: 1;
  /** The 32-byte chain id. A transaction for another chain is refused. */
  readonly chainId: Uint8Array;
  /** Person or device id, 32 bytes. */
  readonly sender: Uint8Array;
  /** The sender's next nonce, exactly (see `readNonce`). The registration has nonce 0. */
  readonly nonce: number;
  /** The last height at which the transaction may be committed, at most EXPIRY_HEIGHTS_MAX ahead. */
  readonly expiresAtHeight: number;
  readonly kind: K;
  readonly body: Bodies[K];
}

export type Transaction = { [K in TransactionKind]: TransactionOf<K> }[TransactionKind];

/** A well-formed but unverified transaction. See `verifyTransaction` and `checkTransaction`. */
export interface DecodedTransaction {
  readonly transaction: Transaction;
  /** hash(DOMAIN.transaction, wire): the id of the transaction. */
  readonly hash: Uint8Array;
  /** Canonical DAG-CBOR `[signedBytes, signature]`. */
  readonly wire: Uint8Array;
  readonly signedBytes: Uint8Array;
  readonly signature: Uint8Array;
}

const partShape = bytesShape(1, TRANSACTION_BYTES_MAX);
const wireShape = listShape(partShape, 2, 2);
const signatureShape = bytesShape(SIGNATURE_BYTES);
const envelopeShape = objectShape<{
  version: number;
  chainId: Uint8Array;
  sender: Uint8Array;
  nonce: number;
  expiresAtHeight: number;
  kind: TransactionKind | 'unknown';
  body: unknown;
}>({
  version: integerShape(1, 1),
  chainId: idShape,
  sender: idShape,
  nonce: integerShape(0, NONCE_MAX),
  expiresAtHeight: integerShape(1, HEIGHT_MAX),
  kind: oneOfOrUnknown(TRANSACTION_KINDS),
  body: (value) => value,
});

/** Canonical bytes that the sender signs. */
export function encodeTransaction(transaction: Transaction): Uint8Array {
  const { version, chainId, sender, nonce, expiresAtHeight, kind, body } = transaction;
  return encode({ version, chainId, sender, nonce, expiresAtHeight, kind, body });
}

/** The wire form: canonical DAG-CBOR `[signedBytes, signature]`, signed under DOMAIN.transactionSignature. */
export function signTransaction(
  backend: Backend,
  transaction: Transaction,
  secretKey: Uint8Array,
): Uint8Array {
  const signedBytes = encodeTransaction(transaction);
  return encode([signedBytes, signTagged(backend, DOMAIN.transactionSignature, signedBytes, secretKey)]);
}

/** The id of a transaction: the 32-byte hash of its wire form. */
export function hashTransaction(wire: Uint8Array): Uint8Array {
  return hash(DOMAIN.transaction, wire);
}

/**
 * Decodes a wire transaction of at most TRANSACTION_BYTES_MAX bytes, checking its shape, bounds and canonical form.
 * Throws LedgerError('transaction-malformed') with the field that failed.
 */
export function decodeTransaction(wire: Uint8Array): DecodedTransaction {
  return decodeWithId(wire, hashTransaction(wire));
}

/** A transaction from a later version of the rules: its kind is new, or its body has a different shape. */
export interface UnknownTransaction {
  readonly transaction: {
    readonly kind: 'unknown';
    readonly sender: Uint8Array;
    readonly body: Readonly<Record<string, unknown>>;
  };
  readonly hash: Uint8Array;
}

/**
 * Like `decodeTransaction`, but tolerates unknown transactions, for clients that scan certified blocks. Nodes
 * never use it.
 * @throws LedgerError `transaction-malformed` if the envelope itself is invalid
 */
export function decodeAnyTransaction(wire: Uint8Array): DecodedTransaction | UnknownTransaction {
  try {
    return decodeTransaction(wire);
  } catch {
    const { sender, body } = decodeShape(MALFORMED, splitWire(wire)[0], TRANSACTION_BYTES_MAX, (value) =>
      envelopeShape(value, 'transaction'),
    );
    const fields = typeof body === 'object' ? { ...body } : {};
    return { transaction: { kind: 'unknown', sender, body: fields }, hash: hashTransaction(wire) };
  }
}

export const isKnownTransaction = (one: DecodedTransaction | UnknownTransaction): one is DecodedTransaction =>
  one.transaction.kind !== 'unknown';

const MALFORMED = 'transaction-malformed';

const splitWire = (wire: Uint8Array): readonly [signedBytes: Uint8Array, signature: Uint8Array] =>
  decodeShape(MALFORMED, wire, TRANSACTION_BYTES_MAX, (value) => {
    const parts = wireShape(value, 'wire');
    return [partShape(parts[0], 'signedBytes'), signatureShape(parts[1], 'signature')] as const;
  });

function decodeWithId(wire: Uint8Array, id: Uint8Array): DecodedTransaction {
  const [signedBytes, signature] = splitWire(wire);
  const transaction = decodeShape(MALFORMED, signedBytes, TRANSACTION_BYTES_MAX, (value) => {
    const envelope = envelopeShape(value, 'transaction');
    if (envelope.kind === 'unknown') throw new ShapeError('kind');
    envelope.body = KINDS[envelope.kind].body(envelope.body, 'body');
    return envelope as Transaction;
  });
  return { transaction, hash: id, wire, signedBytes, signature };
}

/** Limit on the wire bytes that a `TransactionDecoder` caches. A decoded anchor takes 19 times as much memory. */
export const DECODED_BYTES_MAX = 4 * 1024 * 1024;

/**
 * A cache entry. Eviction clears `decoded`, or the WeakMap would keep it alive until the next full garbage collection.
 */
interface Remembered {
  readonly name: string;
  decoded: DecodedTransaction | undefined;
}

/**
 * `decodeTransaction` with a cache by transaction id, so that a node decodes a transaction only once while it is
 * submitted, proposed and committed. Results are shared and must not be modified.
 */
export class TransactionDecoder {
  readonly #known = new Map<string, Remembered>();
  /** Lookup by array identity, which avoids hashing bytes that are decoded repeatedly while their block is built. */
  readonly #byIdentity = new WeakMap<Uint8Array, Remembered>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number = DECODED_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /** @throws LedgerError `transaction-malformed`; failures are not cached */
  decode(wire: Uint8Array): DecodedTransaction {
    return this.#byIdentity.get(wire)?.decoded ?? this.#decodeOnce(wire);
  }

  /**
   * Like `decode`, but adds nothing to the cache. A pass over old blocks would fill it with entries that nobody evicts.
   */
  peek(wire: Uint8Array): DecodedTransaction {
    return this.#byIdentity.get(wire)?.decoded ?? decodeTransaction(wire);
  }

  /** Evicts these arrays, which will not be decoded again. */
  forget(wires: readonly Uint8Array[]): void {
    for (const wire of wires) this.#drop(this.#byIdentity.get(wire));
  }

  #decodeOnce(wire: Uint8Array): DecodedTransaction {
    const id = hashTransaction(wire);
    const name = bytesToText(id);
    const known = this.#known.get(name);
    const decoded = known?.decoded ?? decodeWithId(wire, id);
    const remembered = known ?? { name, decoded };
    this.#byIdentity.set(wire, remembered);
    if (known !== undefined) return decoded;
    this.#known.set(name, remembered);
    this.#bytes += wire.length;
    if (this.#bytes <= this.#bytesMax) return decoded;
    for (const oldest of this.#known.values()) if (this.#drop(oldest) <= this.#bytesMax) break;
    return decoded;
  }

  /** Evicts an entry, and returns the number of bytes that remain cached. */
  #drop(remembered: Remembered | undefined): number {
    if (remembered?.decoded === undefined) return this.#bytes;
    this.#known.delete(remembered.name);
    this.#bytes -= remembered.decoded.wire.length;
    remembered.decoded = undefined;
    return this.#bytes;
  }
}

/** True when `publicKey` (the sender's, 32 bytes) made the signature. */
export function verifyTransactionSignature(
  backend: Backend,
  decoded: DecodedTransaction,
  publicKey: Uint8Array,
): boolean {
  return verifyTagged(
    backend,
    DOMAIN.transactionSignature,
    decoded.signedBytes,
    decoded.signature,
    publicKey,
  );
}

/**
 * Reads do not count as changes. Otherwise, whenever one clinician checked a patient, the others would be
 * prompted to check again.
 */
export const READINGS: ReadonlySet<TransactionKind> = new Set<TransactionKind>([
  'access.report',
  'access.request',
  'access.search',
  'key.request',
]);
