import { RECORD_NONCE_BYTES, recordIdOf, sha256, toHex, utf8 } from '#crypto';
import { faultBound } from '#consensus';
import { readRecord, stateKeys } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { QueuedRecord, UploadedRecord, Uploader, UploadInit } from './seal-and-upload.ts';

interface FingerprintedRecord {
  record: QueuedRecord;
  /** A hash of the content. Undefined if the caller is responsible for sending it only once. */
  readonly key: string | undefined;
  /** The record's id, if it was sent before and got no response. */
  readonly doubtful: Uint8Array | undefined;
}

/**
 * Remembers uploads that got no response. Sending the same content again reuses its nonce, so the record is
 * not written twice if the ledger already has it.
 */
export class IdempotentUploader {
  readonly #connection: Connection;
  readonly #uploader: Pick<Uploader, 'upload'>;
  readonly #nonces: Map<string, Uint8Array>;

  constructor(connection: Connection, uploader: Pick<Uploader, 'upload'>) {
    this.#connection = connection;
    this.#nonces = connection.unansweredNonces;
    this.#uploader = uploader;
  }

  /** See `Uploader.upload`. */
  async upload(init: UploadInit, options: CallOptions = {}): Promise<UploadedRecord[]> {
    const all = this.#addressed(init);
    const alreadyAnchored = await this.#anchored(all, options);
    const left = all.filter((one) => !alreadyAnchored.has(one)).map(({ record }) => record);
    for (const [{ record }, one] of alreadyAnchored) {
      await this.#connection.submission.acknowledgeFound(init.patient, one.recordId, record);
      init.onUploaded?.(one);
    }
    const fresh = left.length === 0 ? [] : await this.#uploader.upload({ ...init, records: left }, options);
    for (const { key } of all) if (key !== undefined) this.#nonces.delete(key);
    const next = fresh.values();
    return all.flatMap((one) => alreadyAnchored.get(one) ?? next.next().value ?? []);
  }

  #addressed({ patient, records }: UploadInit): FingerprintedRecord[] {
    const { backend, keys } = this.#connection;
    const seen = new Map<string, number>();
    return records.map((record) => {
      const { resource, category, month, nonce, amends } = record;
      if (nonce !== undefined || amends !== undefined || !(resource instanceof Uint8Array))
        return { record, key: undefined, doubtful: undefined };
      const content = `${toHex(patient)}/${category}/${month}/${toHex(sha256(resource))}`;
      // Identical content that appears twice in one call is stored as two records.
      const time = seen.get(content) ?? 0;
      seen.set(content, time + 1);
      const key = toHex(sha256(utf8(`${content}/${time}`)));
      const known = this.#nonces.get(key);
      const own = known ?? backend.random(RECORD_NONCE_BYTES);
      this.#nonces.set(key, own);
      const doubtful = known && recordIdOf(patient, keys.id, known);
      return { record: { ...record, nonce: own }, key, doubtful };
    });
  }

  async #anchored(
    all: readonly FingerprintedRecord[],
    options: CallOptions,
  ): Promise<Map<FingerprintedRecord, UploadedRecord>> {
    const doubtful = all.filter((one) => one.doubtful !== undefined);
    if (doubtful.length === 0) return new Map();
    const { state, genesis } = this.#connection;
    const ids = doubtful.flatMap((one) => one.doubtful ?? []);
    const { get } = await state.read(ids.map(stateKeys.record), options);
    // Use the minimum number of receipts that the ledger accepts for an anchor as a lower bound.
    const holders = faultBound(genesis.institutions.length) + 1;
    return new Map(
      doubtful.flatMap((one, i) => {
        const recordId = ids[i];
        const entry = recordId && readRecord(get, recordId);
        if (recordId === undefined || entry === undefined) return [];
        // The record has been erased since, so sending it again means storing a new one.
        if (entry.erasedHeight !== null) {
          const nonce = this.#connection.backend.random(RECORD_NONCE_BYTES);
          one.record = { ...one.record, nonce };
          if (one.key !== undefined) this.#nonces.set(one.key, nonce);
          return [];
        }
        const { header, sequence, height } = entry;
        const { screening } = one.record;
        return [
          [one, { recordId, header, sequence, height, holders, ...(screening && { screening }) }] as const,
        ];
      }),
    );
  }
}
