/** Who may read which part of the ledger. The in-memory network runs the nodes' own rule. */
import { describe, expect, it } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { decodeBlock } from '#consensus';
import {
  KEYRING_PLACES,
  LIST,
  listCountKey,
  readAuditCount,
  readCare,
  STATE,
  stateKeys,
  type LedgerState,
} from '#consensus/ledger';
import { ClientError, type PhrClient } from '#client/sdk';
import { ReadScopes, ServiceError } from '#node/services';
import { restartCalls } from '../../../dashboard/app/worker/account/restart-calls.ts';
import { lookUpPeople } from '../../../dashboard/app/worker/directory.ts';
import { benchWorkerContext } from '../../bench/dashboard/worker-context.ts';
import { SCOPE_KEYS_MAX } from '../../../node/services/read-scope/account-scope.ts';
import { entriesOfClass, keysOfClass } from '../../../node/services/read-scope/entry-classes.ts';
import { CACHED_KEYS_MAX } from '../../../node/services/read-scope/read-scopes.ts';
import type { LedgerRead } from '../../../node/services/read-scope/route-classes.ts';
import {
  BURST_LOOKUPS,
  LOOKUPS_PER_MS,
  SLICE_LOOKUPS,
} from '../../../node/services/read-scope/work-meter.ts';
import { World } from '../../sim/lifetimes/world.ts';
import { failureCode, openClinic, registerAndApprove } from '../sdk/support/clinic.ts';
import type { FakeNetwork } from '../sdk/support/fake-network.ts';
import { useLiveTimers } from '../sdk/support/live.ts';

const { signal } = new AbortController();

/** The rule over a state that a test may replace. It counts lookups, and its clock moves only while it pauses. */
function scopesOver(ledger: {
  state: LedgerState;
  height: number;
  timeMs: number;
  chain?: FakeNetwork['chain'];
}) {
  const cost = { lookups: 0, sincePause: 0, longestRun: 0, pausedMs: 0 };
  const scopes = new ReadScopes({
    get: (key) => {
      cost.lookups += 1;
      cost.longestRun = Math.max(cost.longestRun, (cost.sincePause += 1));
      return ledger.state.get(key);
    },
    head: () => ledger,
    blockAt: (height) => ledger.chain?.[height - 1],
    clock: {
      now: () => cost.pausedMs,
      setTimeout: (run, ms) => {
        cost.sincePause = 0;
        cost.pausedMs += ms;
        queueMicrotask(run);
        return () => {};
      },
    },
  });
  const may = (account: Uint8Array, read: LedgerRead): Promise<boolean> =>
    scopes.require(account, read, signal).then(
      () => true,
      (error: unknown) => (error instanceof ServiceError ? false : Promise.reject(error)),
    );
  const mayRead = (account: Uint8Array, ...keys: Uint8Array[]) =>
    may(account, { kind: 'state', keys: keys.map((key) => toHex(key)) });
  return { scopes, cost, may, mayRead };
}

const isNameless = (value: Uint8Array): boolean =>
  entriesOfClass('nameless').some((name) => {
    try {
      return STATE[name].decode(value);
    } catch {
      return false;
    }
  });

it('shows a doctor whose session may only object her own patients, and nobody else', async () => {
  using world = await World.open();
  await world.assign('alice');
  const [alice, bob] = [await world.id('alice'), await world.id('bob')];
  const { scopes } = scopesOver(world.network);
  const read: LedgerRead = { kind: 'state', keys: [toHex(STATE.person.key(world.patient))] };
  await scopes.require(bob, read, signal);
  await scopes.require(alice, read, signal, true);
  await expect(scopes.require(bob, read, signal, true)).rejects.toMatchObject({ code: 'forbidden' });
});

