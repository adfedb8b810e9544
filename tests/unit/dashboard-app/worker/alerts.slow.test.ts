import { afterEach, expect, it, vi } from 'vitest';
import { derivePersonKeys, toHex } from '#crypto';
import { decodeTransaction, signKeyChange } from '#consensus/ledger';
import { keysUnderId, type PhrClient } from '#client/sdk';
import { alertCalls } from '../../../../dashboard/app/worker/account/alert-calls.ts';
import { useLiveTimers } from '../../sdk/support/live.ts';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { notificationTargets } from '../../../../node/services/notification-targets.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import {
  failureCode,
  openClinic,
  registerAndApprove,
  selectAllRecords,
  wearableReadings,
} from '../../sdk/support/clinic.ts';
import { administratorsAt, openRegion, wait } from '../../sdk/support/region.ts';

const DAY_MS = 24 * 3_600_000;
const {
  'account.listAlerts': list,
  'account.pendingAlertKinds': kinds,
  'account.decide': decide,
} = alertCalls;
const alertsOf = async (who: WorkerContext) => (await list(who)).alerts;

afterEach(() => vi.useRealTimers());

/**
 * Sets up Maria with five records, her doctor Alice, Gwen as a possible guardian, and Bob, who is not
 * involved.
 */
async function openScene(rules?: number) {
  const clinic = await openClinic(rules);
  const { network, maria, alice, bob } = clinic;
  const [one, two] = clinic.administrators as [PhrClient, PhrClient];
  const { id } = maria.keys;
  vi.setSystemTime(network.timeMs);
  await maria.records.upload({ patient: id, records: wearableReadings(5) });
  const gwen = await registerAndApprove(network, 'gwen', 'patient');
  const names = new Map(
    Object.entries({ maria, alice, bob, gwen }).map(([name, { keys }]) => [toHex(keys.id), name]),
  );
  return {
    ...clinic,
    one,
    two,
    gwen,
    id,
    person: toHex(id),
    guardian: toHex(gwen.keys.id),
    her: benchWorkerContext(maria, 'patient'),
    doctor: benchWorkerContext(alice),
    pass(days: number): void {
      network.timeMs += days * DAY_MS;
      vi.setSystemTime(network.timeMs);
    },
    async appoint({ keys }: PhrClient, days = 90): Promise<void> {
      await one.guardians.propose({
        patient: id,
        guardian: keys.id,
        untilMs: network.timeMs + days * DAY_MS,
      });
      await two.guardians.confirm(id, keys.id);
    },
    /** Returns the client of whoever holds the new keys. */
    async startRecovery(): Promise<PhrClient> {
      const { backend, chainId } = network;
      const keys = derivePersonKeys(backend, backend.random(32));
      const signature = signKeyChange(backend, chainId, id, keys.publicKeys, keys.sign.secretKey);
      await one.recoveries.start({ person: id, keys: keys.publicKeys, signature });
      return network.client(keysUnderId(keys, id));
    },
    /** Returns the recipients of an urgent email about the newest block. */
    mailed: () =>
      notificationTargets(network.chain.at(-1)!.block, {
        nodeId: one.nodeId,
        get: (key) => network.state.get(key),
        decode: decodeTransaction,
      }).flatMap(({ kind, people }) => (kind === 'alert' ? people.map((to) => names.get(toHex(to))) : [])),
    async opened(client: PhrClient): Promise<number> {
      const { categories } = await client.care.fetchKeys(id).catch(() => ({ categories: [] }));
      if (categories.length === 0) return 0;
      const { hits } = await client.records.search({ ...selectAllRecords(id), keywords: '*' });
      return (await client.records.openAll(hits)).length;
    },
  };
}

/** Runs a client's maintenance until it has renewed the patient's keys. */
async function signInAndWait(client: PhrClient, patient: Uint8Array): Promise<void> {
  const renewKeys = vi.spyOn(client.care, 'renewKeys');
  await using timers = useLiveTimers();
  await timers.start(client);
  await timers.pass(15_000);
  expect(renewKeys).toHaveBeenLastCalledWith(patient, ...renewKeys.mock.lastCall!.slice(1));
  await renewKeys.mock.results.at(-1)!.value;
}

it("a guardian receives keys when the patient accepts the guardianship, not at the patient's sign-in", async () => {
  const scene = await openScene();
  const { network, maria, alice, gwen, her, id, person, guardian } = scene;
  await scene.appoint(gwen);
  expect(scene.mailed()).toEqual(['maria', 'alice']);
  expect(await alertsOf(her)).toMatchObject([
    { kind: 'guardianship', guardian, state: 'waiting', mayAccept: true, mayObject: true },
  ]);
  // When a guardianship that holds keys expires, the next sign-in starts a new key generation.
  const brief = await registerAndApprove(network, 'brief', 'patient');
  await scene.appoint(brief, 7.5);
  await maria.guardians.accept(brief.keys.id);
  scene.pass(8);
  await registerAndApprove(network, 'anybody', 'patient');
  const { height } = await maria.head();
  await signInAndWait(network.client(maria.keys), id);
  await signInAndWait(network.client(alice.keys), id);
  expect((await maria.head()).height).toBeGreaterThan(height);
  expect(await scene.opened(gwen)).toBe(0);
  expect(await alertsOf(scene.doctor)).toMatchObject([{ state: 'active', mayAccept: true, mayObject: true }]);

  await decide(her, { act: 'accept-guardian', person, guardian });
  expect(await scene.opened(gwen)).toBeGreaterThanOrEqual(5);
  expect([await kinds(her), await kinds(scene.doctor)]).toEqual([[], []]);
});

