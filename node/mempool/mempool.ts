import { toHex } from '#crypto';
import {
  decodeTransaction,
  isPriority,
  type DecodedTransaction,
  type Refusal,
  type TransactionKind,
} from '#consensus/ledger';

export const MEMPOOL_TRANSACTIONS_MAX = 4096;
export const MEMPOOL_BYTES_MAX = 32 * 1024 * 1024;
/** Priority transactions may exceed both limits by this factor, so that they get into a full pool. */
const PRIORITY_HEADROOM = 1.125;
/** Maximum pending transactions from one sender, including those that wait for an earlier nonce. */
export const MEMPOOL_SENDER_MAX = 64;
/**
 * Maximum transactions from peers whose preconditions this node has not seen yet. They are retried after each
 * block.
 */
export const MEMPOOL_PARKED_MAX = 512;

/** The mempool's queries to the ledger, against the newest committed state. */
export interface MempoolLedger {
  /** Checks the signature, nonce, expiry and ledger rules. */
  check(decoded: DecodedTransaction): { ok: true } | Refusal;
  /** The sender's institution as hex, or '' if unknown. Blocks are filled round-robin over institutions. */
  homeOf(sender: Uint8Array): string;
  /** Overrides `decodeTransaction`. */
  decode?(wire: Uint8Array): DecodedTransaction;
}

/** The outcome of a watched transaction. `given-up` means that the caller stopped waiting. */
export type TransactionOutcome =
  | { kind: 'committed'; height: number }
  | { kind: 'refused'; refusal: Refusal }
  | { kind: 'given-up' };

export type MempoolAdmission =
  | { kind: 'new' | 'known' | 'parked'; hash: Uint8Array }
  | { kind: 'refused'; refusal: Refusal }
  | { kind: 'malformed' }
  | { kind: 'full' };

/**
 * Permanent refusals. After most other refusals a peer's transaction is parked, since it may have arrived
 * before the block that it depends on.
 */
const MALICIOUS: ReadonlySet<string> = new Set([
  'malformed',
  'other-chain',
  'signature-invalid',
  'expiry-too-far',
  'sender-not-keys',
  'keys-invalid',
]);

interface Entry {
  readonly decoded: DecodedTransaction;
  readonly sender: string;
  readonly home: string;
  own: boolean;
  /**
   * Whether the transaction can go into the next block; false while an earlier one from its sender is
   * missing.
   */
  ready: boolean;
}

/**
 * The transactions that are waiting for a block. They are verified on admission, and every resource is
 * bounded.
 */
export class Mempool {
  readonly #ledger: MempoolLedger;
  #entries = new Map<string, Entry>();
  readonly #parked = new Map<string, DecodedTransaction>();
  #perSender = new Map<string, number>();
  #waiting = new Map<string, Set<(settlement: TransactionOutcome) => void>>();
  #bytes = 0;
  #ready = 0;
  /** Calls of `recheckIfIdle` since the last block that could have invalidated an entry. */
  #idleTicks = Number.POSITIVE_INFINITY;
  /** Called when a transaction submitted here is refused after admission, before its sender is told. */
  onOwnRefused: (wire: Uint8Array) => void = () => undefined;

  constructor(ledger: MempoolLedger) {
    this.#ledger = ledger;
  }

  /** Number of peers' transactions that are waiting for a block that this node has not seen. */
  get parked(): number {
    return this.#parked.size;
  }

  get size(): number {
    return this.#entries.size;
  }

  /**
   * Whether any transaction can go into the next block. Transactions that wait for an earlier nonce do not
   * count. That nonce may never arrive, and one person could then make the network produce empty blocks
   * indefinitely.
   */
  get hasReady(): boolean {
    return this.#ready > 0;
  }

  /**
   * Admits a transaction, or returns the reason for refusing it. An `own` transaction is never parked: its
   * sender gets the refusal at once.
   */
  admit(wire: Uint8Array, own: boolean): MempoolAdmission {
    let decoded: DecodedTransaction;
    try {
      decoded = this.#ledger.decode?.(wire) ?? decodeTransaction(wire);
    } catch {
      return { kind: 'malformed' };
    }
    const key = toHex(decoded.hash);
    const entry = this.#entries.get(key);
    if (entry !== undefined) {
      // A client resends here when its own node fails, so this node takes over the forwarding.
      const isTakenOver = own && !entry.own;
      entry.own ||= own;
      return { kind: isTakenOver ? 'new' : 'known', hash: decoded.hash };
    }
    const verdict = this.#ledger.check(decoded);
    if (!verdict.ok && verdict.code !== 'nonce-ahead') {
      if (own || MALICIOUS.has(verdict.code) || verdict.code === 'nonce-used' || verdict.code === 'expired') {
        return { kind: 'refused', refusal: verdict };
      }
      return this.#park(key, decoded);
    }
    return this.#insert(key, decoded, { own, ready: verdict.ok });
  }

  /** Waits until the transaction is committed or permanently refused, or the signal aborts. Never rejects. */
  wait(hash: Uint8Array, signal: AbortSignal): Promise<TransactionOutcome> {
    return this.watch(hash, signal).settlement;
  }