describe('a patient with a full history', () => {
  it('leaves nothing that a stranger can read, apart from nameless entries', async () => {
    using world = await World.open();
    const { network } = world;
    // Everybody else joins first, so that each later entry is about the patient.
    for (const name of ['gp', 'desk', 'nurse', 'chief', 'alice', 'bob', 'erik', 'dad']) await world.as(name);
    for (const team of ['practice', 'ward']) await world.team(team);
    const [tom, suspended] = [
      await registerAndApprove(network, 'tom', 'patient'),
      await registerAndApprove(network, 'sam', 'doctor'),
    ];
    const applicant = network.client(network.person('mallory'));
    await applicant.people.register({ role: 'auditor', home: network.nodes[0].id });
    const before = new Set([...network.state.entries()].map(([key]) => toHex(key)));
    const firstHeight = network.height + 1;

    const { patient } = await world.enrol();
    await world.claim();
    await world.assign('alice');
    await world.appoint('dad');
    await world.write(await world.device(), 'pulse', 'zqpulse');
    await world.write('gp', 'allergy', 'zqlatex');
    const chart = (await world.as('pat')).chart();
    await chart.withhold((await chart.search({ text: 'zqlatex' })).entries[0]);
    await world.read('bob', { grant: await world.share('alice', 'bob') });
    await world.refer('gp', 'ward');
    await world.readEmergency('erik', await world.emergency('erik'));
    // His own requests make no link.
    await suspended.sharing.requestAccess({ patient, to: await world.id('alice'), message: 'please' });
    await suspended.submit('assignment.request', { patient, doctor: suspended.keys.id });
    await world.administrator(0).people.suspend(suspended.keys.id);
    expect(network.outsideScope).toEqual([]);

    const { may, mayRead } = scopesOver(network);
    const added = [...network.state.entries()].filter(([key]) => !before.has(toHex(key)));
    const readable = async (account: Uint8Array) => {
      const found: Uint8Array[] = [];
      for (const [key, value] of added) if (await mayRead(account, key)) found.push(value);
      return found;
    };
    expect(await readable(applicant.keys.id)).toEqual([]);
    expect((await readable(tom.keys.id)).filter((value) => !isNameless(value))).toEqual([]);
    // The rest are the professionals' nonces, change lists and worklists.
    expect((await readable(patient)).length).toBeGreaterThan(added.length / 2);
    expect(await mayRead(patient, ...keysOfClass('own', patient))).toBe(true);
    for (const key of [stateKeys.person, stateKeys.care, stateKeys.auditCount].map((keyOf) => keyOf(patient)))
      expect(await mayRead(suspended.keys.id, key)).toBe(false);

    for (let height = firstHeight; height <= network.height; height += 1) {
      const isEmpty = decodeBlock(network.chain[height - 1].block).transactions.length === 0;
      expect(await may(tom.keys.id, { kind: 'block', height }), `block ${height}`).toBe(isEmpty);
    }
    const get = (key: Uint8Array) => network.state.get(key);
    for (let at = 0; at < readAuditCount(get, patient); at += 1) {
      expect(await mayRead(patient, stateKeys.audit(patient, at))).toBe(true);
      expect(await may(patient, { kind: 'block', height: STATE.audit.read(get, patient, at).height })).toBe(
        true,
      );
    }
  });

  it('cannot hide from an approved patient who treats an account number that he knows', async () => {
    const { network, maria, alice, bob } = await openClinic();
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const ask = ({ keys }: PhrClient) =>
      failureCode(tom.read([stateKeys.assignment(maria.keys.id, keys.id)]));
    expect([await ask(alice), await ask(bob)]).toEqual(['forbidden', 'nothing thrown']);
  });

  it('opens nothing to somebody who writes her account number into an entry of his own', async () => {
    const { network, maria } = await openClinic();
    const tom = (await registerAndApprove(network, 'tom', 'patient')).keys.id;
    const planted = STATE.identifiersOf.encode({ ids: [maria.keys.id] });
    const state = network.state.with([[stateKeys.identifiersOf(tom), planted]]);
    const { mayRead } = scopesOver({ ...network.view(), state });
    expect(await mayRead(tom, stateKeys.identifiersOf(tom))).toBe(true);
    expect(await mayRead(tom, stateKeys.person(maria.keys.id))).toBe(false);
  });
});

