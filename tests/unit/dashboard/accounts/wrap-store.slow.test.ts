import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, describe, expect, it } from 'vitest';
import { ACCOUNT_BOX_BYTES_MAX, decode, secretsFromPasskey, toHex, utf8, wrapAccount } from '#crypto';
import { HARDENED_WRAPS_MAX } from '#node/api';
import { WRAPS_PER_PERSON_MAX, WrapStore } from '../../../../dashboard/accounts/wrap-store.ts';
import { backend, idOf } from '../fake-services.ts';

const directories: string[] = [];
const stores: WrapStore[] = [];

function fileOf(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-wraps-'));
  directories.push(directory);
  return join(directory, 'accounts', 'accounts.sqlite');
}

function open(file = ':memory:'): WrapStore {
  const store = new WrapStore(file, backend.random(32));
  stores.push(store);
  return store;
}

afterEach(() => {
  for (const store of stores.splice(0)) store.close();
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

const wrapOf = (name: string) => ({
  lookup: idOf(name),
  kind: 'passphrase' as const,
  box: utf8(`box ${name}`),
  label: utf8('label'),
});

describe('the store of wrapped roots', () => {
  it('leaves no trace on disk of a removed or replaced box', () => {
    const file = fileOf();
    const store = open(file);
    const inFiles = (text: string): string[] =>
      readdirSync(dirname(file)).filter((name) => readFileSync(join(dirname(file), name)).includes(text));
    for (const name of ['one', 'two', 'three']) store.put(idOf('maria'), wrapOf(name), 7);
    expect(inFiles('box one')).not.toEqual([]);
    store.remove(idOf('maria'), idOf('one'));
    store.put(idOf('maria'), { ...wrapOf('two'), box: utf8('another') }, 8);
    expect([inFiles('box one'), inFiles('box two')]).toEqual([[], []]);
    expect(inFiles('box three')).not.toEqual([]);
  });

  it('keeps acknowledged wraps across a restart', () => {
    const file = fileOf();
    const first = open(file);
    expect(first.put(idOf('maria'), wrapOf('one'), 7)).toBe('kept');
    const unknown = first.find(idOf('nobody'));
    stores.splice(0);
    first.close();
    const again = open(file);
    expect(again.list(idOf('maria'))).toEqual([{ ...wrapOf('one'), createdAtMs: 7 }]);
    expect(again.find(idOf('one'))).toEqual({ box: utf8('box one'), isKnown: true });
    expect(again.find(idOf('nobody'))).toEqual(unknown);
  });

  it('returns a decoy box for an unknown id, stable for that id and different between ids', () => {
    const store = open();
    const real = wrapAccount(secretsFromPasskey(idOf('key')), { root: idOf('r'), person: idOf('p') });
    const decoy = store.find(idOf('nobody')).box;
    expect(decoy).toHaveLength(real.length);
    expect(Object.keys(decode(decoy, ACCOUNT_BOX_BYTES_MAX) as object)).toEqual(
      Object.keys(decode(real, ACCOUNT_BOX_BYTES_MAX) as object),
    );
    expect(store.find(idOf('nobody'))).toEqual({ box: decoy, isKnown: false });
    expect(toHex(store.find(idOf('somebody')).box)).not.toBe(toHex(decoy));
    expect(toHex(open().find(idOf('nobody')).box)).not.toBe(toHex(decoy));
  });

  it('assigns an id to only one person, who can replace its box', () => {
    const store = open();
    expect(store.put(idOf('maria'), wrapOf('one'), 1)).toBe('kept');
    expect(store.put(idOf('bob'), wrapOf('one'), 2)).toBe('taken');
    expect(store.put(idOf('maria'), { ...wrapOf('one'), box: utf8('new') }, 3)).toBe('kept');
    expect(store.find(idOf('one')).box).toEqual(utf8('new'));
    expect(store.list(idOf('bob'))).toEqual([]);
  });

  it("does not remove another person's wraps", () => {
    const store = open();
    store.put(idOf('maria'), wrapOf('one'), 1);
    store.remove(idOf('bob'), idOf('one'));
    expect(store.find(idOf('one')).box).toEqual(utf8('box one'));
    store.remove(idOf('maria'), idOf('one'));
    expect(store.list(idOf('maria'))).toEqual([]);
  });

  it('limits the number of wraps per person, without affecting others', () => {
    const store = open();
    for (let i = 0; i < WRAPS_PER_PERSON_MAX; i += 1) {
      expect(store.put(idOf('maria'), wrapOf(`wrap ${i}`), i)).toBe('kept');
    }
    expect(store.put(idOf('maria'), wrapOf('one more'), 99)).toBe('full');
    expect(store.put(idOf('maria'), wrapOf('wrap 3'), 99)).toBe('kept');
    expect(store.put(idOf('bob'), wrapOf('his'), 99)).toBe('kept');
  });

  it('refuses a file of another version, or one that is not a database', () => {
    const file = fileOf();
    open(file).close();
    stores.splice(0);
    const database = new DatabaseSync(file);
    database.exec('PRAGMA user_version = 9');
    database.close();
    expect(() => open(file)).toThrow(expect.objectContaining({ code: 'accounts-failed' }));
    expect(() => open(join(file, 'below-a-file'))).toThrow(
      expect.objectContaining({ code: 'accounts-failed' }),
    );
  });
});

it('restores a backup page with the maximum number of hardened wraps per request', () => {
  const [store, restored] = [open(), open()];
  const box = Uint8Array.of(1);
  const wrap = { lookup: idOf('passphrase'), kind: 'passphrase', box, label: box } as const;
  const hardened = Array.from({ length: HARDENED_WRAPS_MAX }, (_, i) => ({ lookup: idOf(`node ${i}`), box }));
  expect(store.put(idOf('maria'), wrap, 1, hardened)).toBe('kept');
  const [page] = wrap.lookup;
  restored.pages.merge(page, store.pages.revisionOf(page), store.pages.read(page));
  expect(restored.find(hardened.at(-1).lookup)).toEqual({ box, isKnown: true });
});

it('notices an unhardened passphrase in a restored page', () => {
  const [store, restored, page] = [open(), open(), idOf('legacy')[0]!];
  store.put(idOf('maria'), wrapOf('legacy'), 1);
  expect(restored.hasLegacy()).toBe(false);
  restored.pages.merge(page, 2, store.pages.read(page));
  expect(restored.hasLegacy()).toBe(true);
});

describe('the limits of the store', () => {
  const onPage = (page: number, name: string) => Uint8Array.of(page, ...idOf(name).subarray(1));
  const largestBox = new Uint8Array(ACCOUNT_BOX_BYTES_MAX);
  const mostHardened = (name: string) =>
    Array.from({ length: HARDENED_WRAPS_MAX }, (_, i) => ({ lookup: idOf(`${name} ${i}`), box: largestBox }));

  it('never lets a backup page grow beyond what can be restored', () => {
    const store = open();
    const legacy = { ...wrapOf('legacy'), lookup: onPage(7, 'legacy') };
    store.put(idOf('maria'), legacy, 1);
    const outcomes = Array.from({ length: 2 * WRAPS_PER_PERSON_MAX }, (_, i) => {
      const wrap = {
        ...wrapOf('large'),
        lookup: onPage(7, `large ${i}`),
        box: largestBox,
        label: largestBox,
      };
      return store.put(idOf(`account ${i % 2}`), wrap, 2, mostHardened(`large ${i}`));
    });
    store.addHardenedWraps(legacy.lookup, mostHardened('legacy'));

    const restored = open();
    restored.pages.merge(7, 3, store.pages.read(7));
    expect(restored.find(legacy.lookup)).toEqual({ box: legacy.box, isKnown: true });
    expect(new Set(outcomes)).toEqual(new Set(['kept', 'full']));
    expect(store.find(idOf('legacy 0')).isKnown).toBe(false);

    const elsewhere = { ...wrapOf('elsewhere'), lookup: onPage(8, 'elsewhere') };
    expect(store.put(idOf('carlos'), elsewhere, 4)).toBe('kept');
    expect(store.listLegacy(1)).toEqual([{ lookup: elsewhere.lookup, box: elsewhere.box }]);
  });

  it('counts a wrap towards the per-person limit even if it reuses the hardened id of another wrap', () => {
    const store = open();
    const hardened = [{ lookup: idOf('shared'), box: utf8('box') }];
    const outcomes = Array.from({ length: WRAPS_PER_PERSON_MAX + 1 }, (_, i) =>
      store.put(idOf('maria'), { ...wrapOf(`key ${i}`), kind: 'passkey' }, 1, hardened),
    );
    expect(outcomes.at(-1)).toBe('full');
    expect(store.list(idOf('maria'))).toHaveLength(WRAPS_PER_PERSON_MAX);
  });
});
