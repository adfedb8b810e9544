import type { Stream, StreamCloseEvent, StreamMessageEvent } from '@libp2p/interface';
import { encodeFrames, FrameBuffer } from './frame-buffer.ts';
import { NetworkError } from './network-error.ts';

/** A frame up to this size is never paced, because it delays nothing for long. */
const UNPACED_BYTES_MAX = 16 * 1024;

interface Waiting {
  readonly resolve: (frame: Uint8Array | undefined) => void;
  readonly reject: (error: NetworkError) => void;
  /** Handles a frame synchronously. Returns true if the reader keeps waiting for more. */
  readonly takes: ((frame: Uint8Array) => boolean) | undefined;
}

/** Splits a large frame into slices. */
export interface Pacing {
  /** Waits until a slice may be written, and returns its size. */
  take(wanted: number, signal: AbortSignal): Promise<number>;
  onSent(bytes: number): void;
}

/**
 * Frames over a libp2p stream, for one reader and one writer at a time.
 *
 * libp2p's own readers take in whatever arrives and reset the stream on overflow. This one pauses the stream once a
 * frame is complete, so that a fast sender is held back by the muxer's window, and at most one frame and one window
 * are in memory.
 */
export class FrameStream {
  readonly #stream: Stream;
  readonly #buffer: FrameBuffer;
  readonly #onChunk: ((bytes: number) => void) | undefined;
  #waiting: Waiting | undefined;
  #failure: NetworkError | undefined;

