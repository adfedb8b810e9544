import { equalBytes } from '#crypto';
import { loadCachedView, saveCachedView } from '#client/sdk';
import type { ChartAccess } from '../record/chart-access.ts';
import { proofAtHeight, type ProofView } from '../record/proof.ts';

/** A part of a page that is computed from a whole record. */
interface Proven {
  /** Null if part of it could not be read. */
  proof: ProofView | null;
  /** Set on a cached view that is shown until its replacement is ready. The page marks it. */
  isOutdated?: true;
}

interface CacheEntry<T> {
  /** Identifies the record's state, the day and the script that it was computed from. */
  mark: string;
  /** The chart's `erasures` token at that time. */
  erasures?: string;
  page: T;
}

/**
 * A cached view of the signed-in patient's own record. It is reused while the ledger proves that nothing has
 * changed, and recomputed otherwise. Meanwhile `show` receives the old view, unless something has been erased
 * since. Other people's records are always read again, so that the access is audited.
 *
 * @param program URL of the script that computes the view, since a new version may read the same record
 * differently
 */
export async function cachedRecordView<T extends Proven>(
  { client, patient, share, options }: ChartAccess,
  { name, program }: { name: string; program: string },
  make: () => Promise<T>,
  show: (last: T | undefined) => void | Promise<void>,
): Promise<T> {
  if (share !== undefined || !equalBytes(patient, client.keys.id)) return await make();
  const current = client.changes.charts([patient], options).then(([version]) => ({
    mark: [version?.records, new Date().toDateString(), program].join(),
    erasures: version?.erasures ?? '',
  }));
  const showLast = async (): Promise<CacheEntry<T> | undefined> => {
    const stored = await loadCachedView<CacheEntry<T>>(client, name);
    const now = stored && (await current);
    const isErased = stored?.erasures !== now?.erasures;
    if (isErased) saveCachedView(client, name, undefined);
    const page = isErased ? undefined : stored?.page;
    await show(page && stored?.mark !== now?.mark ? { ...page, isOutdated: true } : page);
    return stored;
  };
  const [{ mark, erasures }, last] = await Promise.all([current, showLast()]);
  if (last?.mark === mark)
    return { ...last.page, proof: await proofAtHeight(client, (await client.head(options)).height, options) };
  const page = await make();
  if (page.proof !== null && page.proof.gap === undefined)
    saveCachedView(client, name, { mark, erasures, page } satisfies CacheEntry<T>);
  return page;
}
