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
 * What a storage receipt is signed over (DOMAIN.receipt, with the validator key): 32 bytes that name the chain, the
 * patient and every record of the batch with its header, in order. Who signs says: "I hold these headers and all that
 * they link to, durably, and each header names this patient and this record". Since an id belongs to one writer, a
 * header that somebody saw on its way has receipts for its own record alone.
 */
export function storedHashOf(
  chainId: Uint8Array,
  patient: Uint8Array,
  records: readonly StoredRecord[],
): Uint8Array {
  const named = records.map(({ recordId, header }) => [recordId, header]);
  return hash(DOMAIN.stored, chainId, patient, encode(named));
}

/** Every receipt must be good and of another institution. Whether they are enough, of members, the rule says. */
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
