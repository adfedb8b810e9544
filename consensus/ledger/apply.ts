import type { Backend } from '#crypto';
import { NO_EVIDENCE, recordEvidence, type EvidenceOfBlock } from './block-evidence.ts';
import { execute, judge, type LedgerEvent } from './execute.ts';
import { LedgerError, type Facts, type Refusal, type RefusalCode } from './ledger-error.ts';
import type { LedgerState, StateChange } from './ledger-state.ts';
import { Overlay } from './overlay.ts';
import { readsOf } from './reads.ts';
import type { BlockContext } from './rules/rule.ts';
import { comesLast, RULES_KNOWN, rulesAt } from './schema/index.ts';
import { decodeTransaction, type DecodedTransaction } from './transaction.ts';

/** The result of executing a block: the new state, its changes (sorted by key) and its events (in order). */
export interface Applied {
  readonly state: LedgerState;
  readonly changes: StateChange[];
  readonly events: LedgerEvent[];
}

/**
 * The transaction that makes a block invalid, and why. `index` is -1 if the fault is in the evidence or the whole
 * block.
 */
export interface BlockRefusal {
  readonly ok: false;
  readonly index: number;
  readonly code: RefusalCode;
  readonly facts: Facts;
}

/**
 * Records a block's evidence and runs its transactions (in wire form) in order. If any of them is refused, the block is
 * invalid and nothing changes. The same state, context and transactions give the same root on every machine. A
 * transaction's content never causes an exception.
 */
export function applyTransactions(
  backend: Backend,
  state: LedgerState,
  context: BlockContext,
  transactions: readonly Uint8Array[],
  evidence: EvidenceOfBlock = NO_EVIDENCE,
): ({ readonly ok: true } & Applied) | BlockRefusal {
  const unknown = unknownRules(state, context);
  if (unknown !== undefined) return { ...unknown, index: -1 };
  const block = new Overlay(readsOf(state));
  const events: LedgerEvent[] = [];
  const fault = recordEvidence(backend, block, context, evidence);
  if (fault !== undefined) return { ok: false, index: -1, code: fault, facts: {} };
  let isInLastPart = false;
  for (const [index, wire] of transactions.entries()) {
    const decoded = decodedOrRefusal(wire, context.decode ?? decodeTransaction);
    if ('ok' in decoded) return { ...decoded, index };
    if (isInLastPart && !isLast(decoded))
      return { ok: false, index, code: 'malformed', facts: { field: 'order' } };
    isInLastPart = isLast(decoded);
    const result = execute(backend, block.get, context, decoded);
    if (!result.ok) return { ...result, index };
    block.absorb(result.writes);
    events.push(result.event);
  }
  const changes = block.changes();
  return { ok: true, state: state.with(changes), changes, events };
}

const isLast = ({ transaction }: DecodedTransaction): boolean => comesLast(transaction.kind);

/** Refuses everything at a height whose rules are newer than this program knows. */
function unknownRules(state: LedgerState, context: BlockContext): Refusal | undefined {
  const { height, rulesKnown: known = RULES_KNOWN } = context;
  const version = rulesAt(readsOf(state), height);
  return version <= known ? undefined : { ok: false, code: 'rules-unknown', facts: { version, known } };
}

function decodedOrRefusal(
  wire: Uint8Array,
  decode: (wire: Uint8Array) => DecodedTransaction,
): DecodedTransaction | Refusal {
  try {
    return decode(wire);
  } catch (error) {
    if (error instanceof LedgerError) return { ok: false, code: 'malformed', facts: error.facts };
    throw error;
  }
}

/**
 * Refuses a pending transaction that needs an undecodable entry, which earlier releases could store. No valid block
 * holds such a transaction, and an exception would stop every node that has it queued.
 */
export function refuseIfUnreadable<T>(check: () => T): T | Refusal {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof LedgerError) || error.code !== 'state-malformed') throw error;
    return { ok: false, code: 'not-permitted', facts: { ...error.facts, cause: error.code } };
  }
}

/** Checks whether a transaction would apply as the first of the next block, without changing the state. */
export function checkTransaction(
  backend: Backend,
  state: LedgerState,
  context: BlockContext,
  transaction: DecodedTransaction,
): { readonly ok: true } | Refusal {
  const unknown = unknownRules(state, context);
  if (unknown !== undefined) return unknown;
  const result = refuseIfUnreadable(() => judge(backend, readsOf(state), context, transaction));
  return result.ok ? { ok: true } : result;
}

/** The transactions that a proposer chose for a block, the result of executing them, and those that were refused. */
export interface Selection extends Applied {
  readonly chosen: DecodedTransaction[];
  /**
   * The transactions that were refused. `nonce-ahead` is not final: such a transaction is waiting for an
   * earlier one from the same sender.
   */
  readonly refused: { readonly transaction: DecodedTransaction; readonly refusal: Refusal }[];
}

/**
 * Executes the candidates in order and skips those that are refused, so that a block of `chosen` is always valid. The
 * evidence must have passed `checkEvidence` and report each fault only once. A transaction that precedes its sender's
 * earlier nonce is included right after that one. Kinds that come last (`shownAs`) are moved to the end, and any other
 * kind that follows one of them waits for the next block.
 */
export function selectTransactions(
  backend: Backend,
  state: LedgerState,
  context: BlockContext,
  candidates: readonly DecodedTransaction[],
  evidence: EvidenceOfBlock = NO_EVIDENCE,
): Selection {
  const block = new Overlay(readsOf(state));
  recordEvidence(backend, block, context, evidence);
  const chosen: DecodedTransaction[] = [];
  const events: LedgerEvent[] = [];
  const refused: Selection['refused'] = [];
  const waiting = new Map<string, { transaction: DecodedTransaction; refusal: Refusal }>();
  for (const candidate of candidates.toSorted((a, b) => Number(isLast(a)) - Number(isLast(b)))) {
    let next: DecodedTransaction | undefined = candidate;
    while (next !== undefined) {
      const transaction: DecodedTransaction = next;
      next = undefined;
      const result = refuseIfUnreadable(() => execute(backend, block.get, context, transaction));
      const { sender, nonce } = transaction.transaction;
      if (result.ok) {
        block.absorb(result.writes);
        chosen.push(transaction);
        events.push(result.event);
        const follower = slotOf(sender, nonce + 1);
        next = waiting.get(follower)?.transaction;
        if (next && isLast(transaction) && !isLast(next)) next = undefined;
        else waiting.delete(follower);
      } else if (result.code === 'nonce-ahead' && !waiting.has(slotOf(sender, nonce))) {
        waiting.set(slotOf(sender, nonce), { transaction, refusal: result });
      } else {
        refused.push({ transaction, refusal: result });
      }
    }
  }
  refused.push(...waiting.values());
  const changes = block.changes();
  return { state: state.with(changes), changes, events, chosen, refused };
}

function slotOf(sender: Uint8Array, nonce: number): string {
  return `${sender.join()}/${nonce}`;
}
