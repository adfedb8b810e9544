import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { Worker } from 'node:worker_threads';

/**
 * Size of the write-ahead log at which a checkpoint starts. Each page is then copied once, however often it
 * changed.
 */
const LOG_BYTES_MAX = 16 * 1024 * 1024;
/**
 * At this multiple of the limit, SQLite checkpoints during a write, in case the worker thread has failed or
 * cannot keep up.
 */
const LONGEST = 4;
/** Size of the header before each page in the log. */
const FRAME_BYTES = 24;
/** Maximum bytes that `empty` checkpoints synchronously, which takes a few hundredths of a second. */
const EMPTIED_BYTES_MAX = 4 * 1024 * 1024;

/**
 * The worker's source, inlined so that the package stays one file. It repeats the checkpoint to include
 * concurrent writes, because the log restarts only when nothing is left in it.
 */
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
 * Checkpoints a database's write-ahead log. A checkpoint blocks on disk I/O, so it runs in a worker thread
 * and does not delay writers.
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
    // The log grows while a backup is reading, and its file would otherwise stay that large.
    database.exec(`PRAGMA journal_size_limit = ${LONGEST * bytesMax}`);
  }

  /** Starts a checkpoint if one is due. Call it after writes. */
  look(): void {
    const { log, waiting } = this.#bytes();
    if (log >= this.#bytesMax && waiting > 0) this.#begin();
  }

  /**
   * Checkpoints and truncates the log.
   * @returns false if the log is too long or a reader holds an older snapshot; the caller should try again
   */
  empty(): boolean {
    if (this.#bytes().waiting > EMPTIED_BYTES_MAX) {
      this.#begin();
      return false;
    }
    // Do not wait for readers, because a backup can take an hour. A blocked checkpoint returns `busy` instead
    // of throwing.
    const timeoutMs = Number(this.#database.prepare('PRAGMA busy_timeout').get()?.['timeout']);
    this.#database.exec('PRAGMA busy_timeout = 0');
    try {
      return this.#database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy'] === 0;
    } finally {
      this.#database.exec(`PRAGMA busy_timeout = ${timeoutMs}`);
    }
  }

  /** Abandons a running checkpoint. Its pages stay in the log for whoever opens the database next. */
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
