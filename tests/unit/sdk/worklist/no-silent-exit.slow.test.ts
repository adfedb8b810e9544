/** Suspensions, new versions, older releases and restarts take nothing off the worklists. */
import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { STATE } from '#consensus/ledger';
import { deviceAnswer, deviceMonths, loadCachedView, saveCachedView } from '#client/sdk';
import { openResultsToReview } from '../../../../dashboard/app/worker/alerts/results-to-review.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient, releasedSdk } from '../../../support/released-programs.ts';
import { until } from '../../../until.ts';
import { everyNth } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { communication } from '../workflows/resources.ts';
import {
  add,
  blankDevice,
  ago,
  enrolForStay,
  expectListed,
  listed,
  potassium,
  pulse,
  results,
  untilChecked,
} from './support.ts';
import { eraseEntry } from '../support/erasure.ts';

async function ask(world: World): Promise<string[]> {
  const { recordId } = await (await world.as('pat')).messages.send({}, { text: 'My stools are black.' });
  return ['message', toHex(recordId)];
}

async function joinHomeTeam(world: World, name: string): Promise<void> {
  const pat = await world.as('pat');
  await pat.carePeriods.setHomeTeam({ patient: world.patient, team: await world.team(name) });
}

async function hireProgram(world: World): Promise<void> {
  const chief = await world.as('chief');
  await chief.teams.addMembers(await world.team('ward'), [await world.id('trainee')], { job: 'program' });
}

async function replace(world: World, by: string, id: string, resource: object): Promise<string> {
  const chart = (await world.as(by)).chart({ patient: world.patient });
  return toHex((await chart.update(fromHex(id), resource)).recordId);
}

describe('the carer who remains', () => {
  it.each([
    ['doctor', ['alice']],
    ['practice', ['gp', 'partner']],
  ])('inherits at once when her %s is suspended', async (own, doctors) => {
    using world = await World.open();
    await (own === 'doctor' ? world.assign('alice') : joinHomeTeam(world, 'practice'));
    const result = results(await add(world, 'pat', potassium(5.4)));
    const message = await ask(world);
    world.wait(30);
    await world.refer('pat', 'ward');
    const page = fakeWorkerContext(await world.as('chief'), 'doctor');
    const input = { person: toHex(world.patient), through: message[1], count: 9 };
    const dismiss = () => messagingCalls['contact.dismissMessages'](page, input);
    for (const doctor of doctors) {
      await expectListed(world, 'chief');
      expect((await messagingCalls['contact.getConversation'](page, input)).mayDismiss).toBe(false);
      await expect(dismiss()).rejects.toMatchObject({ code: 'no-access' });
      await world.suspend(doctor);
    }
    await expectListed(world, 'chief', result, message);
    await expectListed(world, 'nurse', result);
    expect(await messagingCalls['contact.getConversation'](page, input)).toMatchObject({
      isOpen: false,
      mayReply: false,
      mayDismiss: true,
      messages: [{ isWaiting: true }],
    });
    await dismiss();
    await expectListed(world, 'chief', result);
  });

  it('gets a referral that returns to a doctor who has left', async () => {
    using world = await World.open();
    await world.assign('alice');
    const ref = { patient: world.patient, team: await world.team('casualty') };
    await (await world.as('alice')).referrals.send(ref);
    await world.refer('pat', 'ward');
    await (await world.as('erik')).referrals.decline({ ...ref, reason: 'No beds' });
    await expectListed(world, 'chief');
    await (await world.as('pat')).care.endAssignment(world.patient, await world.id('alice'));
    await expectListed(world, 'chief', ['referral']);
  });

  it('has what the cover left open', async () => {
    using world = await World.open();
    await world.assign('alice');
    const cover = {
      patient: world.patient,
      doctors: [await world.id('bob')],
      untilMs: world.now + 20 * DAY_MS,
    };
    await (await world.as('alice')).guardians.cover(cover);
    await expectListed(world, 'alice');
    const items = [results(await add(world, 'bob', potassium(5.4))), await ask(world)];
    await expectListed(world, 'bob', ...items);
    world.wait(70);
    await expectListed(world, 'bob');
    await expectListed(world, 'alice', ...items);
  });

  it('has the items of an expired stay once its team is woken', async () => {
    using world = await World.open();
    const { patient } = await enrolForStay(world);
    const urgent = ['urgent-value', await add(world, 'nurse', potassium(7.5))];
    const chief = await world.as('chief');
    await chief.cards.block(patient);
    world.wait(120);
    await world.enrol('other', { by: 'nurse', team: 'ward', stay: true });
    await expectListed(world, 'nurse');
    await untilChecked(world, 'ward');
    await chief.cards.wake(patient);
    await world.administrator(2).submit('care.extend', { patient, team: await world.team('ward') });
    await expectListed(world, 'nurse', urgent);
  });
});

