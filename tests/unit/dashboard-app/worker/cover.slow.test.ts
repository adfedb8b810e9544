import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { HEART_RATE, measure } from '#client/clinical';
import { ClientError } from '#client/sdk';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { listPatients } from '../../../../dashboard/app/worker/doctor/patients.ts';
import {
  arrangeCover,
  endAllCover,
  getCoverOverview,
  restoreCover,
} from '../../../../dashboard/app/worker/team/cover.ts';
import { everyNth } from '../../../tier.ts';
import { openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { createNetworkKey } from '../../sdk/support/network-key.ts';
import { administratorsAt, createTeam, DAY_MS, ERNA, openRegion } from '../../sdk/support/region.ts';
import { fakeWorkerContext } from './helpers.ts';

afterEach(() => vi.useRealTimers());

/** The GP has one patient of her own and one of her practice. */
async function openPractice() {
  const region = await openRegion();
  const { network, join, gp, consultant } = region;
  vi.setSystemTime(network.timeMs);
  const olga = await join('olga', 'patient', 0);
  await olga.createResource({ resourceType: 'Procedure', code: { text: 'Appendectomy' } });
  await administratorsAt(network, 0)[0].care.assign(olga.keys.id, gp.keys.id);
  await olga.care.acceptAssignment(gp.keys.id);
  const terms = { doctor: toHex(consultant.keys.id), untilMs: network.timeMs + 14 * DAY_MS };
  return { ...region, olga, terms, page: fakeWorkerContext(gp, 'doctor') };
}

it("cover includes the doctor's own and practice patients and their urgent values, and can be ended immediately", async () => {
  const { page, terms, consultant, partner, patient } = await openPractice();
  const colleague = fakeWorkerContext(consultant, 'doctor');
  expect(await getCoverOverview(page)).toEqual({ patients: 2, arrangements: [] });
  expect(await arrangeCover(page, terms)).toMatchObject({ covered: 2, inTeam: 0, leftOut: [] });
  expect(await listPatients(colleague)).toMatchObject([{ isCovering: true }, { isCovering: true }]);
  const pulse = measure(
    HEART_RATE,
    { value: 192 },
    { subject: 'Patient/1', effective: new Date().toISOString() },
  );
  await partner.createResource(pulse, { patient });
  expect((await getWorklist(colleague)).charts).toMatchObject([{ patient: toHex(patient), alerts: [{}] }]);

  expect(await endAllCover(page, terms)).toEqual([]);
  expect(await getCoverOverview(page)).toMatchObject({ arrangements: [] });
  expect(await listPatients(colleague)).toEqual([]);
});

it.each(
  everyNth(2, [
    ['olga', 'removed', 1],
    ['gp', 'ended', 2],
    ['consultant', 'ended', 2],
  ]),
)(
  'cover that %s ended for one patient stays %s, and the next arrangement covers %i',
  async (who, why, next) => {
    const practice = await openPractice();
    const { network, page, terms, gp, olga, consultant } = practice;
    const patient = toHex(olga.keys.id);
    await arrangeCover(page, terms);
    await practice[who].guardians.endCover(olga.keys.id, consultant.keys.id);
    for (const days of [0, 1, 2]) {
      const device = fakeWorkerContext(network.client(gp.keys), 'doctor');
      const changed = await arrangeCover(device, { ...terms, untilMs: terms.untilMs - days * DAY_MS });
      expect(changed).toMatchObject({ covered: 1, leftOut: [{ id: patient, why }] });
    }
    expect(await gp.guardians.covers(olga.keys.id)).toEqual([]);

    await endAllCover(page, terms);
    expect(await arrangeCover(page, terms)).toMatchObject({ covered: next });
    await restoreCover(page, { ...terms, patient });
    await endAllCover(page, terms);
    vi.spyOn(gp.guardians, 'cover').mockRejectedValueOnce(new ClientError('no-access'));
    expect(await arrangeCover(page, terms)).toMatchObject({ covered: 1 });
    expect(await arrangeCover(page, terms)).toMatchObject({ covered: 2 });
  },
);

it('does not bring back a doctor in charge whom the patient removed', async () => {
  const { network, page, terms, olga, partner } = await openPractice();
  await administratorsAt(network, 0)[0].care.assign(olga.keys.id, partner.keys.id);
  await olga.care.acceptAssignment(partner.keys.id);
  await olga.care.endAssignment(olga.keys.id, partner.keys.id);
  const { leftOut } = await arrangeCover(page, { ...terms, doctor: toHex(partner.keys.id) });
  expect(leftOut).toMatchObject([{ id: toHex(olga.keys.id), why: 'removed' }]);
});

it('reports a patient whose keys did not reach the covering doctor, even on another device, and retries only that patient', async () => {
  const { network, page, terms, gp, consultant, patient } = await openPractice();
  const cover = gp.guardians.cover.bind(gp.guardians);
  const spy = vi.spyOn(gp.guardians, 'cover').mockImplementation(async (init, options) => {
    if (toHex(init.patient) !== toHex(patient)) return await cover(init, options);
    await gp.submit('cover.create', init);
    throw new ClientError('no-access');
  });
  const erna = { id: toHex(patient), person: { name: 'BERG, Erna' } };
  expect(await arrangeCover(page, terms)).toMatchObject({
    covered: 1,
    leftOut: [{ ...erna, why: { code: 'no-access' } }],
  });
  expect(await getCoverOverview(fakeWorkerContext(network.client(gp.keys), 'doctor'))).toMatchObject({
    arrangements: [{ ...terms, covered: 1, leftOut: [{ ...erna, why: 'pending' }] }],
  });

  spy.mockClear().mockImplementation(cover);
  expect(await arrangeCover(page, terms)).toMatchObject({ covered: 2, leftOut: [] });
  expect(spy).toHaveBeenCalledOnce();
  expect((await consultant.searchResources({ patient, type: 'Patient' })).resources).toHaveLength(1);
});

it('a practice partner needs no cover to see the practice’s patients, and a suspended partner cannot provide cover', async () => {
  const { network, page, terms, partner, gp, patient } = await openPractice();
  const result = await arrangeCover(page, { ...terms, doctor: toHex(partner.keys.id) });
  expect(result).toMatchObject({ isActive: true, covered: 1, inTeam: 1, leftOut: [] });
  expect(await gp.guardians.covers(patient)).toEqual([]);
  await administratorsAt(network, 0)[0].people.suspend(partner.keys.id);
  expect(await getCoverOverview(page)).toMatchObject({ arrangements: [{ isActive: false }] });
});

it("under rules version 4, cover includes the doctor's own patients and reports the practice’s patients as excluded", async () => {
  const { network, alice, bob, maria } = await openClinic(4);
  vi.setSystemTime(network.timeMs);
  await createNetworkKey(network);
  const nurse = await registerAndApprove(network, 'nurse', 'staff', 0);
  const team = await createTeam(network, 'Elm Street', 0, [alice, nurse]);
  const { patient } = await alice.cards.enrol({ profile: ERNA, team, emergency: false });
  const terms = { doctor: toHex(bob.keys.id), untilMs: network.timeMs + DAY_MS };
  expect(await arrangeCover(fakeWorkerContext(alice, 'doctor'), terms)).toMatchObject({
    covered: 1,
    leftOut: [{ id: toHex(patient), why: 'rules' }],
  });
  expect(await bob.guardians.covering()).toMatchObject([{ patient: maria.keys.id, hasKeys: true }]);
});
