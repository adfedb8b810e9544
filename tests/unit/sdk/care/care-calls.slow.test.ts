import { beforeAll, expect, it } from 'vitest';
import { deviceAnswer } from '#client/sdk';
import { failureCode, NOVEMBER, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';

let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

function enrolmentOf(name: string) {
  const { network, maria } = clinic;
  const place = { chainId: network.chainId, patient: maria.keys.id };
  const answer = deviceAnswer(network.backend, place, network.person(name));
  return { ...answer, categories: ['vital-signs'], months: [NOVEMBER] };
}

it.each([
  ['month', { months: ['2027-1'] }],
  ['category', { categories: ['Vital signs'] }],
  ['length', { months: Array.from({ length: 2049 }, () => NOVEMBER) }],
])('a device plan with a wrong %s is refused before it damages the keyring', async (name, wrong) => {
  const { network, maria, alice } = clinic;
  const [patient, height] = [maria.keys.id, network.height];
  const plan = { ...enrolmentOf(name), ...wrong, device: network.person(name).id };
  await expect.soft(maria.care.enrolDevice(plan)).rejects.toMatchObject({ code: 'input-invalid' });
  await expect.soft(maria.care.giveKits(patient, plan)).rejects.toMatchObject({ code: 'input-invalid' });
  expect.soft(network.height).toBe(height);
  await alice.care.startGeneration(patient);
});

it('a generation with a wrong category is refused', async () => {
  const { maria } = clinic;
  expect(await failureCode(maria.care.startGeneration(maria.keys.id, ['My label']))).toBe('input-invalid');
});

it('an enrolment can be repeated, but not for a revoked device', async () => {
  const { care } = clinic.maria;
  await care.enrolDevice(enrolmentOf('watch'));
  await care.revokeDevice((await care.enrolDevice(enrolmentOf('watch'))).device);
  expect(await failureCode(care.enrolDevice(enrolmentOf('watch')))).toBe('already-registered');
});

it('a new patient can decline her first doctor', async () => {
  const { network, bob, administrators } = clinic;
  const { care, keys } = await registerAndApprove(network, 'nina', 'patient');
  await administrators[0]!.care.assign(keys.id, bob.keys.id);
  expect(await care.endAssignment(keys.id, bob.keys.id)).toMatchObject({ wasLastKeyHolder: false });
});

it('a search for a wrong category does not cost the patient her labels', async () => {
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  await maria.care.startGeneration(patient, ['diary']);
  const search = maria.records.search({ patient, categories: ['Diary'], months: [NOVEMBER], keywords: '*' });
  await expect.soft(search).rejects.toMatchObject({ code: 'input-invalid' });
  await maria.care.startGeneration(patient);
  expect((await network.client(maria.keys).care.fetchKeys(patient)).categories).toContain('diary');
});
