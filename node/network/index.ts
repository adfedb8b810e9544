/** #node/network: the private libp2p of the member institutions, their block exchange and record replication. */
export { BLOCK_PROTOCOL } from './block-exchange.ts';
export { createNetwork } from './create-network.ts';
export { DIRECT_PROTOCOL } from './direct-channel.ts';
export { peerIdFromSeed } from './libp2p-host.ts';
export {
  NETWORK_ERROR_CODES,
  NetworkError,
  type NetworkErrorCode,
  type NetworkFacts,
} from './network-error.ts';
export { NETWORK_LIMITS, type NetworkLimits } from './network-limits.ts';
export type {
  DirectBacklog,
  DirectHandler,
  GossipValidator,
  GossipVerdict,
  HandleOptions,
  Network,
  NetworkBlocks,
  NetworkDirect,
  NetworkGossip,
  NetworkInit,
  NetworkLogger,
  NetworkMember,
  NodeId,
  ProtocolId,
  RequestHandler,
  RequestOptions,
} from './network.ts';
export {
  BODY_LINKS_MAX,
  bodyBlocks,
  summarizeRecordHeader,
  walkRecords,
  type RecordDag,
  type RecordHeaderParser,
} from '../replication/record-dag.ts';
export { RECEIPT_HEADERS_MAX, REPLICA_PROTOCOL } from '../replication/replica-messages.ts';
export {
  createReplication,
  receiptsNeeded,
  replicaCount,
  type Replication,
  type ReplicationInit,
} from '../replication/replication.ts';
export type { ReplicaReceipt } from '../replication/receipt-collection.ts';
