import fs, { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { beforeEach, expect, it, vi } from 'vitest';
import { sha256, utf8 } from '#crypto';
import { dataLayout } from '#node/config';
import { verifyAccountsFile } from '#storage';
import { EncryptedViewCache } from '../../../dashboard/accounts/view-cache.ts';
import { WrapStore } from '../../../dashboard/accounts/wrap-store.ts';
import { SubscriberStore } from '../../../dashboard/mail/subscriber-store.ts';
import { LoginStore } from '../../../dashboard/openid/login-store.ts';
import { DamageLog } from '../../../node/monitoring/damage-log.ts';
import { listSetAside } from '../../../node/retention/set-aside.ts';
import { repairAccounts } from '../../../node/startup/repair-accounts.ts';
import { flipBytesIn } from '../../support/file-damage.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const id = (name: string): Uint8Array => sha256(utf8(name));
const wrapOf = (name: string) => ({
  lookup: id(name),
  kind: 'passkey' as const,
  box: id(`box ${name}`),
  label: id('label'),
});
const selfSealer = {
  seal: (_: Uint8Array, bytes: Uint8Array) => bytes,
  open: (_: Uint8Array, box: Uint8Array) => box,
};
let dataDir: string;
let file: string;

const openBook = () =>
  new SubscriberStore({
    file,
    services: { selfSealer, reportDamage: vi.fn() },
    clock: Date,
    onAddressChange: vi.fn(),
  });
const verify = (path = file): void => void Array.from(verifyAccountsFile(path, { isAtRest: true }));

function execute(sql: string, path = file): void {
  using database = new DatabaseSync(path);
  database.exec(sql);
}

function repair(): DamageLog {
  const log = new DamageLog(dataDir);
  repairAccounts(dataDir, log, 7);
  return log;
}

beforeEach(() => {
  dataDir = scratchDirectory();
  file = dataLayout(dataDir).accounts;
  const store = new WrapStore(file, id('decoy'));
  store.pages.settle();
  store.put(id('maria'), wrapOf('one'), 1, [{ lookup: id('door'), box: id('behind the door') }]);
  for (const name of ['two', 'two', 'three']) store.put(id('bob'), wrapOf(name), 2);
  store.remove(id('bob'), id('three'));
  store.close();
  const book = openBook();
  for (const address of ['old@example.org', 'bob@example.org'])
    book.put(id('bob'), { address, language: 'en', topics: [] }, false);
  book.count(5, [{ topic: 'alert', people: [id('bob')], isForOffice: false }]);
  book.close();
});

it('finds no damage after inserts, replacements, updates and deletions', () => {
  expect(repair().entries()).toEqual([]);
  expect(listSetAside(dataDir).length > 0).toBe(false);
});

it.each([
  ['a changed box', () => flipBytesIn(file, id('box one'))],
  ['a changed id', () => flipBytesIn(file, id('door'))],
  ['a changed owner', () => flipBytesIn(file, id('maria'))],
  ['a vanished row', () => execute('DELETE FROM doors')],
  ['a changed revision', () => execute('UPDATE pages SET revision = revision * 2')],
  ['a changed address', () => flipBytesIn(file, utf8('bob@example.org'))],
  ['a changed count of urgent mails', () => execute('UPDATE mail SET urgent = 0')],
  ['a changed decoy key', () => flipBytesIn(file, id('decoy'))],
  ['a changed column name of the addresses', () => execute('ALTER TABLE mail RENAME told TO tole')],
  ['a changed column name of the wraps', () => execute('ALTER TABLE wraps RENAME box TO boy')],
  ['a changed column name of an empty table', () => execute('ALTER TABLE alert_mails RENAME sent TO send')],
  ['a changed column name', () => execute('ALTER TABLE doors RENAME box TO boy')],
])('detects %s in the accounts, keeps the other rows and requests every backup page again', (_, spoil) => {
  spoil();
  expect(verify).toThrow(`${file} is damaged`);
  expect(repair().entries()).toMatchObject([{ part: 'accounts', file, isHandled: true }]);
  verify();
  const store = new WrapStore(file, id('another decoy'));
  expect(store.find(id('two'))).toEqual({ box: id('box two'), isKnown: true });
  expect([store.pages.revisionOf(id('two')[0]!), listSetAside(dataDir).length > 0]).toEqual([0, true]);
  store.close();
});

it('keeps addresses and open alerts if a page of the checksums is malformed', () => {
  const select = (sql: string): number => {
    using database = new DatabaseSync(file);
    return Number(database.prepare(`SELECT (${sql}) AS value`).get()?.['value']);
  };
  execute("INSERT INTO alert_patients VALUES (x'01')");
  const page = select("SELECT rootpage FROM sqlite_schema WHERE name = 'checksums'");
  writeFileSync(file, readFileSync(file).fill(0, (page - 1) * 4096, page * 4096));
  repair();
  verify();
  expect(['mail', 'alert_patients'].map((table) => select(`SELECT count(*) FROM ${table}`))).toEqual([1, 1]);
});

it.each(['', '-wal', '.part'])(
  'resumes a repair that was killed before it moved accounts.sqlite%s',
  (suffix) => {
    // After a crash, the newest position is only in the write-ahead log.
    const running = openBook();
    running.count(99, []);
    const disk = [file, `${file}-wal`].map((path) => [path, readFileSync(path)] as const);
    running.close();
    for (const [path, bytes] of disk) writeFileSync(path, bytes);
    flipBytesIn(file, id('box one'));
    const { renameSync } = fs;
    const rename = vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
      if (from === file + suffix) throw new Error('killed');
      renameSync(from, to);
    });
    syncBuiltinESMExports();
    try {
      expect(repair).toThrow('killed');
    } finally {
      rename.mockRestore();
      syncBuiltinESMExports();
    }
    repair();
    const store = new WrapStore(file, id('decoy'));
    expect([store.find(id('two')).isKnown, existsSync(`${file}.part`)]).toEqual([true, false]);
    store.close();
    const book = openBook();
    expect(book.height).toBe(99);
    book.close();
  },
);

