import { join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS, MINUTE_MS } from '#base';
import type { NodeStatus } from '#node/api';
import { BucketError, isAbsence, type DurableBlockstore, type PackBucket } from '#storage';
import { dataLayout, type Config } from '../config.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import type { Clock } from '../runtime/clock.ts';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

const ROUND_MS = 10 * MINUTE_MS;
const RETRY_MS = 30_000;
/** A pack counts as lost once the server has reported it missing for this long. */
const LOST_AFTER_MS = 10 * MINUTE_MS;
/**
 * Grace period before an orphan is deleted, so that an operator can undo a mistaken restore or a start on the
 * wrong disk.
 */
const ORPHAN_GRACE_MS = DAY_MS / 2;
const VERIFY_CYCLE_MS = 30 * DAY_MS;
const PACKS_PER_ROUND_MAX = 32;

/** Maps each pack's name to the time when it was first found missing or orphaned. */
const sightingsSchema = z.record(z.string(), z.number());
const notesSchema = z.object({
  /** The bucket location where all packs were last found. */
  location: z.optional(z.string()),
  missing: sightingsSchema,
  orphans: sightingsSchema,
  verified: z.object({ name: z.string(), atMs: z.number() }),
});
type Notes = z.infer<typeof notesSchema>;
type Packs = ReturnType<DurableBlockstore['packs']>;

export interface PackOffloaderInit {
  readonly config: Pick<Config, 'dataDir' | 'bucket'>;
  readonly blockstore: DurableBlockstore;
  readonly bucket: PackBucket | undefined;
  readonly clock: Pick<Clock, 'now' | 'setTimeout'>;
  readonly logger: Logger;
  /** Rejects if the disk has no room for this many bytes. */
  readonly requireSpace: (bytes: number) => Promise<void>;
  /** Whether this node is up to date, and retention has deleted everything that the ledger has erased. */
  readonly isSettled: () => boolean;
  /** Whether every record has a reachable copy. If not, an orphan may hold the only copy. */
  readonly isEveryRecordHeld: () => boolean;
  /** Called when blocks were lost or found, so that replica repair updates its inventory. */
  readonly onInventoryChange: () => void;
}

/**
 * Moves packs between the disk and the bucket, and reconciles the two. It drops packs that the bucket has
 * lost, and deletes orphans: packs that the store does not track, which erasure therefore cannot reach.
 */
export class PackOffloader {
  readonly #init: PackOffloaderInit;
  readonly #task: BackgroundTask;
  readonly #file: string;
  #notes: Notes;
  #status: Pick<NodeStatus, 'bucket' | 'isErasureLate'> = {};
  /** The error code of a block read that failed since the last round, if any. */
  #readError: string | undefined;
  /** Packs whose verification failed. They are retried, so that the alarm lasts as long as its cause. */
  readonly #unverified = new Set<string>();
  #wasIndexing: boolean;

  constructor(init: PackOffloaderInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#file = join(dataLayout(init.config.dataDir).blocks, 'bucket.json');
    const verified = { name: '', atMs: init.clock.now() };
    this.#notes = tryReadJson(this.#file, notesSchema) ?? { missing: {}, orphans: {}, verified };
    this.#wasIndexing = this.#remotePacks().some(({ bytes }) => bytes === 0);
    this.#publish(undefined);
  }

  get status(): Pick<NodeStatus, 'bucket' | 'isErasureLate'> {
    // Compaction runs on its own schedule, and the alarm must end as soon as it has caught up.
    if (this.#status.isErasureLate) this.#status.isErasureLate = this.#isErasureLate();
    return this.#status;
  }

  start(): void {
    this.#init.bucket?.onReadFailure(({ code }) => {
      this.#readError = code;
      if (this.#status.bucket?.error !== undefined) return;
      this.#publish(code);
      this.#schedule(RETRY_MS);
    });
    this.#schedule(0);
  }

  /** Stops the offloader, and also aborts the bucket requests of compaction and of readers. */
  async stop(): Promise<void> {
    const stopped = this.#task.stop();
    this.#init.bucket?.close();
    await stopped;
  }

