import { expect, it, vi } from 'vitest';
import { recordIdOf, toHex } from '#crypto';
import { resourceRecord } from '#client/sdk';
import { Cards } from '../../../../client/sdk/teamwork/cards.ts';
import { dueMerges } from '../../../../client/sdk/teamwork/worklist/merges.ts';
import { resourceOf } from '../../../sim/lifetimes/entries.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { useLiveTimers } from '../support/live.ts';
import { openScene } from './scene.ts';

const GAP = { complete: false, gap: 'duplicate' };

it('shows a gap to every reader until the entries are copied, and again after an older program writes', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, ward, write } = scene;
  await world.write('gp', 'allergy', 'zqlatex');
  const [grant, emergency] = [await world.share('gp', 'alice'), await world.emergency('erik')];
  await gp.chart({ patient }).updateCheckpoint({ isForced: true });
  const complete = async () =>
    [
      await world.read(gp),
      await gp.chart({ patient }).keyInformation(),
      await world.read(await world.as('alice'), { grant }),
      await world.readEmergency(await world.as('erik'), emergency),
    ].map((view) => view.complete);
  await scene.close();
  // The ward has no other record yet.
  await write('chief', 'allergy', 'zqpenicillin');
  expect(await complete()).toEqual([false, false, false, false]);

  for (const resume of await dueMerges(gp, Infinity, {})) await resume();
  expect(await complete()).toEqual([true, true, true, true]);
  const periodOf = async (id) =>
    (await gp.carePeriods.of(id)).periods.find(({ team }) => toHex(team) === toHex(ward));
  expect(await periodOf(patient)).toMatchObject({ scope: 'full', untilMs: (await periodOf(twin)).untilMs });
  expect(await world.read(chief)).toMatchObject({ tokens: ['zqlatex', 'zqpenicillin'] });
  expect(await world.read(chief, { patient: twin })).toMatchObject(GAP);
  await expect(write('chief', 'allergy', 'zqrefused')).rejects.toMatchObject({
    reason: 'record-merged',
    facts: { survivor: toHex(patient) },
  });

  const before = await gp.changes.charts([patient]);
  await write(await releasedClient('0.4.0', world, 'chief'), 'allergy', 'zqlate');
  expect(await complete()).toEqual([false, false, false, false]);
  expect(await gp.changes.charts([patient])).not.toEqual(before);
  await chief.carePeriods.end(patient, ward);
  for (const resume of await dueMerges(gp, Infinity, {})) await resume();
  expect(await periodOf(patient)).toBeUndefined();
  for (const reader of [gp, await releasedClient(LAST_RELEASE, world, 'gp')])
    expect(await world.read(reader)).toMatchObject({
      tokens: ['zqlate', 'zqlatex', 'zqpenicillin'],
      complete: true,
    });
});

it('warns in both charts while the closure awaits approval, and copies neither alert', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief } = scene;
  const activeAlerts = async (reader, id) => {
    const { resources } = await reader.searchResources({ patient: id, type: 'Flag' });
    return resources.filter(({ status }) => status === 'active').length;
  };
  const closure = { reason: 'duplicate', survivor: patient } as const;
  await gp.cards.close(twin, closure);
  expect([await activeAlerts(chief, twin), await activeAlerts(gp, patient)]).toEqual([1, 1]);

  await world.approvePending(world.administratorOf('twin'));
  expect(await gp.cards.merge(twin)).toMatchObject({ complete: true, copied: 0 });
  expect(await activeAlerts(gp, patient)).toBe(0);

  await gp.cards.close(twin, null);
  await world.approvePending(world.administratorOf('twin'));
  expect(await activeAlerts(gp, twin)).toBe(0);
});

it('keeps the gap when a doctor ends the alert by hand', async () => {
  using scene = await openScene();
  const { world, patient, gp, write } = scene;
  await write('chief', 'allergy', 'zqpenicillin');
  await scene.close();
  const chart = gp.chart({ patient });
  const [alert] = (await chart.search({ type: 'Flag' })).entries;
  await chart.update(alert, { ...alert.resource, status: 'inactive' });
  expect(await world.read(gp)).toMatchObject(GAP);
});

