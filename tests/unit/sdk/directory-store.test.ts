import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { directoryStore } from '#client/node';

const folder = mkdtempSync(join(tmpdir(), 'phr-store-'));
const open = () => directoryStore(join(folder, 'store'));
afterAll(() => rmSync(folder, { recursive: true }));

it('keeps the last version of each entry for the next process', async () => {
  for (const [i, name] of ['aa01', 'aa01', 'aa02', 'bb01'].entries())
    await open().put(name, Uint8Array.of(i));
  await open().delete('aa02');
  expect([...(await open().list('aa'))]).toEqual([['aa01', Buffer.of(1)]]);
});

it('refuses a name that leads out of its directory', async () => {
  await expect(open().put('../aa', Uint8Array.of(1))).rejects.toThrow('must not be a path');
  await expect(open().delete('../aa')).rejects.toThrow('must not be a path');
  expect(readdirSync(folder)).toEqual(['store']);
});

it('ignores the lost+found directory of a volume', async () => {
  const store = open();
  mkdirSync(join(folder, 'store', 'lost+found'));
  expect((await store.list('')).has('lost+found')).toBe(false);
});
