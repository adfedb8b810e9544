/** Keeps a change from overwriting a version that its author has not seen. */
import { at, isObject } from '#client/clinical';
import { errorFor } from '#node/api';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { findCurrent } from './find-current.ts';
import { isReplaced } from '../../records/store/versions.ts';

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
  if (hit.upheld?.isErased === false && isObject(seenHit) && seenHit['amendedBy'] === null)
    return { ...record, hit: { ...hit, upheld: undefined } };
  if (origin === undefined || isReplaced(hit)) return record;
  if ((await findCurrent(chart, [record], options)).current.length === 0) throw errorFor('entry-outdated');
  return record;
}
