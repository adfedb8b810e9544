import type { CID } from '#crypto';
import { searchTagsOf, wordsOf } from '#crypto/words';
import type { Provisional } from '#consensus/ledger';
import { assertProof, TagTable, type LaneRange } from '#node/api';

/** Of each writer at first, when only what is new is wanted, and when all is. */
const RECENT_RECORDS = 4;
const FIRST_RECORDS = 256;

interface SequenceRange {
  from: number;
  to: number;
}
const lengthOf = ({ from, to }: SequenceRange): number => to - from;

/** How much of each lane is wanted, from its end: what was anchored since then, and no more than so many records. */
export interface LogWindow {
  readonly sinceMs: number;
  readonly records: number;
  /** Takes the whole of each lane that has a record in the window. */
  readonly isLaneWhole?: boolean;
  /** Nothing before this sequence. */
  readonly from?: number;
}

export const WHOLE_LOG: LogWindow = { sinceMs: 0, records: Number.POSITIVE_INFINITY };

/** A record as its anchor names it, and the block that holds the anchor. */
export interface LogRecord {
  readonly id: Uint8Array;
  readonly header: CID;
  readonly sequence: number;
  readonly previous: Uint8Array | null;
  readonly height: number;
  readonly timeMs: number;
  /** Of the patient's keyring, as the writer had it. */
  readonly kitSerial: number;
  /** Whether the anchor shows that the record is listed. Parts of files are not, and look like records with few words. */
  readonly isSurelyListed: boolean;
  /** By which the index has it, of what is provisional. */
  readonly tag?: Uint8Array;
}

/** A lane as plain data, for the device's cache. */
export interface SavedLane {
  readonly writer: Uint8Array;
  readonly isDevice: boolean;
  readonly records: readonly LogRecord[];
  readonly tags: Uint8Array;
  readonly missing: SequenceRange[];
  readonly passedOver: readonly SequenceRange[];
  readonly length: number;
  readonly provisional: Provisional;
}

const NOTHING_PROVISIONAL: Provisional = { from: null, replaced: 0 };

/** What one writer anchored for one patient. The ledger counts a lane, so that nothing of it can be left out. */
export class LaneLog {
  readonly writer: Uint8Array;
  readonly isDevice: boolean;
  /** By sequence. */
  readonly records: LogRecord[] = [];
  #tags = new TagTable();
  /** Stretches that are not here yet: anchors come to each from its end. */
  #missing: SequenceRange[] = [];
  /** Places of what was replaced: nothing is there, as the anchor behind each says. */
  readonly #passedOver: SequenceRange[] = [];
  #length = 0;
  #provisional = NOTHING_PROVISIONAL;

  constructor(writer: Uint8Array, isDevice: boolean) {
    this.writer = writer;
    this.isDevice = isDevice;
  }

  static restore(saved: SavedLane): LaneLog {
    const lane = new LaneLog(saved.writer, saved.isDevice);
    for (const record of saved.records) lane.records[record.sequence] = record;
    // The copy is aligned, which the decoder's view may not be.
    lane.#tags = TagTable.from(new Int32Array(Uint8Array.from(saved.tags).buffer));
    lane.#missing = saved.missing;
    lane.#passedOver.push(...saved.passedOver);
    lane.#length = saved.length;
    lane.#provisional = saved.provisional;
    return lane;
  }

