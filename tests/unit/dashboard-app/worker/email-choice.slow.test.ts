import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { monthAt } from '#client/clinical';
import { currentCareIndex, deviceAnswer } from '#client/sdk';
import {
  keepApplicantAnswer,
  listUnasked,
  mayChoose,
  recordApplicantAnswer,
  recordDeskAnswer,
} from '../../../../dashboard/app/worker/alerts/email-choice.ts';
import { Scene } from '../../sdk/moves/scene.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

it('records an applicant’s answer at her first sign-in, and never over a later choice', async () => {
  const { maria } = await openClinic();
  const [context, { id }] = [fakeWorkerContext(maria), maria.keys];
  let view: Uint8Array | undefined;
  maria.account.keepView = (_, contents) => Promise.resolve(void (view = contents));
  maria.account.lastView = () => Promise.resolve(view);
  expect(await recordApplicantAnswer(context)).toBe(false);
  expect(await maria.alerts.notices(id)).toMatchObject({ isChosen: false, isOn: false });
  await keepApplicantAnswer(maria, true, {});
  expect(await recordApplicantAnswer(context)).toBe(true);
  expect(await maria.alerts.notices(id)).toMatchObject({ isOn: true });
  await maria.alerts.setNotices(id, false);
  await recordApplicantAnswer(context);
  expect(await maria.alerts.notices(id)).toMatchObject({ isOn: false });
});

it('records the answer at the desk, and says so if the ledger refuses it', async () => {
  const scene = await Scene.open(7);
  const { doctor } = scene.north;
  const [rut, ove] = [await scene.enrol('Rut'), await scene.enrol('Ove')];
  expect(await recordDeskAnswer(doctor, rut.patient, false, {})).toBe(true);
  expect(await doctor.alerts.notices(rut.patient)).toMatchObject({ isChosen: true, isOn: false });
  expect(await recordDeskAnswer(scene.east.doctor, ove.patient, true, {})).toBe(false);
});

it('lists a doctor’s patient while she has a device and has not chosen', async () => {
  const { network, maria, alice } = await openClinic();
  const patient = maria.keys.id;
  const context = fakeWorkerContext(alice, 'doctor');
  const listed = async (): Promise<string[]> => {
    await currentCareIndex(alice);
    return (await listUnasked(context)).patients.map(({ id }) => id);
  };
  const connect = async (name: string): Promise<Uint8Array> => {
    const keys = network.person(name);
    const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
    await maria.care.enrolDevice({
      ...answer,
      categories: ['vital-signs'],
      months: [monthAt(network.timeMs)],
    });
    return keys.id;
  };
  expect(await listed()).toEqual([]);
  const first = await connect('cuff');
  expect(await listed()).toEqual([toHex(patient)]);
  await maria.care.revokeDevice(first);
  expect(await listed()).toEqual([]);
  await connect('watch');
  expect([await listed(), await mayChoose(context, { patient: toHex(patient) })]).toEqual([
    [toHex(patient)],
    false,
  ]);
  await maria.alerts.setNotices(patient, false);
  expect(await listed()).toEqual([]);
});
