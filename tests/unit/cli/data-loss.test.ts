import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { BlockReferences } from '../../../node/retention/block-references.ts';
import { openBlockstore, openLedgerStore } from '#storage';
import {
  detectDataLoss,
  estimateLostBlockFraction,
  quarantineDamagedAccounts,
} from '../../../node/startup/data-loss-check.ts';
import { WrapStore } from '../../../dashboard/accounts/wrap-store.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const PACK = 'blocks/packs/0000000001-0123456789abcdef.car';

/** What a node has on its disk that has worked for a while. */
function dataOf(): string {
  const directory = scratchDirectory();
  const store = openLedgerStore(join(directory, 'ledger'));
  const block = utf8('block');
  store.commit({ height: 1, block, certificate: block, changes: [] });
  const [owner, person] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
  store.write(new BlockReferences(store).link(owner, person, [linkOf('raw', block)], 3));
  store.close();
  for (const file of ['journal/journal.log', 'accounts/accounts.sqlite', PACK]) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), 'something');
  }
  return directory;
}

it.each([
  [[], []],
  [['accounts'], ['accounts']],
  [['accounts/accounts.sqlite'], ['accounts']],
  [['blocks'], ['blocks']],
  [[PACK], ['blocks']],
  [['journal'], ['journal']],
  [['ledger'], ['ledger']],
  [
    ['accounts', 'blocks', 'journal'],
    ['journal', 'accounts', 'blocks'],
  ],
  // An empty disk is a new node's: it fetches everything.
  [['ledger', 'journal'], []],
])('of a disk without %j it says that %j are lost', (removed, lost) => {
  const directory = dataOf();
  for (const part of removed) rmSync(join(directory, part), { recursive: true });
  expect(detectDataLoss(directory)).toEqual(lost);
});

it('tells which share of the sealed blocks is gone', async () => {
  const directory = scratchDirectory();
  const cids = Array.from({ length: 8 }, (_, i) => linkOf('raw', utf8(`block ${i}`)));
  const store = openLedgerStore(join(directory, 'ledger'));
  const [owner, person] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
  store.write(new BlockReferences(store).link(owner, person, cids, 3));
  store.close();
  const blocks = await openBlockstore(join(directory, 'blocks'));
  for (const [i, cid] of cids.entries()) await blocks.put(cid, utf8(`block ${i}`));
  expect(await estimateLostBlockFraction(directory)).toBe(0);
  await blocks.deleteBatch(cids.slice(0, 4));
  await blocks.close();
  expect(await estimateLostBlockFraction(directory)).toBe(0.5);
});

it('puts accounts aside that can not be read, and leaves those that can', () => {
  const directory = dataOf();
  rmSync(join(directory, 'accounts'), { recursive: true });
  const file = join(directory, 'accounts', 'accounts.sqlite');
  const store = new WrapStore(file, new Uint8Array(32));
  const box = new Uint8Array(900).fill(3);
  for (let i = 0; i < 200; i += 1) {
    const lookup = new Uint8Array(32).fill(i);
    // A few people, each with the few ways in that one may have.
    const person = new Uint8Array(32).fill(Math.floor(i / 10));
    expect(store.put(person, { lookup, kind: 'passkey', box, label: box }, i)).toBe('kept');
  }
  store.close();
  quarantineDamagedAccounts(directory, 7);
  expect(detectDataLoss(directory)).toEqual([]);
  const bytes = readFileSync(file);
  writeFileSync(file, bytes.fill(0xa5, 3 * 4096, 20 * 4096));
  quarantineDamagedAccounts(directory, 7);
  expect(existsSync(join(directory, 'accounts-damaged-7', 'accounts.sqlite'))).toBe(true);
  expect(detectDataLoss(directory)).toEqual(['accounts']);
});
