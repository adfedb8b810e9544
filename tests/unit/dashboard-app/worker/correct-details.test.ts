import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, updateOwner, writeOwnerOnce } from '#client/sdk';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { lookUpPerson } from '../../../../dashboard/app/worker/directory.ts';
import { patientChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { loadPatientIdentity } from '../../../../dashboard/app/worker/record/patient-identity.ts';
import { failureCode, openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

const correct = administratorCalls['administrator.correctDetails'];

it('corrected details appear for the administrators, the patient and then her doctor, without opening any record', async () => {
  const { network, alice, administrators } = await openClinic();
  const [first, second] = administrators.map((one) => fakeWorkerContext(one, 'administrator'));
  const ove = network.client(network.person('ove'));
  const id = toHex(ove.keys.id);
  const profile = { ...emptyProfile, given: 'Ove', family: 'Lindquist', birthDate: '1948-02-03' };
  await ove.people.register({ role: 'patient', home: network.nodes[0]!.id, profile });
  await administrators[0]!.people.approve(ove.keys.id);
  await administrators[0]!.care.assign(ove.keys.id, alice.keys.id);
  await ove.care.acceptAssignment(alice.keys.id);
  await writeOwnerOnce(ove, ove.keys.id);
  const chartName = async () =>
    (await loadPatientIdentity(patientChartAccess(fakeWorkerContext(alice, 'doctor'), id))).name;

  expect(await failureCode(correct(first!, { id, profile: { ...profile, birthDate: '1948-02-31' } }))).toBe(
    'input-invalid',
  );
  const corrected = { ...profile, family: 'Lindqvist', number: 'N-17' };
  await correct(first!, { id, profile: corrected });
  expect((await administratorCalls['administrator.getPerson'](second!, { id })).profile).toEqual(corrected);
  const person = (await ove.people.myself())!;
  expect(await ove.profiles.of(person)).toEqual(corrected);
  expect(await alice.profiles.of(person)).toBeUndefined();
  expect(await failureCode(administrators[0]!.records.search({ patient: ove.keys.id, keywords: '*' }))).toBe(
    'no-access',
  );

  expect(await chartName()).toBe('LINDQUIST, Ove');
  expect([await updateOwner(ove), await updateOwner(ove)]).toEqual([true, false]);
  expect(await chartName()).toBe('LINDQVIST, Ove');
});

it('a founding administrator can set her own name, which everybody can see', async () => {
  const { maria, administrators } = await openClinic();
  const [context, id] = [
    fakeWorkerContext(administrators[0]!, 'administrator'),
    toHex(administrators[0]!.keys.id),
  ];
  await correct(context, { id, profile: { given: 'Ingrid', family: 'Dahl' } });
  expect((await lookUpPerson(maria, id, {})).name).toBe('Ingrid Dahl');
});
