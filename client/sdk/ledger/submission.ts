import { SerialQueue } from '#base';
import { equalBytes, fromHex, toBase64Url, toHex } from '#crypto';
import {
  hashTransaction,
  isPriority,
  readNonce,
  signTransaction,
  stateKeys,
  TRANSACTION_BYTES_MAX,
  type Bodies,
  type Transaction,
  type TransactionKind,
} from '#consensus/ledger';
import {
  assertProof,
  ClientError,
  isLedgerRefusal,
  reportedSchema,
  REPORTS_MAX,
  submittedSchema,
} from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { QueuedRecord } from '../records/seal-and-upload.ts';
import {
  journalBody,
  journalRecords,
  type JournalEntry,
  type JournalRecord,
} from '../restart/journal-entry.ts';
import { isTransientError, withRetry } from '../transport/retry.ts';
import { submitBatch, type BatchSender } from './submit-batch.ts';
import { fetchInclusionProof } from './inclusion-proof.ts';
import { mapConcurrently } from '../transport/concurrency.ts';

/**
 * A transaction expires unless it is committed within this many blocks, so it cannot take effect unexpectedly
 * later.
 */
const EXPIRY_HEIGHTS = 1_000;
const ATTEMPTS_MAX = 5;

/** A transaction that the network has committed. */
export interface Submitted {
  /** Id of the transaction, 32 bytes. */
  readonly hash: Uint8Array;
  /** The block that holds it. */
  readonly height: number;
}

/** Signs and submits transactions one at a time, so that nonces are used in order and without gaps. */
export class TransactionSubmitter {
  readonly #connection: Connection;
  readonly #queue = new SerialQueue();
  /** The hex hash of the first transaction signed under each nonce that may still be unused. */
  readonly #signed = new Map<number, string>();
  #sentCount = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** The number of transactions sent, whatever their outcome. */
  get sentCount(): number {
    return this.#sentCount;
  }

  /**
   * Resolves when the transaction is committed and the proven state shows that its nonce was used. Inclusion
   * in the block is also proven for a transaction that withdraws rights, and for one whose nonce was used to
   * sign another before. Otherwise a node that withheld the first could commit it and claim to have committed
   * the second.
   *
   * @param records what an anchor stores, for the write journal
   * @throws ClientError `refused` with the ledger's reason, `contended`, `proof-invalid`
   */
  async submit<K extends TransactionKind>(
    kind: K,
    body: Bodies[K],
    given: CallOptions = {},
    records?: readonly JournalRecord[],
  ): Promise<Submitted> {
    // The nonce must be read fresh, never from `known`.
    const { known: _, ...options } = given;
    const submitted = await this.#queue.run(() => this.#submitNow(kind, body, options));
    return await this.#acknowledge(kind, body, submitted, records);
  }

  /** Journals a record whose response was lost, and which has since been found on the ledger. */
  async acknowledgeFound(patient: Uint8Array, recordId: Uint8Array, record: QueuedRecord): Promise<void> {
    const found = { hash: recordId, height: this.#connection.state.newestHeight };
    await this.#acknowledge('record.anchor', { patient }, found, journalRecords(recordId, record));
  }

  /**
   * Journals a side effect of a transaction, such as a revocation, as if it had been a separate transaction.
   */
  async acknowledgeEffect<K extends TransactionKind>(
    cause: Submitted,
    ended: Uint8Array,
    kind: K,
    body: Bodies[K],
  ): Promise<void> {
    await this.#acknowledge(kind, body, { ...cause, hash: ended });
  }

  /** Adds a committed transaction to the write journal before the call returns. */
  async #acknowledge(
    kind: TransactionKind,
    sent: object,
    submitted: Submitted,
    records?: readonly JournalRecord[],
  ): Promise<Submitted> {
    const entry = this.#journalEntry(kind, sent, submitted.height);
    if (entry === undefined || records?.length === 0) return submitted;
    await this.#connection.journal.add({ ...entry, id: submitted.hash, ...(records && { records }) });
    return submitted;
  }

  /** See `WriteJournal.whileSending`. */
  async whileSending(
    kind: TransactionKind,
    sent: object,
    commit: () => Promise<Submitted>,
  ): Promise<Submitted> {
    const { journal, state } = this.#connection;
    const entry = this.#journalEntry(kind, sent, state.newestHeight);
    return await (entry ? journal.whileSending(entry, commit) : commit());
  }