it('replaces accounts that SQLite cannot read', () => {
  writeFileSync(file, readFileSync(file).fill(0xa5, 0, 4096));
  repair();
  verify();
  expect(existsSync(join(dataDir, 'accounts-damaged-7', 'accounts.sqlite'))).toBe(true);
});

it('reports a damaged key wrap, and serves it neither to its owner nor to the other members', () => {
  flipBytesIn(file, id('box one'));
  const log = new DamageLog(dataDir);
  const store = new WrapStore(file, id('decoy'), Date.now, log.report);
  expect(() => store.find(id('one'))).toThrow('table wraps');
  expect(() => store.pages.read(id('one')[0]!)).toThrow('table wraps');
  store.close();
  expect(log.isRestartUseful).toBe(true);
});

it('still detects damage after the damaged row is updated', () => {
  flipBytesIn(file, utf8('bob@example.org'));
  const book = openBook();
  book.count(6, [{ topic: 'alert', people: [id('bob')], isForOffice: false }]);
  book.close();
  expect(verify).toThrow('table mail');
});

it('adds checksums to an earlier release’s accounts, and backs up their e-mail addresses to the other members', () => {
  execute('DROP TABLE checksums; DROP TABLE alert_mails; DELETE FROM pages; ALTER TABLE mail DROP changed');
  expect(repair().entries()).toEqual([]);
  const store = new WrapStore(file, id('decoy'));
  store.pages.settle();
  expect(store.pages.revisionOf(id('bob')[0]!)).toBeGreaterThan(0);
  store.close();
  verify();
  flipBytesIn(file, id('box two'));
  expect(verify).toThrow('table wraps');
});

it('deletes a damaged page cache and a damaged login list, without touching the accounts', () => {
  const [views, logins] = ['views.sqlite', 'openid.sqlite'].map((name) => join(dirname(file), name)) as [
    string,
    string,
  ];
  const cache = new EncryptedViewCache(file);
  cache.keep(id('maria'), id('view'), id('page'), 1);
  cache.close();
  const store = new LoginStore(logins, selfSealer);
  store.put('login', { signedInAtMs: 1, refusedAtMs: 2 }, { subject: 'subject', refreshToken: 'token' });
  store.close();
  expect(repair().entries()).toEqual([]);
  flipBytesIn(views, id('page'));
  execute('UPDATE logins SET refused = 0', logins);
  expect(repair().entries()).toMatchObject([{ file: logins }, { file: views }]);
  expect([existsSync(views), existsSync(logins), listSetAside(dataDir).length > 0]).toEqual([
    false,
    false,
    false,
  ]);
});
