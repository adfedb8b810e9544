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
  /** Of the newest block. */
  height(): number;
  /** The newest version of the ledger's rules that this program knows. */
  readonly known: number;
  /** The newest that a member's node says it knows, this one included; undefined while it has said nothing. */
  knownBy(node: Uint8Array): number | undefined;
  decode(wire: Uint8Array): DecodedTransaction;
}

/** Which rules the next block is judged by, whether this program knows them, and when newer ones may be proposed. */
export class RulesVersionGate {
  readonly known: number;
  readonly #init: RulesVersionGateInit;

  constructor(init: RulesVersionGateInit) {
    this.known = init.known;
    this.#init = init;
  }

  /** Of the next block. */
  get version(): number {
    return rulesAt(this.#init.get, this.#init.height() + 1);
  }

  /** What people are shown: the change that was decided and is still to come, if there is one. */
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
   * Why a proposal of newer rules may not go into a block yet; undefined for any other transaction. No ledger can see
   * which programs its members run, so this is no rule of the ledger but what each node asks of a new block, as it asks for
   * its time.
   *
   * While version 1 is in force, a member may run the first release, which knows no such proposals: it refuses the block,
   * and stops at it when the others commit it. So until then everybody has to be ready. Later nodes know the proposal
   * itself and wait in order when they do not know the rules, so a quorum is enough and nobody can hold up the others.
   */
  unready({ transaction }: DecodedTransaction): Refusal | undefined {
    if (transaction.kind !== 'rules.propose') return undefined;
    const { get, height, knownBy } = this.#init;
    const { version } = transaction.body;
    const members = membersAt(get, height() + 1);
    const unready = members.filter(({ id }) => (knownBy(id) ?? 0) < version);
    const spared = this.version === 1 ? 0 : members.length - quorum(members.length);
    if (unready.length <= spared) return undefined;
    const institutions = unready.map(({ name }) => name).join(', ');
    return { ok: false, code: 'rules-not-ready', facts: { version, institutions } };
  }

  /** True for a new block with a proposal that comes too early. */
  isEarly(transactions: readonly Uint8Array[]): boolean {
    return transactions.some((wire) => {
      try {
        return this.unready(this.#init.decode(wire)) !== undefined;
      } catch {
        // What is malformed is refused when it is executed.
        return false;
      }
    });
  }
}
