/** Compares a device's journal with the ledger after a restart by agreement. Loaded only if there was one. */
import { toHex } from '#crypto';
import { STATE, type NetworkRestart } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { uniqueBy, uniqueIds } from '../../network/collections.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import { isAbandoned, isLater, type Position } from '../../network/ledger/position.ts';
import { patientLogCacheFor } from '../../records/search/record-log.ts';
import { readVisibleEntries } from '../../network/ledger/visible-entries.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { PERSON_FIELDS, type JournalEntry, type JournalRecord } from '../../network/journal/journal-entry.ts';
import { findLostRecords, findUnavailable, type LossReason } from '../../network/journal/lost-records.ts';
import { isJobChange } from '../../network/journal/revocation-kinds.ts';
import { isOpposite, isScopedMark } from '../../network/journal/revocations.ts';
import {
  JOURNAL_AGE_MS_MAX,
  revocationId,
  type JournalRow,
  type WriteJournal,
} from '../../network/journal/write-journal.ts';
import type { LostRecord, RestartReport, RestartSpan, UndoneChange } from './restarts.ts';

interface ReportInit {
  readonly restarts: readonly NetworkRestart[];
  readonly newest: NetworkRestart;
  /** The term up to which restarts were dismissed. */
  readonly dismissed: number;
}

