/**
 * The compartments of a treating share.
 *
 * Writing to a compartment needs the keys that search it. A colleague who was not given documents therefore files his
 * notes as a summary team does: under `emergency`, by month. The emergency summary is undated, and stays out of reach.
 */
import { toHex } from '#crypto';
import { treatingShares, type Grant } from '#consensus/ledger';
import { NON_CLINICAL_CATEGORIES, PERIOD_ALL } from '#client/clinical';
import { uniqueIds } from '../../network/collections.ts';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { CategoryMonth } from './scope.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** The categories without which nobody can treat safely. */
export const TREATING_CATEGORIES: readonly string[] = ['allergy', 'medication', 'vital-signs'];
export const NOTES_CATEGORY = 'emergency';
/**
 * A share of documents cannot search that category, so a note is also marked for this grant, which cannot exist. That
 * withholds nothing, and tells the share that it lacks a note.
 */
export const NOTES_SCOPE = new Uint8Array(32).fill(1);
export const NOTE_KEYWORDS: readonly string[] = ['type:documentreference', 'type:binary'];

/** Whether a compartment has the notes and letters of writers who lack the keys of `document`. */
export const isNotesCompartment = ({ category, period }: CategoryMonth): boolean =>
  category === NOTES_CATEGORY && period !== PERIOD_ALL;

/** Whether a compartment has clinicians' statements, which a patient cannot replace or erase without trace. */
export const isClinicalCompartment = (name: CategoryMonth): boolean =>
  isNotesCompartment(name) || !NON_CLINICAL_CATEGORIES.includes(name.category);

/** Leaves out the compartments that a share has only for its delegate's own notes. */
export function withoutNotes<T>(all: readonly T[], nameOf: (one: T) => CategoryMonth): T[] {
  const undated = new Set(
    all.map(nameOf).flatMap(({ category, period }) => (period === PERIOD_ALL ? category : [])),
  );
  const isForNotes = !undated.has(NOTES_CATEGORY) && TREATING_CATEGORIES.every((name) => undated.has(name));
  return all.filter((one) => !isForNotes || nameOf(one).category !== NOTES_CATEGORY);
}

/** The hex ids of the grants that permit treatment now, for the patients of these grants. */
export async function readTreatingGrants(
  state: StateReader,
  grants: readonly Grant[],
  options: CallOptions,
  nowMs: number,
): Promise<Set<string>> {
  const live = grants.filter(
    ({ revokedHeight, expiresAtMs }) => revokedHeight === null && nowMs < expiresAtMs,
  );
  const patients = uniqueIds(live.map(({ patient }) => patient));
  const shares = await followState(
    state,
    (get, { height }) =>
      patients.flatMap((patient) => treatingShares(get, patient, { height, timeMs: nowMs })),
    options,
  );
  return new Set(shares.map(({ grant }) => toHex(grant)));
}