  /** Does one round of work, and returns the delay until the next. */
  async runRound(): Promise<number> {
    const { bucket, logger } = this.#init;
    let error: string | undefined;
    const note = (cause: unknown): void => {
      error ??= errorCode(cause instanceof Error && cause.cause instanceof BucketError ? cause.cause : cause);
    };
    try {
      if (bucket) {
        await this.#reconcile(bucket);
        await this.#deleteOrphans(bucket).catch(note);
        await this.#move(bucket).catch(note);
        await this.#verify();
      } else if (this.#remotePacks().length > 0) error = 'NotConfigured';
    } catch (cause) {
      note(cause);
    }
    error ??= bucket && Object.keys(this.#notes.missing).length > 0 ? 'NoSuchKey' : this.#readError;
    this.#readError = undefined;
    if (error !== undefined && !this.#task.isStopped) logger.warn({ code: error }, 'bucket-failed');
    this.#publish(error);
    return error !== undefined || this.#status.bucket?.waiting ? RETRY_MS : ROUND_MS;
  }

  #schedule(delayMs: number): void {
    this.#task.schedule(delayMs, async () => this.#schedule(await this.runRound().catch(() => RETRY_MS)));
  }

  async #reconcile(bucket: PackBucket): Promise<void> {
    const { blockstore, onInventoryChange } = this.#init;
    const { stored, readable } = await bucket.list().catch(async (error: unknown) => {
      if (isAbsence(error)) await this.#forgetLost(bucket, this.#remotePacks());
      else this.#save({ missing: {} });
      throw error;
    });
    const remote = this.#remotePacks();
    await this.#forgetLost(
      bucket,
      remote.filter(({ name }) => !readable.has(name)),
    );
    const known = new Set(blockstore.packs().map(({ name }) => name));
    const unknown = [...stored].filter((name) => !known.has(name));
    this.#save({ location: bucket.location, orphans: this.#firstSeenTimes(unknown, 'orphans') });
    // After an index rebuild, a remote pack has no length until compaction has indexed it.
    const isIndexing = remote.some(({ bytes }) => bytes === 0);
    if (this.#wasIndexing && !isIndexing) onInventoryChange();
    this.#wasIndexing = isIndexing;
  }

  async #forgetLost(bucket: PackBucket, unlisted: Packs): Promise<void> {
    const { blockstore, clock, logger, onInventoryChange } = this.#init;
    const { location = bucket.location } = this.#notes;
    if (unlisted.length > 0 && location !== bucket.location) throw new BucketError('LocationChanged');
    const missing = new Map(
      Object.entries(
        this.#firstSeenTimes(
          unlisted.map(({ name }) => name),
          'missing',
        ),
      ),
    );
    for (const [name, sinceMs] of missing) {
      if (clock.now() - sinceMs < LOST_AFTER_MS) continue;
      missing.delete(name);
      if (await bucket.has(name)) continue;
      await blockstore.forgetPack(name);
      logger.error({ pack: name }, 'bucket-pack-lost');
      onInventoryChange();
    }
    this.#save({ missing: Object.fromEntries(missing) });
  }

  async #deleteOrphans(bucket: PackBucket): Promise<void> {
    const { clock, logger, isSettled, isEveryRecordHeld } = this.#init;
    const orphans = new Map(Object.entries(this.#notes.orphans));
    const failures: unknown[] = [];
    for (const [name, sinceMs] of orphans) {
      if (clock.now() - sinceMs < ORPHAN_GRACE_MS || !isSettled() || !isEveryRecordHeld()) continue;
      try {
        await bucket.remove(name);
        orphans.delete(name);
        logger.info({ pack: name }, 'bucket-orphan-deleted');
      } catch (error) {
        // One locked object must not prevent the deletion of the others.
        if (failures.push(error) === PACKS_PER_ROUND_MAX) break;
      }
    }
    this.#save({ orphans: Object.fromEntries(orphans) });
    if (failures.length > 0) throw failures[0];
  }

  async #move(bucket: PackBucket): Promise<void> {
    const { blockstore, config, logger, requireSpace } = this.#init;
    const due = this.#duePacks(blockstore.packs()).slice(0, PACKS_PER_ROUND_MAX);
    const isRecall = config.bucket?.recall === true;
    if (!isRecall) await bucket.probe();
    for (const { name, bytes } of due) {
      if (isRecall) {
        await requireSpace(bytes);
        await blockstore.recall(name);
      } else await blockstore.offload(name);
      logger.info({ pack: name, to: isRecall ? 'disk' : 'bucket' }, 'pack-moved');
    }
  }

  /** The packs that are due to be moved, oldest first. A pack that holds erased bytes is not uploaded. */
  #duePacks(packs: Packs): Packs {
    const {
      config: { bucket },
      blockstore,
    } = this.#init;
    if (bucket === undefined) return [];
    if (bucket.recall) {
      // A recalled pack that the bucket refuses to delete stays dirty, and must not hold up the others.
      const { clean = [], dirty = [] } = Object.groupBy(
        packs.filter(({ name }) => blockstore.packState(name).hasRemoteCopy),
        ({ name }) => (blockstore.packState(name).isDirty ? 'dirty' : 'clean'),
      );
      return [...clean, ...dirty];
    }
    let newerBytes = 0;
    return packs
      .toReversed()
      .filter(({ place, bytes }) => place === 'local' && (newerBytes += bytes) > bucket.localGigabytes * 1e9)
      .filter(({ name }) => !blockstore.packState(name).isDirty)
      .toReversed();
  }

  /**
   * Downloads and hashes each remote pack in turn. The scrub skips these packs, since it would need one
   * request per block.
   */
  async #verify(): Promise<void> {
    const { clock } = this.#init;
    const names = this.#remotePacks()
      .map(({ name }) => name)
      .toSorted();
    const stepMs = VERIFY_CYCLE_MS / names.length;
    const backlogMs = stepMs * Math.min(names.length, PACKS_PER_ROUND_MAX);
    const nowMs = clock.now();
    // A time in the future was noted while the clock was wrong.
    if (this.#notes.verified.atMs > nowMs) this.#save({ verified: { ...this.#notes.verified, atMs: nowMs } });
    while (nowMs - this.#notes.verified.atMs >= stepMs) {
      const last = this.#notes.verified;
      const name = names.find((one) => one > last.name) ?? names[0] ?? '';
      // Save the position first, so that an unreadable pack does not block the others.
      this.#save({ verified: { name, atMs: Math.max(last.atMs, nowMs - backlogMs) + stepMs } });
      this.#unverified.add(name);
      await this.#verifyPack(name);
      this.#unverified.delete(name);
    }
    for (const name of this.#unverified) {
      if (names.includes(name)) await this.#verifyPack(name);
      this.#unverified.delete(name);
    }
  }

  async #verifyPack(name: string): Promise<void> {
    const { blockstore, isSettled, onInventoryChange } = this.#init;
    const damaged = blockstore.quarantined;
    for await (const blocks of blockstore.scanPack(name)) {
      const erased = blocks.map(({ cid }) => cid).filter((cid) => blockstore.isErased(cid));
      if (erased.length > 0 && isSettled()) await blockstore.deleteBatch(erased);
    }
    if (blockstore.quarantined === damaged) return;
    await blockstore.recall(name).finally(onInventoryChange);
  }

  #publish(error: string | undefined): void {
    const { blockstore, bucket } = this.#init;
    const packs = blockstore.packs();
    const remote = packs.filter(({ place }) => place === 'remote');
    this.#status = { isErasureLate: this.#isErasureLate() };
    if (bucket === undefined && remote.length === 0) return;
    this.#status.bucket = {
      packs: remote.length,
      bytes: remote.reduce((sum, { bytes }) => sum + bytes, 0),
      waiting: this.#duePacks(packs).length,
      orphans: this.#orphanTimes().length,
      ...(error !== undefined && { error }),
    };
  }

  #isErasureLate(): boolean {
    const { blockstore, clock } = this.#init;
    const pendingSinceMs = [...this.#orphanTimes(), blockstore.compactionPendingSinceMs ?? Infinity];
    return pendingSinceMs.some((sinceMs) => clock.now() - sinceMs > DAY_MS);
  }

  #orphanTimes(): number[] {
    return this.#init.bucket ? Object.values(this.#notes.orphans) : [];
  }

  #remotePacks(): Packs {
    return this.#init.blockstore.packs().filter(({ place }) => place === 'remote');
  }

  #firstSeenTimes(names: readonly string[], kind: 'missing' | 'orphans'): Record<string, number> {
    const nowMs = this.#init.clock.now();
    return Object.fromEntries(names.map((name) => [name, Math.min(this.#notes[kind][name] ?? nowMs, nowMs)]));
  }

  #save(change: Partial<Notes>): void {
    const notes = { ...this.#notes, ...change };
    if (JSON.stringify(notes) !== JSON.stringify(this.#notes)) writeJson(this.#file, notes);
    this.#notes = notes;
  }
}
