import { DAY_MS, MINUTE_MS } from '#base';
import { concatBytes, equalBytes, linkOfDigest, toHex, uint32, uint64, type CID } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';
import type { BlockReferences } from './block-references.ts';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

/** digest -> person | u64 time | u32 bytes. Stored blocks that no committed transaction links yet. */
const UNFINISHED = 'unfinished-blocks';
/** digest -> empty. Blocks for which this node has signed a receipt. */
const PROMISED = 'promised-blocks';

const NONE = new Uint8Array(0);
const ID_BYTES = 32;
/** Placeholder for an unknown uploader, for example when another member replicates its users' blocks. */
const NOBODY = new Uint8Array(ID_BYTES);
const SWEEP_MS = 10 * MINUTE_MS;

/** Maximum bytes that one person may store at a node before a committed record links them. */
export const PENDING_UPLOAD_BYTES_MAX = 512 * 1024 * 1024;
/** How long blocks of an upload that was never finished are kept. */
export const PENDING_UPLOAD_TTL_MS = DAY_MS;

export interface PendingUploadsInit {
  store: LedgerStore;
  references: BlockReferences;
  clock: Clock;
  logger: Logger;
  /**
   * True if this node has processed every block that a quorum has committed. Nothing is deleted otherwise.
   */
  isSettled(): boolean;
  delete(cid: CID): Promise<void>;
  bytesMax?: number;
}

interface Row {
  readonly digest: Uint8Array;
  readonly person: Uint8Array;
  readonly timeMs: number;
  readonly bytes: number;
}

/**
 * Tracks blocks between their upload and the transaction that links them. Each person has a quota, and
 * abandoned uploads are deleted after a day. A block is never deleted here if a committed transaction links
 * it, or if this node has signed a receipt for it, because that receipt may be committed at any time.
 */
export class PendingUploads {
  readonly #init: PendingUploadsInit;
  readonly #task: BackgroundTask;
  readonly #bytesMax: number;
  /** Pending bytes by person (hex). */
  readonly #bytes = new Map<string, number>();
  /**
   * Digests staged or dropped since the store's last write. The value is true if the disk had no row for it.
   */
  readonly #unwritten = new Map<string, boolean>();
  #timesWritten = -1;
  #receiptsInProgress = 0;
  #deleting: Promise<unknown> = Promise.resolve();

