import { Buffer } from 'node:buffer';
import { randomBytes, randomInt } from 'node:crypto';
import fs from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { syncDirectory } from '../files/durable-file.ts';
import { isMissing, isUnreadable } from '../files/file-errors.ts';
import type { JournalDisk } from '../journal/journal.ts';
import { isTorn, type Range, type Section } from './pack-format.ts';
import type { RemotePacks } from './remote-packs.ts';
import { StorageError } from '../storage-error.ts';

export const PACKS_DIRECTORY = 'packs';
const PACK_NAME = /^\d{10}-[0-9a-f]{16}\.car(?=$|\.remote$)/;
/** Ends the name of a small pack. These digits are not part of its id. */
const SMALL_ENDING = '0000.car';
/** SHA-256, offset, and a CRC-32 of both. */
const TOMBSTONE_BYTES = 40;
/** Reads and writes up to this size are synchronous, because that is cheaper than using the thread pool. */
const INLINE_BYTES_MAX = 128 * 1024;
const SECTOR_BYTES = 4096;

const [read, write] = [promisify(fs.read), promisify(fs.write)];

const systemDisk: JournalDisk = {
  async write(fd, bytes, position) {
    for (let at = 0; at < bytes.length;) {
      const left = bytes.length - at;
      at +=
        left <= INLINE_BYTES_MAX
          ? fs.writeSync(fd, bytes, at, left, position + at)
          : (await write(fd, bytes, at, left, position + at)).bytesWritten;
    }
  },
  datasync: promisify(fs.fdatasync),
};

export interface PackOptions {
  /** Where closed packs may be moved. */
  readonly remote?: RemotePacks | undefined;
  /** Lets tests inject disk failures. */
  readonly disk?: JournalDisk;
}

/** Marks the section at an offset as deleted, damaged or superseded. Damaged bytes may have no key. */
export interface Tombstone {
  readonly offset: number;
  readonly key?: string;
}

export interface Tombstones {
  /** The keys of the dead sections, by offset. */
  readonly dead: ReadonlyMap<number, string>;
  /** Whether any entry fails its checksum. */
  readonly hasBadEntry: boolean;
  /** Whether one of those is not what a power cut leaves of an append. */
  readonly isDamaged: boolean;
}

/** A tombstone without the section's key only notes a bad read, so it does not apply if the section is intact. */
export const hasTombstone = (dead: Tombstones['dead'] | undefined, { offset, key }: Section): boolean =>
  dead?.get(offset) === key;

/**
 * The files of one pack:
 *
 * - `NAME.car` holds the blocks, and is only ever appended to.
 * - `NAME.car.deleted` lists its tombstones. A pack that has this file is due for compaction.
 * - `NAME.car.remote` is empty, and says that the pack may have a remote copy.
 */
export class Pack {
  readonly name: string;
  /** Identifies the pack in the index. It is random, so that a stale row never points into a later pack. */
  readonly id: number;
  readonly file: string;
  readonly tombstoneFile: string;
  /** The length up to which the pack is durable and indexed. */
  bytes = 0;
  readonly #marker: string;
  readonly #remote: RemotePacks | undefined;
  readonly #disk: JournalDisk;

  constructor(store: string, name: string, { remote, disk = systemDisk }: PackOptions = {}) {
    this.name = name;
    this.id = Number.parseInt(name.slice(11, 23), 16);
    this.file = join(store, PACKS_DIRECTORY, name);
    this.tombstoneFile = `${this.file}.deleted`;
    this.#marker = `${this.file}.remote`;
    this.#remote = remote;
    this.#disk = disk;
  }

  /** The packs of the block store in a directory, oldest first. */
  static list(store: string, options?: PackOptions): Pack[] {
    const directory = join(store, PACKS_DIRECTORY);
    const files = fs.existsSync(directory) ? fs.readdirSync(directory) : [];
    const names = new Set(files.flatMap((file) => PACK_NAME.exec(file)?.[0] ?? []));
    return [...names].toSorted().map((name) => new Pack(store, name, options));
  }

  /** A name that sorts after those of the given packs. */
  static nextName(packs: Iterable<Pack>, isSmall = false): string {
    let last = 0;
    for (const { name } of packs) last = Math.max(last, Number.parseInt(name, 10));
    const ending = isSmall ? SMALL_ENDING : `${randomInt(0x1000, 0x10000).toString(16)}.car`;
    return `${String(last + 1).padStart(10, '0')}-${randomBytes(6).toString('hex')}${ending}`;
  }

  /** See `PackSetOptions.isShortLived`. */
  get isSmall(): boolean {
    return this.name.endsWith(SMALL_ENDING);
  }

  /** Undefined if the pack is not on this disk. */
  localBytes(): number | undefined {
    return fs.statSync(this.file, { throwIfNoEntry: false })?.size;
  }

  hasRemoteCopy(): boolean {
    return fs.existsSync(this.#marker);
  }

  /** False if the file was changed externally, or if another backup shares it through a hard link. */
  isAppendable(): boolean {
    const stats = fs.statSync(this.file, { throwIfNoEntry: false });
    return stats?.size === this.bytes && stats.nlink <= 1;
  }

  isShared(): boolean {
    return (fs.statSync(this.file, { throwIfNoEntry: false })?.nlink ?? 0) > 1;
  }

  isWriteProtected(): boolean {
    const stats = fs.statSync(this.file, { throwIfNoEntry: false });
    return stats !== undefined && (stats.mode & 0o200) === 0;
  }

  /** The time of the pack's first tombstone, if it has any. */
  dirtySinceMs(): number | undefined {
    const stats = fs.statSync(this.tombstoneFile, { throwIfNoEntry: false });
    return stats && Math.min(stats.birthtimeMs || Infinity, stats.mtimeMs);
  }

  /**
   * Reads a range, or the whole pack. Returns undefined if the pack no longer exists.
   * @throws StorageError `read-failed` if it is temporarily unavailable
   */
  async read(range?: Range): Promise<Buffer | undefined> {
    try {
      const local = await readRange(this.file, range);
      if (local !== undefined || !this.hasRemoteCopy()) return local;
      const bytes = await this.#requireRemote().read(
        this.name,
        range && { offset: range.offset, length: range.length },
      );
      return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    } catch (cause) {
      throw new StorageError('read-failed', { cause });
    }
  }

