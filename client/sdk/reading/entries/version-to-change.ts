/** Keeps a change from overwriting a version that its author has not seen. */
import { equalBytes } from '#crypto';
import { at, isObject } from '#client/clinical';
import { errorFor } from '#node/api';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { findCurrent, hasSource } from './find-current.ts';
import { idKeywordOf } from '../../records/store/version-keywords.ts';
import { currentRecords, isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/**
 * Opens the record that a change replaces. The ledger refuses the change if the record's hit is outdated.
 * @param seen the entry as the caller read it
 * @throws ClientError `not-found`; `refused` (`entry-outdated`) after a later import, which the ledger cannot know
 */
export async function openVersionToChange(
  chart: ChartRecords,
  id: Uint8Array,
  seen: unknown,
  options: CallOptions,
): Promise<OpenedRecord> {
  const record = await chart.get(id, options);
  const { hit, origin } = record;
  const seenHit = at(seen, 'hit');
  const wasUncorrected =
    isObject(seenHit) && (seenHit['amendedBy'] === null || at(seenHit, 'upheld', 'isErased') === true);
  if (hit.upheld?.isErased === false && wasUncorrected)
    return { ...record, hit: { ...hit, upheld: undefined } };
  if (origin === undefined || isReplaced(hit)) return record;
  if ((await findCurrent(chart, [record], options)).current.length === 0) throw errorFor('entry-outdated');
  return record;
}

/**
 * Checks an entry that was written here, which another system may have sent back changed.
 * @throws ClientError `refused` (`entry-outdated`)
 */
export async function requireNoLaterImport(
  chart: ChartRecords,
  record: OpenedRecord,
  options: CallOptions,
): Promise<void> {
  const { hit, origin } = record;
  const keyword = idKeywordOf(parseRecordResource(record));
  if (origin !== undefined || keyword === undefined || isReplaced(hit)) return;
  const { hits } = await chart.find({ anyOf: [keyword], sinceMs: hit.timeMs, isByPeople: true }, options);
  const later = hits.filter((one) => !isReplaced(one) && !equalBytes(one.recordId, hit.recordId));
  const { records } = await chart.openAvailable(later, options);
  if (currentRecords([record], records.filter(hasSource)).length === 0) throw errorFor('entry-outdated');
}