describe('a new version', () => {
  it.each(
    everyNth(2, [
      ['nurse', 'pat'],
      ['pat', 'pat'],
      ['laboratory', 'pat'],
      ['nurse', 'trainee'],
      ['trainee', 'trainee'],
    ]),
  )('leaves a result of %s open when %s, who is no clinician, writes it', async (writer, replacer) => {
    using world = await World.open();
    await joinHomeTeam(world, 'ward');
    await hireProgram(world);
    const { patient, network } = world;
    const keys = network.person('laboratory');
    await (
      await world.as('pat')
    ).care.enrolDevice({
      ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys),
      categories: ['laboratory'],
      months: deviceMonths(world.now, 12),
    });
    const id = await add(world, writer === 'laboratory' ? world.clientOf(keys, 0) : writer, potassium(5.4));
    await expectListed(world, 'nurse', results(id));
    const next = await replace(world, replacer, id, potassium(4.2));
    await expectListed(world, 'nurse', results(id, next));
    const page = fakeWorkerContext(await world.as('chief'), 'doctor');
    expect(await openResultsToReview(page, { patient: toHex(patient), records: [id] })).toMatchObject({
      results: [{ id, isCorrected: writer !== 'nurse' || replacer !== 'pat' }],
    });
    await expectListed(world, 'chief', results(await replace(world, 'night', next, potassium(4.3))));
  });

  it('by a program leaves a result open after the ledger has dropped its job', async () => {
    using world = await World.open();
    await joinHomeTeam(world, 'ward');
    await hireProgram(world);
    const id = await add(world, 'trainee', potassium(5.4));
    const next = await replace(world, 'trainee', id, potassium(4.2));
    const [{ teams }, ward] = [await world.as('chief'), await world.team('ward')];
    await teams.removeMember(ward, await world.id('trainee'));
    await teams.addMembers(ward, [await world.id('night')], { job: 'program' });
    await expectListed(world, 'chief', results(id, next));
  });

  it('takes the place of its writer’s earlier result, if it is listed itself', async () => {
    using world = await World.open();
    await joinHomeTeam(world, 'ward');
    await hireProgram(world);
    const first = await add(world, 'trainee', potassium(5.4, { status: 'preliminary' }));
    const final = await replace(world, 'trainee', first, potassium(5.5));
    await expectListed(world, 'nurse', results(final));
    await (await world.as('nurse')).alerts.acknowledge(world.patient, [fromHex(final)]);
    await expectListed(world, 'nurse');
  });

  it('closes no old result by adding a study’s label', async () => {
    using world = await World.open();
    await world.assign('alice');
    await add(world, 'alice', potassium(5.4, { issued: ago(0) }));
    await add(world, 'alice', potassium(4.2));
    await add(world, 'alice', potassium(5, { code: { text: 'T41' }, referenceRange: undefined }));
    world.wait(100);
    const alice = await world.as('alice');
    const pat = await world.as('pat');
    await add(world, pat, pulse(70));
    const { entries } = await pat.chart().search({ text: 'loinc:8867-4' });
    await pat.records.label([entries[0].hit], ['study-heart']);
    const { hits } = await alice.alerts.toReview({ patient: world.patient });
    const labelled = (await alice.records.label(hits, ['study-heart'])).map(({ recordId }) => recordId);
    expect(labelled).toHaveLength(3);
    await expectListed(world, 'alice', results(...labelled.map((id) => toHex(id))));
    const waiting = await alice.alerts.toReview({ patient: world.patient });
    expect(waiting.marked).toHaveLength(2);
    await alice.alerts.acknowledge(world.patient, labelled);
    await alice.records.label(waiting.hits, ['study-heart']);
    await expectListed(world, 'alice');
  });

  it.each(['withdrawn', 'erased'])('lists her message again once its reply is %s', async (how) => {
    using world = await World.open();
    await world.assign('alice');
    const [message, alice, { patient }] = [await ask(world), await world.as('alice'), world];
    world.wait(1);
    const reply = await alice.messages.send({ patient }, { text: 'Meant for somebody else.' });
    expect(await listed(alice)).toEqual([]);
    world.wait(1);
    const withdrawn = { ...communication(patient, alice.keys.id, 'Wrong chart'), status: 'entered-in-error' };
    if (how === 'erased') await eraseEntry(world.network, (await world.as('pat')).chart(), reply.recordId);
    else await replace(world, 'alice', toHex(reply.recordId), withdrawn);
    await expectListed(world, 'alice', message);
  });

  it('withdraws her message only if she or a doctor writes it', async () => {
    using world = await World.open();
    await joinHomeTeam(world, 'ward');
    await hireProgram(world);
    const message = await ask(world);
    const withdrawn = (text) => ({
      ...communication(world.patient, world.patient, text),
      status: 'entered-in-error',
    });
    const next = await replace(world, 'trainee', message[1], withdrawn('Tidied'));
    await expectListed(world, 'chief', message);
    await replace(world, 'chief', next, withdrawn('About her husband'));
    await expectListed(world, 'chief');
  });
});