  /** Like `wait`, but also returns a function that ends the wait. */
  watch(
    hash: Uint8Array,
    signal: AbortSignal,
  ): { settlement: Promise<TransactionOutcome>; giveUp: () => void } {
    const key = toHex(hash);
    const { promise: settlement, resolve } = Promise.withResolvers<TransactionOutcome>();
    const listeners = this.#waiting.get(key) ?? new Set();
    this.#waiting.set(key, listeners);
    const settle = (outcome: TransactionOutcome): void => {
      if (!listeners.delete(settle)) return;
      if (listeners.size === 0) this.#waiting.delete(key);
      signal.removeEventListener('abort', giveUp);
      resolve(outcome);
    };
    const giveUp = (): void => settle({ kind: 'given-up' });
    listeners.add(settle);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    return { settlement, giveUp };
  }

  /**
   * Candidates for a block: priority kinds first, then round-robin over institutions, with each sender's
   * nonces in order.
   */
  candidates(countMax: number): DecodedTransaction[] {
    const urgent: DecodedTransaction[] = [];
    const lanes = new Map<string, DecodedTransaction[]>();
    const inOrder = this.#executable();
    for (const { decoded, home } of inOrder) {
      if (isPriority(decoded.transaction.kind)) urgent.push(decoded);
      const lane = lanes.get(home) ?? [];
      lanes.set(home, lane);
      lane.push(decoded);
    }
    const chosen = new Set(this.#withPredecessors(urgent, inOrder));
    const queues = [...lanes.values()];
    for (let turn = 0; chosen.size < countMax && queues.some((queue) => turn < queue.length); turn++) {
      for (const queue of queues) {
        const next = queue[turn];
        if (next !== undefined) chosen.add(next);
      }
    }
    return [...chosen].slice(0, countMax);
  }

  /** Transactions of one kind that are ready for the next block. */
  ready(kind: TransactionKind): DecodedTransaction[] {
    const found: DecodedTransaction[] = [];
    for (const { decoded, ready } of this.#entries.values())
      if (ready && decoded.transaction.kind === kind) found.push(decoded);
    return found;
  }

  /**
   * The transactions submitted here that are ready, for resending. `all` adds those that wait for an earlier
   * nonce.
   */
  ownPending(which: 'ready' | 'all' = 'ready'): Uint8Array[] {
    return [...this.#entries.values()]
      .filter(({ own, ready }) => own && (ready || which === 'all'))
      .map(({ decoded }) => decoded.wire);
  }

  /** Removes a transaction that did not apply when a block was built, and notifies its waiters. */
  refuse(hash: Uint8Array, refusal: Refusal): void {
    this.#refuse(toHex(hash), refusal);
  }

  /**
   * After a block, settles its transactions, drops those that it made invalid, and retries the parked ones.
   */
  committed(height: number, included: readonly { hash: Uint8Array; sender: Uint8Array }[]): void {
    // Fast path: most members first see a transaction in its block, so their pool is empty.
    if (this.#entries.size + this.#waiting.size + this.#parked.size === 0) return;
    this.#idleTicks = 0;
    const senders = new Set<string>();
    for (const { hash, sender } of included) {
      const key = toHex(hash);
      senders.add(toHex(sender));
      this.#remove(key);
      this.#settle(key, { kind: 'committed', height });
    }
    // Only these senders' nonces have changed. Other transactions that no longer apply are refused when a
    // block is built, or dropped when they expire.
    for (const [key, entry] of this.#entries) {
      const isLate = entry.decoded.transaction.expiresAtHeight <= height;
      if (!isLate && !senders.has(entry.sender)) continue;
      this.#judge(key, entry);
    }
    // Replace the maps to help the garbage collector; see `HeightRingBuffer`.
    this.#entries = new Map(this.#entries);
    this.#perSender = new Map(this.#perSender);
    this.#waiting = new Map(this.#waiting);
    if (this.#parked.size === 0) return;
    const parked = [...this.#parked.values()];
    this.#parked.clear();
    for (const decoded of parked) this.admit(decoded.wire, false);
  }

  /** Whether the transaction is in the pool. */
  has(hash: Uint8Array): boolean {
    return this.#entries.has(toHex(hash));
  }

  /** Whether the pool has a transaction from this sender (hex). */
  hasSender(sender: string): boolean {
    return this.#perSender.has(sender);
  }

  /**
   * Revalidates a transaction that a later block may have made invalid. Returns false if it is no longer in
   * the pool.
   */
  recheck(hash: Uint8Array): boolean {
    const key = toHex(hash);
    const entry = this.#entries.get(key);
    return entry !== undefined && this.#judge(key, entry);
  }

  /** Revalidates everything after this node skipped blocks, which may have changed any nonce. */
  recheckAll(): void {
    for (const [key, entry] of this.#entries) this.#judge(key, entry);
  }

  /**
   * Revalidates everything once, when no block has come between two calls. An entry that the last block made
   * invalid would otherwise count as pending work until this node proposes. Call it at regular intervals.
   */
  recheckIfIdle(): void {
    if (++this.#idleTicks === 2) this.recheckAll();
  }

  #judge(key: string, entry: Entry): boolean {
    const verdict = this.#ledger.check(entry.decoded);
    this.#mark(entry, verdict.ok);
    if (verdict.ok || verdict.code === 'nonce-ahead') return true;
    this.#refuse(key, verdict);
    return false;
  }

  #refuse(key: string, refusal: Refusal): void {
    const entry = this.#entries.get(key);
    if (entry?.own === true) this.onOwnRefused(entry.decoded.wire);
    this.#remove(key);
    this.#settle(key, { kind: 'refused', refusal });
  }

  #park(key: string, decoded: DecodedTransaction): MempoolAdmission {
    if (this.#parked.size >= MEMPOOL_PARKED_MAX) {
      const oldest = this.#parked.keys().next();
      if (!oldest.done) this.#parked.delete(oldest.value);
    }
    this.#parked.set(key, decoded);
    return { kind: 'parked', hash: decoded.hash };
  }

  #insert(
    key: string,
    decoded: DecodedTransaction,
    { own, ready }: { readonly own: boolean; readonly ready: boolean },
  ): MempoolAdmission {
    const sender = toHex(decoded.transaction.sender);
    const ofSender = this.#perSender.get(sender) ?? 0;
    if (ofSender >= MEMPOOL_SENDER_MAX) return { kind: 'full' };
    // Restart approvals are admitted even to a full mempool, because a stopped network cannot drain its
    // mempools until it restarts. The per-sender limit still applies.
    const isRestart = ready && decoded.transaction.kind === 'network.restart';
    const headroom = ready && isPriority(decoded.transaction.kind) ? PRIORITY_HEADROOM : 1;
    if (!isRestart && !this.#hasRoom(decoded, headroom) && !(ready && this.#makeRoom(decoded)))
      return { kind: 'full' };
    const home = this.#ledger.homeOf(decoded.transaction.sender);
    const entry: Entry = { decoded, sender, home, own, ready: false };
    this.#entries.set(key, entry);
    this.#mark(entry, ready);
    this.#perSender.set(sender, ofSender + 1);
    this.#bytes += decoded.wire.length;
    return { kind: 'new', hash: decoded.hash };
  }

  #hasRoom({ wire }: DecodedTransaction, headroom = 1): boolean {
    return (
      this.#entries.size < headroom * MEMPOOL_TRANSACTIONS_MAX &&
      this.#bytes + wire.length <= headroom * MEMPOOL_BYTES_MAX
    );
  }

  /**
   * Evicts transactions that wait for an earlier nonce to make room for a ready one: peers' before this
   * node's own, newest first. The earlier nonce may never come, so such transactions must not keep others
   * out, even at their sender's own node.
   */
  #makeRoom(decoded: DecodedTransaction): boolean {
    const early = [...this.#entries].filter(([, { ready }]) => !ready).toReversed();
    const [own, others] = [early.filter(([, one]) => one.own), early.filter(([, one]) => !one.own)];
    for (const [key] of [...others, ...own]) {
      if (this.#hasRoom(decoded)) return true;
      this.#refuse(key, { ok: false, code: 'nonce-ahead', facts: {} });
    }
    return this.#hasRoom(decoded);
  }

  #mark(entry: Entry, ready: boolean): void {
    this.#ready += Number(ready) - Number(entry.ready);
    entry.ready = ready;
  }

  /**
   * Each sender's ready transaction and those that follow it without a gap, with the senders taking turns.
   * Transactions behind a missing nonce are left out, because they would use up the room in every block.
   */
  #executable(): Entry[] {
    const nonceOf = ({ decoded }: Entry): number => decoded.transaction.nonce;
    const turns: Entry[][] = [];
    for (const entries of Map.groupBy(this.#entries.values(), ({ sender }) => sender).values()) {
      let next = -1;
      for (const [turn, entry] of entries.toSorted((a, b) => nonceOf(a) - nonceOf(b)).entries()) {
        if (!entry.ready && nonceOf(entry) > next) continue;
        next = nonceOf(entry) + 1;
        (turns[turn] ??= []).push(entry);
      }
    }
    return turns.flat();
  }

  /** A priority transaction can only apply after the same sender's earlier ones. */
  #withPredecessors(urgent: DecodedTransaction[], inOrder: Entry[]): DecodedTransaction[] {
    const last = new Map<string, number>();
    for (const decoded of urgent) last.set(toHex(decoded.transaction.sender), decoded.transaction.nonce);
    return inOrder
      .filter(({ sender, decoded }) => decoded.transaction.nonce <= (last.get(sender) ?? -1))
      .map(({ decoded }) => decoded);
  }

  #remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#mark(entry, false);
    this.#bytes -= entry.decoded.wire.length;
    const left = (this.#perSender.get(entry.sender) ?? 1) - 1;
    if (left === 0) this.#perSender.delete(entry.sender);
    else this.#perSender.set(entry.sender, left);
  }

  #settle(key: string, settlement: TransactionOutcome): void {
    for (const listener of this.#waiting.get(key) ?? []) listener(settlement);
  }
}