it('moves open work, and does not bring back closed work', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, write, workOf } = scene;
  const seen = [await write('nurse', 'urgent', 'zqseen'), await write('chief', 'abnormal', 'zqreviewed')];
  await chief.alerts.acknowledge(
    twin,
    seen.map(({ recordId }) => recordId),
  );
  const wrong = await write('chief', 'urgent', 'zqopen');
  await chief.chart({ patient: twin }).update(wrong, resourceOf('pulse', 'zqcorrected'));
  await write('chief', 'abnormal', 'zqwaiting');
  await chief.referrals.send({ patient: twin, team: await world.team('casualty'), letter: 'zqletter' });
  world.wait(70);
  await scene.close();
  expect(await workOf(gp)).toContain('merge in the duplicate');
  expect(await gp.cards.merge(twin)).toMatchObject({ isFinished: true });

  for (const client of [gp, chief]) expect(await workOf(client)).toEqual(['results 1', 'urgent-value 1']);
  expect((await gp.referrals.list({ patient })).referrals).toMatchObject([
    { status: 'waiting', letter: expect.stringContaining('zqletter') },
  ]);
  const { alerts } = await gp.alerts.list({ patient, acknowledgedSinceMs: 0 });
  expect(alerts.flatMap(({ acknowledgement }) => acknowledgement ?? [])).toMatchObject([
    { doctor: chief.keys.id },
  ]);
  expect((await world.read(gp)).tokens).not.toContain('zqopen');
});

it("names a copy's author only with the clinician who vouches for it, and only as the ledger has it", async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, write } = scene;
  await write('chief', 'allergy', 'zqpenicillin');
  await scene.close();
  const partner = await world.as('partner');
  await Promise.all([gp.cards.merge(twin), partner.cards.merge(twin)]);
  const chart = gp.chart({ patient });
  const find = async (text) => (await chart.search({ type: 'AllergyIntolerance', text })).entries;
  const copies = await find('zqpenicillin');
  expect(copies).toMatchObject([
    { author: { id: chief.keys.id }, copiedBy: { role: 'doctor' }, isImported: false },
  ]);
  expect(JSON.stringify((await chart.keyInformation()).sections[0].lines)).toContain(
    'copied from a duplicate record',
  );

  const { origin } = await gp.records.open(copies[0].hit);
  const local = await world.write('chief', 'allergy', 'zqlocal');
  const claims = {
    zqreplayed: { id: origin.copy.id },
    zqwriter: { writer: toHex(partner.keys.id) },
    zqchart: { record: toHex(local.recordId), patient: toHex(patient) },
  };
  for (const [text, claim] of Object.entries(claims)) {
    const nonce = gp.backend.random(32);
    const copy = { ...origin.copy, id: toHex(recordIdOf(patient, gp.keys.id, nonce)), ...claim };
    await gp.records.upload({
      patient,
      records: [{ ...resourceRecord(resourceOf('allergy', text)), nonce, origin: { copy } }],
    });
  }
  await chart.update(copies[0], resourceOf('allergy', 'zqcorrected'));
  for (const text of [...Object.keys(claims), 'zqcorrected'])
    expect((await find(text)).map(({ author, copiedBy }) => [author.id, copiedBy])).toEqual([
      [gp.keys.id, undefined],
    ]);
});

it('copies once when two distant doctors resume a merge together, after an interrupted attempt', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, write } = scene;
  await write('chief', 'allergy', 'zqpenicillin');
  await scene.close();
  const race = async () => {
    const doctors = [await world.fresh('gp'), await world.fresh('partner')];
    world.network.conditions = { roundTripMs: 50, otherBlocksPerSecond: 0 };
    await Promise.all(doctors.map((doctor) => doctor.cards.merge(twin)));
  };
  await race();

  // A late entry is copied, and the connection breaks before the receipts are written.
  await write(await releasedClient('0.4.0', world, 'chief'), 'allergy', 'zqlate');
  const stop = new AbortController();
  const onProgress = ({ what }) => (world.wire.intercept = what === 'opened' ? abortAtCommit : undefined);
  const abortAtCommit = (path, send) => send().finally(() => path === '/transactions' && stop.abort());
  await expect(gp.cards.merge(twin, { signal: stop.signal, onProgress })).rejects.toThrow('aborted');
  await race();

  const { resources } = await world.read('gp', { patient, type: 'AllergyIntolerance' });
  expect(resources.map(({ code }) => code.text).toSorted()).toEqual(['zqlate', 'zqpenicillin']);
});

it.each(['before', 'after'])(
  "a doctor's client merges by itself if it starts %s the closure",
  async (when) => {
    using scene = await openScene();
    const { world, write } = scene;
    await write('chief', 'allergy', 'zqpenicillin');
    using merge = vi.spyOn(Cards.prototype, 'merge');
    const partner = await world.fresh('partner');
    if (when === 'after') await scene.close();
    await using timers = useLiveTimers();
    const events = await timers.start(partner);
    if (when === 'before') {
      await timers.pass(30_000);
      await scene.close();
    }
    for (let second = 0; second < 600 && merge.mock.calls.length === 0; second += 1) await timers.pass(1000);
    expect(await merge.mock.results[0].value).toMatchObject({ copied: 1, isFinished: true });
    expect(events.filter(({ kind }) => kind === 'error')).toEqual([]);
  },
);

