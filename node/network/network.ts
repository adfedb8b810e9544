/** The interface of the members' private network; create-network.ts implements it with libp2p. */

import type { CID } from 'multiformats/cid';
import type { DurableBlockstore } from '#storage';
import type { NetworkLimits } from './network-limits.ts';
import type { Logger } from '../runtime/logger.ts';

/** 32 bytes: the id of a node (institution) as in the genesis file, not its libp2p peer id. */
export type NodeId = Uint8Array;

/** One institution's node. Only members can connect, gossip and exchange requests. */
export interface NetworkMember {
  readonly id: NodeId;
  /** The libp2p peer id as text, as returned by `peerIdFromSeed(peerSeed)`. */
  readonly peerId: string;
  /** Multiaddrs without the peer id, such as `/ip4/10.0.0.7/tcp/4001`. */
  readonly addresses: readonly string[];
}

export interface NetworkInit {
  /** 32-byte seed of the libp2p Ed25519 key. */
  readonly peerSeed: Uint8Array;
  /** Multiaddrs to listen on, such as `/ip4/127.0.0.1/tcp/0`. */
  readonly listen: readonly string[];
  /**
   * The current members, including this node. It is read for every decision, so a removal takes effect at
   * once.
   */
  readonly members: () => readonly NetworkMember[];
  readonly self: NodeId;
  readonly blockstore: DurableBlockstore;
  /** Helia's pins: whether the block with this SHA-256 must be kept. */
  readonly isPinned: (digest: Uint8Array) => boolean;
  /** Whether to store a block that was fetched from another member. By default, every block is stored. */
  readonly admitFetched?: ((block: { cid: CID; bytes: Uint8Array }) => boolean) | undefined;
  /** The only gossip topics that this node supports. */
  readonly topics: readonly string[];
  readonly logger: Logger;
  /**
   * Whether a member may fetch a block from this node. Any result other than `true`, including an exception,
   * is a refusal.
   */
  readonly authorizeBlock: (node: NodeId, cid: CID) => boolean | Promise<boolean>;
  readonly limits?: Partial<NetworkLimits>;
}

export type GossipVerdict = 'accept' | 'ignore' | 'reject';

/** Validates and processes a gossip message before it is forwarded. */
export type GossipValidator = (from: NodeId, bytes: Uint8Array) => GossipVerdict | Promise<GossipVerdict>;

