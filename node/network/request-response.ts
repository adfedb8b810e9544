import type { Connection, Libp2p, Stream } from '@libp2p/interface';
import { Deadline } from './deadline.ts';
import { abortCause, FrameStream, untilAborted, type Pacing } from './frame-stream.ts';
import type { Link, Links } from './links.ts';
import type { KnownMember, NetworkContext } from './membership.ts';
import { NetworkError } from './network-error.ts';
import type { HandleOptions, NodeId, ProtocolId, RequestHandler, RequestOptions } from './network.ts';
import { errorName } from '../runtime/logger.ts';
import { RequestQueue } from './request-queue.ts';

/** The first byte of a response, which says whether a result or an error code follows. */
const STATUS = { ok: 0, failed: 1, busy: 2 } as const;
const CODE = /^[a-z0-9-]{1,64}$/;
const STREAMS_PER_CONNECTION_MAX = 256;

interface Served {
  readonly protocol: ProtocolId;
  readonly handler: RequestHandler;
  readonly options: HandleOptions;
  readonly limiter: RequestLimiter;
  /** Queues this node's own requests, because peers apply the same limit and would refuse more as `busy`. */
  readonly queue: RequestQueue;
}

/** Called with the bytes that have moved, and the number of requests that share their connection. */
type OnProgress = (bytes: number, transfers: number) => void;

/** Request-response messaging, with one stream per request and limits on size, pace and concurrency. */
export class RequestResponse {
  readonly #init: NetworkContext;
  readonly #links: Links;
  readonly #served = new Map<ProtocolId, Served>();
  readonly #stopping = new AbortController();
  #libp2p: Libp2p | undefined;

  constructor(init: NetworkContext, links: Links) {
    this.#init = init;
    this.#links = links;
  }

  async start(libp2p: Libp2p): Promise<void> {
    this.#libp2p = libp2p;
    for (const served of this.#served.values()) await this.#register(libp2p, served);
  }

  stop(): void {
    this.#stopping.abort();
    this.#libp2p = undefined;
  }

  handle(protocol: ProtocolId, handler: RequestHandler, options: HandleOptions): void {
    if (this.#served.has(protocol)) throw new NetworkError('protocol-taken', { facts: { protocol } });
    const limiter = new RequestLimiter(options.concurrentMax);
    const served = { protocol, handler, options, limiter, queue: new RequestQueue(limiter.maxOfPeer) };
    this.#served.set(protocol, served);
    if (this.#libp2p === undefined) return;
    this.#register(this.#libp2p, served).catch((error: unknown) => {
      this.#init.logger.error({ protocol, error: errorName(error) }, 'protocol-not-registered');
    });
  }

  async request(
    to: NodeId,
    protocol: ProtocolId,
    bytes: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const libp2p = this.#libp2p;
    if (libp2p === undefined) throw new NetworkError('not-started');
    const member = this.#init.membership.ofNode(to);
    if (member === undefined) throw new NetworkError('unknown-peer');
    const deadline = this.#deadline(options.timeoutMs, options.signal);
    const queue = this.#served.get(protocol)?.queue;
    const advance = (moved: number, transfers?: number): void => {
      deadline.advance(moved, transfers);
      options.onProgress?.(moved);
    };
    const send = () =>
      this.#exchange(
        libp2p,
        member,
        { protocol, bytes, bytesMax: options.bytesMax },
        deadline.signal,
        (moved, transfers) => {
          advance(moved, transfers);
          queue?.advance(member.key, moved);
        },
      );
    try {
      return await (queue?.run(member.key, deadline.signal, send, advance) ?? send());
    } finally {
      deadline.clear();
    }
  }