it('copies the file of a document whose date was corrected', async () => {
  using scene = await openScene();
  const { patient, twin, gp, write } = scene;
  const { file } = await write('gp', 'file', 'zqscan');
  const chart = gp.chart({ patient: twin });
  const [entry] = (await chart.search({ type: 'DocumentReference' })).entries;
  await chart.update(
    entry,
    { ...entry.resource, status: 'current', date: '2020-03-04T12:00:00Z' },
    { month: '2020-03' },
  );
  await scene.close();
  expect(await gp.cards.merge(twin)).toMatchObject({ copied: 1, obstacle: null });
  expect(await gp.files.open({ patient, file, category: 'document', month: '2020-03' })).toMatchObject({
    size: 6,
  });
});

it("does not close a returned referral with the duplicate's earlier answer", async () => {
  using scene = await openScene();
  const { patient, twin, gp, chief, ward: team } = scene;
  await gp.referrals.send({ patient: twin, team });
  await chief.referrals.accept({ patient: twin, team });
  await chief.carePeriods.end(twin, team);
  await gp.referrals.send({ patient, team, isUrgent: true });
  await chief.referrals.decline({ patient, team, reason: 'No beds' });
  await scene.close();
  await gp.cards.merge(twin);
  expect((await gp.referrals.list({ patient })).referrals).toMatchObject([
    { status: 'declined', isUrgent: true, isReturned: true },
  ]);
});

it('does not announce a copied medicine as an instruction of the merging doctor', async () => {
  using scene = await openScene();
  const { patient, twin, gp, chief, write } = scene;
  await write('nurse', 'medicine', 'zqdigoxin');
  await scene.close();
  await gp.cards.merge(twin);
  expect((await chief.news.list({ patient })).charts).toMatchObject([
    { items: [{ kind: 'medicine', action: 'imported', author: { id: gp.keys.id } }] },
  ]);
});

it('returns a copied referral to its sender', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief } = scene;
  const ref = { patient: twin, team: await world.team('casualty') };
  await chief.referrals.send(ref);
  await (await world.as('erik')).referrals.decline({ ...ref, reason: 'No beds' });
  const [original] = (await chief.referrals.list(ref)).referrals;
  world.wait(2);
  await scene.close();
  await gp.cards.merge(twin);
  expect((await chief.worklist.list()).items).toMatchObject([
    { referral: { ...original, patient, requestHeight: expect.any(Number) } },
  ]);
});

it('copies nothing into a study that the patient refused, while the rules cannot withhold a copy', async () => {
  using world = await World.open(5);
  const [pat, second, gp, rosa] = [
    await world.as('pat'),
    await world.as('dad'),
    await world.as('gp'),
    await world.as('rosa'),
  ];
  const [{ patient }, twin, team] = [world, second.keys.id, await world.team('practice')];
  for (const one of [pat, second]) await one.carePeriods.setHomeTeam({ patient: one.keys.id, team });
  await world.write('gp', 'allergy', 'zqpenicillin', { patient: twin });
  const study = {
    protocol: 'P-1',
    title: 'Pollen',
    summary: 'Pollen',
    categories: ['allergy'],
    endsAtMs: world.now + 20 * DAY_MS,
  };
  const invite = async (id, to?) => (await rosa.studies.invite({ patient: id, to, study })).request;
  await second.studies.decline(await invite(twin));
  await gp.studies.accept(await invite(patient, gp.keys.id), { basis: 'waiver' });
  const [{ grant }] = await gp.sharing.given(patient);
  await world.close('gp', { reason: 'duplicate', survivor: patient }, 'dad');

  await expect(gp.cards.merge(twin)).rejects.toMatchObject({ reason: 'study-declined' });
  expect((await world.read(rosa, { grant })).tokens).toEqual([]);
  await gp.sharing.revoke(grant);
  await gp.cards.merge(twin);
  expect((await world.read('pat')).tokens).toEqual(['zqpenicillin']);
});

it('does not replace her alert limits with those of a duplicate that the doctor cannot open', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief } = scene;
  const limits = { '8867-4': { low: 45, high: 110 } };
  await gp.alerts.setLimits(patient, { limits });
  await chief.alerts.setLimits(twin, { limits: { '8867-4': { low: 50, high: 100 } } });
  await scene.close();
  world.wait(93);
  const merge = (choice) => gp.cards.merge(twin, { despite: 'unreadable', decisions: { limits: choice } });
  await expect(merge('copy')).rejects.toMatchObject({ reason: 'compartment-locked' });
  await expect(merge(undefined)).rejects.toThrow('limits must be copy or discard');
  expect(await merge('discard')).toMatchObject({ isFinished: true });
  expect(await gp.alerts.limits(patient)).toMatchObject({ limits });
});
