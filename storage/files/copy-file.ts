/**
 * Copies and hashes large files. Unlike `fs.copyFile`, a copy can be cancelled, reports its progress, and survives
 * a bad sector.
 */
import { createHash } from 'node:crypto';
import { open, type FileHandle } from 'node:fs/promises';
import { isUnreadable } from './file-errors.ts';

const CHUNK_BYTES = 1024 * 1024;
const SECTOR_BYTES = 4096;

interface Progress {
  readonly signal?: AbortSignal | undefined;
  readonly onBytes?: (bytes: number) => void;
}

/** Copies a file, and syncs the copy but not its directory. */
export async function copyFileDurably(from: string, to: string, progress: Progress = {}): Promise<void> {
  await pipeFile(from, { ...progress, to });
}

/** Returns a file's size and SHA-256 (hex). With `to`, it also durably copies exactly the hashed bytes there. */
export async function hashFile(
  path: string,
  options: Progress & { to?: string | undefined } = {},
): Promise<{ bytes: number; sha256: string }> {
  const hash = createHash('sha256');
  const bytes = await pipeFile(path, options, (chunk) => hash.update(chunk));
  return { bytes, sha256: hash.digest('hex') };
}

async function pipeFile(
  path: string,
  { signal, onBytes, to }: Progress & { to?: string | undefined },
  onChunk?: (chunk: Uint8Array) => void,
): Promise<number> {
  let bytes = 0;
  await using handle = await open(path, 'r');
  await using copy = to === undefined ? undefined : await open(to, 'w', 0o600);
  for await (const chunk of readChunks(handle)) {
    signal?.throwIfAborted();
    onChunk?.(chunk);
    await copy?.writeFile(chunk);
    bytes += chunk.length;
    onBytes?.(bytes);
  }
  await copy?.sync();
  return bytes;
}

/** Each chunk is valid until the next is read. Bad sectors read as zeros, so that only their own contents are lost. */
async function* readChunks(handle: FileHandle): AsyncGenerator<Uint8Array> {
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (let at = 0, slowUntil = 0; ;) {
    let length: number;
    try {
      length = (await handle.read(chunk, 0, at < slowUntil ? SECTOR_BYTES : CHUNK_BYTES, at)).bytesRead;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      if (at >= slowUntil) {
        slowUntil = at + CHUNK_BYTES;
        continue;
      }
      length = Math.min(SECTOR_BYTES, (await handle.stat()).size - at);
      chunk.fill(0, 0, SECTOR_BYTES);
    }
    if (length <= 0) return;
    at += length;
    yield chunk.subarray(0, length);
  }
}
