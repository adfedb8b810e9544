import { expectInteger, expectList, expectMap } from '#crypto';
import { BLOCK_TRANSACTIONS_MAX } from '#consensus';
import type { TransactionProof } from '#consensus/ledger';
import { expectProofBytes } from './assert-proof.ts';

/** A transaction with its proof of inclusion: the block's header and certificate, and the Merkle path. */
export interface CommittedTransaction {
  readonly transaction: Uint8Array;
  readonly header: Uint8Array;
  readonly certificate: Uint8Array;
  readonly place: TransactionProof;
}

/** The fields to encode as canonical DAG-CBOR. Callers may add their own. */
export function committedTransactionFields({
  transaction,
  header,
  certificate,
  place,
}: CommittedTransaction): object {
  const { index, count, path } = place;
  return { transaction, header, certificate, index, count, path: [...path] };
}

export const COMMITTED_FIELDS = ['transaction', 'header', 'certificate', 'index', 'count', 'path'] as const;

/** Checks only the shape. @throws CryptoError `encoding`, ClientError `proof-invalid` */
export function parseCommittedTransaction(value: unknown): CommittedTransaction {
  return committedTransactionFromFields(expectMap(value, [...COMMITTED_FIELDS], 'committed'));
}

export function committedTransactionFromFields(map: Readonly<Record<string, unknown>>): CommittedTransaction {
  return {
    transaction: expectProofBytes(map['transaction']),
    header: expectProofBytes(map['header']),
    certificate: expectProofBytes(map['certificate']),
    place: {
      index: expectInteger(map['index'], 0, BLOCK_TRANSACTIONS_MAX - 1, 'index'),
      count: expectInteger(map['count'], 1, BLOCK_TRANSACTIONS_MAX, 'count'),
      path: expectList(map['path'], 0, 32, 'path').map(expectProofBytes),
    },
  };
}
