/**
 * Exports a chart's current records. The export is entered in the patient's audit log before any record is
 * returned.
 */
import { equalBytes } from '#crypto';
import { REPORT_RECORDS_MAX } from '#consensus/ledger';
import { ClientError, isLedgerRefusal } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { checkShare, type ChartContext } from '../../reading/entries/context.ts';
import { readEmergency } from '../../reading/entries/emergency-reading.ts';
import { checkQuery } from '../../reading/entries/read-current.ts';
import { ChartExport } from './chart-export.ts';
import { selectCurrent, selectEmergency, type ExportScope } from './select.ts';
import { MemorySpool, type ExportSpool } from './spool.ts';

const REPORTED_TOGETHER = 32 * REPORT_RECORDS_MAX;

/**
 * The options of `chart.export`. They also apply to the methods of its result.
 *
 * A record that the node cannot fetch is left out and listed in `missing`. The patient's audit log shows a
 * key holder's export as an export, and a delegate's as accesses.
 */
export interface ExportOptions extends CallOptions {
  /** Where opened records are kept. Default: in memory. */
  readonly spool?: ExportSpool;
  /** The time stamp of the output. Default: now. */
  readonly timeMs?: number;
}

/** See `Chart.export`. */
export async function exportChart(
  context: ChartContext,
  scope: ExportScope,
  { spool = new MemorySpool(), timeMs = context.now(), known, ...options }: ExportOptions,
): Promise<ChartExport> {
  const { client, records, emergency } = context;
  if (Object.keys(scope).some((name) => name !== 'categories' && name !== 'months'))
    throw new ClientError('input-invalid', { what: 'an export is narrowed only by categories and months' });
  checkQuery(scope);
  // With the state cache, a study's export does not list all its grants again for each patient. The later
  // steps write to the ledger, so they cannot use the cache.
  await checkShare(context, { ...options, ...(known && { known }) });
  const selection = emergency
    ? selectEmergency(await readEmergency(client, emergency, options), scope)
    : await selectCurrent(records, scope, spool, options);
  await reportExport(context, selection.hits, options);
  return new ChartExport(context, selection, scope, timeMs, options);
}

/**
 * Reports the export in the audit log. Only key holders can do that; other readers already have a line for
 * each opening.
 */
async function reportExport(
  { client, records, emergency }: ChartContext,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<void> {
  const patient = await records.source.patient(options);
  if (records.share?.isPreview === false || equalBytes(patient, client.keys.id)) return;
  const ids = hits.map(({ recordId }) => recordId);
  try {
    for (const some of chunks(ids, REPORTED_TOGETHER))
      await client.records.report(patient, some, 'export', options);
  } catch (error) {
    // An emergency doctor holds keys only if the patient is cared for by teams.
    if (!emergency || !isLedgerRefusal(error, 'not-permitted')) throw error;
  }
}
