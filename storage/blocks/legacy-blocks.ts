import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DamageListener } from '../damage.ts';
import { syncDirectoryNow } from '../files/durable-file.ts';
import { isMissing, isUnreadable } from '../files/file-errors.ts';
import { scanJournal } from '../journal/journal-format.ts';
import { JOURNAL_FILE } from '../journal/journal.ts';
import { BLOCK_BYTES_MAX, inBatches, RAW, sha256Hex, type PackBlock } from './pack-format.ts';
import { StorageError } from '../storage-error.ts';

/** The folder of block files, and its name during the migration. */
const [ORIGINAL, MIGRATING] = ['blocks', 'unpacked'];
const NOTICE = 'The blocks are now in packs/. This file stops earlier releases from opening the store.\n';

/**
 * The block store of earlier releases and their backups: a file for each block, named by its SHA-256, and two journals
 * of blocks whose files may not have reached the disk. It did not record codecs, so its blocks count as raw.
 */
export class LegacyBlocks {
  readonly #directory: string;
  readonly #onDamage: DamageListener;
  readonly #logged = new Map<string, Uint8Array>();

  constructor(directory: string, onDamage: DamageListener, isErased?: (digest: Uint8Array) => boolean) {
    this.#directory = directory;
    this.#onDamage = onDamage;
    for (const bytes of ['0', '1'].flatMap((slot) => this.#readLog(slot))) {
      const key = sha256Hex(bytes);
      if (isErased?.(Buffer.from(key, 'hex')) !== true) this.#logged.set(key, bytes);
    }
  }

  static existsIn(directory: string): boolean {
    return [ORIGINAL, MIGRATING, 'log'].some((name) => isDirectory(join(directory, name)));
  }

  static hasFilesIn(directory: string): boolean {
    return [ORIGINAL, MIGRATING].some((name) => entriesOf(join(directory, name)).length > 0);
  }

  has(key: string): boolean {
    return this.#logged.has(key) || this.#pathsOf(key).some((file) => existsSync(file));
  }

  find(key: string): Uint8Array | undefined {
    if (this.#logged.has(key)) return this.#logged.get(key);
    for (const file of this.#pathsOf(key)) {
      try {
        const size = statSync(file, { throwIfNoEntry: false })?.size;
        if (size === undefined) continue;
        const bytes = size > BLOCK_BYTES_MAX ? undefined : readFileSync(file);
        if (bytes && sha256Hex(bytes) === key) return new Uint8Array(bytes);
      } catch (cause) {
        if (isMissing(cause)) continue;
        if (!isUnreadable(cause)) throw new StorageError('read-failed', { cause });
      }
      this.#onDamage({ part: 'records', file, place: 'contents do not match the hash' });
    }
    return undefined;
  }

  *keys(): Generator<string> {
    yield* this.#logged.keys();
    for (const folder of [ORIGINAL, MIGRATING].map((name) => join(this.#directory, name)))
      for (const shard of entriesOf(folder))
        yield* entriesOf(join(folder, shard)).filter(
          (key) => /^[0-9a-f]{64}$/.test(key) && !this.#logged.has(key),
        );
  }

  *blocks(): Generator<PackBlock> {
    for (const key of this.keys()) {
      const bytes = this.find(key);
      if (bytes) yield { key, codec: RAW, bytes };
    }
  }

  /**
   * Deletes each batch of files once `store` has made it durable, so the migration needs little space and
   * resumes after a crash. First, the folder is replaced by a plain file, so that earlier releases fail to
   * open the store.
   */
  async migrate(store: (blocks: PackBlock[]) => Promise<void>): Promise<void> {
    const path = (name: string): string => join(this.#directory, name);
    const lockOut = (): void => {
      if (!existsSync(path(ORIGINAL))) writeFileSync(path(ORIGINAL), NOTICE, { mode: 0o600 });
      syncDirectoryNow(this.#directory);
    };
    if (isDirectory(path(ORIGINAL)) && !existsSync(path(MIGRATING)))
      renameSync(path(ORIGINAL), path(MIGRATING));
    lockOut();
    if (!LegacyBlocks.existsIn(this.#directory)) return;
    for (const batch of inBatches(this.blocks())) {
      await store(batch);
      for (const file of batch.flatMap(({ key }) => this.#pathsOf(key))) if (existsSync(file)) rmSync(file);
    }
    for (const name of ['temporary', 'quarantine', ORIGINAL, MIGRATING, 'log'])
      if (isDirectory(path(name))) rmSync(path(name), { recursive: true });
    lockOut();
  }

  #pathsOf(key: string): string[] {
    return [MIGRATING, ORIGINAL].map((folder) => join(this.#directory, folder, key.slice(0, 2), key));
  }

  #readLog(slot: string): Uint8Array[] {
    const file = join(this.#directory, 'log', slot, JOURNAL_FILE);
    try {
      return existsSync(file) ? scanJournal(readFileSync(file)).records : [];
    } catch (error) {
      if (!(error instanceof StorageError) && !isUnreadable(error)) throw error;
      const place = error instanceof StorageError ? `entry at byte ${error.facts['offset']}` : 'unreadable';
      this.#onDamage({ part: 'records', file, place });
      return [];
    }
  }
}

const isDirectory = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const entriesOf = (path: string): string[] => (isDirectory(path) ? readdirSync(path) : []);
