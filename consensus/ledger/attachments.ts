import { CID } from '#crypto';
import { KINDS, type Get, type TransactionKind } from './schema/index.ts';
import type { TransactionOf } from './transaction.ts';

/**
 * Sealed blocks that a transaction links, headers of records aside: profiles, reasons, keyring boxes, share boxes, terms.
 * They are small, and every node holds them.
 */
export function attachmentsOf({ kind, body }: TransactionOf<TransactionKind>): CID[] {
  return KINDS[kind].about ? linksIn(body) : [];
}

/** Whose erasure takes the attachments of a transaction along. `get` is of its block or any later one. */
export function personConcerned<K extends TransactionKind>(
  transaction: TransactionOf<K>,
  get: Get,
): Uint8Array {
  return KINDS[transaction.kind].about?.(transaction, get) ?? transaction.sender;
}

function linksIn(value: unknown): CID[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  const link = CID.asCID(value);
  return link === null ? Object.values(value).flatMap(linksIn) : [link];
}
