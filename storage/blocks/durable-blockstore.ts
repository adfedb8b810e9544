import { mkdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { BaseBlockstore } from 'blockstore-core';
import type { InputPair, Pair } from 'interface-blockstore';
import { NotFoundError } from 'interface-store';
import type { CID } from 'multiformats/cid';
import { KeyedQueue } from '#base';
import type { DamageListener } from '../damage.ts';
import { syncDirectory } from '../files/durable-file.ts';
import { isDiskFull } from '../files/file-errors.ts';
import { LegacyBlocks } from './legacy-blocks.ts';
import {
  BLOCK_BYTES_MAX,
  cidOf,
  codecOf,
  inBatches,
  keyOf,
  RAW,
  sha256Hex,
  type PackBlock,
} from './pack-format.ts';
import { compactPack, linkPacks, readLiveSections, verifyPack } from './pack-maintenance.ts';
import type { PackSetOptions } from './pack-set.ts';
import { PackStore } from './pack-store.ts';
import { Pack, PACKS_DIRECTORY } from './pack.ts';
import { StorageError } from '../storage-error.ts';

type BlockSource = Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export interface Block {
  readonly cid: CID;
  readonly bytes: Uint8Array;
}

export interface BlockstoreOptions extends PackSetOptions {
  /**
   * Progress callback for migrating an earlier release's blocks into packs. It receives the number moved so
   * far.
   */
  readonly onMigration?: (blocks: number) => void;
  /** Called for every `put` that fails because of the disk. */
  readonly onWriteFailure?: (error: unknown) => void;
}

interface ReadOptions {
  readonly signal?: AbortSignal | null | undefined;
}

/**
 * Stores blocks in append-only CAR files (packs), keyed by the SHA-256 of their bytes regardless of the CID's
 * codec.
 *
 * - `put` returns when the block is on disk, and the block is not visible before then.
 * - Every read is hashed. A damaged block counts as absent, so that the caller fetches it again; a `put`
 *   repairs it.
 * - `delete` is durable on return, but the bytes leave the disk only with the next `compact`.
 * - A block for which `isErased` is true cannot be read or written, even if it has not been deleted yet.
 *
 * Only one process at a time may write to the directory (see `lockDirectory`).
 */
export class DurableBlockstore extends BaseBlockstore {
  readonly #options: BlockstoreOptions;
  readonly #store: PackStore;
  /** Prevents a pack from being compacted and offloaded at the same time. */
  readonly #maintenance = new KeyedQueue();
  /** Set only in read mode, which does not migrate blocks from the earlier layout. */
  #legacy: LegacyBlocks | undefined;
  #quarantined = 0;

  readonly #onDamage: DamageListener = (damage) => {
    this.#quarantined += 1;
    this.#options.onDamage?.(damage);
  };

  /** Use `openBlockstore`. `directory` must be absolute. */
  constructor(directory: string, options: BlockstoreOptions = {}) {
    super();
    this.#options = options;
    this.#store = new PackStore(directory, { ...options, onDamage: this.#onDamage });
  }

  /** Damaged blocks and files found since opening. */
  get quarantined(): number {
    return this.#quarantined;
  }

  async open(): Promise<void> {
    const { directory } = this.#store;
    const { mode, isErased, onMigration } = this.#options;
    const legacy = new LegacyBlocks(directory, this.#onDamage, isErased);
    if (mode === 'read') {
      if (LegacyBlocks.existsIn(directory)) this.#legacy = legacy;
      return await this.#store.load();
    }
    await this.#writing(async () => {
      if (await mkdir(join(directory, PACKS_DIRECTORY), { recursive: true, mode: 0o700 }))
        await syncDirectory(dirname(directory));
      await this.#store.load();
      let moved = 0;
      await legacy.migrate(async (blocks) => {
        await this.#store.put(blocks.map((block) => ({ block })));
        moved += blocks.length;
        onMigration?.(moved);
      });
    });
  }

  /** Waits for writes in progress, and closes the store. */
  async close(): Promise<void> {
    await this.#maintenance.drained();
    await this.#store.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** @throws StorageError `block-erased` | `block-mismatch` | `block-too-large` | `block-unsupported` | `disk-full` | `write-failed` */
  override async put(cid: CID, source: BlockSource, options: ReadOptions = {}): Promise<CID> {
    const bytes = source instanceof Uint8Array ? source : await collect(source);
    options.signal?.throwIfAborted();
    await this.putBatch([{ cid, bytes }]);
    return cid;
  }

  /** Like `put`, but with one sync for the batch. If it throws, some of the blocks may have been stored. */
  async putBatch(blocks: readonly Block[]): Promise<void> {
    const writes = blocks.map(({ cid, bytes }) => {
      const key = keyOf(cid);
      requireSize(bytes.length);
      if (sha256Hex(bytes) !== key) throw new StorageError('block-mismatch');
      const isRefused = (): boolean => this.#options.isErased?.(cid.multihash.digest, bytes) === true;
      return { block: { key, codec: codecOf(cid), bytes }, isRefused };
    });
    const isStored = await this.#writing(() => this.#store.put(writes)).catch((error: unknown) => {
      this.#options.onWriteFailure?.(error);
      throw error;
    });
    if (!isStored) throw new StorageError('block-erased');
  }

  override async *putMany(
    source: Iterable<InputPair> | AsyncIterable<InputPair>,
    options: ReadOptions = {},
  ): AsyncGenerator<CID> {
    for await (const { cid, bytes } of source) yield await this.put(cid, bytes, options);
  }

  isErased(cid: CID): boolean {
    return this.#options.isErased?.(cid.multihash.digest) === true;
  }

  /** @throws NotFoundError (of interface-store) when absent or damaged; StorageError `read-failed` | `block-unsupported` */
  async read(cid: CID): Promise<Uint8Array> {
    const bytes = await this.find(cid);
    if (bytes === undefined) throw new NotFoundError('block not found');
    return bytes;
  }

  /**
   * Like `read`, but returns undefined if the block is absent or damaged. It costs one index lookup and one
   * read.
   */
  async find(cid: CID): Promise<Uint8Array | undefined> {
    return this.isErased(cid) ? undefined : await this.findEvenErased(cid);
  }

  /**
   * Like `find`, but includes erased blocks. Retention needs an erased header to find the blocks that must be
   * deleted with it.
   */
  async findEvenErased(cid: CID): Promise<Uint8Array | undefined> {
    const key = keyOf(cid);
    return (await this.#store.find(key)) ?? this.#legacy?.find(key);
  }

  override async *get(cid: CID, options: ReadOptions = {}): AsyncGenerator<Uint8Array> {
    options.signal?.throwIfAborted();
    yield await this.read(cid);
  }

  override async *getMany(
    source: Iterable<CID> | AsyncIterable<CID>,
    options: ReadOptions = {},
  ): AsyncGenerator<Pair> {
    for await (const cid of source) yield { cid, bytes: this.get(cid, options) };
  }

  /** Whether the index has the block; only reading proves that it is intact. */
  override async has(cid: CID, options: ReadOptions = {}): Promise<boolean> {
    options.signal?.throwIfAborted();
    const key = keyOf(cid);
    const isStored = (await this.#store.locate(key)) !== undefined || this.#legacy?.has(key) === true;
    return isStored && !this.isErased(cid);
  }

  /** Deleting an absent block is not an error. */
  override async delete(cid: CID, options: ReadOptions = {}): Promise<void> {
    options.signal?.throwIfAborted();
    await this.deleteBatch([cid]);
  }

  /** Like `delete`, but with one sync for each affected pack. */
  async deleteBatch(cids: readonly CID[]): Promise<void> {
    await this.#writing(() => this.#store.delete(cids.map(keyOf)));
  }

  override async *deleteMany(
    source: Iterable<CID> | AsyncIterable<CID>,
    options: ReadOptions = {},
  ): AsyncGenerator<CID> {
    for await (const cid of source) {
      await this.delete(cid, options);
      yield cid;
    }
  }

  /** Lists all blocks without reading them. Blocks put meanwhile may or may not appear. */
  override async *getAll(options: ReadOptions = {}): AsyncGenerator<Pair> {
    const pairOf = (cid: CID): Pair => {
      options.signal?.throwIfAborted();
      return { cid, bytes: this.get(cid, options) };
    };
    for (const key of this.#legacy?.keys() ?? [])
      if (!(await this.#store.locate(key))) yield pairOf(cidOf({ key, codec: RAW }));
    for await (const copy of this.#store.list()) yield pairOf(cidOf(copy));
  }

  /**
   * Reads all intact blocks in disk order, and reports damage. A block that compaction moves during the scan
   * may appear twice. Remote packs are skipped unless the store has a `remote`.
   * @param withIndex also verifies the index; in read mode, use it only while no process is writing
   */
  async *scan({ withIndex = false } = {}): AsyncGenerator<Block[]> {
    for (const batch of inBatches(this.#legacy?.blocks() ?? [])) {
      yield batch.map(toBlock);
      await setImmediate();
    }
    const visited = new Set<string>();
    const unvisited = (): Pack[] =>
      Pack.list(this.#store.directory, this.#options).filter(({ name }) => !visited.has(name));
    for (let packs = unvisited(); packs.length > 0; packs = unvisited()) {
      for (const pack of packs) {
        visited.add(pack.name);
        if (this.#options.remote === undefined && pack.localBytes() === undefined) continue;
        for await (const batch of (withIndex ? verifyPack : readLiveSections)(this.#store, pack))
          yield batch.map(toBlock);
      }
    }
  }

  /** Like `scan` with `withIndex`, for one pack. */
  async *scanPack(name: string): AsyncGenerator<Block[]> {
    for await (const batch of verifyPack(this.#store, this.#pack(name))) yield batch.map(toBlock);
  }

  /** The packs, oldest first. */
  packs(): { name: string; bytes: number; place: 'active' | 'local' | 'remote' }[] {
    const set = this.#store.current;
    return this.#packs().map((pack) => {
      const isRemote = pack.localBytes() === undefined && pack.hasRemoteCopy();
      return {
        name: pack.name,
        bytes: pack.bytes,
        place: pack === set?.active ? 'active' : isRemote ? 'remote' : 'local',
      };
    });
  }

  /** When the oldest deletion that still needs `compact` was made; undefined if there is none. */
  get compactionPendingSinceMs(): number | undefined {
    return this.#packs()
      .flatMap((pack) => pack.dirtySinceMs() ?? [])
      .toSorted((a, b) => a - b)[0];
  }

  /**
   * Rewrites every pack that holds deleted, damaged or duplicate blocks. It needs free space for one pack. A pack that
   * fails does not hold up the others; the first failure is thrown at the end.
   */
  async compact({
    signal,
    localOnly = false,
  }: { signal?: AbortSignal | undefined; localOnly?: boolean } = {}): Promise<void> {
    await this.#writing(async () => {
      const failures: unknown[] = [];
      const note = (error: unknown): void => void failures.push(error);
      if (!localOnly) await this.#store.indexRemotePacks().catch(note);
      // Compact the newest pack first, so that no block is moved into an active pack that also needs
      // compaction.
      for (const pack of this.#packs().toReversed()) {
        if (signal?.aborted === true) return;
        if (pack.dirtySinceMs() === undefined || (localOnly && pack.hasRemoteCopy())) continue;
        await this.#maintenance.run(pack.name, () => compactPack(this.#store, pack, signal)).catch(note);
      }
      if (failures.length > 0 && signal?.aborted !== true) throw failures[0];
    });
    signal?.throwIfAborted();
  }

  /** Moves a closed pack to `remote`. Does nothing for any other pack. */
  async offload(name: string): Promise<void> {
    const pack = this.#pack(name);
    await this.#maintenance.run(name, async () => {
      const isClosed = await this.#store.exclusive(async (set) => {
        if (!set.packs.has(pack.id) || set.active?.id === pack.id) return false;
        // Save the index first, because replay cannot read the tail of a remote pack.
        set.index.save();
        await pack.markRemote();
        return true;
      });
      if (isClosed) await pack.offload();
    });
  }

  /** Moves the intact blocks of a remote pack back to the disk, and removes the remote pack. */
  async recall(name: string): Promise<void> {
    await this.#writing(() => this.#maintenance.run(name, () => compactPack(this.#store, this.#pack(name))));
  }

  /** Whether reading the block would need a request to `remote`. */
  async isOffloaded(cid: CID): Promise<boolean> {
    const pack = (await this.#store.locate(keyOf(cid)))?.pack;
    return pack?.hasRemoteCopy() === true && pack.localBytes() === undefined;
  }

  /** A local pack has a remote copy if its upload was interrupted. A dirty pack awaits compaction. */
  packState(name: string): { hasRemoteCopy: boolean; isDirty: boolean } {
    const pack = this.#pack(name);
    return { hasRemoteCopy: pack.hasRemoteCopy(), isDirty: pack.dirtySinceMs() !== undefined };
  }

  /** Like `forgetPack`, but also clears a local pack's remote-copy marker. */
  async forgetRemoteCopy(name: string): Promise<void> {
    await this.forgetPack(name);
    await this.#pack(name).unmarkRemote();
  }

  /** Drops the blocks of a lost remote pack, so that repair fetches them again. */
  async forgetPack(name: string): Promise<void> {
    const pack = this.#pack(name);
    await this.#maintenance.run(name, async () => {
      if (pack.localBytes() === undefined) await this.#store.forget(pack);
    });
  }

  /** Imports the packs of a backup as hard links where possible, so that they use no extra space. */
  async sharePacks(other: DurableBlockstore, signal?: AbortSignal): Promise<void> {
    await linkPacks(this.#store, other.#store.directory, signal);
  }

  #pack(name: string): Pack {
    return new Pack(this.#store.directory, name, this.#options);
  }

  #packs(): Pack[] {
    return [...(this.#store.current?.packs.values() ?? Pack.list(this.#store.directory, this.#options))];
  }

  async #writing<T>(change: () => Promise<T>): Promise<T> {
    try {
      if (this.#options.mode === 'read') throw new Error('the block store is read-only');
      return await change();
    } catch (cause) {
      if (cause instanceof StorageError) throw cause;
      throw new StorageError(isDiskFull(cause) ? 'disk-full' : 'write-failed', { cause });
    }
  }
}

/** Opens the block store under `directory`. A writer creates it, recovers it, or migrates it from an earlier release. */
export async function openBlockstore(
  directory: string,
  options: BlockstoreOptions = {},
): Promise<DurableBlockstore> {
  await using onFailure = new AsyncDisposableStack();
  const store = onFailure.use(new DurableBlockstore(resolve(directory), options));
  await store.open();
  onFailure.move();
  return store;
}

export const isBlockstoreEmpty = (directory: string): boolean =>
  Pack.list(directory).length === 0 && !LegacyBlocks.hasFilesIn(directory);

const toBlock = (block: PackBlock): Block => ({ cid: cidOf(block), bytes: block.bytes });

function requireSize(bytes: number): void {
  if (bytes > BLOCK_BYTES_MAX)
    throw new StorageError('block-too-large', { facts: { bytesMax: BLOCK_BYTES_MAX } });
}

async function collect(source: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    requireSize((bytes += chunk.length));
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
