/** Storage for an export's opened records, which it reads several times. */
import { toHex } from '#crypto';
import type { Hit } from '../../records/search/search.ts';
import type { RecordContent } from '../../records/store/versions.ts';

/** Storage for the decrypted records of an export. A record that it already has is not opened again. */
export interface ExportSpool {
  /** How many records are opened before they are saved. A multiple of 64 needs the fewest audit lines. */
  readonly batchSize: number;
  load(hit: Hit): RecordContent | undefined;
  save(records: readonly RecordContent[]): void;
}

export class MemorySpool implements ExportSpool {
  readonly batchSize = 1024;
  readonly #records = new Map<string, RecordContent>();

  get size(): number {
    return this.#records.size;
  }

  load(hit: Hit): RecordContent | undefined {
    return this.#records.get(toHex(hit.recordId));
  }

  save(records: readonly RecordContent[]): void {
    for (const record of records) this.#records.set(toHex(record.hit.recordId), record);
  }
}
