import { concatBytes, decode, encode, uint64 } from '#crypto';
import { encodeHeader, transactionPaths } from '#consensus';
import {
  readEndedWith,
  readPerson,
  readsOf,
  type AnchorBody,
  type DecodedTransaction,
  type LedgerState,
} from '#consensus/ledger';
import { committedTransactionFields, ERASURE_LANE, erasurePosition, type LaneRange } from '#node/api';
import type { LedgerStore, PrivateRow } from '#storage';
import { SECURE_DELETE_PENDING } from '../retention/block-retention.ts';
import { ChainIndexer } from './chain-indexer.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';
import { decodeBlockCached } from '../ledger/block-cache.ts';

/**
 * patient | writer | last sequence, descending -> the anchor's position in the chain (see `Place`).
 * Erasures are stored under the reserved writer `ERASURE_LANE`.
 */
const LOG = 'record-log';
/** A byte range within a block. */
type Span = readonly [at: number, length: number];
/**
 * Locates an anchor: its block's height, the byte ranges of the header and the transaction, and its Merkle
 * proof. If the anchor replaced provisional records, `replacedFrom` is their first sequence, and readers skip
 * them.
 */
type Place = readonly [
  height: number,
  header: Span,
  transaction: Span,
  index: number,
  count: number,
  path: readonly Uint8Array[],
  replacedFrom?: number,
];
const PLACE_BYTES_MAX = 2048;
/** Whether a row is a CBOR array. An earlier release stored the anchors themselves, as CBOR maps. */
const isPlace = (row: Uint8Array): boolean => (row[0] ?? 0) >> 5 === 4;

const SEQUENCE_BYTES = 8;
const ROWS_AT_ONCE = 64;

export interface RecordLogInit {
  store: Pick<LedgerStore, 'blockAt' | 'get' | 'range' | 'writeSoon'>;
  clock: Clock;
  logger: Logger;
  state(): LedgerState;
  height(): number;
  decode(wire: Uint8Array): DecodedTransaction;
}

/**
 * Every patient's anchors by lane, newest first. A client downloads the whole log to search on its own
 * device. The log is derived from the committed blocks, and is rebuilt if it is missing.
 */
export class RecordLog {
  readonly #init: RecordLogInit;
  readonly #rows: ChainIndexer;

  constructor(init: RecordLogInit) {
    this.#init = init;
    this.#rows = new ChainIndexer({ ...init, name: LOG, rowsOf: (found) => this.#rowsOf(found) });
  }

  stop(): void {
    this.#rows.stop();
  }

  /** The last height that has been indexed. */
  through(): number {
    return this.#rows.through();
  }

  /** Schedules indexing. Call it at start-up and after each commit. */
  wake(): void {
    this.#rows.wake();
  }

  /**
   * Returns the anchors that cover the requested ranges, newest first within each, up to `bytesMax` in total
   * but at least one if any exists. Returns undefined while the index is catching up.
   */
  read(patient: Uint8Array, stretches: readonly LaneRange[], bytesMax: number): Uint8Array[] | undefined {
    // Catch up first: clients can already prove the newest commit from the state, so the log must include it.
    if (!this.#rows.indexNextBlocks()) return undefined;
    const found: Uint8Array[] = [];
    let bytes = 0;
    for (const stretch of stretches) {
      for (const anchor of this.#anchors(patient, stretch)) {
        bytes += anchor.length;
        if (found.length > 0 && bytes > bytesMax) return found;
        found.push(anchor);
      }
    }
    return found;
  }

  *#anchors(patient: Uint8Array, { writer, from, to }: LaneRange): Generator<Uint8Array> {
    const lane = concatBytes(patient, writer);
    for (let last = to - 1; last >= from;) {
      const rows = this.#init.store.range(LOG, lane, ROWS_AT_ONCE, concatBytes(lane, countedDown(last)));
      for (const [key, row] of rows) {
        // Skip an anchor that was replaced by the newer anchor returned just before it.
        if (sequenceIn(key) > last) continue;
        last = sequenceIn(key);
        if (last < from) return;
        const place = isPlace(row) ? (decode(row, PLACE_BYTES_MAX) as Place) : undefined;
        yield place === undefined ? row : this.#anchorAt(place);
        last = (place?.[6] ?? last) - 1;
      }
      if (rows.length < ROWS_AT_ONCE) return;
    }
  }

