import { Buffer } from 'node:buffer';

/** Returns a Buffer view of the same bytes, not a copy, because libsodium's binding requires Buffers. */
export function view(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
