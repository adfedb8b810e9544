import { setTimeout as sleep } from 'node:timers/promises';
import type { BlockBroker, BlockRetrievalOptions } from '@helia/interface';
import { CID } from 'multiformats/cid';
import { CodedError } from '#base';
import { decode, encode, expectLink, expectList, matchesLink } from '#crypto';
import { BLOCK_BYTES_MAX } from '#storage';
import { Deadline } from './deadline.ts';
import { holderOrder } from './member-routing.ts';
import type { KnownMember, NetworkContext } from './membership.ts';
import { NetworkError } from './network-error.ts';
import type { NetworkInit, NodeId, TransferOptions } from './network.ts';
import type { RequestResponse } from './request-response.ts';
import { errorName } from '../runtime/logger.ts';

export const BLOCK_PROTOCOL = '/phr/block/1.0.0';
/** Longest CID accepted in a request, in bytes: version, codec and a SHA-256 multihash need 36. */
const CID_BYTES_MAX = 64;
const BUSY_PAUSE_MS = 100;

/** The request is a DAG-CBOR list of links. The answer lists, in the same order, each block or null. */
export const BLOCK_BATCH_PROTOCOL = '/phr/block-batch/1.0.0';
export const BATCH_LINKS_MAX = 128;
/** Once a batch has this many bytes, no further block is added. */
const BATCH_BYTES_MAX = 1024 * 1024;
const BATCH_REQUEST_BYTES_MAX = BATCH_LINKS_MAX * CID_BYTES_MAX;
const BATCH_ANSWER_BYTES_MAX = BATCH_BYTES_MAX + BLOCK_BYTES_MAX + 1024;

interface Block {
  readonly cid: CID;
  readonly bytes: Uint8Array;
}

export interface BlockExchangeInit extends NetworkContext {
  readonly requests: RequestResponse;
  /** Reads a block from the local store. */
  readonly read: (cid: CID) => Promise<Uint8Array | undefined>;
  readonly authorizeBlock: NetworkInit['authorizeBlock'];
  readonly isConnected: (member: KnownMember) => boolean;
  /** Whether large messages from this member have recently been slow. */
  readonly isSlow: (member: KnownMember) => boolean;
}

/** An option of our own, which Helia passes on to its broker. Helia uses the name `onProgress` itself. */
export interface RetrievalProgress {
  readonly onBytes?: (bytes: number) => void;
}

class BlockRefusal extends CodedError<'refused' | 'not-found' | 'malformed'> {}

/**
 * Helia's only way to fetch a block. It asks one holder at a time, each with its own timeout. It serves
 * blocks only to members that `authorizeBlock` allows, and does not reveal whether a refused block exists.
 */
export class BlockExchange implements BlockBroker {
  readonly name = 'phr-block-exchange';
  readonly #init: BlockExchangeInit;

