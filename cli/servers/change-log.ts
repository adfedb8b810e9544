/**
 * The keys of the rows that have changed in an SQLite file. Triggers append them to a table of that file, so
 * the log survives a crash and covers every process that writes. A mark in the log stands for a copy's state.
 */
import assert from 'node:assert';
import type { SQLInputValue } from 'node:sqlite';
import type { SqliteFile } from '#servers/hl7';

/** The repair of a damaged file knows this name too. */
const LOG = 'backup_changes';
/** Bounds the log while the backup disk is away. A copy that is further behind must be made again. */
const ENTRIES_MAX = 1_000_000;
const SLOTS = ['k0', 'k1', 'k2'];
const EVENTS = { INSERT: ['new'], UPDATE: ['old', 'new'], DELETE: ['old'] };

export type Row = SQLInputValue[];

export interface Table {
  readonly name: string;
  readonly keys: readonly string[];
  readonly columns: readonly string[];
}

interface Entry {
  readonly position: number;
  /** Undefined for a mark. */
  readonly table: Table | undefined;
  readonly key: Row;
}

export class ChangeLog {
  /** The statements that create the file's tables and indexes, without the log. */
  readonly schema: readonly string[];
  readonly tables: readonly Table[];
  readonly #file: SqliteFile;
  readonly #schemaVersion: number;

  /** Creates the log and its triggers where they are missing. */
  constructor(file: SqliteFile) {
    this.#file = file;
    const objects = file.all<{ type: string; name: string; sql: string }>(
      `SELECT * FROM sqlite_schema WHERE type != 'trigger' AND name NOT GLOB 'sqlite_*' AND name != '${LOG}' ORDER BY rowid`,
    );
    this.schema = objects.map(({ sql }) => sql);
    this.tables = objects.filter(({ type }) => type === 'table').map(({ name }) => describeTable(file, name));
    // Without this setting, the rows that a REPLACE deletes fire no trigger.
    file.exec('PRAGMA recursive_triggers = ON');
    file.transaction(() =>
      file.exec(`CREATE TABLE IF NOT EXISTS ${LOG} (position INTEGER PRIMARY KEY, name, ${SLOTS.join()});
        CREATE TRIGGER IF NOT EXISTS ${LOG}_bound AFTER INSERT ON ${LOG}
          BEGIN DELETE FROM ${LOG} WHERE position <= new.position - ${ENTRIES_MAX}; END;
        ${this.tables.flatMap(triggersOf).join('')}`),
    );
    this.#schemaVersion = Number(file.get('PRAGMA schema_version')?.['schema_version']);
  }

  static remove(file: SqliteFile): void {
    const objects = file.all<{ type: string; name: string }>(
      `SELECT type, name FROM sqlite_schema WHERE name GLOB '${LOG}*' ORDER BY type DESC`,
    );
    for (const { type, name } of objects) file.exec(`DROP ${type} ${name}`);
  }

  /** Marks the present state. The write is synced, so no power cut can put the file behind its copy. */
  mark(id: number): number {
    const sql = `INSERT INTO ${LOG} (k0, k1) VALUES (?, ?)`;
    return Number(this.#file.run(sql, id, this.#schemaVersion).lastInsertRowid);
  }

  /** The position of a mark; undefined if the log no longer has it, or the schema has changed since. */
  find(id: number): number | undefined {
    const sql = `SELECT position FROM ${LOG} WHERE name IS NULL AND k0 = ? AND k1 = ? ORDER BY position DESC LIMIT 1`;
    return this.#file.all<{ position: number }>(sql, id, this.#schemaVersion)[0]?.position;
  }

  after(position: number, limit: number): Entry[] {
    const sql = `SELECT * FROM ${LOG} WHERE position > ? ORDER BY position LIMIT ${limit}`;
    return exactRows(this.#file, sql, position).map(([at, name, ...slots], i) => {
      if (Number(at) !== position + i + 1)
        throw new Error('the backup disk does not keep up with the changes');
      const table = this.tables.find((one) => one.name === name);
      return { position: Number(at), table, key: slots.slice(0, table?.keys.length) };
    });
  }

  forgetBefore(position: number): void {
    this.#file.run(`DELETE FROM ${LOG} WHERE position < ?`, position);
  }
}

/** Reads rows so that they can be written again unchanged. */
export function exactRows(file: SqliteFile, sql: string, ...values: Row): Row[] {
  return file.guard(() => {
    // The comment keeps these settings off a statement that the file has cached for its owner.
    const statement = file.statement(`/* replica */ ${sql}`);
    statement.setReadBigInts(true);
    statement.setReturnArrays(true);
    return statement.all(...values).map((row) => Object.values(row));
  });
}

function describeTable(file: SqliteFile, name: string): Table {
  const columns = (clause: string): string[] =>
    file
      .all<{ name: string }>(`SELECT name FROM pragma_table_info(?) ${clause}`, name)
      .map((column) => `"${column.name}"`);
  return file.get('SELECT wr FROM pragma_table_list(?)', name)?.['wr'] === 0
    ? { name, keys: ['rowid'], columns: ['rowid', ...columns('')] }
    : { name, keys: columns('WHERE pk ORDER BY pk'), columns: columns('') };
}

function triggersOf({ name, keys }: Table): string[] {
  assert(keys.length <= SLOTS.length);
  return Object.entries(EVENTS).map(([event, rows]) => {
    const values = rows.map((row) => `('${name}', ${keys.map((key) => `${row}.${key}`).join()})`).join();
    return `CREATE TRIGGER IF NOT EXISTS ${LOG}_${name}_${event} AFTER ${event} ON ${name}
      BEGIN INSERT INTO ${LOG} (name, ${SLOTS.slice(0, keys.length).join()}) VALUES ${values}; END;`;
  });
}
