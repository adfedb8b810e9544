import { readFileSync, readSync, writeFileSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { copyFileDurably, hashFile } from '#storage';
import { scratchDirectory } from './scratch-directory.ts';

type Read = (
  this: FileHandle,
  chunk: Uint8Array,
  offset: number,
  length: number,
  at: number,
) => Promise<{ bytesRead: number }>;

it('copies a file with a bad sector, and loses only that sector', async () => {
  const [from, to] = [join(scratchDirectory(), 'from'), join(scratchDirectory(), 'to')];
  const [bytes, bad] = [Buffer.alloc(20_000, 7), 8192];
  writeFileSync(from, bytes);
  await using handle = await open(from);
  const read = vi.spyOn(Object.getPrototypeOf(handle) as { read: Read }, 'read');
  onTestFinished(() => read.mockRestore());
  read.mockImplementation(async function (this: FileHandle, chunk, offset, length, at) {
    if (at <= bad && bad < at + length) throw Object.assign(new Error('bad sector'), { code: 'EIO' });
    return { bytesRead: readSync(this.fd, chunk, offset, length, at) };
  });
  expect(await hashFile(from, { to })).toMatchObject({ bytes: bytes.length });
  expect(readFileSync(to).equals(bytes.fill(0, bad, bad + 4096))).toBe(true);
  await copyFileDurably(from, `${to}-2`);
  expect(readFileSync(`${to}-2`).equals(bytes)).toBe(true);
});
