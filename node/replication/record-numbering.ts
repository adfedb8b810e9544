import { concatBytes, equalBytes, uint32, utf8, type CID } from '#crypto';
import {
  anchoredIn,
  readPerson,
  readRecord,
  readsOf,
  type DecodedTransaction,
  type LedgerState,
} from '#consensus/ledger';
import { decodeBlockCached } from '../ledger/block-cache.ts';
import { startTimeSlice } from '../runtime/clock.ts';
import type { LedgerStore, PrivateRow } from '#storage';

/** number -> record id. */
const NUMBERED = 'record-numbers';
/** record id -> number, for provisional records, which are no longer in the state once they are replaced. */
const PROVISIONAL = 'record-numbers-provisional';
/** The last height processed, and the number of records up to it. */
const PROGRESS = 'record-numbers-through';
const CHAIN = utf8('chain');

export interface RecordNumberingInit {
  readonly store: Pick<LedgerStore, 'blockAt' | 'get' | 'writeSoon'>;
  readonly height: () => number;
  readonly state: () => LedgerState;
  readonly decode: (wire: Uint8Array) => DecodedTransaction;
  /** Whether a block was erased, by its digest. */
  readonly isErased: (digest: Uint8Array) => boolean;
}

/** A record that must be retained. */
export interface RetainedRecord {
  readonly patient: Uint8Array;
  readonly header: CID;
}

/**
 * Numbers the records in chain order, which is the same on every node. Nodes can therefore report what they
 * hold with one bit for each record.
 */
export class RecordNumbering {
  readonly #init: RecordNumberingInit;
  #through: number;
  /** The last result of `numberOf`. Callers usually ask for the records of an anchor in order. */
  #lastFound = -1;
  #count: number;

  constructor(init: RecordNumberingInit) {
    this.#init = init;
    const row = init.store.get(PROGRESS, CHAIN);
    const view = row && new DataView(row.buffer, row.byteOffset);
    this.#through = view?.getUint32(0) ?? 0;
    this.#count = view?.getUint32(4) ?? 0;
  }

  /** Records numbered so far: 0 to `count` - 1. */
  get count(): number {
    return this.#count;
  }

  /**
   * Processes up to `blocksMax` more blocks. Returns true if it made progress and is still behind the head.
   */
  advance(blocksMax: number): boolean {
    const { store, height } = this.#init;
    const end = Math.min(height(), this.#through + blocksMax);
    const rows: PrivateRow[] = [];
    let last = this.#through;
    let count = this.#count;
    for (; last < end; last += 1) {
      const found = store.blockAt(last + 1);
      if (found === undefined) break;
      for (const { id, isProvisional } of this.#anchoredIn(found.block)) {
        const number = uint32(count++);
        rows.push([NUMBERED, number, id]);
        if (isProvisional) rows.push([PROVISIONAL, id, number]);
      }
    }
    if (last === this.#through) return false;
    // No fsync is needed: if a power cut loses these rows, it also loses the progress, and the same numbers
    // are assigned again.
    store.writeSoon([...rows, [PROGRESS, CHAIN, concatBytes(uint32(last), uint32(count))]]);
    this.#through = last;
    this.#count = count;
    return last < height();
  }

  /** Advances for one time slice. Errors are ignored, because the next `advance` hits them again. */
  follow(): void {
    const isOver = startTimeSlice();
    try {
      while (this.advance(1) && !isOver());
    } catch {
      // The failed step wrote nothing, so it is safe to retry.
    }
  }

  /** The record with this number; undefined if it or its patient was erased. */
  record(number: number): RetainedRecord | undefined {
    const { store, state, isErased } = this.#init;
    const id = store.get(NUMBERED, uint32(number));
    const record = id && readRecord(this.#get, id);
    if (record === undefined || record.erasedHeight !== null) return undefined;
    if (isErased(record.header.multihash.digest)) return undefined;
    const { patient, header } = record;
    return readPerson(readsOf(state()), patient)?.status === 'revoked' ? undefined : { patient, header };
  }

  /** Finds a record's number by binary search on its height, since numbers increase with height. */
  numberOf(id: Uint8Array): number | undefined {
    const height = readRecord(this.#get, id)?.height;
    if (height === undefined) return this.#replaced(id);
    const next = this.#lastFound + 1;
    if (next < this.#count && equalBytes(this.idOf(next), id)) return (this.#lastFound = next);
    let [low, high] = [0, this.#count];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#heightOf(middle) < height) low = middle + 1;
      else high = middle;
    }
    for (let number = low; number < this.#count && this.#heightOf(number) === height; number += 1) {
      if (equalBytes(this.idOf(number), id)) return (this.#lastFound = number);
    }
    return undefined;
  }

  /** The number of a replaced provisional record. It is needed only once, so its row is deleted. */
  #replaced(id: Uint8Array): number | undefined {
    const { store } = this.#init;
    const row = store.get(PROVISIONAL, id);
    if (row === undefined) return undefined;
    store.writeSoon([[PROVISIONAL, id, null]]);
    return new DataView(row.buffer, row.byteOffset).getUint32(0);
  }

  readonly #get = (key: Uint8Array): Uint8Array | undefined => this.#init.state().get(key);

  idOf(number: number): Uint8Array {
    return this.#init.store.get(NUMBERED, uint32(number)) ?? new Uint8Array(0);
  }

  #heightOf(number: number): number {
    // A replaced record is not in the state, so use the height of the next record that is.
    for (let at = number; at < this.#count; at += 1) {
      const height = readRecord(this.#get, this.idOf(at))?.height;
      if (height !== undefined) return height;
    }
    return Number.POSITIVE_INFINITY;
  }

  #anchoredIn(block: Uint8Array): { id: Uint8Array; isProvisional: boolean }[] {
    return decodeBlockCached(block).transactions.flatMap((wire) => {
      const { transaction } = this.#init.decode(wire);
      if (transaction.kind !== 'record.anchor') return [];
      const isProvisional = transaction.body.provisional === true;
      return anchoredIn(transaction).map(({ recordId: id }) => ({ id, isProvisional }));
    });
  }
}
