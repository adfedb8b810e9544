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

/** Copies of a record in a net of `nodes` members: three, or f+1 where that is more, but never more than there are. */
export function replicaCount(nodes: number): number {
  return Math.min(nodes, Math.max(3, faultBound(nodes) + 1));
}

/** Receipts without which nothing is acknowledged: f+1, so that one of the signers is honest. */
export function receiptsNeeded(nodes: number): number {
  return faultBound(nodes) + 1;
}

/** What a holder may take for one request, and for all the requests of one batch of records. */
const HOLDER_REQUEST_MS_MAX = 30_000;
const HOLDER_MS_MAX = 600_000;
const CONCURRENT_MAX = 32;
/** A holder whose copy turns out damaged is given the missing blocks this many times. */
const STORE_ROUNDS_MAX = 3;

/** New records up to this size go to a holder without asking first what it has. */
const HOLD_BYTES_MAX = 1 << 20;

interface ReplicationJob {
  readonly patient: Uint8Array;
  readonly headers: readonly CID[];
  readonly cids: readonly CID[];
  readonly storedHash: Uint8Array;
  /** All blocks, if they go in the first request. */
  readonly blocks?: readonly ReplicaBlock[] | undefined;
}

export interface ReplicationInit extends ReplicaHolderInit {
  readonly network: Network;
  readonly self: NodeId;
  /** Ids of all members, self included. */
  readonly nodes: () => readonly NodeId[];
  /** Whether `signature` is that node's over the stored hash; a holder whose receipt is bad is replaced. */
  readonly verifyReceipt: (node: NodeId, storedHash: Uint8Array, signature: Uint8Array) => boolean;
  /** How long holders are waited for once `receiptsNeeded` have signed; default 2 s. */
  readonly stragglerMs?: number;
  /** Hears how each attempt to store records at another member ends. */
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
   * Brings the records to their holders and collects what these sign.
   *
   * Holders are the first `replicaCount` nodes of the placement of the stored hash, this node among them when placed;
   * one that fails is replaced by the next. Once `receiptsNeeded` have signed, stragglers get two seconds more and then
   * finish in the background.
   *
   * @returns between `receiptsNeeded` and `replicaCount` verified receipts, each of another node
   * @throws NetworkError `not-enough-holders` (facts `given`, `needed`) | `block-unavailable` | `malformed` | `aborted`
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
        // Not tied to the caller: a copy under way is finished even when the caller has enough receipts or gave up.
        const own = AbortSignal.timeout(HOLDER_MS_MAX);
        const job = { patient, headers, cids, storedHash, blocks };
        return (await this.#observed(node, this.#receiptOf(node, job, own))).receipt;
      },
    });
  }

  /**
   * Brings records to one member, until it has signed that it holds them. What lacks here is fetched.
   *
   * @returns bytes of the blocks that it lacked
   * @throws NetworkError `receipt-refused` | `block-unavailable` | `malformed` | `aborted`, and those of a request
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

  /** Asks a member to store no blocks, which it refuses if it could not store any. @throws NetworkError as a request */
  async probe(node: NodeId, signal: AbortSignal): Promise<void> {
    await this.#ask(node, { kind: 'store', blocks: [] }, signal);
  }

  /** Which of these blocks a member lacks. @throws NetworkError as a request */
  async lacking(
    node: NodeId,
    cids: readonly CID[],
    { signal }: { signal: AbortSignal },
  ): Promise<readonly CID[]> {
    const answer = await this.#ask(node, { kind: 'have', cids }, signal);
    return answer.kind === 'missing' ? answer.cids : [];
  }

  /**
   * Brings small sealed blocks that a transaction links to every member in reach, before the transaction goes out:
   * what the ledger names must not hang on one disk.
   *
   * @returns when `receiptsNeeded` nodes hold all of them, this one included; the others finish in the background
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
      // Not tied to the caller: a copy under way is finished even when the caller has gone on.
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

  /** Placement order, with nodes that are out of reach at the end: they are tried last, not waited for. */
  #candidates(storedHash: Uint8Array, nodes: readonly NodeId[]): NodeId[] {
    const { network, self } = this.#init;
    const near = new Set([self, ...network.connected()].map(toHex));
    const order = placement(storedHash, nodes, nodes.length);
    return [
      ...order.filter((node) => near.has(toHex(node))),
      ...order.filter((node) => !near.has(toHex(node))),
    ];
  }

  /** Every block of the records, present here afterwards: what is missing or damaged is fetched. */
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
   * Sends the blocks that the holder lacks, of those that belong to the records: it cannot ask for others this way.
   * Gives their bytes.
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

/** Works on all at once and resolves when `needed` succeeded. @throws NetworkError `not-enough-holders` | `aborted` */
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
