import { CID } from '#crypto';
import { KINDS, type Get, type TransactionKind } from './schema/index.ts';
import type { TransactionOf } from './transaction.ts';

/**
 * The sealed blocks that a transaction links, other than record headers: profiles, reasons, keyring boxes, share boxes
 * and terms. They are small, and every node stores them.
 */
export function attachmentsOf({ kind, body }: TransactionOf<TransactionKind>): CID[] {
  return KINDS[kind].about ? linksIn(body) : [];
}

/** The person whose erasure also deletes a transaction's attachments. `get` reads the state at its block or later. */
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
