/** Two clinicians work on one patient at once. No act answers what its user has not seen, or is dropped without a word. */
import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { buildDisplayContext } from '#client/sdk';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { IdempotentUploader } from '../../../../client/sdk/records/store/idempotent-uploader.ts';
import { alertCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { changeEntry, getHeight } from '../../../../dashboard/app/worker/entry/clinical-actions.ts';
import { serializeError } from '../../../../dashboard/app/worker/rpc/serialize-error.ts';
import { teamCalls } from '../../../../dashboard/app/worker/team/calls.ts';
import { benchWorkerContext as pageOf } from '../../../bench/dashboard/worker-context.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';

const refusal = (reason) => ({ reason });

/** A patient of the practice, whose two doctors may refer her to the ward. */
async function practice(world) {
  const { patient } = await world.enrol();
  const ref = { patient, team: await world.team('ward') };
  const [gp, partner, chief] = [await world.as('gp'), await world.as('partner'), await world.as('chief')];
  const read = async (client = chief) => (await client.referrals.list({ patient })).referrals[0];
  return { patient, ref, ids: { patient: toHex(patient), team: toHex(ref.team) }, gp, partner, chief, read };
}

/** Lets somebody else act between a client's checks and its write. */
function beforeUpload(client, act) {
  const upload = client.records.upload.bind(client.records);
  client.records.upload = async (...args) => {
    client.records.upload = upload;
    await act();
    return await upload(...args);
  };
}

it('shows a referral under the doctor who made it urgent, and each letter under its own sender', async () => {
  using world = await World.open();
  const { ref, gp, partner, read } = await practice(world);
  await gp.referrals.send({ ...ref, isUrgent: true, letter: 'Chest pain' });
  const first = await read();
  expect(first.letter).toBe('Chest pain');
  world.wait(1);
  await partner.referrals.send({ ...ref, letter: 'Mole check' });
  const both = await read();
  expect(both).toMatchObject({ from: { id: gp.keys.id }, isUrgent: true, sentMs: first.sentMs });
  const heading = ({ keys }) => `${toHex(keys.id).slice(0, 8)}, [-\\d :]+ UTC`;
  expect(both.letter).toMatch(new RegExp(`^${heading(partner)}\nMole check\n\n${heading(gp)}\nChest pain$`));
});

it('refuses to accept, decline or dismiss a referral that a newer request has joined', async () => {
  using world = await World.open();
  const { ref, gp, partner, chief, read } = await practice(world);
  await gp.referrals.send({ ...ref, letter: 'Routine review' });
  const stale = { ...ref, seenHeight: (await read()).requestHeight, reason: 'No beds' };
  await partner.referrals.send({ ...ref, isUrgent: true, letter: 'Now septic' });
  for (const act of ['accept', 'decline'])
    await expect(chief.referrals[act](stale)).rejects.toMatchObject(refusal('referral-changed'));
  const seen = { ...stale, seenHeight: (await read()).requestHeight };
  await chief.referrals.decline(seen);
  await expect(gp.referrals.dismiss(stale)).rejects.toMatchObject(refusal('referral-changed'));
  await gp.referrals.dismiss(seen);
  expect(await read(gp)).toMatchObject({ status: 'declined', isReturned: false });
});

it.each(['accept', 'decline'])('keeps a request waiting that overtakes an answer: %s', async (act) => {
  using world = await World.open();
  const { ref, gp, partner, chief, read } = await practice(world);
  await gp.referrals.send(ref);
  beforeUpload(chief, () => partner.referrals.send({ ...ref, isUrgent: true }));
  await expect(chief.referrals[act]({ ...ref, reason: 'No beds' })).rejects.toMatchObject(
    refusal('referral-changed'),
  );
  expect(await read()).toMatchObject({ status: 'waiting', isUrgent: true });
  await chief.referrals.accept(ref);
  expect((await read()).status).toBe('accepted');
});

it('does not let release 0.7.0 answer a request that overtook it', async () => {
  using world = await World.open();
  const { ref, gp, partner, read } = await practice(world);
  await gp.referrals.send(ref);
  const older = await releasedClient('0.7.0', world, 'nurse');
  beforeUpload(older, () => partner.referrals.send({ ...ref, isUrgent: true }));
  await older.referrals.accept(ref);
  expect(await read()).toMatchObject({ status: 'waiting', isUrgent: true });
});

it('tells a member that a colleague’s refusal came first', async () => {
  using world = await World.open();
  const { ref, gp, chief, read } = await practice(world);
  await world.admit('nurse', 'ward');
  world.wait(1);
  await gp.referrals.send(ref);
  const seen = { ...ref, seenHeight: (await read()).requestHeight, reason: 'No beds' };
  const nurse = await world.as('nurse');
  beforeUpload(chief, () => nurse.referrals.decline(seen));
  for (const act of ['accept', 'decline'])
    await expect(chief.referrals[act](seen)).rejects.toMatchObject(refusal('referral-not-waiting'));
});

it('keeps an acceptance that came first, and tells the member who declined', async () => {
  using world = await World.open();
  const { ref, gp, chief, read } = await practice(world);
  await gp.referrals.send(ref);
  const nurse = await world.as('nurse');
  beforeUpload(chief, () => nurse.referrals.accept(ref));
  await expect(chief.referrals.decline({ ...ref, reason: 'No beds' })).rejects.toMatchObject(
    refusal('referral-not-waiting'),
  );
  for (const client of [chief, gp])
    expect(await read(client)).toMatchObject({ status: 'accepted', answer: { by: { id: nurse.keys.id } } });
});

it('keeps the limits that a colleague has stored but not yet put in force', async () => {
  using world = await World.open();
  const { patient, gp, partner } = await practice(world);
  const save = ({ alerts }, high, seenHeight) =>
    alerts.setLimits(patient, { limits: { '8867-4': { low: 40, high } }, seenHeight });
  await save(gp, 120);
  const { height } = await gp.alerts.limits(patient);
  const submit = Reflect.get(TransactionSubmitter.prototype, 'submit');
  const spy = vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(function (
    this: TransactionSubmitter,
    ...args
  ) {
    if (args[0] !== 'alert.limits') return submit.apply(this, args);
    spy.mockRestore();
    return Promise.reject(new Error('interrupted'));
  });
  await expect(save(partner, 110, height)).rejects.toThrow('interrupted');
  await expect(save(gp, 150, height)).rejects.toMatchObject(refusal('limits-changed'));
  world.wait(1);
  await save(gp, 150, height);
});

it.each(['in turn', 'at once'])(
  'keeps one of two first limits that are stored %s, and tells the other doctor',
  async (how) => {
    using world = await World.open();
    const { patient, gp, partner } = await practice(world);
    const save = ({ alerts }, high, seenHeight = 0) =>
      alerts.setLimits(patient, { limits: { '8867-4': { low: 40, high } }, seenHeight }).then(
        () => high,
        ({ reason }) => reason,
      );
    const outcomes = [];
    if (how === 'at once') outcomes.push(...(await Promise.all([save(gp, 150), save(partner, 110)])));
    else {
      vi.spyOn(IdempotentUploader.prototype, 'upload').mockImplementationOnce(async function (
        this: IdempotentUploader,
        ...args
      ) {
        vi.restoreAllMocks();
        outcomes.push(await save(partner, 110));
        return await this.upload(...args);
      });
      outcomes.push(await save(gp, 150));
    }
    const { limits, height } = await gp.alerts.limits(patient);
    expect(outcomes.toSorted()).toEqual([limits['8867-4'].high, 'limits-changed']);
    const { hits } = await gp.records.search({ patient, categories: ['vital-signs'], keywords: '*' });
    expect(buildDisplayContext(await gp.records.openAll(hits)).limits).toEqual(limits);
    expect(await save(gp, 130, height)).toBe(130);
  },
);

it('lets two admit at once, and warns before a discharge that has become the last', async () => {
  using world = await World.open();
  const { patient } = await world.enrol('pat', { by: 'nurse', team: 'ward', stay: true });
  await world.team('practice');
  await Promise.all(['gp', 'partner'].map((name) => world.admit(name, 'practice')));
  const ids = { patient: toHex(patient), team: toHex(await world.team('ward')) };
  const page = pageOf(await world.as('chief'));
  const { seen, care, isLastCare } = await teamCalls['team.getDischarge'](page, ids);
  await (await world.as('gp')).carePeriods.end(patient, await world.team('practice'));
  const discharge = (allowNoCarer) => teamCalls['team.discharge'](page, { ...ids, seen, care, allowNoCarer });
  await expect(discharge(isLastCare)).rejects.toMatchObject(refusal('last-carer'));
  await discharge(true);
  await expect(discharge(true)).rejects.toThrow('not-in-care');
});

it('tells a doctor that the care has ended if a colleague discharges the patient during his check', async () => {
  using world = await World.open();
  const { patient } = await world.enrol('pat', { by: 'nurse', team: 'ward', stay: true });
  const [team, chief, nurse] = [await world.team('ward'), await world.as('chief'), await world.as('nurse')];
  const { standing } = chief.care;
  vi.spyOn(chief.care, 'standing').mockImplementationOnce(async (...args) => {
    const before = await standing.apply(chief.care, args);
    await nurse.carePeriods.end(patient, team, { allowKeyLoss: true });
    return before;
  });
  const input = { patient: toHex(patient), team: toHex(team), allowKeyLoss: true };
  const error = await teamCalls['team.discharge'](pageOf(chief), input).catch(serializeError);
  expect(error).toMatchObject({ code: 'refused-by-ledger', facts: { refusal: 'not-in-care' } });
});

it('stops a discharge that a referral or a new admission has overtaken, and then shows the referral', async () => {
  using world = await World.open();
  const { ref, ids, gp, chief } = await practice(world);
  const ask = () => teamCalls['team.getDischarge'](pageOf(chief), ids);
  const discharge = ({ seen, care }) => teamCalls['team.discharge'](pageOf(chief), { ...ids, seen, care });
  await world.admit('nurse', 'ward');
  for (const act of [
    () => world.admit('night', 'ward'),
    () => gp.referrals.send({ ...ref, letter: 'Septic' }),
  ]) {
    const shown = await ask();
    world.wait(1);
    await act();
    await expect(discharge(shown)).rejects.toMatchObject(refusal('open-work'));
  }
  const shown = await ask();
  expect(shown).toMatchObject({ isLastCare: false, referral: { letter: 'Septic' } });
  await discharge(shown);
  expect((await gp.worklist.list({ kinds: ['referral'] })).items).toMatchObject([
    { referral: { status: 'lapsed' } },
  ]);
});

it('acknowledges only the values that were shown, and keeps the limits that a colleague has just set', async () => {
  using world = await World.open();
  const { patient, ids, gp, partner } = await practice(world);
  const pulse = (value) =>
    gp.chart({ patient }).create({
      resourceType: 'Observation',
      status: 'final',
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
      effectiveDateTime: new Date(world.now).toISOString(),
      valueQuantity: { value, unit: '/min' },
    });
  const [shown, later] = [await pulse(190), await pulse(30)];
  await Promise.all([gp, partner].map(({ alerts }) => alerts.acknowledge(patient, [shown.recordId])));
  expect((await gp.alerts.acknowledgements([shown.recordId, later.recordId])).map(Boolean)).toEqual([
    true,
    false,
  ]);

  const open = async (client) => (await alertCalls['alerts.getLimits'](pageOf(client), ids)).height;
  const save = (client, high, seenHeight) =>
    alertCalls['alerts.setLimits'](pageOf(client), {
      ...ids,
      limits: { '8867-4': { low: 40, high } },
      silenceHours: null,
      seenHeight,
    });
  const seenHeight = await open(gp);
  await save(partner, 110, seenHeight);
  await save(partner, 110, seenHeight);
  await expect(save(partner, 130, seenHeight)).rejects.toMatchObject(refusal('limits-changed'));
  await expect(save(gp, 150, seenHeight)).rejects.toMatchObject(refusal('limits-changed'));
  expect((await gp.alerts.limits(patient)).limits['8867-4'].high).toBe(110);
  await save(gp, 150, await open(gp));
});

it('changes no dose, and stops no prescription, that a colleague wrote while the form was open', async () => {
  using world = await World.open();
  const { patient, ids, gp, partner } = await practice(world);
  const prescribe = (client, text) =>
    client.chart({ patient }).create({
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationCodeableConcept: { text: 'Warfarin' },
      dosage: [{ text }],
    });
  const form = {
    ...ids,
    record: '',
    name: '',
    dose: '',
    reason: 'INR',
    date: new Date(world.now).toISOString(),
  };
  const change = (client, input) => changeEntry(pageOf(client), { ...form, ...input });
  const record = toHex((await prescribe(gp, '5 mg')).recordId);
  const seenHeight = await getHeight(pageOf(gp));
  await prescribe(partner, '3 mg');
  for (const input of [
    { action: 'stop', record },
    { action: 'dose', name: 'Warfarin', dose: '7 mg' },
  ])
    await expect(change(gp, { ...input, seenHeight })).rejects.toMatchObject(refusal('entry-outdated'));
  const doses = await Promise.allSettled(
    [gp, partner].map(async (client, i) =>
      change(client, {
        action: 'dose',
        record,
        dose: `${i + 1} mg`,
        seenHeight: await getHeight(pageOf(client)),
      }),
    ),
  );
  expect(doses.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected']);
});

it('ends no cover that another doctor named and that was not shown', async () => {
  using world = await World.open();
  const { patient, ids, gp, partner } = await practice(world);
  const terms = { doctor: toHex(await world.id('locum')), untilMs: world.now + 14 * DAY_MS };
  for (const client of [gp, partner]) await teamCalls['team.arrangeCover'](pageOf(client), terms);
  const end = (...seen) =>
    teamCalls['team.endCover'](pageOf(gp), {
      ...ids,
      ...terms,
      seen: seen.map(({ keys }) => toHex(keys.id)),
    });
  expect(await teamCalls['team.endAllCover'](pageOf(gp), terms)).toMatchObject([{ why: 'shared' }]);
  await expect(end(gp)).rejects.toMatchObject(refusal('cover-changed'));
  expect(await gp.guardians.covers(patient)).toHaveLength(2);
  await end(gp, partner);
  expect(await gp.guardians.covers(patient)).toEqual([]);
});

it('counts a patient whose cover has another last day as covered, until the change is resumed', async () => {
  using world = await World.open();
  const { patient, gp } = await practice(world);
  const other = (await world.enrol('ines')).patient;
  const [locum, early, late] = [await world.id('locum'), world.now + 10 * DAY_MS, world.now + 30 * DAY_MS];
  await gp.guardians.cover({ patient, doctors: [locum], untilMs: early });
  await gp.guardians.cover({ patient: other, doctors: [locum], untilMs: late });
  const [arrangement] = (await teamCalls['team.getCoverOverview'](pageOf(gp))).arrangements;
  expect(arrangement).toMatchObject({
    covered: 1,
    otherEnds: [{ untilMs: early, patients: 1 }],
    leftOut: [],
  });
  expect(await teamCalls['team.arrangeCover'](pageOf(gp), arrangement)).toMatchObject({
    covered: 2,
    otherEnds: [],
  });
});