  #journalEntry(kind: TransactionKind, sent: object, height: number): Omit<JournalEntry, 'id'> | undefined {
    const { clock, keys, state } = this.#connection;
    const body = journalBody(kind, sent, keys.id);
    return body && { kind, term: state.term, height, timeMs: Math.floor(clock.now()), body };
  }

  /**
   * Like `submit`, for up to `REPORTS_MAX` access reports, which share one block instead of waiting for one
   * each.
   *
   * @returns the outcome of each, in order
   */
  submitAll(
    kind: 'access.report',
    bodies: readonly Bodies['access.report'][],
    options: CallOptions = {},
  ): Promise<PromiseSettledResult<Submitted>[]> {
    const sender: BatchSender<Bodies['access.report']> = {
      sendAll: (first, height) =>
        this.#sendReports(
          first,
          bodies.map((body, i) => this.#sign(kind, body, first + i, height)),
          options,
        ),
      send: (body, nonce, height) => this.#sendUnder(nonce, this.#sign(kind, body, nonce, height), options),
      submit: (body) => this.#submitNow(kind, body, options),
    };
    return this.#queue.run(() => submitBatch(this.#connection, bodies, sender, options));
  }

  async #sendReports(
    firstNonce: number,
    wires: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<Submitted[]> {
    const contested = wires.map((wire, i) => this.#noteSigned(firstNonce + i, wire));
    this.#noteSent(wires.length);
    const json = { transactions: wires.map(toBase64Url) };
    const { heights } = await this.#connection.api.post('/reports', json, reportedSchema, options);
    return await mapConcurrently(wires, async (wire, i) => {
      const height = heights[i];
      assertProof(height !== undefined, 'the transaction is not in the state');
      const submitted = { hash: hashTransaction(wire), height };
      if (contested[i] === true) await this.#proveIncluded(submitted, options);
      return submitted;
    });
  }

  async #submitNow<K extends TransactionKind>(
    kind: K,
    body: Bodies[K],
    options: CallOptions,
  ): Promise<Submitted> {
    const { keys, state } = this.#connection;
    const nonceKey = stateKeys.nonce(keys.id);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const before = await state.read([nonceKey], options);
      const nonce = readNonce(before.get, keys.id);
      const wire = this.#sign(kind, body, nonce, before.height);
      try {
        return await this.whileSending(kind, body, async () => {
          const submitted = await this.#sendUnder(nonce, wire, options, isPriority(kind));
          const after = await state.read([nonceKey], options);
          if (after.height < submitted.height || readNonce(after.get, keys.id) <= nonce) {
            throw new ClientError('proof-invalid', {
              what: 'the transaction is not in the state',
              height: after.height,
            });
          }
          return submitted;
        });
      } catch (error) {
        // A busy network can pass the expiry during a short outage. The unused nonce proves that the
        // transaction was never committed, so it is safe to sign it again.
        if (isLedgerRefusal(error, 'expired')) {
          const { get, height } = await state.read([nonceKey], options);
          if (height >= before.height + EXPIRY_HEIGHTS && readNonce(get, keys.id) === nonce) continue;
        }
        // Another process of the same person used the nonce first. Read the new nonce and sign again.
        if (!isLedgerRefusal(error, 'nonce-used', 'nonce-ahead')) throw error;
      }
    }
    throw new ClientError('contended', { what: 'nonce' });
  }

  /**
   * Sends a transaction, and proves its inclusion if `isProven` is set or this client signed another under
   * the same nonce.
   *
   * @throws ClientError `proof-invalid` if the block does not contain it
   */
  async #sendUnder(
    nonce: number,
    wire: Uint8Array,
    options: CallOptions,
    isProven = false,
  ): Promise<Submitted> {
    const isContested = this.#noteSigned(nonce, wire);
    const submitted = await this.send(wire, options);
    if (isProven || isContested) await this.#proveIncluded(submitted, options);
    return submitted;
  }

  #noteSent(count: number): void {
    this.#sentCount += count;
    this.#connection.state.closeSnapshots();
  }

  /** Returns whether another transaction was signed under this nonce before. */
  #noteSigned(nonce: number, wire: Uint8Array): boolean {
    const name = toHex(hashTransaction(wire));
    // Keep the entries of the last `REPORTS_MAX` nonces, because the earlier nonces of a batch may still be
    // unused.
    for (const known of this.#signed.keys()) if (known <= nonce - REPORTS_MAX) this.#signed.delete(known);
    const first = this.#signed.get(nonce) ?? name;
    this.#signed.set(nonce, first);
    return first !== name;
  }

  async #proveIncluded({ hash, height }: Submitted, options: CallOptions): Promise<void> {
    await fetchInclusionProof(this.#connection, height, (one) => equalBytes(one.hash, hash), options);
  }

  /**
   * Submits a transaction that closes the sender's own account. That ends the session too, so the result
   * cannot be proven.
   */
  async submitLast<K extends TransactionKind>(
    kind: K,
    body: Bodies[K],
    options: CallOptions,
  ): Promise<Submitted> {
    const { keys, state } = this.#connection;
    await this.#queue.drained();
    const { get, height } = await state.read([stateKeys.nonce(keys.id)], options);
    const wire = this.#sign(kind, body, readNonce(get, keys.id), height);
    const submitted = await this.whileSending(kind, body, () => this.send(wire, options));
    return await this.#acknowledge(kind, body, submitted);
  }

  /**
   * Submits the first transaction of a new id. It has nonce 0, and there is no session yet for reading the
   * state.
   */
  async register(
    body: Bodies['person.register'],
    profile: Uint8Array | undefined,
    options: CallOptions,
  ): Promise<Submitted> {
    const height = await headHeight(this.#connection.state, options);
    const wire = this.#sign('person.register', body, 0, height);
    const submitted = await this.send(wire, options, { use: 'no-session', profile });
    return await this.#acknowledge('person.register', body, submitted);
  }

  #sign<K extends TransactionKind>(kind: K, body: Bodies[K], nonce: number, height: number): Uint8Array {
    const { backend, chainId, keys } = this.#connection;
    const expiresAtHeight = height + EXPIRY_HEIGHTS;
    const transaction = { version: 1, chainId, sender: keys.id, nonce, expiresAtHeight, kind, body };
    const wire = signTransaction(backend, transaction as Transaction, keys.sign.secretKey);
    if (wire.length > TRANSACTION_BYTES_MAX) {
      throw new ClientError('input-invalid', { what: 'transaction too large', bytes: wire.length });
    }
    return wire;
  }

  /** Sends a signed transaction. The response must contain the hash that this client computed. */
  async send(
    wire: Uint8Array,
    options: CallOptions,
    init: { use?: 'no-session'; profile?: Uint8Array | undefined } = {},
  ): Promise<Submitted> {
    const transaction = toBase64Url(wire);
    const json = init.profile ? { transaction, profile: toBase64Url(init.profile) } : { transaction };
    const { api, state } = this.#connection;
    const once = options.patienceMs === undefined ? options : { ...options, patienceMs: 0 };
    let attempts = 0;
    const post = async () => {
      // Check the head before a retry: an outage can end in a restart, which may have rolled back keys that
      // the transaction uses.
      if (attempts++ > 0) await headHeight(state, once);
      return await api.post('/transactions', json, submittedSchema, once, init.use);
    };
    this.#noteSent(1);
    const answer = await withRetry(options, post, (error) => isTransientError(error) || isStaleHead(error));
    const hash = hashTransaction(wire);
    if (!equalBytes(hash, fromHex(answer.hash)))
      throw new ClientError('proof-invalid', { what: 'transaction hash' });
    return { hash, height: answer.height };
  }
}

const isStaleHead = (error: unknown): boolean => error instanceof ClientError && error.code === 'stale-head';

/**
 * The verified head's height, without a session. A new client would otherwise sign a transaction that has
 * already expired.
 */
async function headHeight(state: Connection['state'], options: CallOptions): Promise<number> {
  try {
    await state.fetchHead(options);
  } catch (error) {
    // There is no head before the first block.
    if (!(error instanceof ClientError) || error.api?.code !== 'not-found') throw error;
  }
  return state.newestHeight;
}
