import { DatabaseSync, type StatementSync } from 'node:sqlite';
import type { CID } from '#crypto';

/** A set of blocks in a temporary database, since a backup may have more of them than fit in memory. */
export class BlockSet {
  readonly #database = new DatabaseSync('');
  readonly #insert: StatementSync;
  readonly #select: StatementSync;

  constructor() {
    this.#database.exec('CREATE TABLE blocks (digest BLOB PRIMARY KEY) WITHOUT ROWID; BEGIN');
    this.#insert = this.#database.prepare('INSERT OR IGNORE INTO blocks VALUES (?)');
    this.#select = this.#database.prepare('SELECT 1 FROM blocks WHERE digest = ?');
  }

  add(cid: CID): void {
    this.#insert.run(cid.multihash.digest);
  }

  has(cid: CID): boolean {
    return this.#select.get(cid.multihash.digest) !== undefined;
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
