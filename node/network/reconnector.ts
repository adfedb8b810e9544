import type { Connection, IdentifyResult, Libp2p, PeerId } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Libp2pServices } from './libp2p-host.ts';
import type { KnownMember, NetworkContext } from './membership.ts';
import type { NodeId } from './network.ts';
import { errorName } from '../runtime/logger.ts';

const PROVEN_ADDRESSES_MAX = 2;
const TCP_ADDRESS = /^(\/ip[46]\/[^/]+)\/tcp\/\d+/;
const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/::1$)/;
const GOSSIP_PROTOCOL = /^\/meshsub\//;

interface Backoff {
  readonly attempts: number;
  readonly notBeforeMs: number;
}

export interface ReconnectorInit extends NetworkContext {
  readonly libp2p: Libp2p<Libp2pServices>;
  /** Whether any bytes have arrived on this connection since the last call. */
  readonly hasReceived: (connection: Connection) => boolean;
  readonly onPeer: (node: NodeId, state: 'up' | 'down') => void;
}

/**
 * Keeps a connection to every member. libp2p's own keep-alive gives up after five attempts (about 31 s); this
 * one backs off but never gives up.
 *
 * Of two disconnected nodes, the one with the lower peer id dials at once and the other a round later, so
 * that their attempts do not cross.
 */