  async #exchange(
    libp2p: Libp2p,
    member: KnownMember,
    request: { protocol: string; bytes: Uint8Array; bytesMax: number },
    signal: AbortSignal,
    onProgress: OnProgress,
  ): Promise<Uint8Array> {
    if (signal.aborted) throw abortCause(signal);
    const { stream, link } = await this.#open(libp2p, member, request.protocol, signal);
    const { frames, pacing } = framesOver(stream, link, request.bytesMax + 1, onProgress);
    link.requests += 1;
    try {
      // The answer may arrive before the whole request is sent, because a busy peer does not read it.
      frames.write(request.bytes, signal, pacing).catch(() => undefined);
      const answer = await frames.read(signal);
      if (answer === undefined) throw new NetworkError('stream-closed');
      return unwrapAnswer(answer);
    } catch (error) {
      frames.abort();
      throw error;
    } finally {
      link.requests -= 1;
      void frames.close(AbortSignal.timeout(this.#init.limits.dialTimeoutMs));
    }
  }

  async #open(
    libp2p: Libp2p,
    member: KnownMember,
    protocol: string,
    signal: AbortSignal,
  ): Promise<{ stream: Stream; link: Link }> {
    try {
      const connection = await libp2p.dial(member.peer, { signal });
      const link = this.#links.of(connection);
      const options = { signal, maxOutboundStreams: STREAMS_PER_CONNECTION_MAX };
      return { stream: await connection.newStream(protocol, options), link };
    } catch (error) {
      if (signal.aborted) throw abortCause(signal);
      const isRefused = error instanceof Error && error.name === 'UnsupportedProtocolError';
      throw new NetworkError(isRefused ? 'refused' : 'not-connected', { cause: error });
    }
  }

  async #register(libp2p: Libp2p, served: Served): Promise<void> {
    await libp2p.handle(served.protocol, (stream, connection) => this.#serve(served, stream, connection), {
      maxInboundStreams: STREAMS_PER_CONNECTION_MAX,
      maxOutboundStreams: STREAMS_PER_CONNECTION_MAX,
    });
  }

  async #serve(served: Served, stream: Stream, connection: Connection): Promise<void> {
    const member = this.#init.membership.ofPeer(connection.remotePeer);
    if (member === undefined) return stream.abort(new Error('dropped'));
    const link = this.#links.of(connection);
    const gone = new AbortController();
    const onClose = (): void => gone.abort();
    stream.addEventListener('close', onClose);
    const deadline = this.#deadline(served.options.timeoutMs, gone.signal);
    const { frames, pacing } = framesOver(stream, link, served.options.requestBytesMax, (bytes, transfers) =>
      deadline.advance(bytes, transfers),
    );
    link.requests += 1;
    try {
      const answer = await this.#answer(served, member, frames, deadline.signal);
      await frames.write(answer, deadline.signal, pacing);
      await frames.close(deadline.signal);
    } catch (error) {
      this.#init.logger.debug(
        { protocol: served.protocol, peer: member.key, error: codeOf(error) },
        'request-dropped',
      );
      frames.abort();
    } finally {
      link.requests -= 1;
      stream.removeEventListener('close', onClose);
      deadline.clear();
    }
  }

  /** Builds the answer frame. Throws only if the request could not be read. */
  async #answer(
    served: Served,
    member: KnownMember,
    frames: FrameStream,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const release = served.limiter.take(member.key);
    if (release === undefined) return new Uint8Array([STATUS.busy]);
    let working: Promise<Uint8Array> | undefined;
    try {
      const request = await frames.read(signal);
      if (request === undefined) throw new NetworkError('stream-closed');
      working = served.handler(member.node, request, signal);
      const answer = await untilAborted(working, signal);
      const bytesMax = served.options.responseBytesMax ?? this.#init.limits.responseBytesMax;
      if (answer.byteLength > bytesMax) return failure('answer-too-large');
      return prefixed(STATUS.ok, answer);
    } catch (error) {
      this.#init.logger.debug(
        { protocol: served.protocol, peer: member.key, error: codeOf(error) },
        'request-failed',
      );
      if (working === undefined) throw error;
      return failure(codeOf(error));
    } finally {
      // A handler that ignores its signal keeps its slot until it really ends, so that the limit bounds
      // actual work.
      if (working === undefined) release();
      else void working.then(release, release);
    }
  }

  #deadline(timeoutMs: number | undefined, other: AbortSignal | undefined): Deadline {
    const others = other === undefined ? [] : [other];
    return new Deadline(timeoutMs ?? this.#init.limits.requestTimeoutMs, [this.#stopping.signal, ...others]);
  }
}

/** The frames of one request, paced by its link, with the progress of both directions. */
function framesOver(
  stream: Stream,
  link: Link,
  readBytesMax: number,
  onProgress: OnProgress,
): { frames: FrameStream; pacing: Pacing } {
  let received = 0;
  const frames = new FrameStream(stream, readBytesMax, (bytes) => {
    // Bytes after the one frame that is expected must not keep the request alive.
    if (received > readBytesMax) return;
    link.onChunk(bytes, received === 0);
    received += bytes;
    onProgress(bytes, link.requests);
  });
  const pacing: Pacing = {
    take: (wanted, signal) => link.pacer.take(wanted, signal),
    onSent: (bytes) => onProgress(bytes, link.requests),
  };
  return { frames, pacing };
}

function unwrapAnswer(answer: Uint8Array): Uint8Array {
  const status = answer[0];
  if (status === STATUS.ok) return answer.subarray(1);
  if (status === STATUS.busy) throw new NetworkError('busy');
  if (status !== STATUS.failed) throw new NetworkError('malformed');
  const claimed = Buffer.from(answer.subarray(1, 65)).toString('latin1');
  throw new NetworkError('remote-failed', { remoteCode: CODE.test(claimed) ? claimed : undefined });
}

function failure(code: string): Uint8Array {
  return prefixed(STATUS.failed, Buffer.from(code, 'latin1'));
}

function prefixed(status: number, payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(1 + payload.byteLength);
  frame[0] = status;
  frame.set(payload, 1);
  return frame;
}

/**
 * The stable code of one of our errors. Any other error is `internal`, so that no message text leaves the
 * node.
 */
function codeOf(error: unknown): string {
  const code: unknown = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'string' && CODE.test(code) ? code : 'internal';
}

/**
 * Counts running requests. There is one limit for all peers together, and half of it (at least one) for any
 * single peer.
 */
class RequestLimiter {
  readonly #max: number;
  readonly maxOfPeer: number;
  readonly #activeByPeer = new Map<string, number>();
  #taken = 0;

  constructor(max: number) {
    this.#max = max;
    this.maxOfPeer = Math.max(1, Math.ceil(max / 2));
  }

  /** Takes a slot and returns a function that releases it, or undefined if the limit is reached. */
  take(peer: string): (() => void) | undefined {
    const ofPeer = this.#activeByPeer.get(peer) ?? 0;
    if (this.#taken >= this.#max || ofPeer >= this.maxOfPeer) return undefined;
    this.#taken += 1;
    this.#activeByPeer.set(peer, ofPeer + 1);
    return () => {
      this.#taken -= 1;
      const left = (this.#activeByPeer.get(peer) ?? 1) - 1;
      if (left === 0) this.#activeByPeer.delete(peer);
      else this.#activeByPeer.set(peer, left);
    };
  }
}
