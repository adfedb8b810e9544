import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { HEART_RATE, measure } from '#client/clinical';
import { checkPatientKeys, ClientError } from '#client/sdk';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { listPatients } from '../../../../dashboard/app/worker/doctor/patients.ts';
import { openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { DAY_MS, ERNA, keyHolders, openRegion, wait } from '../../sdk/support/region.ts';
import { fakeWorkerContext } from './helpers.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

afterEach(() => vi.useRealTimers());

const urgentPulse = () =>
  measure(HEART_RATE, { value: 192 }, { subject: 'Patient/1', effective: new Date().toISOString() });

const listedPatients = async (page) =>
  (await getWorklist(page)).charts.filter(({ alerts }) => alerts.length > 0).map(({ patient }) => patient);

it('an open page updates when the team enrols a patient or removes the user, and listing names unlocks no record', async () => {
  const { network, join, consultant, nightNurse, ward } = await openRegion();
  vi.setSystemTime(network.timeMs);
  const page = fakeWorkerContext(network.client(nightNurse.keys), 'staff');
  const names = async () => (await listPatients(page)).map(({ person }) => person.name);
  const enrol = async (family) =>
    (await consultant.cards.enrol({ profile: { ...ERNA, family }, team: ward, emergency: false })).patient;
  expect(await names()).toEqual([]);
  const patient = await enrol('Sandvik');
  await enrol('Åberg');
  expect(await names()).toEqual(['ÅBERG, Erna', 'SANDVIK, Erna']);
  expect(keyHolders(network, patient)).toEqual([]);

  await consultant.createResource(urgentPulse(), { patient });
  expect(await listedPatients(page)).toEqual([toHex(patient)]);
  await addWithoutJobs(consultant, ward, [(await join('day nurse', 'staff', 1)).keys.id]);
  await consultant.teams.removeMember(ward, nightNurse.keys.id);
  expect([await names(), await listedPatients(page)]).toEqual([[], []]);
  await addWithoutJobs(consultant, ward, [nightNurse.keys.id]);
  expect(await listedPatients(page)).toEqual([toHex(patient)]);
});

it('an open page drops an admission that expires, although no transaction records the expiry', async () => {
  const { network, join, nightNurse, ward } = await openRegion();
  vi.setSystemTime(network.timeMs);
  const owner = await join('olga', 'patient', 0);
  await owner.createResource(urgentPulse());
  await owner.carePeriods.open({ patient: owner.keys.id, team: ward, untilMs: network.timeMs + DAY_MS });
  const page = fakeWorkerContext(nightNurse, 'staff');
  expect(await listedPatients(page)).toHaveLength(1);
  wait(network, 2 * DAY_MS);
  expect(await getWorklist(page)).toMatchObject({ charts: [] });
});

it.each([4, 5])(
  'under rules version %i, an open page tracks cover, an urgent value and its acknowledgement',
  async (rules) => {
    const { network, maria, alice, bob, administrators } = await openClinic(rules);
    vi.setSystemTime(network.timeMs);
    const patient = maria.keys.id;
    const page = fakeWorkerContext(bob, 'doctor');
    expect(await listPatients(page)).toEqual([]);
    await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS });
    expect(await listedPatients(page)).toEqual([]);
    const { recordId } = await maria.createResource(urgentPulse());
    expect(await listedPatients(page)).toEqual([toHex(patient)]);
    await alice.alerts.acknowledge(patient, [recordId]);
    expect(await listedPatients(page)).toEqual([]);
    await administrators[0].people.suspend(alice.keys.id);
    expect(await listPatients(page)).toEqual([]);
  },
);

it('the key check examines a few patients at each sign-in, and eventually examines every patient', async () => {
  const { network, alice, administrators } = await openClinic();
  vi.setSystemTime(network.timeMs);
  for (let i = 0; i < 7; i += 1) {
    const patient = await registerAndApprove(network, `patient ${i}`, 'patient');
    await administrators[0].care.assign(patient.keys.id, alice.keys.id);
    await patient.care.acceptAssignment(alice.keys.id);
  }
  const renewKeys = vi.spyOn(alice.care, 'renewKeys').mockResolvedValue();
  const checked = () => new Set(renewKeys.mock.calls.map(([id]) => toHex(id))).size;
  // An outage checks nobody, so the same patients are due again.
  renewKeys.mockRejectedValue(new ClientError('unreachable'));
  await checkPatientKeys(alice, () => true);
  renewKeys.mockResolvedValue();
  await checkPatientKeys(alice, () => true);
  expect(checked()).toBe(6);
  await checkPatientKeys(alice, () => true);
  expect(checked()).toBe(8);
});