export class Reconnector {
  readonly #init: ReconnectorInit;
  readonly #backoff = new Map<string, Backoff>();
  /** Members by the peer id that they connected with, which may since have left the member list. */
  readonly #connected = new Map<string, KnownMember>();
  /** See `provenAddresses`; by member. */
  readonly #proven = new Map<string, Multiaddr[]>();
  readonly #dialling = new Set<string>();
  readonly #stopping = new AbortController();
  /** For each member, the heartbeats in a row that found it silent. */
  readonly #misses = new Map<string, number>();
  /** Members with an unanswered ping. `@libp2p/ping` refuses a second one. */
  readonly #pinging = new Set<string>();
  /** When a heartbeat first saw each connection. libp2p's own `timeline` moves with the time of day. */
  readonly #firstSeenMs = new WeakMap<Connection, number>();
  #timer: NodeJS.Timeout | undefined;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(init: ReconnectorInit) {
    this.#init = init;
  }

  start(): void {
    const { libp2p } = this.#init;
    libp2p.addEventListener('peer:connect', this.#onConnect);
    libp2p.addEventListener('peer:disconnect', this.#onDisconnect);
    libp2p.addEventListener('peer:identify', this.#onIdentify);
    // Peers that dialled us while we were starting.
    for (const peer of libp2p.getPeers()) this.#onPeerConnected(peer);
    this.#timer = setInterval(this.tick, this.#init.limits.keepIntervalMs);
    this.#timer.unref();
    this.#heartbeat = setInterval(this.#beat, this.#init.limits.heartbeatMs);
    this.#heartbeat.unref();
    this.tick();
  }

  stop(): void {
    clearInterval(this.#timer);
    clearInterval(this.#heartbeat);
    this.#stopping.abort();
    this.#init.libp2p.removeEventListener('peer:connect', this.#onConnect);
    this.#init.libp2p.removeEventListener('peer:disconnect', this.#onDisconnect);
    this.#init.libp2p.removeEventListener('peer:identify', this.#onIdentify);
  }

  /** Runs one round, which disconnects non-members and dials missing members. */
  readonly tick = (): void => {
    const { libp2p, membership } = this.#init;
    for (const peer of libp2p.getPeers()) {
      if (membership.ofPeer(peer) === undefined) this.#disconnect(peer);
    }
    for (const member of membership.others()) {
      if (libp2p.getConnections(member.peer).length === 0) this.#consider(member);
    }
  };

  readonly #onConnect = (event: CustomEvent<PeerId>): void => this.#onPeerConnected(event.detail);

  readonly #onIdentify = ({ detail }: CustomEvent<IdentifyResult>): void => {
    const member = this.#init.membership.ofPeer(detail.peerId);
    if (member)
      this.#proven.set(member.key, provenAddresses(detail.listenAddrs, detail.connection.remoteAddr));
  };

  readonly #onDisconnect = (event: CustomEvent<PeerId>): void => {
    const member = this.#connected.get(event.detail.toString());
    this.#connected.delete(event.detail.toString());
    // A member that has changed its key may already be connected with the new one.
    if (member === undefined || [...this.#connected.values()].some(({ key }) => key === member.key)) return;
    this.#init.logger.info({ peer: member.key }, 'peer-down');
    this.#init.onPeer(member.node, 'down');
  };

  /**
   * Pings silent peers, to detect those that vanished without closing the connection, which TCP alone may
   * take 15 minutes to notice. A peer that has sent any bytes is not pinged, because each ping opens a
   * stream, which is costly at both ends. If that peer cannot receive from this node, its own pings detect
   * that.
   */
  readonly #beat = (): void => {
    const { hasReceived, libp2p, membership } = this.#init;
    for (const member of membership.others()) {
      const [connection, second] = libp2p.getConnections(member.peer);
      // Skip the ping only with a single connection. With two, the one that this node sends on may be dead
      // while the member uses the other.
      if (connection === undefined || (hasReceived(connection) && second === undefined))
        this.#misses.delete(member.key);
      else this.#missed(member);
      this.#checkGossip(member);
    }
  };

  /**
   * Checks the gossip stream. Gossipsub drops a stream whose buffer overflows, which blocks can cause on a
   * slow link, and reopens it only on a new connection.
   */
  #checkGossip(member: KnownMember): void {
    const { libp2p, limits, logger } = this.#init;
    const connections = libp2p.getConnections(member.peer);
    const isHealthy = (connection: Connection): boolean =>
      this.#ageMs(connection) < limits.gossipOpenMs ||
      connection.streams.some(
        ({ direction, protocol, writeStatus }) =>
          direction === 'outbound' && writeStatus === 'writable' && GOSSIP_PROTOCOL.test(protocol),
      );
    if (connections.length === 0 || connections.some(isHealthy)) return;
    logger.warn({ peer: member.key }, 'gossip-stream-lost');
    for (const connection of connections) connection.abort(new Error('no gossip'));
  }

  #ageMs(connection: Connection): number {
    const firstSeenMs = this.#firstSeenMs.get(connection) ?? performance.now();
    this.#firstSeenMs.set(connection, firstSeenMs);
    return performance.now() - firstSeenMs;
  }

  #missed(member: KnownMember): void {
    const { libp2p, limits, logger } = this.#init;
    const misses = (this.#misses.get(member.key) ?? 0) + 1;
    this.#misses.set(member.key, misses);
    if (misses * limits.heartbeatMs < limits.heartbeatTimeoutMs) return void this.#ping(member);
    logger.warn({ peer: member.key, misses }, 'peer-silent');
    this.#misses.delete(member.key);
    for (const connection of libp2p.getConnections(member.peer)) connection.abort(new Error('silent'));
  }

  async #ping(member: KnownMember): Promise<void> {
    if (this.#pinging.has(member.key)) return;
    const { libp2p, limits, logger } = this.#init;
    const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(limits.heartbeatTimeoutMs)]);
    this.#pinging.add(member.key);
    try {
      await libp2p.services.ping.ping(member.peer, { signal });
      this.#misses.delete(member.key);
    } catch (error) {
      logger.debug({ peer: member.key, error: errorName(error) }, 'ping-failed');
    } finally {
      this.#pinging.delete(member.key);
    }
  }

  #onPeerConnected(peer: PeerId): void {
    const member = this.#init.membership.ofPeer(peer);
    if (member === undefined) {
      this.#disconnect(peer);
      return;
    }
    this.#connected.set(peer.toString(), member);
    this.#backoff.delete(member.key);
    this.#misses.delete(member.key);
    this.#init.logger.info({ peer: member.key }, 'peer-up');
    this.#init.onPeer(member.node, 'up');
  }

  #disconnect(peer: PeerId): void {
    this.#init.logger.warn({ peerId: peer.toString() }, 'non-member-hung-up');
    const signal = AbortSignal.timeout(this.#init.limits.dialTimeoutMs);
    this.#init.libp2p.hangUp(peer, { signal }).catch((error: unknown) => {
      this.#init.logger.debug({ peerId: peer.toString(), error: errorName(error) }, 'hang-up-failed');
    });
  }

  #consider(member: KnownMember): void {
    if (this.#dialling.has(member.key)) return;
    const { limits, libp2p } = this.#init;
    const now = performance.now();
    const backoff = this.#backoff.get(member.key) ?? { attempts: 0, notBeforeMs: 0 };
    if (now < backoff.notBeforeMs) return;
    const isSecond = libp2p.peerId.toString() > member.peer.toString();
    if (backoff.attempts === 0 && isSecond) {
      this.#backoff.set(member.key, { attempts: 1, notBeforeMs: now + limits.keepIntervalMs });
      return;
    }
    const waitMs = Math.min(
      limits.keepBackoffMsMax,
      limits.keepIntervalMs * 2 ** Math.min(backoff.attempts, 16),
    );
    // Jitter, so that peers that went down together are not all redialled at once.
    const spread = 0.75 + Math.random() / 2;
    this.#backoff.set(member.key, { attempts: backoff.attempts + 1, notBeforeMs: now + waitMs * spread });
    void this.#dial(member);
  }

  async #dial(member: KnownMember): Promise<void> {
    this.#dialling.add(member.key);
    const proven = this.#proven.get(member.key) ?? [];
    const others = proven.filter((one) => !member.addresses.some((address) => address.equals(one)));
    if (!(await this.#reach(member, member.addresses))) await this.#reach(member, others);
    this.#dialling.delete(member.key);
  }

  /**
   * Dials a member. The timeout grows with the number of addresses, so that an address that drops packets
   * cannot use up the time for the others.
   */
  async #reach(member: KnownMember, addresses: readonly Multiaddr[]): Promise<boolean> {
    if (addresses.length === 0) return false;
    const { libp2p, limits, logger } = this.#init;
    const limit = AbortSignal.timeout(limits.dialTimeoutMs * (addresses.length + 1));
    try {
      const suffix = `/p2p/${member.peer.toString()}`;
      const named = addresses.map((one) => (one.toString().endsWith(suffix) ? one : one.encapsulate(suffix)));
      await libp2p.dial(named, { signal: AbortSignal.any([this.#stopping.signal, limit]) });
      return true;
    } catch (error) {
      logger.debug({ peer: member.key, error: errorName(error) }, 'dial-failed');
      return this.#stopping.signal.aborted;
    }
  }
}

/**
 * The advertised addresses on the IP address at which a member's connection really ends. Unlike its other
 * interfaces, they are known to lead to that member from here. They keep two members in touch when the registered
 * addresses of both fail, as when their names no longer resolve.
 */
export function provenAddresses(advertised: readonly Multiaddr[], remote: Multiaddr): Multiaddr[] {
  const hostOf = (address: Multiaddr): string | undefined => TCP_ADDRESS.exec(address.toString())?.[1];
  const host = hostOf(remote);
  if (host === undefined || LOOPBACK.test(host)) return [];
  return advertised.filter((address) => hostOf(address) === host).slice(0, PROVEN_ADDRESSES_MAX);
}
