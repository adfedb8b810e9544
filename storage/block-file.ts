import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { CID } from 'multiformats/cid';
import { StorageError } from './storage-error.ts';

/** Multicodec of SHA-256, the only hash this store knows. */
export const SHA2_256 = 0x12;
/** What systems answer for a bad sector, or a part of the file system that is damaged. */
const UNREADABLE = new Set(['EIO', 'EUCLEAN', 'EBADMSG']);

export const blockFilePath = (blocks: string, name: string): string => join(blocks, name.slice(0, 2), name);

/** Whether the store under `directory`, which nobody has open, has a file of the block. */
export const hasBlockFile = (directory: string, cid: CID): boolean =>
  existsSync(blockFilePath(join(directory, 'blocks'), fileName(cid)));

export function fileName(cid: CID): string {
  const { code, digest } = cid.multihash;
  if (code !== SHA2_256 || digest.byteLength !== 32) {
    throw new StorageError('block-unsupported', { facts: { hash: code } });
  }
  return Buffer.from(digest).toString('hex');
}

/** A plain view: Buffer's own `slice` and `toString` must not leak into code that expects a Uint8Array. */
export function asBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

export function sha256Hex(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'hex');
}

export type LoadedBlock = Uint8Array | 'damaged' | 'absent';

export function verifyLoadedBlock(bytes: Buffer, name: string): LoadedBlock {
  return sha256Hex(bytes) === name ? asBytes(bytes) : 'damaged';
}

/** What the disk cannot read any more is as good as damaged: others have it. @throws StorageError `read-failed` */
export function classifyReadError(error: unknown): 'absent' | 'damaged' {
  if (isMissing(error)) return 'absent';
  if (error instanceof Error && 'code' in error && UNREADABLE.has(String(error.code))) return 'damaged';
  throw new StorageError('read-failed', { cause: error });
}

export function isBlockIntact(loaded: LoadedBlock | undefined): boolean {
  return loaded !== undefined && loaded !== 'absent' && loaded !== 'damaged';
}

export function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}