describe('the update', () => {
  it('does not rely on a team’s check by release 0.4.0, which passes all but urgent values', async () => {
    using world = await World.open();
    await joinHomeTeam(world, 'ward');
    world.wait(20);
    await expectListed(world, 'chief');
    const items = [results(await add(world, 'pat', potassium(5.4))), await ask(world)];
    world.wait(30);
    const [old, team] = [await releasedClient('0.4.0', world, 'night'), await world.team('ward')];
    const oldMs = Date.parse(ago(7));
    await old.alerts.recordTeamCheck(team, oldMs);
    world.wait(1);
    await expectListed(world, 'nurse', items[0]);
    await expectListed(world, 'chief', ...items);

    const chief = await world.as('chief');
    const checkedMs = () => STATE.teamCheck.read((key) => world.network.state.get(key), team)?.throughMs;
    expect(checkedMs()).toBe(oldMs);
    await chief.alerts.acknowledge(
      world.patient,
      items.map(([, id]) => fromHex(id)),
    );
    await expectListed(world, 'chief');
    await until(() => expect(checkedMs()).toBeGreaterThan(oldMs));
  });

  it('does not rely on a saved list from which a page of 0.4.0 has dropped a result', async () => {
    using world = await World.open();
    await world.assign('alice');
    const result = results(await add(world, 'pat', potassium(5.4)));
    world.wait(10);
    await expectListed(world, 'alice', result);
    const index = structuredClone(await loadCachedView(await world.as('alice'), 'care 1'));
    for (const one of index.patients)
      one.check = { token: `own/${one.facts.writtenMs}/0`, sinceMs: world.now };
    const client = await blankDevice(world, 'alice');
    saveCachedView(client, 'care 1', { ...index, factsVersion: 2 });
    expect(await listed(client)).toEqual([result]);
  });

  it('keeps a message that a doctor of her practice had not read', async () => {
    using world = await World.open(5);
    await joinHomeTeam(world, 'practice');
    const [{ patient }, gp, { sdk }] = [world, await world.id('gp'), await releasedSdk('0.4.0')];
    const record = sdk.resourceRecord(communication(patient, gp, 'May I stop it?'), {
      keywords: [`message:${toHex(gp)}`],
    });
    const old = await releasedClient('0.4.0', world, 'pat');
    const [{ recordId }] = await old.records.upload({ patient, records: [record] });
    world.wait(20);
    await world.voteRules();
    await expectListed(world, 'partner');
    await expectListed(world, 'gp', ['message', toHex(recordId)]);
  });

  it('keeps this release’s messages and declined referrals, however late the vote is', async () => {
    using world = await World.open(5);
    await world.assign('alice');
    const ref = { patient: world.patient, team: await world.team('ward') };
    const message = await ask(world);
    await (await world.as('alice')).referrals.send(ref);
    await (await world.as('nurse')).referrals.decline({ ...ref, reason: 'No beds' });
    world.wait(100);
    await expectListed(world, 'alice', message, ['referral']);
    await world.voteRules();
    await expectListed(world, 'alice', message, ['referral']);
  });

  it('returns a referral that lapses after it, and none that lapsed before', async () => {
    using world = await World.open(5);
    await world.assign('alice');
    const alice = await world.as('alice');
    for (const team of ['casualty', 'ward']) {
      await alice.referrals.send({ patient: world.patient, team: await world.team(team) });
      world.wait(60);
    }
    await world.voteRules();
    await expectListed(world, 'alice');
    world.wait(40);
    await expectListed(world, 'alice', ['referral']);
    await world.refer('pat', 'practice');
    expect(await listed(alice)).toEqual([['referral']]);
  });

  it('lists no device that was connected long before it and never sent', async () => {
    using world = await World.open(5);
    await world.assign('alice');
    await world.device();
    world.wait(30);
    await expectListed(world, 'alice');
    await world.device();
    await world.voteRules();
    world.wait(30);
    await expectListed(world, 'alice', ['silent-device']);
  });
});

it('lists again what was closed after the backup from which the network restarts', async () => {
  using world = await World.open();
  await world.assign('alice');
  const alice = await world.as('alice');
  const urgent = await add(world, 'pat', pulse(192));
  const [result, message] = [results(await add(world, 'pat', potassium(5.4))), await ask(world)];
  world.backUp();
  await alice.alerts.acknowledge(world.patient, [fromHex(urgent)]);
  await alice.messages.dismiss({ patient: world.patient });
  await expectListed(world, 'alice', result);
  await world.restart();
  await expectListed(world, 'alice', ['urgent-value', urgent], result, message);
});
