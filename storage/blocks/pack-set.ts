import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { DamageListener } from '../damage.ts';
import {
  encodeSections,
  inBatches,
  isTorn,
  PACK_HEADER,
  scanPack,
  sectionLength,
  type PackBlock,
  type Range,
  type Section,
} from './pack-format.ts';
import { isIndexDamage, type Location, type PackIndex } from './pack-index.ts';
import { hasTombstone, Pack, PACKS_DIRECTORY, type PackOptions, type Tombstones } from './pack.ts';

const PACK_BYTES_MAX = 32 * 1024 * 1024;
const SMALL_PACK_BYTES_MAX = 1024 * 1024;

export interface PackSetOptions extends PackOptions {
  /**
   * How the store is opened. Default: `live`.
   * - `read` changes nothing, so another process may have the store open. It finds at least the blocks that
   *   existed when it was opened.
   * - `archive` is for a backup on a network disk, because its index needs no shared memory.
   */
  readonly mode?: 'live' | 'archive' | 'read';
  readonly onDamage?: DamageListener;
  /**
   * Whether the block with this SHA-256 was erased, so that it is neither stored nor served. By default, no
   * block is erased.
   */
  readonly isErased?: (digest: Uint8Array, offered?: Uint8Array) => boolean;
  /** A pack is closed once it has reached this size. Default: 32 MiB. */
  readonly packBytesMax?: number;
  /**
   * Whether the block with this SHA-256 (hex) is likely to be replaced. Once the store has a large pack, such
   * blocks go into small ones, which are cheap to rewrite. Not for a store with a `remote`.
   */
  readonly isShortLived?: (key: string) => boolean;
}

interface Append {
  readonly block: PackBlock;
  readonly replaces: Copy | undefined;
}

/** One stored copy of a block. */
export interface Copy extends Range {
  readonly key: string;
  readonly codec: number;
  readonly pack: Pack;
}

export const isAt = (copy: Copy | undefined, pack: Pack, offset: number): boolean =>
  copy?.pack.id === pack.id && copy.offset === offset;

/**
 * The packs of a store with their index. The caller runs one change at a time. Two invariants hold:
 *
 * - Packs and tombstones are the source of truth. They reach the disk before the index changes, so it can
 *   always be rebuilt.
 * - A block has at most one copy without a tombstone, so deleting that copy leaves no other behind.
 */
export class PackSet {
  readonly index: PackIndex;
  readonly packs = new Map<number, Pack>();
  /** The pack to which new blocks are appended. */
  active: Pack | undefined;
  /** The same for short-lived blocks. */
  #small: Pack | undefined;
  readonly #directory: string;
  readonly #options: PackSetOptions;
  readonly #isWriter: boolean;

  constructor(directory: string, index: PackIndex, options: PackSetOptions) {
    this.index = index;
    this.#directory = directory;
    this.#options = options;
    this.#isWriter = options.mode !== 'read';
  }

