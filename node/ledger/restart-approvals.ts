/**
 * Counts the administrators' approvals of a restart. They are read from the mempool, because no block can be
 * committed until the restart happens.
 */
import { equalBytes, toHex } from '#crypto';
import {
  membershipMajority,
  readPerson,
  validatorsAt,
  type DecodedTransaction,
  type Get,
} from '#consensus/ledger';
import type { RestartApproval } from '../consensus/ports.ts';

export interface PendingApproval extends RestartApproval {
  readonly decoded: DecodedTransaction;
}

/** Returns the approvals for exactly this head among the transactions that are valid for the next block. */
export function approvalsOfHead(
  transactions: readonly DecodedTransaction[],
  get: Get,
  head: { readonly height: number; readonly hash: Uint8Array },
): PendingApproval[] {
  return transactions.flatMap((decoded) => {
    const { transaction } = decoded;
    if (transaction.kind !== 'network.restart') return [];
    const { term, height, hash, journal } = transaction.body;
    const institution = readPerson(get, transaction.sender)?.home;
    const isCurrent = height === head.height && equalBytes(hash, head.hash);
    return isCurrent && institution !== undefined ? [{ term, institution, journal, decoded }] : [];
  });
}

/** The approvals of the highest term on which more than two thirds of the members agree; empty when there is none. */
export function agreedApprovals(
  approvals: readonly PendingApproval[],
  get: Get,
  height: number,
): PendingApproval[] {
  if (approvals.length === 0) return [];
  const needed = membershipMajority(validatorsAt(get, height + 1).length);
  const byTerm = [...Map.groupBy(approvals, ({ term }) => term)].toSorted(([a], [b]) => b - a);
  const agreed = byTerm.find(([, same]) => new Set(same.map((one) => toHex(one.institution))).size >= needed);
  return agreed?.[1] ?? [];
}