describe('a merge', () => {
  async function openMerge(rules?: number) {
    const world = await World.open(rules);
    const { patient } = await world.enrol();
    await world.claim();
    const { patient: twin } = await world.enrol('twin');
    await world.write('gp', 'allergy', 'zqpenicillin', { patient: twin });
    await world.close('gp', { reason: 'duplicate', survivor: patient }, 'twin');
    await (await world.as('gp')).cards.merge(twin);
    return { world, patient, twin, [Symbol.dispose]: () => world[Symbol.dispose]() };
  }

  it('opens the duplicate’s logs until it is undone, and the copies stay readable and marked', async () => {
    using scene = await openMerge();
    const { world, twin } = scene;
    const her = await world.as('pat');
    expect((await her.audit.whoHasSeen(twin)).lines.length).toBeGreaterThan(0);
    await world.close('gp', null, 'twin');
    const { entries } = await (await world.fresh('pat')).chart().search({ text: 'zqpenicillin' });
    expect(entries).toMatchObject([{ mayBeOtherPatient: true }]);
    expect(world.network.outsideScope).toEqual([]);
    expect(await failureCode(her.audit.whoHasSeen(twin))).toBe('forbidden');
    expect(await failureCode(her.read([stateKeys.writers(twin)]))).toBe('forbidden');
  });

  it('leaves its copies readable in another account that imports them', async () => {
    using scene = await openMerge();
    const { world } = scene;
    const exported = await (await world.as('pat')).chart().export();
    const file = Buffer.concat(await Array.fromAsync(exported.stream()));
    const profile = { given: 'pat', family: 'Example', birthDate: '1941-03-02' };
    const next = await registerAndApprove(world.network, 'next', 'patient', 0, profile);
    await next.chart().import(file);
    const { entries } = await world.network.client(next.keys).chart().search({ text: 'zqpenicillin' });
    expect(entries).toMatchObject([{ mayBeOtherPatient: true }]);
  });

  it('leaves the duplicate’s own history readable after it is undone', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const her = await world.claim();
    const { patient: survivor } = await world.enrol('twin');
    await world.close('gp', { reason: 'duplicate', survivor });
    expect(await failureCode(her.audit.whoHasSeen(survivor))).toBe('forbidden');
    await world.close('gp', null);
    const { lines } = await her.audit.whoHasSeen(patient);
    const people = await lookUpPeople(
      her,
      lines.flatMap(({ actor, subject }) => [actor, subject]),
      {},
    );
    expect([people(survivor).role, people(await world.id('gp')).role]).toEqual(['', 'doctor']);
  });

  it.each([4, 5])('under rules %i is found by the patient, before and after the vote', async (rules) => {
    using scene = await openMerge(rules);
    const { world, patient, twin } = scene;
    const { patient: stranger } = await world.enrol('stranger');
    await world.close(
      'gp',
      { reason: 'duplicate', survivor: (await world.enrol('other')).patient },
      'stranger',
    );
    for (const step of [async () => {}, () => world.voteRules()]) {
      await step();
      const her = await world.fresh('pat');
      expect(await her.erasure.duplicates(patient)).toMatchObject([{ patient: twin }]);
      expect((await world.read(her)).tokens).toContain('zqpenicillin');
    }
    expect(world.network.outsideScope).toEqual([]);
    expect(await failureCode((await world.as('pat')).read([stateKeys.care(stranger)]))).toBe('forbidden');
  });
});

