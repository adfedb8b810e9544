import type { GetOfflineOptions, Helia, ProviderOptions, SessionBlockstore } from '@helia/interface';
import type { CID } from 'multiformats/cid';
import { identity } from 'multiformats/hashes/identity';
import { linkOf } from '#crypto';
import { StorageError } from '#storage';
import type { BlockExchange, RetrievalProgress } from './block-exchange.ts';
import { Deadline } from './deadline.ts';
import { abortCause } from './frame-stream.ts';
import type { StoreOptions } from './helia-stores.ts';
import type { Membership } from './membership.ts';
import { NetworkError } from './network-error.ts';
import type { NetworkBlocks, NodeId, TransferOptions } from './network.ts';
import { SharedTransfers } from './shared-transfers.ts';
import { errorName } from '../runtime/logger.ts';

/** Timeout for every fetch, so that a caller cannot hang on an unresponsive network. Progress postpones it. */
const FETCH_TIMEOUT_MS = 60_000;

type CallOptions = Omit<StoreOptions, 'signal'> &
  GetOfflineOptions &
  RetrievalProgress &
  ProviderOptions & { signal?: AbortSignal };

/**
 * The daemon's only access to record blocks, all of it through Helia.
 *
 * Reads, writes and fetches use one Helia session, whose providers are the members. Unlike `helia.blockstore`, a session
 * does not take the garbage collector's lock, under which one slow fetch would hold up a delete and every call behind it.
 * The lock protects blocks that are stored before they are pinned, and ours are pinned from the start.
 */
export class HeliaBlocks implements NetworkBlocks {
  readonly #helia: Helia;
  readonly #session: SessionBlockstore;
  readonly #membership: Membership;
  readonly #exchange: BlockExchange;
  readonly #fetches = new SharedTransfers<Uint8Array>();
  readonly #batches = new SharedTransfers<void>();

  constructor({
    helia,
    membership,
    exchange,
  }: {
    helia: Helia;
    membership: Membership;
    exchange: BlockExchange;
  }) {
    const { name } = exchange;
    helia.addBlockBroker({
      name,
      createSession: () => ({
        name,
        retrieve: (cid, options) => exchange.retrieve(cid, options),
        addPeer: () => Promise.reject(new NetworkError('refused')),
      }),
    });
    this.#helia = helia;
    // The root only names the session in Helia's debug log.
    this.#session = helia.blockstore.createSession(linkOf('raw', new Uint8Array(0)));
    this.#membership = membership;
    this.#exchange = exchange;
  }

  async get(
    cid: CID,
    options: TransferOptions & { holders?: readonly NodeId[]; keep?: boolean } = {},
  ): Promise<Uint8Array> {
    if (options.signal?.aborted === true) throw new NetworkError('aborted');
    let { keep = true } = options;
    try {
      const held = await this.getLocal(cid);
      if (held !== undefined) return held;
    } catch (error) {
      if (!(error instanceof StorageError) || error.code === 'block-unsupported') throw unavailable(error);
      // The local copy is unreadable, so fetch another member's copy without storing it.
      keep = false;
    }
    const providers = (options.holders ?? []).flatMap((node) => {
      const member = this.#membership.ofNode(node);
      return member === undefined ? [] : [member.peer.toCID()];
    });
    return await this.#fetches.join(`${String(cid)} ${keep}`, options, async (transfer) => {
      const deadline = new Deadline(FETCH_TIMEOUT_MS, [transfer.signal]);
      const onBytes = (bytes: number): void => {
        deadline.advance(bytes);
        transfer.onProgress(bytes);
      };
      try {
        return await this.#read(cid, { signal: deadline.signal, providers, keep, replace: true, onBytes });
      } catch (error) {
        throw deadline.signal.aborted ? abortCause(deadline.signal) : unavailable(error);
      } finally {
        deadline.clear();
      }
    });
  }

  /**
   * Helia's brokers fetch one block at a time, so the batch is fetched through `BlockExchange` and then
   * stored.
   */
  async prefetch(cids: readonly CID[], options: TransferOptions): Promise<void> {
    const missing: CID[] = [];
    for (const cid of cids) if (!(await this.has(cid))) missing.push(cid);
    if (missing.length === 0) return;
    // The key is the whole list, which a retry repeats even if some of its blocks have arrived since.
    const fetched = this.#batches.join(cids.join(), options, async (transfer) => {
      const blocks = await this.#exchange.retrieveBatch(missing, transfer);
      const asFetched: CallOptions = { replace: true, keep: true };
      // The store refuses erased blocks.
      await Promise.allSettled(
        blocks.map(async ({ cid, bytes }) => this.#session.put(cid, bytes, asFetched)),
      );
    });
    await fetched.catch((error: unknown) => {
      if (options.signal?.aborted !== true) throw error;
    });
  }

  async getLocal(cid: CID, { evenErased = false } = {}): Promise<Uint8Array | undefined> {
    try {
      return await this.#read(cid, { offline: true, read: { evenErased } });
    } catch (error) {
      if (errorName(error) === 'BlockNotFoundWhileOfflineError') return undefined;
      throw error;
    }
  }

  async put(cid: CID, bytes: Uint8Array): Promise<void> {
    const options: CallOptions = { replace: true };
    await this.#session.put(requireHashed(cid), bytes, options);
  }

  /** Helia's own `putMany` waits for each block before it takes the next, which would cost a disk sync for each. */
  async putMany(blocks: readonly { cid: CID; bytes: Uint8Array }[]): Promise<void> {
    await Promise.all(blocks.map(({ cid, bytes }) => this.put(cid, bytes)));
  }

  async has(cid: CID): Promise<boolean> {
    return this.#session.has(requireHashed(cid));
  }

  async delete(cid: CID): Promise<void> {
    try {
      await this.#helia.blockstore.delete(cid);
    } catch (error) {
      if (errorName(error) !== 'BlockPinnedError') throw error;
    }
  }

  async #read(cid: CID, options: CallOptions): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.#session.get(requireHashed(cid), options)) chunks.push(chunk);
    return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : new Uint8Array(Buffer.concat(chunks));
  }
}

/** Rejects identity CIDs. Helia resolves them without the store, which would look like a durable copy. */
function requireHashed(cid: CID): CID {
  const { code } = cid.multihash;
  if (code === identity.code) throw new StorageError('block-unsupported', { facts: { hash: code } });
  return cid;
}

function unavailable(error: unknown): NetworkError {
  return error instanceof NetworkError ? error : new NetworkError('block-unavailable', { cause: error });
}