export class RestartReporter {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** See `Restarts.check`. */
  async report(
    { restarts, newest, dismissed }: ReportInit,
    options: CallOptions & { readonly all?: boolean },
  ): Promise<RestartReport | undefined> {
    const { clock, journal, keys, repeater, state } = this.#connection;
    const isUndone = (position: Position): boolean =>
      position.term < newest.term && isAbandoned(position, restarts);
    const self = await state.entry(STATE.person, keys.id, options);
    if (self?.status === 'pending') {
      // An applicant may not check anything on the ledger. If her approval was undone, so was all that followed.
      const undone = opened((await allRows(journal)).filter(isUndone));
      return undone.length === 0 ? undefined : journalReport(newest.term, undone, false);
    }
    await repeater?.run(newest.term, options);

    const { erased, ...changes } = await this.#undoneChanges(isUndone, options);
    const lost = await this.#lostRecords(newest, isUndone, options);
    const ids = uniqueIds(lost.map(({ patient }) => patient));
    const patients = ids.length === 0 ? [] : await readVisibleEntries(state, STATE.person, ids, options);
    for (const { id, status } of patients) if (status === 'revoked') erased.add(toHex(id));
    const lostRecords = lost.filter(
      ({ recordId, patient }) => !erased.has(toHex(recordId)) && !erased.has(toHex(patient)),
    );
    if (options.all === true) lostRecords.push(...(await this.#scan(lostRecords, options)));
    const isAffected =
      changes.isTruncated || lostRecords.length + changes.repeated.length + changes.toRedo.length > 0;
    const isRelevant = ({ height, timeMs }: NetworkRestart): boolean =>
      clock.now() - timeMs < JOURNAL_AGE_MS_MAX && (self?.registeredHeight ?? 0) <= height;
    const shown = restarts.filter(
      (one) => one.term > dismissed && (isAffected || options.all === true || isRelevant(one)),
    );
    if (shown.length === 0) return undefined;
    const spans = await mapConcurrently(shown, (restart) => this.#spanOf(restart, options));
    return { term: newest.term, restarts: spans, lostRecords, ...changes };
  }

  /** See `Restarts.dismiss`. */
  async dismiss(term: number, options: CallOptions): Promise<void> {
    const { journal, repeater, state } = this.#connection;
    const restarts = (await state.restarts(options)).filter((restart) => restart.term <= term);
    const newest = restarts.at(-1);
    if (newest?.term !== term) return;
    await repeater?.run(term, options);
    await journal.setMark('dismissed', newest);
    await journal.forgetPruned(term);
    for (const row of await allRows(journal))
      if (row.term < term && isAbandoned(row, restarts)) await journal.delete(row);
    for (const entry of await journal.unconfirmed())
      if (entry.term < term) await journal.dropUnconfirmed(entry);
  }

  /** Scans this person's lanes for unavailable records that are not in `known`. */
  async #scan(known: readonly LostRecord[], options: CallOptions): Promise<LostRecord[]> {
    const connection = this.#connection;
    const { id } = connection.keys;
    const wards = await readCountedList(connection, 'wards-of', id, options);
    const patients = await readCountedList(connection, 'patients-of', id, options);
    const lost: LostRecord[] = [];
    for (const patient of uniqueIds([id, ...wards, ...patients])) {
      if ((await connection.state.entry(STATE.person, patient, options))?.status === 'revoked') continue;
      const { records } = await patientLogCacheFor(connection).own(patient, options, async () => 0);
      const missing = await findUnavailable(
        connection,
        records.map((record) => record.id),
        options,
      );
      for (const { recordId } of known) missing.delete(toHex(recordId));
      for (const { id: recordId, timeMs: savedAtMs } of records)
        if (missing.has(toHex(recordId))) lost.push({ recordId, patient, savedAtMs, reason: 'unavailable' });
    }
    return lost;
  }

  async #spanOf(restart: NetworkRestart, options: CallOptions): Promise<RestartSpan> {
    if (restart.height === 0) return { ...restart, sinceMs: this.#connection.genesis.timeMs };
    const { header } = await new CertifiedBlocks(this.#connection).block(restart.height, options);
    return { ...restart, sinceMs: header.time };
  }

  /** The first check after a restart looks for every journalled record, and later ones only for those that were missing. */
  async #lostRecords(
    newest: NetworkRestart,
    isUndone: (position: Position) => boolean,
    options: CallOptions,
  ): Promise<LostRecord[]> {
    const { journal } = this.#connection;
    const isChecked = (await journal.mark('checked')).term >= newest.term;
    const entries = opened(await journal.rows('records')).filter(
      (entry) => entry.term < newest.term && (!isChecked || entry.hasLosses === true || isUndone(entry)),
    );
    const ids = entries.flatMap(({ records = [] }) => records.map(({ recordId }) => recordId));
    const reasons = (await findLostRecords(this.#connection, ids, options)).values();
    const lost: LostRecord[] = [];
    for (const entry of entries) {
      // A provisional record also leaves the ledger when its device replaces it.
      const mayBeReplaced = entry.body['provisional'] === true && !isUndone(entry);
      const found = (entry.records ?? []).flatMap((record) => {
        const reason = reasons.next().value;
        // Do not report a file's parts. The record that describes the file is saved after them, and is
        // reported instead.
        const isExplained = reason === 'undone' && (mayBeReplaced || record.isFilePart === true);
        return reason === undefined || isExplained ? [] : lostRecord(entry, record, reason);
      });
      if (found.length > 0 && entry.hasLosses !== true && !isUndone(entry))
        await journal.put({ ...entry, hasLosses: true });
      lost.push(...found);
    }
    if (!isChecked) await journal.setMark('checked', newest);
    // A record that was sent again may be in the journal twice.
    return [...new Map(lost.map((one) => [toHex(one.recordId), one])).values()];
  }

  async #undoneChanges(isUndone: (position: Position) => boolean, options: CallOptions) {
    const { journal, state } = this.#connection;
    const revocations = opened((await journal.rows('revocations')).filter(isUndone));
    // Do not ask the person to repeat a grant that was later revoked.
    const stands = (change: JournalEntry): boolean =>
      perPerson(change).some(
        (part) => !revocations.some((one) => isLater(one, part) && isOpposite(one, part)),
      );
    const changes = opened((await journal.rows('changes')).filter(isUndone)).filter(stands);
    const latest = uniqueBy(revocations, (one) => toHex(revocationId(one)));
    const unrepeated = latest.filter((one) => !one.isRepeated && (!isJobChange(one) || stands(one)));
    const unanswered = (await journal.unconfirmed()).filter(({ term }) => term < state.term);
    const describe = (entries: readonly JournalEntry[]): Promise<UndoneChange[]> =>
      mapConcurrently(
        entries.filter((one) => !isScopedMark(one)).toSorted((a, b) => a.timeMs - b.timeMs),
        async (entry) => {
          const id = idIn(entry.body['grant']);
          const [grant] = id ? await readVisibleEntries(state, STATE.grant, [id], options) : [];
          return undoneChange({ ...entry, body: { ...grant, ...entry.body } });
        },
      );
    const isUnreadable = (await allRows(journal)).some((row) => isUndone(row) && row.open() === undefined);
    return {
      erased: new Set(
        revocations
          .filter(({ kind }) => kind === 'record.erase')
          .flatMap(({ body }) => (body['records'] ?? []) as Uint8Array[])
          .map(toHex),
      ),
      repeated: await describe(revocations.filter(({ isRepeated }) => isRepeated)),
      toRedo: await describe([...changes, ...unrepeated, ...unanswered]),
      isTruncated: isUnreadable || (await journal.pruned()).some(isUndone),
    };
  }

  /**
   * The report for keys that the node does not know. If a certified restart followed their registration,
   * every write since was undone.
   */
  async lockedOutReport(options: CallOptions): Promise<RestartReport | undefined> {
    const { journal, state } = this.#connection;
    await state.fetchHead(options);
    const all = opened(await allRows(journal)).toSorted((a, b) => a.term - b.term || a.height - b.height);
    const from = all.findLastIndex(({ kind }) => kind === 'person.register' || kind === 'person.rotate-keys');
    if (from < 0 || all.some(({ term }) => term >= state.term)) return undefined;
    if ((await journal.mark('checked')).term >= state.term) return undefined;
    // Writes from just before the keys changed may be undone too.
    return journalReport(state.term, all.slice(from), from > 0);
  }
}

/** The report for journal entries that are all known to be undone. */
const journalReport = (
  term: number,
  entries: readonly JournalEntry[],
  isTruncated: boolean,
): RestartReport => ({
  term,
  restarts: [],
  lostRecords: entries.flatMap((entry) =>
    (entry.records ?? [])
      .filter(({ isFilePart }) => !isFilePart)
      .map((one) => lostRecord(entry, one, 'undone')),
  ),
  repeated: [],
  toRedo: entries.filter(({ records }) => records === undefined).map(undoneChange),
  isTruncated,
});

const opened = (rows: readonly JournalRow[]): JournalEntry[] => rows.flatMap((row) => row.open() ?? []);

const allRows = async (journal: WriteJournal): Promise<JournalRow[]> =>
  (await Promise.all([journal.rows('records'), journal.rows('revocations'), journal.rows('changes')])).flat();

/** Splits a cover or a team's new members, because each person's access is ended separately. */
function perPerson(change: JournalEntry): JournalEntry[] {
  const field = change.kind === 'team.change' ? 'members' : 'doctors';
  const ids = change.body[field] as Uint8Array[] | undefined;
  return ids?.map((id) => ({ ...change, body: { ...change.body, [field]: [id] } })) ?? [change];
}

const idIn = (value: unknown): Uint8Array | undefined => (value instanceof Uint8Array ? value : undefined);

const lostRecord = (entry: JournalEntry, record: JournalRecord, reason: LossReason): LostRecord => ({
  ...record,
  patient: entry.body['patient'] as Uint8Array,
  savedAtMs: entry.timeMs,
  reason,
});

const undoneChange = ({ kind, timeMs, body }: JournalEntry): UndoneChange => ({
  kind,
  savedAtMs: timeMs,
  patient: idIn(body['patient']),
  person: PERSON_FIELDS.map((name) => idIn(body[name])).find(Boolean),
});
