/** The older entries that a running share of the whole history lacks; see `Chart.lateEntries`. */
import { toHex } from '#crypto';
import type { ChartEntry, LateEntries } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { chartOf, type ChartAccess } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { openHits } from '../record/find-and-open.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { recordFacts, type ResourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';

export interface LateEntriesView extends Pick<LateEntries, 'isIssuer' | 'count' | 'scope'> {
  grant: string;
  delegate: string;
  delegateName: string;
  rows: EntryRow[];
}

export interface EntryRow {
  id: string;
  period: string;
  read: ResourceDisplayView;
}

export async function listLateEntries(
  context: WorkerContext,
  { patient, limit }: WriteTarget & { limit: number },
): Promise<{ shares: LateEntriesView[]; pregnancies: EntryRow[] }> {
  const chart = await requireWriteAccess(context, patient);
  const { client, options } = chart;
  const found = await chartOf(chart).lateEntries({ ...options, limit });
  const shares: LateEntriesView[] = [];
  for (const { grant, delegate, entries, ...share } of found.shares) {
    const [who, rows] = await Promise.all([
      lookUpPeople(client, [delegate], options),
      entryRows(chart, entries),
    ]);
    shares.push({
      ...share,
      grant: toHex(grant),
      delegate: toHex(delegate),
      delegateName: who(delegate).name,
      rows,
    });
  }
  return { shares, pregnancies: await entryRows(chart, found.pregnancies) };
}

export async function entryRows(
  chart: ChartAccess,
  entries: readonly Pick<ChartEntry, 'hit'>[],
): Promise<EntryRow[]> {
  if (entries.length === 0) return [];
  const records = await openHits(
    chart,
    entries.map(({ hit }) => hit),
  );
  const display = await loadDisplayContext(chart, records);
  return records.flatMap((record) => {
    const { id, period, read } = recordFacts(chart.client, record, display);
    return read === null ? [] : { id, period, read };
  });
}

export async function shareLateEntries(
  context: WorkerContext,
  { patient, grant, scope }: WriteTarget & Pick<LateEntriesView, 'grant' | 'scope'>,
): Promise<{ isShared: boolean }> {
  const chart = await requireWriteAccess(context, patient);
  const shared = await chartOf(chart).shareLateEntries({ grant: parseHexId(grant), scope }, chart.options);
  return { isShared: shared !== undefined };
}
