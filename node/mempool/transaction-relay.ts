import { toHex } from '#crypto';
import type { LedgerStore, SubmissionLog } from '#storage';
import { TransactionForwarder, type TransactionForwarderInit } from './transaction-forwarder.ts';
import type { MempoolAdmission } from './mempool.ts';
import { decodeBatch, encodeBatch, takeBatch } from './transaction-batch.ts';
import { sleep } from '../runtime/clock.ts';

export const TRANSACTIONS_TOPIC = 'phr/transactions/1';
/** What is not in a block by then is sent around again, in bytes that no seen-cache knows. */
const REPEAT_MS = 2_000;

/** After a message, what comes in is gathered this long: a lone transaction leaves at once, a busy node sends batches. */
const BATCH_DELAY_MS = 8;
/** Where earlier releases kept what waited. */
const ROW_NAMESPACE = 'submissions';
/** Several seconds of a busy network: what is missed longer than that is repeated by then. */
const UNFORWARDED_MAX = 4096;

export interface TransactionRelayInit extends Omit<TransactionForwarderInit, 'spread'> {
  /** Own submissions lie here until their block, so that a restart does not forget them. */
  log: Omit<SubmissionLog, 'close'>;
  store: Pick<LedgerStore, 'writeSoon' | 'list'>;
  publish(bytes: Uint8Array): Promise<void>;
  /** What is published now goes to every member from here, so that nobody has to pass it on. */
  reachesAll(): boolean;
}

/**
 * Brings submissions into a block: by `TransactionForwarder`, and over gossip where that is not enough. What went to every member from
 * where it was submitted is not passed on; should it get lost, it comes again, and then all pass it on.
 */
export class TransactionRelay {
  readonly forwarder: TransactionForwarder;
  readonly #init: TransactionRelayInit;
  #queue: Uint8Array[] = [];
  #flushing = false;
  /** The queue holds what was sent before and has not arrived everywhere, it seems. */
  #isRepeating = false;
  /** The newest of peers that went no further from here, by their hashes. */
  readonly #notPassedOn = new Set<string>();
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

  /** Takes up again what was submitted here before a restart, and repeats what no block has taken yet. */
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

  /** Takes a transaction of one of this node's own people and spreads it. */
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

  /** Takes a message of a peer; the verdict decides whether it is forwarded. */
  receive(bytes: Uint8Array): 'accept' | 'ignore' | 'reject' {
    const batch = decodeBatch(bytes);
    if (batch === undefined) return 'reject';
    let [isNew, isToPassOn] = [false, false];
    for (const wire of batch.transactions) {
      const admission = this.#init.mempool.admit(wire, false);
      if (admission.kind === 'malformed') return 'reject';
      if (admission.kind === 'refused' && admission.refusal.code === 'signature-invalid') return 'reject';
      isNew ||= admission.kind === 'new';
      isToPassOn = this.#isToPassOn(admission, batch.isEverywhere) || isToPassOn;
    }
    if (isNew) this.#init.notifyWork();
    return isToPassOn ? 'accept' : 'ignore';
  }

  /** Once each: what is new here, unless its sender reached all; that, when it comes again because somebody missed it. */
  #isToPassOn(admission: MempoolAdmission, isEverywhere: boolean): boolean {
    if (admission.kind !== 'new' && admission.kind !== 'known') return false;
    const name = toHex(admission.hash);
    if (!isEverywhere) return this.#notPassedOn.delete(name) || admission.kind === 'new';
    if (admission.kind === 'new') this.#notPassedOn.add(name);
    if (this.#notPassedOn.size > UNFORWARDED_MAX)
      for (const oldest of this.#notPassedOn) if (this.#notPassedOn.delete(oldest)) break;
    return false;
  }

  /** One message at a time: what arrives while one is on its way shares the next. */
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
