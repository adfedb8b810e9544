/**
 * The persistent state of a recurring pull. It holds ids, hashes and times, but no names or clinical content.
 */
import { SqliteFile } from '../../sqlite-file.ts';
import type { StartedExport } from './export-client.ts';
import { PullError } from './remote-server.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS copies (key TEXT PRIMARY KEY, local TEXT, subject TEXT, patient TEXT, digest TEXT) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS copies_by_subject ON copies (subject);
  CREATE TABLE IF NOT EXISTS matches (key TEXT PRIMARY KEY, patient TEXT, is_surveyed INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS sightings (key TEXT PRIMARY KEY, run INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS marks (local TEXT PRIMARY KEY, key TEXT, patient TEXT, is_wanted INTEGER, is_done INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS versions (key TEXT PRIMARY KEY, ms INTEGER, run INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS withdrawals (local TEXT PRIMARY KEY, key TEXT, patient TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS former_devices (key TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS problems (item TEXT PRIMARY KEY, reason TEXT, detail TEXT, run INTEGER) WITHOUT ROWID;`;

/** The `_since` that requests everything again, including deletions. */
export const EARLIEST = '1970-01-02T00:00:00Z';

export const PULL_PROBLEMS = {
  'unmatched-patient': 'patients without a certain match here',
  'lost-patient':
    'patients who were matched before and no longer are, so that their new records are not stored',
  'of-unmatched-patient': 'resources of patients who are not matched',
  'needs-full-pull': 'patients whose match has changed, so that their earlier records need --full',
  'no-patient': 'resources that do not refer to exactly one patient',
  unsupported: 'resources of a type that is not stored',
  conflict: 'changes that would undo a change made here to an allergy, medicine or condition',
  refused: 'resources that our server refused',
  attachment: 'resources that were stored without an attached file',
  'missing-drug': 'medicines that were stored without the Medication that names them',
  'not-withdrawn': 'copies that should be withdrawn, but are still here',
  'not-at-source': 'copies that are now marked as no longer at the source',
  'not-marked': 'copies whose mark "no longer at the source" could not be set or removed',
  unreadable: 'lines or files that could not be read',
  'source-error': 'errors and warnings from the source',
} as const;

export interface PullProblem {
  /** `Type/id` at the source, or a place in an export. */
  readonly item: string;
  readonly reason: keyof typeof PULL_PROBLEMS;
  readonly detail: string;
}

/** Maps a source resource to its local copy. */
export interface Copy {
  /** `Type/id` at the source. */
  readonly key: string;
  /** `Type/id` on our server. */
  readonly local: string;
  /** `Patient/id` at the source and on our server. Both are empty for a shared resource. */
  readonly subject: string;
  readonly patient: string;
  /** Hash of the stored content; empty until our server has confirmed a write. */
  readonly digest: string;
}

type Withdrawal = Pick<Copy, 'key' | 'local' | 'patient'>;
export type ExportKind = 'full-export' | 'incremental-export';
type Setting = 'feed' | 'run' | 'since' | 'next-full' | 'failed-fulls' | ExportKind;

/** A copy whose tag "no longer at the source" is to be set or removed. */
export interface Mark extends Withdrawal {
  readonly isWanted: boolean;
}

/** An export that has been asked for, and not yet read to its end. */
export interface ExportJob extends StartedExport {
  /** Numbers the exports in the order in which they were asked for. */
  readonly run: number;
}

/** Changes are durable after `commit` or `close`. */
export class PullState {
  readonly #database: SqliteFile;
  /** The `run` of the export that is being read. */
  #run = 0;

  /** @param feed describes what is pulled, and where to. A state is valid for one feed only. */
  constructor(file: string, feed: string) {
    this.#database = new SqliteFile(file, `${SCHEMA} BEGIN`);
    const isUsed =
      this.get('since') !== undefined || this.#database.get('SELECT 1 FROM copies') !== undefined;
    const earlier = this.get('feed');
    if (earlier === feed) return;
    if (isUsed) {
      this.close();
      throw new PullError(`--state belongs to another pull (${earlier}): give each its own directory`);
    }
    this.set('feed', feed);
    this.set('full-export', undefined);
  }

  get(name: Setting): string | undefined {
    return this.#database.get('SELECT value FROM settings WHERE name = ?', name)?.['value']?.toString();
  }

  set(name: Setting, value: string | undefined): void {
    this.#database.run('REPLACE INTO settings VALUES (?, ?)', name, value ?? null);
    this.commit();
  }

  job(kind: ExportKind): ExportJob | undefined {
    const stored = this.get(kind);
    if (stored === undefined) return undefined;
    if (stored.startsWith('{')) return JSON.parse(stored) as ExportJob;
    // Releases up to 0.10.0 stored only the address, so that export's period is asked for again.
    const coveredMs = Date.parse(this.get('since') ?? EARLIEST);
    return this.addJob(kind, { address: stored, askedMs: Date.now(), coveredMs });
  }

  addJob(kind: ExportKind, started: StartedExport): ExportJob {
    const job = { ...started, run: Number(this.get('run') ?? 0) + 1 };
    this.set('run', String(job.run));
    this.set(kind, JSON.stringify(job));
    return job;
  }

  beginRun({ run }: ExportJob): void {
    this.#run = run;
  }

  /**
   * Notes that the current export mentions a resource.
   * @returns false if an export that was asked for later has done so, which happens while a full export is being made
   */
  noteSighting(key: string): boolean {
    if (Number(this.#database.get('SELECT run FROM sightings WHERE key = ?', key)?.['run']) > this.#run)
      return false;
    this.#database.run('REPLACE INTO sightings VALUES (?, ?)', key, this.#run);
    return true;
  }

  /** Whether the current export, or a later one, mentions a resource. */
  isSighted(key: string): boolean {
    return (
      this.#database.get('SELECT 1 FROM sightings WHERE key = ? AND run >= ?', key, this.#run) !== undefined
    );
  }

  /** The source's Patients who have copies here. */
  subjects(): string[] {
    return this.#database
      .all<{ subject: string }>("SELECT DISTINCT subject FROM copies WHERE subject != ''")
      .map(({ subject }) => subject);
  }

  copiesAbout(subject: string): Copy[] {
    return this.#database.all<Copy>('SELECT * FROM copies WHERE subject = ? AND key != subject', subject);
  }

  /** The patient whom a source's Patient matched last, even if that link has been lost. */
  lastMatch(key: string): string | undefined {
    const row =
      this.#database.get('SELECT patient FROM matches WHERE key = ?', key) ??
      // Releases up to 0.10.0 kept a lost link only in her copies.
      this.#database.get('SELECT patient FROM copies WHERE subject = ? ORDER BY key != subject', key);
    return row?.['patient']?.toString();
  }

  noteMatch(key: string, patient: string, isSurveyed = this.isSurveyed(key, patient)): void {
    this.#database.run('REPLACE INTO matches VALUES (?, ?, ?)', key, patient, Number(isSurveyed));
  }

  /** Whether the patient's record has been searched for copies that this state does not know. */
  isSurveyed(key: string, patient: string): boolean {
    const sql = 'SELECT 1 FROM matches WHERE key = ? AND patient = ? AND is_surveyed';
    return this.#database.get(sql, key, patient) !== undefined;
  }

  copyOf(key: string): Copy | undefined {
    return this.#database.get('SELECT * FROM copies WHERE key = ?', key) as Copy | undefined;
  }

  /** The copy that holds a downloaded file. */
  holderOf({ local }: Copy): Copy | undefined {
    return this.#database.get("SELECT * FROM copies WHERE local = ? AND key NOT LIKE 'Binary/%'", local) as
      | Copy
      | undefined;
  }

  remember({ key, local, subject, patient, digest }: Copy): void {
    this.#database.run('REPLACE INTO copies VALUES (?, ?, ?, ?, ?)', key, local, subject, patient, digest);
  }

  /**
   * Notes a version's time at the source, unless a newer version has arrived.
   * @param isIncremental a full export is compared only with itself, because the source may have been restored
   * @returns false if the version is outdated
   */
  noteVersion(key: string, ms: number, isIncremental: boolean): boolean {
    const run = this.#run;
    const last = this.#database.get('SELECT ms, run FROM versions WHERE key = ?', key);
    if (last && Number(last['ms']) > ms && (isIncremental || Number(last['run']) === run)) return false;
    this.#database.run('REPLACE INTO versions VALUES (?, ?, ?)', key, ms, run);
    return true;
  }

  forgetVersion(key: string): void {
    this.#database.run('DELETE FROM versions WHERE key = ?', key);
  }

  forget(key: string): void {
    this.#database.run('DELETE FROM copies WHERE key = ?', key);
  }

  /** The source reports a deletion only once, so it stays queued until our server has applied it. */
  queueWithdrawal({ key, local, patient }: Withdrawal): void {
    this.#database.run('REPLACE INTO withdrawals VALUES (?, ?, ?)', local, key, patient);
    if (key.startsWith('Device/')) this.#database.run('REPLACE INTO former_devices VALUES (?)', key);
    this.#database.run('DELETE FROM copies WHERE key = ? AND local = ?', key, local);
  }

  /** Whether a Device has left a patient. Its first id stays in her record, so nobody else can use that id. */
  isFormerDevice(key: string): boolean {
    return this.#database.get('SELECT 1 FROM former_devices WHERE key = ?', key) !== undefined;
  }

  nextWithdrawal(after = ''): Withdrawal | undefined {
    return this.#database.get('SELECT * FROM withdrawals WHERE local > ? ORDER BY local LIMIT 1', after) as
      | Withdrawal
      | undefined;
  }

  endWithdrawal(local: string): void {
    this.#database.run('DELETE FROM withdrawals WHERE local = ?', local);
    this.resolve(local);
  }

  /** Queues a copy's mark, unless it has been set before. A clinician may have removed it since. */
  queueMark({ key, local, patient }: Withdrawal): void {
    this.#database.run(
      'INSERT INTO marks VALUES (?, ?, ?, 1, 0) ON CONFLICT DO UPDATE SET is_done = is_done AND is_wanted, is_wanted = 1',
      local,
      key,
      patient,
    );
  }

  queueUnmark(local: string): void {
    this.#database.run('UPDATE marks SET is_wanted = 0, is_done = 0 WHERE local = ?', local);
  }

  pendingMarks(): Mark[] {
    return this.#database
      .all<Withdrawal & { wanted: number }>(
        'SELECT local, key, patient, is_wanted AS wanted FROM marks WHERE NOT is_done',
      )
      .map(({ local, key, patient, wanted }) => ({ local, key, patient, isWanted: wanted === 1 }));
  }

  endMark({ local, isWanted }: Pick<Mark, 'local' | 'isWanted'>): void {
    this.#database.run(
      isWanted ? 'UPDATE marks SET is_done = 1 WHERE local = ?' : 'DELETE FROM marks WHERE local = ?',
      local,
    );
  }

  report(item: string, reason: PullProblem['reason'], detail = ''): void {
    this.#database.run('REPLACE INTO problems VALUES (?, ?, ?, ?)', item, reason, detail, this.#run);
  }

  /** @param reason limits it to a problem with this reason */
  resolve(item: string, reason?: PullProblem['reason']): void {
    this.#database.run(
      'DELETE FROM problems WHERE item = ? AND reason = coalesce(?, reason)',
      item,
      reason ?? null,
    );
  }

  /**
   * Clears the problems from earlier runs that have one of these reasons, because this run has checked for
   * them again.
   */
  resolveEarlier(reasons: readonly string[]): void {
    for (const reason of reasons)
      this.#database.run('DELETE FROM problems WHERE reason = ? AND run < ?', reason, this.#run);
  }

  /** Every open problem, including those of earlier runs. */
  problems(): Iterable<PullProblem> {
    return this.#database
      .statement('SELECT item, reason, detail FROM problems')
      .iterate() as Iterable<unknown> as Iterable<PullProblem>;
  }

  commit(): void {
    this.#database.exec('COMMIT; BEGIN');
  }

  close(): void {
    if (this.#database.isTransaction) this.#database.exec('COMMIT');
    this.#database.close();
  }
}
