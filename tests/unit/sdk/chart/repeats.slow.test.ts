/** Repeating an act finishes it once, on any device, whether or not the first attempt has reached its block. */
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { monthsBetween } from '#client/clinical';
import { reviewAccess } from '#client/sdk';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { replacementStatus } from '../../../../dashboard/app/worker/account/key-replacement.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { DAY_MS } from '../../../sim/lifetimes/world.ts';
import { allergy, drug, openScene, PART, reasonOf } from '../treating/scene.ts';
import { pulse } from '../worklist/support.ts';
import { eraseEntry, makeErasable } from '../support/erasure.ts';

const scene = await openScene();
const { world, patient, doctor } = scene;
afterAll(() => scene[Symbol.dispose]());
afterEach(() => vi.restoreAllMocks());

const submit = Reflect.get(TransactionSubmitter.prototype, 'submit');

/** Gives the next transaction of a kind to `handle`, which decides when to send it. */
function intercept(kind, handle): void {
  const spy = vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(function (
    this: TransactionSubmitter,
    ...args
  ) {
    if (args[0] !== kind) return submit.apply(this, args);
    spy.mockRestore();
    return handle(() => submit.apply(this, args));
  });
}

async function loseAnswer(kind, call): Promise<void> {
  intercept(kind, (send) => send().then(() => Promise.reject(new Error('lost'))));
  await expect(call()).rejects.toThrow('lost');
}

/** Lets `first` commit just before the transaction that `second` has prepared. */
async function overtake(kind, first, second) {
  let result;
  intercept(kind, async (send) => {
    result = await first();
    return await send();
  });
  const later = await second();
  return [result, later];
}

const chartOf = async (name) => (await world.fresh(name)).chart({ patient });
const versionsOf = async (entry) => (await doctor.history(entry)).entries.length;
const termsFor = async (name, more = {}) => ({
  delegate: await world.id(name),
  categories: PART,
  expiresAtMs: world.now + 9 * DAY_MS,
  key: crypto.randomUUID(),
  ...more,
});
const sharesWith = async ({ delegate }) =>
  (await doctor.shares()).filter((one) => one.state === 'running' && toHex(one.delegate) === toHex(delegate));

it.each([
  ['a stop', (chart, entry, key) => chart.stopMedication(entry, { reason: 'Bleed', key })],
  ['a new dose', (chart, entry, key) => chart.changeDose(entry, { dose: '2 mg', key })],
  [
    'a correction',
    (chart, entry, key) => chart.update(entry, { ...allergy('x'), recordedDate: '2026' }, { key }),
  ],
])('stores %s once, with a key on a new device and without one in the same client', async (name, act) => {
  for (const key of ['one', undefined]) {
    const entry = await doctor.create(drug(`${name} ${key}`, '5 mg'));
    await loseAnswer('record.anchor', () => act(doctor, entry, key));
    await act(key ? await chartOf('alice') : doctor, entry, key);
    expect(await versionsOf(entry)).toBe(2);
    expect(await reasonOf(act(doctor, entry, key && 'two'))).toBe('previous-amended');
  }
});

it('does not take other content, or an erased entry, for saved', async () => {
  const entry = await doctor.create(drug('Digoxin', '125 mcg'));
  const change = (dose) => scene.bob.changeDose(entry, { dose, key: 'one' });
  const [written] = await change('62.5 mcg');
  expect(await change('62.5 mcg')).toMatchObject([{ recordId: written.recordId }]);
  expect(await reasonOf(change('250 mcg'))).toBe('previous-amended');
  await eraseEntry(world.network, await chartOf('pat'), entry);
  expect(await reasonOf(change('62.5 mcg'))).toBe('entry-erased');
});

it('sends a message once, even if the first attempt commits during the second', async () => {
  const send = async (text, key, answers) =>
    await (await world.fresh('alice')).messages.send({ patient }, { text, key, answers });
  const [first, second] = await overtake(
    'record.anchor',
    () => send('Take one.', 'k'),
    () => send('Take one.', 'k', null),
  );
  expect(second.recordId).toEqual(first.recordId);
  await send('Take two.', 'k');
  await send('Take one.', 'other');
  const { messages } = await (await world.as('pat')).messages.conversation();
  expect(messages.map(({ text }) => text)).toEqual(['Take one.', 'Take two.', 'Take one.']);
});

it('finishes a treating share on a new device, and does not revive it once it has ended', async () => {
  const terms = await termsFor('carl', { mayTreat: true });
  await loseAnswer('grant.create', () => doctor.share(terms));
  const { grant } = await (await chartOf('alice')).share(terms);
  expect(await sharesWith(terms)).toMatchObject([{ grant, mayTreat: true }]);
  await doctor.revoke(grant);
  expect(await reasonOf(doctor.share(terms))).toBe('share-ended');
  expect(await sharesWith(terms)).toEqual([]);
});

it('gives a share once if its first attempt waits in the mempool under the same nonce', async () => {
  const terms = await termsFor('carl');
  const onWire = (handle): void =>
    intercept('grant.create', (send) => {
      world.wire.intercept = (path, post) => {
        if (path !== '/transactions') return post();
        world.wire.intercept = undefined;
        return handle(post);
      };
      return send();
    });
  let waiting;
  onWire((post) => ((waiting = post), Promise.reject(new TypeError('fetch failed'))));
  expect(await reasonOf(doctor.share(terms))).toBe('unreachable');
  onWire((post) => waiting().then(post));
  const { grant } = await (await chartOf('alice')).share(terms);
  expect(await sharesWith(terms)).toMatchObject([{ grant, parts: [{}] }]);
  await doctor.revoke(grant);
});

