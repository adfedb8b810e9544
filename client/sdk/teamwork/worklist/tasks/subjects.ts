import { fromHex } from '#crypto';
import { readPatientName } from '../../teams/patient-name.ts';
import { mapConcurrently } from '../../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../../network/transport/tolerate-failure.ts';
import { isInCharge, type CarePatient } from '../care-index.ts';
import type { WorkSubject } from '../items.ts';
import { loadRosterNames, personOf, rememberName } from '../patient-names.ts';
import type { WorkRun } from '../source.ts';

export const taskSubject = (entry: CarePatient): WorkSubject => ({
  patient: fromHex(entry.id),
  person: personOf(entry),
  via: isInCharge(entry) ? (entry.facts.own?.isCovering ? 'cover' : 'doctor') : 'team',
});

/** Loads the names of patients who have a task. A referred patient is in no roster, so hers comes from her record. */
export async function nameSubjects(
  { client, index, options }: WorkRun,
  entries: readonly CarePatient[],
): Promise<void> {
  await loadRosterNames(index, entries, options);
  await mapConcurrently(
    entries.filter((entry) => personOf(entry).name === ''),
    async (entry) => {
      const person = await readPatientName(client, fromHex(entry.id), {
        ...options,
        known: index.known,
      }).catch(tolerateFailure(options));
      if (person) rememberName(entry, person);
    },
  );
}
