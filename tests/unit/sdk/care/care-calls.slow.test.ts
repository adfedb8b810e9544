import { beforeAll, expect, it, vi } from 'vitest';
import { MOVE_WINDOW_MS } from '#consensus/ledger';
import { deviceAnswer } from '#client/sdk';
import { Keyrings } from '../../../../client/sdk/keys/keyring/keyring.ts';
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

it('a wrong month that an earlier release stored does not stop the renewal of keys', async () => {
  const { network, maria, alice } = clinic;
  const unchecked = vi.spyOn(Keyrings.prototype, 'planDevice');
  unchecked.mockImplementation(function (this: Keyrings, patient, plan) {
    unchecked.mockRestore();
    this.planDevice(patient, { ...plan, months: ['2027-1', ...plan.months] });
  });
  const enrolling = network.client(maria.keys).care.enrolDevice(enrolmentOf('scale'));
  await expect(enrolling).rejects.toThrow('compartment name');
  await alice.care.startGeneration(maria.keys.id);
  const scale = network.client(network.person('scale'));
  expect(await scale.care.fetchKeys(maria.keys.id)).toMatchObject({ kits: 1 });
});

it('an institution does not list the request of a patient who has moved away', async () => {
  const { network, bob, administrators } = clinic;
  const { care, keys, people } = await registerAndApprove(network, 'mover', 'patient');
  const requests = () => administrators[0]!.care.assignmentRequests(network.nodes[0]!.id);
  await care.requestAssignment(keys.id, bob.keys.id);
  await people.move({ home: network.nodes[1]!.id });
  expect(await requests()).toHaveLength(1);
  network.timeMs += MOVE_WINDOW_MS;
  await network.client(network.administrators[1]![0]!, { node: 1 }).people.receive(keys.id);
  expect(await requests()).toEqual([]);
});
