/**
 * Keeps a copy of an open SQLite file up to date. No other process can read that file, and it may hold
 * gigabytes, so an update sends only the rows in its change log. The copy's `user_version` names its mark in
 * that log. A thread writes the copy, so that a hanging backup disk cannot stall the server.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { rename, rm } from 'node:fs/promises';
import { Worker } from 'node:worker_threads';
import type { SqliteFile } from '#servers/hl7';
import { ChangeLog, exactRows, type Row, type Table } from './change-log.ts';

const BATCH_ROWS_MAX = 500;
const BATCH_BYTES_MAX = 4 * 1024 * 1024;
const SQLITE_CORRUPT = 11;
const SQLITE_NOTADB = 26;
const BEGIN = 'PRAGMA secure_delete = ON; PRAGMA synchronous = EXTRA; BEGIN IMMEDIATE';

const THREAD = `
const { parentPort, workerData } = require('node:worker_threads');
const { DatabaseSync } = require('node:sqlite');
const statements = new Map();
let database;
parentPort.on('message', (batch) => {
  database ??= new DatabaseSync(workerData, { enableForeignKeyConstraints: false, timeout: 60000 });
  for (const [sql, ...values] of batch) {
    if (values.length > 0 && !statements.has(sql)) statements.set(sql, database.prepare(sql));
    if (values.length > 0) statements.get(sql).run(...values);
    else database.exec(sql);
  }
  const mark = database.prepare('PRAGMA user_version').get().user_version;
  if (!database.isTransaction) database.close();
  parentPort.postMessage(mark);
});`;

type Statement = readonly [sql: string, ...values: Row];

interface Writer extends AsyncDisposable {
  /** @returns the id of the copy's mark */
  run(batch: readonly Statement[]): Promise<number>;
}

export class SqliteReplica {
  readonly #source: SqliteFile;
  readonly #file: string;
  /** The batches that an unfinished renewal has yet to write. */
  #renewal: Generator<Statement[], void> | undefined;
  #rowsSent = 0;

  constructor(source: SqliteFile, file: string) {
    this.#source = source;
    this.#file = file;
  }

