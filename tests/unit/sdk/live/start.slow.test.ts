import { describe, expect, it, vi } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { resourceRecord } from '#client/sdk';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { useLiveTimers } from '../support/live.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { openRegion, wait } from '../support/region.ts';

const CONDITION = { resourceType: 'Condition', code: { text: 'Asthma' } };
const ANYBODY = { kind: 'patients', patients: undefined };
const about = (patient: Uint8Array) => ({ kind: 'patients', patients: [patient] });
const pulse = (value: number, timeMs: number) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  effectiveDateTime: new Date(timeMs).toISOString(),
  valueQuantity: { value, system: 'http://unitsofmeasure.org', code: '/min' },
});

/** A client whose requests are counted, and may be answered by `wire.answer` instead of the node. */
function wired(network, { keys }, options = {}) {
  const wire = { paths: [], bytes: 0, answer: (_path, _init) => undefined };
  const send = async (url, init) => {
    const path = String(url).split('/api/v1')[1];
    wire.paths.push(path);
    const response = await (wire.answer(path, init) ?? network.fetchOf()(url, init));
    wire.bytes += (init.body?.length ?? 0) + (await response.clone().arrayBuffer()).byteLength;
    return response;
  };
  return { wire, client: network.clientOver(keys, send, 0, options) };
}

describe('the events of a started client', () => {
  it('name the patient to herself, her doctor and a delegate, and tell reads from changes', async () => {
    const { network, maria, alice, bob } = await openClinic();
    const patient = maria.keys.id;
    await using timers = useLiveTimers();
    const all = [await timers.start(maria), await timers.start(alice), await timers.start(bob)];
    const next = async () => {
      await timers.pass(1_500);
      return all.map((events) => events.splice(0));
    };
    await timers.pass(15_000);
    expect(await next()).toMatchObject([[ANYBODY], [ANYBODY], [ANYBODY]]);
    await maria.createResource(CONDITION);
    expect(await next()).toMatchObject([[about(patient)], [about(patient)], []]);
    await alice.searchResources({ patient });
    expect((await next()).map((events) => events.at(-1)?.kind)).toEqual(['audit', undefined, undefined]);

    const terms = {
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      expiresAtMs: network.timeMs + DAY_MS,
    };
    await maria.chart().share(terms);
    expect((await next())[2]).toContainEqual({ kind: 'account' });
    await maria.createResource(pulse(70, network.timeMs));
    expect((await next())[2]).toMatchObject([about(patient)]);
    wait(network, DAY_MS);
    await timers.pass(30_000);
    expect((await next())[2]).toMatchObject([about(patient), { kind: 'time' }]);
    await maria.createResource(pulse(71, network.timeMs));
    expect((await next())[2]).toEqual([]);
  });

  it('follow an applicant, an administrator and a chart that is watched', async () => {
    const { network, maria, administrators } = await openClinic();
    const [one, two] = administrators;
    await using timers = useLiveTimers();
    const office = await timers.start(one);
    const omar = network.client(network.person('omar'));
    await omar.people.register({ role: 'patient', home: one.nodeId });
    const own = await timers.start(omar);
    await timers.pass(2_000);
    await two.people.approve(omar.keys.id);
    await timers.pass(2_000);
    expect(office.splice(0)).toMatchObject([ANYBODY, { kind: 'account' }, { kind: 'account' }]);
    expect(own).toContainEqual({ kind: 'account' });

    const unwatch = one.watch(maria.keys.id);
    await timers.pass(2_000);
    await maria.createResource(CONDITION);
    await timers.pass(2_000);
    unwatch();
    await maria.createResource(CONDITION);
    await timers.pass(2_000);
    // The office's own duplicate check may finish meanwhile.
    expect(office.filter(({ kind }) => kind !== 'account')).toMatchObject([
      { kind: 'audit' },
      about(maria.keys.id),
    ]);
    expect(() => one.watch('maria')).toThrow('32 bytes');
  });

  it('cover a card patient from the moment that a doctor joins her team', async () => {
    const { gp, join, practice, patient, write } = await openRegion();
    const locum = await join('locum', 'doctor', 0);
    await using timers = useLiveTimers();
    const events = await timers.start(locum);
    await gp.teams.addMembers(practice, [locum.keys.id]);
    await timers.pass(2_000);
    expect(events.splice(0)).toMatchObject([ANYBODY, ANYBODY, { kind: 'account' }]);
    await write(gp, 'Suture');
    await timers.pass(2_000);
    expect(events.at(-1)).toMatchObject(about(patient));
  });

  it('name nobody under rules without change lists', async () => {
    const { maria, alice } = await openClinic(4);
    await using timers = useLiveTimers();
    const events = await timers.start(alice);
    await maria.createResource(CONDITION);
    await timers.pass(9_000);
    expect(events).toMatchObject([ANYBODY, ANYBODY]);
  });

  it('are repeated for a listener that failed, and end when it stops the client', async () => {
    const { alice } = await openClinic();
    await using timers = useLiveTimers();
    const onPatients = vi.fn(() => alice.stop()).mockRejectedValueOnce(new Error('the pager is busy'));
    const events = await timers.start(alice, ({ kind }) => kind === 'patients' && onPatients());
    await timers.pass(5_000);
    expect(events).toMatchObject([ANYBODY, { kind: 'error', task: 'listener' }, ANYBODY]);
    expect([onPatients.mock.settledResults[1].type, timers.pending()]).toEqual(['fulfilled', 0]);
  });
});

