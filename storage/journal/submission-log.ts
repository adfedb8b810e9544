import { closeSync, constants, openSync, readFileSync, renameSync, writeFileSync, writeSync } from 'node:fs';

/** Maximum bytes appended before the file is rewritten, since start-up reads all of it. */
const ADDED_BYTES_MAX = 256 * 1024;
/** A flag in an entry's length, which marks an earlier entry with the same bytes as refused. */
const WITHDRAWN = 2 ** 31;

/**
 * Logs the transactions submitted at this node, so that they survive a crash of its process. An entry is a
 * 4-byte big-endian length followed by that many bytes. Nothing is synced and write errors are ignored,
 * because an uncommitted transaction is not promised to survive a power cut or a full disk. Entries need no
 * checksum, since their signatures are verified after reading.
 */
export class SubmissionLog {
  readonly #file: string;
  #fd: number;
  #end = 0;
  #added = 0;
  /**
   * The entries that were in the file when it was opened and were not withdrawn, oldest first. Most are
   * already in blocks.
   */
  readonly #found: Uint8Array[];

  constructor(file: string) {
    this.#file = file;
    this.#fd = openSync(file, constants.O_RDWR | constants.O_CREAT, 0o600);
    const bytes = readFileSync(this.#fd);
    const found = new Map<string, Uint8Array>();
    while (this.#end + 4 <= bytes.length) {
      const head = bytes.readUInt32BE(this.#end);
      const [from, to] = [this.#end + 4, this.#end + 4 + (head % WITHDRAWN)];
      if (to === from || to > bytes.length) break;
      const name = bytes.toString('latin1', from, to);
      if (head >= WITHDRAWN) found.delete(name);
      else found.set(name, new Uint8Array(bytes.subarray(from, to)));
      this.#end = to;
    }
    this.#found = [...found.values()];
  }

  /** Whether the log is long enough that `replace` should be called. */
  get isLong(): boolean {
    return this.#added > ADDED_BYTES_MAX;
  }

  /** Returns the previous process's entries on the first call, and nothing afterwards. */
  takeFound(): Uint8Array[] {
    return this.#found.splice(0);
  }

  add(wire: Uint8Array): void {
    this.#append(entryOf(wire, 0));
  }

  /**
   * Marks a transaction as refused, so that the next start does not resubmit it. A committed transaction
   * cannot be replayed anyway.
   */
  withdraw(wire: Uint8Array): void {
    this.#append(entryOf(wire, WITHDRAWN));
  }

  /** Atomically replaces all entries with these. */
  replace(wires: readonly Uint8Array[]): void {
    const bytes = Buffer.concat(wires.map((wire) => entryOf(wire, 0)));
    this.#added = 0;
    try {
      writeFileSync(`${this.#file}.new`, bytes, { mode: 0o600 });
      // Windows refuses to rename over a file that is open.
      this.close();
      renameSync(`${this.#file}.new`, this.#file);
      this.#end = bytes.length;
    } catch {
      // The old file stays in use.
    }
    try {
      if (this.#fd === -1) this.#fd = openSync(this.#file, constants.O_RDWR | constants.O_CREAT, 0o600);
    } catch {
      // Nothing is logged until the next `replace` opens the file.
    }
  }

  close(): void {
    if (this.#fd !== -1) closeSync(this.#fd);
    // The descriptor's number may be reused for another file.
    this.#fd = -1;
  }

  #append(entry: Buffer): void {
    this.#added += entry.length;
    try {
      // After a partial write, the next entry overwrites it.
      if (writeSync(this.#fd, entry, 0, entry.length, this.#end) === entry.length) this.#end += entry.length;
    } catch {
      // Write errors are ignored; see the class comment.
    }
  }
}

function entryOf(wire: Uint8Array, mark: number): Buffer {
  const entry = Buffer.allocUnsafe(4 + wire.length);
  entry.writeUInt32BE(mark + wire.length);
  entry.set(wire, 4);
  return entry;
}