  /**
   * Moves the copy from one committed state of the source to the newest, in one transaction. A copy that is
   * missing, damaged or too far behind is made again.
   * @returns the number of rows that were sent
   */
  async update(): Promise<number> {
    this.#rowsSent = 0;
    if (!(await this.#advance().catch(unlessDamaged))) await this.renew(() => true);
    return this.#rowsSent;
  }

  /**
   * Works on a new copy for as long as there is time, so that updates of the old one can run between calls.
   * @returns whether the new copy is finished and has replaced the old one
   */
  async renew(hasTime: () => boolean): Promise<boolean> {
    const staged = `${this.#file}.part`;
    const discard = async (): Promise<void> => {
      this.#renewal = undefined;
      for (const file of [staged, `${staged}-journal`]) await rm(file, { force: true });
    };
    try {
      if (this.#renewal === undefined) await discard();
      if (!(await this.#stage(staged, hasTime))) return false;
      // The journal of a damaged copy must never be applied to the new one.
      await rm(`${this.#file}-journal`, { force: true });
      await rename(staged, this.#file);
      this.#renewal = undefined;
      return true;
    } catch (error) {
      // On a full disk, the updates need this space.
      await discard();
      throw error;
    }
  }

  /** @returns false if the log does not reach back to the copy */
  async #advance(): Promise<boolean> {
    const log = new ChangeLog(this.#source);
    await using copy = openWriter(this.#file);
    let position = log.find(await copy.run([[BEGIN]]));
    if (position === undefined || log.after(position, 1).length === 0) await copy.run([['ROLLBACK']]);
    else position = await this.#commitChanges(log, copy, position);
    if (position !== undefined && this.#renewal === undefined) log.forgetBefore(position);
    return position !== undefined;
  }

  async #stage(file: string, hasTime: () => boolean): Promise<boolean> {
    const log = new ChangeLog(this.#source);
    await using copy = openWriter(file);
    const mark = await copy.run([[BEGIN]]);
    const position = this.#renewal === undefined ? log.mark(newMarkId()) : log.find(mark);
    if (position === undefined) throw new Error(`${file} cannot be continued`);
    this.#renewal ??= this.#everything(log);
    for (;;) {
      const { done = false, value } = this.#renewal.next();
      if (value) await copy.run(value);
      if (!done && hasTime()) continue;
      await this.#commitChanges(log, copy, position);
      return done;
    }
  }

  /**
   * The source changes between batches, so the copy is committed only with a batch that leaves no change.
   * @returns the position of the copy's new mark
   */
  async #commitChanges(log: ChangeLog, copy: Writer, from: number): Promise<number> {
    for (let position = from; ;) {
      const batch = new Map<string, Statement>();
      let bytes = 0;
      for (const { table, key, position: next } of log.after(position, BATCH_ROWS_MAX)) {
        position = next;
        const id = JSON.stringify([table?.name, ...key.map(String)]);
        if (table === undefined || batch.has(id)) continue;
        const statement = this.#copyRow(table, key);
        batch.set(id, statement);
        if ((bytes += sizeOf(statement)) >= BATCH_BYTES_MAX) break;
      }
      if (log.after(position, 1).length > 0) await copy.run([...batch.values()]);
      else {
        const id = newMarkId();
        position = log.mark(id);
        await copy.run([...batch.values(), ...this.#sequences(), [`PRAGMA user_version = ${id}; COMMIT`]]);
        return position;
      }
    }
  }

  *#everything({ schema, tables }: ChangeLog): Generator<Statement[], void> {
    yield schema.map((sql) => [sql]);
    for (const table of tables) {
      const keys = table.keys.join();
      for (let last: Row = []; ;) {
        const rest = last.length === 0 ? '' : `WHERE (${keys}) > (${placeholders(last)})`;
        const sql = `SELECT ${keys} FROM ${table.name} ${rest} ORDER BY ${keys} LIMIT ${BATCH_ROWS_MAX}`;
        const batch: Statement[] = [];
        let bytes = 0;
        for (const key of exactRows(this.#source, sql, ...last)) {
          last = key;
          const statement = this.#copyRow(table, key);
          batch.push(statement);
          if ((bytes += sizeOf(statement)) >= BATCH_BYTES_MAX) break;
        }
        if (batch.length === 0) break;
        yield batch;
      }
    }
  }

  #copyRow({ name, keys, columns }: Table, key: Row): Statement {
    this.#rowsSent += 1;
    const place = `FROM ${name} WHERE ${keys.map((column) => `${column} = ?`).join(' AND ')}`;
    const [row] = exactRows(this.#source, `SELECT ${columns.join()} ${place}`, ...key);
    return row
      ? [`REPLACE INTO ${name} (${columns.join()}) VALUES (${placeholders(row)})`, ...row]
      : [`DELETE ${place}`, ...key];
  }

  /** Copies the counters of AUTOINCREMENT, whose table can have no trigger. */
  #sequences(): Statement[] {
    if (this.#source.get("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'") === undefined)
      return [];
    const rows = exactRows(this.#source, 'SELECT name, seq FROM main.sqlite_sequence');
    return [
      ['DELETE FROM sqlite_sequence'],
      ...rows.map((row): Statement => ['INSERT INTO sqlite_sequence VALUES (?, ?)', ...row]),
    ];
  }
}

/** Lets a file that has just been restored go on updating the copy that it came from. */
export function resumeReplica(restored: SqliteFile): void {
  const id = Number(restored.get('PRAGMA user_version')?.['user_version']);
  if (id !== 0) new ChangeLog(restored).mark(id);
}

function openWriter(file: string): Writer {
  const thread = new Worker(THREAD, { eval: true, execArgv: [], workerData: file });
  return {
    async run(batch) {
      thread.postMessage(batch, []);
      return Number((await once(thread, 'message'))[0]);
    },
    async [Symbol.asyncDispose]() {
      await thread.terminate();
    },
  };
}

function unlessDamaged(error: unknown): undefined {
  const code = Number((error as { errcode?: unknown }).errcode) % 256;
  if (code !== SQLITE_CORRUPT && code !== SQLITE_NOTADB) throw error;
}

/** Never 0, which is the `user_version` of an empty file. */
const newMarkId = (): number => randomInt(1, 2 ** 31);
const placeholders = (row: Row): string => row.map(() => '?').join();
const sizeOf = (statement: Statement): number =>
  statement.reduce<number>((sum, value) => sum + (value instanceof Uint8Array ? value.length : 0), 0);
