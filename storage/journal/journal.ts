import {
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  write,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SerialQueue } from '#base';
import { replaceFile, syncDirectoryNow } from '../files/durable-file.ts';
import { isUnreadable } from '../files/file-errors.ts';
import { encodeGroup, scanJournal, type JournalScan } from './journal-format.ts';
import { InlineSyncBudget, withPreallocation } from '../files/inline-sync.ts';
import { StorageError } from '../storage-error.ts';

/** Maximum record size in bytes, which fits a proposal with its justification. */
export const JOURNAL_RECORD_BYTES_MAX = 32 * 1024 * 1024;

/** On Linux, O_DSYNC writes and syncs in one call, which saves a round trip to the thread pool. */
const DSYNC = process.platform === 'linux' ? constants.O_DSYNC : 0;

export const JOURNAL_FILE = 'journal.log';
const REWRITE_FILE = 'journal.rewrite';

/** The disk operations that the journal needs. Tests use this interface to inject failures. */
export interface JournalDisk {
  /** Writes all of `bytes` at `position`. */
  write(fd: number, bytes: Uint8Array, position: number): Promise<void>;
  /** Resolves when the file's data is on the disk. */
  datasync(fd: number): Promise<void>;
}

/** The write-ahead log of consensus. A message that is synced here before it is sent survives any crash. */
export interface Journal {
  /** Adds a copy of a record to the open group. It is not durable until a later `sync` resolves. */
  append(record: Uint8Array): void;
  /**
   * Resolves when every record appended before the call is on the disk. Calls made while a sync runs share the next one.
   * @throws StorageError `journal-failed`: from then on the journal accepts nothing, since after a failed sync nobody
   *   knows what the disk holds (PostgreSQL's "fsyncgate", 2018)
   */
  sync(): Promise<void>;
  /** The durable records, oldest first. */
  replay(): Iterable<Uint8Array>;
  /**
   * Atomically replaces everything appended before the call with `records`. Records appended after the call
   * follow them.
   */
  rewrite(records: Iterable<Uint8Array>): Promise<void>;
  /** Size on disk, from which the caller decides when to rewrite. */
  readonly bytes: number;
  close(): Promise<void>;
}

export interface JournalOptions {
  readonly disk?: JournalDisk;
}

interface Group {
  readonly records: Uint8Array[];
  durable: Promise<void> | undefined;
}

class GroupJournal implements Journal {
  readonly #directory: string;
  readonly #disk: JournalDisk;
  /** Undefined while the file is being replaced, and permanently if that failed. */
  #fd: number | undefined;
  #bytes: number;
  /** The file's size, including the preallocated zeros after its groups. */
  #size: number;
  #sequence: number;
  #group: Group = newGroup();
  readonly #writes = new SerialQueue();
  #failure: unknown;
  #closed = false;

  constructor(directory: string, options: JournalOptions, fd: number, bytes: number, groups: number) {
    this.#directory = directory;
    this.#disk = options.disk ?? nodeDisk(new InlineSyncBudget());
    this.#fd = fd;
    this.#bytes = bytes;
    this.#size = bytes;
    this.#sequence = groups + 1;
  }

  get bytes(): number {
    return this.#bytes;
  }

  append(record: Uint8Array): void {
    this.#assertUsable();
    assertRecordSize(record);
    this.#group.records.push(record.slice());
  }

