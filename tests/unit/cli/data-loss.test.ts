import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { BlockReferences } from '../../../node/retention/block-references.ts';
import { openBlockstore, openLedgerStore } from '#storage';
import { detectDataLoss, estimateLostBlockFraction } from '../../../node/startup/data-loss-check.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const PACK = 'blocks/packs/0000000001-0123456789abcdef.car';

/** The data directory of a node that has run for a while. */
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
  // A node with an empty disk is treated as new and fetches everything, so nothing is reported as lost.
  [['ledger', 'journal'], []],
])('on a disk without %j, reports %j as lost', (removed, lost) => {
  const directory = dataOf();
  for (const part of removed) rmSync(join(directory, part), { recursive: true });
  expect(detectDataLoss(directory)).toEqual(lost);
});

it('reports what fraction of the encrypted blocks is missing', async () => {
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