describe('honest programs', () => {
  it.each(['patient', 'doctor', 'administrator'] as const)(
    'follow the %s from the application to a suspension',
    async (role) => {
      const { network, administrators } = await openClinic();
      const client = network.client(network.person('newcomer'));
      await client.people.register({ role, home: network.nodes[0].id });
      await using timers = useLiveTimers();
      const events = await timers.start(client);
      await timers.pass(12_000);
      for (const one of administrators) if ((await one.people.approve(client.keys.id)).remaining === 0) break;
      await timers.pass(12_000);
      expect(network.outsideScope).toEqual([]);
      await administrators[0].people.suspend(client.keys.id);
      await timers.pass(12_000);
      expect(events.filter(({ kind }) => kind === 'account').length).toBeGreaterThanOrEqual(2);
      expect(events.filter((event) => event.kind === 'error' && event.task === 'check')).toEqual([]);
      expect(events.filter(({ kind }) => kind === 'connection')).toEqual([]);
    },
  );

  it('read the keyrings of an ended cover and guardianship, also at a node that has just started', async () => {
    using world = await World.open();
    const her = await world.as('pat');
    const { patient, network } = world;
    await world.assign('alice');
    await world.write('pat', 'allergy', 'zqlatex');
    const former = [await world.id('bob'), await world.id('dad')];
    await her.guardians.cover({ patient, doctors: [former[0]], untilMs: world.now + 86_400_000 });
    await world.appoint('dad');
    await her.guardians.endCover(patient, former[0]);
    await world.administratorOf('pat').guardians.end(patient, former[1]);
    const stranger = (await registerAndApprove(network, 'tom', 'patient')).keys.id;
    for (const holder of former) {
      const keys = KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place));
      expect(await scopesOver(network).mayRead(patient, ...keys)).toBe(true);
      expect(await scopesOver(network).mayRead(stranger, ...keys)).toBe(false);
    }
  });

  it('write after a cover that they remember has lapsed without a trace', async () => {
    using world = await World.open();
    const her = await world.as('pat');
    const { patient, network } = world;
    await world.assign('alice');
    await world.write('pat', 'allergy', 'zqlatex');
    const cover = async (by: PhrClient, name: string) =>
      by.guardians.cover({ patient, doctors: [await world.id(name)], untilMs: world.now + 86_400_000 });
    await cover(her, 'bob');
    await world.write(her, 'allergy', 'zqnuts');
    world.wait(2);
    await cover(await world.as('alice'), 'erik');
    // This empties the nodes' caches.
    network.backUp()();
    await world.write(her, 'allergy', 'zqeggs');
    expect((await world.read(her)).tokens).toContain('zqeggs');
  });

  it('read a replaced card that they remember, also at a node that has just started', async () => {
    using world = await World.open();
    const { network } = world;
    const maria = await world.as('pat');
    const currentCard = () => readCare((key) => network.state.get(key), maria.keys.id).card;
    await maria.cards.issue(maria.keys.id);
    const replaced = currentCard();
    await maria.cards.issue(maria.keys.id);
    expect(currentCard()).not.toEqual(replaced);
    expect(await scopesOver(network).mayRead(maria.keys.id, STATE.card.key(replaced))).toBe(true);
  });

  it('report an outage of the directory to a patient, who cannot fall back on the chain', async () => {
    const { network, maria, alice } = await openClinic();
    network.tampering.isAlone = true;
    const homes = [network.nodes[0].id];
    expect(await failureCode(maria.people.listed(homes, ['doctor']))).toBe('unavailable');
    expect((await alice.people.listed(homes, ['doctor'])).entries).toHaveLength(1);
  });

  it('let a suspended administrator see an update of his institution, so that he can object', async () => {
    const { network, administrators } = await openClinic();
    const [suspended, other] = administrators;
    const change = { kind: 'addresses', addresses: ['/ip4/127.0.0.1/tcp/1'] } as const;
    await other.consortium.update({ institution: network.nodes[0].id, change });
    await other.people.suspend(suspended.keys.id);
    expect(await suspended.consortium.openProposals()).toHaveLength(1);
  });

  it('report what a restart has undone, although the link or the approval went with it', async () => {
    using world = await World.open();
    await world.enrol();
    const her = await world.claim();
    await world.as('dad');
    const applicant = world.network.client(world.network.person('newcomer'));
    await applicant.people.register({ role: 'patient', home: world.network.nodes[0].id });
    const restore = world.network.backUp();
    await world.appoint('dad');
    await world.write('dad', 'allergy', 'zqlatex');
    await world.administrator(0).people.approve(applicant.keys.id);
    await world.write(applicant, 'allergy', 'zqnuts', { patient: applicant.keys.id });
    restore();
    for (const client of [await world.as('dad'), applicant]) {
      const report = await restartCalls['restart.getReport'](benchWorkerContext(client, 'patient'), {
        all: false,
      });
      expect(report.lostRecords).toMatchObject([{ reason: 'undone' }]);
      await client.restarts.dismiss(report);
      expect(await client.restarts.check()).toBeUndefined();
    }
    const report = await restartCalls['restart.getReport'](benchWorkerContext(her, 'patient'), {
      all: false,
    });
    expect(report.toRedo.length).toBeGreaterThan(0);
  });

  it('do not fail for a forbidden key of another call that shares their request', async () => {
    const { network, maria } = await openClinic();
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const reads = [tom, maria].map(({ keys }) => failureCode(tom.read([stateKeys.person(keys.id)])));
    expect(await Promise.all(reads)).toEqual(['nothing thrown', 'forbidden']);
  });

  it('are told why a read is refused', async () => {
    const { network, maria } = await openClinic();
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const error = await tom.audit.whoHasSeen(maria.keys.id).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(ClientError);
    expect(error).toMatchObject({
      message: expect.stringContaining('about other people'),
      api: { code: 'forbidden', facts: { reason: 'outside-scope' } },
    });
    // Her newest block is not his to read, but it has a quorum's signatures.
    await maria.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
    expect(await tom.chain.signers(network.height)).toBe(3);
  });
});

