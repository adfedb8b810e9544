import type { WorkerContext } from '../rpc/context.ts';
import {
  asStaleView,
  identityOnlyView,
  loadKeyInformation,
  type KeyInformationView,
} from './key-information.ts';
import { refreshSummaryInBackground } from './refresh-summary.ts';
import { cachedRecordView } from '../cache/record-view-cache.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';

/** The number counts up when its form changes. */
const CACHE_KEY = { name: 'holds 1', program: import.meta.url };

/**
 * Who it is, and the key information; the emergency summary says the same from then on. Of one's own record the page gets at once
 * what it said last, or who she is.
 */
export async function getKeyInformation(
  context: WorkerContext,
  whose: ChartRef,
): Promise<KeyInformationView> {
  const self = await requireReadAccess(context, whose);
  const view = await cachedRecordView(
    self,
    CACHE_KEY,
    () => loadKeyInformation(self),
    async (last) => context.part(last === undefined ? await identityOnlyView(self) : asStaleView(last)),
  );
  if (self.share === undefined) refreshSummaryInBackground(self);
  return view;
}
