/** What a record has gained since its long rows in the index were written, so that a write costs the same in any chart. */
import type { ErasureMemory } from '../account/chart-cache.ts';
import type { Additions } from './additions.ts';
import { shortIdOf, type Catalogue } from './catalogue.ts';

/** The number of resources at which the long rows are written again. */
const RECENT_MAX = 128;

export interface RecentAdditions {
  /** Only the new and changed resources. */
  readonly catalogue: Catalogue;
  /** The keys of those resources. */
  readonly changed: readonly string[];
  /** Its lists of keys are limited to `changed`. */
  readonly erasures: ErasureMemory;
}

/** @returns undefined if there are too many */
export function extendRecent(
  recent: RecentAdditions | undefined,
  { added, catalogue }: Additions,
  { keys, summaryKeys = [], erased }: ErasureMemory,
): RecentAdditions | undefined {
  const changed = new Set([...(recent?.changed ?? []), ...added.map(({ key }) => key)]);
  if (changed.size > RECENT_MAX) return undefined;
  const ids = new Set([
    ...(recent?.catalogue.entries ?? []).map(({ id }) => id),
    ...added.map(({ kept }) => shortIdOf(kept)),
  ]);
  const isChanged = (key: string): boolean => changed.has(key);
  return {
    catalogue: { height: catalogue.height, entries: catalogue.entries.filter(({ id }) => ids.has(id)) },
    changed: [...changed],
    erasures: { keys: keys.filter(isChanged), summaryKeys: summaryKeys.filter(isChanged), erased },
  };
}

export function catalogueWith(earlier: Catalogue, { catalogue }: RecentAdditions): Catalogue {
  const ids = new Set(catalogue.entries.map(({ id }) => id));
  return {
    ...catalogue,
    entries: [...earlier.entries.filter(({ id }) => !ids.has(id)), ...catalogue.entries],
  };
}

export function erasuresWith(earlier: ErasureMemory, { changed, erasures }: RecentAdditions): ErasureMemory {
  const { keys, summaryKeys = [], erased } = erasures;
  const [replaced, gone] = [new Set(changed), new Set(erased.map(({ key }) => key))];
  return {
    keys: [...earlier.keys.filter((key) => !replaced.has(key) && !gone.has(key)), ...keys],
    summaryKeys: [...(earlier.summaryKeys ?? []).filter((key) => !replaced.has(key)), ...summaryKeys],
    erased,
  };
}
