import { randomBytes } from 'node:crypto';
import fs, { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CID } from 'multiformats/cid';
import { create as createDigest } from 'multiformats/hashes/digest';
import { describe, expect, it, vi } from 'vitest';
import { linkOf } from '#crypto';
import { BLOCK_BYTES_MAX, openBlockstore, StorageError, type DurableBlockstore } from '#storage';
import { PACK_HEADER } from '../../../storage/blocks/pack-format.ts';
import { scratchDirectory } from './scratch-directory.ts';
import { damageBlock, packFiles } from '../../support/packs.ts';

function block(length = 5000): { cid: CID; bytes: Uint8Array } {
  const bytes = new Uint8Array(randomBytes(length));
  return { cid: linkOf('raw', bytes), bytes };
}

const notFound = { name: 'NotFoundError' };

describe('durable block store', () => {
  it('has every acknowledged block after being reopened', async () => {
    const directory = scratchDirectory();
    const blocks = Array.from({ length: 50 }, () => block());
    const first = await openBlockstore(directory);
    await Promise.all(blocks.map(({ cid, bytes }) => first.put(cid, bytes)));
    const second = await openBlockstore(directory);
    for (const { cid, bytes } of blocks) expect(await second.read(cid)).toEqual(bytes);
  });

  const damages: [string, (file: string) => void][] = [
    ['one flipped bit', (file) => writeFileSync(file, flip(readFileSync(file), 1234))],
    ['a missing tail', (file) => truncateSync(file, 4999)],
    ['no bytes at all', (file) => truncateSync(file, 0)],
    ['a wrong length', (file) => writeFileSync(file, flip(readFileSync(file), PACK_HEADER.length))],
    ['no file', (file) => rmSync(file)],
  ];
  it.each(damages)('quarantines a block with %s, and is repaired by a put', async (_name, damage) => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    await store.put(cid, bytes);
    damage(packFiles(directory)[0]!);
    await expect(store.read(cid)).rejects.toMatchObject(notFound);
    expect(await store.has(cid)).toBe(false);
    expect(store.quarantined).toBe(1);
    await store.put(cid, bytes);
    expect(await store.read(cid)).toEqual(bytes);
  });

  it('treats an unreadable block as damaged, not as a failure', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    await store.put(cid, bytes);
    const bad = vi.spyOn(fs, 'readSync').mockImplementation(() => {
      throw Object.assign(new Error('bad sector'), { code: 'EIO' });
    });
    try {
      await expect(store.read(cid)).rejects.toMatchObject(notFound);
      expect(await store.has(cid)).toBe(false);
    } finally {
      bad.mockRestore();
    }
  });

  it('replaces a damaged file that nobody has read yet', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    await store.put(cid, bytes);
    damageBlock(directory, cid);
    await store.put(cid, bytes);
    expect(await store.read(cid)).toEqual(bytes);
  });

  it('never loses a block that is repaired while readers find it damaged', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    for (let round = 0; round < 25; round += 1) {
      await store.put(cid, bytes);
      damageBlock(directory, cid);
      const readers = Array.from({ length: 8 }, () => store.read(cid).catch(() => undefined));
      await Promise.all([...readers, store.put(cid, bytes)]);
      expect(await store.read(cid)).toEqual(bytes);
    }
  });

  it('skips files that are not blocks when listing', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    await store.put(cid, bytes);
    await store.close();
    mkdirSync(join(directory, 'packs', 'zz'));
    writeFileSync(join(directory, 'packs', 'stray.car'), 'x');
    expect(await listed(await openBlockstore(directory))).toEqual([cid.toString()]);
  });

  it('refuses bytes that do not hash to their CID, and writes nothing', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    await expect(store.put(cid, flip(bytes, 0))).rejects.toMatchObject({ code: 'block-mismatch' });
    expect(await store.has(cid)).toBe(false);
  });

  it('accepts a block of exactly the limit and refuses one more byte, even from an endless source', async () => {
    const store = await openBlockstore(scratchDirectory());
    const largest = block(BLOCK_BYTES_MAX);
    await store.put(largest.cid, largest.bytes);
    expect((await store.read(largest.cid)).byteLength).toBe(BLOCK_BYTES_MAX);
    const larger = block(BLOCK_BYTES_MAX + 1);
    await expect(store.put(larger.cid, larger.bytes)).rejects.toMatchObject({ code: 'block-too-large' });
    async function* endless(): AsyncGenerator<Uint8Array> {
      for (;;) yield new Uint8Array(64 * 1024);
    }
    await expect(store.put(larger.cid, endless())).rejects.toMatchObject({ code: 'block-too-large' });
  });

  it('refuses a CID with another hash function', async () => {
    const store = await openBlockstore(scratchDirectory());
    const identity = CID.createV1(0x55, createDigest(0x00, new Uint8Array(32)));
    await expect(store.put(identity, new Uint8Array(32))).rejects.toMatchObject({
      code: 'block-unsupported',
    });
  });

  it('reports a disk that rejects writes, and recovers when it accepts them again', async () => {
    const directory = scratchDirectory();
    const store = await openBlockstore(directory);
    const { cid, bytes } = block();
    const packs = join(directory, 'packs');
    rmSync(packs, { recursive: true });
    writeFileSync(packs, 'a file where a directory must go');
    const failure = await store.put(cid, bytes).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(StorageError);
    expect(failure).toMatchObject({ code: 'write-failed' });
    rmSync(packs);
    mkdirSync(packs);
    await store.put(cid, bytes);
    expect(await store.read(cid)).toEqual(bytes);
  });
});

async function listed(store: DurableBlockstore): Promise<string[]> {
  const cids: string[] = [];
  for await (const { cid } of store.getAll()) cids.push(cid.toString());
  return cids;
}

function flip(bytes: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[at] = (copy[at] ?? 0) ^ 1;
  return copy;
}