it('offers to accept a guardian, but not to object, under rules version 3', async () => {
  const scene = await openScene(3);
  await scene.appoint(scene.gwen);
  for (const who of [scene.her, scene.doctor])
    expect(await alertsOf(who)).toMatchObject([{ state: 'active', mayAccept: true, mayObject: false }]);
});

it('alerts the patient, her doctor and her guardian to a recovery, and each can stop it', async () => {
  const scene = await openScene();
  const { gwen, her, doctor, person, guardian } = scene;
  await scene.appoint(gwen);
  await decide(doctor, { act: 'vouch-guardian', person, guardian });
  const objectors = [her, doctor, benchWorkerContext(gwen, 'patient')];
  const told = async () => await Promise.all([...objectors, benchWorkerContext(scene.bob)].map(kinds));
  for (const who of objectors) {
    await scene.startRecovery();
    expect([await told(), scene.mailed()]).toEqual([
      [['recovery'], ['recovery'], ['recovery'], []],
      ['maria', 'gwen', 'alice'],
    ]);
    await decide(who, { act: 'stop-recovery', person });
    expect([await told(), scene.mailed()]).toEqual([[[], [], [], []], []]);
  }
});

it('lets a suspended patient put a recovery on hold, which blocks the new keys until her doctor approves', async () => {
  const scene = await openScene();
  const { network, one, two, her, doctor, id, person } = scene;
  await one.people.suspend(id);
  expect(scene.mailed()).toEqual(['maria', 'alice']);
  const outage = vi.spyOn(scene.alice.chain, 'block').mockRejectedValue(new Error('unavailable'));
  expect(await alertsOf(doctor)).toMatchObject([{ kind: 'suspension', person }]);
  outage.mockRestore();
  expect(await alertsOf(doctor)).toMatchObject([{ kind: 'suspension', person }]);
  const recovered = await scene.startRecovery();
  expect(await alertsOf(her)).toMatchObject([{ kind: 'recovery', objection: 'hold', mayEndorse: false }]);
  await decide(her, { act: 'hold-recovery', person });
  expect(scene.mailed()).toEqual(['alice']);
  scene.pass(8);
  expect(await alertsOf(doctor)).toMatchObject([{ state: 'disputed', objection: 'stop', mayEndorse: true }]);
  const office = benchWorkerContext(one, 'administrator');
  expect((await administratorCalls['administrator.listRecoveries'](office)).rows).toMatchObject([
    { isDisputed: true },
  ]);

  const find = administratorCalls['administrator.disputedRecovery'];
  const outsider = benchWorkerContext(
    network.client(network.administrators[1]![0]!, { node: 1 }),
    'administrator',
  );
  expect(await find(office, { person })).toBeNull();
  const { key } = (await find(outsider, { person }))!;
  expect(await failureCode(decide(outsider, { act: 'endorse-recovery', person, key: person }))).toBe(
    'not-found',
  );
  await decide(outsider, { act: 'endorse-recovery', person, key });
  await two.recoveries.finish(id);
  await one.people.reinstate(id);

  await signInAndWait(network.client(scene.alice.keys), id);
  expect(await doctorCalls['doctor.listPatients'](doctor)).toMatchObject([{ isSealedOut: true }]);
  expect(await scene.opened(recovered)).toBe(0);
  await doctorCalls['doctor.giveKeys'](doctor, { patient: person });
  expect(await scene.opened(recovered)).toBe(5);
  expect(await doctorCalls['doctor.listPatients'](doctor)).toMatchObject([{ isSealedOut: false }]);
});

it('lets a dismissed doctor see and cancel an erasure request, and completes an erasure that nobody opposes', async () => {
  const scene = await openScene();
  const { gwen, one, doctor, id, person, guardian } = scene;
  const his = benchWorkerContext(gwen, 'patient');
  await scene.appoint(gwen);
  scene.pass(8);
  await one.care.endAssignment(id, scene.alice.keys.id);
  await decide(his, { act: 'request-erasure', person });
  expect(scene.mailed()).toEqual(['maria', 'alice']);
  expect(await alertsOf(doctor)).toMatchObject([{ kind: 'erasure', by: guardian, records: null }]);
  await decide(doctor, { act: 'cancel-erasure', person });
  expect(await alertsOf(his)).toEqual([]);

  await decide(his, { act: 'request-erasure', person });
  expect([await kinds(his), await alertsOf(his)]).toMatchObject([[], [{ mayComplete: false }]]);
  scene.pass(8);
  expect([await kinds(his), await alertsOf(his)]).toMatchObject([['erasure'], [{ mayComplete: true }]]);
  await decide(his, { act: 'complete-erasure', person, records: null });
  expect(await one.people.find(id)).toMatchObject({ status: 'revoked' });
  expect(await alertsOf(his)).toEqual([]);
});

