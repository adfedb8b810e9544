import { decode, encode } from '#crypto';
import { TRANSACTION_BYTES_MAX } from '#consensus/ledger';

const BATCH_BYTES_MAX = 512 * 1024;
const BATCH_TRANSACTIONS_MAX = 256;

/**
 * A batch of transactions in one message between nodes. Without batching, throughput for 1 KB transactions
 * peaks below 1,900 a second.
 */
export interface TransactionBatch {
  readonly transactions: Uint8Array[];
  /** Whether the sender sent the batch directly to every member. */
  readonly isEverywhere: boolean;
}

/** Takes as many transactions from the front of a queue as fit into one message. */
export function takeBatch(queue: Uint8Array[]): Uint8Array[] {
  let bytes = 0;
  let count = 0;
  for (const wire of queue) {
    bytes += wire.length + 8;
    if (count > 0 && (bytes > BATCH_BYTES_MAX || count >= BATCH_TRANSACTIONS_MAX)) break;
    count += 1;
  }
  return queue.splice(0, count);
}

/** @param attempt makes a resent batch differ from the original, since gossip drops duplicates */
export function encodeBatch({ transactions, isEverywhere }: TransactionBatch, attempt = 0): Uint8Array {
  return encode({ attempt, everywhere: isEverywhere, transactions });
}

/** Returns undefined if the bytes are not a batch. */
export function decodeBatch(bytes: Uint8Array): TransactionBatch | undefined {
  try {
    const value = decode(bytes, BATCH_BYTES_MAX + TRANSACTION_BYTES_MAX);
    if (typeof value !== 'object' || value === null || !('transactions' in value)) return undefined;
    const { transactions } = value;
    if (!Array.isArray(transactions) || transactions.length > BATCH_TRANSACTIONS_MAX) return undefined;
    if (!transactions.every((wire) => wire instanceof Uint8Array)) return undefined;
    return { transactions, isEverywhere: 'everywhere' in value && value.everywhere === true };
  } catch {
    return undefined;
  }
}
