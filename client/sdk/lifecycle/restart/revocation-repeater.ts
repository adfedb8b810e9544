import { SerialQueue } from '#base';
import { equalBytes } from '#crypto';
import { STATE, WITHHOLD_RECORDS_MAX, type Bodies } from '#consensus/ledger';
import { ClientError, isOutsideScope, ledgerRefusalOf } from '#node/api';
import { chunks, uniqueIds } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isOutage } from '../../network/transport/retry.ts';
import { isAbandoned, isLater } from '../../network/ledger/position.ts';
import type { JournalEntry } from '../../network/journal/journal-entry.ts';
import { inspectRevocation, isJobChange, isOpposite } from '../../network/journal/revocations.ts';
import {
  JOURNAL_AGE_MS_MAX,
  type JournalPart,
  type JournalRow,
  type WriteJournal,
} from '../../network/journal/write-journal.ts';
import type { ClientCore } from '../phr-client.ts';

/** Backoff after a failed attempt, so that a network that cannot commit does not delay every read. */
const RETRY_MS = 30_000;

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

  /** Runs once for each term. @returns whether the ledger may have changed meanwhile @throws when it must be run again */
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
    const { connection } = this.#createCore();
    const { clock, state } = connection;
    for (const entry of entries) {
      const verdict = await inspectRevocation(entry, { connection, keptHeight: entry.height, options });
      const isExpired = entry.term === state.term && clock.now() - entry.timeMs > JOURNAL_AGE_MS_MAX;
      if (verdict === 'in-force')
        await this.#journal.add({ ...entry, term: state.term, height: state.newestHeight });
      else if (verdict === 'superseded' || isExpired) await this.#journal.dropUnconfirmed(entry);
    }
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
    const core = this.#createCore();
    const { connection, client } = core;
    const restarts = await connection.state.restarts(options);
    const changes = (await this.#journal.rows('changes', from)).flatMap((row) => row.open() ?? []);
    changes.push(...entries.filter(isJobChange));
    const keptHeightOf = (entry: JournalEntry): number =>
      restarts.find(({ term }) => term > entry.term)?.height ?? 0;
    const patients: Uint8Array[] = [];
    const teams: Uint8Array[] = [];
    const erasures: JournalEntry[] = [];
    for (const entry of entries.filter((one) => isAbandoned(one, restarts))) {
      if (changes.some((change) => isLater(change, entry) && isOpposite(entry, change))) continue;
      const keptHeight = keptHeightOf(entry);
      const inspect = () => inspectRevocation(entry, { connection, keptHeight, options });
      // If the restart has also undone the sender's right to see the patient, the report lists the entry as still to do.
      const verdict = await inspect().catch((error: unknown) => {
        if (!isOutsideScope(error)) throw error;
      });
      if (verdict === undefined || verdict === 'superseded') continue;
      if (verdict !== 'in-force') {
        patients.push(...(await patientsOf(core, entry, options)));
        if (isJobChange(entry)) teams.push(entry.body['team'] as Uint8Array);
        // A refusal is not proven, and another tab may have sent it first, so check the state. A job change
        // may have been sent for only some of its people.
        const isDone = (await send(core, entry, verdict, options)) && !isJobChange(entry);
        if (!isDone && (await inspect()) !== 'in-force') continue;
      }
      if (entry.kind === 'record.erase') erasures.push(entry);
      else await this.#journal.put({ ...entry, isRepeated: true });
    }
    for (const team of uniqueIds(teams))
      await client.teams.renewKey(team, options).catch((error: unknown) => {
        // If this fails, the pages remind the team's leads to renew the key.
        if (!(error instanceof ClientError)) throw error;
      });
    // An erasure stays due until its summaries are gone, because no later writer would erase them.
    await eraseSummaries(core, erasures, options);
    for (const entry of erasures)
      if (!(await isCorrectedSince(core, entry, keptHeightOf(entry), options)))
        await this.#journal.put({ ...entry, isRepeated: true });
    for (const patient of uniqueIds(patients)) {
      try {
        await client.care.renewKeys(patient, options);
        await client.emergencies.refresh(patient, options);
      } catch (error) {
        // The sender may lack the patient's keys. The next writer then renews them before writing.
        if (!(error instanceof ClientError)) throw error;
      }
    }
  }
}

const dueIn = (rows: readonly JournalRow[], term: number): JournalEntry[] =>
  rows.flatMap((row) => (row.term < term ? (row.open() ?? []) : [])).filter(({ isRepeated }) => !isRepeated);

/** @returns false when it is refused */
async function send(
  { client }: ClientCore,
  { kind }: JournalEntry,
  body: object,
  options: CallOptions,
): Promise<boolean> {
  try {
    if (kind === 'person.erase')
      await client.erasure.erasePerson((body as { patient: Uint8Array }).patient, {
        ...options,
        leaveDuplicates: true,
      });
    else if (kind === 'record.withhold') {
      const marks = body as Bodies['record.withhold'];
      for (const records of chunks(marks.records, WITHHOLD_RECORDS_MAX))
        await client.submit(kind, { ...marks, records }, options);
    } else await client.submit(kind, body as never, options);
    return true;
  } catch (error) {
    const isForbidden = error instanceof ClientError && error.api?.code === 'forbidden';
    if (!isForbidden && ledgerRefusalOf(error) === undefined) throw error;
    return false;
  }
}

/** Erases the summaries that may quote the erased records. @throws if it was interrupted */
async function eraseSummaries(
  { client, connection: { state } }: ClientCore,
  erasures: readonly JournalEntry[],
  options: CallOptions,
): Promise<void> {
  const ids = erasures.flatMap(({ body }) => body['records'] as Bodies['record.erase']['records']);
  if (ids.length === 0) return;
  const erased = await state.entries(STATE.record, ids, options);
  for (const patient of uniqueIds(erased.map((one) => one.patient))) {
    const own = erased.filter((one) => equalBytes(one.patient, patient));
    await client.erasure.finishSeries(patient, options, own).catch((error: unknown) => {
      if (!(error instanceof ClientError) || error.code === 'aborted' || isOutage(error)) throw error;
    });
  }
}

/** Whether a correction from after the restart still shows an erased entry. Nobody has agreed to erase that one. */
async function isCorrectedSince(
  { connection: { state } }: ClientCore,
  { body }: JournalEntry,
  keptHeight: number,
  options: CallOptions,
): Promise<boolean> {
  const erased = await state.entries(STATE.record, body['records'] as Uint8Array[], options);
  const ids = erased.flatMap(({ amendedBy }) => amendedBy ?? []);
  return (await state.entries(STATE.record, ids, options)).some(
    ({ height, erasedHeight }) => height > keptHeight && erasedHeight === null,
  );
}

/** The patient, if any, whose keys and emergency summary depend on this revocation. */
async function patientsOf(
  { connection: { state } }: ClientCore,
  { body: { patient, grant, device } }: JournalEntry,
  options: CallOptions,
): Promise<Uint8Array[]> {
  if (device instanceof Uint8Array)
    return (await state.entries(STATE.person, [device], options)).flatMap(({ owner }) => owner ?? []);
  if (grant instanceof Uint8Array)
    return (await state.entries(STATE.grant, [grant], options)).map((found) => found.patient);
  return patient instanceof Uint8Array ? [patient] : [];
}
