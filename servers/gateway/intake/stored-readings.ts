import { AppHistory } from '../queue/app-history.ts';
import type { QueueDatabase } from '../queue/database.ts';
import { DiskCipher } from '../queue/disk-encryption.ts';
import type { StreamObject } from '../upload/stream.ts';
import type { FlaggedReading } from './device-reading.ts';

/** The owner of these rows in the queue. Every lane's name has a slash, so none can take them with it. */
const OWNER = 'stored';

/**
 * Remembers which readings of a patient's apps the ledger has, whichever address received them. An app that is
 * connected again resends whole days, which would raise acknowledged alerts again and bring erased readings
 * back. A reading counts only once it is stored, so one that a disconnection discarded is accepted again.
 */
export class StoredReadings {
  readonly #file: QueueDatabase;
  readonly #history: AppHistory;

  /** @param root of the gateway's account, which outlives the keys of an enrolment */
  constructor(file: QueueDatabase, root: Uint8Array) {
    this.#file = file;
    this.#history = new AppHistory(file, OWNER, new DiskCipher(root));
  }

  /** @param patient in hex */
  add(patient: string, objects: readonly StreamObject[], nowMs: number): void {
    this.#file.transaction(() => {
      for (const [source, own] of Map.groupBy(objects, ({ stream }) => stream.source)) {
        const readings = own.flatMap(({ stream: { code, flags }, samples }) =>
          samples.map((sample) => ({ ...sample, n: 0, code, flags })),
        );
        this.#history.add(`${patient}/${source}`, readings, nowMs, () => true);
      }
    });
  }

  /** The readings that are not stored yet. */
  missing(patient: string, source: string, readings: readonly FlaggedReading[]): FlaggedReading[] {
    return this.#history.unknown(`${patient}/${source}`, readings);
  }

  /** Forgets everything, because a restart of the network may have lost any of it. */
  clear(): void {
    this.#file.transaction(() => this.#file.run('DELETE FROM app_history WHERE lane = ?', OWNER));
  }
}
