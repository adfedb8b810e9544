import { equalBytes } from '#crypto';
import type { ChartAccess } from '../record/chart-access.ts';
import { loadCachedView, saveCachedView } from './view-cache.ts';
import { proofAtHeight, type ProofView } from '../record/proof.ts';

/** A part of a page that was made of a whole record. */
interface Proven {
  /** Null when something of it could not be read. */
  proof: ProofView | null;
}

interface CacheEntry<T> {
  /** Of the record, the day and the program that it was made of. */
  mark: string;
  /** The chart's `erasures` token at that time. */
  erasures?: string;
  page: T;
}

/**
 * What is said of the signed-in patient's own record: as it was last while nothing has changed since, which the ledger proves, and
 * otherwise made anew. `show` gets what it said last until then, unless something was erased since.
 * Another's record is read each time, so that its owner learns of it.
 * @param program address of the script that makes it: a new one may read the same record otherwise
 */
export async function cachedRecordView<T extends Proven>(
  { client, patient, options }: ChartAccess,
  { name, program }: { name: string; program: string },
  make: () => Promise<T>,
  show: (last: T | undefined) => void | Promise<void>,
): Promise<T> {
  if (!equalBytes(patient, client.keys.id)) return await make();
  const versions = client.changes.charts([patient], options);
  const showLast = async (): Promise<CacheEntry<T> | undefined> => {
    const stored = await loadCachedView<CacheEntry<T>>(client, name);
    const isErased = stored && stored.erasures !== (await versions)[0]?.erasures;
    if (isErased) saveCachedView(client, name, undefined);
    await show(isErased ? undefined : stored?.page);
    return stored;
  };
  const [[version], last] = await Promise.all([versions, showLast()]);
  const { records = '', erasures = '' } = version ?? {};
  const mark = [records, new Date().toDateString(), program].join();
  if (last?.mark === mark)
    return { ...last.page, proof: await proofAtHeight(client, (await client.head(options)).height, options) };
  const page = await make();
  if (page.proof !== null && page.proof.gap === undefined)
    saveCachedView(client, name, { mark, erasures, page } satisfies CacheEntry<T>);
  return page;
}
