import { Buffer } from 'node:buffer';
import type { Range } from '../blocks/pack-format.ts';
import type { RemotePacks } from '../blocks/remote-packs.ts';
import { ReadAhead } from './read-ahead.ts';
import { BucketError, isAbsence, isTransient, S3Client, type S3Options } from './s3-client.ts';

/** A short timeout, because a user is waiting for the block and other members also have it. */
const READ_TIMEOUT_MS = 2_000;
/**
 * A single failed read may be brief throttling. After this many in a row, further reads fail immediately for
 * `FAIL_FAST_MS`.
 */
const OUTAGE_READS = 3;
const FAIL_FAST_MS = 30_000;
const PART_BYTES = 4 * 1024 * 1024;
const OBJECT_BYTES_MAX = 128 * 1024 * 1024;
const PACK_NAME = /^\d{10}-[0-9a-f]{16}\.car$/;
const PROBE_NAME = 'probe';

export interface PackBucketOptions extends S3Options {
  /** The prefix of all keys, with a final slash. No other node may use it. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
  readonly now?: () => number;
  readonly readTimeoutMs?: number;
}

/**
 * One node's packs in an S3 bucket. A read never reports a pack as lost, because a misconfigured or starting
 * server also returns `NoSuchKey`. The node's offloader makes that decision over time.
 */
export class PackBucket implements RemotePacks {
  /** The URL of the node's folder. */
  readonly location: string;
  readonly #options: PackBucketOptions;
  readonly #client: S3Client;
  readonly #cache: ReadAhead;
  readonly #now: () => number;
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  #outage: { error: BucketError; atMs: number } | undefined;
  #failedReads = 0;
  #onReadFailure: ((error: BucketError) => void) | undefined;

  constructor(options: PackBucketOptions) {
    this.location = `${options.url}/${options.folder}`;
    this.#options = options;
    this.#client = new S3Client(options);
    this.#now = options.now ?? Date.now;
    this.#cache = new ReadAhead((name, range) => this.#readPromptly(name, range), this.#now);
    this.#signal = AbortSignal.any([this.#closing.signal, ...(options.signal ? [options.signal] : [])]);
  }

  onReadFailure(listener: (error: BucketError) => void): void {
    this.#onReadFailure = listener;
  }

  /** Aborts all requests. */
  close(): void {
    this.#closing.abort();
  }

  /**
   * Uploads a pack and reads it back, because not every server verifies checksums, and an access key may have
   * write but not read permission.
   */
  async write(name: string, bytes: Uint8Array): Promise<void> {
    // Remove earlier attempts, which would otherwise accumulate in a versioned bucket.
    await this.remove(name);
    await this.#client.put(this.#key(name), bytes, this.#signal);
    let at = 0;
    for await (const part of this.#parts(name))
      if (!part.equals(bytes.subarray(at, (at += part.length)))) throw new BucketError('UploadMismatch');
    if (at !== bytes.length) throw new BucketError('UploadMismatch');
  }

  async read(name: string, range?: Range): Promise<Uint8Array> {
    if (range) return await this.#cache.read(name, range);
    const parts: Buffer[] = [];
    for await (const part of this.#parts(name)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** Deletes every version, and checks that none is left. */
  async remove(name: string): Promise<void> {
    this.#cache.drop(name);
    const key = this.#key(name);
    const versions = async () =>
      (await this.#client.list(key, this.#signal)).filter((one) => one.key === key);
    const found = await versions();
    if (found.length === 0) return;
    for (const version of found) {
      await this.#client.delete(version, this.#signal).catch((error: unknown) => {
        throw error instanceof BucketError && !isTransient(error) ? new BucketError('DeleteRefused') : error;
      });
    }
    if ((await versions()).length > 0) throw new BucketError('DeleteRefused');
  }

  /**
   * Checks that an object can be written, read and permanently deleted, which Object Lock or a policy may
   * prevent.
   */
  async probe(): Promise<void> {
    await this.write(PROBE_NAME, Buffer.from(PROBE_NAME));
    await this.remove(PROBE_NAME);
  }

  /**
   * Lists the packs that have any stored version, and the packs that are readable. Other objects are ignored.
   */
  async list(): Promise<{ stored: Set<string>; readable: Set<string> }> {
    const { folder } = this.#options;
    const [stored, readable] = [new Set<string>(), new Set<string>()];
    for (const { key, isCurrent } of await this.#client.list(folder, this.#signal)) {
      const name = key.slice(folder.length);
      if (!PACK_NAME.test(name)) continue;
      stored.add(name);
      if (isCurrent) readable.add(name);
    }
    return { stored, readable };
  }

  /** Requests the pack directly, in case the server's listings are out of date. */
  async has(name: string): Promise<boolean> {
    try {
      await this.#client.get(this.#key(name), { offset: 0, length: 1 }, this.#signal);
      return true;
    } catch (error) {
      if (isAbsence(error)) return false;
      throw error;
    }
  }

  async *#parts(name: string): AsyncGenerator<Buffer> {
    for (let offset = 0; offset < OBJECT_BYTES_MAX; offset += PART_BYTES) {
      const part = await this.#client.get(this.#key(name), { offset, length: PART_BYTES }, this.#signal);
      yield part;
      if (part.length < PART_BYTES) return;
    }
    throw new BucketError('InvalidResponse');
  }

  async #readPromptly(name: string, range: Range): Promise<Uint8Array> {
    if (this.#outage && Math.abs(this.#now() - this.#outage.atMs) < FAIL_FAST_MS) throw this.#outage.error;
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), this.#options.readTimeoutMs ?? READ_TIMEOUT_MS);
    try {
      const signal = AbortSignal.any([this.#signal, deadline.signal]);
      const bytes = await this.#client.get(this.#key(name), range, signal);
      this.#failedReads = 0;
      return bytes;
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      this.#failedReads = isTransient(error) ? this.#failedReads + 1 : 0;
      if (this.#failedReads >= OUTAGE_READS) this.#outage = { error, atMs: this.#now() };
      this.#onReadFailure?.(error);
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  #key(name: string): string {
    return this.#options.folder + name;
  }
}
