import { BoundedMap } from '#base';
import { CID, concatBytes, decodeRecordHeader, equalBytes, markedOwner, toHex, uint64, utf8 } from '#crypto';
import { readPerson, readsOf, type DecodedTransaction, type LedgerState } from '#consensus/ledger';
import { absentIfUnreadable, type PrivateRow } from '#storage';
import { REFERENCE_KIND, type BlockReferences, type LinkedBlock } from './block-references.ts';
import { withErasureStamps } from './erasure-stamps.ts';
import { createTimeSlicer, startTimeSlice, yieldToEventLoop, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { decodeBlockCached, type ChainReaderStore } from '../ledger/block-cache.ts';
import { listResharingDeals, retentionEffects, type RetentionEffect } from './retention-rules.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

/** The last height that retention has processed. */
const PROGRESS = 'retention-progress';
/** person | slot -> owner. The current deposit or checkpoint, which the next one replaces. */
const NEWEST = 'newest-of';
/** record -> person | header. Records whose header has not been read, so their body is unknown. */
const UNREAD = 'bodies-unread';
/** A marker that is written at shutdown if the node has read every header that it holds. */
const ALL_READ = 'bodies-read';
/** owner -> person. Owners that are waiting to be deleted. */
const LEAVING = 'leaving';
/** person -> empty. People whose data is waiting to be deleted. */
const FORGETTING = 'forgetting';
/** Present while deleted data may remain in the database's log. */
const UNSCRUBBED = 'unscrubbed';
/** header digest | block digest -> CID. Body blocks whose erased header a backup has deleted before a restore. */
export const ORPHANED_BODIES = 'orphaned-bodies';
const TO_DO = [LEAVING, FORGETTING];

const NONE = new Uint8Array(0);
const HEIGHT = utf8('height');
const ID_BYTES = 32;
const RETRY_MS = 5_000;
const POSTPONE_MS = 30_000;
/**
 * The delay between scrub attempts. Several attempts are needed after many recent writes, and a backup can
 * keep the log in use for minutes.
 */
const SCRUB_AGAIN_MS = 1_500;
/** Number of headers whose rows are written in one batch. */
const READ_AT_ONCE = 32;
/** Progress is saved this often when blocks have no effect on retention. */
const PROGRESS_BLOCKS = 64;
const ROWS_AT_ONCE = 500;
const AWAITED_LISTS_MAX = 1024;

/**
 * Write this row when deleting rows that must not remain on disk. They are then scrubbed after the next
 * block, or at the next start.
 */
export const SECURE_DELETE_PENDING: PrivateRow = [UNSCRUBBED, HEIGHT, NONE];

export interface BlockRetentionInit {
  store: ChainReaderStore;
  references: BlockReferences;
  clock: Clock;
  logger: Logger;
  state(): LedgerState;
  height(): number;
  decode(wire: Uint8Array): DecodedTransaction;
  /**
   * The body blocks that a local header links, even if erased; undefined if the header or its block list is
   * missing.
   */
  bodyOf(header: CID): Promise<CID[] | undefined>;
  /** Reads a local block, even if it is erased. */
  read(cid: CID): Promise<Uint8Array | undefined>;
  /** Deletes a block unless it is pinned. */
  delete(cid: CID): Promise<void>;
  /** Called with the attachments that this node must hold, before their ledger block counts as processed. */
  want(cids: readonly CID[]): void;
  /** Called with the digests of blocks that a committed transaction names. */
  linked(digests: readonly Uint8Array[]): void;
  /** Called for every deleted owner, so that its data can also be dropped from memory. */
  onRelease(owner: Uint8Array): void;
}

/**
 * Processes every ledger block in order, and makes the block store follow the ledger. Data that was erased,
 * revoked, withdrawn or replaced is refused at once and then deleted, even on a node that was offline or
 * restored from a backup. Each step is recorded in a durable row until it is done.
 */
export class BlockRetention {
  readonly #init: BlockRetentionInit;
  readonly #task: BackgroundTask;
  /** The last height processed. `#written` is the last height saved in the store. */
  #reached: number | undefined;
  #written = 0;
  /** True if no deletion is pending. Writing a row that schedules one resets it. */
  #isIdle = false;
  /**
   * Cursor over the records whose headers must be read before anything is deleted; undefined when none is
   * left. Deletion depends on which records link a body. A header is normally read when it or its anchor
   * arrives, but a crash may have interrupted that.
   */
  #unreadFrom: Uint8Array | undefined = NONE;
  #isRecalled = false;
  /**
   * Owners whose deletion was postponed because their blocks could not be read, for example during a bucket
   * outage, with the time of the last attempt.
   */
  readonly #postponed = new Map<string, number>();
  #isOnlyPostponedLeft = false;
  /** Deletions in progress, each with a check of whether its block is still unpinned. */
  readonly #deleting = new Set<{ readonly digest: Uint8Array; readonly isDue: () => boolean }>();
  /** Headers that were read while their list of body blocks was absent, by the list's CID. No row links such a list. */
  readonly #awaitedLists = new BoundedMap<string, CID>(AWAITED_LISTS_MAX);

  constructor(init: BlockRetentionInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
  }

  start(): void {
    this.wake();
  }

  async stop(): Promise<void> {
    await this.#task.stop();
    if (this.#unreadFrom === undefined) this.#init.store.writeSoon([[ALL_READ, HEIGHT, NONE]]);
  }

  /** Schedules a round. Call it after each commit. */
  wake(): void {
    this.#schedule(0);
  }

  /** True if every ledger block has been processed and no deletion is pending. */
  settled(): boolean {
    const { store } = this.#init;
    const isPending = [LEAVING, FORGETTING].some((namespace) => store.range(namespace, NONE, 1).length > 0);
    return !this.isBehind() && !isPending;
  }

  /**
   * Like `settled`, but does not wait for the deletion of unreadable blocks that are already being refused.
   */
  isSafeToServe(): boolean {
    return this.settled() || (this.#isOnlyPostponedLeft && !this.isBehind());
  }

  /**
   * Called when a block arrives. If it is a header or a list of body blocks, links the body to its record.
   */
  async seen(cid: CID): Promise<void> {
    const { store, references, read } = this.#init;
    const header = this.#awaitedLists.get(String(cid));
    const owners = [...references.ownersOf(cid), ...(header ? references.ownersOf(header) : [])];
    await this.#readAll(owners);
    if (header || owners.every((owner) => store.get(UNREAD, owner) === undefined)) return;
    const bytes = await read(cid);
    if (bytes !== undefined) this.#awaitedLists.set(String(decodeRecordHeader(bytes).bodyCid), cid);
  }

  /** Whether the block belongs to a known owner, so that it would be deleted with that owner. */
  expects(cid: CID): boolean {
    const { references } = this.#init;
    if (references.isLinked(cid.multihash.digest)) return true;
    const header = this.#awaitedLists.get(String(cid))?.multihash.digest;
    return header !== undefined && references.isLinked(header) && !references.isErased(header);
  }

  /** True while a ledger block has not been processed. */
  isBehind(): boolean {
    return this.through() < this.#init.height();
  }

  /**
   * Whether retention has unpinned a block, which it does only while deleting it. Until then even an erased
   * block is needed: a header identifies the body that must be deleted with it, and an owner mark may show
   * that the block belongs to somebody else.
   */
  isReleased(digest: Uint8Array): boolean {
    return [...this.#deleting].some((one) => equalBytes(one.digest, digest) && one.isDue());
  }

  /** Deletes a block that arrived after its record was erased, unless the ledger still references it. */
  async discard(cid: CID): Promise<void> {
    await this.#delete(cid, () => !this.#init.references.isLinked(cid.multihash.digest));
  }

  /**
   * Erases the body of a record whose header arrives only after its erasure. Until then, this node could not know
   * which blocks the body has. The header stands in as their owner, because its own claim about its record is unproven.
   */
  eraseLateBody(header: CID, body: readonly CID[]): void {
    const { references } = this.#init;
    const blocks = body.filter((cid) => references.erasedAs(cid) === undefined);
    if (blocks.length === 0) return;
    const owner = header.multihash.digest;
    this.#write(references.link(owner, owner, blocks, REFERENCE_KIND.body));
    this.#write(this.#leaving(owner, owner));
    this.wake();
  }

  async #delete(cid: CID, isDue: () => boolean): Promise<void> {
    const deletion = { digest: cid.multihash.digest, isDue };
    this.#deleting.add(deletion);
    try {
      await this.#init.delete(cid);
    } finally {
      this.#deleting.delete(deletion);
    }
  }

  #schedule(delayMs: number): void {
    this.#task.schedule(delayMs, () => this.#round());
  }

  async #round(): Promise<void> {
    const { height, logger, clock } = this.#init;
    try {
      this.#recall();
      while (!this.#task.isStopped && this.isBehind() && (await this.#walk())) await yieldToEventLoop(clock);
      await this.#leave();
    } catch (error) {
      // The failure may have occurred between processing an anchor and reading its header.
      if (this.#reached !== height()) this.#unreadFrom = NONE;
      logger.warn({ code: errorCode(error) }, 'retention-waits');
      this.#schedule(RETRY_MS);
    }
  }

  #recall(): void {
    const { store } = this.#init;
    if (!this.#isRecalled && store.get(ALL_READ, HEIGHT) !== undefined) {
      // Delete the marker now, so that it is absent after a crash.
      store.delete(ALL_READ, HEIGHT);
      this.#unreadFrom = undefined;
    }
    if (!this.#isRecalled) this.#adoptOrphanedBodies();
    this.#isRecalled = true;
  }

  /** Each header stands in as its body's owner. Nothing is marked as erased before every other header has been read. */
  #adoptOrphanedBodies(): void {
    const { references } = this.#init;
    for (const rows of this.#pages(ORPHANED_BODIES))
      for (const [key, link] of rows) {
        const owner = key.slice(0, ID_BYTES);
        this.#unreadFrom = NONE;
        this.#write([
          ...references.link(owner, owner, [CID.decode(link)], REFERENCE_KIND.body),
          [LEAVING, owner, owner],
          [ORPHANED_BODIES, key, null],
        ]);
      }
  }

  /** The last height that has been processed. */
  through(): number {
    if (this.#reached !== undefined) return this.#reached;
    const row = this.#init.store.get(PROGRESS, HEIGHT);
    this.#written = row === undefined ? 0 : Number(new DataView(row.buffer, row.byteOffset).getBigUint64(0));
    return (this.#reached = this.#written);
  }

  /**
   * Processes ledger blocks for one time slice. A block's last rows are written together with the progress.
   * @returns false if the next block is not stored yet
   */
  async #walk(): Promise<boolean> {
    const { store, height } = this.#init;
    const isOver = startTimeSlice();
    const anchored: Uint8Array[] = [];
    const before = this.through();
    for (let at = before + 1; at <= height(); at += 1) {
      const found = store.blockAt(at);
      if (found === undefined) break;
      anchored.push(...this.#walkBlock(found.block, at));
      // Check the time slice last, so that at least one block is processed. The caller continues only if
      // there was progress.
      if (isOver()) break;
    }
    await this.#readAll(anchored);
    return this.through() > before;
  }

  /**
   * Applies one ledger block, and returns the records that it anchored. Rows are batched, and are flushed
   * early only for an effect that reads earlier rows.
   */
  #walkBlock(block: Uint8Array, height: number): Uint8Array[] {
    const { state } = this.#init;
    const anchored: Uint8Array[] = [];
    const wanted: CID[] = [];
    let rows: PrivateRow[] = [];
    let hasRows = false;
    for (const wire of decodeBlockCached(block).transactions) {
      const { transaction, hash } = this.#init.decode(wire);
      for (const one of retentionEffects(transaction, hash, state())) {
        const looksBack = one.kind === 'newest' || one.kind === 'release';
        if (looksBack && rows.length > 0) {
          this.#write(rows);
          rows = [];
        }
        rows.push(...this.#rowsOf(one));
        hasRows = true;
        if (one.kind === 'record') anchored.push(one.owner);
        if (one.kind === 'keep') wanted.push(...one.cids);
      }
    }
    this.#init.want(wanted);
    if (hasRows || height >= this.#written + PROGRESS_BLOCKS) {
      // No fsync is needed: if a power cut loses these rows, it also loses the progress, so the block is
      // processed again.
      this.#write([...rows, [PROGRESS, HEIGHT, uint64(height)]]);
      this.#written = height;
    }
    this.#reached = height;
    return anchored;
  }

  #write(rows: readonly PrivateRow[]): void {
    const { store, references, linked } = this.#init;
    if (rows.some(([namespace]) => TO_DO.includes(namespace))) {
      this.#isIdle = false;
      this.#isOnlyPostponedLeft = false;
    }
    store.writeSoon(withErasureStamps(rows));
    linked(references.linkedIn(rows));
  }

  #rowsOf(one: RetentionEffect): PrivateRow[] {
    const { references } = this.#init;
    switch (one.kind) {
      case 'keep':
        return [
          ...references.link(one.owner, one.person, one.cids, REFERENCE_KIND.attachment),
          ...this.#deletionRowsIfErased(one),
        ];
      case 'record': {
        const row = concatBytes(one.person, one.header.bytes);
        const header = references.link(one.owner, one.person, [one.header], REFERENCE_KIND.header);
        return [...header, [UNREAD, one.owner, row], ...this.#deletionRowsIfErased(one)];
      }
      case 'newest': {
        const slot = concatBytes(one.person, utf8(one.slot));
        const before = this.#init.store.get(NEWEST, slot);
        const isSame = before !== undefined && one.owner !== null && toHex(before) === toHex(one.owner);
        return [
          [NEWEST, slot, one.owner],
          ...(before === undefined || isSame ? [] : this.#replaced(before, one.person)),
        ];
      }
      case 'release':
        return this.#leaving(one.owner, one.person);
      case 'forget':
        return [[FORGETTING, one.person, NONE]];
    }
  }

  /**
   * Schedules the deletion of an owner that belongs to an erased person, whether the erasure came before or
   * after this link.
   */
  #deletionRowsIfErased({ owner, person }: { owner: Uint8Array; person: Uint8Array }): PrivateRow[] {
    return this.#isErased(person) ? [[LEAVING, owner, person]] : [];
  }

  #isErased(person: Uint8Array): boolean {
    return readPerson(readsOf(this.#init.state()), person)?.status === 'revoked';
  }

  /** Schedules the deletion of a replaced deposit and of all its re-sharing deals. */
  #replaced(owner: Uint8Array, person: Uint8Array): PrivateRow[] {
    const owners = [owner, ...listResharingDeals(owner, this.#init.state())];
    return owners.flatMap((one) => this.#leaving(one, person));
  }

  /** Marks the blocks that only this owner is known to keep as erased, and schedules their deletion. */
  #leaving(owner: Uint8Array, person: Uint8Array): PrivateRow[] {
    const { references } = this.#init;
    const deletable = references.blocksOf(owner).filter(({ isKept, isDisputed }) => !isKept && !isDisputed);
    return [[LEAVING, owner, person], ...deletable.map((block) => references.erased(block, false))];
  }

  async #leave(): Promise<void> {
    const { store } = this.#init;
    this.#isIdle ||= TO_DO.every((namespace) => store.range(namespace, NONE, 1).length === 0);
    // New ledger blocks are processed between batches, so that their erasures take effect at once.
    if (!this.#isIdle && (await this.#readNextHeaders())) return this.wake();
    if (!this.#isIdle) await this.#releaseAll();
    if (store.get(UNSCRUBBED, HEIGHT) === undefined) return;
    if (store.scrub()) store.delete(UNSCRUBBED, HEIGHT);
    else this.#schedule(SCRUB_AGAIN_MS);
  }

  /** Reads the next batch of headers that a crash may have left unread. Returns false if none was left. */
  async #readNextHeaders(): Promise<boolean> {
    if (this.#unreadFrom === undefined) return false;
    const [rows = []] = this.#pages(UNREAD, this.#unreadFrom);
    const last = rows.at(-1)?.[0];
    this.#unreadFrom = last && after(last);
    await this.#readAll(rows.map(([owner]) => owner));
    return last !== undefined;
  }

  async #releaseAll(): Promise<void> {
    const { store, references, clock } = this.#init;
    // Deleting absent blocks waits for nothing, so it would never yield by itself.
    const step = createTimeSlicer(clock);
    for (const rows of this.#pages(FORGETTING)) {
      for (const [person] of rows) {
        for (
          let owners = references.ownersBy(person);
          owners.length > 0;
          owners = references.ownersBy(person, owners.at(-1))
        ) {
          for (const owner of owners) await this.#releaseOrPostpone(owner, person).then(step);
        }
        store.delete(FORGETTING, person);
        await step();
      }
    }
    for (const rows of this.#pages(LEAVING))
      for (const [owner, person] of rows) await this.#releaseOrPostpone(owner, person).then(step);
    this.#isOnlyPostponedLeft = this.#postponed.size > 0;
    // Scheduling a retry overrides any `wake` call made during this round, so check for new blocks here.
    if (this.#isOnlyPostponedLeft) this.#schedule(this.isBehind() ? 0 : RETRY_MS);
  }

  /**
   * If one of an owner's blocks is unreadable, its blocks are refused now and deleted later, so that other
   * erasures are not delayed.
   */
  async #releaseOrPostpone(owner: Uint8Array, person: Uint8Array): Promise<void> {
    const { store, clock, onRelease, logger } = this.#init;
    const id = toHex(owner);
    if (Math.abs(clock.now() - (this.#postponed.get(id) ?? -Infinity)) < POSTPONE_MS) return;
    if (await this.#release(owner, person).then(() => true, absentIfUnreadable)) {
      this.#postponed.delete(id);
      return;
    }
    if (this.#postponed.size === 0) logger.warn({ code: 'read-failed' }, 'retention-waits');
    if (!this.#postponed.has(id)) store.write(withErasureStamps(this.#leaving(owner, person)));
    this.#postponed.set(id, clock.now());
    onRelease(owner);
    await yieldToEventLoop(clock);
  }

  /**
   * Yields the rows of a namespace in batches, since there may be one for every record that other nodes hold.
   */
  *#pages(namespace: string, first: Uint8Array = NONE): Generator<[key: Uint8Array, value: Uint8Array][]> {
    for (let from = first; ;) {
      const rows = this.#init.store.range(namespace, NONE, ROWS_AT_ONCE, from);
      const last = rows.at(-1)?.[0];
      if (last === undefined) return;
      yield rows;
      from = after(last);
    }
  }

  /** Deletes the blocks that only `owner` keeps, and then every row about the owner. */
  async #release(owner: Uint8Array, person: Uint8Array): Promise<void> {
    const { store, references, onRelease, logger } = this.#init;
    if (this.#task.isStopped) throw new Error('stopped');
    // The body may have arrived after the record was committed.
    await this.#readAll([owner]);
    const deletable = await this.#markForDeletion(owner);
    // A body is pinned again if a live record links it meanwhile.
    for (const { cid, claim } of deletable)
      await this.#delete(
        cid,
        () => claim !== REFERENCE_KIND.body || references.isErased(cid.multihash.digest),
      );
    onRelease(owner);
    // If a crash loses these rows, the owner is still listed, and is released again.
    store.writeSoon([
      ...references.release(owner, person),
      [UNREAD, owner, null],
      [LEAVING, owner, null],
      SECURE_DELETE_PENDING,
    ]);
    logger.info({ blocks: deletable.length }, 'blocks-erased');
  }

  /**
   * Marks the blocks that are deleted with `owner` as erased, and returns them. A block with an owner mark is
   * deleted only when that person is erased, whoever links it.
   */
  async #markForDeletion(owner: Uint8Array): Promise<LinkedBlock[]> {
    const { store, references, read } = this.#init;
    const marks = new Map<string, Uint8Array | undefined>();
    for (const { cid } of references.blocksOf(owner)) {
      const bytes = await read(cid);
      if (bytes !== undefined) marks.set(String(cid), markedOwner(bytes));
    }
    const deletable: LinkedBlock[] = [];
    // List the blocks again, because another record may have linked one during the reads.
    const rows = references.blocksOf(owner).flatMap((block) => {
      const person = marks.get(String(block.cid));
      if (person !== undefined && !this.#isErased(person)) return references.restore(block.cid, person);
      if (person === undefined && block.isKept) return [];
      const isSeen = marks.has(String(block.cid));
      // Keep a disputed block that has not been read: it may be arriving right now, and turn out to be
      // another person's key box.
      if (isSeen || !block.isDisputed) deletable.push(block);
      return [references.erased(block, isSeen)];
    });
    // The marks must be durable before bytes are deleted. Absent blocks need no sync.
    if (marks.size > 0) store.write(withErasureStamps(rows));
    else store.writeSoon(withErasureStamps(rows));
    return deletable;
  }

  async #readAll(owners: readonly Uint8Array[]): Promise<void> {
    const step = createTimeSlicer(this.#init.clock);
    try {
      for (let i = 0; i < owners.length; i += READ_AT_ONCE) {
        await step();
        const rows: PrivateRow[] = [];
        for (const owner of owners.slice(i, i + READ_AT_ONCE)) rows.push(...(await this.#read(owner)));
        if (rows.length > 0) this.#write(rows);
      }
    } catch (error) {
      this.#unreadFrom = NONE;
      throw error;
    }
  }

  /** Returns the rows that link a record's body to it; none if its header is not stored here. */
  async #read(owner: Uint8Array): Promise<PrivateRow[]> {
    const { store, references, bodyOf } = this.#init;
    const row = store.get(UNREAD, owner);
    if (row === undefined) return [];
    const person = row.slice(0, ID_BYTES);
    const body = await bodyOf(CID.decode(row.slice(ID_BYTES)));
    // Check again, because the record may have been deleted while its header was read.
    if (body === undefined || store.get(UNREAD, owner) === undefined) return [];
    const claimed = references.link(owner, person, body, REFERENCE_KIND.body);
    // For a record that is being deleted, link its body so that the body is deleted too, but do not restore
    // any erased block.
    const isLeaving = store.get(LEAVING, owner) !== undefined;
    const rows = isLeaving ? claimed.filter(([, , value]) => value !== null) : claimed;
    return [...rows, [UNREAD, owner, null]];
  }
}

const after = (key: Uint8Array): Uint8Array => concatBytes(key, Uint8Array.of(0));
