import { toHex } from '#crypto';
import type { LedgerStore, SubmissionLog } from '#storage';
import { TransactionForwarder, type TransactionForwarderInit } from './transaction-forwarder.ts';
import type { MempoolAdmission } from './mempool.ts';
import { decodeBatch, encodeBatch, takeBatch } from './transaction-batch.ts';
import { sleep } from '../runtime/clock.ts';

export const TRANSACTIONS_TOPIC = 'phr/transactions/1';
/**
 * Transactions that are not in a block after this long are gossiped again, in a new message that bypasses the
 * seen-cache.
 */
const REPEAT_MS = 2_000;

/** Delay between gossip messages. A lone transaction is sent immediately, and a busy node sends batches. */
const BATCH_DELAY_MS = 8;
/** The namespace in which earlier releases stored pending submissions. */
const ROW_NAMESPACE = 'submissions';
/**
 * Maximum hashes of unrelayed transactions to remember. It covers several seconds on a busy network, by which
 * time a missed transaction has been resent.
 */
const UNFORWARDED_MAX = 4096;

export interface TransactionRelayInit extends Omit<TransactionForwarderInit, 'spread'> {
  /** Keeps transactions submitted here until they are committed, so that they survive a restart. */
  log: Omit<SubmissionLog, 'close'>;
  store: Pick<LedgerStore, 'writeSoon' | 'list'>;
  publish(bytes: Uint8Array): Promise<void>;
  /** Whether a message published now reaches every member directly, so that nobody has to relay it. */
  reachesAll(): boolean;
}

/**
 * Gets submitted transactions into a block, through `TransactionForwarder` and, if that is not enough, by
 * gossip. A batch that its origin sent directly to every member is not relayed. If it is lost, it is resent,
 * and then every member relays it.
 */
export class TransactionRelay {
  readonly forwarder: TransactionForwarder;
  readonly #init: TransactionRelayInit;
  #queue: Uint8Array[] = [];
  #flushing = false;
  /** Whether the queue has resent transactions, which apparently did not reach every member. */
  #isRepeating = false;
  /** Hashes of the recent transactions from peers that this node did not relay. */
  readonly #unforwarded = new Set<string>();
  #attempt = 0;
  #cancelRepeat: (() => void) | undefined;

  constructor(init: TransactionRelayInit) {
    this.#init = init;
    const spread = (wires: Uint8Array[]): void => {
      this.#queue.push(...wires);
      void this.#flush();
    };
    this.forwarder = new TransactionForwarder({ ...init, spread });
    init.mempool.onOwnRefused = (wire) => init.log.withdraw(wire);
  }

  /** Restores the submissions from before a restart, and starts resending those that are not committed. */
  start(): void {
    const { log, mempool, store } = this.#init;
    const rows = [...store.list(ROW_NAMESPACE)];
    for (const wire of [...rows.map(([, row]) => row), ...log.takeFound()])
      if (mempool.admit(wire, true).kind === 'new') this.#queue.push(wire);
    log.replace(mempool.ownPending('all'));
    store.writeSoon(rows.map(([hash]) => [ROW_NAMESPACE, hash, null]));
    if (this.#queue.length > 0) this.#init.notifyWork();
    this.#repeat();
  }

  #repeat(): void {
    this.#cancelRepeat = this.#init.clock.setTimeout(() => {
      this.#init.mempool.recheckIfIdle();
      const pending = this.#init.mempool.ownPending().filter((wire) => !this.forwarder.holds(wire));
      this.#isRepeating ||= pending.length > 0;
      this.#queue.push(...pending);
      this.#attempt += 1;
      void this.#flush();
      this.#repeat();
    }, REPEAT_MS);
  }

  stop(): void {
    this.#cancelRepeat?.();
    this.forwarder.stop();
  }

  /** Admits a transaction from one of this node's users, and forwards it. */
  submit(wire: Uint8Array): MempoolAdmission {
    const { log, mempool } = this.#init;
    const admission = mempool.admit(wire, true);
    if (admission.kind === 'new') {
      log.add(wire);
      if (log.isLong) log.replace(mempool.ownPending('all'));
      this.forwarder.add(admission.hash, wire);
      this.#init.notifyWork();
    }
    return admission;
  }

  /** Handles a peer's gossip message. The result decides whether it is relayed. */
  receive(bytes: Uint8Array): 'accept' | 'ignore' | 'reject' {
    const batch = decodeBatch(bytes);
    if (batch === undefined) return 'reject';
    let [isNew, isToPassOn] = [false, false];
    for (const wire of batch.transactions) {
      const admission = this.#init.mempool.admit(wire, false);
      if (admission.kind === 'malformed') return 'reject';
      if (admission.kind === 'refused' && admission.refusal.code === 'signature-invalid') return 'reject';
      isNew ||= admission.kind === 'new';
      isToPassOn = this.#shouldForward(admission, batch.isEverywhere) || isToPassOn;
    }
    if (isNew) this.#init.notifyWork();
    return isToPassOn ? 'accept' : 'ignore';
  }

  /**
   * Decides whether to relay a transaction, which happens at most once. A new transaction is relayed
   * immediately, unless its origin sent it to all members, in which case it is relayed only if it is resent.
   */
  #shouldForward(admission: MempoolAdmission, isEverywhere: boolean): boolean {
    if (admission.kind !== 'new' && admission.kind !== 'known') return false;
    const name = toHex(admission.hash);
    if (!isEverywhere) return this.#unforwarded.delete(name) || admission.kind === 'new';
    if (admission.kind === 'new') this.#unforwarded.add(name);
    if (this.#unforwarded.size > UNFORWARDED_MAX)
      for (const oldest of this.#unforwarded) if (this.#unforwarded.delete(oldest)) break;
    return false;
  }

  /** Publishes one batch at a time. Transactions that arrive in the meantime go into the next batch. */
  async #flush(): Promise<void> {
    if (this.#flushing) return;
    this.#flushing = true;
    try {
      while (this.#queue.length > 0) {
        const isEverywhere = !this.#isRepeating && this.#init.reachesAll();
        const batch = encodeBatch({ transactions: takeBatch(this.#queue), isEverywhere }, this.#attempt);
        await this.#init.publish(batch).catch(() => undefined);
        await sleep(this.#init.clock, BATCH_DELAY_MS);
      }
      this.#isRepeating = false;
    } finally {
      this.#flushing = false;
    }
  }
}
