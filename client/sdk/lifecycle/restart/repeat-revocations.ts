/** The work of `RevocationRepeater`. Loaded only if its journal has something to repeat or to confirm. */
import { equalBytes } from '#crypto';
import { STATE, WITHHOLD_RECORDS_MAX, type Bodies } from '#consensus/ledger';
import { ClientError, isOutsideScope, ledgerRefusalOf } from '#node/api';
import { chunks, uniqueIds } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isOutage } from '../../network/transport/retry.ts';
import { isAbandoned, isLater } from '../../network/ledger/position.ts';
import type { JournalEntry } from '../../network/journal/journal-entry.ts';
import { isJobChange } from '../../network/journal/revocation-kinds.ts';
import { inspectRevocation, isOpposite } from '../../network/journal/revocations.ts';
import {
  JOURNAL_AGE_MS_MAX,
  type JournalPart,
  type WriteJournal,
} from '../../network/journal/write-journal.ts';
import type { ClientCore } from '../phr-client.ts';

/** Journals the revocations whose answers were lost, if they are in force. */
export async function confirmRevocations(
  { connection }: ClientCore,
  journal: WriteJournal,
  entries: readonly JournalEntry[],
  options: CallOptions,
): Promise<void> {
  const { clock, state } = connection;
  for (const entry of entries) {
    const verdict = await inspectRevocation(entry, { connection, keptHeight: entry.height, options });
    const isExpired = entry.term === state.term && clock.now() - entry.timeMs > JOURNAL_AGE_MS_MAX;
    if (verdict === 'in-force') await journal.add({ ...entry, term: state.term, height: state.newestHeight });
    else if (verdict === 'superseded' || isExpired) await journal.dropUnconfirmed(entry);
  }
}

export async function repeatRevocations(
  core: ClientCore,
  journal: WriteJournal,
  { entries, from }: { readonly entries: readonly JournalEntry[]; readonly from: JournalPart },
  options: CallOptions,
): Promise<void> {
  const { connection, client } = core;
  const restarts = await connection.state.restarts(options);
  const changes = (await journal.rows('changes', from)).flatMap((row) => row.open() ?? []);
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
    else await journal.put({ ...entry, isRepeated: true });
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
      await journal.put({ ...entry, isRepeated: true });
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
