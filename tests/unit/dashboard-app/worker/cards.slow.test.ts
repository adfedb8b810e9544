import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { deskCalls } from '../../../../dashboard/app/worker/desk/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { countHomeNotices } from '../../../../dashboard/app/worker/desk/home-notices.ts';
import {
  administratorsAt,
  approvePending,
  DAY_MS,
  ERNA,
  openRegion,
  recover,
} from '../../sdk/support/region.ts';
import { fakeWorkerContext } from './helpers.ts';

it("offers a replacement card only to the patient's doctor, whose dashboard activates it automatically", async () => {
  const { network, gp, desk, patient } = await openRegion();
  const [administrator] = administratorsAt(network, 0);
  const [doctor, office] = [
    fakeWorkerContext(gp, 'doctor'),
    fakeWorkerContext(administrator, 'administrator'),
  ];
  const input = { patient: toHex(patient) };
  await desk.cards.block(patient);
  expect(await deskCalls['desk.getRegistration'](office, input)).toMatchObject({ speaksForHer: false });
  expect(await deskCalls['desk.getRegistration'](doctor, input)).toMatchObject({ speaksForHer: true });
  const { letters } = await deskCalls['desk.issueCard'](doctor, input);
  expect(await countHomeNotices(doctor)).toBe(0);
  await approvePending(administrator);
  expect(await deskCalls['desk.getRegistration'](office, input)).toMatchObject({
    card: { state: 'unsealed', letters },
  });
  // Counting the tasks, which the dashboard does after each block, activates the card.
  expect(await countHomeNotices(doctor)).toBe(0);
  expect(await gp.cards.status(patient)).toMatchObject({ state: 'active' });
});

it('shows a guardianship as awaiting consent until another institution has given it', async () => {
  const { network, join, patient } = await openRegion();
  const [office, outside] = [0, 2].map((node) =>
    fakeWorkerContext(administratorsAt(network, node)[0], 'administrator'),
  );
  const ids = { patient: toHex(patient), guardian: toHex((await join('dad', 'patient', 0)).keys.id) };
  await administratorCalls['administrator.actOnGuardian'](office, {
    act: 'propose',
    ...ids,
    untilMs: network.timeMs + 90 * DAY_MS,
  });
  const rows = async () => (await administratorCalls['administrator.listGuardianships'](office)).rows;
  expect(await rows()).toMatchObject([{ needsConsent: true }]);
  expect(await deskCalls['desk.listAwaitedConsents'](outside, ids)).toMatchObject({
    isOurs: false,
    rows: [{ kind: 'guardian', key: ids.guardian }],
  });
  await deskCalls['desk.consent'](outside, { patient: ids.patient, key: ids.guardian });
  expect(await rows()).toMatchObject([{ needsConsent: false }]);
});

it('asks for the card when a patient claims her account, even after her stay has ended', async () => {
  const { network, dayNurse, ward } = await openRegion();
  const { patient, card } = await dayNurse.cards.enrol({
    profile: ERNA,
    team: ward,
    emergency: false,
    stay: true,
  });
  await dayNurse.carePeriods.end(patient, ward);
  const erna = await recover(
    network,
    patient,
    'erna',
    (subject) => dayNurse.cards.consent({ patient, subject, card }),
    1,
  );
  expect(await patientCalls['desk.getClaimStep'](fakeWorkerContext(erna))).toBe('show-card');
});

it("lets a home team at another institution confirm with the patient's card", async () => {
  const { network, gp, desk, dayNurse, ward, practice } = await openRegion();
  const { patient, card } = await dayNurse.cards.enrol({
    profile: ERNA,
    team: ward,
    emergency: false,
    stay: true,
  });
  const isOurs = async (client: typeof gp) =>
    (await deskCalls['desk.listAwaitedConsents'](fakeWorkerContext(client, 'doctor'), { card })).isOurs;
  expect(await isOurs(gp)).toBe(false);
  await gp.carePeriods.admit({ card, team: practice });
  await gp.carePeriods.setHomeTeam({ patient, team: practice, card });
  await approvePending(administratorsAt(network, 1)[0]);
  // The receptionist belongs to the practice's institution, but is not a member of the team.
  expect([await isOurs(gp), await isOurs(desk)]).toEqual([true, false]);
});
