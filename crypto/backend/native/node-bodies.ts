import { createCipheriv, createDecipheriv, createHash, createSecretKey, type KeyObject } from 'node:crypto';
import { release } from '../../bytes.ts';
import { CryptoError } from '../../crypto-error.ts';
import { chunkNonce } from '../../record/chunk-cipher.ts';
import type { Bodies, ChunkCipher } from '../backend.ts';

const TAG_BYTES = 16;

function openChunk(key: KeyObject, sealed: Uint8Array, index: number, isLast: boolean): Uint8Array {
  if (sealed.length < TAG_BYTES) throw new CryptoError('open-failed');
  const end = sealed.length - TAG_BYTES;
  const decipher = createDecipheriv('aes-256-gcm', key, chunkNonce(index, isLast));
  decipher.setAuthTag(sealed.subarray(end));
  const chunk = decipher.update(sealed.subarray(0, end));
  // Throws if the tag is wrong, before any plaintext is returned.
  decipher.final();
  return new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
}

/**
 * Synchronous OpenSSL, with the same output as Web Crypto. A chunk takes tens of microseconds, which is less
 * than handing it to another thread and back.
 */
export const nodeBodies: Bodies = {
  chunkCipher(dek): ChunkCipher {
    // Node sets up a cipher about four times faster from a key object than from bytes.
    const key = createSecretKey(dek);
    return {
      seal(chunk, index, isLast, sealed = new Uint8Array(chunk.length + TAG_BYTES)) {
        const cipher = createCipheriv('aes-256-gcm', key, chunkNonce(index, isLast));
        const encrypted = cipher.update(chunk);
        sealed.set(encrypted);
        release(encrypted);
        cipher.final();
        sealed.set(cipher.getAuthTag(), chunk.length);
        return sealed;
      },
      open: (sealed, index, isLast) => openChunk(key, sealed, index, isLast),
    };
  },
  sha256: (bytes) => new Uint8Array(createHash('sha256').update(bytes).digest()),
};
