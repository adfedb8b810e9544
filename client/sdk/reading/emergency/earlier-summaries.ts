/**
 * Erases the replaced summaries of earlier releases. They may name other tests, and an emergency doctor's keys open every
 * version. Loaded on demand.
 */
import { toHex, utf8 } from '#crypto';
import { ERASE_RECORDS_MAX, isCliniciansLatest, readRecord, RULES, rulesAt } from '#consensus/ledger';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { withoutView, withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isReplaced } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { EMERGENCY_COMPARTMENT } from './compartment.ts';
import { QUOTED_FIELDS_KEYWORD } from './summary-document.ts';

/** The device's note of the time before which no summary is left to check. */
const CHECKED = 'summaries-checked';

/**
 * The caller is the patient, since nobody else may erase them at once.
 * @returns whether anything was erased
 */
export async function eraseEarlierSummaries(
  connection: Connection,
  chart: ChartRecords,
  options: CallOptions,
): Promise<boolean> {
  const reading = withView(options);
  // The search needs her whole log. A long chart is spared it in a network that no earlier release can have founded.
  const isNewNetwork = connection.genesis.version >= RULES.erasuresWait;
  if (isNewNetwork && (await chart.checkpointState(reading))?.checkpoint) return false;
  const notes = await connection.keptKeyrings?.();
  const sinceMs = Number(new TextDecoder().decode(await notes?.get(CHECKED)));
  const { category, period } = EMERGENCY_COMPARTMENT;
  const query = {
    categories: [category],
    months: [period],
    isByPeople: true,
    ...(sinceMs > 0 && { sinceMs }),
  };
  const { hits, complete } = await chart.find({ ...query, keywords: [SUMMARY_KEYWORD] }, reading);
  const { replaced = [], current = [] } = Object.groupBy(hits, (hit) =>
    isReplaced(hit) ? 'replaced' : 'current',
  );
  if (replaced.length === 0) return false;
  const safe = await chart.find({ ...query, keywords: [QUOTED_FIELDS_KEYWORD] }, reading);
  const safeIds = new Set(safe.hits.map(({ recordId }) => toHex(recordId)));
  const earlier = replaced.map(({ recordId }) => recordId).filter((id) => !safeIds.has(toHex(id)));
  const due = earlier.length === 0 ? [] : await erasableAtOnce(connection, earlier, withoutView(options));
  for (const records of chunks(due, ERASE_RECORDS_MAX))
    await connection.submission.submit('record.erase', { patient: connection.keys.id, records }, options);
  if (complete && current.length > 0)
    void notes?.keep(CHECKED, utf8(String(Math.min(...current.map(({ timeMs }) => timeMs)))));
  return due.length > 0;
}

/**
 * A clinician's summary stays if no clinician has replaced it. It would need a request, which would warn her doctors of an
 * erasure that she never asked for.
 */
const erasableAtOnce = (
  connection: Connection,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<Uint8Array[]> =>
  followState(
    connection.state,
    (get, { height }) => {
      const hasWait = rulesAt(get, height + 1) >= RULES.erasuresWait;
      return ids.filter((id) => {
        const record = readRecord(get, id);
        return record?.erasedHeight === null && !(hasWait && isCliniciansLatest(get, record));
      });
    },
    options,
  );
