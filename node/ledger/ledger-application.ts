import { BoundedMap } from '#base';
import { equalBytes, toHex, type Backend } from '#crypto';
import {
  BLOCK_EVIDENCE_MAX,
  BLOCK_TRANSACTIONS_MAX,
  decodeBlock,
  decodeCertificate,
  encodeBlock,
  encodeCertificate,
  encodeHeader,
  evidenceHashOf,
  hashHeader,
  lastCommitHashOf,
  txRootOf,
  type Block,
  type CommitCertificate,
  type Header,
  type ValidatorSet,
} from '#consensus';
import {
  applyTransactions,
  carryOverReads,
  checkEvidence,
  checkTransaction,
  genesisState,
  headerVersionAt,
  readNetworkRestarts,
  readPerson,
  readRuleChange,
  readSchedule,
  readsOf,
  RULES_KNOWN,
  refuseIfUnreadable,
  selectTransactions,
  TransactionDecoder,
  validatorsAt,
  validatorsHashAt,
  VerifiedCache,
  verifyHead,
  type Applied,
  type BlockContext,
  type DecodedTransaction,
  type EvidenceOfBlock,
  type Genesis,
  type LedgerEvent,
  type LedgerState,
  type Refusal,
  type SetChange,
  type StateChange,
} from '#consensus/ledger';
import type { LedgerStore } from '#storage';
import { EvidencePool } from '../evidence/evidence-pool.ts';
import { EntrySizeGuard } from './entry-size-guard.ts';
import { findHeaderError } from './header-validation.ts';
import type { Logger } from '../runtime/logger.ts';
import { Mempool } from '../mempool/mempool.ts';
import { RecentBlockCache } from './block-cache.ts';
import { agreedApprovals, approvalsOfHead, type PendingApproval } from './restart-approvals.ts';
import { RulesVersionGate } from './rules-version-gate.ts';
import { readValidatorSetChanges } from './validator-set-changes.ts';
import { StartRefused } from '../runtime/start-refused.ts';
import { StateStore } from './state-store.ts';

/** Maximum bytes of transactions in a block, so that a proposal and its justification fit in one frame. */
export const PROPOSAL_BYTES_MAX = 1024 * 1024;
/** A block's time may run this far ahead of the validator's own clock. */
export const CLOCK_AHEAD_MS_MAX = 500;
/** Interval between heartbeat blocks on an idle network, which keep the certified head recent. */
export const IDLE_BLOCK_INTERVAL_MS = 60_000;
/**
 * During this many blocks before a change of validators or rules, blocks are produced even without
 * transactions.
 */
export const CHANGE_NEAR_HEIGHTS = 8;
const OVERLAYS_MAX = 16;

export interface CommittedBlock {
  block: Block;
  certificate: CommitCertificate;
  /** Empty for an old block that was applied from a state diff instead of being executed. */
  events: readonly LedgerEvent[];
  changes: readonly StateChange[];
}

export interface LedgerApplicationInit {
  backend: Backend;
  genesis: Genesis;
  chainId: Uint8Array;
  store: LedgerStore;
  /** The store's state, if the caller has loaded it already. */
  stateStore?: StateStore;
  now(): number;
  logger: Logger;
  /**
   * The newest rules version that a member, including this node, reports; undefined if it has not reported
   * one.
   */
  rulesKnownBy(node: Uint8Array): number | undefined;
  /** Overrides `RULES_KNOWN`, so that tests can act as other releases. */
  rulesKnown?: number;
}

/**
 * The ledger as the consensus driver sees it: it builds, validates and commits blocks. Every block is
 * executed in an overlay before the vote, and its header carries the resulting state root. Non-determinism
 * therefore causes a rejected block instead of a fork.
 */
export class LedgerApplication {
  readonly mempool: Mempool;
  readonly evidence: EvidencePool;
  readonly rules: RulesVersionGate;
  readonly #init: LedgerApplicationInit;
  readonly #verified = new VerifiedCache();
  readonly #decoder = new TransactionDecoder();
  readonly #overlays = new BoundedMap<string, Applied>(OVERLAYS_MAX);
  readonly #newest: RecentBlockCache;
  /** The last block whose header and last commit passed validation, so that they are not checked again. */
  #lastValidated: Block | undefined;
  readonly #listeners = new Set<(committed: CommittedBlock) => void>();
  readonly #get = (key: Uint8Array): Uint8Array | undefined => readsOf(this.#state)(key);
  #changes: { number: number; promised: boolean; list: readonly SetChange[] } | undefined;
  #stateStore: StateStore;
  #state: LedgerState;
  #header: Header | undefined;
  #certificate: CommitCertificate | null = null;
  #hash: Uint8Array;

