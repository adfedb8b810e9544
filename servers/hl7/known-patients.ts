/** The inbox's data on patients whose care has ended and who are no longer in the server's index. */
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import type { InboxFile } from './inbox-file.ts';

const PATIENT_NAME = 'patient';
/**
 * How long after a discharge results are still expected, plus a day because care is noted daily. Cultures and
 * pathology can take weeks.
 */
const LATE_RESULT_MS_MAX = (31 + 1) * DAY_MS;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS identities (identity TEXT PRIMARY KEY, slot TEXT NOT NULL, patient BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS subjects (id INTEGER PRIMARY KEY REFERENCES waiting ON DELETE CASCADE, patient BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS in_care (number TEXT PRIMARY KEY, atMs INTEGER NOT NULL) STRICT, WITHOUT ROWID;
`;

/** Remembers which patients the messages belong to. Patients are identified by hex id. */
export class KnownPatients {
  readonly #file: InboxFile;

  constructor(file: InboxFile) {
    this.#file = file;
    file.exec(SCHEMA);
  }

  /** Stores the patient that each identity has matched. See `identitiesOf`. */
  remember(matches: ReadonlyMap<string, string>): void {
    const file = this.#file;
    const changed = [...matches].filter(([identity, patient]) => this.patientWith([identity]) !== patient);
    if (changed.length === 0) return;
    file.transaction(() => {
      for (const [identity, patient] of changed)
        file.run(
          'INSERT OR REPLACE INTO identities VALUES (?, ?, ?)',
          file.blind(identity),
          file.blind(patient),
          this.#seal(patient),
        );
    });
  }

  /** The patient whom one of these identities has matched before. */
  patientWith(identities: readonly string[]): string | undefined {
    const sql = 'SELECT patient FROM identities WHERE identity IN (SELECT value FROM json_each(?))';
    return this.#unseal(this.#file.all<Row>(sql, this.#file.blindAll(identities))[0]);
  }

  forget(patient: string): void {
    this.#file.erase('DELETE FROM identities WHERE slot = ?', this.#file.blind(patient));
  }

  /** The patient whom a waiting message is known to be about. */
  subjectOf(id: number): string | undefined {
    return this.#unseal(this.#file.all<Row>('SELECT patient FROM subjects WHERE id = ?', id)[0]);
  }

  /** One page of the waiting messages whose patient is known, in the order of their ids. */
  subjectsAfter(id: number, limit: number): { id: number; patient: string | undefined }[] {
    return this.#file
      .all<Row & { id: number }>('SELECT * FROM subjects WHERE id > ? ORDER BY id LIMIT ?', id, limit)
      .map((row) => ({ id: row.id, patient: this.#unseal(row) }));
  }

  setSubject(id: number, patient: string): void {
    const sql = 'INSERT OR REPLACE INTO subjects SELECT id, ? FROM waiting WHERE id = ?';
    this.#file.run(sql, this.#seal(patient), id);
  }

  /**
   * Records that the patients with these labels are in care now, and deletes the entries of patients whose
   * care ended too long ago.
   */
  noteInCare(labels: Iterable<string>): void {
    const [file, nowMs] = [this.#file, Date.now()];
    file.unsynced(() => {
      file.run(
        'INSERT OR REPLACE INTO in_care SELECT value, ? FROM json_each(?)',
        nowMs,
        file.blindAll(labels),
      );
      file.erase('DELETE FROM in_care WHERE atMs < ?', nowMs - LATE_RESULT_MS_MAX);
    });
  }

  /** Whether a patient with one of these labels was in care so recently that results may still come. */
  wasInCare(labels: Iterable<string>): boolean {
    const sql = 'SELECT 1 FROM in_care WHERE number IN (SELECT value FROM json_each(?)) AND atMs >= ?';
    return this.#file.get(sql, this.#file.blindAll(labels), Date.now() - LATE_RESULT_MS_MAX) !== undefined;
  }

  #seal(patient: string): Uint8Array {
    return this.#file.seal(PATIENT_NAME, fromHex(patient));
  }

  #unseal(row: Row | undefined): string | undefined {
    const patient = this.#file.unseal(PATIENT_NAME, row?.patient);
    return patient && toHex(patient);
  }
}

interface Row {
  readonly patient: Uint8Array;
}
