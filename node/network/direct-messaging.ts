import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface';
import { equalBytes, toHex } from '#crypto';
import { DirectChannel } from './direct-channel.ts';
import { FrameStream } from './frame-stream.ts';
import type { KnownMember, NetworkContext } from './membership.ts';
import { NetworkError } from './network-error.ts';
import type { DirectBacklog, DirectHandler, NetworkDirect, NodeId, ProtocolId } from './network.ts';
import { errorName } from '../runtime/logger.ts';

/** Maximum streams on one connection: the one in use, and those that are still being reset. */
const STREAMS_PER_CONNECTION_MAX = 8;
const NO_BACKLOG: DirectBacklog = { frames: 0, bytes: 0, dropped: 0 };

/**
 * Sends messages between members over long-lived streams, in order and at most once. A message may be lost
 * with its connection or dropped from a full queue, so callers must resend or ask again.
 */
export class DirectMessaging implements NetworkDirect {
  readonly #init: NetworkContext;
  readonly #protocol: ProtocolId;
  readonly #channels = new Map<string, DirectChannel>();
  readonly #inbound = new Map<string, FrameStream>();
  readonly #handlers: DirectHandler[] = [];
  /** Connected members that have advertised the protocol, each with the peer id that did so. */
  readonly #supportingPeers = new Map<string, PeerId>();
  readonly #stopping = new AbortController();
  #libp2p: Libp2p | undefined;

  constructor(protocol: ProtocolId, init: NetworkContext) {
    this.#init = init;
    this.#protocol = protocol;
  }

  async start(libp2p: Libp2p): Promise<void> {
    this.#libp2p = libp2p;
    libp2p.addEventListener('peer:identify', ({ detail: { peerId, protocols, connection } }) => {
      const member = this.#init.membership.ofPeer(peerId);
      if (member === undefined || connection.status !== 'open') return;
      if (protocols.includes(this.#protocol)) this.#supportingPeers.set(member.key, peerId);
      // The peer now runs an earlier release, so drop the queue instead of retrying for ever.
      else this.#channels.get(member.key)?.stop();
    });
    await libp2p.handle(this.#protocol, (stream, connection) => this.#receive(stream, connection), {
      maxInboundStreams: STREAMS_PER_CONNECTION_MAX,
      maxOutboundStreams: STREAMS_PER_CONNECTION_MAX,
    });
  }

  stop(): void {
    this.#stopping.abort();
    for (const channel of this.#channels.values()) channel.stop();
    for (const frames of this.#inbound.values()) frames.abort();
    this.#channels.clear();
    this.#inbound.clear();
    this.#libp2p = undefined;
  }

  /** Called when a member connects or disconnects. */
  peerChanged(node: NodeId, state: 'up' | 'down'): void {
    const channel = this.#channels.get(toHex(node));
    if (state === 'up') return channel?.kick();
    this.#supportingPeers.delete(toHex(node));
    channel?.reset();
  }

  reaches(node: NodeId): boolean {
    const peer = this.#supportingPeers.get(toHex(node));
    return peer !== undefined && this.#init.membership.ofPeer(peer) !== undefined;
  }

  /** Drops the queues of nodes that are no longer members or have changed their key. */
  prune(): void {
    for (const [key, channel] of this.#channels) {
      if (this.#init.membership.ofPeer(channel.member.peer)?.key === key) continue;
      channel.stop();
      this.#channels.delete(key);
    }
  }

  send(to: NodeId, bytes: Uint8Array): void {
    this.#assertSize(bytes);
    const member = this.#init.membership.ofNode(to);
    if (member === undefined) throw new NetworkError('unknown-peer');
    this.#channel(member).push(bytes);
  }

  broadcast(bytes: Uint8Array, except: readonly NodeId[] = []): void {
    this.#assertSize(bytes);
    for (const member of this.#init.membership.others())
      if (!except.some((node) => equalBytes(node, member.node))) this.#channel(member).push(bytes);
  }

  onMessage(handler: DirectHandler): void {
    this.#handlers.push(handler);
  }

  backlog(to: NodeId): DirectBacklog {
    return this.#channels.get(toHex(to))?.backlog ?? NO_BACKLOG;
  }

  isCongested(to: NodeId): boolean {
    return this.#channels.get(toHex(to))?.isCongested ?? false;
  }

  #channel(member: KnownMember): DirectChannel {
    const known = this.#channels.get(member.key);
    if (known !== undefined) return known;
    if (this.#libp2p === undefined) throw new NetworkError('not-started');
    const channel = new DirectChannel({
      ...this.#init,
      libp2p: this.#libp2p,
      protocol: this.#protocol,
      member,
      stopping: this.#stopping.signal,
    });
    this.#channels.set(member.key, channel);
    return channel;
  }

  async #receive(stream: Stream, connection: Connection): Promise<void> {
    const frames = new FrameStream(stream, this.#init.limits.directFrameBytesMax);
    const member = this.#init.membership.ofPeer(connection.remotePeer);
    if (member === undefined) {
      frames.abort();
      return;
    }
    // A peer that opens a new stream has abandoned the previous one, even if it still looks open here.
    this.#inbound.get(member.key)?.abort();
    this.#inbound.set(member.key, frames);
    try {
      await frames.forEach((bytes) => {
        // Checked for every message, so that a member's removal takes effect at once.
        const still = this.#init.membership.ofPeer(connection.remotePeer);
        if (still === undefined) return frames.abort();
        return this.#dispatch(still, bytes);
      });
    } catch (error) {
      const code = error instanceof NetworkError ? error.code : 'internal';
      this.#init.logger.debug({ peer: member.key, error: code }, 'direct-stream-ended');
    } finally {
      frames.abort();
      if (this.#inbound.get(member.key) === frames) this.#inbound.delete(member.key);
    }
  }

  /** Calls the handlers in order. It stays synchronous until one of them returns a promise. */
  #dispatch(member: KnownMember, bytes: Uint8Array, first = 0): Promise<void> | void {
    for (let at = first; at < this.#handlers.length; at++) {
      try {
        const pending = this.#handlers[at]?.(member.node, bytes);
        if (pending !== undefined)
          return pending
            .catch((error: unknown) => this.#failed(member, error))
            .then(() => this.#dispatch(member, bytes, at + 1));
      } catch (error) {
        this.#failed(member, error);
      }
    }
  }

  #failed(member: KnownMember, error: unknown): void {
    this.#init.logger.warn({ peer: member.key, error: errorName(error) }, 'direct-handler-failed');
  }

  #assertSize(bytes: Uint8Array): void {
    const bytesMax = this.#init.limits.directFrameBytesMax;
    if (bytes.byteLength <= bytesMax) return;
    throw new NetworkError('frame-too-large', { facts: { bytes: bytes.byteLength, bytesMax } });
  }
}
