import type { WorkerContext } from '../rpc/context.ts';
import { holdsFor, stillRead, whoFor } from './key-information.ts';
import type { HoldsView } from './key-information.ts';
import { keepSummary } from './refresh-summary.ts';
import { keptPage } from '../cache/record-view-cache.ts';
import { readerFor } from './resolve-access.ts';
import type { Whose } from './resolve-access.ts';

/** The number counts up when its form changes. */
const KEPT = { name: 'holds 1', program: import.meta.url };

/**
 * Who it is, and the key information; the emergency summary says the same from then on. Of one's own record the page gets at once
 * what it said last, or who she is.
 */
export async function holds(context: WorkerContext, whose: Whose): Promise<HoldsView> {
  const self = await readerFor(context, whose);
  const view = await keptPage(
    self,
    KEPT,
    () => holdsFor(self),
    async (last) => context.part(last === undefined ? await whoFor(self) : stillRead(last)),
  );
  if (self.share === undefined) keepSummary(self);
  return view;
}
