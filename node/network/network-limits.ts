/** The limits of one host. Each can be overridden for a test or a larger network. */
export const NETWORK_LIMITS = {
  gossipBytesMax: 1 << 20,
  /** A connection that still has no gossip stream after this long is replaced. */
  gossipOpenMs: 30_000,
  directFrameBytesMax: 8 << 20,
  /** Maximum frames and bytes queued for one peer before the oldest are dropped. */
  directQueueFramesMax: 1024,
  directQueueBytesMax: 16 << 20,
  /** A peer's stream is closed if it accepts no data for this long. */
  directStallMs: 30_000,
  responseBytesMax: 8 << 20,
  /** Progress postpones this timeout and the next (see `Deadline`). */
  requestTimeoutMs: 20_000,
  /** Timeout for fetching one block from one holder, after which the next holder is asked. */
  blockTimeoutMs: 5_000,
  /** Maximum blocks served concurrently, across all peers. */
  blocksServedMax: 64,
  /** Timeout for dialling each of a peer's addresses. */
  dialTimeoutMs: 5_000,
  /** Interval between checks for disconnected members. */
  keepIntervalMs: 500,
  keepBackoffMsMax: 10_000,
  /** Interval between checks for silent members, which are pinged. */
  heartbeatMs: 5_000,
  /** A connection is closed after this long without a byte or an answer to a ping. */
  heartbeatTimeoutMs: 25_000,
  connectionsMax: 256,
};

export type NetworkLimits = Readonly<typeof NETWORK_LIMITS>;
