/**
 * Checks whether a node can store a block, using the outcome of real writes and a probe that leaves no data
 * behind.
 */
import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, fdatasync, openSync, unlinkSync, write } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { linkOf } from '#crypto';
import type { NodeStatus } from '#node/api';
import { DATABASE_FILE, StorageError, type DurableBlockstore } from '#storage';
import { dataLayout } from '../config.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import type { Clock } from '../runtime/clock.ts';
import { errorCode } from '../runtime/logger.ts';

const INTERVAL_MS = 5_000;
/** A probe that runs longer than this counts as failed until it finishes. */
const PROBE_MS_MAX = 30_000;
const PROBE_BYTES = 64;
/** A busy process also delays a sync's answer, so only the fastest of this many probes counts. */
const SYNC_SAMPLES = 3;

type StorageFault = NonNullable<NodeStatus['storageFault']>;

export interface WriteProbeInit {
  readonly dataDir: string;
  readonly blockstore: Pick<DurableBlockstore, 'put' | 'delete'>;
  readonly clock: Pick<Clock, 'setTimeout'>;
}

export class WriteProbe {
  readonly #init: WriteProbeInit;
  readonly #task: BackgroundTask;
  /** Files that the node holds open, by part. Writes to a deleted one succeed, but are lost at the next start. */
  readonly #files: ReadonlyMap<string, string>;
  readonly #seen = new Set<string>();
  #missing: string | undefined;
  #blocksError: string | undefined;
  /** Set when a real write fails. Only another real write can then show that the store works again. */
  #isStoreSuspect = false;
  #syncsMs: number[] = [];

  constructor(init: WriteProbeInit) {
    const { ledger, journal, accounts } = dataLayout(init.dataDir);
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#files = new Map([
      ['ledger', join(ledger, DATABASE_FILE)],
      ['journal', join(journal, 'journal.log')],
      ['accounts', accounts],
    ]);
  }

  get fault(): StorageFault | undefined {
    if (this.#blocksError !== undefined) return { part: 'blocks', code: this.#blocksError };
    return this.#missing === undefined ? undefined : { part: this.#missing, code: 'ENOENT' };
  }

  /** How long the disk takes to sync a small write; undefined until there are enough probes. */
  get syncMs(): number | undefined {
    return this.#syncsMs.length < SYNC_SAMPLES ? undefined : Math.round(Math.min(...this.#syncsMs));
  }

  /** Called for every failed write to the block store. */
  readonly failed = (error: unknown): void => {
    if (!(error instanceof StorageError) || error.code !== 'write-failed') return;
    this.#isStoreSuspect = true;
    this.#blocksError = errorCode(error.cause ?? error);
  };

  /** Answers another member's probe. @throws StorageError `write-failed` */
  requireWritable(): void {
    if (this.#blocksError !== undefined) throw new StorageError('write-failed');
  }

  start(delayMs = 0): void {
    this.#task.schedule(delayMs, async () => {
      await this.probe();
      this.start(INTERVAL_MS);
    });
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  async probe(): Promise<void> {
    this.#missing = undefined;
    for (const [part, file] of this.#files) {
      if (existsSync(file)) this.#seen.add(part);
      else if (this.#seen.has(part)) this.#missing ??= part;
    }
    const cancel = this.#init.clock.setTimeout(() => (this.#blocksError = 'ETIMEDOUT'), PROBE_MS_MAX);
    try {
      const syncMs = await writeScratchFile(join(dataLayout(this.#init.dataDir).blocks, 'packs'));
      this.#syncsMs = [syncMs, ...this.#syncsMs].slice(0, SYNC_SAMPLES);
      if (this.#isStoreSuspect) await this.#writeBlock();
      this.#blocksError = undefined;
    } catch (error) {
      this.#blocksError = errorCode(error instanceof StorageError ? (error.cause ?? error) : error);
    } finally {
      cancel();
    }
  }

  /**
   * Writes and deletes a test block. The deletion forces a rewrite of its pack, so a healthy store is not
   * probed this way.
   */
  async #writeBlock(): Promise<void> {
    const bytes = new Uint8Array(randomBytes(PROBE_BYTES));
    const cid = linkOf('raw', bytes);
    await this.#init.blockstore.put(cid, bytes);
    await this.#init.blockstore.delete(cid);
    this.#isStoreSuspect = false;
  }
}

/**
 * Returns the duration of the sync in milliseconds. The file is unlinked at once, so that neither a crash nor a copy of
 * the directory keeps it.
 */
async function writeScratchFile(directory: string): Promise<number> {
  const file = join(directory, 'write-probe');
  const fd = openSync(file, 'w', 0o600);
  try {
    unlinkSync(file);
    await promisify(write)(fd, Buffer.alloc(PROBE_BYTES));
    const startMs = performance.now();
    await promisify(fdatasync)(fd);
    return performance.now() - startMs;
  } finally {
    closeSync(fd);
  }
}
