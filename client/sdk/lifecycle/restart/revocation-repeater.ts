import { SerialQueue } from '#base';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { JournalEntry } from '../../network/journal/journal-entry.ts';
import type { JournalPart, JournalRow, WriteJournal } from '../../network/journal/write-journal.ts';
import type { ClientCore } from '../phr-client.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

/** Backoff after a failed attempt, so that a network that cannot commit does not delay every read. */
const RETRY_MS = 30_000;

const loadWork = () => import('./repeat-revocations.ts').catch(throwUnreachable);

/** Resubmits the revocations and erasures that a restart has undone, including those whose answers were lost. */
export class RevocationRepeater {
  readonly #journal: WriteJournal;
  readonly #createCore: () => ClientCore;
  readonly #queue = new SerialQueue();
  #doneTerm = 0;
  #retryAtMs = 0;

  /**
   * @param createCore makes a client with separate queues, because the calls that wait for the repeater block
   * their own queues
   */
  constructor(journal: WriteJournal, createCore: () => ClientCore) {
    this.#journal = journal;
    this.#createCore = createCore;
  }

  /**
   * Runs once for each term.
   * @returns whether the ledger may have changed meanwhile
   * @throws when it must be run again
   */
  async run(term: number, options: CallOptions): Promise<boolean> {
    return await this.#queue.run(() => this.#runOnce(term, options));
  }

  /** Like `run`, but never throws, because it runs on behalf of an unrelated call. */
  async attempt(term: number, { signal }: CallOptions): Promise<boolean> {
    if (term <= this.#doneTerm) return false;
    return await this.#queue.run(async () => {
      if (performance.now() < this.#retryAtMs) return false;
      try {
        return await this.#runOnce(term, signal ? { signal } : {});
      } catch {
        if (signal?.aborted !== true) this.#retryAtMs = performance.now() + RETRY_MS;
        return false;
      }
    });
  }

  /**
   * Looks on the ledger for the revocations whose answers were lost, and journals those that are in force. The others
   * are never repeated, because the person was not told that they had succeeded. It never throws.
   */
  async confirmUnanswered({ signal }: CallOptions): Promise<void> {
    if (!this.#journal.isConfirmationDue) return;
    this.#journal.isConfirmationDue = false;
    // After a failure the entries remain, for the client's next start.
    await this.#confirmAll(signal ? { signal } : {}).catch(() => undefined);
  }

  async #confirmAll(options: CallOptions): Promise<void> {
    const entries = await this.#journal.unconfirmed();
    if (entries.length === 0) return;
    await (await loadWork()).confirmRevocations(this.#createCore(), this.#journal, entries, options);
  }

  async #runOnce(term: number, options: CallOptions): Promise<boolean> {
    if (term <= this.#doneTerm) return true;
    const rows = await this.#journal.rows('revocations').catch(async (error: unknown) => {
      // Those in memory must not wait for the store, because they end with this client.
      const unstored = dueIn(await this.#journal.rows('revocations', 'unstored'), term);
      if (unstored.length > 0) await this.#repeatAll(unstored, 'unstored', options);
      throw error;
    });
    const earlier = dueIn(rows, term);
    if (earlier.length > 0) await this.#repeatAll(earlier, 'all', options);
    this.#doneTerm = term;
    return earlier.length > 0;
  }

  async #repeatAll(entries: readonly JournalEntry[], from: JournalPart, options: CallOptions): Promise<void> {
    await (await loadWork()).repeatRevocations(this.#createCore(), this.#journal, { entries, from }, options);
  }
}

const dueIn = (rows: readonly JournalRow[], term: number): JournalEntry[] =>
  rows.flatMap((row) => (row.term < term ? (row.open() ?? []) : [])).filter(({ isRepeated }) => !isRepeated);
