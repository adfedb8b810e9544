/** Repairs the notes and letters that are filed under `emergency`; see `treating/scope.ts`. */
import { equalBytes } from '#crypto';
import { monthAt } from '#client/clinical';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import { entryIdOf, originalOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import { isNotesCompartment, NOTE_KEYWORDS, NOTES_CATEGORY } from '../../records/sharing/treating-scope.ts';
import { categoriesOf, reaches, type RepairedShare, type RepairRun } from './repair-run.ts';

const findNotes = async (run: RepairRun, query: { anyOf?: readonly string[] } = {}): Promise<Hit[]> =>
  (await run.find({ ...query, categories: [NOTES_CATEGORY] })).filter((hit) =>
    isNotesCompartment(hit.compartment),
  );

/** Refiles the notes that belong to these shares as documents. */
export async function bringInNotes(run: RepairRun, shares: readonly RepairedShare[]): Promise<void> {
  if (shares.length === 0) return;
  const notes = await findNotes(run, { anyOf: NOTE_KEYWORDS });
  if (notes.length === 0) return;
  const filed = new Set((await run.find({ categories: ['document'] })).map(entryIdOf));
  const lacking = notes.filter(
    (hit) =>
      hit.amendedBy === null &&
      hit.corrects === undefined &&
      !filed.has(entryIdOf(hit)) &&
      shares.some((share) => reaches(share, { categories: ['document'], months: [hit.compartment.period] })),
  );
  // Older programs with the summary scope read only the newest version, so it keeps their category.
  const categories = [NOTES_CATEGORY, 'document'];
  await run.refile(
    (await run.open(lacking.toSorted((a, b) => a.height - b.height || a.sequence - b.sequence))).map(
      (record) => ({
        record,
        placement: { categories, months: [record.hit.compartment.period] },
        keywords: [],
      }),
    ),
  );
}

/**
 * Lets a treating share open its delegate's own notes, and other people's only if it has documents. A writer cannot
 * see a share's categories, so this release withholds a note from every treating share, and older programs from none.
 */
export async function markNotes(run: RepairRun, share: RepairedShare): Promise<void> {
  const { treatedBy, timeMs, grants } = share;
  if (treatedBy === undefined) return;
  const hasDocuments = categoriesOf(share).includes('document');
  const { open = [], closed = [] } = Object.groupBy(await findNotes(run), (hit) =>
    hasDocuments || equalBytes(originalOf(hit).writer, treatedBy) ? 'open' : 'closed',
  );
  if (run.refiled > 0) for (const id of await run.readWithheld(grants)) share.withheld.add(id);
  await run.mark(share, closed.filter((hit) => hit.compartment.period >= monthAt(timeMs)).map(idOf), true);
  await run.mark(share, open.filter((hit) => !run.isKeptOut(hit)).map(idOf), false);
}
