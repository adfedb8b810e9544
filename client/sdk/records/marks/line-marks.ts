/**
 * Remembers which records were withheld as part of a line, so that later repeats and summaries follow them, and lifting
 * returns no summary that was withheld for its own sake. These are marks for a grant that cannot exist, so they withhold
 * nothing, and earlier releases never read them.
 */
import { withholds } from '#consensus/ledger';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { RecordsClient } from '../records-client.ts';
import { hidesEntry, setMarks, type Marks } from './marks.ts';

/** A grant's id is a hash, so none is all zeros. */
export const LINE_SCOPE = new Uint8Array(32);

/** Whether an audit line's grant stands for these marks. */
export const isLineScope = (grant: Uint8Array | null): boolean => grant?.every((byte) => byte === 0) ?? false;

/** The hex ids of the records that a line has taken. */
export async function readLineMarks(
  { records }: Pick<RecordsClient, 'records'>,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Set<string>> {
  const { ofShare } = await records.marks({ patient, grant: LINE_SCOPE, withEvidence: false }, options);
  return new Set([...ofShare].flatMap(([id, mark]) => (withholds(mark) ? [id] : [])));
}

/** The hex ids of the withheld records that later repeats follow. */
export async function readLineRoots(
  client: Pick<RecordsClient, 'records'>,
  patient: Uint8Array,
  { all }: Marks,
  options: CallOptions,
): Promise<Set<string>> {
  if (![...all.values()].some(hidesEntry)) return new Set();
  return new Set(
    [...(await readLineMarks(client, patient, options))].filter((id) => hidesEntry(all.get(id))),
  );
}

export const setLineMarks = (
  client: Pick<RecordsClient, 'submit'>,
  init: { readonly patient: Uint8Array; readonly records: readonly Uint8Array[]; readonly isTaken: boolean },
  options: CallOptions,
): Promise<void> =>
  setMarks(client, { ...init, grants: [LINE_SCOPE], mark: init.isTaken ? 'restricted' : 'lifted' }, options);
