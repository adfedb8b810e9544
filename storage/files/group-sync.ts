import { closeSync, fdatasync, fdatasyncSync, openSync } from 'node:fs';
import { StorageError } from '../storage-error.ts';

/**
 * Syncs a file without blocking the process. Calls made during a sync share the next one. After one sync
 * fails, all later ones fail too, because the disk's contents are then unknown.
 */
export class GroupSync {
  readonly #file: string;
  readonly #before: () => void;
  #fd: number | undefined;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #written = 0;
  #synced = 0;
  #failure: StorageError | undefined;

  /** @param before writes the data to be synced, once for all calls that share a sync */
  constructor(file: string, before: () => void = () => undefined) {
    this.#file = file;
    this.#before = before;
  }

  /** Records that the file has unsynced data. Call it after each write that is not already synced. */
  wrote(): void {
    this.#written += 1;
  }

  /** Whether everything that was written is on the disk. */
  get isDone(): boolean {
    return this.#synced === this.#written;
  }

  /**
   * Resolves when everything that was written before the call is on the disk.
   * @throws StorageError `write-failed`
   */
  sync(): Promise<void> {
    this.#next ??= this.#running.then(async () => {
      this.#next = undefined;
      this.#before();
      this.#running = this.#sync();
      await this.#running;
    });
    return this.#next;
  }

  /** Like `sync`, but blocking. */
  now(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.isDone) return;
    try {
      fdatasyncSync(this.#open());
    } catch (cause) {
      throw this.#fail(cause);
    }
    this.#synced = this.#written;
  }

  /** Closes the file once any running sync has finished. */
  close(): void {
    const end = (): void => {
      if (this.#fd !== undefined) closeSync(this.#fd);
      this.#fd = undefined;
    };
    void (this.#next ?? this.#running).then(end, end);
  }

  async #sync(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const written = this.#written;
    try {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      fdatasync(this.#open(), (error) => (error ? reject(error) : resolve()));
      await promise;
    } catch (cause) {
      throw this.#fail(cause);
    }
    this.#synced = Math.max(this.#synced, written);
  }

  /** Opens the file for writing, because Windows cannot sync a read-only handle. */
  #open(): number {
    return (this.#fd ??= openSync(this.#file, 'r+'));
  }

  #fail(cause: unknown): StorageError {
    return (this.#failure ??= new StorageError('write-failed', { cause }));
  }
}
