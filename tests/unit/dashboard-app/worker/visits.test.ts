import { expect, it } from 'vitest';
import { loadAuditEntries } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { distinctRecords, groupIntoVisits } from '../../../../dashboard/app/worker/patient/visits.ts';
import { ownChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { openClinic, selectAllRecords, wearableReadings } from '../../sdk/support/clinic.ts';

it('home and list count the records of one visit alike, each once', async () => {
  const { maria, alice } = await openClinic();
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(5) });
  const { hits } = await alice.records.search({ ...selectAllRecords(patient), keywords: '*' });
  for (const some of [hits.slice(0, 3), hits.slice(2)]) {
    await alice.records.openAll(some);
    await alice.records.flushReports();
  }
  const context = benchWorkerContext(maria, 'patient');
  const isOpening = ({ action }: { action: string }) => action === 'open';

  const { rows } = await loadAuditEntries(ownChartAccess(context), 50);
  const [visit, ...others] = groupIntoVisits(rows.filter(isOpening));
  expect([visit?.length, distinctRecords(visit!).length, others]).toEqual([2, 5, []]);
  const { accesses } = await patientCalls['patient.home'](context);
  expect(accesses.filter(isOpening).map(({ records }) => records)).toEqual([distinctRecords(visit!)]);
});
