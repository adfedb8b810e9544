import { concatBytes, fromHex, toHex, uint64 } from '#crypto';
import { hashHeader } from '#consensus';
import { restoreState, type DecodedTransaction, type LedgerState } from '#consensus/ledger';
import {
  advanceListHead,
  decodeListHead,
  deriveDirectoryEntries,
  EMPTY_LIST_HEAD,
  encodeListHead,
} from '#node/api';
import type { LedgerStore, PrivateRow } from '#storage';
import { ChainIndexer } from './chain-indexer.ts';
import type { Clock } from '../runtime/clock.ts';
import { HeightRingBuffer } from '../ledger/height-ring-buffer.ts';
import type { Logger } from '../runtime/logger.ts';
import { decodeBlockCached } from '../ledger/block-cache.ts';

const NAME = 'directory';
/** list | position -> hash of the preceding entries | entry. */
const LINES = 'directory-lines';
/** list -> its head (entry count and digest). */
const ENDS = 'directory-ends';
/** Working data from which the lists are derived. */
const MEMORY = 'directory-memory';

const DIGEST_BYTES = 32;
/** Number of recent versions to keep. It covers the three seconds that a member's request may take, at 20 blocks a second. */
export const VERSIONS_MAX = 64;

/** The state of all lists after one block. */
export interface DirectoryVersion {
  readonly height: number;
  readonly blockHash: Uint8Array;
  /** The head of each list, in a Merkle map that provides a root and proofs. */
  readonly ends: LedgerState;
}

export interface DirectoryListsInit {
  store: Pick<LedgerStore, 'blockAt' | 'get' | 'list' | 'writeSoon'>;
  clock: Clock;
  logger: Logger;
  height(): number;
  decode(wire: Uint8Array): DecodedTransaction;
}

/**
 * Lists of people and of the decisions about them, which are not in the ledger's state. The lists are
 * append-only, and every node derives the same lists from the same blocks.
 */
export class DirectoryLists {
  readonly #init: DirectoryListsInit;
  readonly #rows: ChainIndexer;
  readonly #versions = new HeightRingBuffer<DirectoryVersion>(VERSIONS_MAX);
  #newest: DirectoryVersion;
  /** The block that is being indexed, and the list heads that it changed. */
  #next: { blockHash: Uint8Array; ends: PrivateRow[] } = { blockHash: EMPTY_LIST_HEAD.digest, ends: [] };

  constructor(init: DirectoryListsInit) {
    this.#init = init;
    this.#rows = new ChainIndexer({
      ...init,
      name: NAME,
      rowsOf: ({ block }) => this.#rowsOf(block),
      written: (height) => this.#remember(height),
    });
    const height = this.#rows.through();
    const found = init.store.blockAt(height);
    const blockHash = found ? hashHeader(decodeBlockCached(found.block).header) : EMPTY_LIST_HEAD.digest;
    this.#newest = { height, blockHash, ends: restoreState(init.store.list(ENDS)) };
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

  /** The lists after the newest block; undefined while the index is catching up. */
  newest(): DirectoryVersion | undefined {
    return this.#rows.indexNextBlocks() ? this.#newest : undefined;
  }

  /** The lists after a recent block; undefined for any other height. */
  at(height: number): DirectoryVersion | undefined {
    const newest = this.newest();
    return newest?.height === height ? newest : this.#versions.at(height);
  }

  /** Returns the entries from `from` up to but excluding `to`, and the hash of the entries before them. */
  read(list: Uint8Array, from: number, to: number): { before: Uint8Array; lines: Uint8Array[] } {
    const rows: Uint8Array[] = [];
    for (let at = from; at < to; at += 1) {
      const row = this.#init.store.get(LINES, lineKey(list, at));
      if (row === undefined) break;
      rows.push(row);
    }
    const lines = rows.map((row) => row.subarray(DIGEST_BYTES));
    return { before: rows[0]?.subarray(0, DIGEST_BYTES) ?? EMPTY_LIST_HEAD.digest, lines };
  }

  #rowsOf(bytes: Uint8Array): PrivateRow[] {
    const { store, decode } = this.#init;
    const { header, transactions } = decodeBlockCached(bytes);
    const remembered = new Map<string, Uint8Array>();
    const memory = {
      get: (key: Uint8Array) => remembered.get(toHex(key)) ?? store.get(MEMORY, key),
      set: (key: Uint8Array, value: Uint8Array) => void remembered.set(toHex(key), value),
    };
    const ends = new Map<string, PrivateRow>();
    const rows: PrivateRow[] = [];
    for (const { list, line } of deriveDirectoryEntries(transactions.map(decode), header, memory)) {
      const known = ends.get(toHex(list))?.[2] ?? this.#newest.ends.get(list);
      const end = known ? decodeListHead(known) : EMPTY_LIST_HEAD;
      rows.push([LINES, lineKey(list, end.count), concatBytes(end.digest, line)]);
      ends.set(toHex(list), [ENDS, list, encodeListHead(advanceListHead(end, line))]);
    }
    this.#next = { blockHash: hashHeader(header), ends: [...ends.values()] };
    const memories = [...remembered].map(([key, value]): PrivateRow => [MEMORY, fromHex(key), value]);
    return [...rows, ...ends.values(), ...memories];
  }

  #remember(height: number): void {
    const { blockHash, ends } = this.#next;
    const changed = ends.map(([, list, end]) => [list, end] as const);
    this.#newest = { height, blockHash, ends: this.#newest.ends.with(changed) };
    this.#versions.put(height, this.#newest);
  }
}

const lineKey = (list: Uint8Array, position: number): Uint8Array => concatBytes(list, uint64(position));
