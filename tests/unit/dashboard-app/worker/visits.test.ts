import { expect, it } from 'vitest';
import { auditLines } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { recordsIn, visitsOf } from '../../../../dashboard/app/worker/patient/visits.ts';
import { selfOf } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { contextOf } from '../../../bench/dashboard/worker-context.ts';
import { everything, openClinic, readings } from '../../sdk/support/clinic.ts';

it('home and list count the records of one visit alike, each once', async () => {
  const { maria, alice } = await openClinic();
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: readings(5) });
  const { hits } = await alice.records.search({ ...everything(patient), keywords: '*' });
  for (const some of [hits.slice(0, 3), hits.slice(2)]) {
    await alice.records.openAll(some);
    await alice.records.flushReports();
  }
  const context = contextOf(maria, 'patient');
  const isOpening = ({ action }: { action: string }) => action === 'open';

  const { lines } = await auditLines(selfOf(context), 50);
  const [visit, ...others] = visitsOf(lines.filter(isOpening));
  expect([visit?.length, recordsIn(visit!).length, others]).toEqual([2, 5, []]);
  const { accesses } = await patientCalls['patient.home'](context);
  expect(accesses.filter(isOpening).map(({ records }) => records)).toEqual([recordsIn(visit!)]);
});
