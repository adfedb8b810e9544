import { open } from 'node:fs/promises';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { copyBlocks as copyBetween, openBlockstore, type CopyOptions } from '#storage';
import { scratchDirectory } from './scratch-directory.ts';

const BLOCKS = 100;

afterEach(() => vi.restoreAllMocks());

function writeBlock(store: string, text: string): void {
  const name = toHex(sha256(utf8(text)));
  mkdirSync(join(store, 'blocks', name.slice(0, 2)), { recursive: true });
  writeFileSync(join(store, 'blocks', name.slice(0, 2), name), text);
}

async function copyBlocks(from: string, to: string, options: CopyOptions & { earlier?: string } = {}) {
  const read = (directory: string) => openBlockstore(directory, { mode: 'read' });
  const earlier = options.earlier === undefined ? undefined : await read(options.earlier);
  return copyBetween(await read(from), await openBlockstore(to, { mode: 'archive' }), {
    ...options,
    earlier,
  });
}

const filesIn = (store: string): string[] =>
  readdirSync(store, { recursive: true })
    .map(String)
    .filter((file) => /[0-9a-f]{64}$/.test(file));

it('a copied block is on the disk before its directory says that it is there', async () => {
  const [from, to] = [scratchDirectory(), join(scratchDirectory(), 'new', 'copy')];
  const blocks = ['one', 'two', 'three'];
  for (const text of blocks) writeBlock(from, text);
  // Every file handle has the same class; what is synced shows there.
  const handle = await open(from, 'r');
  const datasync = vi.spyOn(Object.getPrototypeOf(handle) as typeof handle, 'datasync');
  await handle.close();
  expect(await copyBlocks(from, to)).toMatchObject({ count: 3 });
  expect(datasync).toHaveBeenCalledTimes(3);
  expect(
    filesIn(to)
      .map((file) => readFileSync(join(to, file), 'utf8'))
      .toSorted(),
  ).toEqual(blocks.toSorted());
});

it('a copy that was broken off goes on where it was', async () => {
  const [store, copy] = [scratchDirectory(), join(scratchDirectory(), 'copy')];
  for (let i = 0; i < BLOCKS; i += 1) writeBlock(store, `block ${i}`);
  const broken = new AbortController();
  const onBlock = ({ count }: { count: number }): void => void (count === 40 && broken.abort());
  const copying = copyBlocks(store, copy, { signal: broken.signal, onBlock });
  await expect(copying).rejects.toThrow('aborted');
  const there = filesIn(copy);
  expect(there.length).toBeGreaterThanOrEqual(40);
  expect(there.length).toBeLessThan(BLOCKS);

  // One that was being written when the power went.
  const [torn = '', kept = ''] = there;
  writeFileSync(join(copy, torn), 'blo');
  const { mtimeMs } = statSync(join(copy, kept));
  expect(await copyBlocks(store, copy)).toMatchObject({ count: BLOCKS });
  expect(filesIn(copy).toSorted()).toEqual(filesIn(store).toSorted());
  expect(readFileSync(join(copy, torn), 'utf8')).toMatch(/^block \d+$/);
  expect(statSync(join(copy, kept)).mtimeMs).toBe(mtimeMs);
});

it('a later copy takes no room for what an earlier one has, and believes no damaged block of it', async () => {
  const [store, copy, later] = [scratchDirectory(), scratchDirectory(), scratchDirectory()];
  for (let i = 0; i < 5; i += 1) writeBlock(store, `block ${i}`);
  await copyBlocks(store, copy);
  const [damaged = ''] = filesIn(copy);
  writeFileSync(join(copy, damaged), 'rot');
  expect(await copyBlocks(store, later, { earlier: copy })).toMatchObject({ count: 5 });
  const own = filesIn(later).filter((file) => statSync(join(later, file)).nlink === 1);
  expect(own).toEqual([damaged]);
  expect(readFileSync(join(later, damaged), 'utf8')).toMatch(/^block \d+$/);
});
