import { DOMAIN, encode, hash, recordIdOf, toHex, verifyTagged, type Backend, type CID } from '#crypto';
import { hashedOnce } from '../hashed-once.ts';
import type { Facts, RefusalCode } from './ledger-error.ts';
import { readInstitution, type Get, type Receipt } from './schema/index.ts';
import type { TransactionOf } from './transaction.ts';

/** The records that a transaction anchors, in its order, with their ids. */
export const anchoredIn = hashedOnce(({ sender, body }: TransactionOf<'record.anchor'>) =>
  body.records.map((record) => ({ ...record, recordId: recordIdOf(body.patient, sender, record.nonce) })),
);

/** A header and the record that it names. */
export interface StoredRecord {
  readonly recordId: Uint8Array;
  readonly header: CID;
}

/**
 * The 32 bytes that a storage receipt signs (DOMAIN.receipt, with the validator key). They cover the chain, the
 * patient, and each record of the batch with its header, in order. The signer asserts that it durably stores these
 * headers and everything that they link, and that each header names this patient and this record. An id belongs to one
 * writer, so somebody who intercepts a header cannot get receipts for it under another record.
 */
export function storedHashOf(
  chainId: Uint8Array,
  patient: Uint8Array,
  records: readonly StoredRecord[],
): Uint8Array {
  const named = records.map(({ recordId, header }) => [recordId, header]);
  return hash(DOMAIN.stored, chainId, patient, encode(named));
}

/** Checks that every receipt is valid and from a different institution. The rule checks their number and membership. */
export function receiptFault(
  backend: Backend,
  get: Get,
  storedHash: Uint8Array,
  receipts: readonly Receipt[],
): { code: RefusalCode; facts: Facts } | undefined {
  const seen = new Set<string>();
  for (const { node, signature } of receipts) {
    const key = seen.has(toHex(node)) ? undefined : readInstitution(get, node)?.validatorKey;
    seen.add(toHex(node));
    if (key === undefined || !verifyTagged(backend, DOMAIN.receipt, storedHash, signature, key)) {
      return { code: 'receipt-invalid', facts: { node: toHex(node) } };
    }
  }
  return undefined;
}
