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
import { journalBody, journalRecords, type JournalRecord } from '../restart/journal-entry.ts';
import { isTransientError, withRetry } from '../transport/retry.ts';
import { submitBatch, type BatchSender } from './submit-batch.ts';
import { fetchInclusionProof } from './inclusion-proof.ts';
import { mapConcurrently, SerialQueue } from '../transport/concurrency.ts';

/** A transaction that was not taken within this many blocks is void: it cannot surprise its sender later. */
const EXPIRY_HEIGHTS = 1_000;
const ATTEMPTS_MAX = 5;

/** A transaction that the network has committed. */
export interface Submitted {
  /** Id of the transaction, 32 bytes. */
  readonly hash: Uint8Array;
  /** The block that holds it. */
  readonly height: number;
}

/** Signs and submits, one transaction at a time: nonces have no gaps and no order but this one. */
export class TransactionSubmitter {
  readonly #connection: Connection;
  readonly #queue = new SerialQueue();
  /** What was signed first under the nonces that are still to be used, as hex of its hash. */
  readonly #signed = new Map<number, string>();
  #sentCount = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Number of transactions that were sent, whatever became of them. */
  get sentCount(): number {
    return this.#sentCount;
  }

  /**
   * Resolves when the transaction is committed and the proven state shows that its nonce was used. What takes rights
   * away, and what is signed under a nonce that something else was signed under before, is shown in its block as well:
   * else a node that kept the first back could put that in and say that the second is there.
   * @param records what an anchor stores, for the write journal
   * @throws ClientError `refused` with the ledger's reason, `contended`, `proof-invalid`.
   */
  async submit<K extends TransactionKind>(
    kind: K,
    body: Bodies[K],
    given: CallOptions = {},
    records?: readonly JournalRecord[],
  ): Promise<Submitted> {
    // A nonce must be read anew, never from `known`.
    const { known: _, ...options } = given;
    const submitted = await this.#queue.run(() => this.#submitNow(kind, body, options));
    return await this.#acknowledge(kind, body, submitted, records);
  }

  /** Journals a record whose answer was lost, and which has been found on the ledger since. */
  async acknowledgeFound(patient: Uint8Array, recordId: Uint8Array, record: QueuedRecord): Promise<void> {
    const found = { hash: recordId, height: this.#connection.state.newestHeight };
    await this.#acknowledge('record.anchor', { patient }, found, journalRecords(recordId, record));
  }

  /** Enters in the write journal something that a transaction ended along with it, as if it had been sent by itself. */
  async acknowledgeEffect<K extends TransactionKind>(
    cause: Submitted,
    ended: Uint8Array,
    kind: K,
    body: Bodies[K],
  ): Promise<void> {
    await this.#acknowledge(kind, body, { ...cause, hash: ended });
  }

  /** Enters a committed transaction in the write journal, before its sender hears of it. */
  async #acknowledge(
    kind: TransactionKind,
    sent: object,
    submitted: Submitted,
    records?: readonly JournalRecord[],
  ): Promise<Submitted> {
    const { clock, journal, keys, state } = this.#connection;
    const body = journalBody(kind, sent, keys.id);
    if (body === undefined || records?.length === 0) return submitted;
    const place = { term: state.term, height: submitted.height, timeMs: Math.floor(clock.now()) };
    await journal.add({ id: submitted.hash, kind, ...place, body, ...(records && { records }) });
    return submitted;
  }

  /**
   * The same for up to `REPORTS_MAX` access reports: they wait for one block, not for one each.
   * @returns what became of each, in their order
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
        const submitted = await this.#sendUnder(nonce, wire, options, isPriority(kind));
        const after = await state.read([nonceKey], options);
        if (after.height < submitted.height || readNonce(after.get, keys.id) <= nonce) {
          throw new ClientError('proof-invalid', {
            what: 'the transaction is not in the state',
            height: after.height,
          });
        }
        return submitted;
      } catch (error) {
        // Another process of the same person was faster: read the new nonce and sign again.
        if (!isLedgerRefusal(error, 'nonce-used', 'nonce-ahead')) throw error;
      }
    }
    throw new ClientError('contended', { what: 'nonce' });
  }

  /**
   * Proves that the block holds it when another was ever signed here under this nonce, or when told to.
   * @throws ClientError `proof-invalid` when it does not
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
    // The earlier nonces of a batch may still be unused.
    for (const known of this.#signed.keys()) if (known <= nonce - REPORTS_MAX) this.#signed.delete(known);
    const first = this.#signed.get(nonce) ?? name;
    this.#signed.set(nonce, first);
    return first !== name;
  }

  async #proveIncluded({ hash, height }: Submitted, options: CallOptions): Promise<void> {
    await fetchInclusionProof(this.#connection, height, (one) => equalBytes(one.hash, hash), options);
  }

  /** What ends the sender's own account: with it ends the session that could prove it, so the node's word has to do. */
  async submitLast<K extends TransactionKind>(
    kind: K,
    body: Bodies[K],
    options: CallOptions,
  ): Promise<Submitted> {
    const { keys, state } = this.#connection;
    await this.#queue.drained();
    const { get, height } = await state.read([stateKeys.nonce(keys.id)], options);
    const wire = this.#sign(kind, body, readNonce(get, keys.id), height);
    return await this.#acknowledge(kind, body, await this.send(wire, options));
  }

  /** The first transaction of an id that the ledger does not know: nonce 0, and no session yet to read state with. */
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

  /** Sends signed bytes. The answer must name the hash that we computed ourselves. */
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
      // An outage can end in a restart, and the transaction may rest on keys that went back with it.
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

/** The height of the verified head, for who has no session yet: a client that has seen nothing would sign what is void already. */
async function headHeight(state: Connection['state'], options: CallOptions): Promise<number> {
  try {
    await state.fetchHead(options);
  } catch (error) {
    // Before the first block there is none.
    if (!(error instanceof ClientError) || error.api?.code !== 'not-found') throw error;
  }
  return state.newestHeight;
}
