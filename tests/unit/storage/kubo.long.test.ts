import { execFileSync, spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { encode, linkOf } from '#crypto';
import { openBlockstore } from '#storage';
import { damageBlock, packFiles } from '../../support/packs.ts';
import { blockOf } from './pack-fixture.ts';
import { scratchDirectory } from './scratch-directory.ts';

it('Kubo imports a pack, follows its links, and refuses a damaged one', async ({ skip }) => {
  const env = { ...process.env, IPFS_PATH: scratchDirectory(), IPFS_TELEMETRY: 'off' };
  skip(spawnSync('ipfs', ['--version'], { env }).status !== 0, 'install Kubo and put "ipfs" on the PATH');
  const ipfs = (...words: string[]): Buffer =>
    execFileSync('ipfs', ['--offline', ...words], { env, stdio: 'pipe' });
  const directory = scratchDirectory();
  const body = blockOf(0, 900_000);
  const bytes = encode({ body: body.cid });
  const header = { cid: linkOf('dag-cbor', bytes), bytes };
  await using store = await openBlockstore(directory);
  for (const block of [header, blockOf(1), body]) await store.putBatch([block]);
  await store.delete(blockOf(1).cid);
  await store.compact();

  ipfs('init', '--profile=test');
  const importPacks = (): string => String(ipfs('dag', 'import', '--stats', ...packFiles(directory)));
  expect(importPacks()).toContain('Imported 2 blocks');
  expect(ipfs('block', 'get', `/ipfs/${String(header.cid)}/body`).equals(body.bytes)).toBe(true);
  damageBlock(directory, body.cid);
  expect(importPacks).toThrow('mismatch in content integrity');
});
