import { randomInt } from 'node:crypto';
import { concatBytes, equalBytes, uint32, utf8, type CID } from '#crypto';
import { absentIfUnreadable, type LedgerStore, type PrivateRow } from '#storage';
import type { RecordNumbering } from './record-numbering.ts';
import { RecordBitmap, sectionCount } from './record-bitmap.ts';

/** section -> bits of `held`, then of `gone`, as they were written down last. */
const SEEN = 'copies-seen';
/** There as long as the node is stopped: how many records had been looked at, and how many of them were gone. */
const STOPPED = 'copies-seen-through';
const KEY = utf8('all');
/** The same counts, which stay while it runs. */
const NOTED = utf8('noted');
/** Of what was held then: a twentieth that was lost since shows in these but for one time in thousands. */
const SAMPLES = 256;
const NONE = new Uint8Array(0);

export interface LocalInventoryInit {
  readonly rows: Pick<LedgerStore, 'get' | 'write'>;
  readonly numbering: Pick<RecordNumbering, 'count' | 'advance' | 'record' | 'numberOf'>;
  readonly has: (cid: CID) => Promise<boolean>;
  /** Every block of a record, header first; undefined when header or list of its body is not here, or damaged. */
  readonly blocksOf: (header: CID) => Promise<readonly CID[] | undefined>;
}

/**
 * Which records lie here whole, as the disk says. Looking at all of them takes minutes for a million, so a node writes
 * down what it knows. After a crash, or when the disk has lost some, it looks again, and says meanwhile what it knew: else the
 * others would give it up and copy all that it has.
 */
export class LocalInventory {
  readonly held = new RecordBitmap();
  /** Erased, or of patients who left: nobody is to hold them. */
  readonly gone = new RecordBitmap();
  readonly #init: LocalInventoryInit;
  #through = 0;
  #gone = 0;
  /** Records that are to be looked at once more. */
  #again = { from: 0, to: 0 };
  /** Hashes of the sections as the rows have them. */
  #written: Uint8Array[] = [];

  constructor(init: LocalInventoryInit) {
    this.#init = init;
  }

  /** Records looked at so far, from 0 on. */
  get through(): number {
    return this.#through;
  }

  /** Records looked at that are to be kept. */
  get living(): number {
    return this.#through - this.#gone;
  }

  /** Writes down what has changed, for the next start. */
  keep(isStopping: boolean): void {
    const hashes = Array.from({ length: sectionCount(this.#through) }, (_, i) => this.#hashOf(i));
    const sections = hashes.flatMap((hash, i): PrivateRow[] => {
      if (equalBytes(hash, this.#written[i] ?? NONE)) return [];
      return [[SEEN, uint32(i), concatBytes(this.held.section(i), this.gone.section(i))]];
    });
    if (sections.length === 0 && !isStopping) return;
    const counts = concatBytes(uint32(this.#through), uint32(this.#gone));
    const isSure = isStopping && this.#again.from >= this.#again.to;
    this.#init.rows.write([...sections, [STOPPED, NOTED, counts], [STOPPED, KEY, isSure ? counts : null]]);
    this.#written = hashes;
  }

  #hashOf(section: number): Uint8Array {
    return concatBytes(this.held.hashOf(section), this.gone.hashOf(section));
  }

  /** Takes over what was written down, if the disk is still like that. */
  async recall(): Promise<void> {
    const { rows, numbering } = this.#init;
    const stopped = rows.get(STOPPED, KEY);
    const counts = stopped ?? rows.get(STOPPED, NOTED);
    if (counts === undefined) return;
    // After a crash it is not to be found.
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

  /** Looks at the next records until `isOver`. Gives whether there are others. */
  async examine(isOver: () => boolean): Promise<boolean> {
    const { numbering } = this.#init;
    while (this.#through < numbering.count) {
      if (isOver()) return true;
      await this.look(this.#through);
      this.#through += 1;
    }
    for (let again = this.#again; again.from < again.to; again = this.#again) {
      if (isOver()) return true;
      await this.look(again.from);
      again.from += 1;
    }
    return false;
  }

  /** The disk may have lost more than one record. */
  markSuspect(): void {
    this.#again = { from: 0, to: this.#through };
  }

  /** The disk is not the one that was written down. */
  #forget(): void {
    this.#again = { from: 0, to: 0 };
    this.#through = 0;
    this.#gone = 0;
    this.gone.clear();
  }

  /** Looks on the disk for one record. Gives whether it is here. */
  async look(number: number): Promise<boolean> {
    const record = this.#init.numbering.record(number);
    if (record === undefined) {
      this.erased(number);
      return false;
    }
    // A bucket that is away says nothing about what it holds.
    const isHere = (await this.#isWhole(record.header).catch(absentIfUnreadable)) ?? this.held.has(number);
    this.held.set(number, isHere);
    return isHere;
  }

  erased(number: number): void {
    if (!this.gone.has(number)) this.#gone += 1;
    this.gone.set(number, true);
    this.held.set(number, false);
  }

  async #isWhole(header: CID): Promise<boolean> {
    const blocks = await this.#init.blocksOf(header);
    if (blocks === undefined) return false;
    for (const cid of blocks) if (!(await this.#init.has(cid))) return false;
    return true;
  }
}
