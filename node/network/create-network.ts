import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import { absentIfUnreadable } from '#storage';
import { BlockExchange } from './block-exchange.ts';
import { DIRECT_PROTOCOL, FORWARD_PROTOCOL } from './direct-channel.ts';
import { DirectMessaging } from './direct-messaging.ts';
import { MemberGossip } from './gossip.ts';
import { HeliaBlocks } from './helia-blocks.ts';
import { createLibp2pHost, type Libp2pHost } from './libp2p-host.ts';
import { Links } from './links.ts';
import { privateKeyFromSeed } from './peer-key.ts';
import { Membership, type KnownMember } from './membership.ts';
import { NetworkError } from './network-error.ts';
import { NETWORK_LIMITS, type NetworkLimits } from './network-limits.ts';
import type {
  HandleOptions,
  MemberRates,
  Network,
  NetworkBlocks,
  NetworkInit,
  NodeId,
  ProtocolId,
  RequestHandler,
  RequestOptions,
} from './network.ts';
import { isSlowRate } from './rate-meter.ts';
import { Reconnector } from './reconnector.ts';
import { RequestResponse } from './request-response.ts';

type PeerListener = (node: NodeId, state: 'up' | 'down') => void;

/** One libp2p host, which can be started and stopped only once. */
class MemberNetwork implements Network {
  readonly peerId: string;
  readonly blocks: NetworkBlocks;
  readonly gossip: MemberGossip;
  readonly direct: DirectMessaging;
  readonly forwarding: DirectMessaging;
  readonly #host: Libp2pHost;
  readonly #links = new Links();
  readonly #membership: Membership;
  readonly #requests: RequestResponse;
  readonly #init: NetworkInit;
  readonly #limits: NetworkLimits;
  readonly #listeners: PeerListener[] = [];
  #reconnector: Reconnector | undefined;
  #state: 'new' | 'started' | 'stopped' = 'new';

  constructor(init: NetworkInit, privateKey: PrivateKey) {
    const limits = { ...NETWORK_LIMITS, ...init.limits };
    const { logger, blockstore, isPinned, admitFetched } = init;
    const membership = new Membership(init.members, init.self);
    const parts = { membership, limits, logger };
    this.#init = init;
    this.#limits = limits;
    this.#membership = membership;
    this.#host = createLibp2pHost({
      ...parts,
      links: this.#links,
      privateKey,
      listen: init.listen,
      topics: init.topics,
      blockstore,
      isPinned,
      admitFetched,
    });
    this.#requests = new RequestResponse(parts, this.#links);
    this.gossip = new MemberGossip(init.topics, parts);
    this.direct = new DirectMessaging(DIRECT_PROTOCOL, parts);
    // A short queue is enough, because a delayed transaction is gossiped instead.
    const short = {
      directFrameBytesMax: limits.gossipBytesMax,
      directQueueBytesMax: 2 * limits.gossipBytesMax,
    };
    this.forwarding = new DirectMessaging(FORWARD_PROTOCOL, { ...parts, limits: { ...limits, ...short } });
    const exchange = new BlockExchange({
      ...parts,
      requests: this.#requests,
      read: (cid) => this.blocks.getLocal(cid).catch(absentIfUnreadable),
      authorizeBlock: init.authorizeBlock,
      isConnected: (member) => this.#started().libp2p.getConnections(member.peer).length > 0,
      isSlow: (member) => isSlowRate(this.#ratesOf(member)?.received),
    });
    this.blocks = new HeliaBlocks({ helia: this.#host, membership, exchange });
    this.peerId = peerIdFromPrivateKey(privateKey).toString();
  }

  async start(): Promise<void> {
    if (this.#state !== 'new') throw new NetworkError('not-started', { facts: { state: this.#state } });
    await this.#host.start().catch((cause: unknown) => {
      throw new NetworkError('listen-failed', { facts: { listen: this.#init.listen.join(' ') }, cause });
    });
    this.#state = 'started';
    const { libp2p } = this.#host;
    await this.#requests.start(libp2p);
    await this.direct.start(libp2p);
    await this.forwarding.start(libp2p);
    this.gossip.start(libp2p.services.pubsub);
    // Dial last, so that every protocol is registered before a peer connects.
    this.#reconnector = new Reconnector({
      libp2p,
      membership: this.#membership,
      limits: this.#limits,
      logger: this.#init.logger,
      hasReceived: (connection) => this.#links.of(connection).hasReceived(),
      onPeer: (node, state) => this.#peerChanged(node, state),
    });
    this.#reconnector.start();
    this.#init.logger.info({ peerId: this.peerId, addresses: this.addresses() }, 'network-started');
  }

  async stop(): Promise<void> {
    if (this.#state !== 'started') return;
    this.#state = 'stopped';
    this.#reconnector?.stop();
    this.gossip.stop();
    this.direct.stop();
    this.forwarding.stop();
    this.#requests.stop();
    await this.#host.stop();
  }

  addresses(): string[] {
    if (this.#state !== 'started') return [];
    return this.#host.libp2p
      .getMultiaddrs()
      .map((address) => address.toString().replace(/\/p2p\/[^/]+$/, ''));
  }

  connected(): NodeId[] {
    if (this.#state !== 'started') return [];
    const { libp2p } = this.#host;
    return this.#membership
      .others()
      .filter((member) => libp2p.getConnections(member.peer).length > 0)
      .map((member) => member.node);
  }

  rates(): MemberRates[] {
    if (this.#state !== 'started') return [];
    return this.#membership.others().flatMap((member) => this.#ratesOf(member) ?? []);
  }

  async request(
    to: NodeId,
    protocol: ProtocolId,
    bytes: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    return this.#requests.request(to, protocol, bytes, options);
  }

  handle(protocol: ProtocolId, handler: RequestHandler, options: HandleOptions): void {
    this.#requests.handle(protocol, handler, options);
  }

  onPeer(listener: PeerListener): void {
    this.#listeners.push(listener);
  }

  membersChanged(): void {
    this.direct.prune();
    this.forwarding.prune();
    this.#reconnector?.tick();
  }

  #ratesOf({ node, peer }: KnownMember): MemberRates | undefined {
    const links = this.#host.libp2p.getConnections(peer).map((connection) => this.#links.of(connection));
    if (links.length === 0) return undefined;
    const measured = (way: 'sent' | 'received') => links.find((link) => link[way].rate)?.[way].rate;
    return { node, sent: measured('sent'), received: measured('received') };
  }

  #peerChanged(node: NodeId, state: 'up' | 'down'): void {
    this.direct.peerChanged(node, state);
    this.forwarding.peerChanged(node, state);
    for (const listener of this.#listeners) listener(node, state);
  }

  #started(): Libp2pHost {
    if (this.#state !== 'started') throw new NetworkError('not-started');
    return this.#host;
  }
}

/** Creates a host of the private network without starting it. @throws Error if `peerSeed` is not 32 bytes */
export async function createNetwork(init: NetworkInit): Promise<Network> {
  return new MemberNetwork(init, await privateKeyFromSeed(init.peerSeed));
}