/** Answers one request. If it throws, the peer receives only the error's `code`, never its text. */
export type RequestHandler = (from: NodeId, bytes: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;

/** Handles a direct message. Returning a promise holds back that peer's next message until it settles. */
export type DirectHandler = (from: NodeId, bytes: Uint8Array) => void | Promise<void>;

/** The options of a call that may move many bytes over a slow line. */
export interface TransferOptions {
  readonly signal?: AbortSignal;
  /** Called with each further number of bytes that have moved for the call, or for one that it waits behind. */
  readonly onProgress?: (bytes: number) => void;
}

/** How fast large messages last crossed a connection in one direction. */
export interface LineRate {
  readonly bitsPerSecond: number;
  readonly ageMs: number;
}

/** The recent rates to and from a connected member. */
export interface MemberRates {
  readonly node: NodeId;
  readonly sent: LineRate | undefined;
  readonly received: LineRate | undefined;
}

export interface NetworkBlocks {
  /**
   * Reads a block from the local store, or else from its holders. A damaged local block is quarantined and
   * fetched again. A fetched block is not stored if `keep` is false, `admitFetched` refuses it, or the write
   * fails. Callers share one fetch of a block.
   * @throws NetworkError `block-unavailable` | `aborted`
   */
  get(
    cid: CID,
    options?: TransferOptions & { holders?: readonly NodeId[]; keep?: boolean },
  ): Promise<Uint8Array>;
  /**
   * Fetches missing small blocks in one bounded batch, and stores those that `admitFetched` allows. The
   * others are left to `get`.
   */
  prefetch(cids: readonly CID[], options: TransferOptions): Promise<void>;
  /**
   * Reads an intact block from the local store. `evenErased` also finds one that awaits deletion.
   * @throws StorageError
   */
  getLocal(cid: CID, options?: { evenErased?: boolean }): Promise<Uint8Array | undefined>;
  /**
   * Stores a block, and resolves once it is synced to disk.
   * @throws StorageError `block-mismatch` | `block-too-large` | `write-failed`
   */
  put(cid: CID, bytes: Uint8Array): Promise<void>;
  /** Like `put`, but the blocks share their disk syncs. */
  putMany(blocks: readonly { cid: CID; bytes: Uint8Array }[]): Promise<void>;
  /** Whether the local store has the block. */
  has(cid: CID): Promise<boolean>;
  /** Deletes the block durably, unless it is pinned. */
  delete(cid: CID): Promise<void>;
}

export interface NetworkGossip {
  /** @throws NetworkError `topic-unknown` | `frame-too-large` | `not-started` */
  publish(topic: string, bytes: Uint8Array): Promise<void>;
  /**
   * Subscribes with the topic's only validator. `bytesMax` overrides `NetworkLimits.gossipBytesMax`.
   * @throws NetworkError `topic-unknown` | `protocol-taken`
   */
  subscribe(topic: string, validate: GossipValidator, bytesMax?: number): void;
}

/** The frames queued for one peer, and how many were dropped because it did not keep up. */
export interface DirectBacklog {
  readonly frames: number;
  readonly bytes: number;
  readonly dropped: number;
}

export interface NetworkDirect {
  /** Queues without waiting; a full queue drops its oldest frames. @throws NetworkError `frame-too-large` */
  send(to: NodeId, bytes: Uint8Array): void;
  /** Sends to every other member that is not in `except`. */
  broadcast(bytes: Uint8Array, except?: readonly NodeId[]): void;
  /** Whether the member is connected and has advertised this protocol. */
  reaches(node: NodeId): boolean;
  onMessage(handler: DirectHandler): void;
  backlog(to: NodeId): DirectBacklog;
  /** Whether earlier messages are still waiting for the line to this member. */
  isCongested(to: NodeId): boolean;
}

export interface HandleOptions {
  readonly requestBytesMax: number;
  /** Maximum concurrent requests across all peers. One peer may use half of them, or at least one. */
  readonly concurrentMax: number;
  /** Longest answer in bytes; default `NetworkLimits.responseBytesMax`. */
  readonly responseBytesMax?: number;
  /** Timeout for the handler, which progress postpones (see `Deadline`); default `NetworkLimits.requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

export interface RequestOptions extends TransferOptions {
  /** Longest answer accepted, in bytes. */
  readonly bytesMax: number;
  /** Progress postpones it (see `Deadline`). Default `NetworkLimits.requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

/** A protocol id of this project. */
export type ProtocolId = `/phr/${string}`;

export interface Network {
  start(): Promise<void>;
  stop(): Promise<void>;
  readonly peerId: string;
  /** Multiaddrs listened on, without the peer id; empty before `start`. */
  addresses(): string[];
  /** Members with an open connection. */
  connected(): NodeId[];
  rates(): MemberRates[];
  readonly blocks: NetworkBlocks;
  readonly gossip: NetworkGossip;
  /** Carries votes, and blocks for members that lack them. */
  readonly direct: NetworkDirect;
  /** Transactions for the proposer of the next block. */
  readonly forwarding: NetworkDirect;
  /**
   * Sends a request and returns the response.
   * @throws NetworkError `unknown-peer` | `not-connected` | `timeout` | `aborted` | `busy` | `refused` |
   * `remote-failed` | `frame-too-large` | `stream-closed`
   */
  request(to: NodeId, protocol: ProtocolId, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  handle(protocol: ProtocolId, handler: RequestHandler, options: HandleOptions): void;
  onPeer(listener: (node: NodeId, state: 'up' | 'down') => void): void;
  /** Call it when the member list changes. It disconnects removed members and dials new ones. */
  membersChanged(): void;
}