  save(): SavedLane {
    return {
      writer: this.writer,
      isDevice: this.isDevice,
      records: Object.values(this.records),
      tags: new Uint8Array(this.#tags.entries().buffer),
      missing: this.#missing,
      passedOver: this.#passedOver,
      length: this.#length,
      provisional: this.#provisional,
    };
  }

  get length(): number {
    return this.#length;
  }

  /** Of the records that are here. */
  get tags(): TagTable {
    return this.#tags;
  }

  /** As the ledger counts it now. */
  growTo(length: number, provisional = NOTHING_PROVISIONAL): void {
    const { from, replaced } = this.#provisional;
    if (from !== null && replaced !== provisional.replaced) this.#drop(from);
    this.#provisional = provisional;
    if (length <= this.#length) return;
    this.#missing.push({ from: this.#length, to: length });
    this.#length = length;
  }

  /** What was provisional has been replaced: the places are asked for again. */
  #drop(from: number): void {
    this.records.length = Math.min(this.records.length, from);
    this.#tags = this.#tags.before(from);
    this.#missing = this.#missing.filter((one) => one.from < from);
    for (const one of this.#missing) one.to = Math.min(one.to, from);
    this.#length = from;
  }

  /** The first provisional record; null when there is none. */
  get provisionalFrom(): number | null {
    return this.#provisional.from;
  }

  /** How many of its places are known. */
  get known(): number {
    return this.#missing.reduce((left, one) => left - lengthOf(one), this.#length);
  }

  /** How many of its records are here. */
  get size(): number {
    return this.#passedOver.reduce((left, one) => left - lengthOf(one), this.known);
  }

  /** What to ask for next until everything within reach is here: the newest that is missing. */
  missing({ records, from: first = 0, ...window }: LogWindow): LaneRange[] {
    const isWhole = window.isLaneWhole === true && this.#timeAt(this.#length - 1, 0) >= window.sinceMs;
    const sinceMs = isWhole ? 0 : window.sinceMs;
    const newest = this.#missing.toSorted((a, b) => b.to - a.to)[0];
    if (newest === undefined || newest.to <= first) return [];
    const behind = this.#passedOver.find(({ from }) => from === newest.to)?.to ?? newest.to;
    const here = this.#passedOver.reduce(
      (left, one) => (one.from >= newest.to ? left - lengthOf(one) : left),
      this.#length - newest.to,
    );
    if (this.#timeAt(behind) < sinceMs || here >= records) return [];
    // The ranges grow, because nobody knows how far back the window reaches, and the newest must not wait for a long answer.
    const fetched = this.#length - newest.to;
    const count =
      sinceMs === 0
        ? Math.max(FIRST_RECORDS, fetched)
        : Math.max(RECENT_RECORDS, fetched, Math.min(3 * fetched, FIRST_RECORDS));
    return [{ writer: this.writer, from: Math.max(newest.from, newest.to - count), to: newest.to }];
  }

  /** The first sequence of the records at the end that were anchored since then. */
  since(sinceMs: number): number {
    let first = this.#length;
    for (;;) {
      const before = this.#passedOver.find(({ to }) => to === first)?.from ?? first;
      if (before === 0 || this.#timeAt(before - 1, 0) < sinceMs) return first;
      first = before - 1;
    }
  }

  #timeAt(sequence: number, otherwise = Number.POSITIVE_INFINITY): number {
    return this.records[sequence]?.timeMs ?? otherwise;
  }

  /** How many records before `end` have the keyword with this key: the next one takes that place. */
  placesOf(keywordKey: Uint8Array, end = this.#length): number {
    const key = wordsOf(keywordKey);
    for (let n = 0; ; n += 1) {
      const sequence = this.tags.find(searchTagsOf(key, n), 0);
      if (sequence < 0 || sequence >= end) return n;
    }
  }

  /**
   * Records of one anchor, in order, with their tags; `replaced`: how many before them it took the place of.
   * @throws ClientError `proof-invalid` when they are not the next
   */
  take(records: readonly LogRecord[], tags: readonly (readonly Uint8Array[])[], replaced = 0): void {
    const [start, last] = [records[0]?.sequence ?? 0, records.at(-1)?.sequence ?? 0];
    const first = start - replaced;
    const range = this.#missing.find(({ from, to }) => to === last + 1 && from <= first);
    assertProof(range !== undefined && last - start === records.length - 1, 'lane not whole');
    if (replaced > 0) this.#passedOver.push({ from: first, to: start });
    for (const [i, record] of records.entries()) {
      this.records[record.sequence] = record;
      for (const tag of tags[i] ?? []) this.tags.add(wordsOf(tag), 0, record.sequence);
    }
    range.to = first;
    if (range.from === first) this.#missing = this.#missing.filter((one) => one !== range);
  }
}
