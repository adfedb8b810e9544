/**
 * Erases the replaced emergency summaries that may quote an erased entry. It goes by the ledger alone, so it finishes an
 * erasure with `summary: 'later'` whichever client began it.
 */
import { ERASE_RECORDS_MAX, readChartHead } from '#consensus/ledger';
import { chunks } from '../../network/collections.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { KEY_INFORMATION_QUERY } from '../../reading/checkpoint/key-records.ts';
import { EMERGENCY_COMPARTMENT } from '../../reading/emergency/compartment.ts';
import { findReadable, readEntries } from '../../reading/entries/entry-copies.ts';
import { isReplaced } from '../../records/store/versions.ts';
import type { ErasureContext } from './plan.ts';
import { isPatientOrGuardian, withRights } from './rights.ts';

/** @returns whether any was erased, which takes the confirmation from the current one */
export async function eraseOutdatedSummaries(
  { client, records, patient }: ErasureContext,
  given: CallOptions,
): Promise<boolean> {
  const options = unlogged(given);
  const { erasures } = await followState(client, (get) => readChartHead(get, patient), options);
  if (erasures === 0 || !(await isPatientOrGuardian(client, patient, options))) return false;
  const { hits: gone } = await findReadable(records, { ...KEY_INFORMATION_QUERY, isErased: true }, options);
  if (gone.length === 0) return false;
  const { category, period } = EMERGENCY_COMPARTMENT;
  const query = { categories: [category], months: [period], keywords: [SUMMARY_KEYWORD], isByPeople: true };
  const replaced = (await findReadable(records, query, options)).hits.filter(isReplaced);
  const quotable = gone.filter((one) => replaced.some(({ height }) => height >= one.height));
  const erased = await readEntries(
    client,
    quotable.map(({ recordId }) => recordId),
    options,
  );
  const unfinished = erased.filter((one) =>
    replaced.some(({ height }) => one.height <= height && height <= (one.erasedHeight ?? 0)),
  );
  // A renewal of emergency access copies the summary as it is, even after the erasure.
  const outdated = replaced.filter(({ height }) => unfinished.some((one) => one.height <= height));
  const copies = await withRights(
    client,
    patient,
    outdated.map(({ recordId }) => ({ id: recordId })),
    options,
  );
  // A request would alarm her doctors, and nobody has asked for one.
  const due = copies.flatMap(({ id, isDue }) => (isDue ? [id] : []));
  for (const ids of chunks(due, ERASE_RECORDS_MAX))
    await client.submit('record.erase', { patient, records: ids }, options);
  return due.length > 0;
}
