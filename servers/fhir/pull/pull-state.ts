/**
 * The persistent state of a recurring pull. It holds ids, hashes and times, but no names or clinical content.
 */
import { SqliteFile } from '../../sqlite-file.ts';
import { PullError } from './remote-server.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS copies (key TEXT PRIMARY KEY, local TEXT, subject TEXT, patient TEXT, digest TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS versions (key TEXT PRIMARY KEY, ms INTEGER, run INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS withdrawals (local TEXT PRIMARY KEY, key TEXT, patient TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS former_devices (key TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS problems (item TEXT PRIMARY KEY, reason TEXT, detail TEXT, run INTEGER) WITHOUT ROWID;`;

export const PULL_PROBLEMS = {
  'unmatched-patient': 'patients without a certain match here',
  'of-unmatched-patient': 'resources of patients who are not matched',
  'needs-full-pull': 'patients whose match has changed, so that their earlier records need --full',
  'no-patient': 'resources that do not refer to exactly one patient',
  unsupported: 'resources of a type that is not stored',
  conflict: 'changes that would undo a change made here to an allergy, medicine or condition',
  refused: 'resources that our server refused',
  attachment: 'resources that were stored without an attached file',
  'missing-drug': 'medicines that were stored without the Medication that names them',
  'not-withdrawn': 'copies that should be withdrawn, but are still here',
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
type Setting = 'feed' | 'run' | 'since' | 'full-export' | 'incremental-export';

/** Changes are durable after `commit` or `close`. */
export class PullState {
  readonly #database: SqliteFile;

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
    const run = Number(this.get('run'));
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
  queueWithdrawal({ key, local, patient }: Copy): void {
    this.#database.run('REPLACE INTO withdrawals VALUES (?, ?, ?)', local, key, patient);
    if (key.startsWith('Device/')) this.#database.run('REPLACE INTO former_devices VALUES (?)', key);
    this.forget(key);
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

  beginRun(): void {
    this.set('run', String(Number(this.get('run') ?? 0) + 1));
  }

  report(item: string, reason: PullProblem['reason'], detail = ''): void {
    this.#database.run(
      'REPLACE INTO problems VALUES (?, ?, ?, ?)',
      item,
      reason,
      detail,
      Number(this.get('run')),
    );
  }

  resolve(item: string): void {
    this.#database.run('DELETE FROM problems WHERE item = ?', item);
  }

  /**
   * Clears the problems from earlier runs that have one of these reasons, because this run has checked for
   * them again.
   */
  resolveEarlier(reasons: readonly string[]): void {
    for (const reason of reasons)
      this.#database.run(
        'DELETE FROM problems WHERE reason = ? AND run < ?',
        reason,
        Number(this.get('run')),
      );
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
