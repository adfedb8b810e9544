import { afterEach, beforeAll, expect, it, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { currentCareIndex, knownPatients, resourceRecord } from '#client/sdk';
import { fileUrlOf } from '../../../../client/sdk/records/files/manifest.ts';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { deskCalls } from '../../../../dashboard/app/worker/desk/calls.ts';
import { getClaimStep } from '../../../../dashboard/app/worker/desk/claim-step.ts';
import { getPatientBanner } from '../../../../dashboard/app/worker/doctor/patients.ts';
import { loadKeyInformation } from '../../../../dashboard/app/worker/record/key-information.ts';
import { patientChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import {
  administratorsAt,
  approvePending,
  DAY_MS,
  ERNA,
  openRegion,
  recover,
  wait,
} from '../support/region.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';

let region;
beforeAll(async () => void (region = await openRegion()));
afterEach(() => vi.restoreAllMocks());

const newTab = (client) => region.network.client(client.keys);
const enrolment = (profile = ERNA) => ({
  profile,
  team: region.practice,
  emergency: true,
  cardRoot: region.network.backend.random(32),
});

/** Runs `act` until it is about to send its `nth` transaction of this kind. */
async function interrupt(kind, act, nth = 1) {
  const { submit } = TransactionSubmitter.prototype;
  let seen = 0;
  const spy = vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(function (...args) {
    if (args[0] === kind) seen += 1;
    return seen >= nth ? Promise.reject(new Error('tab closed')) : submit.apply(this, args);
  });
  await expect(act()).rejects.toThrow('tab closed');
  spy.mockRestore();
}

it('refuses an enrolment that does not say whether the patient agrees to emergency access', async () => {
  const init = { ...enrolment(), emergency: undefined };
  await expect(region.desk.cards.enrol(init)).rejects.toThrow('emergency must be true or false');
});

it.each([
  ['desk', 'keyring.start'],
  ['gp', 'record.anchor'],
])(
  'the %s finishes an enrolment that stopped before %s, and gets the same card a day later',
  async (who, kind) => {
    const init = enrolment();
    const enrol = () => newTab(region[who]).cards.enrol(init);
    await interrupt(kind, enrol);
    const enrolled = await enrol();
    wait(region.network, DAY_MS);
    expect(await enrol()).toEqual(enrolled);
    await region.dayNurse.carePeriods.admit({ card: enrolled.card, team: region.ward });
    expect(await region.read(region.dayNurse, { patient: enrolled.patient })).toEqual(['Berg']);
  },
);

it.each([
  ['keyring.start', DAY_MS],
  ['record.anchor', 0],
])(
  'the doctor can add the patient’s name when an enrolment by a front desk outside the team was interrupted before %s',
  async (kind, ms) => {
    const { network, desk, gp, dayNurse, ward, read } = region;
    const kept = {
      ...enrolment(),
      team: { id: toHex(region.practice) },
      identifiers: [],
      cardRoot: toHex(network.backend.random(32)),
    };
    const resume = () => deskCalls['desk.enrol'](fakeWorkerContext(newTab(desk)), kept);
    await interrupt(kind, resume);
    wait(network, ms);
    const { card, isNamed } = await resume();
    expect(isNamed).toBe(false);
    const patient = await gp.cards.patientOf(card);
    for (const family of ['Burg', 'Berg'])
      await deskCalls['desk.setChartName'](fakeWorkerContext(gp), {
        ...ERNA,
        family,
        patient: toHex(patient),
      });
    await dayNurse.carePeriods.admit({ card, team: ward });
    expect(await read(dayNurse, { patient })).toEqual(['Berg']);
  },
);

it('a corrected name keeps its suffix, and loses the old narrative', async () => {
  const { desk, gp } = region;
  const { patient } = await desk.cards.enrol(enrolment());
  const find = () => gp.searchResources({ patient, type: 'Patient', categories: ['demographics'] });
  const { resources, hits } = await find();
  const name = { use: 'official', family: 'Burg', given: ['Erna'], suffix: ['Jr'] };
  const text = { status: 'generated', div: '<div xmlns="http://www.w3.org/1999/xhtml">Erna Burg</div>' };
  await gp.createResource({ ...resources[0], name: [name], text }, { patient, amends: hits[0] });
  await deskCalls['desk.setChartName'](fakeWorkerContext(gp), { ...ERNA, patient: toHex(patient) });
  const [corrected] = (await find()).resources;
  const former = { ...name, use: 'old' };
  expect([corrected.name, corrected.text]).toEqual([[{ ...name, family: 'Berg' }, former], undefined]);
});

it('the banner shows a corrected name, not one that the list read before she was in a roster', async () => {
  const gp = newTab(region.gp);
  const [page, patient] = [
    fakeWorkerContext(gp, 'doctor'),
    toHex((await gp.cards.enrol(enrolment())).patient),
  ];
  (await currentCareIndex(gp)).find(patient).named = {
    version: '',
    person: { name: 'BERG, Erna', born: '' },
  };
  await deskCalls['desk.setChartName'](page, { ...ERNA, family: 'Lund', patient });
  expect(await getPatientBanner(page, { patient })).toMatchObject({ name: 'LUND, Erna' });
});

it('a patient who claims her account cannot replace the keys that her card approved until she has her record', async () => {
  const { network, desk } = region;
  const { patient, card } = await desk.cards.enrol(enrolment());
  const erna = await recover(network, patient, 'erna', (subject) =>
    desk.cards.consent({ patient, subject, card }),
  );
  const status = async () => [await getClaimStep(fakeWorkerContext(erna)), await erna.rotation.obstacle()];
  expect(await status()).toEqual(['show-card', 'record-sealed']);
  await erna.cards.claimKeys(card);
  expect(await status()).toEqual(['new-card', undefined]);
  expect(await knownPatients(erna, patient)).toMatchObject([{ birthDate: ERNA.birthDate }]);
  await erna.cards.issue(patient);
  expect(await status()).toEqual([null, undefined]);
  await erna.cards.block(patient);
  expect(await status()).toEqual(['no-card', undefined]);
});

it('copies a duplicate record exactly once, despite an interruption, new keys, another doctor and a correction', async () => {
  const { network, desk, gp, partner, consultant, patient: survivor, read } = region;
  const { patient } = await desk.cards.enrol(enrolment({ ...ERNA, family: 'Burg' }));
  const subject = { reference: `Patient/${toHex(patient)}` };
  const allergy = (text) => ({ resourceType: 'AllergyIntolerance', patient: subject, code: { text } });
  const first = await gp.createResource(allergy('latex'), { patient });
  const dose = (id) =>
    `{"resourceType":"Observation","subject":{"reference":"Patient/${toHex(id)}"},"code":{"text":"dose"},"valueQuantity":{"value":1.50}}`;
  const same = resourceRecord(JSON.parse(dose(patient)), { bytes: utf8(dose(patient)) });
  await gp.records.upload({ patient, records: Array.from({ length: 32 }, () => ({ ...same })) });
  await gp.cards.close(patient, { reason: 'duplicate', survivor });
  const warns = async () => {
    const { sections } = await loadKeyInformation(patientChartAccess(fakeWorkerContext(gp), toHex(survivor)));
    return JSON.stringify(sections).includes('have not all been copied');
  };
  expect(await warns()).toBe(true);
  await expect(gp.cards.copyDuplicate(patient)).rejects.toMatchObject({ code: 'input-invalid' });
  await approvePending(administratorsAt(network, 0)[0]);
  await expect(consultant.cards.copyDuplicate(patient)).rejects.toMatchObject({ code: 'no-access' });

  const stop = new AbortController();
  const onProgress = ({ done }) => done > 0 && stop.abort();
  await expect(gp.cards.copyDuplicate(patient, { signal: stop.signal, onProgress })).rejects.toMatchObject({
    code: 'aborted',
  });
  await gp.care.startGeneration(survivor);
  // The first batch of 32 records included the patient's name and emergency summary, which are not copied.
  expect(await partner.cards.copyDuplicate(patient)).toEqual({ copied: 3, present: 30, complete: true });
  expect(await warns()).toBe(false);
  const old = await releasedClientOf('0.4.0', network, gp.keys);
  const second = await old.createResource(allergy('nickel'), { patient, amends: first });
  await old.createResource(allergy('penicillin'), { patient, amends: second });
  expect(await partner.cards.copyDuplicate(patient)).toEqual({ copied: 1, present: 32, complete: true });

  expect(await read(gp, { categories: ['allergy', 'demographics'] })).toEqual(['Berg', 'penicillin']);
  const { banner } = await loadKeyInformation(patientChartAccess(fakeWorkerContext(gp), toHex(survivor)));
  expect(JSON.stringify(banner)).toMatch(/penicillin/i);
  const { hits } = await gp.searchResources({ patient: survivor, text: 'dose' });
  expect(hits).toHaveLength(32);
  expect(await new Response((await gp.records.open(hits[0])).resource).text()).toBe(dose(survivor));

  const content = [{ attachment: { url: fileUrlOf(new Uint8Array(32)) } }];
  await old.createResource({ resourceType: 'DocumentReference', content }, { patient });
  expect(await gp.cards.copyDuplicate(patient)).toEqual({ copied: 0, present: 33, complete: false });
  expect(await warns()).toBe(true);
});

it('a desk outside the team can write for an hour, but opens nothing with the keys that it made', async () => {
  const { desk, gp, read } = region;
  const { patient } = await desk.cards.enrol(enrolment());
  await expect(desk.searchResources({ patient })).rejects.toMatchObject({ code: 'no-access' });
  await desk.chart({ patient }).create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  expect(await read(gp, { patient })).toEqual(['Berg', 'Latex']);
});

it('whoever enrolled a patient opens nothing after a discharge within the hour, even what she had found', async () => {
  const { consultant, dayNurse, ward, write } = region;
  const nurse = newTab(dayNurse);
  const { patient } = await nurse.cards.enrol({ ...enrolment(), team: ward, stay: true });
  await write(consultant, 'Latex', 'AllergyIntolerance', patient);
  const { hits } = await nurse.searchResources({ patient });
  const recipient = { user: 'Day', userId: 'day', client: 'ward', purpose: 'TREAT' };
  const readings = [
    () => nurse.records.openAll(hits),
    () => nurse.records.disclosed({ patient, records: [hits[0].recordId], recipient, isExport: true }),
    () => nurse.chart({ patient }).search({ type: 'AllergyIntolerance' }),
    () => nurse.chart({ patient }).keyInformation(),
  ];
  for (const reading of readings) await reading();
  await consultant.carePeriods.end(patient, ward);
  for (const reading of readings) await expect(reading()).rejects.toMatchObject({ code: 'no-access' });
});
