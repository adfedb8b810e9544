import { Buffer } from 'node:buffer';
import { NetworkError } from './network-error.ts';

const LENGTH_BYTES = 4;
const CAPACITY_BYTES_MIN = 4096;
/** A larger buffer is freed once it is empty. */
const CAPACITY_BYTES_KEPT = 256 * 1024;

/**
 * Splits incoming bytes into frames. A frame is a 4-byte big-endian length followed by that many bytes.
 *
 * Chunks are copied into one buffer, because tiny chunks would each keep a whole socket buffer alive. The
 * buffer grows with the bytes received, never with the length that a header claims.
 */
export class FrameBuffer {
  readonly #frameBytesMax: number;
  #bytes = new Uint8Array(CAPACITY_BYTES_MIN);
  #start = 0;
  #end = 0;

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax;
  }

  /** Bytes held. */
  get byteLength(): number {
    return this.#end - this.#start;
  }

  append(chunk: Uint8Array): void {
    this.#reserve(chunk.byteLength);
    this.#bytes.set(chunk, this.#end);
    this.#end += chunk.byteLength;
  }

  /** @throws NetworkError `frame-too-large` if the next frame's length exceeds the limit */
  hasFrame(): boolean {
    const length = this.#frameLength();
    return length !== undefined && this.byteLength >= LENGTH_BYTES + length;
  }

  /**
   * Removes the next frame and returns a copy; undefined while it is incomplete.
   * @throws NetworkError `frame-too-large`
   */
  take(): Uint8Array | undefined {
    const length = this.#frameLength();
    if (length === undefined || this.byteLength < LENGTH_BYTES + length) return undefined;
    const from = this.#start + LENGTH_BYTES;
    const frame = this.#bytes.slice(from, from + length);
    this.#start = from + length;
    if (this.#start === this.#end) this.clear();
    return frame;
  }

  clear(): void {
    this.#start = 0;
    this.#end = 0;
    if (this.#bytes.byteLength > CAPACITY_BYTES_KEPT) this.#bytes = new Uint8Array(CAPACITY_BYTES_MIN);
  }

  #frameLength(): number | undefined {
    if (this.byteLength < LENGTH_BYTES) return undefined;
    let bytes = 0;
    for (let i = 0; i < LENGTH_BYTES; i++) bytes = bytes * 256 + (this.#bytes[this.#start + i] ?? 0);
    if (bytes <= this.#frameBytesMax) return bytes;
    throw new NetworkError('frame-too-large', { facts: { bytes, bytesMax: this.#frameBytesMax } });
  }

  #reserve(extra: number): void {
    if (this.#end + extra <= this.#bytes.byteLength) return;
    const held = this.byteLength;
    const hasRoom = held + extra <= this.#bytes.byteLength / 2;
    const target = hasRoom ? this.#bytes : new Uint8Array(Math.max(this.#bytes.byteLength * 2, held + extra));
    target.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = target;
    this.#start = 0;
    this.#end = held;
  }
}

/** Frames each payload and concatenates the frames. */
export function encodeFrames(payloads: readonly Uint8Array[]): Uint8Array {
  let at = 0;
  for (const payload of payloads) at += LENGTH_BYTES + payload.byteLength;
  const frames = Buffer.allocUnsafe(at);
  at = 0;
  for (const payload of payloads) {
    frames.set(payload, frames.writeUInt32BE(payload.byteLength, at));
    at += LENGTH_BYTES + payload.byteLength;
  }
  return frames;
}
