import { concatBytes, equalBytes, linkOfDigest, toHex, uint32, uint64, type CID } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';
import type { BlockReferences } from './block-references.ts';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

/** digest -> person | u64 time | u32 bytes: stored, and named by no committed transaction yet. */
const UNFINISHED = 'unfinished-blocks';
/** digest -> nothing: this node has signed that it holds the block. */
const PROMISED = 'promised-blocks';

const NONE = new Uint8Array(0);
const ID_BYTES = 32;
/** Who sent a block is not always known: other members replicate for their people. */
const NOBODY = new Uint8Array(ID_BYTES);
const SWEEP_MS = 10 * 60_000;

/** Bytes that one person may have at a node without a committed record that names them. */
export const PENDING_UPLOAD_BYTES_MAX = 512 * 1024 * 1024;
/** How long blocks of an upload that was never finished are kept. */
export const PENDING_UPLOAD_TTL_MS = 24 * 3_600_000;

export interface PendingUploadsInit {
  store: LedgerStore;
  references: BlockReferences;
  clock: Clock;
  logger: Logger;
  /** True when this node has gone through everything that a quorum has committed: only then is anything deleted. */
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
 * Blocks between their upload and the transaction that names them. A person can fill only so much of a disk with them,
 * and what was never finished goes after a day. What a committed transaction names is never touched, nor what this node
 * has signed a receipt for: that may be committed at any time.
 */
export class PendingUploads {
  readonly #init: PendingUploadsInit;
  readonly #task: BackgroundTask;
  readonly #bytesMax: number;
  /** By person, hex. */
  readonly #bytes = new Map<string, number>();
  /** Digests noted or dropped since the store last wrote rows: whether the disk had nothing of them then. */
  readonly #unwritten = new Map<string, boolean>();
  #timesWritten = -1;
  #promising = 0;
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
   * Notes blocks that are about to be stored.
   * @returns false when the person has too much unfinished already: nothing is noted then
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
      // Who sent it first answers for it; that it came again makes it young.
      const owner = known?.subarray(0, ID_BYTES) ?? person;
      rows.push([UNFINISHED, digest, concatBytes(owner, time, uint32(bytes.length))]);
    }
    const isCounted = !equalBytes(person, NOBODY);
    if (isCounted && this.#of(person) + added > this.#bytesMax) {
      this.#settle(person);
      if (this.#of(person) + added > this.#bytesMax) return false;
    }
    // What a power cut takes of this is a block that stays without a reason.
    store.writeSoon(rows);
    this.#count(person, added);
    return true;
  }

  /** Committed transactions name these blocks: their rows go while they are new, and never have a place to be changed. */
  finished(digests: readonly Uint8Array[]): void {
    this.#drop(digests.flatMap((digest) => this.#row(digest) ?? []));
  }

  /**
   * Says durably that this node will hold the blocks: called before it signs so. Only what is on the disk as unfinished is
   * ever deleted, so a promise that gets there no later than that needs no wait.
   */
  async promise(cids: readonly CID[]): Promise<void> {
    const { store, references } = this.#init;
    const digests = cids
      .map(({ multihash }) => multihash.digest)
      // The first lookup is in memory for a new block, and the second is not.
      .filter((digest) => store.get(UNFINISHED, digest) !== undefined || !references.isLinked(digest));
    if (digests.length === 0) return;
    const unwritten = this.#sinceWritten();
    const isLate = !digests.every((digest) => unwritten.get(toHex(digest)) === true);
    store.writeSoon(digests.map((digest) => [PROMISED, digest, NONE]));
    if (isLate) await store.allSynced();
  }

  /** Nothing is deleted while `run` looks which blocks are here and signs for them. */
  async undisturbed<T>(run: () => Promise<T>): Promise<T> {
    this.#promising += 1;
    try {
      await this.#deleting;
      return await run();
    } finally {
      this.#promising -= 1;
    }
  }

  /** Whether a block is unpinned because its upload expired with no receipt and no committed transaction. */
  isAbandoned(digest: Uint8Array): boolean {
    const { store, references, clock, isSettled } = this.#init;
    const row = this.#row(digest);
    if (row === undefined || row.timeMs > clock.now() - PENDING_UPLOAD_TTL_MS) return false;
    return !references.isLinked(digest) && store.get(PROMISED, digest) === undefined && isSettled();
  }

  /** Forgets what has been committed, and deletes what nobody finished. Resolves with the number of blocks deleted. */
  async sweep(): Promise<number> {
    const { references, clock, isSettled, logger } = this.#init;
    const finished = [...this.#rows()].filter(({ digest }) => references.isLinked(digest));
    this.#drop(finished);
    const oldMs = clock.now() - PENDING_UPLOAD_TTL_MS;
    let deleted = 0;
    for (const row of [...this.#rows()].filter(({ timeMs }) => timeMs <= oldMs)) {
      if (this.#task.isStopped || this.#promising > 0 || !isSettled()) break;
      if (!this.isAbandoned(row.digest)) continue;
      const gone = this.#init.delete(linkOfDigest('raw', row.digest));
      this.#deleting = gone.catch(() => undefined);
      await gone;
      // A block that was pinned again meanwhile may have stayed.
      if (!this.isAbandoned(row.digest)) continue;
      this.#drop([row]);
      deleted += 1;
    }
    if (deleted > 0) logger.info({ blocks: deleted }, 'unfinished-blocks-deleted');
    return deleted;
  }

  /** Call before the rows of a block change. */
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

  /** What of a person's has been committed counts no longer. */
  #settle(person: Uint8Array): void {
    const { references } = this.#init;
    this.#drop(
      [...this.#rows()].filter((row) => equalBytes(row.person, person) && references.isLinked(row.digest)),
    );
  }

  #drop(rows: readonly Row[]): void {
    if (rows.length === 0) return;
    for (const { digest } of rows) this.#noteChange(digest, false);
    // Lost with a power cut, they are found again by the next sweep.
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
