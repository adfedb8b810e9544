import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { StorageError } from '../storage-error.ts';

/** Space reserved for the ledger and the journal, because a node that cannot write them stops. */
export const DISK_RESERVE_BYTES = 512 * 1024 * 1024;
/** How long a measurement of the free space is reused. */
const LOOK_MS = 1_000;
/** Each free inode counts as this many bytes, so that the reserve also covers 8,192 files. */
const FILE_BYTES = 64 * 1024;

/**
 * Free space, limited by free inodes, which small files exhaust first. A file system with dynamic inodes
 * reports 0 files.
 */
export const availableBytes = ({
  bavail,
  bsize,
  files,
  ffree,
}: Pick<StatsFs, 'bavail' | 'bsize' | 'files' | 'ffree'>): number =>
  Math.min(bavail * bsize, files === 0 ? Number.POSITIVE_INFINITY : ffree * FILE_BYTES);

/** Refuses uploads before the disk is full, so that committed blocks can always be written. */
export class DiskSpace {
  readonly #directory: string;
  readonly #reserveBytes: number;
  #freeBytes = 0;
  #checkedAtMs = Number.NEGATIVE_INFINITY;

  constructor(directory: string, reserveBytes = DISK_RESERVE_BYTES) {
    this.#directory = directory;
    this.#reserveBytes = reserveBytes;
  }

  async freeBytes(): Promise<number> {
    return availableBytes(await statfs(this.#directory));
  }

  hasRoom(): Promise<boolean> {
    return this.require(0).then(
      () => true,
      () => false,
    );
  }

  /** @throws StorageError `disk-full` when less than the reserve would be left */
  async require(bytes: number): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.#checkedAtMs >= LOOK_MS) {
      this.#freeBytes = await this.freeBytes();
      this.#checkedAtMs = nowMs;
    }
    if (this.#freeBytes - bytes < this.#reserveBytes)
      throw new StorageError('disk-full', {
        facts: { freeBytes: this.#freeBytes, reserveBytes: this.#reserveBytes },
      });
    this.#freeBytes -= bytes;
  }
}
