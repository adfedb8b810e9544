/**
 * Finds the copies that a whole export lacks, because most sources list no deletions. Absence alone withdraws nothing: a
 * narrower scope or a changed Group would remove true allergies.
 */
import { MARKS_MAX } from '../handlers/not-at-source.ts';
import type { Destination } from './destination.ts';
import { readResource } from './export-client.ts';
import type { PullState } from './pull-state.ts';
import type { RemoteServer } from './remote-server.ts';
import type { ResourceCopier } from './resource-copier.ts';

interface ComparisonInit {
  readonly source: RemoteServer;
  readonly state: PullState;
  readonly onProgress?: (text: string) => void;
}

/** Asks the source for each missing copy, and then withdraws it, brings it up to date or queues its mark. */
export async function compareCopies(
  { source, state, onProgress }: ComparisonInit,
  copier: ResourceCopier,
): Promise<void> {
  const subjects = state.subjects();
  for (const [done, subject] of subjects.entries()) {
    const missing = state.copiesAbout(subject).filter(({ key }) => !state.isSighted(key));
    if (missing.length === 0) continue;
    onProgress?.(`asking for what the export lacks, patient ${done + 1} of ${subjects.length}`);
    // A patient who has left the Group has lost no entries.
    const isCompared = state.isSighted(subject)
      ? copier.patientOf(subject) !== undefined
      : (await readResource(source, subject)) === 'deleted';
    for (const copy of isCompared ? missing : []) {
      const answer = await readResource(source, copy.key);
      if (answer === 'deleted') copier.delete(copy.key);
      else if (answer !== undefined) await copier.copy(copy.key, answer);
      else {
        state.queueMark(copy);
        // A run that is interrupted resumes after this copy.
        state.noteSighting(copy.key);
      }
    }
    await copier.flush();
  }
}

/**
 * Sets and removes the marks that this run or an earlier one has queued.
 * @returns the number of marks that were set
 */
export async function applyMarks(state: PullState, destination: Destination): Promise<number> {
  let count = 0;
  for (const [patient, all] of Map.groupBy(state.pendingMarks(), (mark) => mark.patient))
    for (let start = 0; start < all.length; start += MARKS_MAX) {
      const marks = all.slice(start, start + MARKS_MAX);
      const { changed, pending, reason } = await destination.mark(patient, marks);
      for (const mark of marks) {
        if (pending.includes(mark.local)) {
          state.report(mark.key, 'not-marked', `${mark.local}: ${reason}`);
          continue;
        }
        state.endMark(mark);
        state.resolve(mark.key, 'not-marked');
        state.resolve(mark.key, 'not-at-source');
        if (!mark.isWanted || !changed.includes(mark.local)) continue;
        count += 1;
        // A copy that could not be withdrawn is already listed as a conflict.
        if (state.copyOf(mark.key)?.local === mark.local) state.report(mark.key, 'not-at-source', mark.local);
      }
      state.commit();
    }
  return count;
}
