import { readFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { copyBlocks, countBlocks, openBlockstore } from '#storage';
import { damageBlock, packFiles } from '../../support/packs.ts';
import { blockOf, blocksOf, missingFrom, writeLegacyBlock } from './pack-fixture.ts';
import { scratchDirectory } from './scratch-directory.ts';

const open = (directory = scratchDirectory()) =>
  openBlockstore(directory, { mode: 'archive', packBytesMax: 1000 });

it('copies the backup of an earlier release into packs', async () => {
  const directory = scratchDirectory();
  for (const block of blocksOf(3)) writeLegacyBlock(directory, block);
  await using from = await openBlockstore(directory, { mode: 'read' });
  await using to = await open();
  expect(await copyBlocks(from, to)).toEqual({ count: 3, bytes: 600 });
  expect(await missingFrom(to, 3)).toEqual([]);
});

it('resumes an interrupted copy, and stores no block twice', async () => {
  await using from = await open();
  await using to = await open();
  await from.putBatch(blocksOf(7));
  const stop = new AbortController();
  await expect(copyBlocks(from, to, { signal: stop.signal, onBlock: () => stop.abort() })).rejects.toThrow(
    'aborted',
  );
  expect(await missingFrom(to, 7)).toEqual([5, 6]);
  expect(await copyBlocks(from, to)).toMatchObject({ count: 7 });
  expect(to.packs().map(({ bytes }) => bytes)).toEqual(from.packs().map(({ bytes }) => bytes));
});

it('hard-links the intact packs of an earlier backup, and never modifies them', async () => {
  const [first, second] = [scratchDirectory(), scratchDirectory()];
  await using earlier = await open(first);
  await earlier.putBatch(blocksOf(12));
  damageBlock(first, blockOf(0).cid);
  const contents = () => packFiles(first).map((file) => readFileSync(file));
  const before = contents();
  {
    await using interrupted = await open(second);
    await interrupted.sharePacks(earlier);
  }
  await using later = await open(second);
  await later.sharePacks(earlier);
  await later.putBatch(blocksOf(13));
  await later.compact();
  expect(await countBlocks(later)).toMatchObject({ count: 13 });
  expect(packFiles(first).map((file) => statSync(file).nlink)).toEqual([1, 2, 2]);
  expect(contents()).toEqual(before);
});
