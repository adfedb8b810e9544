/** Finds the records of an upload that go into the inbox, whatever screening makes of them. */
import { toHex } from '#crypto';
import { readAcknowledgement, stateKeys } from '#consensus/ledger';
import {
  isArrival,
  isNoteOrFinding,
  isOldResult,
  isRecentWithdrawal,
  NEW_RESULT_KEYWORD,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readRoles } from '../../records/search/upheld.ts';
import type { QueuedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import { isClinician } from './is-clinician.ts';

interface ParsedUpload {
  readonly resources: readonly (Resource | undefined)[];
  readonly routine: readonly boolean[];
  readonly context: RecordContext;
}

/** Returns whether each record is an arrival. */
export async function findArrivals(
  connection: Connection,
  init: UploadInit,
  { resources, routine, context }: ParsedUpload,
  options: CallOptions,
): Promise<boolean[]> {
  // A version that only adds a label takes its predecessor's place in the inbox, if that still waits.
  const repeats = init.records.filter(
    ({ isDerived, urgent, keywords }) => isDerived && urgent && keywords.includes(NEW_RESULT_KEYWORD),
  );
  // A doctor may have acted on a result that its sender now withdraws.
  const withdrawals = init.records.filter(({ isRelayed }, i) => {
    const resource = resources[i];
    return isRelayed && resource && isRecentWithdrawal(resource, context);
  });
  const isReviewed = await readPredecessors(connection, [...repeats, ...withdrawals], options);
  const isHistory = resources.some((one) => one && isOldResult(one, context));
  const typed = new Set<QueuedRecord>();
  const arrivals = init.records.filter((record, i) => {
    const resource = resources[i];
    if (record.urgent !== undefined || record.isUnlisted || resource === undefined || routine[i])
      return false;
    if (!isArrival(resource, context, record.isRelayed === true && !isHistory)) return false;
    if (record.enteredAs && isNoteOrFinding(resource, context)) typed.add(record);
    return true;
  });
  const isOwnWork = typed.size > 0 && (await isTypedByClinician(connection, init, [...typed], options));
  const listed = new Set([
    ...repeats.filter((one) => isReviewed.get(one) === false),
    ...withdrawals.filter((one) => isReviewed.get(one)),
    ...arrivals.filter((one) => !isOwnWork || !typed.has(one)),
  ]);
  return init.records.map((record) => record.isListed ?? listed.has(record));
}

/** Whether the predecessor of each record has been acknowledged. A first version has no entry. */
async function readPredecessors(
  { state }: Connection,
  records: readonly QueuedRecord[],
  options: CallOptions,
): Promise<Map<QueuedRecord, boolean>> {
  const versions = records.flatMap((record) =>
    record.amends ? { record, previous: record.amends.recordId } : [],
  );
  if (versions.length === 0) return new Map();
  const { get } = await state.read(
    versions.map(({ previous }) => stateKeys.acknowledgement(previous)),
    options,
  );
  return new Map(
    versions.map(({ record, previous }) => [record, readAcknowledgement(get, previous) !== undefined]),
  );
}

/** A program may relay other people's letters as resources, so a staff account's job counts for those. */
async function isTypedByClinician(
  connection: Connection,
  { patient }: UploadInit,
  typed: readonly QueuedRecord[],
  options: CallOptions,
): Promise<boolean> {
  const { id } = connection.keys;
  if (toHex(id) === toHex(patient)) return false;
  const role = (await readRoles(connection, [id], options)).get(toHex(id));
  if (role !== 'staff') return role === 'doctor';
  return (
    typed.every(({ enteredAs }) => enteredAs === 'note') ||
    (await followState(connection.state, (get) => isClinician(get, id), options))
  );
}
