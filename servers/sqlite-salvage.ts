/** Copies the readable rows of a damaged SQLite file into a new one. SQLite can neither repair a page nor delete from it. */
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';

/** The table in which a backup notes changed rows. */
const CHANGE_LOG_TABLE = 'backup_changes';

const SQLITE_CORRUPT = 11;
const SQLITE_CONSTRAINT = 19;
/** Maximum number of row ids that are tried between two damaged pages. */
const PROBES_MAX = 20_000n;

type Row = SQLInputValue[];

/** Whether SQLite met a damaged page. The other pages may still be usable. */
export const isDamage = (error: unknown): boolean =>
  error instanceof Error && 'errcode' in error && Number(error.errcode) % 256 === SQLITE_CORRUPT;

/**
 * Indexes are built again, so damage to one loses nothing.
 * @returns the tables that may have lost rows
 * @throws SQLite's error if the schema is damaged, or the copy cannot be written
 */
export function salvage(source: DatabaseSync, file: string): string[] {
  const objects = source
    .prepare("SELECT type, name, sql FROM main.sqlite_schema WHERE name NOT GLOB 'sqlite_*' ORDER BY rowid")
    .all() as { type: string; name: string; sql: string }[];
  const tables = objects.filter(({ type }) => type === 'table');
  const copy = new DatabaseSync(file, { enableForeignKeyConstraints: false });
  try {
    copy.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; BEGIN');
    for (const { sql } of tables) copy.exec(sql);
    const lossy = tables.flatMap(({ name }) => (copyTable(source, copy, name) ? [] : name));
    for (const { type, sql } of objects) if (type !== 'table') copy.exec(sql);
    if (tables.some(({ sql }) => sql.includes('AUTOINCREMENT'))) {
      const update = copy.prepare('UPDATE sqlite_sequence SET seq = max(seq, ?2) WHERE name = ?1');
      const insert = copy.prepare('INSERT INTO sqlite_sequence VALUES (?, ?)');
      for (const row of scan(source, 'SELECT name, seq FROM sqlite_sequence').rows)
        if (update.run(...row).changes === 0) insert.run(...row);
    }
    // With the same version, a backup goes on from its mark and keeps the lost rows until its daily renewal.
    const version = Number(source.prepare('PRAGMA schema_version').get()?.['schema_version']);
    copy.exec(`COMMIT; PRAGMA schema_version = ${version + Number(lossy.includes(CHANGE_LOG_TABLE))}`);
    return lossy.filter((name) => name !== CHANGE_LOG_TABLE);
  } finally {
    copy.close();
  }
}

/** @returns whether every row was copied */
function copyTable(source: DatabaseSync, copy: DatabaseSync, table: string): boolean {
  const names = (sql: string, of = table): string[] =>
    source
      .prepare(sql)
      .all(of)
      .map(({ name }) => String(name));
  const hasRowid = source.prepare('SELECT wr FROM pragma_table_list(?)').get(table)?.['wr'] === 0;
  const columns = [...(hasRowid ? ['rowid'] : []), ...names('SELECT name FROM pragma_table_info(?)')];
  const insert = copy.prepare(
    `INSERT OR IGNORE INTO ${table} (${columns.join()}) VALUES (${columns.map(() => '?').join()})`,
  );
  const keys = hasRowid ? ['rowid'] : names('SELECT name FROM pragma_table_info(?) WHERE pk ORDER BY pk');
  // A walk stops at the first damaged page, so it is repeated from the other end.
  const walk = (selected: string, by: string, order: readonly string[]): Scan[] => {
    const sql = `SELECT ${selected} FROM ${table} ${by} ORDER BY `;
    const forward = scan(source, sql + order.join());
    return forward.isWhole ? [forward] : [forward, scan(source, `${sql}${order.join(' DESC,')} DESC`)];
  };
  if (!hasRowid) {
    const indexes = names("SELECT name FROM pragma_index_list(?) WHERE NOT partial AND origin != 'pk'");
    const scans = [
      ...walk(columns.join(), 'NOT INDEXED', keys),
      ...indexes.flatMap((index) =>
        walk(columns.join(), `INDEXED BY ${index}`, names('SELECT name FROM pragma_index_info(?)', index)),
      ),
    ];
    for (const { rows } of scans) for (const row of rows) insert.run(...row);
    return scans.some(({ isWhole }) => isWhole);
  }
  const [first = [], last] = walk('rowid', 'NOT INDEXED', keys).map(({ rows }) =>
    rows.map(([id]) => id as bigint),
  );
  const select = exact(source, `SELECT ${columns.join()} FROM ${table} WHERE rowid = ?`);
  const copyRow = (id: bigint): boolean => {
    try {
      const [row] = select.all(id) as unknown as Row[];
      // A row with impossible values is as lost as one that cannot be read.
      return row === undefined || insert.run(...row).changes > 0;
    } catch (error) {
      if (isDamage(error) || isRefusedValue(error)) return false;
      throw error;
    }
  };
  const isCopied = [...first, ...(last ?? [])].map(copyRow).every(Boolean);
  if (last === undefined) return isCopied;
  // Sound pages may lie between two damaged ones.
  const [after, before] = [first.at(-1), last.at(-1)];
  const start = after ?? (before === undefined ? 0n : before - PROBES_MAX);
  for (let id = start + 1n; id < start + PROBES_MAX && id !== before; id += 1n) if (id > 0n) copyRow(id);
  return false;
}

interface Scan {
  readonly rows: readonly Row[];
  readonly isWhole: boolean;
}

/** The rows of a query, up to the first damaged page. */
function scan(source: DatabaseSync, sql: string): Scan {
  const rows: Row[] = [];
  try {
    for (const row of exact(source, sql).iterate()) rows.push(row as unknown as Row);
    return { rows, isWhole: true };
  } catch (error) {
    if (isDamage(error)) return { rows, isWhole: false };
    throw error;
  }
}

function exact(source: DatabaseSync, sql: string): StatementSync {
  const statement = source.prepare(sql);
  statement.setReadBigInts(true);
  statement.setReturnArrays(true);
  return statement;
}

const isRefusedValue = (error: unknown): boolean =>
  error instanceof Error && 'errcode' in error && Number(error.errcode) % 256 === SQLITE_CONSTRAINT;