  constructor(init: BlockExchangeInit) {
    this.#init = init;
    init.requests.handle(BLOCK_PROTOCOL, async (from, bytes) => this.#serve(from, bytes), {
      requestBytesMax: CID_BYTES_MAX,
      responseBytesMax: BLOCK_BYTES_MAX,
      concurrentMax: init.limits.blocksServedMax,
      timeoutMs: init.limits.blockTimeoutMs,
    });
    init.requests.handle(
      BLOCK_BATCH_PROTOCOL,
      (from, bytes, signal) => this.#serveBatch(from, bytes, signal),
      {
        requestBytesMax: BATCH_REQUEST_BYTES_MAX,
        responseBytesMax: BATCH_ANSWER_BYTES_MAX,
        concurrentMax: init.limits.blocksServedMax,
        timeoutMs: init.limits.blockTimeoutMs,
      },
    );
  }

  /** @throws NetworkError `block-unavailable` (cause: each holder's last error) | `aborted` | `timeout` */
  async retrieve(cid: CID, options: BlockRetrievalOptions & RetrievalProgress = {}): Promise<Uint8Array> {
    const errors = new Map<KnownMember, unknown>();
    const holders = this.#holders(cid, options.providers);
    const retryUntilMs = performance.now() + this.#init.limits.blockTimeoutMs;
    for (const member of holders) {
      if (errors.has(member)) await sleep(BUSY_PAUSE_MS);
      options.signal?.throwIfAborted();
      try {
        const block = await this.#init.requests.request(member.node, BLOCK_PROTOCOL, cid.bytes, {
          bytesMax: BLOCK_BYTES_MAX,
          timeoutMs: this.#init.limits.blockTimeoutMs,
          ...(options.signal ? { signal: options.signal } : {}),
          ...(options.onBytes ? { onProgress: options.onBytes } : {}),
        });
        await options.validateFn?.(block);
        return block;
      } catch (error) {
        options.signal?.throwIfAborted();
        this.#init.logger.debug(
          { peer: member.key, cid: cid.toString(), error: errorName(error) },
          'holder-failed',
        );
        errors.set(member, error);
        // A busy member may well have the block, so it is asked again after the others.
        const isBusy = error instanceof NetworkError && error.code === 'busy';
        if (isBusy && performance.now() < retryUntilMs) holders.push(member);
      }
    }
    throw new NetworkError('block-unavailable', {
      cause: new AggregateError(errors.values()),
      facts: { holdersAsked: errors.size },
    });
  }

  /**
   * Fetches one batch of small blocks, asking each connected member for those that are still missing. It returns what it
   * got, verified, and leaves the rest to `retrieve`.
   */
  async retrieveBatch(cids: readonly CID[], options: Required<TransferOptions>): Promise<Block[]> {
    const { isConnected, limits, logger } = this.#init;
    const missing = new Set(cids.slice(0, BATCH_LINKS_MAX));
    const [first] = missing;
    if (first === undefined) return [];
    // The deadline allows for one unresponsive member, regardless of the number of members.
    const deadline = new Deadline(2 * limits.blockTimeoutMs, [options.signal]);
    const onProgress = (bytes: number): void => {
      deadline.advance(bytes);
      options.onProgress(bytes);
    };
    const found: Block[] = [];
    let size = 0;
    for (const member of this.#holders(first, []).filter(isConnected)) {
      if (missing.size === 0 || size >= BATCH_BYTES_MAX || deadline.signal.aborted) break;
      try {
        for (const block of await this.#requestBatch(member, [...missing], {
          signal: deadline.signal,
          onProgress,
        })) {
          found.push(block);
          missing.delete(block.cid);
          size += block.bytes.length;
        }
      } catch (error) {
        logger.debug({ peer: member.key, error: errorName(error) }, 'holder-failed');
      }
    }
    deadline.clear();
    return found;
  }

  async #requestBatch(
    { node }: KnownMember,
    cids: readonly CID[],
    transfer: TransferOptions,
  ): Promise<Block[]> {
    const { requests, limits } = this.#init;
    const options = { bytesMax: BATCH_ANSWER_BYTES_MAX, timeoutMs: limits.blockTimeoutMs, ...transfer };
    const answer = await requests.request(node, BLOCK_BATCH_PROTOCOL, encode(cids), options);
    const blocks = expectList(decode(answer, BATCH_ANSWER_BYTES_MAX), cids.length, cids.length, 'blocks');
    return cids.flatMap((cid, i) => {
      const bytes = blocks[i];
      return bytes instanceof Uint8Array && matchesLink(cid, bytes) ? { cid, bytes } : [];
    });
  }

  /**
   * Orders the holders to ask: hinted ones first, then connected members, with slow ones last, then the rest.
   * Each group after the first is in rendezvous order.
   */
  #holders(cid: CID, providers: BlockRetrievalOptions['providers']): KnownMember[] {
    const { membership, isConnected, isSlow } = this.#init;
    const order = holderOrder(membership, cid.multihash.bytes);
    const hinted = (providers ?? []).flatMap((provider) => {
      const peer = CID.asCID(provider)?.toString();
      return order.find((member) => member.peer.toCID().toString() === peer) ?? [];
    });
    const [near, far] = [order.filter(isConnected), order.filter((member) => !isConnected(member))];
    const byKey = new Map(
      [...hinted, ...near.filter((member) => !isSlow(member)), ...near, ...far].map((member) => [
        member.key,
        member,
      ]),
    );
    return [...byKey.values()];
  }

  async #serve(from: NodeId, bytes: Uint8Array): Promise<Uint8Array> {
    const cid = decodeCid(bytes);
    if (!(await this.#isAuthorized(from, cid))) throw new BlockRefusal('refused');
    const block = await this.#init.read(cid);
    if (block === undefined) throw new BlockRefusal('not-found');
    return block;
  }

  /** Serves a batch request. A refused block is reported in the same way as a missing one. */
  async #serveBatch(from: NodeId, request: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const blocks: (Uint8Array | null)[] = [];
    let size = 0;
    // Reads from a bucket can together outlast the timeout, which would lose the whole batch.
    const endMs = performance.now() + this.#init.limits.blockTimeoutMs / 2;
    for (const cid of decodeLinks(request)) {
      signal.throwIfAborted();
      const hasRoom = size < BATCH_BYTES_MAX && performance.now() < endMs;
      const isServed = hasRoom && (await this.#isAuthorized(from, cid));
      const block = isServed ? await this.#init.read(cid) : undefined;
      size += block?.length ?? 0;
      blocks.push(block ?? null);
    }
    return encode(blocks);
  }

  async #isAuthorized(from: NodeId, cid: CID): Promise<boolean> {
    try {
      return (await this.#init.authorizeBlock(from, cid)) === true;
    } catch (error) {
      this.#init.logger.warn({ cid: cid.toString(), error: errorName(error) }, 'authorize-failed');
      return false;
    }
  }
}

function decodeLinks(request: Uint8Array): CID[] {
  try {
    const links = expectList(decode(request, BATCH_REQUEST_BYTES_MAX), 1, BATCH_LINKS_MAX, 'links');
    return links.map((link) => expectLink(link, 'link'));
  } catch {
    throw new BlockRefusal('malformed');
  }
}

function decodeCid(bytes: Uint8Array): CID {
  try {
    return CID.decode(bytes);
  } catch {
    throw new BlockRefusal('malformed');
  }
}
