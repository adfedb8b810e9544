/**
 * Repairs who can read the notes and letters of writers without the keys of `document`, such as a treating colleague.
 * They file them under `emergency`; see `records/sharing/treating-scope.ts`. Two things then need repair:
 * - A share of documents lacks that category, and would miss the notes (`bringInNotes`).
 * - A treating share has it for its delegate's own notes, and would open other people's too (`markNotes`).
 */
import { equalBytes } from '#crypto';
import { monthAt } from '#client/clinical';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import { entryIdOf, originalOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import { isNotesCompartment, NOTE_KEYWORDS, NOTES_CATEGORY } from '../../records/sharing/treating-scope.ts';
import { categoriesOf, reaches, type RepairedShare, type RepairRun } from './repair-run.ts';

/** A refiled note keeps its first category, because older programs with the summary scope read only the newest version. */
const REFILED_CATEGORIES = [NOTES_CATEGORY, 'document'];

/** Refiles a note under `document` if one of these shares has the documents of its month. */
export async function bringInNotes(run: RepairRun, shares: readonly RepairedShare[]): Promise<void> {
  if (shares.length === 0) return;
  const notes = await findNotes(run, { anyOf: NOTE_KEYWORDS });
  if (notes.length === 0) return;
  const documentIds = new Set((await run.find({ categories: ['document'] })).map(entryIdOf));
  const isOwedToShare = (note: Hit): boolean =>
    shares.some((share) => reaches(share, { categories: ['document'], months: [monthOf(note)] }));
  const missing = notes.filter(
    (note) => isRefilable(note) && !documentIds.has(entryIdOf(note)) && isOwedToShare(note),
  );
  const records = await run.open(missing.toSorted(inLedgerOrder));
  await run.refile(
    records.map((record) => ({
      record,
      placement: { categories: REFILED_CATEGORIES, months: [monthOf(record.hit)] },
      keywords: [],
    })),
  );
}

/**
 * Lets a treating share open its delegate's own notes, and other people's only if it has documents.
 *
 * A writer cannot see a share's categories, so new notes start withheld. This releases those that the share may open.
 * Older programs withhold nothing, so this also withholds the others.
 */
export async function markNotes(run: RepairRun, share: RepairedShare): Promise<void> {
  const { treatedBy, timeMs, grants } = share;
  if (treatedBy === undefined) return;
  const hasDocuments = categoriesOf(share).includes('document');
  const mayOpen = (note: Hit): boolean => hasDocuments || equalBytes(originalOf(note).writer, treatedBy);
  // The share has the notes' compartments only from the month in which it was given.
  const isInReach = (note: Hit): boolean => monthOf(note) >= monthAt(timeMs);
  const notes = await findNotes(run);
  // Versions that this run has written may have got marks since it read them.
  if (run.refiled > 0) for (const id of await run.readWithheld(grants)) share.withheld.add(id);
  const toWithhold = notes.filter((note) => !mayOpen(note) && isInReach(note));
  await run.mark(share, toWithhold.map(idOf), true);
  const toRelease = notes.filter((note) => mayOpen(note) && !run.isKeptOut(note));
  await run.mark(share, toRelease.map(idOf), false);
}

async function findNotes(run: RepairRun, query: { anyOf?: readonly string[] } = {}): Promise<Hit[]> {
  const hits = await run.find({ ...query, categories: [NOTES_CATEGORY] });
  return hits.filter(({ compartment }) => isNotesCompartment(compartment));
}

/** Whether a note is its newest version, and not a patient's correction of a clinician's note. */
const isRefilable = ({ amendedBy, corrects }: Hit): boolean => amendedBy === null && corrects === undefined;

const monthOf = ({ compartment }: Hit): string => compartment.period;

const inLedgerOrder = (a: Hit, b: Hit): number => a.height - b.height || a.sequence - b.sequence;
