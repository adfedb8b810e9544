import { randomBytes, randomInt } from 'node:crypto';
import { DOMAIN, equalBytes, hash, toHex, type CID } from '#crypto';
import type { CopyStatus } from '#node/api';
import { NetworkError } from '../network/network-error.ts';
import { replicaCount } from './replication.ts';
import { createTimeSlicer, startTimeSlice, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { absentIfUnreadable, type LedgerStore } from '#storage';
import { ReplicaCensus } from './replica-census.ts';
import {
  decodePossessionProof,
  decodeRepairRequest,
  encodeRepairMessage,
  SECTION_DIGEST_BYTES,
} from './repair-messages.ts';
import { BandwidthLimiter, planRepairJobs, type RepairJob } from './repair-jobs.ts';
import type { PeerInventory } from './peer-inventory.ts';
import { InventoryPoller, type InventoryPollerInit } from './inventory-poller.ts';
import { LocalInventory } from './local-inventory.ts';
import type { RecordNumbering } from './record-numbering.ts';
import { SECTION_RECORDS, sectionCount } from './record-bitmap.ts';

/** A member that has not said for so long what it holds is replaced as a holder. */
export const HOLDER_TIMEOUT_MS = 10 * 60_000;
const ROUND_MS = 10_000;
/** Younger records count as held: their last copies are on the way, and the others have not told of them yet. */
const YOUNG_MS = 15_000;
/** After a block: copies that were under way when it was made arrive meanwhile. */
const SETTLE_MS = 2_000;
/** The more records, the longer until they are counted again: so that takes a fortieth of the time at most. */
const RECORDS_PER_MS = 10_000;
/** How old what is known of the disk may be after a crash. */
const KEPT_MS = 10 * 60_000;
const ASK_TIMEOUT_MS = 20_000;
const JOB_CONCURRENCY = 4;
const REFUSAL_BACKOFF_MS = 30_000;
const FULL_MS = 10 * 60_000;
/** Draws for a record that both hold. */
const DRAWS_MAX = 64;
/** The pace of repair is that of the last counts. */
const PACE_COUNTS = 12;

export interface ReplicaRepairInit extends Omit<InventoryPollerInit, 'now' | 'record' | 'members'> {
  readonly self: Uint8Array;
  /** All institutions that decide now, this one among them. */
  readonly members: () => readonly Uint8Array[];
  readonly connected: () => readonly Uint8Array[];
  readonly numbering: Pick<RecordNumbering, 'count' | 'advance' | 'follow' | 'record' | 'numberOf' | 'idOf'>;
  readonly rows: Pick<LedgerStore, 'get' | 'write' | 'writeSoon'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** True once this node knows what was erased while it was away: before that it gives nothing out. */
  readonly isReady: () => boolean;
  readonly has: (cid: CID) => Promise<boolean>;
  /** A block of this disk, hashed; undefined when it is not here or damaged. */
  readonly read: (cid: CID) => Promise<Uint8Array | undefined>;
  /** Whether the block is in the bucket, whose packs are verified whole. */
  readonly isOffloaded?: (cid: CID) => Promise<boolean>;
  readonly blocksOf: (header: CID) => Promise<readonly CID[] | undefined>;
  readonly bodyBytesOf: (header: CID) => Promise<number | undefined>;
  /** Brings records to a member until it has signed for them. Gives the bytes sent. */
  readonly copy: (
    node: Uint8Array,
    records: { patient: Uint8Array; headers: readonly CID[] },
    signal: AbortSignal,
  ) => Promise<number>;
}

/**
 * Sees to it that every record has its number of copies. Nodes tell each other what they hold; whoever holds a record of
 * which too few copies are left brings it to the next member, and asks the others now and then to prove what they say.
 * What the others hold is not remembered, only for how long one was missed: after a restart they are asked again.
 */
export class ReplicaRepair {
  readonly #init: ReplicaRepairInit;
  readonly #own: LocalInventory;
  readonly #watch: InventoryPoller;
  readonly #stopping = new AbortController();
  #round: Promise<void> = Promise.resolve();
  #cancel: (() => void) | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #keptAtMs: number;
  #status: CopyStatus | undefined;
  /** How many records had been looked at when. */
  readonly #looks: { readonly atMs: number; readonly through: number }[] = [];
  #counts: { readonly atMs: number; readonly left: number }[] = [];

  constructor(init: ReplicaRepairInit) {
    this.#init = init;
    const { numbering, clock, self } = init;
    this.#keptAtMs = clock.now();
    this.#own = new LocalInventory(init);
    this.#watch = new InventoryPoller({
      ...init,
      now: () => clock.now(),
      record: (number) => numbering.record(number),
      members: () => init.members().filter((id) => !equalBytes(id, self)),
    });
  }

  /** Undefined until everything was counted once. */
  get status(): CopyStatus | undefined {
    return this.#status;
  }

  start(): void {
    this.#round = this.#own.recall();
    this.wake(0);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#cancel?.();
    await this.#round;
    this.#own.keep(true);
  }

  /** Numbers the records of new blocks while these are in memory, and looks for them a little later. */
  committed(): void {
    if (!this.#stopping.signal.aborted) this.#init.numbering.follow();
    this.wake(Math.max(SETTLE_MS, this.#own.through / RECORDS_PER_MS));
  }

  /** Something was committed, or somebody came or went. */
  wake(delayMs = SETTLE_MS): void {
    const { clock } = this.#init;
    const dueMs = clock.now() + delayMs;
    if (this.#stopping.signal.aborted || dueMs >= this.#dueMs) return;
    this.#cancel?.();
    this.#dueMs = dueMs;
    this.#cancel = clock.setTimeout(() => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#round = this.#round.then(() => this.#work());
    }, delayMs);
  }

  /** Takes stock again, after many blocks were lost or found at once. */
  recheck(): void {
    this.#own.markSuspect();
    this.wake(0);
  }

  /** This node has just signed for a record. */
  async stored(id: Uint8Array): Promise<void> {
    const number = this.#init.numbering.numberOf(id);
    if (number !== undefined && number < this.#own.through) await this.#own.look(number);
  }

  /** The ids of up to `limit` records that are not on this disk, from the number `from` on, and the number to go on with. */
  absent(from: number, limit: number): { ids: Uint8Array[]; next: number } {
    const { gone, held, through } = this.#own;
    const ids: Uint8Array[] = [];
    let next = from;
    for (; next < through && ids.length < limit; next += 1)
      if (!held.has(next) && !gone.has(next)) ids.push(this.#init.numbering.idOf(next));
    return { ids, next };
  }

  /** A record was erased, or replaced by its device. */
  released(id: Uint8Array): void {
    const number = this.#init.numbering.numberOf(id);
    if (number !== undefined && number < this.#own.through) this.#own.erased(number);
  }

  /**
   * Reads a record that lies here, every byte: one that turns out damaged or gone is brought by others again.
   * @returns bytes read; undefined behind the last record
   */
  async reread(number: number): Promise<number | undefined> {
    const { numbering, blocksOf, read, isOffloaded, logger } = this.#init;
    if (number >= this.#own.through) return undefined;
    const record = this.#own.held.has(number) ? numbering.record(number) : undefined;
    if (record === undefined) return 0;
    let bytes = 0;
    const blocks = await blocksOf(record.header);
    // An offloaded block counts as one byte, so that the scrub keeps its pace.
    for (const cid of blocks ?? [])
      bytes += (await isOffloaded?.(cid)) ? 1 : ((await read(cid))?.length ?? 0);
    // What was damaged is set aside by now, so that a look finds out.
    if (!(await this.#own.look(number)) && numbering.record(number) !== undefined) {
      logger.warn({ record: number }, 'own-copy-missing');
      this.wake(0);
    }
    return bytes;
  }

  /** Answers a member. @throws NetworkError `malformed` */
  async answer(bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeRepairRequest(bytes);
    switch (request.kind) {
      case 'summary': {
        const { through, held } = this.#own;
        const marks = new Uint8Array(sectionCount(through) * SECTION_DIGEST_BYTES);
        for (let i = 0; i < sectionCount(through); i += 1)
          marks.set(held.hashOf(i).subarray(0, SECTION_DIGEST_BYTES), i * SECTION_DIGEST_BYTES);
        return encodeRepairMessage({ through, marks });
      }
      case 'section':
        return encodeRepairMessage({ bits: this.#own.held.section(request.section) });
      case 'prove': {
        const isKept = this.#init.numbering.record(request.record) !== undefined;
        const block = isKept ? await this.#init.read(request.cid) : undefined;
        if (isKept && block === undefined && this.#own.held.has(request.record)) {
          this.#init.logger.warn({ record: request.record }, 'own-copy-missing');
          // Where one is missing others may be: all are looked at again.
          this.#own.markSuspect();
          this.wake(0);
        }
        const { self } = this.#init;
        return encodeRepairMessage({
          proof: block === undefined ? new Uint8Array(0) : proofOf(request.nonce, self, block),
        });
      }
    }
  }

  async #work(): Promise<void> {
    const { logger, isReady } = this.#init;
    let isBusy = false;
    try {
      const expected = this.#own.through;
      isBusy = await this.#lookAround();
      await Promise.all(this.#near().map(async (member) => this.#follow(member, expected)));
      this.#watch.note();
      this.#keep();
      const work = isBusy ? [] : await this.#count();
      if (isReady()) {
        isBusy = (await this.#copy(work)) || isBusy;
        await Promise.all(this.#near().map(async (member) => this.#challenge(member)));
      }
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      logger.warn({ code: errorCode(error) }, 'copies-wait');
    }
    this.wake(isBusy ? 0 : ROUND_MS);
  }

  #keep(): void {
    const nowMs = this.#init.clock.now();
    if (Math.abs(nowMs - this.#keptAtMs) < KEPT_MS) return;
    this.#keptAtMs = nowMs;
    this.#own.keep(false);
  }

  /** Numbers what was committed and looks whether it is here. Gives whether something is left to be looked at. */
  async #lookAround(): Promise<boolean> {
    const { numbering, clock } = this.#init;
    const untilMs = clock.now() + ROUND_MS;
    for (;;) {
      const isOver = startTimeSlice();
      let isMore = numbering.advance(1);
      while (isMore && !isOver()) isMore = numbering.advance(1);
      const isLeft = await this.#own.examine(isOver);
      if (!isMore && !isLeft) return false;
      await this.#pause(0);
      if (clock.now() > untilMs) return true;
    }
  }

  /** Other members in reach. */
  #near(): PeerInventory[] {
    const connected = new Set(this.#init.connected().map(toHex));
    return this.#watch.all().filter(({ id }) => connected.has(toHex(id)));
  }

  async #follow(member: PeerInventory, expected: number): Promise<void> {
    try {
      await this.#watch.follow(member, expected, this.#patience());
    } catch (error) {
      this.#init.logger.debug({ peer: toHex(member.id), code: errorCode(error) }, 'copies-not-told');
    }
  }

  async #count(): Promise<ReplicaCensus['work']> {
    const { self, members, clock } = this.#init;
    const near = new Set(this.#near());
    const census = new ReplicaCensus({
      self,
      own: this.#own,
      others: this.#watch.all(),
      isInReach: (member) => near.has(member),
      copies: replicaCount(members().length),
      awayMs: HOLDER_TIMEOUT_MS,
      nowMs: clock.now(),
    });
    const { living } = this.#own;
    const through = this.#settled();
    const step = createTimeSlicer(clock);
    for (let from = 0; from < through; from += SECTION_RECORDS) {
      census.count(from, Math.min(through, from + SECTION_RECORDS));
      await step();
    }
    const { short, away, lost } = census.result;
    this.#counts = [...this.#counts, { atMs: clock.now(), left: short - away - lost }].slice(-PACE_COUNTS);
    this.#status = { records: living, short, away, lost, secondsLeft: secondsLeft(this.#counts) };
    return census.work;
  }

  /** How many records there were some time ago; all of them when this node has just looked for the first time. */
  #settled(): number {
    const { through } = this.#own;
    const nowMs = this.#init.clock.now();
    const isOld = ({ atMs }: { atMs: number }): boolean => atMs <= nowMs - YOUNG_MS;
    this.#looks.push({ atMs: nowMs, through });
    const newest = this.#looks.findLastIndex(isOld);
    this.#looks.splice(0, newest);
    return Math.min(through, this.#looks[0]?.through ?? through);
  }

  /** Gives whether copies were made. */
  async #copy(work: ReplicaCensus['work']): Promise<boolean> {
    const { numbering, bodyBytesOf, clock, logger } = this.#init;
    if (work.length === 0) return false;
    const willing = this.#near().filter((one) => !one.isDoubted && one.unwillingUntilMs <= clock.now());
    const jobs = await planRepairJobs(work, willing, (number) => numbering.record(number), bodyBytesOf);
    const budget = new BandwidthLimiter(this.#init.clock);
    let records = 0;
    const open = jobs.values();
    const worker = async (): Promise<void> => {
      for (const job of open) {
        if (this.#stopping.signal.aborted) return;
        if (job.to.unwillingUntilMs > clock.now()) continue;
        const sent = await this.#bring(job);
        if (sent === undefined) continue;
        records += job.records.length;
        await this.#pause(budget.spend(sent));
      }
    };
    await Promise.all(Array.from({ length: JOB_CONCURRENCY }, worker));
    if (records > 0) logger.info({ records, bytes: budget.spent }, 'copies-made');
    return records > 0;
  }

  async #bring({ to, patient, records }: RepairJob): Promise<number | undefined> {
    const { copy, clock, logger } = this.#init;
    const headers = records.map(({ header }) => header);
    try {
      const sent = await copy(to.id, { patient, headers }, this.#stopping.signal);
      for (const { number } of records) to.signed(number);
      return sent;
    } catch (error) {
      if (this.#stopping.signal.aborted) return undefined;
      const code = error instanceof NetworkError ? (error.remoteCode ?? error.code) : errorCode(error);
      logger.warn({ peer: toHex(to.id), code }, 'copy-waits');
      // A block that this node lacks after all is no fault of the other's.
      if (code === 'block-unavailable') for (const { number } of records) await this.#own.look(number);
      else to.unwillingUntilMs = clock.now() + (code === 'disk-full' ? FULL_MS : REFUSAL_BACKOFF_MS);
      return undefined;
    }
  }

  /** Asks a member to prove one block that it says to hold: over a nonce, so that it has to have the bytes now. */
  async #challenge(member: PeerInventory): Promise<void> {
    const { numbering, blocksOf, read, ask, logger } = this.#init;
    if (!this.#watch.speaks(member)) return;
    const number = this.#draw(member);
    const record = number === undefined ? undefined : numbering.record(number);
    const blocks = record && (await blocksOf(record.header));
    const cid = blocks?.[randomInt(blocks.length)];
    const block = cid && (await read(cid).catch(absentIfUnreadable));
    if (number === undefined || cid === undefined || block === undefined) return;
    const nonce = new Uint8Array(randomBytes(32));
    try {
      const answer = await ask(member.id, { kind: 'prove', record: number, cid, nonce }, this.#patience());
      const isGood = equalBytes(decodePossessionProof(answer), proofOf(nonce, member.id, block));
      // Erased while it was asked for: nobody has to have it.
      if (!isGood && numbering.record(number) === undefined) return;
      member.proved(number, isGood);
      if (!isGood) logger.warn({ peer: toHex(member.id), record: number }, 'copy-not-proved');
    } catch (error) {
      logger.debug({ peer: toHex(member.id), code: errorCode(error) }, 'copies-not-told');
    }
  }

  /** A record that this node holds and the member says to hold. */
  #draw(member: PeerInventory): number | undefined {
    const { refuted } = member;
    if (refuted !== undefined && randomInt(2) === 0) return refuted;
    const count = Math.min(this.#own.through, member.through);
    for (let draw = 0; count > 0 && draw < DRAWS_MAX; draw += 1) {
      const number = randomInt(count);
      if (this.#own.held.has(number) && member.claims(number)) return number;
    }
    return undefined;
  }

  #patience(): AbortSignal {
    return AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(ASK_TIMEOUT_MS)]);
  }

  /** Lets others have the processor, or the line. */
  async #pause(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.#init.clock.setTimeout(resolve, ms);
    const { signal } = this.#stopping;
    const end = (): void => resolve();
    signal.addEventListener('abort', end);
    if (signal.aborted) end();
    await promise;
    signal.removeEventListener('abort', end);
    cancel();
    signal.throwIfAborted();
  }
}

function proofOf(nonce: Uint8Array, holder: Uint8Array, block: Uint8Array): Uint8Array {
  return hash(DOMAIN.holding, nonce, holder, block);
}

/** By the pace of the last counts; null while nothing gets less. */
function secondsLeft(counts: readonly { readonly atMs: number; readonly left: number }[]): number | null {
  const [first, last] = [counts[0], counts.at(-1)];
  if (first === undefined || last === undefined || last.left === 0) return 0;
  const done = first.left - last.left;
  const seconds = (last.atMs - first.atMs) / 1000;
  return done <= 0 ? null : Math.ceil((last.left * seconds) / done);
}
