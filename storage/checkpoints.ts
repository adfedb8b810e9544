import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { Worker } from 'node:worker_threads';

/** Of the write-ahead log, before its pages go to their places: each goes there once, however often it was written. */
const LOG_BYTES_MAX = 16 * 1024 * 1024;
/** So much longer, and SQLite does it within a write: when the thread has failed, or can not keep up. */
const LONGEST = 4;
/** What SQLite puts before each page of the log. */
const FRAME_BYTES = 24;
/** Of pages that whoever empties the log brings to their places himself: some hundredths of a second. */
const EMPTIED_BYTES_MAX = 4 * 1024 * 1024;

/** As text, so that the package stays one file. What is written meanwhile has its turn: the log begins anew when nothing is left. */
const THREAD = `
  const { parentPort, workerData } = require('node:worker_threads');
  const { DatabaseSync } = require('node:sqlite');
  const bringAll = (database) => {
    database.exec('PRAGMA synchronous = FULL; PRAGMA checkpoint_fullfsync = ON');
    const some = database.prepare('PRAGMA wal_checkpoint(PASSIVE)');
    for (let i = 0; i < 8; i += 1) {
      const { log, checkpointed } = some.get();
      if (checkpointed >= log) return;
    }
  };
  parentPort.on('message', () => {
    try {
      const database = new DatabaseSync(workerData);
      try {
        bringAll(database);
      } finally {
        database.close();
      }
    } catch {
      // A write that finds the log too long does it itself, and says what is wrong.
    }
    parentPort.postMessage('done');
  });
`;

/**
 * Brings the pages of a database's write-ahead log to their places. That waits for the disk, so a thread does it, and whoever
 * writes meanwhile does not notice.
 */
export class Checkpoints {
  readonly #database: DatabaseSync;
  readonly #file: string;
  readonly #pageBytes: number;
  readonly #bytesMax: number;
  readonly #length: StatementSync;
  #thread: Worker | undefined;
  #isRunning = false;

  constructor(database: DatabaseSync, file: string, bytesMax = LOG_BYTES_MAX) {
    this.#database = database;
    this.#file = file;
    this.#pageBytes = FRAME_BYTES + Number(database.prepare('PRAGMA page_size').get()?.['page_size']);
    this.#bytesMax = bytesMax;
    this.#length = database.prepare('PRAGMA wal_checkpoint(NOOP)');
    database.exec(`PRAGMA wal_autocheckpoint = ${Math.ceil((LONGEST * bytesMax) / this.#pageBytes)}`);
    // The log grows for as long as a backup reads, and its file would keep that size.
    database.exec(`PRAGMA journal_size_limit = ${LONGEST * bytesMax}`);
  }

  /** To be called after writes. */
  look(): void {
    const { log, waiting } = this.#bytes();
    if (log >= this.#bytesMax && waiting > 0) this.#begin();
  }

  /** Leaves nothing in the log. @returns false when much is in it, or somebody reads an older moment: to be tried again */
  empty(): boolean {
    if (this.#bytes().waiting > EMPTIED_BYTES_MAX) {
      this.#begin();
      return false;
    }
    // Nothing is to wait for a reader that may take an hour. Blocked, it answers a row that says so, and no error.
    const timeoutMs = Number(this.#database.prepare('PRAGMA busy_timeout').get()?.['timeout']);
    this.#database.exec('PRAGMA busy_timeout = 0');
    try {
      return this.#database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy'] === 0;
    } finally {
      this.#database.exec(`PRAGMA busy_timeout = ${timeoutMs}`);
    }
  }

  /** Nobody waits for what is under way: the next to open the database finds it in the log. */
  close(): void {
    this.#isRunning = true;
    void this.#thread?.terminate();
  }

  #bytes(): { log: number; waiting: number } {
    const { log, checkpointed } = this.#length.get() ?? {};
    return {
      log: Number(log) * this.#pageBytes,
      waiting: (Number(log) - Number(checkpointed)) * this.#pageBytes,
    };
  }

  #begin(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#thread ??= this.#start();
    this.#thread.postMessage('begin');
  }

  #start(): Worker {
    const thread = new Worker(THREAD, { eval: true, execArgv: [], workerData: this.#file });
    thread.on('message', () => (this.#isRunning = false));
    thread.on('error', () => undefined);
    thread.unref();
    return thread;
  }
}
