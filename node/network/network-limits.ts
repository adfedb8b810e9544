/** The limits of one host. Each can be overridden for a test or a larger network. */
export const NETWORK_LIMITS = {
  gossipBytesMax: 1 << 20,
  /** A connection of this age without a gossip stream is replaced. */
  gossipOpenMs: 30_000,
  directFrameBytesMax: 8 << 20,
  /** Maximum frames and bytes queued for one peer before the oldest are dropped. */
  directQueueFramesMax: 1024,
  directQueueBytesMax: 16 << 20,
  /** A peer that accepts no data for this long loses its stream. */
  directStallMs: 30_000,
  responseBytesMax: 8 << 20,
  requestTimeoutMs: 20_000,
  /** Time one holder has to serve one block before the next is asked. */
  blockTimeoutMs: 5_000,
  /** Blocks served at the same time, all peers together. */
  blocksServedMax: 64,
  /** Timeout for dialling each of a peer's addresses. */
  dialTimeoutMs: 5_000,
  /** How often missing members are looked for. */
  keepIntervalMs: 500,
  keepBackoffMsMax: 10_000,
  /** How often each silent member is pinged; after `heartbeatMissesMax` unanswered pings the connection is given up. */
  heartbeatMs: 5_000,
  heartbeatTimeoutMs: 10_000,
  heartbeatMissesMax: 3,
  connectionsMax: 256,
};

export type NetworkLimits = Readonly<typeof NETWORK_LIMITS>;
