/** Finds the records of an upload that go into the inbox, whatever screening makes of them. */
import { toHex } from '#crypto';
import { readAcknowledgement, stateKeys } from '#consensus/ledger';
import {
  isArrival,
  isNoteOrFinding,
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
  const waiting = await findStillWaiting(connection, init.records, options);
  const typed = new Set<QueuedRecord>();
  const arrivals = init.records.filter((record, i) => {
    const resource = resources[i];
    if (record.urgent !== undefined || record.isUnlisted || resource === undefined || routine[i])
      return false;
    if (!isArrival(resource, context)) return false;
    if (record.enteredAs && isNoteOrFinding(resource, context)) typed.add(record);
    return true;
  });
  const isOwnWork = typed.size > 0 && (await isTypedByClinician(connection, init, [...typed], options));
  const listed = new Set([...waiting, ...arrivals.filter((one) => !isOwnWork || !typed.has(one))]);
  return init.records.map((record) => record.isListed ?? listed.has(record));
}

/** A version that only adds a label replaces its predecessor in the inbox, so it must wait there if that still does. */
async function findStillWaiting(
  { state }: Connection,
  records: readonly QueuedRecord[],
  options: CallOptions,
): Promise<QueuedRecord[]> {
  const repeats = records.flatMap((record) => {
    const { amends, isDerived, urgent, keywords } = record;
    return amends && isDerived && urgent && keywords.includes(NEW_RESULT_KEYWORD) ? { record, amends } : [];
  });
  if (repeats.length === 0) return [];
  const { get } = await state.read(
    repeats.map(({ amends }) => stateKeys.acknowledgement(amends.recordId)),
    options,
  );
  return repeats.flatMap(({ record, amends }) => (readAcknowledgement(get, amends.recordId) ? [] : record));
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
