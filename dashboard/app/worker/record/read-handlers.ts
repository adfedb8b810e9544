import { toHex } from '#crypto';
import { RECORD_VIEW_NAMES, type OpenedRecord } from '#client/sdk';
import { lookUpPerson } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';
import {
  asStaleView,
  firstListsView,
  identityOnlyView,
  loadKeyInformation,
  type KeyInformationView,
} from './key-information.ts';
import { cachedRecordView } from '../cache/record-view-cache.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';
import { withheldEntries } from './withheld.ts';

const KEY_INFORMATION_CACHE_KEY = { name: RECORD_VIEW_NAMES.keyInformation, program: import.meta.url };

/**
 * Loads the patient's identity and key information, and updates the emergency summary to match. For the
 * user's own record, the page first gets the cached view, or the identity.
 */
export async function getKeyInformation(
  context: WorkerContext,
  { isWhole = false, ...chartRef }: ChartRef & { isWhole?: boolean },
): Promise<KeyInformationView> {
  const chart = await requireReadAccess(context, chartRef);
  const onLists = async (records: readonly OpenedRecord[]): Promise<void> =>
    context.part(await firstListsView(chart, records));
  // Marks change without a new record, so they are not part of the cached view.
  const [view, withheld] = await Promise.all([
    isWhole ? loadKeyInformation(chart, { isWhole, onLists }) : currentKeyInformation(context, chart),
    withheldEntries(chart),
  ]);
  return withheld.size === 0 ? view : { ...view, withheld: [...withheld] };
}

async function currentKeyInformation(
  context: WorkerContext,
  chart: ChartAccess,
): Promise<KeyInformationView> {
  let hasEarlier = false;
  const onLists = async (records: readonly OpenedRecord[]): Promise<void> => {
    if (!hasEarlier) context.part(await firstListsView(chart, records));
  };
  const view = await cachedRecordView(
    chart,
    KEY_INFORMATION_CACHE_KEY,
    async () => await withCheckpointAuthor(chart, await loadKeyInformation(chart, { onLists })),
    async (last) => {
      hasEarlier = last !== undefined;
      context.part(last === undefined ? await identityOnlyView(chart, 'coming') : asStaleView(last));
    },
  );
  void chartOf(chart).keepUp();
  return view;
}

async function withCheckpointAuthor(
  chart: ChartAccess,
  view: KeyInformationView,
): Promise<KeyInformationView> {
  const { checkpoint, banner } = view;
  if (checkpoint === undefined) return view;
  const isPatient = checkpoint.author === toHex(chart.patient);
  const authorName = isPatient
    ? banner.name
    : (await lookUpPerson(chart.client, checkpoint.author, chart.options)).name;
  return { ...view, checkpoint: { ...checkpoint, authorName } };
}