  /** Loads the newest committed state. @throws StartRefused if the store does not match its own chain */
  constructor(init: LedgerApplicationInit) {
    this.#init = init;
    this.#newest = new RecentBlockCache(init.store);
    this.#hash = init.chainId;
    this.#stateStore = init.stateStore ?? new StateStore(init);
    this.#state = this.#restored();
    if (this.#header !== undefined) this.#checkRestored();
    this.rules = new RulesVersionGate({
      get: this.#get,
      height: () => this.height,
      known: init.rulesKnown ?? RULES_KNOWN,
      knownBy: (node) => init.rulesKnownBy(node),
      decode: this.decode,
    });
    this.evidence = new EvidencePool({ check: (bytes) => this.checkEvidence(bytes), rows: init.store });
    this.evidence.restore();
    this.mempool = new Mempool({
      check: (decoded) => this.check(decoded),
      decode: this.decode,
      homeOf: (sender) => toHex(readPerson(this.#get, sender)?.home ?? new Uint8Array(0)),
    });
  }

  /** Reloads the head and state after `LedgerStore.installSnapshot`. @throws as the constructor */
  snapshotInstalled(): void {
    this.#stateStore = new StateStore(this.#init);
    this.#state = this.#restored();
    this.#checkRestored();
    this.#overlays.clear();
    this.mempool.recheckAll();
    this.evidence.settle();
  }

  /** A caching `decodeTransaction`, since a block's transactions may already have arrived on their own. */
  readonly decode = (wire: Uint8Array): DecodedTransaction => this.#decoder.decode(wire);

  /** Like `decode`, for code that iterates over committed blocks. */
  readonly decodeCommitted = (wire: Uint8Array): DecodedTransaction => this.#decoder.peek(wire);

  get state(): LedgerState {
    return this.#state;
  }

  get height(): number {
    return this.#header?.height ?? 0;
  }

  /** The newest header and its certificate, both encoded; undefined before the first block. */
  certifiedHead(): { header: Uint8Array; certificate: Uint8Array; decoded: Header } | undefined {
    if (this.#header === undefined || this.#certificate === null) return undefined;
    return {
      header: encodeHeader(this.#header),
      certificate: encodeCertificate(this.#certificate),
      decoded: this.#header,
    };
  }

  onCommit(listener: (committed: CommittedBlock) => void): void {
    this.#listeners.add(listener);
  }

  /** Checks whether a transaction applies on top of the head, and may go into the next block. */
  check(decoded: DecodedTransaction): { ok: true } | Refusal {
    const context = this.#context(this.height + 1);
    const verdict = checkTransaction(this.#init.backend, this.#state, context, decoded);
    if (!verdict.ok) return verdict;
    return this.#localRefusal(decoded, this.#sizeGuard()) ?? verdict;
  }

  knowsRules(): boolean {
    return this.rules.isKnown();
  }

  head(): { height: number; hash: Uint8Array; time: number; certificate: CommitCertificate | null } {
    const time = this.#header?.time ?? this.#init.genesis.timeMs;
    return { height: this.height, hash: this.#hash, time, certificate: this.#certificate };
  }

  /**
   * Whether a block is needed: for pending work, the first certificate, an imminent change or a heartbeat.
   */
  hasWork(): boolean {
    return (
      this.mempool.hasReady ||
      this.evidence.size > 0 ||
      this.#header === undefined ||
      this.#isChangeNear() ||
      this.#init.now() - this.#header.time >= IDLE_BLOCK_INTERVAL_MS
    );
  }

  /** Approvals of a restart from the current head that wait in the mempool. */
  restartApprovals(): PendingApproval[] {
    return approvalsOfHead(this.mempool.ready('network.restart'), this.#get, this.head());
  }

  agreedRestart(): PendingApproval[] {
    return agreedApprovals(this.restartApprovals(), this.#get, this.height);
  }

  restartTermAfter(block: Block): number {
    const state = this.#overlays.get(toHex(hashHeader(block.header)))?.state;
    return (state && readNetworkRestarts(readsOf(state)).at(-1)?.term) ?? 0;
  }

  /**
   * Builds a block on the head from the mempool. Transactions that do not apply are refused to their senders.
   */
  build(args: {
    height: number;
    parentHash: Uint8Array;
    time: number;
    proposer: number;
    lastCommit: CommitCertificate | null;
  }): Block {
    const { chainId, backend } = this.#init;
    const context = { ...this.#context(args.height), timeMs: args.time };
    // Put approvals first, so that other transactions from the same senders cannot use up their nonces.
    const approvals = this.agreedRestart().map(({ decoded }) => decoded);
    const waiting = new Set([
      ...approvals,
      ...this.mempool.candidates(BLOCK_TRANSACTIONS_MAX - approvals.length),
    ]);
    const guard = this.#sizeGuard();
    const candidates = this.#fitting([...waiting]).filter((candidate) => {
      const refusal = this.#localRefusal(candidate, guard);
      if (refusal !== undefined) this.mempool.refuse(candidate.hash, refusal);
      return refusal === undefined;
    });
    const evidence = this.evidence.take(BLOCK_EVIDENCE_MAX);
    const selected = selectTransactions(
      backend,
      this.#state,
      context,
      candidates,
      this.#evidenceOf(args, evidence),
    );
    for (const { transaction, refusal } of selected.refused) {
      if (refusal.code !== 'nonce-ahead') this.mempool.refuse(transaction.hash, refusal);
    }
    const transactions = selected.chosen.map(({ wire }) => wire);
    const header: Header = {
      version: headerVersionAt(this.#get, args.height),
      chainId,
      height: args.height,
      parentHash: args.parentHash,
      time: args.time,
      proposer: args.proposer,
      txRoot: txRootOf(transactions),
      stateRoot: selected.state.root,
      validatorsHash: validatorsHashAt(this.#get, args.height),
      nextValidatorsHash: validatorsHashAt(this.#get, args.height + 1),
      lastCommitHash: lastCommitHashOf(args.lastCommit),
      evidenceHash: evidenceHashOf(evidence),
    };
    this.#remember(hashHeader(header), selected);
    return { header, transactions, lastCommit: args.lastCommit, evidence };
  }

  /**
   * Fully validates a block on the head, executing it in an overlay. A certified block's time is not checked:
   * a quorum has already done that, and a slow clock must not stop a node from catching up.
   */
  validate(block: Block, certified = false): { ok: true } | { ok: false; code: string } {
    const hash = hashHeader(block.header);
    if (certified && block === this.#lastValidated && this.#overlays.has(toHex(hash))) return { ok: true };
    if (!certified && block.header.time > this.#init.now() + CLOCK_AHEAD_MS_MAX)
      return { ok: false, code: 'time-ahead' };
    const code = findHeaderError(block, { ...this.#init, get: this.#get, head: this.head() });
    if (code !== undefined) return { ok: false, code };
    if (!certified && this.rules.isEarly(block.transactions)) return { ok: false, code: 'rules-not-ready' };
    if (!certified && this.#sizeGuard().refusesAny(block.transactions, this.decode))
      return { ok: false, code: 'entry-too-large' };
    this.#lastValidated = block;
    if (this.#overlays.has(toHex(hash))) return { ok: true };
    const { backend } = this.#init;
    const context = { ...this.#context(block.header.height), timeMs: block.header.time };
    const evidence = this.#evidenceOf(block.header, block.evidence);
    const applied = applyTransactions(backend, this.#state, context, block.transactions, evidence);
    if (!applied.ok) return { ok: false, code: `transaction-${applied.code}` };
    if (!equalBytes(applied.state.root, block.header.stateRoot)) return { ok: false, code: 'state-root' };
    this.#remember(hash, applied);
    return { ok: true };
  }

  /**
   * Accepts a peer's state changes for the next certified block if they produce the root in its header, and
   * returns whether they do. The block then need not be executed, which relies on the quorum that certified
   * it.
   */
  takeChanges({ header }: Block, changes: StateChange[]): boolean {
    const state = this.#state.with(changes);
    const isTrue = equalBytes(state.root, header.stateRoot);
    if (isTrue) this.#remember(hashHeader(header), { state, changes, events: [] });
    return isTrue;
  }

  /** Durably stores the block, certificate, state and index in one database transaction. */
  async commit(block: Block, certificate: CommitCertificate, bytes = encodeBlock(block)): Promise<void> {
    const overlay = this.validate(block, true).ok && this.#overlays.get(toHex(certificate.blockHash));
    if (!overlay) throw new StartRefused('certified-block-does-not-apply');
    const included = block.transactions.map((wire) => {
      const { hash, transaction } = this.decode(wire);
      return { hash, sender: transaction.sender };
    });
    // The store's rows must add up to the whole state, so the first block also writes the genesis state.
    const changes =
      this.#header === undefined ? [...this.#state.entries(), ...overlay.changes] : overlay.changes;
    const stored = { block: bytes, certificate: encodeCertificate(certificate) };
    this.#init.store.commit({
      height: block.header.height,
      ...stored,
      changes,
      transactions: included.map(({ hash }) => hash),
    });
    await this.#init.store.synced();
    this.#decoder.forget(this.#newest.keep(block, stored)?.transactions ?? []);
    const state = this.#stateStore.advance(overlay.state, block.header.height, changes);
    carryOverReads(this.#state, state, overlay.changes);
    this.#state = state;
    this.#header = block.header;
    this.#certificate = certificate;
    this.#hash = certificate.blockHash;
    this.#overlays.clear();
    this.mempool.committed(block.header.height, included);
    this.evidence.settle();
    for (const listener of this.#listeners) listener({ block, certificate, events: overlay.events, changes });
  }

  /** The validators of a height, sorted by id. They are known up to two heights above the head. */
  validatorsAt(height: number): ValidatorSet {
    return validatorsAt(this.#get, height);
  }

  /** The validator changes so far, oldest first, which form a chain of trust from the genesis. */
  changes(): readonly SetChange[] {
    const { last } = readSchedule(this.#get);
    const promised = this.height >= last.fromHeight - 1;
    // Cached, because anybody can request the list and each change costs a block read.
    if (this.#changes?.number !== last.number || this.#changes.promised !== promised) {
      const list = readValidatorSetChanges(this.#init.store, this.#get, this.height);
      this.#changes = { number: last.number, promised, list };
    }
    return this.#changes.list;
  }

  blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined {
    return this.#newest.at(height);
  }

  /** Checks whether evidence is valid and new on top of the head. */
  checkEvidence(bytes: Uint8Array): ReturnType<typeof checkEvidence> {
    return checkEvidence(this.#init.backend, this.#get, this.#init, bytes);
  }

  #evidenceOf(
    { height, proposer }: Pick<Header, 'height' | 'proposer'>,
    items: readonly Uint8Array[],
  ): EvidenceOfBlock {
    return { reporter: this.validatorsAt(height)[proposer]?.id ?? new Uint8Array(32), items };
  }

  /** This node's reason to keep a transaction out of a new block, even if the rules accept it. */
  #localRefusal(decoded: DecodedTransaction, guard: EntrySizeGuard): Refusal | undefined {
    return refuseIfUnreadable(() => this.rules.unready(decoded) ?? guard.refusalOf(decoded));
  }

  #sizeGuard(): EntrySizeGuard {
    return new EntrySizeGuard(this.#get, this.height + 1);
  }

  #context(height: number): BlockContext {
    const { chainId, genesis, now } = this.#init;
    const timeMs = Math.max(now(), (this.#header?.time ?? genesis.timeMs) + 1);
    const rulesKnown = this.rules.known;
    return { chainId, genesis, height, timeMs, verified: this.#verified, decode: this.decode, rulesKnown };
  }

  /**
   * Whether a scheduled change of validators or rules is close enough to produce its blocks without other
   * work.
   */
  #isChangeNear(): boolean {
    const changes = [readSchedule(this.#get).last, readRuleChange(this.#get)];
    return changes.some(({ fromHeight }) => {
      const ahead = fromHeight - this.height;
      return ahead > 1 && ahead <= CHANGE_NEAR_HEIGHTS;
    });
  }

  #fitting(candidates: DecodedTransaction[]): DecodedTransaction[] {
    let bytes = 0;
    return candidates.filter(({ wire }) => (bytes += wire.length + 8) <= PROPOSAL_BYTES_MAX);
  }

  #remember(hash: Uint8Array, { state, changes, events }: Applied): void {
    this.#overlays.set(toHex(hash), { state, changes, events });
  }

  #restored(): LedgerState {
    const head = this.#init.store.head();
    if (head === undefined) {
      this.#stateStore.clear();
      return genesisState(this.#init.genesis);
    }
    this.#header = decodeBlock(head.block).header;
    this.#certificate = decodeCertificate(head.certificate);
    this.#hash = hashHeader(this.#header);
    return this.#stateStore.open(this.#header.stateRoot);
  }

  /** Refuses to start on a store that was tampered with or belongs to another chain. */
  #checkRestored(): void {
    const { backend, chainId, genesis } = this.#init;
    const [header, certificate] = [this.#header, this.#certificate];
    if (header === undefined || certificate === null) throw new StartRefused('store-head-missing');
    if (!equalBytes(header.chainId, chainId)) throw new StartRefused('store-of-another-chain');
    if (!equalBytes(this.#state.root, header.stateRoot)) throw new StartRefused('store-state-damaged');
    try {
      const encoded = [encodeHeader(header), encodeCertificate(certificate)] as const;
      verifyHead(backend, genesis, ...encoded, this.changes());
    } catch {
      throw new StartRefused('store-head-uncertified');
    }
  }
}
