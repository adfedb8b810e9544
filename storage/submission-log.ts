import { closeSync, constants, openSync, readFileSync, renameSync, writeFileSync, writeSync } from 'node:fs';

/** What was added since the file was last made anew, at most: a start goes through all of it. */
const ADDED_BYTES_MAX = 256 * 1024;
/** In the length of an entry: the same bytes that came before were refused. */
const WITHDRAWN = 2 ** 31;

/**
 * Transactions that were submitted at this node, so that they survive the death of its process. Entries are a 4-byte
 * big-endian length and that many bytes. Nothing is synced, and no failure is told: before its block nobody was promised
 * that a transaction survives a power cut or a full disk. Whoever reads them checks their signatures, so none has a sum.
 */
export class SubmissionLog {
  readonly #file: string;
  #fd: number;
  #end = 0;
  #added = 0;
  /** What was in the file when it was opened and not withdrawn, oldest first. Most of it is in blocks. */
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

  /** Whether it is time for `replace`. */
  get isLong(): boolean {
    return this.#added > ADDED_BYTES_MAX;
  }

  /** What the process before this one left; given once. */
  takeFound(): Uint8Array[] {
    return this.#found.splice(0);
  }

  add(wire: Uint8Array): void {
    this.#append(entryOf(wire, 0));
  }

  /** Its sender is told that it was refused: it must not come back with the next start. One that is in a block can not. */
  withdraw(wire: Uint8Array): void {
    this.#append(entryOf(wire, WITHDRAWN));
  }

  /** Puts these in the place of everything, in one step. */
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
      // The former file stays in use.
    }
    try {
      if (this.#fd === -1) this.#fd = openSync(this.#file, constants.O_RDWR | constants.O_CREAT, 0o600);
    } catch {
      // Nothing is logged until the next replacement opens it.
    }
  }

  close(): void {
    if (this.#fd !== -1) closeSync(this.#fd);
    // Its number may soon be that of another file.
    this.#fd = -1;
  }

  #append(entry: Buffer): void {
    this.#added += entry.length;
    try {
      // The next one goes over what was written in part.
      if (writeSync(this.#fd, entry, 0, entry.length, this.#end) === entry.length) this.#end += entry.length;
    } catch {
      // See above.
    }
  }
}

function entryOf(wire: Uint8Array, mark: number): Buffer {
  const entry = Buffer.allocUnsafe(4 + wire.length);
  entry.writeUInt32BE(mark + wire.length);
  entry.set(wire, 4);
  return entry;
}
