import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import { beforeEach, expect, it } from 'vitest';
import { ChangeLog } from '../../../cli/servers/change-log.ts';
import { resumeReplica, SqliteReplica } from '../../../cli/servers/sqlite-replica.ts';
import { SqliteFile } from '../../../servers/sqlite-file.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const SCHEMA = `PRAGMA synchronous = OFF;
  CREATE TABLE messages (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, box BLOB) STRICT;
  CREATE TABLE labels (id INTEGER REFERENCES messages ON DELETE CASCADE, label TEXT, PRIMARY KEY (id, label)) WITHOUT ROWID;
  CREATE TABLE visits (name TEXT UNIQUE);`;
const QUERIES = ['* FROM messages', '* FROM labels', 'rowid, * FROM visits', '* FROM sqlite_sequence'];
let source: SqliteFile;
let replica: SqliteReplica;
let copy: string;
let file: string;

function add(name: string): void {
  const { lastInsertRowid } = source.run(
    'REPLACE INTO messages VALUES (NULL, ?, ?)',
    name,
    Buffer.from(name),
  );
  source.run("INSERT OR IGNORE INTO labels VALUES (?, 'ward')", lastInsertRowid);
  source.run('REPLACE INTO visits VALUES (?)', name);
}

const original = (): string => JSON.stringify(QUERIES.map((query) => source.all(`SELECT ${query}`)));
function copied(): string {
  using database = new DatabaseSync(copy);
  return JSON.stringify(QUERIES.map((query) => database.prepare(`SELECT ${query}`).all()));
}

function restart(meanwhile?: () => void): void {
  source.close();
  meanwhile?.();
  source = new SqliteFile(file, '');
  replica = new SqliteReplica(source, copy);
}

beforeEach(() => {
  const directory = scratchDirectory();
  copy = join(directory, 'disk', 'copy.sqlite');
  mkdirSync(dirname(copy));
  file = join(directory, 'source.sqlite');
  source = new SqliteFile(file, SCHEMA);
  replica = new SqliteReplica(source, copy);
  for (let i = 0; i < 400; i += 1) add(`m${i}`);
  return () => source.close();
});

it('sends only the rows that changed, and leaves no trace of deleted ones', async () => {
  add('to be erased');
  expect([await replica.update(), await replica.update()]).toEqual([1203, 0]);
  expect(readFileSync(copy).includes('to be erased')).toBe(true);
  add('to be erased');
  for (const table of ['messages', 'visits']) source.run(`DELETE FROM ${table} WHERE name = 'to be erased'`);
  source.exec("UPDATE labels SET label = 'desk' WHERE id = 1; BEGIN; DELETE FROM messages; ROLLBACK");
  expect(await replica.update()).toBe(8);
  expect(copied()).toBe(original());
  expect(readFileSync(copy).includes('to be erased')).toBe(false);
});

it('copies a state that the source had, although it is written meanwhile', async () => {
  const states = [original()];
  const write = () => {
    add(`m${states.length}`);
    states.push(original());
  };
  await replica.renew(() => {
    // The writer's thread may finish before a deferred write runs, so the first one is immediate.
    if (states.length === 1) write();
    if (states.length < 7) void setImmediate().then(write);
    return true;
  });
  expect(states.indexOf(copied())).toBeGreaterThan(0);
});

it('keeps updating the copy while it makes a new one, and erases from both', async () => {
  add('to be erased');
  await replica.update();
  let steps = 0;
  while (!(await replica.renew(() => false))) {
    steps += 1;
    if (steps === 2)
      for (const table of ['messages', 'visits'])
        source.run(`DELETE FROM ${table} WHERE name = 'to be erased'`);
    if (steps <= 3) add(`m${steps}`);
    expect(await replica.update()).toBeLessThan(10);
    expect(copied()).toBe(original());
  }
  expect([steps > 3, await replica.update(), copied()]).toEqual([true, 0, original()]);
  expect(readFileSync(copy).includes('to be erased')).toBe(false);
  expect(source.all('SELECT name FROM backup_changes')).toEqual([{ name: null }]);
});

it.each<[string, () => unknown]>([
  ['a restart', () => restart()],
  ['a crash during a renewal', () => replica.renew(() => false).then(() => restart())],
  [
    'a crash during an update',
    () => {
      const files = [copy, `${copy}-journal`];
      const database = new DatabaseSync(copy);
      database.exec('PRAGMA cache_size = 1; BEGIN; UPDATE messages SET box = zeroblob(4000)');
      const torn = files.map((one) => readFileSync(one));
      database.close();
      restart(() => files.forEach((one, i) => writeFileSync(one, torn[i]!)));
    },
  ],
  [
    'a restore',
    () => {
      restart(() => copyFileSync(copy, file));
      resumeReplica(source);
      add('later');
    },
  ],
  [
    'its disk was away',
    async () => {
      renameSync(dirname(copy), `${dirname(copy)}-away`);
      await replica.update().then(expect.unreachable, () => undefined);
      renameSync(`${dirname(copy)}-away`, dirname(copy));
    },
  ],
])('sends only the changes after %s', async (_, fault) => {
  await replica.update();
  add('later');
  await fault();
  expect([await replica.update(), copied()]).toEqual([3, original()]);
});

it('keeps the copy of a source that has become unreadable', async () => {
  await replica.update();
  const before = original();
  restart(() => writeFileSync(file, readFileSync(file).fill(0xff, 4096, 8192)));
  await expect(replica.renew(() => true)).rejects.toThrow('malformed');
  expect([copied(), existsSync(`${copy}.part`)]).toEqual([before, false]);
});

it.each<[string, () => unknown]>([
  ['the copy was deleted', () => rmSync(copy)],
  ['the copy was cut short', () => truncateSync(copy, 4096)],
  ['a table was added', () => source.exec('CREATE TABLE more (one)')],
  ['the copy was overwritten', () => writeFileSync(copy, 'not a database'.repeat(100))],
  ['the server ran without a backup', () => ChangeLog.remove(source)],
  ['the log overflowed', () => source.exec('INSERT INTO backup_changes (position) VALUES (2000000)')],
])('copies everything again after %s', async (_, fault) => {
  await replica.update();
  add('later');
  await fault();
  expect([await replica.update(), copied()]).toEqual([1203, original()]);
});
