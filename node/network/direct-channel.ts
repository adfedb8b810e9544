import type { Libp2p, Stream } from '@libp2p/interface';
import { Deadline } from './deadline.ts';
import { FrameQueue } from './frame-queue.ts';
import { FrameStream } from './frame-stream.ts';
import type { KnownMember } from './membership.ts';
import type { NetworkLimits } from './network-limits.ts';
import type { DirectBacklog, ProtocolId } from './network.ts';
import type { Logger } from '../runtime/logger.ts';

export const DIRECT_PROTOCOL = '/phr/consensus/1.0.0';
/** Transactions have their own stream and queue, so that a flood of them cannot push out votes. */
export const FORWARD_PROTOCOL = '/phr/transactions/1.0.0';
const REOPEN_MS = 200;
/** Frames are batched until they reach this count or size. */
const BATCH_FRAMES = 8;
const BATCH_BYTES = 8 * 1024;
/** With this many bytes unsent, a new message would wait for seconds on a slow line. */
const CONGESTED_BYTES = 256 * 1024;
const NOW = Promise.resolve();

export interface DirectChannelInit {
  readonly libp2p: Libp2p;
  readonly protocol: ProtocolId;
  readonly member: KnownMember;
  readonly limits: NetworkLimits;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
}

/** The outgoing half of the direct link to one member: a bounded queue and one long-lived stream that drains it. */
export class DirectChannel {
  readonly #init: DirectChannelInit;
  readonly #queue: FrameQueue;
  #frames: FrameStream | undefined;
  #pumping = false;
  #isDue = false;
  #reopenTimer: NodeJS.Timeout | undefined;

  constructor(init: DirectChannelInit) {
    this.#init = init;
    this.#queue = new FrameQueue(init.limits.directQueueFramesMax, init.limits.directQueueBytesMax);
  }

  get member(): KnownMember {
    return this.#init.member;
  }

  get backlog(): DirectBacklog {
    return { frames: this.#queue.length, bytes: this.#queue.bytes, dropped: this.#queue.dropped };
  }

  get isCongested(): boolean {
    return this.#queue.bytes + (this.#frames?.unsentBytes ?? 0) >= CONGESTED_BYTES;
  }

  push(frame: Uint8Array): void {
    this.#queue.push(frame);
    if (this.#queue.length >= BATCH_FRAMES || this.#queue.bytes >= BATCH_BYTES) return this.#flush();
    if (this.#isDue) return;
    this.#isDue = true;
    // Messages sent in the same tick, such as a proposal and its prepare, are combined into one write.
    void NOW.then(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isDue = false;
    if (this.#frames === undefined || this.#pumping) return this.kick();
    try {
      // The stream nearly always accepts the frames at once, which avoids the asynchronous path.
      if (!this.#post(this.#frames)) this.#run();
    } catch {
      this.#reopenLater();
    }
  };

  /** Starts sending if there is something to send and a connection to send it on. */
  readonly kick = (): void => {
    const { libp2p, member, stopping } = this.#init;
    if (this.#pumping || stopping.aborted || this.#queue.length === 0) return;
    if (libp2p.getConnections(member.peer).length > 0) this.#run();
  };

  /** Drops the stream after its connection has closed. Queued frames wait for the next connection. */
  reset(): void {
    this.#frames?.abort();
    this.#frames = undefined;
  }

  stop(): void {
    clearTimeout(this.#reopenTimer);
    this.reset();
    this.#queue.clear();
  }

  #run(): void {
    this.#pumping = true;
    clearTimeout(this.#reopenTimer);
    this.#pump().then(
      () => {
        this.#pumping = false;
        this.kick();
      },
      () => this.#reopenLater(),
    );
  }

  async #pump(): Promise<void> {
    const frames = (this.#frames ??= await this.#open());
    const deadline = new Deadline(this.#init.limits.directStallMs, [this.#init.stopping]);
    try {
      do await frames.drained(deadline.signal, (bytes) => deadline.advance(bytes));
      while (!this.#post(frames));
    } finally {
      deadline.clear();
    }
  }

  /** Sends the queued frames. Returns false if the stream applies backpressure. */
  #post(frames: FrameStream): boolean {
    while (this.#queue.length > 0) if (!frames.post(this.#queue.take(BATCH_BYTES))) return false;
    return true;
  }

  async #open(): Promise<FrameStream> {
    const { libp2p, limits, member, protocol, stopping } = this.#init;
    const stream: Stream = await libp2p.dialProtocol(member.peer, protocol, {
      signal: AbortSignal.any([stopping, AbortSignal.timeout(limits.directStallMs)]),
    });
    // This stream is write-only.
    return new FrameStream(stream, 0);
  }

  #reopenLater(): void {
    const { member, logger, stopping } = this.#init;
    this.#pumping = false;
    this.reset();
    if (stopping.aborted) return;
    logger.debug({ peer: member.key, waiting: this.#queue.length }, 'direct-stream-lost');
    this.#reopenTimer = setTimeout(this.kick, REOPEN_MS);
    this.#reopenTimer.unref();
  }
}