describe('the cost of the rule', () => {
  /** A suspended doctor whose patients each have a copy of Maria's entries. */
  async function openPractice(size: number) {
    const { network, maria, alice, administrators } = await openClinic();
    const stranger = (await registerAndApprove(network, 'tom', 'patient')).keys.id;
    await administrators[0].people.suspend(alice.keys.id);
    const doctor = alice.keys.id;
    const model = STATE.person.read((key) => network.state.get(key), maria.keys.id);
    const assignment = STATE.assignment.read((key) => network.state.get(key), maria.keys.id, doctor);
    const patients = Array.from({ length: size }, (_, at) => sha256(utf8(`patient ${at}`)));
    const copies = patients.flatMap((id, at) => [
      [LIST['patients-of'].item.key(doctor, at), id],
      [stateKeys.person(id), STATE.person.encode({ ...model, id })],
      [stateKeys.assignment(id, doctor), STATE.assignment.encode({ ...assignment, patient: id })],
      ...entriesOfClass('own').flatMap((name) => {
        const value = name === 'auditCount' ? undefined : network.state.get(STATE[name].key(maria.keys.id));
        return value ? [[STATE[name].key(id), value]] : [];
      }),
    ]);
    const count = [listCountKey('patients-of', doctor), LIST['patients-of'].count.encode({ count: size })];
    const ledger = { ...network.view(), state: network.state.with([...copies, count]) };
    return { ledger, doctor, patients, stranger, ...scopesOver(ledger) };
  }

  it('lets a suspended doctor read 2,000 patients at full speed, in slices', async () => {
    const { ledger, doctor, patients, mayRead, cost, scopes } = await openPractice(2_000);
    for (let from = 0; from < patients.length; from += 125) {
      ledger.height += 1;
      const keys = patients
        .slice(from, from + 125)
        .flatMap((id) => [stateKeys.person(id), stateKeys.custodians(id)]);
      expect(await mayRead(doctor, ...keys)).toBe(true);
    }
    const last = patients.at(-1);
    expect(await mayRead(doctor, stateKeys.person(last), stateKeys.assignment(last, doctor))).toBe(true);
    expect(cost.pausedMs).toBe(0);
    expect(cost.lookups).toBeLessThan(100 * patients.length);
    expect(cost.longestRun).toBeLessThan(2 * SLICE_LOOKUPS);
    expect(scopes.cachedKeys).toBeLessThan(SCOPE_KEYS_MAX / 10);
  });

  it('ends a link in a large circle within a minute, even if the account causes no miss', async () => {
    const { ledger, doctor, patients, mayRead } = await openPractice(70);
    const key = stateKeys.custodians(patients.at(-1));
    expect(await mayRead(doctor, key)).toBe(true);
    const shorter = LIST['patients-of'].count.encode({ count: 69 });
    ledger.state = ledger.state.with([[listCountKey('patients-of', doctor), shorter]]);
    Object.assign(ledger, { height: ledger.height + 1, timeMs: ledger.timeMs + 60_000 });
    expect(await mayRead(doctor, key)).toBe(false);
  });

  it('slows down a client that sends only misses, and nobody else', async () => {
    const { ledger, doctor, stranger, mayRead, cost } = await openPractice(200);
    const miss = () => mayRead(doctor, stateKeys.nonce(stranger));
    expect(await miss()).toBe(false);
    const first = cost.lookups;
    // Within one block nothing is derived twice.
    for (let count = 0; count < 100; count += 1) await miss();
    expect(cost.lookups - first).toBeLessThan(first / 50);
    while (cost.pausedMs < 10_000) {
      ledger.height += 1;
      await miss();
    }
    expect(cost.lookups).toBeLessThan(1.01 * (BURST_LOOKUPS + cost.pausedMs * LOOKUPS_PER_MS));
    expect(cost.longestRun).toBeLessThan(2 * SLICE_LOOKUPS);
    const { pausedMs } = cost;
    expect(await mayRead(stranger, stateKeys.nonce(stranger))).toBe(true);
    expect(cost.pausedMs).toBe(pausedMs);
  });

  it('bounds its memory by keys, however many accounts ask', async () => {
    const { ledger, patients } = await openPractice(1);
    const model = STATE.person.read((key) => ledger.state.get(key), patients[0]);
    const ids = Array.from({ length: CACHED_KEYS_MAX / 20 }, (_, at) => sha256(utf8(`account ${at}`)));
    const values = new Map(ids.map((id) => [toHex(stateKeys.person(id)), id]));
    const get = (key: Uint8Array) => {
      const id = values.get(toHex(key));
      return id && STATE.person.encode({ ...model, id });
    };
    const crowd = scopesOver({ ...ledger, state: { get } });
    for (const id of ids) await crowd.may(id, { kind: 'logs', patients: [toHex(id)] });
    expect(crowd.scopes.cachedKeys).toBeGreaterThan(0.99 * CACHED_KEYS_MAX);
    expect(crowd.scopes.cachedKeys).toBeLessThanOrEqual(CACHED_KEYS_MAX);
    expect(await crowd.may(ids[0], { kind: 'logs', patients: [toHex(ids[0])] })).toBe(true);
  });
});
