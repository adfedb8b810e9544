import { MINUTE_MS } from '#base';
import { concatBytes, uint32, utf8, type CID } from '#crypto';
import { errorCode, type Logger } from '../runtime/logger.ts';
import type { Clock } from '../runtime/clock.ts';
import { absentIfUnreadable, type LedgerStore } from '#storage';
import { BackgroundTask } from '../runtime/background-task.ts';

/** Maximum read rate, in bytes a second, low enough not to slow down users' requests. */
export const SCRUB_BYTES_PER_SECOND = 2 * 1024 * 1024;
/**
 * The minimum cost charged per block, since any smaller read takes the disk as long as a read of this size.
 */
const BLOCK_COST_BYTES = 64 * 1024;
const STEP_BLOCKS = 16;
/** Rows checked in one step of the start-up pass. */
const LOOK_ROWS = 256;
/** Pause between complete passes. */
const REST_MS = 10 * MINUTE_MS;
const RETRY_MS = 60_000;
/** Minimum interval between saves of the position, to avoid constant writes to an otherwise idle disk. */
const NOTED_MS = 60_000;

const ROW_NAMESPACE = 'scrub';
const POSITION = utf8('position');
const NONE = new Uint8Array(0);
const PART = { attachments: 0, records: 1 } as const;

export interface ScrubInit {
  readonly rows: Pick<LedgerStore, 'get' | 'writeSoon'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly has: (cid: CID) => Promise<boolean>;
  /** Reads and verifies a local block; undefined if it is missing, or damaged and now quarantined. */
  readonly read: (cid: CID) => Promise<Uint8Array | undefined>;
  /** Whether the block is in the bucket, whose packs are verified whole. */
  readonly isOffloaded?: (cid: CID) => Promise<boolean>;
  /** See `BlockReferences.attachments`. */
  readonly attachments: (from: Uint8Array, rows: number) => { cids: CID[]; next: Uint8Array | undefined };
  /** Queues attachments to be fetched from other members. */
  readonly want: (cids: readonly CID[]) => void;
  /** See `ReplicaRepair.reread`. */
  readonly reread: (number: number) => Promise<number | undefined>;
}

/**
 * Finds lost or damaged blocks before a reader does. After a start it checks that the attachments are present (`ReplicaRepair`
 * does that for records). Then it rereads all blocks slowly in a loop, and resumes after a restart.
 */
export class Scrub {
  readonly #init: ScrubInit;
  readonly #task: BackgroundTask;
  /** A `PART` byte followed by the position within that part; empty at the start of a pass. */
  #position: Uint8Array;
  #notedAtMs = 0;
  #hasCheckedAttachments = false;
  /** Whether this pass has skipped an unreadable block. */
  #hasSkipped = false;

  constructor(init: ScrubInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#position = init.rows.get(ROW_NAMESPACE, POSITION) ?? NONE;
  }

  /** Whether every attachment that was missing at the start has been queued. */
  get hasCheckedAttachments(): boolean {
    return this.#hasCheckedAttachments;
  }

  start(): void {
    this.#after(0, () => this.#checkAttachments(NONE));
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  #after(ms: number, step: () => Promise<void>): void {
    this.#task.schedule(ms, () =>
      step().catch((error: unknown) => {
        this.#init.logger.warn({ code: errorCode(error) }, 'scrub-waits');
        this.#after(RETRY_MS, step);
      }),
    );
  }

  async #checkAttachments(from: Uint8Array): Promise<void> {
    const { attachments, has } = this.#init;
    const { cids, next } = attachments(from, LOOK_ROWS);
    const lost: CID[] = [];
    for (const cid of cids) if (!(await has(cid))) lost.push(cid);
    this.#miss(lost);
    this.#hasCheckedAttachments = next === undefined;
    this.#after(0, () => (next === undefined ? this.#read() : this.#checkAttachments(next)));
  }

  async #read(): Promise<void> {
    const { rows, clock } = this.#init;
    const [part = PART.attachments] = this.#position;
    const from = this.#position.slice(1);
    const { cost, position } =
      part === PART.attachments ? await this.#readAttachments(from) : await this.#readRecords(from);
    const isEnd = position.length === 0;
    this.#position = position;
    if (isEnd) this.#hasSkipped = false;
    if (isEnd || clock.now() - this.#notedAtMs >= NOTED_MS) {
      rows.writeSoon([[ROW_NAMESPACE, POSITION, position]]);
      this.#notedAtMs = clock.now();
    }
    this.#after(isEnd ? REST_MS : (cost * 1000) / SCRUB_BYTES_PER_SECOND, () => this.#read());
  }

  async #readAttachments(from: Uint8Array): Promise<{ cost: number; position: Uint8Array }> {
    const { attachments, read, isOffloaded } = this.#init;
    const { cids, next } = attachments(from, STEP_BLOCKS);
    const lost: CID[] = [];
    for (const cid of cids)
      if (!(await isOffloaded?.(cid)) && (await read(cid).catch(this.#skip)) === undefined) lost.push(cid);
    this.#miss(lost);
    const position =
      next === undefined
        ? concatBytes(Uint8Array.of(PART.records), uint32(0))
        : concatBytes(Uint8Array.of(PART.attachments), next);
    return { cost: cids.length * BLOCK_COST_BYTES, position };
  }

  async #readRecords(from: Uint8Array): Promise<{ cost: number; position: Uint8Array }> {
    let number = new DataView(from.buffer, from.byteOffset).getUint32(0);
    let cost = 0;
    for (const last = number + STEP_BLOCKS; number < last; number += 1) {
      const bytes = await this.#init.reread(number).catch(this.#skip);
      if (bytes === undefined) return { cost, position: NONE };
      if (bytes > 0) cost += Math.max(bytes, 2 * BLOCK_COST_BYTES);
    }
    return { cost, position: concatBytes(Uint8Array.of(PART.records), uint32(number)) };
  }

  /** Leaves an unreadable block for the next pass, so that it cannot hide damage to the rest. Returns its cost. */
  readonly #skip = (error: unknown): number => {
    absentIfUnreadable(error);
    if (!this.#hasSkipped) this.#init.logger.warn({ code: errorCode(error) }, 'scrub-waits');
    this.#hasSkipped = true;
    return BLOCK_COST_BYTES;
  };

  #miss(lost: readonly CID[]): void {
    if (lost.length === 0) return;
    this.#init.logger.warn({ attachments: lost.length }, 'own-copy-missing');
    this.#init.want(lost);
  }
}
