import { closeSync, openSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import {
  concatBytes,
  DRAFT_BYTES_MAX,
  draftKeys,
  draftSlot,
  openDraft,
  sealDraft,
  toHex,
  utf8,
  type DraftKeys,
  type PersonKeys,
} from '#crypto';
import { REPORT_RECORDS_MAX } from '#consensus/ledger';
import type { Origin } from '#client/clinical';
import type { ExportSpool, Hit, RecordContent } from '#client/sdk';
import { UsageError } from '../../command.ts';

/** https://www.sqlite.org/rescode.html#busy */
const SQLITE_BUSY = 5;
/** The payload size of one box. The first byte of each box is a flag that says whether another follows. */
const PIECE_BYTES = DRAFT_BYTES_MAX - 1;

/** The spool file in which an export to this file keeps its opened records. */
export const exportSpoolPath = (file: string): string => `${file}.phr-export`;

/**
 * Stores the records that an export has opened so far, by name, so that an interrupted export fetches only
 * the rest. It is encrypted like the user's drafts, so no plaintext is left behind and no other user's run
 * can read it.
 */
export class FileSpool implements ExportSpool {
  readonly batchSize = REPORT_RECORDS_MAX;
  readonly #file: string;
  readonly #keys: DraftKeys;
  readonly #ground: string;
  readonly #database: DatabaseSync;
  readonly #get: StatementSync;
  readonly #put: StatementSync;

  /**
   * @param grant the grant used for the export. Records that were opened under a different grant, or without
   * one, are opened again and get their own audit lines.
   * @throws UsageError if another export is using the file, or it is not a spool file
   */
  constructor(file: string, { root, id }: Pick<PersonKeys, 'root' | 'id'>, grant?: Uint8Array) {
    this.#file = file;
    this.#keys = draftKeys(root, id);
    this.#ground = grant === undefined ? '' : toHex(grant);
    closeSync(openSync(file, 'a', 0o600));
    this.#database = new DatabaseSync(file);
    try {
      this.#database.exec(`
        PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE;
        CREATE TABLE IF NOT EXISTS boxes (slot BLOB PRIMARY KEY, box BLOB NOT NULL) STRICT; COMMIT`);
    } catch (error) {
      this.#database.close();
      const isBusy = error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY;
      throw isBusy ? new UsageError('another export to this path is running') : this.#damaged();
    }
    this.#get = this.#database.prepare('SELECT box FROM boxes WHERE slot = ?');
    this.#put = this.#database.prepare('INSERT OR REPLACE INTO boxes VALUES (?, ?)');
  }

  get isEmpty(): boolean {
    return this.#database.prepare('SELECT 1 FROM boxes').get() === undefined;
  }

  load(hit: Hit): RecordContent | undefined {
    const bytes = this.get(spoolKey(hit));
    return bytes && decodeRecord(hit, bytes);
  }

  save(records: readonly RecordContent[]): void {
    this.put(records.map((record) => [spoolKey(record.hit), encodeRecord(record)]));
  }

  /** @throws UsageError when it is damaged */
  get(name: string): Uint8Array | undefined {
    const pieces: Uint8Array[] = [];
    try {
      for (let isMore = true; isMore;) {
        const slot = this.#slotOf(name, pieces.length);
        const box = this.#get.get(slot)?.['box'];
        if (box === undefined && pieces.length === 0) return undefined;
        const piece = openDraft(this.#keys, slot, box as Uint8Array);
        pieces.push(piece.subarray(1));
        isMore = piece[0] === 1;
      }
    } catch {
      throw this.#damaged();
    }
    return concatBytes(...pieces);
  }

  /** Stores all entries atomically, even across a crash. */
  put(all: Iterable<readonly [name: string, bytes: Uint8Array]>): void {
    this.#database.exec('BEGIN');
    for (const [name, bytes] of all) {
      for (let i = 0, isMore = true; isMore; i += 1) {
        const end = (i + 1) * PIECE_BYTES;
        isMore = end < bytes.length;
        const piece = concatBytes(Uint8Array.of(Number(isMore)), bytes.subarray(i * PIECE_BYTES, end));
        const slot = this.#slotOf(name, i);
        this.#put.run(slot, sealDraft(this.#keys, slot, piece));
      }
    }
    this.#database.exec('COMMIT');
  }

  close({ isKept }: { isKept: boolean }): void {
    this.#database.close();
    if (!isKept) rmSync(this.#file, { force: true });
  }

  #slotOf(name: string, piece: number): Uint8Array {
    return draftSlot(this.#keys, `export/${this.#ground}/${name}/${piece}`);
  }

  #damaged(): UsageError {
    return new UsageError(`${basename(this.#file)} is damaged: delete it, and run the export again`);
  }
}

const spoolKey = ({ header }: Hit): string => `record/${toHex(header.bytes)}`;

/**
 * Encodes a u16 header length, the header, then the resource. The header is the media type, with the origin
 * on a second line.
 */
function encodeRecord({ mediaType, resource, origin }: RecordContent): Uint8Array {
  const type = utf8(
    mediaType.replaceAll('\n', ' ') + (origin === undefined ? '' : `\n${JSON.stringify(origin)}`),
  );
  return concatBytes(Uint8Array.of(type.length >> 8, type.length & 0xff), type, resource);
}

function decodeRecord(hit: Hit, bytes: Uint8Array): RecordContent {
  const end = 2 + (((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0));
  const [mediaType = '', origin] = new TextDecoder().decode(bytes.subarray(2, end)).split('\n');
  const record = { hit, mediaType, resource: bytes.subarray(end) };
  // The origin was checked when the record was opened, and the box is authenticated.
  return origin === undefined ? record : { ...record, origin: JSON.parse(origin) as Origin };
}
