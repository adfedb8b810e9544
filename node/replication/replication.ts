import { toHex, type CID } from '#crypto';
import { faultBound } from '#consensus';
import { placement } from '#storage';
import { abortCause } from '../network/frame-stream.ts';
import { NetworkError } from '../network/network-error.ts';
import type { Network, NodeId } from '../network/network.ts';
import { walkRecords, type RecordDag } from './record-dag.ts';
import { ReplicaHolder, type ReplicaHolderInit } from './replica-holder.ts';
import {
  decodeReplicaResponse,
  encodeReplicaRequest,
  RECEIPT_HEADERS_MAX,
  REPLICA_LINKS_MAX,
  REPLICA_PROTOCOL,
  REPLICA_REQUEST_BYTES_MAX,
  REPLICA_RESPONSE_BYTES_MAX,
  REPLICA_STORE_BLOCKS_MAX,
  REPLICA_STORE_BYTES_MAX,
  type ReplicaBlock,
  type ReplicaRequest,
  type ReplicaResponse,
} from './replica-messages.ts';
import { collectReplicaReceipts, STRAGGLER_MS, type ReplicaReceipt } from './receipt-collection.ts';
import type { Logger } from '../runtime/logger.ts';

/** Copies of a record in a network of `nodes` members: the larger of three and f+1, but at most `nodes`. */
export function replicaCount(nodes: number): number {
  return Math.min(nodes, Math.max(3, faultBound(nodes) + 1));
}

/** Receipts required to acknowledge a record: f+1, so that at least one signer is honest. */
export function receiptsNeeded(nodes: number): number {
  return faultBound(nodes) + 1;
}

/** Timeouts for one request to a holder, and for all the requests of one batch of records. */
const HOLDER_REQUEST_MS_MAX = 30_000;
const HOLDER_MS_MAX = 600_000;
const CONCURRENT_MAX = 32;
/** Maximum times that missing or damaged blocks are sent to a holder. */
const STORE_ROUNDS_MAX = 3;

/** New records up to this size are sent to a holder directly, without first asking which blocks it lacks. */
const HOLD_BYTES_MAX = 1 << 20;

interface ReplicationJob {
  readonly patient: Uint8Array;
  readonly headers: readonly CID[];
  readonly cids: readonly CID[];
  readonly storedHash: Uint8Array;
  /** All blocks, if they fit in the first request. */
  readonly blocks?: readonly ReplicaBlock[] | undefined;
}

export interface ReplicationInit extends ReplicaHolderInit {
  readonly network: Network;
  readonly self: NodeId;
  /** Ids of all members, including this node. */
  readonly nodes: () => readonly NodeId[];
  /** Verifies a node's signature over the stored hash. A holder with an invalid receipt is replaced. */
  readonly verifyReceipt: (node: NodeId, storedHash: Uint8Array, signature: Uint8Array) => boolean;
  /** How long to wait for slower holders once `receiptsNeeded` have signed. Defaults to 2 s. */
  readonly stragglerMs?: number;
  /** Called with the outcome of each attempt to store blocks at a member. */
  readonly onOutcome?: (node: NodeId, error?: unknown) => void;
  readonly logger: Logger;
}

/** The uploading side of replication. It also registers the replica protocol, so create it before `network.start`. */
export class Replication {
  readonly #init: ReplicationInit;
  readonly #holder: ReplicaHolder;

