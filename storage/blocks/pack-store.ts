import { Buffer } from 'node:buffer';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { KeyedQueue } from '#base';
import { decodeSection, type PackBlock } from './pack-format.ts';
import { IndexDamage, isIndexDamage, needsWriteAccess, PACK_INDEX_FILE, PackIndex } from './pack-index.ts';
import { isAt, PackSet, RecoveryNeeded, type Copy, type PackSetOptions } from './pack-set.ts';
import { hasTombstone, Pack } from './pack.ts';
import { StorageError } from '../storage-error.ts';

interface Write {
  readonly block: PackBlock;
  /** An existing copy that is ignored because it could not be read. */
  readonly unreadable?: Copy;
  /** Checked just before the write, so that the write cannot undo a concurrent erasure. */
  readonly isRefused?: () => boolean;
  outcome?: 'written' | 'refused' | Copy;
}

/** Concurrent access to a `PackSet`: reads without a lock, group commit, and a rebuild whenever the index proves damaged. */
export class PackStore {
  readonly directory: string;
  readonly options: PackSetOptions;
  readonly #queue = new KeyedQueue();
  /** Ids of packs that a reader has failed to find. */
  readonly #missing = new Set<number>();
  /** Failed downloads of unindexed packs, by id. */
  readonly #failures = new Map<number, number>();
  #set: PackSet | undefined;
  #group: { readonly writes: Write[]; readonly done: Promise<void> } | undefined;
  #isStale = false;
  #isClosed = false;

  constructor(directory: string, options: PackSetOptions) {
    this.directory = directory;
    this.options = options;
  }

  /** Undefined while the index is being rebuilt. */
  get current(): PackSet | undefined {
    return this.#set;
  }

