import { createHash } from 'node:crypto';
import { gossipsub, type GossipSub } from '@chainsafe/libp2p-gossipsub';
import { createTopicScoreParams } from '@chainsafe/libp2p-gossipsub/score';
import { noise } from '@chainsafe/libp2p-noise';
import { withLibp2pLight, type HeliaWithLibp2p } from '@helia/libp2p';
import { identify } from '@libp2p/identify';
import type { PrivateKey, ServiceMap } from '@libp2p/interface';
import { ping, type Ping } from '@libp2p/ping';
import { tcp } from '@libp2p/tcp';
import { MemoryDatastore } from 'datastore-core';
import { createHeliaLight } from 'helia';
import { memberGater } from './connection-gater.ts';
import { HeliaBlockstore, PinDatastore } from './helia-stores.ts';
import type { Links } from './links.ts';
import { memberRouting } from './member-routing.ts';
import type { Membership } from './membership.ts';
import type { NetworkLimits } from './network-limits.ts';
import type { NetworkInit } from './network.ts';
import { noiseCrypto } from './noise-cipher.ts';

const MIB = 1 << 20;
const GOSSIP_ID_BYTES = 20;

export interface Libp2pServices extends ServiceMap {
  readonly pubsub: GossipSub;
  readonly ping: Ping;
}

export type Libp2pHost = HeliaWithLibp2p<Libp2pServices>;

export interface Libp2pHostInit extends Pick<NetworkInit, 'blockstore' | 'isPinned' | 'admitFetched'> {
  readonly privateKey: PrivateKey;
  readonly listen: readonly string[];
  readonly topics: readonly string[];
  readonly membership: Membership;
  readonly limits: NetworkLimits;
  readonly links: Links;
}

/**
 * Helia over a private libp2p: TCP, Noise, Yamux, identify, ping and gossip. No discovery, DHT, relay, hole punching,
 * Bitswap or HTTP; peers and routes come from the member list alone.
 */
export function createLibp2pHost(init: Libp2pHostInit): Libp2pHost {
  const helia = createHeliaLight({
    blockstore: new HeliaBlockstore(init.blockstore, init.isPinned, init.admitFetched),
    datastore: new PinDatastore(init.isPinned),
  });
  return withLibp2pLight<typeof helia, Libp2pServices>(helia, {
    privateKey: init.privateKey,
    datastore: new MemoryDatastore(),
    addresses: { listen: [...init.listen] },
    transports: [tcp({ maxConnections: init.limits.connectionsMax })],
    connectionEncrypters: [noise({ crypto: noiseCrypto })],
    streamMuxers: [
      init.links.muxer({
        streamOptions: {
          maxStreamWindowSize: MIB,
          maxReadBufferLength: 4 * MIB,
          maxWriteBufferLength: 32 * MIB,
        },
      }),
    ],
    connectionGater: memberGater(init.membership),
    // The monitor drops a connection after one missed ping, which happens under load. Reconnector has a more tolerant heartbeat.
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxConnections: init.limits.connectionsMax,
      addressDialTimeout: init.limits.dialTimeoutMs,
      // A devnet has all its members on one address, which would otherwise look like a flood.
      inboundConnectionThreshold: 64,
      maxIncomingPendingConnections: 64,
    },
    peerDiscovery: [],
    services: {
      identify: identify(),
      ping: ping(),
      routing: memberRouting(init.membership),
      pubsub: gossip(init.topics, init.limits),
    },
  });
}

/**
 * Peer scoring counts only rejected messages, and the penalty is the square of their number. After a burst of
 * about 30, a member's gossip is ignored; the count halves every minute. An honest member can cause a few
 * rejections, for example with a transaction signed with keys that this node has not seen yet. Votes and
 * catch-up use direct streams, which scores do not affect.
 */
const TOPIC_SCORE = createTopicScoreParams({
  topicWeight: 1,
  timeInMeshWeight: 0,
  firstMessageDeliveriesWeight: 0,
  meshMessageDeliveriesWeight: 0,
  meshFailurePenaltyWeight: 0,
  invalidMessageDeliveriesWeight: -0.1,
  invalidMessageDeliveriesDecay: 0.5 ** (1 / 60),
});

function gossip(topics: readonly string[], limits: NetworkLimits): ReturnType<typeof gossipsub> {
  return gossipsub({
    // Gossip messages are unsigned, because every payload already contains its author's signature.
    globalSignaturePolicy: 'StrictNoSign',
    allowedTopics: new Set(topics),
    fallbackToFloodsub: false,
    doPX: false,
    floodPublish: true,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    msgIdFn: (message) => gossipId(message.topic, message.data),
    msgIdToStrFn: (id) => Buffer.from(id).toString('latin1'),
    // A peer's next message waits until the current one has been validated.
    awaitRpcHandler: true,
    awaitRpcMessageHandler: true,
    idontwantMinDataSize: 64 * 1024,
    // One RPC may carry several messages, such as all the blocks that a peer requested. An RPC above this
    // limit closes the stream.
    maxInboundDataLength: 16 * limits.gossipBytesMax,
    maxOutboundBufferSize: 16 * MIB,
    maxTopicBytesPerPeer: 32 * 1024,
    decodeRpcLimits: {
      maxSubscriptions: 32,
      maxMessages: 256,
      maxIhaveMessageIDs: 2000,
      maxIwantMessageIDs: 2000,
      maxIdontwantMessageIDs: 256,
      maxControlMessages: 64,
      maxPeerInfos: 0,
    },
    // All peers are known members, so neither a shared IP address nor a quiet topic is penalized.
    scoreParams: {
      IPColocationFactorWeight: 0,
      behaviourPenaltyThreshold: 6,
      topics: Object.fromEntries(topics.map((topic) => [topic, TOPIC_SCORE])),
    },
  });
}

function gossipId(topic: string, data: Uint8Array): Buffer {
  return createHash('sha256').update(topic).update('\0').update(data).digest().subarray(0, GOSSIP_ID_BYTES);
}
