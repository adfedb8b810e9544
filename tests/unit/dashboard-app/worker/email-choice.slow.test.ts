import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { monthAt } from '#client/clinical';
import { currentCareIndex, deviceAnswer } from '#client/sdk';
import {
  keepApplicantAnswer,
  mayChoose,
  recordApplicantAnswer,
} from '../../../../dashboard/app/worker/alerts/email-choice.ts';
import { enrol } from '../../../../dashboard/app/worker/desk/enrolment.ts';
import { listUnasked } from '../../../../dashboard/app/worker/doctor/unasked-patients.ts';
import { World } from '../../../sim/lifetimes/world.ts';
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

it.each([
  [7, 'gp', true],
  [7, 'desk', false],
  [8, 'desk', true],
])('under rules %i, an enrolment by the %s records her answer: %s', async (rules, by, isRecorded) => {
  using world = await World.open(rules);
  const [team, client] = [await world.team('practice'), await world.as(by)];
  await (await world.as('gp')).teams.addMembers(team, [await world.id('desk')], { job: 'receptionist' });
  const { card, isAnswerRecorded } = await enrol(
    fakeWorkerContext(client, by === 'gp' ? 'doctor' : 'staff'),
    {
      cardRoot: '07'.repeat(32),
      profile: {
        family: 'Vogel',
        given: 'Erna',
        birthDate: '1941-03-02',
        sex: 'female',
        number: '',
        contact: '',
      },
      team: { id: toHex(team), name: 'Practice' },
      emergency: false,
      alertEmails: true,
      identifiers: [],
      startedAtMs: world.now,
    },
  );
  const { isOn } = await client.alerts.notices(await client.cards.patientOf(card));
  expect([isAnswerRecorded, isOn]).toEqual([isRecorded, isRecorded]);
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
