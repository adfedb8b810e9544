/** The entries of a chart that cannot be read: who wrote them, and setting them aside. */
import { fromHex, toHex } from '#crypto';
import type { LineAuthor, Phrase } from '#client/clinical';
import { readAuthors, type Hit } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { entryRights, type EntryRights } from './authorship.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { requireWriteAccess } from './resolve-access.ts';

/** A faulty device can write thousands. The rest are listed once these have been dealt with. */
const LISTED_MAX = 50;

interface Signed {
  author: Pick<LineAuthor, 'kind' | 'name'>;
  timeMs: number;
}

/** What the ledger shows of an entry that cannot be read. `id` is its hex id. */
export interface UnreadableEntry extends Signed {
  id: string;
  category: string;
  /** The newest readable version that it has replaced. */
  replaced?: { id: string; title: Phrase; isMedicine: boolean };
  setAside?: Signed;
}

/** Describes the newest of the records that a view of this chart has reported as unreadable. */
export async function listUnreadableEntries(
  access: ChartAccess,
  { ids }: { ids: string[] },
): Promise<{ entries: UnreadableEntry[]; rights: EntryRights }> {
  const [chart, { client, options }] = [chartOf(access), access];
  const { records } = chart;
  const hits = ids
    .flatMap((id) => (records.erased.has(id) ? [] : (records.unreadable.get(fromHex(id)) ?? [])))
    .toSorted((a, b) => b.timeMs - a.timeMs)
    .slice(0, LISTED_MAX);
  const noteOf = (hit: Hit): Hit | undefined => records.unreadable.noteOf(hit.recordId);
  const [authorOf, displaced] = await Promise.all([
    readAuthors({ client, records }, [...hits, ...hits.flatMap((hit) => noteOf(hit) ?? [])], options),
    chart.displacedBy(hits, options),
  ]);
  const signed = (hit: Hit): Signed => {
    const { kind = 'staff', name = '' } = authorOf(hit) ?? {};
    return { author: { kind, name }, timeMs: hit.timeMs };
  };
  const entries = hits.map((hit) => {
    const [earlier, note] = [displaced.get(hit), noteOf(hit)];
    return {
      id: toHex(hit.recordId),
      category: hit.compartment.category,
      ...signed(hit),
      ...(earlier && { replaced: earlier }),
      ...(note && { setAside: signed(note) }),
    };
  });
  return { entries, rights: entryRights(access) };
}

export async function setAside(
  context: WorkerContext,
  { patient, records }: { patient: string; records: string[] },
): Promise<{ count: number }> {
  const access = await requireWriteAccess(context, patient);
  await chartOf(access).setAside(records.map(parseHexId), access.options);
  return { count: records.length };
}
