/** The older entries that a running share of the whole history lacks; see `Chart.lateEntries`. */
import { toHex } from '#crypto';
import type { LateEntries } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { chartOf } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { openHits } from '../record/find-and-open.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { recordFacts, type ResourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';

export interface LateEntriesView extends Pick<LateEntries, 'isIssuer' | 'count' | 'scope'> {
  grant: string;
  delegate: string;
  delegateName: string;
  rows: { id: string; period: string; read: ResourceDisplayView }[];
}

export async function listLateEntries(
  context: WorkerContext,
  { patient, limit }: WriteTarget & { limit: number },
): Promise<LateEntriesView[]> {
  const chart = await requireWriteAccess(context, patient);
  const { client, options } = chart;
  const { shares } = await chartOf(chart).lateEntries({ ...options, limit });
  const views: LateEntriesView[] = [];
  for (const { grant, delegate, entries, ...share } of shares) {
    const records = await openHits(
      chart,
      entries.map(({ hit }) => hit),
    );
    const [who, display] = await Promise.all([
      lookUpPeople(client, [delegate], options),
      loadDisplayContext(chart, records),
    ]);
    const rows = records.flatMap((record) => {
      const { id, period, read } = recordFacts(client, record, display);
      return read === null ? [] : { id, period, read };
    });
    views.push({
      ...share,
      grant: toHex(grant),
      delegate: toHex(delegate),
      delegateName: who(delegate).name,
      rows,
    });
  }
  return views;
}

export async function shareLateEntries(
  context: WorkerContext,
  { patient, grant, scope }: WriteTarget & Pick<LateEntriesView, 'grant' | 'scope'>,
): Promise<{ isShared: boolean }> {
  const chart = await requireWriteAccess(context, patient);
  const shared = await chartOf(chart).shareLateEntries({ grant: parseHexId(grant), scope }, chart.options);
  return { isShared: shared !== undefined };
}