describe('an urgent value reaches the worklist', () => {
  const hang = (_, init) => new Promise((_resolve, reject) => init.signal.addEventListener('abort', reject));
  const lack = (network, init) => network.fetchOf()('http://node.test/api/v1/unknown', init);
  it.each([
    ['is honest', 2, () => undefined],
    ['has no long poll, like release 0.4.0,', 5, lack],
    ['always claims a change', 2, () => Response.json({ isChanged: true })],
    ['denies the change', 30, () => Response.json({ isChanged: false })],
    ['never answers the poll', 30, hang],
  ])('through a node that %s within %i s', async (_, seconds, answer) => {
    const { network, maria, alice } = await openClinic();
    const { client, wire } = wired(network, alice);
    wire.answer = (path, init) => (path === '/watch' ? answer(network, init) : undefined);
    await using timers = useLiveTimers();
    const events = await timers.start(client);
    await timers.pass(500);
    await maria.createResource(pulse(190, network.timeMs));
    await timers.pass(seconds * 1000);
    expect(events).toMatchObject([ANYBODY, about(maria.keys.id)]);
    expect(wire.paths.filter((path) => path === '/watch').length).toBeLessThan(12);
    expect((await client.worklist.list()).items[0]).toMatchObject({ kind: 'urgent-value' });
  });
});

describe('a node that hides a change in its proofs', () => {
  it.each([
    ['forges them', 'lost', false],
    ['repeats an old block', 'stale', true],
  ])('and %s is reported as %s, and the change is not lost', async (_, state, isOldHead) => {
    const { network, maria, alice } = await openClinic();
    await using timers = useLiveTimers();
    const events = await timers.start(alice);
    const [head, before] = [network.heads.at(-1), network.state];
    await maria.createResource(CONDITION);
    wait(network, 6 * MINUTE_MS);
    network.tampering.state = (honest, keys) => ({
      ...(isOldHead ? head : honest),
      proof: before.prove(keys),
    });
    await timers.pass(2_000);
    expect(events.splice(0).at(-1)).toEqual({ kind: 'connection', state });
    network.tampering = {};
    await timers.pass(5_000);
    expect([events[0], events.at(-1)]).toMatchObject([about(maria.keys.id), { state: 'live' }]);
  });
});

it('an idle chart on a busy network costs two requests and under 10 kB every 30 seconds', async () => {
  const { network, gp, patient } = await openRegion();
  const other = await registerAndApprove(network, 'other', 'patient');
  const { client, wire } = wired(network, gp);
  await using timers = useLiveTimers();
  client.watch(patient);
  const events = await timers.start(client);
  await timers.pass(40_000);
  events.length = wire.paths.length = wire.bytes = 0;
  for (let i = 0; i < 12; i += 1) {
    await other.createResource(pulse(60 + i, network.timeMs));
    await timers.pass(5_000, () => network.commit([], network.timeMs + 250));
  }
  expect([events, wire.paths]).toEqual([[], ['/state', '/watch', '/state', '/watch']]);
  expect(wire.bytes).toBeLessThan(2 * 10_000);
});

describe('the maintenance of a started client', () => {
  it('starts in an outage, and sends the outbox and the audit lines after it', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    await maria.createResource(CONDITION);
    const { client, wire } = wired(network, alice, { offlineStore: memoryReportStore() });
    network.tampering.isStopped = true;
    await client.searchResources({ patient });
    const { id } = await client.outbox.save({
      patient,
      records: [resourceRecord(pulse(70, network.timeMs))],
    });
    wire.answer = () => Promise.reject(new TypeError('offline'));
    await using timers = useLiveTimers();
    const events = await timers.start(client);
    await timers.pass(20_000);
    expect(events.splice(0)).toContainEqual({ kind: 'connection', state: 'lost' });
    expect(await client.records.pendingReports()).toBeGreaterThan(0);

    [network.tampering, wire.answer] = [{}, () => undefined];
    network.endSessions();
    await timers.pass(8_000);
    expect(events).toContainEqual({ kind: 'connection', state: 'live' });
    expect(events).toContainEqual({ kind: 'outbox', stored: [id] });
    expect(await client.records.pendingReports()).toBe(0);

    await client.signOut();
    wire.paths.length = 0;
    await timers.pass(60_000);
    expect(wire.paths).toEqual([]);
  });

  it('reports a restart once if it happened before the start', async () => {
    const { network, maria } = await openClinic();
    network.backUp()();
    await using timers = useLiveTimers();
    const { client, wire } = wired(network, maria);
    const { promise, resolve } = Promise.withResolvers();
    wire.answer = (path, init) =>
      promise.then(() => network.fetchOf()(`http://node.test/api/v1${path}`, init));
    const [events] = await Promise.all([timers.start(client), timers.pass(500).then(resolve)]);
    await timers.pass(5_000);
    expect(events.filter(({ kind }) => kind === 'restart')).toHaveLength(1);
  });

  it('reports a restart of the network once, and goes on watching', async () => {
    const { network, maria } = await openClinic();
    const restore = network.backUp();
    await maria.createResource(CONDITION);
    await using timers = useLiveTimers();
    const events = await timers.start(maria);
    restore();
    await timers.pass(40_000);
    expect(events.filter(({ kind }) => kind === 'restart')).toMatchObject([
      { report: { lostRecords: [{}] } },
    ]);
    expect(events.splice(0).filter((one) => one.kind === 'patients' && !one.patients)).toHaveLength(2);
    await maria.createResource(CONDITION);
    await timers.pass(2_000);
    expect(events.at(-1)).toMatchObject(about(maria.keys.id));
  });
});