it('finishes a share in parts, although the first attempt goes on beside it', async () => {
  const months = monthsBetween('2020-01', '2022-12');
  const terms = await termsFor('carl', { months, includeNew: false });
  vi.spyOn((await world.as('pat')).mail, 'find').mockResolvedValue({} as never);
  const countShares = async () => [
    (await reviewAccess(await world.as('pat'))).shares.length,
    (await replacementStatus(fakeWorkerContext(await world.as('carl'), 'doctor'))).shares,
  ];
  const before = await countShares();
  await loseAnswer('grant.create', () => doctor.share(terms));
  const repeat = async () => await (await chartOf('alice')).share(terms);
  const [first, second] = await overtake('grant.create', repeat, repeat);
  expect(second.grant).toEqual(first.grant);
  expect(await sharesWith(terms)).toMatchObject([{ parts: [{}, {}], terms: { scope: [{ months }] } }]);
  expect(await countShares()).toEqual(before.map((count) => count + 1));
  await doctor.revoke(first.grant);
});

it('lets the treating colleague write again when the interrupted end of another share is repeated', async () => {
  const { grant } = await doctor.share(await termsFor('carl'));
  await loseAnswer('keyring.start', () => doctor.revoke(grant));
  expect(await reasonOf(scene.bob.create(pulse(70)))).not.toBe('ok');
  expect(await reasonOf((await chartOf('alice')).revoke(grant))).toBe('grant-revoked');
  expect(await reasonOf(scene.bob.create(pulse(70)))).toBe('ok');
});

it('does the same for the end of an assignment', async () => {
  await world.assign('gp');
  const end = async () => await (await world.fresh('pat')).care.endAssignment(patient, await world.id('gp'));
  await loseAnswer('keyring.start', end);
  expect(await reasonOf(scene.bob.create(pulse(71)))).not.toBe('ok');
  await end();
  expect(await reasonOf(scene.bob.create(pulse(71)))).toBe('ok');
});

it('leaves no version of an entry whose dose is changed during its erasure', async () => {
  const own = await chartOf('pat');
  const [early, late] = [
    await doctor.create(drug('Lithium', '1 g')),
    await doctor.create(drug('Lithium salt', '1 g')),
  ];
  await makeErasable(world.network, await world.as('pat'), [early.recordId, late.recordId]);
  const change = (entry) => () => reasonOf(doctor.changeDose(entry, { dose: '2 g' }));
  expect(await overtake('record.erase', change(early), () => own.erase(early))).toMatchObject([
    'ok',
    { complete: true, kept: [], waiting: [{ kind: 'version' }] },
  ]);
  await eraseEntry(world.network, own, early);
  expect((await overtake('record.anchor', () => own.erase(late), change(late)))[1]).toBe('record-erased');
  expect((await doctor.search({ text: 'Lithium' })).entries).toEqual([]);
});

it('returns a referral that is accepted and declined at once, and a repetition does not reopen it', async () => {
  const ref = { patient, team: await world.team('ward') };
  const [sender, nurse, chief] = [await world.as('alice'), await world.as('nurse'), await world.as('chief')];
  const send = () => sender.referrals.send({ ...ref, request: { id: 'one', timeMs: Date.UTC(2027, 0) } });
  await send();
  const ending = Promise.withResolvers();
  const answered = Promise.withResolvers();
  let declining = Promise.resolve();
  const decline = () => {
    intercept('care.end', (end) => (answered.resolve(), ending.promise.then(end)));
    declining = chief.referrals.decline({ ...ref, reason: 'No bed' });
    return answered.promise;
  };
  const [, accepted] = await overtake('record.anchor', decline, () => reasonOf(nurse.referrals.accept(ref)));
  expect(accepted).toBe('referral-not-waiting');
  ending.resolve();
  await declining;
  expect(await reasonOf(send())).toBe('referral-not-waiting');
  const { items } = await sender.worklist.list({ kinds: ['referral'] });
  expect(items).toMatchObject([{ referral: { status: 'declined', isReturned: true } }]);
});

it('stores a small document once: with a key after a reload, and without one in the same client', async () => {
  const [closed, alice] = [await world.fresh('alice'), await world.fresh('alice')];
  const add = (client, title, key?) =>
    client.chart({ patient }).addDocument(new File(['Discharged.'], 'letter.txt'), { title, key });
  await loseAnswer('record.anchor', () => add(closed, 'zqkeyed', 'one'));
  const keyed = await add(alice, 'zqkeyed', 'one');
  await loseAnswer('record.anchor', () => add(alice, 'zqplain'));
  const plain = await add(alice, 'zqplain');
  for (const [word, { recordId }] of Object.entries({ zqkeyed: keyed, zqplain: plain })) {
    const { entries } = await doctor.search({ type: 'DocumentReference', text: word });
    expect(entries.map(({ id }) => id)).toEqual([recordId]);
  }
});

it.each([false, true])('updates the summary when a document is repeated (in parts: %s)', async (isFile) => {
  await (await world.as('pat')).emergencies.allow(patient);
  const alice = await world.fresh('alice');
  const add = (more = {}) =>
    alice
      .chart({ patient })
      .addDocument(new File([`Seen ${isFile}`], 'a.txt'), { key: 'k', isFile, ...more });
  // Like an interruption after the document's transaction.
  await add({ summary: 'later' });
  expect(await alice.emergencies.summaryStatus(patient)).toBe('behind');
  await add();
  expect(await alice.emergencies.summaryStatus(patient)).toBe('current');
});