  constructor(init: PendingUploadsInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#bytesMax = init.bytesMax ?? PENDING_UPLOAD_BYTES_MAX;
    for (const row of this.#rows()) this.#count(row.person, row.bytes);
  }

  start(): void {
    this.#task.schedule(SWEEP_MS, async () => {
      await this.sweep().catch((error: unknown) =>
        this.#init.logger.warn({ code: errorCode(error) }, 'sweep-waits'),
      );
      this.start();
    });
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  /**
   * Records blocks that are about to be stored.
   * @returns false, recording nothing, if they would exceed the person's quota
   */
  stage(blocks: readonly { cid: CID; bytes: Uint8Array }[], person: Uint8Array = NOBODY): boolean {
    const { store, references, clock } = this.#init;
    const time = uint64(clock.now());
    const rows: PrivateRow[] = [];
    let added = 0;
    for (const { cid, bytes } of blocks) {
      const { digest } = cid.multihash;
      const known = store.get(UNFINISHED, digest);
      if (known === undefined && references.isLinked(digest)) continue;
      this.#noteChange(digest, known === undefined);
      if (known === undefined) added += bytes.length;
      // The block counts against its first uploader. Uploading it again restarts its expiry time.
      const owner = known?.subarray(0, ID_BYTES) ?? person;
      rows.push([UNFINISHED, digest, concatBytes(owner, time, uint32(bytes.length))]);
    }
    const isCounted = !equalBytes(person, NOBODY);
    if (isCounted && this.#of(person) + added > this.#bytesMax) {
      this.#settle(person);
      if (this.#of(person) + added > this.#bytesMax) return false;
    }
    // No fsync is needed: if a power cut loses these rows, the only cost is a block that is kept needlessly.
    store.writeSoon(rows);
    this.#count(person, added);
    return true;
  }

  /**
   * Drops the rows of blocks that are now committed. Dropping them early saves the database from writing them
   * to its main file.
   */
  finished(digests: readonly Uint8Array[]): void {
    this.#drop(digests.flatMap((digest) => this.#row(digest) ?? []));
  }

  /**
   * Durably records that this node will keep the blocks. Call it before signing a receipt. A block is deleted
   * only if its pending row is on disk, so a promise that is written together with that row need not wait for
   * an fsync.
   */
  async promise(cids: readonly CID[]): Promise<void> {
    const { store, references } = this.#init;
    const digests = cids
      .map(({ multihash }) => multihash.digest)
      // Check `UNFINISHED` first: for a new block, that lookup is served from memory and the other is not.
      .filter((digest) => store.get(UNFINISHED, digest) !== undefined || !references.isLinked(digest));
    if (digests.length === 0) return;
    const unwritten = this.#sinceWritten();
    const isLate = !digests.every((digest) => unwritten.get(toHex(digest)) === true);
    store.writeSoon(digests.map((digest) => [PROMISED, digest, NONE]));
    if (isLate) await store.allSynced();
  }

  /** Suspends deletion while `run` checks which blocks are stored and signs a receipt for them. */
  async withoutDeletions<T>(run: () => Promise<T>): Promise<T> {
    this.#receiptsInProgress += 1;
    try {
      await this.#deleting;
      return await run();
    } finally {
      this.#receiptsInProgress -= 1;
    }
  }

  /** Whether a block is unpinned because its upload expired with no receipt and no committed transaction. */
  isAbandoned(digest: Uint8Array): boolean {
    const { store, references, clock, isSettled } = this.#init;
    const row = this.#row(digest);
    if (row === undefined || row.timeMs > clock.now() - PENDING_UPLOAD_TTL_MS) return false;
    return !references.isLinked(digest) && store.get(PROMISED, digest) === undefined && isSettled();
  }

  /** Drops the rows of committed blocks and deletes expired uploads. Returns the number of blocks deleted. */
  async sweep(): Promise<number> {
    const { references, clock, isSettled, logger } = this.#init;
    const finished = [...this.#rows()].filter(({ digest }) => references.isLinked(digest));
    this.#drop(finished);
    const oldMs = clock.now() - PENDING_UPLOAD_TTL_MS;
    let deleted = 0;
    for (const row of [...this.#rows()].filter(({ timeMs }) => timeMs <= oldMs)) {
      if (this.#task.isStopped || this.#receiptsInProgress > 0 || !isSettled()) break;
      if (!this.isAbandoned(row.digest)) continue;
      const gone = this.#init.delete(linkOfDigest('raw', row.digest));
      this.#deleting = gone.catch(() => undefined);
      await gone;
      // The block may have been pinned again in the meantime, and so not deleted.
      if (!this.isAbandoned(row.digest)) continue;
      this.#drop([row]);
      deleted += 1;
    }
    if (deleted > 0) logger.info({ blocks: deleted }, 'unfinished-blocks-deleted');
    return deleted;
  }

  /** Call this before changing a block's rows. */
  #noteChange(digest: Uint8Array, isNew: boolean): void {
    const [unwritten, name] = [this.#sinceWritten(), toHex(digest)];
    if (!unwritten.has(name)) unwritten.set(name, isNew);
  }

  #sinceWritten(): Map<string, boolean> {
    const { timesWritten } = this.#init.store;
    if (this.#timesWritten !== timesWritten) this.#unwritten.clear();
    this.#timesWritten = timesWritten;
    return this.#unwritten;
  }

  /** Stops counting a person's committed blocks against their quota. */
  #settle(person: Uint8Array): void {
    const { references } = this.#init;
    this.#drop(
      [...this.#rows()].filter((row) => equalBytes(row.person, person) && references.isLinked(row.digest)),
    );
  }

  #drop(rows: readonly Row[]): void {
    if (rows.length === 0) return;
    for (const { digest } of rows) this.#noteChange(digest, false);
    // If a power cut loses this write, the next sweep drops the rows again.
    this.#init.store.writeSoon(
      rows.flatMap(({ digest }): PrivateRow[] => [
        [UNFINISHED, digest, null],
        [PROMISED, digest, null],
      ]),
    );
    for (const { person, bytes } of rows) this.#count(person, -bytes);
  }

  #of(person: Uint8Array): number {
    return this.#bytes.get(toHex(person)) ?? 0;
  }

  #count(person: Uint8Array, bytes: number): void {
    const sum = this.#of(person) + bytes;
    if (sum > 0) this.#bytes.set(toHex(person), sum);
    else this.#bytes.delete(toHex(person));
  }

  *#rows(): Generator<Row> {
    for (const [digest, value] of this.#init.store.list(UNFINISHED)) yield rowOf(digest, value);
  }

  #row(digest: Uint8Array): Row | undefined {
    const value = this.#init.store.get(UNFINISHED, digest);
    return value === undefined ? undefined : rowOf(digest, value);
  }
}

function rowOf(digest: Uint8Array, value: Uint8Array): Row {
  const view = new DataView(value.buffer, value.byteOffset + ID_BYTES);
  return {
    digest,
    person: value.slice(0, ID_BYTES),
    timeMs: Number(view.getBigUint64(0)),
    bytes: view.getUint32(8),
  };
}
