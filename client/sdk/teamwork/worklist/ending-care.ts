/** Warns before a patient's last care expires. */
import { DAY_MS } from '#base';
import { fromHex } from '#crypto';
import { nowOf } from '../../network/environment.ts';
import { reuse } from '../../reading/cache/reuse.ts';
import { readPatientName, type PatientName } from '../teams/patient-name.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { WorkItem } from './items.ts';
import { loadRosterNames, personOf } from './patient-names.ts';
import { subjectOf, type WorkRun, type WorkSource } from './source.ts';
import type { Candidate } from './watched-charts.ts';

const END_WARNING_MS = 7 * DAY_MS;

export const endingCare: WorkSource = {
  kinds: ['care-ending'],
  async find(run) {
    const nowMs = nowOf(run.client);
    const ending = run.charts.flatMap((candidate) => {
      const { lastCareEndsMs: timeMs = Infinity } = candidate;
      if (nowMs >= timeMs - END_WARNING_MS) return { candidate, timeMs };
      run.wakeAt(timeMs - END_WARNING_MS);
      return [];
    });
    await loadRosterNames(
      run.index,
      ending.flatMap(({ candidate }) => candidate.entry ?? []),
      run.options,
    );
    const items = await mapConcurrently(ending, async ({ candidate, timeMs }): Promise<WorkItem> => ({
      ...subjectOf(candidate.chart),
      person: await nameOf(run, candidate),
      kind: 'care-ending',
      id: `care-ending/${candidate.chart.patient}/${timeMs}`,
      text: 'Care ends soon, and nobody takes over',
      timeMs,
      isUrgent: false,
    }));
    return { items, unchecked: [] };
  },
};

async function nameOf(
  { client, options }: WorkRun,
  { chart, entry, facts }: Candidate,
): Promise<PatientName> {
  const known = entry ? personOf(entry) : chart.person;
  if (entry === undefined || known.name !== '') return known;
  const read = await reuse(client, { name: `name ${chart.patient}`, mark: facts.erasures }, () =>
    readPatientName(client, fromHex(chart.patient), options).catch(tolerateFailure(options)),
  );
  return read ?? known;
}