  /** Writes durably at `bytes`, which the caller advances once it has indexed the sections. */
  async append(sections: Uint8Array): Promise<void> {
    await this.#write(this.file, sections, this.bytes);
  }

  /** Syncs any data that a killed process left in the page cache, and truncates the pack to `length`. */
  async settle(length: number): Promise<void> {
    if (length !== this.localBytes()) fs.truncateSync(this.file, length);
    await this.#write(this.file, new Uint8Array(0), 0);
  }

  async tombstones(): Promise<Tombstones> {
    const list = (await readRange(this.tombstoneFile)) ?? Buffer.alloc(0);
    const dead = new Map<number, string>();
    const bad: number[] = [];
    for (let at = 0; at + TOMBSTONE_BYTES <= list.length; at += TOMBSTONE_BYTES) {
      if (crc32(list.subarray(at, at + 36)) === list.readUInt32BE(at + 36))
        dead.set(list.readUInt32BE(at + 32), list.toString('hex', at, at + 32));
      else bad.push(at);
    }
    return {
      dead,
      hasBadEntry: bad.length > 0,
      isDamaged: bad.some((at) => !isTorn(list.subarray(at, at + TOMBSTONE_BYTES), at)),
    };
  }

  async addTombstones(tombstones: readonly Tombstone[]): Promise<void> {
    const list = Buffer.alloc(tombstones.length * TOMBSTONE_BYTES);
    for (const [i, { key = '', offset }] of tombstones.entries()) {
      const at = i * TOMBSTONE_BYTES;
      list.write(key, at, 'hex');
      list.writeUInt32BE(offset, at + 32);
      list.writeUInt32BE(crc32(list.subarray(at, at + 36)), at + 36);
    }
    const size = fs.statSync(this.tombstoneFile, { throwIfNoEntry: false })?.size ?? 0;
    const position = size - (size % TOMBSTONE_BYTES);
    try {
      await this.#write(this.tombstoneFile, list, position);
    } catch (error) {
      // Roll back the tombstones: the caller still treats these blocks as live, and may acknowledge them
      // again.
      if (fs.existsSync(this.tombstoneFile)) fs.truncateSync(this.tombstoneFile, position);
      throw error;
    }
  }

  /**
   * Call this before `offload`, so that a crash cannot leave a remote copy that compaction does not know
   * about.
   */
  async markRemote(): Promise<void> {
    this.#requireRemote();
    await writeFile(this.#marker, '', { mode: 0o600, flush: true });
    await syncDirectory(dirname(this.file));
  }

  async unmarkRemote(): Promise<void> {
    await rm(this.#marker, { force: true });
  }

  async offload(): Promise<void> {
    const bytes = await readRange(this.file);
    if (bytes === undefined) return;
    await this.#requireRemote().write(this.name, bytes);
    await rm(this.file);
  }

  async removeRemoteCopy(): Promise<void> {
    if (this.hasRemoteCopy()) await this.#requireRemote().remove(this.name);
  }

  /**
   * Deletes the pack's files. Tombstones go last, because a crash could otherwise leave the pack without them
   * and restore deleted blocks.
   */
  async removeFiles(): Promise<void> {
    for (const file of [this.#marker, this.file]) await rm(file, { force: true });
    await syncDirectory(dirname(this.file));
    await rm(this.tombstoneFile, { force: true });
  }

  #requireRemote(): RemotePacks {
    if (this.#remote === undefined) throw new Error(`${this.name} needs a bucket, but none is configured`);
    return this.#remote;
  }

  async #write(file: string, bytes: Uint8Array, position: number): Promise<void> {
    const fd = fs.openSync(file, fs.constants.O_WRONLY | fs.constants.O_CREAT, 0o600);
    try {
      await this.#disk.write(fd, bytes, position);
      await this.#disk.datasync(fd);
    } finally {
      fs.closeSync(fd);
    }
    if (position === 0) await syncDirectory(dirname(file));
  }
}

/**
 * Reads a range. Bad sectors are filled in, so that only the blocks in them are lost. The filling is not zero, which
 * would pass for a torn append.
 */
async function readRange(file: string, range?: Range): Promise<Buffer | undefined> {
  let fd: number;
  try {
    fd = fs.openSync(file, 'r');
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
  try {
    const { offset, length } = range ?? { offset: 0, length: fs.fstatSync(fd).size };
    const data = Buffer.alloc(length);
    for (let [at, step] = [0, length]; at < length;) {
      const wanted = Math.min(step, length - at);
      try {
        const count =
          length <= INLINE_BYTES_MAX
            ? fs.readSync(fd, data, at, wanted, offset + at)
            : (await read(fd, data, at, wanted, offset + at)).bytesRead;
        if (count === 0) return data.subarray(0, at);
        at += count;
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        if (step === SECTOR_BYTES) {
          data.fill(0xff, at, at + wanted);
          at += wanted;
        }
        step = SECTOR_BYTES;
      }
    }
    return data;
  } finally {
    fs.closeSync(fd);
  }
}
