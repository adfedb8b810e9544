import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { utf8 } from '#crypto';
import { EncryptedViewCache } from '../../../../dashboard/accounts/view-cache.ts';
import { idOf } from '../fake-services.ts';

const DAY_MS = 86_400_000;
const [maria, pia, home, holds] = [idOf('maria'), idOf('pia'), idOf('home'), idOf('holds')];

function openedIn(directory: string): EncryptedViewCache {
  const store = new EncryptedViewCache(join(directory, 'accounts.sqlite'));
  onTestFinished(() => store.close());
  return store;
}

function folder(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-views-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

it('keeps the newest version of each page for its reader only, across a restart and for a month', () => {
  const directory = folder();
  const store = openedIn(directory);
  store.keep(maria, home, utf8('first'), 0);
  store.keep(maria, home, utf8('second'), 1);
  store.keep(pia, home, utf8('of another'), 1);
  expect([store.find(maria, home), store.find(maria, holds)]).toEqual([utf8('second'), undefined]);
  const again = openedIn(directory);
  expect([again.find(maria, home), again.find(pia, home)]).toEqual([utf8('second'), utf8('of another')]);
  again.keep(pia, holds, utf8('new'), 31 * DAY_MS);
  expect([again.find(maria, home), again.find(pia, holds)]).toEqual([undefined, utf8('new')]);
});

it("evicts a person's own oldest pages when that person exceeds the limit", () => {
  const store = openedIn(folder());
  store.keep(pia, home, utf8('hers'), 0);
  const box = new Uint8Array(250_000).fill(7);
  for (let i = 0; i < 20; i++) store.keep(maria, idOf(`page ${i}`), box, i + 1);
  const left = Array.from({ length: 20 }, (_, i) => store.find(maria, idOf(`page ${i}`)) !== undefined);
  expect(left.indexOf(true)).toBe(4);
  expect(left.slice(4)).not.toContain(false);
  expect(store.find(pia, home)).toEqual(utf8('hers'));
});

it('expires a page although nobody stores another', () => {
  const store = openedIn(folder());
  store.keep(maria, home, utf8('said'), 0);
  store.expire(29 * DAY_MS);
  expect(store.find(maria, home)).toBeDefined();
  store.expire(31 * DAY_MS);
  expect(store.find(maria, home)).toBeUndefined();
});

it('starts with an empty cache if its file is damaged', () => {
  const directory = folder();
  writeFileSync(
    join(directory, 'views.sqlite'),
    'no database at all, but long enough to be taken for one'.repeat(99),
  );
  const store = openedIn(directory);
  store.keep(maria, home, utf8('said'), 0);
  expect(store.find(maria, home)).toEqual(utf8('said'));
});