  /** Encodes the anchor with its inclusion proof, in the form that clients expect. */
  #anchorAt([height, header, transaction, index, count, path]: Place): Uint8Array {
    const found = this.#init.store.blockAt(height);
    if (found === undefined) throw new Error(`no block ${height}`);
    const part = ([at, length]: Span): Uint8Array => found.block.subarray(at, at + length);
    const place = { index, count, path: [...path] };
    const { certificate } = found;
    return encode(
      committedTransactionFields({
        transaction: part(transaction),
        header: part(header),
        certificate,
        place,
      }),
    );
  }

  #rowsOf({ block }: { block: Uint8Array }): PrivateRow[] {
    const { header: head, transactions } = decodeBlockCached(block);
    const bytes = Buffer.from(block.buffer, block.byteOffset, block.length);
    let end = 0;
    const next = (part: Uint8Array): Span => {
      const at = bytes.indexOf(part, end);
      end = at + part.length;
      return [at, part.length];
    };
    const header = next(encodeHeader(head));
    let paths: Uint8Array[][] | undefined;
    return transactions.flatMap((wire, index): PrivateRow[] => {
      const span = next(wire);
      const { transaction, hash } = this.#init.decode(wire);
      if (transaction.kind === 'person.erase') {
        const { patients } = readEndedWith(readsOf(this.#init.state()), hash);
        for (const patient of [transaction.body.patient, ...patients]) this.#forget(patient);
      }
      if (transaction.kind !== 'record.anchor' && transaction.kind !== 'record.erase') return [];
      const { patient } = transaction.body;
      if (this.#isPatientErased(patient)) return [];
      paths ??= transactionPaths(transactions);
      const path = paths[index] ?? [];
      const place: Place = [head.height, header, span, index, transactions.length, path];
      const from = transaction.kind === 'record.anchor' ? replacedFrom(transaction.body) : undefined;
      const [writer, last] =
        transaction.kind === 'record.erase'
          ? [ERASURE_LANE, erasurePosition(head.height, index)]
          : [transaction.sender, transaction.body.records.at(-1)?.sequence ?? 0];
      return [
        [
          LOG,
          concatBytes(patient, writer, countedDown(last)),
          encode(from === undefined ? place : [...place, from]),
        ],
      ];
    });
  }

  #isPatientErased(patient: Uint8Array): boolean {
    return readPerson(readsOf(this.#init.state()), patient)?.status === 'revoked';
  }

  #forget(patient: Uint8Array): void {
    const { store } = this.#init;
    for (;;) {
      const rows = store.range(LOG, patient, ROWS_AT_ONCE);
      if (rows.length === 0) break;
      store.writeSoon(rows.map(([key]) => [LOG, key, null]));
    }
    store.writeSoon([SECURE_DELETE_PENDING]);
  }
}

/** The sequence of the first record that an anchor replaced, if any. */
const replacedFrom = ({ records, replaces = [] }: AnchorBody): number | undefined =>
  replaces.length === 0 ? undefined : (records[0]?.sequence ?? 0) - replaces.length;

/** Encodes a sequence so that keys sort from newest to oldest. */
const countedDown = (sequence: number): Uint8Array => uint64(Number.MAX_SAFE_INTEGER - sequence);

function sequenceIn(key: Uint8Array): number {
  const view = new DataView(key.buffer, key.byteOffset + key.length - SEQUENCE_BYTES);
  return Number.MAX_SAFE_INTEGER - Number(view.getBigUint64(0));
}