  /** Runs a task while nothing else changes the packs. It runs a second time if the index had to be rebuilt. */
  exclusive<T>(task: (set: PackSet) => T | Promise<T>): Promise<T> {
    // Later writes must not overtake this task by joining an earlier group.
    this.#group = undefined;
    return this.#queue.run('', async () => {
      if (this.#isClosed) throw new StorageError('store-closed');
      const attempt = async (set: PackSet): Promise<T> => {
        try {
          return await task(set);
        } catch (error) {
          if (!(error instanceof RecoveryNeeded)) throw error;
          this.#isStale = true;
          throw error.cause;
        }
      };
      try {
        return await attempt(this.#set && !this.#isStale ? this.#set : await this.#load(false));
      } catch (error) {
        if (this.options.mode !== 'read' || !needsWriteAccess(error)) {
          if (!isIndexDamage(error)) throw error;
          const place = error instanceof IndexDamage ? error.message : 'database structure';
          this.report(join(this.directory, PACK_INDEX_FILE), place);
        }
        return await attempt(await this.#load(true));
      }
    });
  }

  async load(): Promise<void> {
    await this.exclusive(() => undefined);
  }

  async close(): Promise<void> {
    await this.#queue.run('', async () => {
      this.#isClosed = true;
      try {
        this.#set?.index.save();
      } catch {
        // If the save fails, the next start replays the packs instead.
      }
      this.#unload();
    });
  }

  async locate(key: string): Promise<Copy | undefined> {
    const copy = await this.#query((set) => set.locate(key));
    if (copy !== undefined || this.options.mode !== 'read') return copy;
    // The writer may have moved the block to a pack that is new to this reader.
    const id = await this.#query((set) => set.index.get(key)?.pack);
    if (id === undefined || this.#missing.has(id)) return undefined;
    await this.#reloadIf((set) => !set.packs.has(id) && !this.#missing.has(id), id);
    return await this.locate(key);
  }

  /** Reads a block. A damaged copy is reported and deleted. @throws StorageError `read-failed` */
  async find(key: string): Promise<Uint8Array | undefined> {
    for (let copy = await this.locate(key); copy !== undefined; copy = await this.locate(key)) {
      const data = await copy.pack.read(copy);
      const section = data && decodeSection(data);
      if (section?.key === key) return section.bytes;
      try {
        await (data === undefined ? this.forget(copy.pack) : this.#discard(copy));
      } catch {
        // The tombstone could not be written, but the block is lost either way.
        return undefined;
      }
    }
    return undefined;
  }

  /**
   * Stores the blocks that have no intact copy yet. Concurrent calls share an fsync. Returns false if any
   * block was refused.
   */
  async put(writes: readonly Write[]): Promise<boolean> {
    await this.#commit(writes);
    const repairs: Write[] = [];
    for (const write of writes) {
      const { outcome, block } = write;
      if (typeof outcome === 'object' && !(await this.find(block.key).catch(() => undefined)))
        repairs.push({ ...write, unreadable: outcome });
    }
    await this.#commit(repairs);
    return [...writes, ...repairs].every(({ outcome }) => outcome !== 'refused');
  }

  async delete(keys: readonly string[]): Promise<void> {
    await this.exclusive((set) => set.delete(keys.flatMap((key) => set.locate(key) ?? [])));
  }

  /** Every block in the index, in the order of the keys. */
  async *list(): AsyncGenerator<Copy> {
    for (let keys = ['']; keys.length > 0; await setImmediate()) {
      const after = keys.at(-1) ?? '';
      keys = await this.#query((set) => set.index.keysAfter(after));
      for (const key of keys) {
        const copy = await this.locate(key);
        if (copy) yield copy;
      }
    }
  }

  /** Drops a pack that is missing, unless compaction has removed it. */
  async forget(pack: Pack): Promise<void> {
    if (this.options.mode === 'read' && !pack.hasRemoteCopy())
      await this.#reloadIf((set) => set.packs.has(pack.id), pack.id);
    await this.exclusive(async (set) => {
      if (!set.packs.has(pack.id)) return;
      this.report(pack.file, 'missing');
      this.#missing.add(pack.id);
      await set.remove(pack);
    });
  }

  /** Indexes the remote packs that a rebuild could not reach. @throws StorageError `read-failed` */
  async indexRemotePacks(): Promise<void> {
    const failures = ({ id }: Pack): number => this.#failures.get(id) ?? 0;
    const packs = await this.exclusive(unindexedPacks);
    // A failure ends the attempt, since the whole bucket may be down. The next attempt tries other packs first.
    for (const pack of packs.toSorted((a, b) => failures(a) - failures(b))) {
      const data = await pack.read().catch((error: unknown) => {
        this.#failures.set(pack.id, failures(pack) + 1);
        throw error;
      });
      if (data === undefined) await this.forget(pack);
      else await this.exclusive((set) => this.#indexRemotePack(set, pack.id, data));
    }
  }

  report(file: string, place: string): void {
    this.options.onDamage?.({ part: 'records', file, place });
  }

  #query<T>(read: (set: PackSet) => T): T | Promise<T> {
    try {
      if (this.#set) return read(this.#set);
    } catch (cause) {
      if (!isIndexDamage(cause)) throw new StorageError('read-failed', { cause });
    }
    return this.exclusive(read);
  }

  async #commit(writes: readonly Write[]): Promise<void> {
    if (writes.length === 0) return;
    if (this.#group === undefined) {
      const group: Write[] = [];
      const close = (): void => void (this.#group?.writes === group && (this.#group = undefined));
      const done = this.exclusive(async (set) => {
        await setImmediate();
        close();
        await appendNew(set, group);
      }).finally(close);
      this.#group = { writes: group, done };
    }
    for (const write of writes) this.#group.writes.push(write);
    await this.#group.done;
  }

  async #discard({ key, pack, offset, length }: Copy): Promise<void> {
    await this.exclusive(async (set) => {
      // A put may have replaced the copy since it was read.
      const copy = set.locate(key);
      if (copy === undefined || !isAt(copy, pack, offset)) return;
      this.report(pack.file, `${length} bytes at byte ${offset}`);
      await set.delete([copy]);
    });
  }

  /** Concurrent reads that miss the same pack cause one reload. */
  async #reloadIf(isOutdated: (set: PackSet) => boolean, id: number): Promise<void> {
    await this.exclusive((set) => void (this.#isStale = isOutdated(set)));
    await this.exclusive((set) => void (set.packs.has(id) || this.#missing.add(id)));
  }

  async #load(isRebuild: boolean): Promise<PackSet> {
    if (isRebuild) this.#unload();
    const set = new PackSet(this.directory, this.#openIndex(isRebuild), this.options);
    try {
      await set.recover();
      // Only a reader indexes remote packs here. A writer uses `indexRemotePacks`, because downloading here
      // would block all writes.
      for (const pack of this.options.mode === 'read' ? unindexedPacks(set) : []) {
        const data = await pack.read().catch(() => 'unavailable' as const);
        if (data === 'unavailable') break;
        if (data) await this.#indexRemotePack(set, pack.id, data);
      }
    } catch (error) {
      set.index.close();
      throw error;
    }
    this.#unload();
    this.#isStale = false;
    return (this.#set = set);
  }

  #unload(): void {
    this.#set?.index.close();
    this.#set = undefined;
  }

  #openIndex(isRebuild: boolean): PackIndex {
    const { mode = 'live' } = this.options;
    const file = join(this.directory, PACK_INDEX_FILE);
    if (!isRebuild && existsSync(file)) return new PackIndex(file, mode);
    if (!isRebuild && Pack.list(this.directory).length > 0) throw new IndexDamage('missing');
    if (mode === 'read') return new PackIndex('', 'archive');
    PackIndex.remove(file);
    return new PackIndex(file, mode);
  }

  /**
   * Deletions could not be applied to the pack while it was not indexed, so its erased blocks are deleted
   * here.
   */
  async #indexRemotePack(set: PackSet, id: number, data: Buffer): Promise<void> {
    const pack = set.packs.get(id);
    if (pack?.bytes !== 0) return;
    const { dead } = await pack.tombstones();
    const erased: string[] = [];
    await set.replay(pack, data, (section) => {
      const { key } = section;
      if (this.options.isErased?.(Buffer.from(key, 'hex')) === true) erased.push(key);
      return hasTombstone(dead, section);
    });
    await set.delete(erased.flatMap((key) => set.locate(key) ?? []));
  }
}

const unindexedPacks = (set: PackSet): Pack[] =>
  [...set.packs.values()].filter((pack) => set.isUnindexed(pack));

async function appendNew(set: PackSet, writes: readonly Write[]): Promise<void> {
  const added = new Map<string, { block: PackBlock; replaces: Copy | undefined }>();
  for (const write of writes) {
    const { block, unreadable, isRefused } = write;
    const copy = set.locate(block.key);
    if (isRefused?.() === true) write.outcome = 'refused';
    else if (copy && !isAt(unreadable, copy.pack, copy.offset)) write.outcome = copy;
    else {
      write.outcome = 'written';
      added.set(block.key, { block, replaces: copy });
    }
  }
  await set.append([...added.values()]);
}
