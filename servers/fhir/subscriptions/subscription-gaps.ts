/** Notices when a subscription's access to a patient ends before all her changes were delivered. */
import type { RecordSet } from '../account/record-set.ts';
import { findChangedStays, reviewStays } from '../account/stays.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import type { StoredSubscription } from './subscription-store.ts';

/**
 * Adds the stays that have changed to those that are owed, and turns those that have ended into a gap.
 * @param filters with their patients resolved
 * @returns the number of new gaps, and whether every later change will be listed
 */
export async function findGaps(
  records: RecordSet,
  kept: StoredSubscription,
  filters: readonly FhirSearchQuery[],
  headMs: number,
): Promise<{ found: number; isListed: boolean }> {
  const { atMs = kept.checkedMs ?? kept.sinceMs, carers: formerCarers, stays: owed = [] } = kept.owed ?? {};
  const { carers, stays: changed, isListed } = await findChangedStays(records, atMs, formerCarers);
  // The earlier time wins for a stay that is in both lists.
  const distinct = new Map([...changed, ...owed].map((stay) => [`${stay.carer} ${stay.patient}`, stay]));
  // In a record that was read only in part, the cursor may have passed entries that did not open.
  const toldMs = (patient: string): number => kept.partial?.[patient] ?? kept.told[patient] ?? 0;
  const stays = [...distinct.values()]
    .filter(({ patient }) => filters.length === 0 || filters.some((filter) => mayName(filter, patient)))
    .map((stay) => ({ ...stay, sinceMs: Math.max(stay.sinceMs, toldMs(stay.patient)) }));
  const { running, cutShort } = await reviewStays(records, stays, carers);
  kept.owed = { atMs: headMs, carers, stays: running };
  const found = new Set(cutShort.map(({ patient }) => patient)).size;
  if (found > 0) {
    const { fromMs = headMs, count = 0 } = kept.gap ?? {};
    const earliestMs = cutShort.reduce((first, { sinceMs }) => Math.min(first, sinceMs), fromMs);
    kept.gap = { fromMs: earliestMs, toMs: headMs, count: count + found };
  }
  return { found, isListed };
}

/**
 * Takes back the cursors that are ahead of the ledger, which would skip every change until their time. That happens
 * when the members undo blocks that were dated in the future. Some changes are then sent a second time.
 */
export function rewind(kept: StoredSubscription, headMs: number): void {
  const { owed } = kept;
  if (owed === undefined || owed.atMs <= headMs) return;
  const past = (times: Record<string, number> = {}): Record<string, number> =>
    Object.fromEntries(Object.entries(times).filter(([, timeMs]) => timeMs <= headMs));
  kept.sinceMs = Math.min(kept.sinceMs, headMs);
  kept.told = past(kept.told);
  kept.partial = past(kept.partial);
  delete kept.checkedMs;
  owed.atMs = headMs;
  for (const stay of owed.stays) stay.sinceMs = Math.min(stay.sinceMs, headMs);
}

/** Notes that a patient's changes were delivered. Without the ledger's lists, her next change may come unnoticed. */
export function settle({ owed }: StoredSubscription, patients: ReadonlySet<string>, isListed: boolean): void {
  if (owed === undefined) return;
  owed.stays = owed.stays.flatMap((stay) => {
    if (!patients.has(stay.patient)) return stay;
    return isListed ? [] : { ...stay, sinceMs: owed.atMs };
  });
}

/** It names no patient, because the subscriber may no longer learn anything about her. */
export function describeGap({ gap }: StoredSubscription): string | undefined {
  if (gap === undefined) return undefined;
  const [from, to] = [gap.fromMs, gap.toMs].map((ms) => new Date(ms).toISOString());
  return `Changes made between ${from} and ${to} may not have been delivered, because access to a patient ended first (patients: ${gap.count}). Other notifications continue. To acknowledge this, update the subscription with the status "requested".`;
}

/** A patient who has left no longer resolves, so a filter that names an unknown patient may mean her. */
const mayName = ({ patients, hasUnknownPatient }: FhirSearchQuery, patient: string): boolean =>
  patients === undefined || patients.length === 0 || patients.includes(patient) || hasUnknownPatient === true;
