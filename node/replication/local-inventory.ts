import { randomInt } from 'node:crypto';
import { concatBytes, equalBytes, uint32, utf8, type CID } from '#crypto';
import { absentIfUnreadable, type LedgerStore, type PrivateRow } from '#storage';
import type { RecordNumbering } from './record-numbering.ts';
import { RecordBitmap, sectionCount } from './record-bitmap.ts';

/** section -> the bits of `held`, then of `gone`, as last saved. */
const SEEN = 'copies-seen';
/** The numbers of checked and of erased records. The row under `KEY` exists only after a clean stop. */
const STOPPED = 'copies-seen-through';
const KEY = utf8('all');
/** The same counts, in a row that also exists while the node runs. */
const NOTED = utf8('noted');
/**
 * The number of records sampled at start-up to detect data loss. The chance of missing a loss of 5% is below
 * one in several thousand.
 */
const SAMPLES = 256;
const NONE = new Uint8Array(0);

export interface LocalInventoryInit {
  readonly rows: Pick<LedgerStore, 'get' | 'write'>;
  readonly numbering: Pick<RecordNumbering, 'count' | 'advance' | 'record' | 'numberOf'>;
  readonly has: (cid: CID) => Promise<boolean>;
  /**
   * All blocks of a record, header first; undefined if the header or its block list is missing or damaged.
   */
  readonly blocksOf: (header: CID) => Promise<readonly CID[] | undefined>;
}

/**
 * Tracks which records are stored completely on this disk. Checking a million records takes minutes, so the
 * result is saved. After a crash or a loss of data, the node checks again and meanwhile reports what it had
 * saved. Otherwise the other members would treat all its copies as lost and replace them.
 */
export class LocalInventory {
  readonly held = new RecordBitmap();
  /** Records that were erased or belong to an erased patient. No node should hold them. */
  readonly gone = new RecordBitmap();
  readonly #init: LocalInventoryInit;
  #through = 0;
  #gone = 0;
  #losses = 0;
  /** The range of records to check again. */
  #recheck = { from: 0, to: 0 };
  /** The end of the next recheck, or 0 if none is due. */
  #nextRecheckTo = 0;
  /** Hashes of the sections as last saved. */
  #written: Uint8Array[] = [];

  constructor(init: LocalInventoryInit) {
    this.#init = init;
  }

  /** Number of records checked so far, starting from record 0. */
  get through(): number {
    return this.#through;
  }

  /** Number of checked records that must be retained. */
  get living(): number {
    return this.#through - this.#gone;
  }

  /** How often a record that was held has turned out to be missing. */
  get losses(): number {
    return this.#losses;
  }

  /** True while `held` may list records that the disk has lost. */
  get isSuspect(): boolean {
    return this.#recheck.from < this.#recheck.to || this.#nextRecheckTo > 0;
  }

  /** Saves the changed sections for the next start. */
  keep(isStopping: boolean): void {
    const hashes = Array.from({ length: sectionCount(this.#through) }, (_, i) => this.#hashOf(i));
    const sections = hashes.flatMap((hash, i): PrivateRow[] => {
      if (equalBytes(hash, this.#written[i] ?? NONE)) return [];
      return [[SEEN, uint32(i), concatBytes(this.held.section(i), this.gone.section(i))]];
    });
    if (sections.length === 0 && !isStopping) return;
    const counts = concatBytes(uint32(this.#through), uint32(this.#gone));
    const isSure = isStopping && !this.isSuspect;
    this.#init.rows.write([...sections, [STOPPED, NOTED, counts], [STOPPED, KEY, isSure ? counts : null]]);
    this.#written = hashes;
  }

  #hashOf(section: number): Uint8Array {
    return concatBytes(this.held.hashOf(section), this.gone.hashOf(section));
  }

  /** Loads the saved inventory, unless a random sample shows that the disk no longer matches it. */
  async recall(): Promise<void> {
    const { rows, numbering } = this.#init;
    const stopped = rows.get(STOPPED, KEY);
    const counts = stopped ?? rows.get(STOPPED, NOTED);
    if (counts === undefined) return;
    // Delete the marker now, so that it is absent after a crash.
    if (stopped !== undefined) rows.write([[STOPPED, KEY, null]]);
    const view = new DataView(counts.buffer, counts.byteOffset);
    const through = view.getUint32(0);
    const sections = Array.from({ length: sectionCount(through) }, (_, i) => rows.get(SEEN, uint32(i)));
    if (through > numbering.count || sections.includes(undefined)) return;
    for (const [i, bits = NONE] of sections.entries()) {
      this.held.replace(i, bits.subarray(0, bits.length / 2));
      this.gone.replace(i, bits.subarray(bits.length / 2));
    }
    [this.#through, this.#gone] = [through, view.getUint32(4)];
    this.#written = sections.map((_, i) => this.#hashOf(i));
    if (stopped === undefined) this.markSuspect();
    for (let i = 0; i < SAMPLES && through > 0; i += 1) {
      const number = randomInt(through);
      if (!this.held.has(number) || (await this.look(number)) || this.gone.has(number)) continue;
      return this.#forget();
    }
  }

  /** Checks records until `isOver`. Returns true if more remain. */
  async examine(isOver: () => boolean): Promise<boolean> {
    const { numbering } = this.#init;
    while (this.#through < numbering.count) {
      if (isOver()) return true;
      await this.look(this.#through);
      if (this.gone.has(this.#through)) this.#gone += 1;
      this.#through += 1;
    }
    while (this.isSuspect) {
      if (isOver()) return true;
      if (this.#recheck.from >= this.#recheck.to) {
        this.#recheck = { from: 0, to: this.#nextRecheckTo };
        this.#nextRecheckTo = 0;
      }
      await this.look(this.#recheck.from);
      this.#recheck.from += 1;
    }
    return false;
  }

  /**
   * Schedules a check of every record, because the disk may have lost several. A running check finishes first,
   * or repeated calls would keep it from reaching the last records.
   */
  markSuspect(): void {
    this.#nextRecheckTo = this.#through;
  }

  /** Starts again from record 0, because the disk does not match the saved inventory. */
  #forget(): void {
    this.#recheck = { from: 0, to: 0 };
    this.#nextRecheckTo = 0;
    this.#through = 0;
    this.#gone = 0;
    this.gone.clear();
  }

  /** Checks one record on disk. Returns whether it is stored completely. */
  async look(number: number): Promise<boolean> {
    const record = this.#init.numbering.record(number);
    if (record === undefined) {
      this.erased(number);
      return false;
    }
    // If the bucket is unreachable, its contents are unknown, so keep the previous result.
    const isHere =
      (await this.#hasAllBlocks(record.header).catch(absentIfUnreadable)) ?? this.held.has(number);
    if (!isHere && this.held.has(number)) this.#losses += 1;
    this.held.set(number, isHere);
    return isHere;
  }

  erased(number: number): void {
    if (number < this.#through && !this.gone.has(number)) this.#gone += 1;
    this.gone.set(number, true);
    this.held.set(number, false);
  }

  async #hasAllBlocks(header: CID): Promise<boolean> {
    const blocks = await this.#init.blocksOf(header);
    if (blocks === undefined) return false;
    for (const cid of blocks) if (!(await this.#init.has(cid))) return false;
    return true;
  }
}