  /**
   * @param readBytesMax longest frame accepted from the peer, in bytes
   * @param onChunk called with the size of each chunk that arrives
   */
  constructor(stream: Stream, readBytesMax: number, onChunk?: (bytes: number) => void) {
    this.#onChunk = onChunk;
    this.#stream = stream;
    this.#buffer = new FrameBuffer(readBytesMax);
    if (isDropped(stream)) this.#failure = new NetworkError('stream-closed');
    stream.addEventListener('message', this.#onMessage);
    stream.addEventListener('remoteCloseWrite', this.#deliver);
    stream.addEventListener('close', this.#onClose);
  }

  /** Bytes received but not yet read, which is the memory that a fast sender can occupy. */
  get bufferedBytes(): number {
    return this.#buffer.byteLength + this.#stream.readBufferLength;
  }

  /** Bytes that were posted, but have not left the stream for the muxer. */
  get unsentBytes(): number {
    return this.#stream.writeBufferLength;
  }

  /**
   * The next frame, or undefined when the peer ended its side between two frames.
   * @throws NetworkError `frame-too-large` (the stream is dropped) | `stream-closed` | `aborted` | `timeout`
   */
  read(signal?: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#next(signal, undefined);
  }

  /**
   * Calls `take` for each frame until the peer closes its side. While a promise from `take` is pending, the
   * sender gets backpressure.
   * @throws NetworkError as `read`
   */
  async forEach(take: (frame: Uint8Array) => Promise<void> | void): Promise<void> {
    const last: { pending?: Promise<void> | void } = {};
    const takes = (frame: Uint8Array): boolean => (last.pending = take(frame)) === undefined;
    while ((await this.#next(undefined, takes)) !== undefined) await last.pending;
  }

  async #next(signal: AbortSignal | undefined, takes: Waiting['takes']): Promise<Uint8Array | undefined> {
    if (signal?.aborted) throw abortCause(signal);
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array | undefined>();
    const onAbort = (): void => signal && reject(abortCause(signal));
    signal?.addEventListener('abort', onAbort, { once: true });
    this.#waiting = { resolve, reject, takes };
    try {
      this.#deliver();
      if (this.#waiting !== undefined) this.#resume();
      return await promise;
    } finally {
      this.#waiting = undefined;
      signal?.removeEventListener('abort', onAbort);
    }
  }

  /**
   * Resolves when the frame has left the stream for the muxer: a peer that reads slowly makes the writer wait.
   * @throws NetworkError `stream-closed` | `aborted` | `timeout`
   */
  async write(payload: Uint8Array, signal: AbortSignal, pacing?: Pacing): Promise<void> {
    if (signal.aborted) throw abortCause(signal);
    const frame = encodeFrames([payload]);
    const isPaced = pacing !== undefined && frame.length > UNPACED_BYTES_MAX;
    for (let at = 0; at < frame.length;) {
      const bytes = isPaced ? await pacing.take(frame.length - at, signal) : frame.length;
      if (!this.#send(frame.subarray(at, (at += bytes)))) await this.drained(signal);
      pacing?.onSent(bytes);
    }
  }

  /** Sends without waiting; false when the frames have not left the stream yet, see `drained`. @throws NetworkError `stream-closed` */
  post(payloads: readonly Uint8Array[]): boolean {
    return this.#send(encodeFrames(payloads));
  }

  #send(bytes: Uint8Array): boolean {
    try {
      this.#stream.send(bytes);
    } catch (error) {
      throw new NetworkError('stream-closed', { cause: error });
    }
    if (isDropped(this.#stream)) throw new NetworkError('stream-closed');
    return this.#stream.writeBufferLength === 0;
  }

  /**
   * Resolves when all that was sent has left the stream for the muxer, or rejects as `write` does.
   * @param onSent called as bytes leave
   */
  async drained(signal: AbortSignal, onSent?: (bytes: number) => void): Promise<void> {
    let unsent = this.unsentBytes;
    // "drain" only means that more bytes can be written, and may fire long before the buffer is empty.
    while (this.#stream.writeBufferLength > 0) {
      // A transport that ended without an error leaves the stream "closed", and its buffer never drains.
      if (isDropped(this.#stream) || this.#stream.status === 'closed')
        throw new NetworkError('stream-closed');
      await this.#progress(signal);
      onSent?.(unsent - this.unsentBytes);
      unsent = this.unsentBytes;
    }
    if (isDropped(this.#stream)) throw new NetworkError('stream-closed');
  }

  /** Ends our side; the peer may still send. Never throws: a stream that does not end in time is dropped. */
  async close(signal: AbortSignal): Promise<void> {
    try {
      await this.#stream.close({ signal });
    } catch {
      this.abort();
    }
  }

  /** Drops the stream and all it holds. */
  abort(): void {
    this.#fail(new NetworkError('stream-closed'));
    this.#stream.abort(new Error('dropped'));
  }

  readonly #onMessage = ({ data }: StreamMessageEvent): void => {
    if (this.#failure !== undefined) return;
    if (data instanceof Uint8Array) this.#buffer.append(data);
    else for (const chunk of data) this.#buffer.append(chunk);
    this.#onChunk?.(data.byteLength);
    this.#deliver();
  };

  readonly #onClose = (event: StreamCloseEvent): void => {
    // Record the error first, because a reset stream also looks as if it had ended cleanly.
    if (event.error !== undefined)
      this.#failure ??= new NetworkError('stream-closed', { cause: event.error });
    this.#deliver();
  };

  /** Delivers buffered frames to the reader, or pauses the stream if nobody is reading. */
  readonly #deliver = (): void => {
    try {
      if (this.#waiting === undefined) {
        if (this.#buffer.hasFrame()) this.#pause();
        return;
      }
      let frame = this.#buffer.take();
      while (frame !== undefined && this.#waiting?.takes?.(frame) === true) frame = this.#buffer.take();
      if (frame !== undefined) this.#settle((waiting) => waiting.resolve(frame));
      else if (this.#failure !== undefined) this.#fail(this.#failure);
      else if (this.#isEnded()) this.#end();
    } catch (error) {
      this.#fail(error instanceof NetworkError ? error : new NetworkError('stream-closed', { cause: error }));
      this.#stream.abort(new Error('bad frame'));
    }
  };

  #isEnded(): boolean {
    return this.#stream.remoteWriteStatus !== 'writable' && this.#stream.readBufferLength === 0;
  }

  #end(): void {
    if (this.#buffer.byteLength === 0) this.#settle((waiting) => waiting.resolve(undefined));
    else this.#fail(new NetworkError('stream-closed'));
  }

  #fail(error: NetworkError): void {
    this.#failure ??= error;
    this.#settle((waiting) => waiting.reject(error));
  }

  #settle(outcome: (waiting: Waiting) => void): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    if (waiting !== undefined) outcome(waiting);
  }

  #pause(): void {
    if (this.#stream.readStatus === 'readable') this.#stream.pause();
  }

  #resume(): void {
    if (this.#stream.readStatus === 'paused') this.#stream.resume();
  }

  async #progress(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const onProgress = (): void => resolve();
    for (const event of PROGRESS_EVENTS) this.#stream.addEventListener(event, onProgress);
    try {
      await untilAborted(promise, signal);
    } finally {
      for (const event of PROGRESS_EVENTS) this.#stream.removeEventListener(event, onProgress);
    }
  }
}

const PROGRESS_EVENTS = ['drain', 'idle', 'close'] as const;

function isDropped(stream: Stream): boolean {
  return stream.status === 'aborted' || stream.status === 'reset';
}

/** Why a signal fired: `timeout` for `AbortSignal.timeout`, else `aborted`. */
export function abortCause(signal: AbortSignal): NetworkError {
  const reason: unknown = signal.reason;
  const isTimeout = reason instanceof Error && reason.name === 'TimeoutError';
  return new NetworkError(isTimeout ? 'timeout' : 'aborted');
}

/** Waits for `work`, but no longer than the signal allows. @throws NetworkError `aborted` | `timeout` */
export async function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  if (signal.aborted) throw abortCause(signal);
  const { promise, reject } = Promise.withResolvers<never>();
  const onAbort = (): void => reject(abortCause(signal));
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([work, promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