it('offers to complete an erasure only after thirty days for a patient without an account', async () => {
  const { network, patient, card, join } = await openRegion();
  const gwen = await join('gwen', 'patient', 0);
  const [one, two] = administratorsAt(network, 0);
  await one.guardians.propose({ patient, guardian: gwen.keys.id, untilMs: network.timeMs + 200 * DAY_MS });
  await one.cards.consent({ patient, subject: gwen.keys.id, card });
  await two.guardians.confirm(patient, gwen.keys.id);
  const context = benchWorkerContext(gwen, 'patient');
  const erasuresAfter = async (days) => {
    wait(network, days * DAY_MS);
    vi.setSystemTime(network.timeMs);
    return (await alertsOf(context)).filter(({ kind }) => kind === 'erasure');
  };
  expect(await erasuresAfter(31)).toEqual([]);
  await decide(context, { act: 'request-erasure', person: toHex(patient) });
  expect(await erasuresAfter(29)).toMatchObject([{ mayComplete: false }]);
  expect(await erasuresAfter(2)).toMatchObject([{ mayComplete: true }]);
});

it('notifies a duplicate record’s home doctors when the patient asks to erase the duplicate', async () => {
  using world = await World.open(4);
  await world.write('pat', 'allergy', 'zqlatex');
  await world.assign('gp');
  const { patient: twin } = await world.enrol('twin');
  await world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'twin');
  await world.voteRules();
  await expect((await world.as('pat')).erasure.erasePerson(world.patient)).rejects.toThrow('must wait');

  const partner = benchWorkerContext(await world.as('partner'), 'doctor');
  expect(await alertsOf(partner)).toMatchObject([{ kind: 'erasure', person: toHex(twin), records: null }]);
  await decide(partner, { act: 'cancel-erasure', person: toHex(twin) });
  expect(await alertsOf(partner)).toEqual([]);
});

it('alerts home doctors immediately to erasure requests and suspensions', async () => {
  const { network, join, gp, partner, practice } = await openRegion();
  vi.setSystemTime(network.timeMs);
  const paula = await join('paula', 'patient', 0);
  const patient = paula.keys.id;
  await paula.records.upload({ patient, records: wearableReadings(1) });
  await paula.carePeriods.setHomeTeam({ patient, team: practice });
  const [counting, looking] = [benchWorkerContext(gp), benchWorkerContext(partner)];
  expect([await kinds(counting), await alertsOf(looking)]).toEqual([[], []]);

  await paula.submit('erasure.request', { patient, records: null });
  expect(await alertsOf(looking)).toMatchObject([{ kind: 'erasure', person: toHex(patient) }]);
  expect(await kinds(counting)).toEqual(['erasure']);
  // A thief may have asked, so her own pages warn her too.
  const hers = benchWorkerContext(paula, 'patient');
  expect([await kinds(hers), await alertsOf(looking)]).toMatchObject([['erasure'], [{ isHersAlone: true }]]);
  await decide(hers, { act: 'cancel-erasure', person: toHex(patient) });
  expect(await kinds(counting)).toEqual([]);

  await administratorsAt(network, 0)[0].submit('person.suspend', { person: patient, reason: null });
  expect(await alertsOf(looking)).toMatchObject([{ kind: 'suspension', person: toHex(patient) }]);
  expect(await kinds(counting)).toEqual(['suspension']);
});

it.each(['in charge', 'of the home team'])(
  'a suspended doctor %s sees a recovery and objects',
  async (kind) => {
    using world = await World.open();
    const { patient } = await world.enrol();
    await world.claim();
    const name = kind === 'in charge' ? 'alice' : 'gp';
    if (name === 'alice') await world.assign(name);
    await world.suspend(name);
    const { backend, chainId } = world.network;
    const keys = derivePersonKeys(backend, backend.random(32));
    const signature = signKeyChange(backend, chainId, patient, keys.publicKeys, keys.sign.secretKey);
    await world
      .administratorOf('pat')
      .recoveries.start({ person: patient, keys: keys.publicKeys, signature });
    const context = benchWorkerContext(world.clientOf(world.person(name).keys, 0));
    const { client, person } = context.signedIn();
    const doctor = { ...context, signedIn: () => ({ client, person: { ...person, state: 'suspended' } }) };
    expect(await alertsOf(doctor)).toMatchObject([
      { kind: 'recovery', person: toHex(patient), objection: 'hold' },
    ]);
    expect(await kinds(doctor)).toEqual(['recovery']);
    await decide(doctor, { act: 'hold-recovery', person: toHex(patient) });
    expect(await alertsOf(doctor)).toMatchObject([{ state: 'disputed' }]);
    expect(world.network.outsideScope).toEqual([]);
  },
);
