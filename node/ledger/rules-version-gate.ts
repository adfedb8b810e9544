import { quorum } from '#consensus';
import {
  membersAt,
  readRuleChange,
  rulesAt,
  type DecodedTransaction,
  type Get,
  type Refusal,
} from '#consensus/ledger';

export interface RulesVersionGateInit {
  readonly get: Get;
  /** The height of the newest block. */
  height(): number;
  /** The newest version of the ledger's rules that this program knows. */
  readonly known: number;
  /**
   * The newest rules version that a member, including this node, reports; undefined if it has not reported
   * one.
   */
  knownBy(node: Uint8Array): number | undefined;
  decode(wire: Uint8Array): DecodedTransaction;
}

/**
 * Tracks which rules apply to the next block, whether this release knows them, and when newer ones may be
 * proposed.
 */
export class RulesVersionGate {
  readonly known: number;
  readonly #init: RulesVersionGateInit;

  constructor(init: RulesVersionGateInit) {
    this.known = init.known;
    this.#init = init;
  }

  /** The rules version of the next block. */
  get version(): number {
    return rulesAt(this.#init.get, this.#init.height() + 1);
  }

  /** The versions for the node's status, including any change that is decided but not yet in force. */
  status(): { inForce: number; known: number; next: { version: number; fromHeight: number } | null } {
    const { get, height } = this.#init;
    const { version, fromHeight } = readRuleChange(get);
    const next = fromHeight > height() + 1 ? { version, fromHeight } : null;
    return { inForce: this.version, known: this.known, next };
  }

  isKnown(): boolean {
    return this.version <= this.known;
  }

  /**
   * Refuses a proposal of newer rules while too many members do not support them; returns undefined for any
   * other transaction. The ledger cannot see which releases its members run, so this is a local check on new
   * blocks, like the timestamp check.
   *
   * A member waits safely under unknown rules, so a quorum is enough and no member can hold up the others.
   */
  unready({ transaction }: DecodedTransaction): Refusal | undefined {
    if (transaction.kind !== 'rules.propose') return undefined;
    const { get, height, knownBy } = this.#init;
    const { version } = transaction.body;
    const members = membersAt(get, height() + 1);
    const unready = members.filter(({ id }) => (knownBy(id) ?? 0) < version);
    const spared = members.length - quorum(members.length);
    if (unready.length <= spared) return undefined;
    const institutions = unready.map(({ name }) => name).join(', ');
    return { ok: false, code: 'rules-not-ready', facts: { version, institutions } };
  }

  /** Whether a new block proposes rules that too few members support. */
  isEarly(transactions: readonly Uint8Array[]): boolean {
    return transactions.some((wire) => {
      try {
        return this.unready(this.#init.decode(wire)) !== undefined;
      } catch {
        // A malformed transaction is refused when the block is executed.
        return false;
      }
    });
  }
}
