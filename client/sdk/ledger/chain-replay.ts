import { equalBytes, toHex } from '#crypto';
import { roundInTerm } from '#consensus';
import { applyTransactions, genesisState, validatorsAt, type LedgerState } from '#consensus/ledger';
import { decodeCertifiedTransaction, type CertifiedBlock } from './certified-blocks.ts';
import { eventDetails, type ReplayedEvent } from './event-details.ts';
import { ClientError } from '#node/api';
import type { PhrClient } from '../client.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { SerialQueue } from '../transport/concurrency.ts';

/** Events that a replay keeps in memory; a longer chain is audited with `phr audit` and a node of one's own. */
export const REPLAY_EVENTS_MAX = 250_000;

export interface ReplayReport {
  readonly blocks: number;
  readonly transactions: number;
  readonly height: number;
  /** Of the newest block. */
  readonly hash: Uint8Array;
  readonly timeMs: number;
  readonly stateRoot: Uint8Array;
  /** Fewest and most validators that signed a block. */
  readonly signersMin: number;
  readonly signersMax: number;
  /** Blocks that needed more than one attempt. */
  readonly laterRounds: number;
  /** What each validator (id as hex) signed: in how many blocks, and the newest of them. */
  readonly signed: ReadonlyMap<string, { readonly count: number; readonly last: number }>;
  /** Blocks proposed, by validator index in the header. */
  readonly proposers: ReadonlyMap<number, number>;
}

/**
 * The ledger executed anew from the genesis: every certificate, every link, every signature, every rule, and after
 * each block the state root that the quorum signed. It believes nothing but the genesis; what it can not see is what a
 * quorum of more than 2/3 agreed to leave out.
 */
export class ChainReplay {
  readonly #client: Pick<PhrClient, 'backend' | 'chain' | 'chainId' | 'genesis'>;
  readonly #events: ReplayedEvent[] = [];
  readonly #proposers = new Map<number, number>();
  readonly #signed = new Map<string, { count: number; last: number }>();
  #state: LedgerState;
  #newest: CertifiedBlock | undefined;
  #transactions = 0;
  #signers = { min: Number.POSITIVE_INFINITY, max: 0 };
  #laterRounds = 0;
  readonly #queue = new SerialQueue();

  constructor(client: Pick<PhrClient, 'backend' | 'chain' | 'chainId' | 'genesis'>) {
    this.#client = client;
    this.#state = genesisState(client.genesis);
  }

  /** In order of the ledger. */
  get events(): readonly ReplayedEvent[] {
    return this.#events;
  }

  /** Of the newest block that was replayed; 0 before the first. */
  get height(): number {
    return this.#newest?.header.height ?? 0;
  }

  /** The state after the newest block that was replayed: ours, computed here. */
  get state(): LedgerState {
    return this.#state;
  }

  /**
   * Goes on to the newest block.
   * @throws ClientError `proof-invalid` with the height when the node's chain does not follow the rules; `rules-unknown`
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
    for (const id of block.signers.map(toHex))
      this.#signed.set(id, { count: (this.#signed.get(id)?.count ?? 0) + 1, last: height });
    const { min, max } = this.#signers;
    this.#signers = { min: Math.min(min, block.signers.length), max: Math.max(max, block.signers.length) };
    if (roundInTerm(block.round) > 0) this.#laterRounds += 1;
  }

  /** Of the blocks that were replayed so far. */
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
    };
  }
}