  constructor(init: ReplicationInit) {
    this.#init = init;
    this.#holder = new ReplicaHolder(init);
    init.network.handle(REPLICA_PROTOCOL, async (_from, bytes) => this.#holder.answer(bytes), {
      requestBytesMax: REPLICA_REQUEST_BYTES_MAX,
      responseBytesMax: REPLICA_RESPONSE_BYTES_MAX,
      concurrentMax: CONCURRENT_MAX,
      timeoutMs: HOLDER_REQUEST_MS_MAX,
    });
  }

  /**
   * Sends the records to their holders and collects the receipts.
   *
   * The holders are the first `replicaCount` nodes in the placement of the stored hash, which may include
   * this node. A holder that fails is replaced by the next. Once `receiptsNeeded` have signed, stragglers get
   * `stragglerMs` more and then finish in the background.
   *
   * @returns between `receiptsNeeded` and `replicaCount` verified receipts from distinct nodes
   * @throws NetworkError `not-enough-holders` (facts `given`, `needed`) | `block-unavailable` | `malformed` |
   * `aborted`
   */
  async collectReceipts(
    args: { patient: Uint8Array; headers: readonly CID[] },
    options: { signal: AbortSignal },
  ): Promise<ReplicaReceipt[]> {
    const { headers, patient } = args;
    if (headers.length === 0 || headers.length > RECEIPT_HEADERS_MAX) throw new NetworkError('malformed');
    const nodes = this.#init.nodes();
    const { cids, records, blocks } = await this.#gatherBlocks(patient, headers, options.signal);
    const storedHash = this.#init.storedHashOf(this.#init.chainId, patient, records);
    return collectReplicaReceipts({
      candidates: this.#candidates(storedHash, nodes),
      wanted: replicaCount(nodes.length),
      needed: receiptsNeeded(nodes.length),
      stragglerMs: this.#init.stragglerMs ?? STRAGGLER_MS,
      signal: options.signal,
      logger: this.#init.logger,
      ask: async (node) => {
        // A separate signal, so that a copy in progress finishes even if the caller has enough receipts or
        // aborts.
        const own = AbortSignal.timeout(HOLDER_MS_MAX);
        const job = { patient, headers, cids, storedHash, blocks };
        return (await this.#observed(node, this.#receiptOf(node, job, own))).receipt;
      },
    });
  }

  /**
   * Sends records to one member until it signs a receipt. Blocks that this node lacks are fetched first.
   *
   * @returns the bytes sent
   * @throws NetworkError `receipt-refused` | `block-unavailable` | `malformed` | `aborted`, or a request's
   * error
   */
  async copy(
    node: NodeId,
    { patient, headers }: { patient: Uint8Array; headers: readonly CID[] },
    options: { signal: AbortSignal },
  ): Promise<number> {
    const signal = AbortSignal.any([options.signal, AbortSignal.timeout(HOLDER_MS_MAX)]);
    const { cids, records } = await this.#gatherBlocks(patient, headers, signal);
    const storedHash = this.#init.storedHashOf(this.#init.chainId, patient, records);
    return (await this.#receiptOf(node, { patient, headers, cids, storedHash }, signal)).sent;
  }

  /**
   * Sends an empty `store` request, which a member refuses if it cannot store blocks. @throws NetworkError
   */
  async probe(node: NodeId, signal: AbortSignal): Promise<void> {
    await this.#ask(node, { kind: 'store', blocks: [] }, signal);
  }

  /** Asks a member which of these blocks it lacks. @throws NetworkError */
  async lacking(
    node: NodeId,
    cids: readonly CID[],
    { signal }: { signal: AbortSignal },
  ): Promise<readonly CID[]> {
    const answer = await this.#ask(node, { kind: 'have', cids }, signal);
    return answer.kind === 'missing' ? answer.cids : [];
  }

  /**
   * Sends a transaction's attachments to every reachable member before the transaction is submitted, so that
   * nothing that the ledger links depends on a single disk.
   *
   * @returns when `receiptsNeeded` nodes, including this one, hold them all; the rest finish in the
   * background
   * @throws NetworkError `not-enough-holders` | `block-unavailable` | `aborted`
   */
  async spread(cids: readonly CID[], { signal }: { signal: AbortSignal }): Promise<void> {
    const { network, logger } = this.#init;
    for (const cid of cids) {
      if (!(await network.blocks.has(cid)))
        await network.blocks.put(cid, await network.blocks.get(cid, { signal }));
    }
    const ours = new Set(cids.map(String));
    const needed = receiptsNeeded(this.#init.nodes().length) - 1;
    await enough(network.connected(), needed, signal, async (node) => {
      // A separate signal, so that a copy in progress finishes even after the caller has returned.
      const own = AbortSignal.timeout(HOLDER_MS_MAX);
      try {
        const answer = await this.#ask(node, { kind: 'have', cids }, own);
        if (answer.kind === 'missing' && answer.cids.length > 0)
          await this.#observed(node, this.#push(node, answer.cids, ours, own));
      } catch (error) {
        logger.warn(
          { peer: toHex(node), error: error instanceof NetworkError ? error.code : 'unknown' },
          'not-spread',
        );
        throw error;
      }
    });
  }

  async #observed<T>(node: NodeId, work: Promise<T>): Promise<T> {
    try {
      const result = await work;
      this.#init.onOutcome?.(node);
      return result;
    } catch (error) {
      this.#init.onOutcome?.(node, error);
      throw error;
    }
  }

  /** The nodes in placement order, with unreachable ones last so that they cause no delay. */
  #candidates(storedHash: Uint8Array, nodes: readonly NodeId[]): NodeId[] {
    const { network, self } = this.#init;
    const near = new Set([self, ...network.connected()].map(toHex));
    const order = placement(storedHash, nodes, nodes.length);
    return [
      ...order.filter((node) => near.has(toHex(node))),
      ...order.filter((node) => !near.has(toHex(node))),
    ];
  }

  /** Lists every block of the records, fetching any that is missing or damaged here. */
  async #gatherBlocks(
    patient: Uint8Array,
    headers: readonly CID[],
    signal: AbortSignal,
  ): Promise<Pick<RecordDag, 'records'> & Pick<ReplicationJob, 'cids' | 'blocks'>> {
    const { parseHeader, network } = this.#init;
    let blocks: ReplicaBlock[] | undefined = [];
    let size = 0;
    const { present, records } = await walkRecords(headers, patient, parseHeader, async (cid) => {
      const bytes = await network.blocks.get(cid, { signal });
      size += bytes.length;
      if (size > HOLD_BYTES_MAX || blocks?.length === REPLICA_STORE_BLOCKS_MAX) blocks = undefined;
      blocks?.push({ cid, bytes });
      return bytes;
    });
    if (present.size > REPLICA_LINKS_MAX) {
      throw new NetworkError('frame-too-large', {
        facts: { blocks: present.size, blocksMax: REPLICA_LINKS_MAX },
      });
    }
    return { cids: [...present.values()], records, blocks };
  }

  async #receiptOf(
    node: NodeId,
    job: ReplicationJob,
    signal: AbortSignal,
  ): Promise<{ receipt: ReplicaReceipt; sent: number }> {
    const { chainId, self, verifyReceipt } = this.#init;
    const { headers, patient } = job;
    let sent = 0;
    const isSelf = toHex(node) === toHex(self);
    let answer: ReplicaResponse = isSelf
      ? await this.#holder.receipt(patient, headers)
      : await this.#offer(node, job, signal);
    for (let round = 0; !isSelf && answer.kind === 'missing' && round < STORE_ROUNDS_MAX; round += 1) {
      sent += await this.#push(node, answer.cids, new Set(job.cids.map(String)), signal);
      answer = await this.#ask(node, { kind: 'receipt', chainId, patient, headers }, signal);
    }
    if (answer.kind === 'missing')
      throw new NetworkError('receipt-refused', { facts: { missing: answer.cids.length } });
    if (!verifyReceipt(node, job.storedHash, answer.signature)) throw new NetworkError('receipt-refused');
    return { receipt: { node, signature: answer.signature }, sent };
  }

  /** The first request to a holder. For small new records it is usually the only one. */
  async #offer(
    node: NodeId,
    { patient, headers, cids, blocks }: ReplicationJob,
    signal: AbortSignal,
  ): Promise<ReplicaResponse> {
    const { chainId } = this.#init;
    try {
      if (blocks) return await this.#ask(node, { kind: 'hold', chainId, patient, headers, blocks }, signal);
    } catch (error) {
      const isEarlierRelease = error instanceof NetworkError && error.remoteCode === 'malformed';
      if (!isEarlierRelease) throw error;
    }
    return await this.#ask(node, { kind: 'have', cids }, signal);
  }

  /**
   * Sends the blocks that the holder lacks, and returns their size. Only blocks in `ours` are sent, so a
   * holder cannot use this to obtain others.
   */
  async #push(
    node: NodeId,
    lacking: readonly CID[],
    ours: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<number> {
    let batch: ReplicaBlock[] = [];
    let bytes = 0;
    let sent = 0;
    for (const cid of lacking) {
      if (!ours.has(cid.toString())) throw new NetworkError('receipt-refused');
      const block = { cid, bytes: await this.#init.network.blocks.get(cid, { signal }) };
      if (
        batch.length === REPLICA_STORE_BLOCKS_MAX ||
        bytes + block.bytes.byteLength > REPLICA_STORE_BYTES_MAX
      ) {
        await this.#ask(node, { kind: 'store', blocks: batch }, signal);
        batch = [];
        bytes = 0;
      }
      batch.push(block);
      bytes += block.bytes.byteLength;
      sent += block.bytes.byteLength;
    }
    if (batch.length > 0) await this.#ask(node, { kind: 'store', blocks: batch }, signal);
    return sent;
  }

  async #ask(node: NodeId, request: ReplicaRequest, signal: AbortSignal): Promise<ReplicaResponse> {
    const answer = await this.#init.network.request(node, REPLICA_PROTOCOL, encodeReplicaRequest(request), {
      bytesMax: REPLICA_RESPONSE_BYTES_MAX,
      timeoutMs: HOLDER_REQUEST_MS_MAX,
      signal,
    });
    return decodeReplicaResponse(answer);
  }
}

/**
 * Runs `work` for all nodes concurrently, and resolves when `needed` have succeeded.
 * @throws NetworkError `not-enough-holders` | `aborted`
 */
async function enough(
  nodes: readonly NodeId[],
  needed: number,
  signal: AbortSignal,
  work: (node: NodeId) => Promise<void>,
): Promise<void> {
  if (needed <= 0) return;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let given = 0;
  const works = nodes.map(async (node) => {
    await work(node).then(
      () => {
        given += 1;
        if (given >= needed) resolve();
      },
      () => undefined,
    );
  });
  void Promise.all(works).then(() =>
    reject(new NetworkError('not-enough-holders', { facts: { given, needed } })),
  );
  const onAbort = (): void => reject(abortCause(signal));
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    await promise;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