  /** Brings the index up to date with the local packs. An unindexed remote pack keeps a length of 0. */
  async recover(): Promise<void> {
    const saved = this.index.savedLengths();
    // Read the tombstones before listing the packs, so that a block that compaction moves concurrently is
    // found in its new pack.
    const tombstones = new Map<string, Tombstones>();
    for (const pack of Pack.list(this.#directory))
      if (existsSync(pack.tombstoneFile)) tombstones.set(pack.name, await pack.tombstones());
    const packs = Pack.list(this.#directory, this.#options);
    for (const pack of packs) {
      pack.bytes = saved.get(pack.name) ?? 0;
      saved.delete(pack.name);
      this.packs.set(pack.id, pack);
      for (const [offset, key] of tombstones.get(pack.name)?.dead ?? [])
        if (isAt(this.locate(key), pack, offset)) this.index.set(key, undefined);
    }
    // Read again, because a writer may have compacted a pack meanwhile.
    for (const name of this.index.savedLengths().keys()) {
      if (!saved.has(name)) continue;
      this.#report(join(this.#directory, PACKS_DIRECTORY, name), 'missing');
      this.index.setLength(name, undefined);
    }
    const lasts = [false, true].map((isSmall) => packs.findLast((pack) => pack.isSmall === isSmall));
    for (const pack of packs) await this.#recoverPack(pack, tombstones.get(pack.name), lasts.includes(pack));
    // A tombstone may point beyond the end of a damaged pack, where it would match a newly appended block.
    [this.active, this.#small] = lasts.map((last) =>
      last && !last.hasRemoteCopy() && last.dirtySinceMs() === undefined && !this.#isFull(last)
        ? last
        : undefined,
    );
    this.trySave();
  }

  async #recoverPack(pack: Pack, tombstones: Tombstones | undefined, isLast: boolean): Promise<void> {
    const size = pack.localBytes() ?? pack.bytes;
    if (size < pack.bytes) {
      this.#report(pack.file, `cut short at byte ${size}`);
      if (this.#isWriter) await pack.addTombstones([]);
      this.#advance(pack, size);
    } else if (size > pack.bytes) {
      if (this.#isWriter) await pack.settle(size);
      // Truncating a hard-linked pack would change other backups too.
      const mayBeTorn = isLast && !(this.#isWriter && pack.isShared());
      const tail = await pack.read({ offset: pack.bytes, length: size - pack.bytes });
      if (tail)
        await this.replay(pack, tail, (section) => hasTombstone(tombstones?.dead, section), mayBeTorn);
    }
  }

  /**
   * Indexes the bytes of a pack after `pack.bytes`. With `mayBeTorn`, a broken tail is treated as an
   * unacknowledged write.
   */
  async replay(
    pack: Pack,
    tail: Buffer,
    isDead: (section: Section) => boolean,
    mayBeTorn = false,
  ): Promise<void> {
    const base = pack.bytes;
    const gaps: Range[] = [];
    pack.bytes += tail.length;
    try {
      for (const batch of inBatches(scanPack(tail, base, (gap) => gaps.push(gap)))) {
        const superseded: Copy[] = [];
        const copies = new Map<string, Copy>();
        for (const section of batch.filter((one) => !isDead(one))) {
          const earlier = copies.get(section.key) ?? this.locate(section.key);
          if (earlier && !isAt(earlier, pack, section.offset)) superseded.push(earlier);
          copies.set(section.key, { ...section, pack });
        }
        await this.#addTombstones(superseded);
        for (const copy of copies.values()) this.index.set(copy.key, locationOf(copy));
        await setImmediate();
      }
      const gap = gaps.at(-1);
      if (mayBeTorn && gap && gap.offset + gap.length === pack.bytes) {
        gaps.pop();
        pack.bytes = gap.offset;
        if (this.#isWriter) await pack.settle(pack.bytes);
      }
      // The sectors of an append reach the disk in any order, so intact sections may follow a torn one.
      const holes = gaps.filter(
        ({ offset, length }) =>
          mayBeTorn && isTorn(tail.subarray(offset - base, offset - base + length), offset),
      );
      if (this.#isWriter && holes.length > 0) await pack.addTombstones(holes);
      if (this.#isWriter) await this.markDamaged(pack, gaps);
    } catch (error) {
      pack.bytes = base;
      throw error;
    }
    this.#advance(pack, pack.bytes);
  }

  /** Whether the pack is remote, and has not been read since the index was rebuilt. */
  isUnindexed(pack: Pack): boolean {
    return this.packs.get(pack.id)?.bytes === 0 && pack.hasRemoteCopy();
  }

  locate(key: string): Copy | undefined {
    const location = this.index.get(key);
    const pack = location && this.packs.get(location.pack);
    if (location === undefined || pack === undefined) return undefined;
    // In read mode, the index may be ahead of the known pack lengths.
    if (this.#isWriter && location.offset + location.length > pack.bytes) return undefined;
    return { key, pack, offset: location.offset, length: location.length, codec: location.codec };
  }

  /**
   * Stores distinct blocks, with one fsync per pack. `replaces` must be the block's current copy, if it has
   * one.
   */
  async append(writes: readonly Append[]): Promise<void> {
    const { isShortLived } = this.#options;
    const separates =
      isShortLived && [...this.packs.values()].some(({ bytes }) => bytes > SMALL_PACK_BYTES_MAX);
    const groups = Map.groupBy(writes, ({ block }) => separates === true && isShortLived(block.key));
    for (const [isSmall, group] of groups) await this.#append(group, isSmall);
  }

  async #append(writes: readonly Append[], isSmall: boolean): Promise<void> {
    for (let done = 0; done < writes.length;) {
      const pack = isSmall ? this.#smallPack() : this.#activePack();
      const copies: Copy[] = [];
      let end = pack.bytes || PACK_HEADER.length;
      for (const { block } of writes.slice(done)) {
        const length = sectionLength(block);
        copies.push({ key: block.key, codec: block.codec, pack, offset: end, length });
        end += length;
        if (this.#isFull(pack, end)) break;
      }
      const group = writes.slice(done, (done += copies.length));
      await this.#write(
        pack,
        group.map(({ block }) => block),
      );
      try {
        await this.#addTombstones(group.flatMap(({ replaces }) => replaces ?? []));
      } catch (cause) {
        throw new RecoveryNeeded('a block has two copies', { cause });
      }
      for (const copy of copies) this.index.set(copy.key, locationOf(copy));
      if (!isSmall && this.#isFull(pack, end)) this.active = undefined;
      this.#advance(pack, end);
    }
  }

  async #write(pack: Pack, blocks: readonly PackBlock[]): Promise<void> {
    try {
      await pack.append(encodeSections(blocks, pack.bytes));
    } catch (error) {
      // After a failed sync, the page cache may hold bytes that are not on disk, so truncate them instead of
      // syncing again.
      await pack.settle(pack.bytes).catch(() => undefined);
      // If the truncation failed too, compaction removes the extra bytes.
      if ((pack.localBytes() ?? 0) > pack.bytes) await pack.addTombstones([]).catch(() => undefined);
      if (pack.bytes === 0 && pack.localBytes() === undefined) this.packs.delete(pack.id);
      throw error;
    }
  }

  async delete(copies: readonly Copy[]): Promise<void> {
    for (const [, group] of Map.groupBy(copies, ({ pack }) => pack)) {
      await this.#addTombstones(group);
      for (const { key } of group) this.index.set(key, undefined);
    }
    if (this.index.isSaveDue) this.trySave();
  }

  /** Reports damaged ranges that are not yet known, and makes their pack due for compaction. */
  async markDamaged(pack: Pack, gaps: readonly Range[]): Promise<void> {
    if (gaps.length === 0) return;
    const { dead } = await pack.tombstones();
    const found = gaps.filter(({ offset }) => !dead.has(offset));
    for (const { offset, length } of found) this.#report(pack.file, `${length} bytes at byte ${offset}`);
    if (this.#isWriter) await pack.addTombstones(found);
  }

  /** Truncates a local pack without live blocks to its header. */
  async empty(id: number): Promise<void> {
    const pack = this.packs.get(id);
    if (pack?.localBytes() === undefined) return;
    this.#advance(pack, PACK_HEADER.length);
    this.trySave();
    await pack.settle(pack.bytes);
  }

  /** Removes a pack. Rows that still point into it count as absent. */
  async remove(pack: Pack): Promise<void> {
    if (this.active?.id === pack.id) this.active = undefined;
    this.index.setLength(pack.name, undefined);
    this.trySave();
    if (this.#isWriter) await pack.removeFiles();
    this.packs.delete(pack.id);
  }

  /** Saves the index if possible. If the disk is full or busy, the save is postponed. */
  trySave(): void {
    try {
      this.index.save();
    } catch (error) {
      if (isIndexDamage(error)) throw error;
    }
  }

  async #addTombstones(copies: readonly Copy[]): Promise<void> {
    if (!this.#isWriter) return;
    for (const [pack, group] of Map.groupBy(copies, (copy) => copy.pack)) await pack.addTombstones(group);
  }

  #advance(pack: Pack, bytes: number): void {
    pack.bytes = bytes;
    this.index.setLength(pack.name, bytes);
    if (this.index.isSaveDue) this.trySave();
  }

  #activePack(): Pack {
    return this.active?.isAppendable() === true ? this.active : (this.active = this.#createPack(false));
  }

  #smallPack(): Pack {
    const pack = this.#small;
    const isOpen = pack?.isAppendable() && pack.dirtySinceMs() === undefined && !this.#isFull(pack);
    return pack && isOpen ? pack : (this.#small = this.#createPack(true));
  }

  #createPack(isSmall: boolean): Pack {
    const pack = new Pack(this.#directory, Pack.nextName(this.packs.values(), isSmall), this.#options);
    if (this.packs.has(pack.id)) return this.#createPack(isSmall);
    this.packs.set(pack.id, pack);
    return pack;
  }

  #isFull(pack: Pack, bytes = pack.bytes): boolean {
    return bytes >= (pack.isSmall ? SMALL_PACK_BYTES_MAX : (this.#options.packBytesMax ?? PACK_BYTES_MAX));
  }

  #report(file: string, place: string): void {
    this.#options.onDamage?.({ part: 'records', file, place });
  }
}

/**
 * Thrown when a change stopped halfway, as in a crash. The set can be read, but must be recovered before the
 * next change.
 */
export class RecoveryNeeded extends Error {}

const locationOf = ({ pack, offset, length, codec }: Copy): Location => ({
  pack: pack.id,
  offset,
  length,
  codec,
});