  async sync(): Promise<void> {
    this.#assertUsable();
    const group = this.#group;
    if (group.records.length === 0) {
      await this.#writes.drained();
      this.#assertNotFailed();
      return;
    }
    group.durable ??= this.#enqueue(async () => {
      // The group is now closed. Records appended from here on belong to the next one.
      if (this.#group === group) this.#group = newGroup();
      await this.#writeGroup(group.records);
    });
    await group.durable;
  }

  *replay(): Generator<Uint8Array> {
    this.#assertUsable();
    yield* scanJournal(readFileSync(join(this.#directory, JOURNAL_FILE)).subarray(0, this.#bytes)).records;
  }

  async rewrite(records: Iterable<Uint8Array>): Promise<void> {
    this.#assertUsable();
    const copies = Array.from(records, (record) => {
      assertRecordSize(record);
      return record.slice();
    });
    this.#group = newGroup();
    await this.#enqueue(async () => this.#replace(copies));
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#writes.drained();
    if (this.#fd !== undefined && this.#failure === undefined) ftruncateSync(this.#fd, this.#bytes);
    this.#release();
  }

  #release(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  async #enqueue(task: () => Promise<void>): Promise<void> {
    await this.#writes.run(async () => {
      this.#assertNotFailed();
      try {
        await task();
      } catch (error) {
        this.#failure = error;
        this.#assertNotFailed();
      }
    });
  }

  async #writeGroup(records: readonly Uint8Array[]): Promise<void> {
    if (this.#fd === undefined) throw new StorageError('journal-closed');
    const bytes = encodeGroup(this.#sequence, records, this.#bytes);
    const written = withPreallocation(bytes, this.#bytes, this.#size);
    await this.#disk.write(this.#fd, written, this.#bytes);
    await this.#disk.datasync(this.#fd);
    this.#size = Math.max(this.#size, this.#bytes + written.byteLength);
    this.#bytes += bytes.byteLength;
    this.#sequence += 1;
  }

  async #replace(records: readonly Uint8Array[]): Promise<void> {
    const bytes = records.length === 0 ? new Uint8Array(0) : encodeGroup(1, records, 0);
    const path = join(this.#directory, JOURNAL_FILE);
    // Windows cannot rename over an open file.
    this.#release();
    await replaceFile(path, join(this.#directory, REWRITE_FILE), bytes);
    this.#fd = openSync(path, constants.O_RDWR | DSYNC);
    this.#bytes = bytes.byteLength;
    this.#size = bytes.byteLength;
    this.#sequence = records.length === 0 ? 1 : 2;
  }

  #assertUsable(): void {
    if (this.#closed) throw new StorageError('journal-closed');
    this.#assertNotFailed();
  }

  #assertNotFailed(): void {
    if (this.#failure !== undefined) throw new StorageError('journal-failed', { cause: this.#failure });
  }
}

/**
 * Opens or creates the journal in `directory`, and cuts off a torn tail (see journal-format.ts).
 * @throws StorageError `journal-corrupt` | `read-failed`
 */
export function openJournal(directory: string, options: JournalOptions = {}): Journal {
  mkdirSync(directory, { recursive: true });
  rmSync(join(directory, REWRITE_FILE), { force: true });
  const path = join(directory, JOURNAL_FILE);
  const fd = openSync(path, constants.O_RDWR | constants.O_CREAT | DSYNC, 0o600);
  try {
    const file = readFileSync(path);
    const scan = scanJournal(file);
    if (scan.wholeBytes < file.byteLength) ftruncateSync(fd, scan.wholeBytes);
    fsyncSync(fd);
    syncDirectoryNow(directory);
    return new GroupJournal(directory, options, fd, scan.wholeBytes, scan.groups);
  } catch (error) {
    closeSync(fd);
    throw error instanceof StorageError ? error : new StorageError('read-failed', { cause: error });
  }
}

/** Reads a journal without changing it. @throws StorageError `journal-corrupt` */
export function readJournal(directory: string): JournalScan {
  const path = join(directory, JOURNAL_FILE);
  try {
    return scanJournal(existsSync(path) ? readFileSync(path) : Buffer.alloc(0));
  } catch (cause) {
    throw isUnreadable(cause) ? new StorageError('journal-corrupt', { cause }) : cause;
  }
}

function nodeDisk(wait: InlineSyncBudget): JournalDisk {
  return {
    async write(fd, bytes, position) {
      let done = 0;
      wait.tryInline(() => (done = writeSync(fd, bytes, 0, bytes.byteLength, position)));
      while (done < bytes.byteLength) done += await writeSome(fd, bytes, done, position + done);
    },
    datasync: DSYNC === 0 ? promisify(fdatasync) : () => Promise.resolve(),
  };
}

/** Makes one write(2) call, and returns the number of bytes written, which may be fewer than requested. */
async function writeSome(fd: number, bytes: Uint8Array, from: number, position: number): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  write(fd, bytes, from, bytes.byteLength - from, position, (error, written) => {
    if (error === null) resolve(written);
    else reject(error);
  });
  return promise;
}

function newGroup(): Group {
  return { records: [], durable: undefined };
}

function assertRecordSize(record: Uint8Array): void {
  if (record.byteLength <= JOURNAL_RECORD_BYTES_MAX) return;
  throw new StorageError('journal-record-too-large', { facts: { bytes: record.byteLength } });
}
