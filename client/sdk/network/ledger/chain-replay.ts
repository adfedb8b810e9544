import { SerialQueue } from '#base';
import { equalBytes, toHex } from '#crypto';
import { roundInTerm } from '#consensus';
import { applyTransactions, genesisState, validatorsAt, type LedgerState } from '#consensus/ledger';
import { decodeCertifiedTransaction, type CertifiedBlock } from './certified-blocks.ts';
import { eventDetails, type ReplayedEvent } from './event-details.ts';
import { ClientError } from '#node/api';
import type { NetworkClient } from '../network-client.ts';
import type { CallOptions } from '../transport/call-options.ts';

/**
 * The maximum number of events that a replay keeps in memory. Audit a longer chain with `phr audit` and your
 * own node.
 */
export const REPLAY_EVENTS_MAX = 250_000;

export interface ReplayReport {
  readonly blocks: number;
  readonly transactions: number;
  readonly height: number;
  /** The hash of the newest block. */
  readonly hash: Uint8Array;
  readonly timeMs: number;
  readonly stateRoot: Uint8Array;
  /** The lowest and highest number of validators that signed a block. */
  readonly signersMin: number;
  readonly signersMax: number;
  /** The number of blocks that needed more than one round. */
  readonly laterRounds: number;
  /** For each validator (hex id), the number of blocks that it signed and the height of the last one. */
  readonly signed: ReadonlyMap<string, { readonly count: number; readonly last: number }>;
  /** Blocks proposed, by validator index in the header. */
  readonly proposers: ReadonlyMap<number, number>;
  /** Blocks proposed, by the validator's hex id. An index changes with the members. @internal */
  readonly proposed: ReadonlyMap<string, number>;
}

/**
 * Re-executes the ledger from the genesis. It checks every certificate, parent link, signature and rule, and
 * compares each block's state root with the one that the quorum signed. It trusts only the genesis. It cannot
 * detect transactions that a quorum of more than 2/3 agreed to leave out. Only an active professional may read the
 * whole chain.
 */
export class ChainReplay {
  readonly #client: Pick<NetworkClient, 'backend' | 'chain' | 'chainId' | 'genesis'>;
  readonly #events: ReplayedEvent[] = [];
  readonly #proposers = new Map<number, number>();
  readonly #proposed = new Map<string, number>();
  readonly #signed = new Map<string, { count: number; last: number }>();
  #state: LedgerState;
  #newest: CertifiedBlock | undefined;
  #transactions = 0;
  #signers = { min: Number.POSITIVE_INFINITY, max: 0 };
  #laterRounds = 0;
  readonly #queue = new SerialQueue();

  constructor(client: Pick<NetworkClient, 'backend' | 'chain' | 'chainId' | 'genesis'>) {
    this.#client = client;
    this.#state = genesisState(client.genesis);
  }

  /** The events in ledger order. */
  get events(): readonly ReplayedEvent[] {
    return this.#events;
  }

  /** The height of the newest replayed block; 0 before the first. */
  get height(): number {
    return this.#newest?.header.height ?? 0;
  }

  /** The locally computed state after the newest replayed block. */
  get state(): LedgerState {
    return this.#state;
  }

  /**
   * Replays the blocks up to the newest one.
   *
   * @throws ClientError `proof-invalid`, with the height, if the node's chain breaks the rules;
   * `rules-unknown`
   */
  catchUp(options: CallOptions = {}): Promise<ReplayReport> {
    return this.#queue.run(() => this.#catchUpNow(options));
  }

  async #catchUpNow(options: CallOptions): Promise<ReplayReport> {
    const known = this.#newest;
    const range = { from: (known?.header.height ?? 0) + 1, ...(known ? { parent: known.hash } : {}) };
    for await (const block of this.#client.chain.blocks(range, options)) this.#apply(block);
    return this.report;
  }

  #apply(block: CertifiedBlock): void {
    const { backend, chainId, genesis } = this.#client;
    const { height, time: timeMs, stateRoot, proposer } = block.header;
    const context = { chainId, genesis, height, timeMs };
    const reporter = validatorsAt((key) => this.#state.get(key), height)[proposer]?.id ?? new Uint8Array(32);
    const evidence = { reporter, items: block.evidence };
    const applied = applyTransactions(backend, this.#state, context, block.transactions, evidence);
    if (!applied.ok && applied.code === 'rules-unknown')
      throw new ClientError('rules-unknown', { what: 'rules', height, ...applied.facts });
    if (!applied.ok) throw new ClientError('proof-invalid', { what: `transaction: ${applied.code}`, height });
    if (!equalBytes(applied.state.root, stateRoot))
      throw new ClientError('proof-invalid', { what: 'state root', height });
    if (this.#events.length + applied.events.length > REPLAY_EVENTS_MAX)
      throw new ClientError('input-invalid', { what: 'a longer chain than a replay keeps', height });
    for (const [i, wire] of block.transactions.entries()) {
      const event = applied.events[i];
      if (event !== undefined)
        this.#events.push({ ...event, ...eventDetails(decodeCertifiedTransaction(wire).transaction) });
    }
    this.#state = applied.state;
    this.#newest = block;
    this.#transactions += block.transactions.length;
    this.#proposers.set(proposer, (this.#proposers.get(proposer) ?? 0) + 1);
    this.#proposed.set(toHex(reporter), (this.#proposed.get(toHex(reporter)) ?? 0) + 1);
    for (const id of block.signers.map(toHex))
      this.#signed.set(id, { count: (this.#signed.get(id)?.count ?? 0) + 1, last: height });
    const { min, max } = this.#signers;
    this.#signers = { min: Math.min(min, block.signers.length), max: Math.max(max, block.signers.length) };
    if (roundInTerm(block.round) > 0) this.#laterRounds += 1;
  }

  /** Statistics of the blocks replayed so far. */
  get report(): ReplayReport {
    const newest = this.#newest;
    const { chainId, genesis } = this.#client;
    return {
      blocks: newest?.header.height ?? 0,
      transactions: this.#transactions,
      height: newest?.header.height ?? 0,
      hash: newest?.hash ?? chainId,
      timeMs: newest?.header.time ?? genesis.timeMs,
      stateRoot: this.#state.root,
      signersMin: Number.isFinite(this.#signers.min) ? this.#signers.min : 0,
      signersMax: this.#signers.max,
      laterRounds: this.#laterRounds,
      signed: this.#signed,
      proposers: this.#proposers,
      proposed: this.#proposed,
    };
  }
}
