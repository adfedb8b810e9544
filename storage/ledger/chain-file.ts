import { hash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { DamageError } from '../damage.ts';
import { isUnreadable } from '../files/file-errors.ts';
import { InlineSyncBudget, withPreallocation } from '../files/inline-sync.ts';
import { GroupSync } from '../files/group-sync.ts';
import { ReadAhead } from '../files/read-ahead.ts';

/** A stored block. `changes` holds rows encoded by `encodeRows`. */
export interface ChainEntry {
  readonly height: number;
  readonly block: Uint8Array;
  readonly certificate: Uint8Array;
  readonly changes: Uint8Array;
}

const HEADER_BYTES = 32;
const SUM_AT = 16;
/** How far from the end of a file `findLast` looks. */
const TAIL_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Finds a ledger's chain file without using its database. A crash may have left empty chain files beside it.
 */
export function findChainFile(directory: string): string | undefined {
  return (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => /^chain-[0-9a-f]{16}\.log$/.test(name))
    .map((name) => ({ file: join(directory, name), stats: statSync(join(directory, name)) }))
    .filter(({ stats }) => stats.size > 0)
    .toSorted((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)[0]?.file;
}

export const sizeOf = ({ block, certificate, changes }: ChainEntry): number =>
  HEADER_BYTES + block.length + certificate.length + changes.length;

/**
 * An append-only file of ledger blocks. Each entry has this layout:
 *
 *   offset  bytes
 *        0     16  height, and the lengths of block, certificate and changes, big-endian, 4 bytes each
 *       16     16  SHA-256(name of the file, bytes 0..16, what follows), first 16 bytes
 *       32      n  block, certificate, changes
 *
 * The file's name is random, so that bytes which somebody puts into a block can never pass for an entry. A
 * crash may leave the writes since the last sync incomplete. The first unreadable entry therefore ends the
 * file, as in a write-ahead log.
 */
export class ChainFile {
  readonly path: string;
  readonly #fd: number;
  readonly #name: Buffer;
  readonly #sync: GroupSync;
  readonly #wait = new InlineSyncBudget();
  /**
   * The offset of the next entry. Any bytes beyond it are preallocated space or the remains of an interrupted
   * write.
   */
  #end = 0;
  /**
   * The file's size. It is known only if the last write succeeded, which guarantees that only zeros follow
   * `#end`.
   */
  #size: number | undefined;
  #ahead: ReadAhead | undefined;

  /** @param flags as for `open`: `wx+` creates the file, and `r+` and `r` open it */
  constructor(file: string, flags: 'wx+' | 'r+' | 'r') {
    this.path = file;
    this.#fd = openSync(file, flags, 0o600);
    this.#name = Buffer.from(basename(file));
    this.#sync = new GroupSync(file);
    // A crashed process may have left entries that are readable but not yet synced.
    if (flags === 'r+') this.#sync.wrote();
  }

  /** The offset of the next entry. */
  get end(): number {
    return this.#end;
  }

  /** Appends an entry and returns its position. It is durable after `synced` or `syncNow`. */
  append(entry: ChainEntry): number {
    const parts = [entry.block, entry.certificate, entry.changes];
    const bytes = Buffer.concat([new Uint8Array(HEADER_BYTES), ...parts]);
    [entry.height, ...parts.map(({ length }) => length)].forEach((one, i) => bytes.writeUInt32BE(one, 4 * i));
    bytes.write(this.#sumOf(bytes), SUM_AT, 'latin1');
    const at = this.#end;
    if (this.#size === undefined && fstatSync(this.#fd).size > at) ftruncateSync(this.#fd, at);
    const size = this.#size ?? at;
    const written = withPreallocation(bytes, at, size);
    this.#size = undefined;
    let done = 0;
    // Only the entry must be written in full, so that a nearly full disk can still store the block without
    // the padding.
    while (done < bytes.length) done += writeSync(this.#fd, written, done, written.length - done, at + done);
    this.#size = Math.max(size, at + done);
    this.#end += bytes.length;
    this.#sync.wrote();
    return at;
  }

  /**
   * Reads the entry of this height at this position; undefined if it is missing or damaged.
   * @throws DamageError for a bad sector, which must not pass for the end of the chain
   */
  read(at: number, height: number): ChainEntry | undefined {
    const header = Buffer.alloc(HEADER_BYTES);
    if (!this.#fill(header, at) || header.readUInt32BE(0) !== height) return undefined;
    const certificateAt = HEADER_BYTES + header.readUInt32BE(4);
    const changesAt = certificateAt + header.readUInt32BE(8);
    const end = changesAt + header.readUInt32BE(12);
    if (at + end > fstatSync(this.#fd).size) return undefined;
    const bytes = new Uint8Array(end);
    if (!this.#fill(bytes, at) || !this.#matchesSum(Buffer.from(bytes.buffer))) return undefined;
    return {
      height,
      block: bytes.subarray(HEADER_BYTES, certificateAt),
      certificate: bytes.subarray(certificateAt, changesAt),
      changes: bytes.subarray(changesAt),
    };
  }

  /**
   * Whether `read` finds the entry. Entries that are tested in the order of the file cost one pass over it.
   * @throws DamageError for a bad sector
   */
  has(at: number, height: number): boolean {
    const ahead = (this.#ahead ??= new ReadAhead(this.#fd));
    const header = ahead.read(at, HEADER_BYTES);
    if (header?.readUInt32BE(0) === height) {
      const length = header.readUInt32BE(4) + header.readUInt32BE(8) + header.readUInt32BE(12);
      const bytes = ahead.read(at, HEADER_BYTES + length);
      if (bytes !== undefined && this.#matchesSum(bytes)) return true;
    }
    return this.read(at, height) !== undefined;
  }

  /**
   * Returns the positions of the consecutive entries from `height` at `at`. The next append goes after them.
   */
  follow(at: number, height: number): Map<number, number> {
    const found = new Map<number, number>();
    this.#end = at;
    for (let next = height; ; next += 1) {
      const entry = this.read(this.#end, next);
      if (entry === undefined) return found;
      found.set(next, this.#end);
      this.#end += sizeOf(entry);
    }
  }

  /** Every entry up to the first unreadable one. Heights jump where a snapshot was installed. */
  *positions(): Generator<[height: number, position: number]> {
    const height = Buffer.alloc(4);
    for (let at = 0; this.#fill(height, at);) {
      const entry = this.read(at, height.readUInt32BE());
      if (entry === undefined) return;
      yield [entry.height, at];
      at += sizeOf(entry);
    }
  }

  /** Searches backwards for the last intact entry, so that earlier damage does not hide it. */
  findLast(): ChainEntry | undefined {
    const { size } = fstatSync(this.#fd);
    const tail = Buffer.alloc(Math.min(size, TAIL_BYTES_MAX));
    const start = size - tail.length;
    this.#fill(tail, start);
    for (let at = tail.length - HEADER_BYTES; at >= 0; at -= 1) {
      const bytes = tail.readUInt32BE(at + 4) + tail.readUInt32BE(at + 8) + tail.readUInt32BE(at + 12);
      if (bytes === 0 || at + HEADER_BYTES + bytes > tail.length) continue;
      const entry = this.read(start + at, tail.readUInt32BE(at));
      if (entry) return entry;
    }
    return undefined;
  }

  /** @throws StorageError `write-failed` */
  async synced(): Promise<void> {
    if (!this.#sync.isDone && !this.#wait.tryInline(() => this.#sync.now())) await this.#sync.sync();
  }

  /** @throws StorageError `write-failed` */
  syncNow(): void {
    this.#sync.now();
  }

  close(): void {
    if (this.#size !== undefined) ftruncateSync(this.#fd, this.#end);
    this.#sync.close();
    closeSync(this.#fd);
  }

  #fill(bytes: Uint8Array, at: number): boolean {
    try {
      for (let done = 0; done < bytes.length;) {
        const read = readSync(this.#fd, bytes, done, bytes.length - done, at + done);
        if (read === 0) return false;
        done += read;
      }
      return true;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      throw new DamageError({ part: 'chain', file: this.path, place: `unreadable after byte ${at}` }, error);
    }
  }

  #matchesSum(entry: Buffer): boolean {
    return this.#sumOf(entry) === entry.toString('latin1', SUM_AT, HEADER_BYTES);
  }

  /**
   * The checksum as a Latin-1 string. It is hashed in one call, because setting up a hash costs more than a
   * small block.
   */
  #sumOf(bytes: Uint8Array): string {
    const summed = Buffer.concat([this.#name, bytes.subarray(0, SUM_AT), bytes.subarray(HEADER_BYTES)]);
    return hash('sha256', summed, 'binary').slice(0, HEADER_BYTES - SUM_AT);
  }
}
