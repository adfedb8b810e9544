import { setImmediate } from 'node:timers/promises';
import { equalBytes, type CID } from '#crypto';
import { absentIfUnreadable, StorageError } from '#storage';
import { NetworkError } from '../network/network-error.ts';
import type { Network } from '../network/network.ts';
import { walkRecords, type RecordDag, type RecordHeaderParser } from './record-dag.ts';
import {
  decodeReplicaRequest,
  encodeReplicaResponse,
  REPLICA_LINKS_MAX,
  type ReplicaBlock,
  type ReplicaResponse,
} from './replica-messages.ts';

/**
 * The number of blocks checked before yielding to the event loop. Most reads are served from the page cache,
 * and do not yield by themselves.
 */
const BLOCKS_AT_ONCE = 16;

export interface ReplicaHolderInit {
  readonly chainId: Uint8Array;
  readonly network: Pick<Network, 'blocks'>;
  readonly parseHeader: RecordHeaderParser;
  /** The 32-byte hash of the chain, the patient, and the records with their headers. A receipt signs it. */
  readonly storedHashOf: (
    chainId: Uint8Array,
    patient: Uint8Array,
    records: RecordDag['records'],
  ) => Uint8Array;
  /** Signs a stored hash with this node's validator key, 64 bytes. */
  readonly signReceipt: (storedHash: Uint8Array) => Uint8Array;
  /** By default, no block is refused and none is ever deleted. */
  readonly pendingBlocks?: PendingBlockPolicy;
}

/** The policy for blocks that no committed transaction links yet. */
export interface PendingBlockPolicy {
  /** Returns the blocks that are no part of an erased record, and erases whatever else they show to be such a part. */
  withoutErased(blocks: readonly ReplicaBlock[]): Promise<readonly ReplicaBlock[]>;
  isErased(cid: CID): boolean;
  /** Called before another member's blocks are stored. It throws to refuse them. */
  take(blocks: readonly { cid: CID; bytes: Uint8Array }[]): Promise<void>;
  /**
   * Called with every block of the records before a receipt is signed. Resolves once the promise to keep them
   * is durable.
   */
  promise(cids: readonly CID[]): Promise<void>;
  /** Called after `promise`, with the records whose receipt was signed. */
  signed(records: RecordDag['records']): void;
  /** Suspends deletion while `run` checks which blocks are stored. */
  withoutDeletions<T>(run: () => Promise<T>): Promise<T>;
}

/**
 * The holder's side of replication. It stores the blocks that members send, and signs a receipt only after
 * reading them back intact.
 */
export class ReplicaHolder {
  readonly #init: ReplicaHolderInit;
  #lookups = 0;

  constructor(init: ReplicaHolderInit) {
    this.#init = init;
  }

  /**
   * Handles one request of the replica protocol.
   * @throws NetworkError `malformed` | `refused`; StorageError
   */
  async answer(bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeReplicaRequest(bytes);
    switch (request.kind) {
      case 'have':
        return encodeReplicaResponse({ kind: 'missing', cids: await this.#findMissing(request.cids) });
      case 'store':
        await this.store(request.blocks);
        return encodeReplicaResponse({ kind: 'missing', cids: [] });
      case 'hold':
      case 'receipt':
        if (!equalBytes(request.chainId, this.#init.chainId)) throw new NetworkError('refused');
        if (request.kind === 'hold') await this.store(request.blocks);
        return encodeReplicaResponse(await this.receipt(request.patient, request.headers));
    }
  }

  /**
   * Returns a receipt for the records, or the blocks that are missing or damaged here.
   * @throws NetworkError `malformed` if a block is not a record header of `patient` or not a body root; StorageError
   * `block-erased`
   */
  async receipt(patient: Uint8Array, headers: readonly CID[]): Promise<ReplicaResponse> {
    const { pendingBlocks } = this.#init;
    const look = (): Promise<ReplicaResponse> => this.#receipt(patient, headers);
    return await (pendingBlocks === undefined ? look() : pendingBlocks.withoutDeletions(look));
  }

  async #receipt(patient: Uint8Array, headers: readonly CID[]): Promise<ReplicaResponse> {
    const { chainId, pendingBlocks, parseHeader, signReceipt, storedHashOf } = this.#init;
    const { missing, present, records } = await walkRecords(headers, patient, parseHeader, async (cid) =>
      this.#readWhole(cid),
    );
    if (missing.some((cid) => pendingBlocks?.isErased(cid))) throw new StorageError('block-erased');
    if (missing.length > 0) return { kind: 'missing', cids: missing.slice(0, REPLICA_LINKS_MAX) };
    await pendingBlocks?.promise([...present.values()]);
    const signature = signReceipt(storedHashOf(chainId, patient, records));
    pendingBlocks?.signed(records);
    return { kind: 'receipt', signature };
  }

  /** Stores blocks, which expire unless a receipt or a committed record follows. @throws StorageError */
  async store(offered: readonly ReplicaBlock[]): Promise<void> {
    const { network, pendingBlocks } = this.#init;
    const blocks = (await pendingBlocks?.withoutErased(offered)) ?? offered;
    await pendingBlocks?.take(blocks);
    try {
      // The store verifies every block against its CID, and returns once it is on disk.
      await network.blocks.putMany(blocks);
    } finally {
      // A record may have been erased while its blocks waited for the disk.
      await pendingBlocks?.withoutErased(blocks);
    }
  }

  async #findMissing(cids: readonly CID[]): Promise<CID[]> {
    const missingCids: CID[] = [];
    for (const cid of cids) {
      await this.#step();
      if (!(await this.#init.network.blocks.has(cid))) missingCids.push(cid);
    }
    return missingCids;
  }

  async #step(): Promise<void> {
    this.#lookups += 1;
    if (this.#lookups % BLOCKS_AT_ONCE === 0) await setImmediate();
  }

  async #readWhole(cid: CID): Promise<Uint8Array | undefined> {
    await this.#step();
    return await this.#init.network.blocks.getLocal(cid).catch(absentIfUnreadable);
  }
}
