/** Whatever the feed cannot file is on somebody's worklist: in the SDK, on Home and in `phr worklist`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { Options } from '#cli';
import { toHex, utf8 } from '#crypto';
import { DESK_SYSTEM, type PhrClient } from '#client/sdk';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import {
  ArrivalLists,
  HeldReporter,
  Hl7Feed,
  Hl7Monitor,
  Inbox,
  UrgentAlarm,
  type Hl7FeedInit,
} from '#servers/hl7';
import { printWorklist } from '../../../../cli/commands/worklist.ts';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { fetchUrl, refusalResponse } from '../../../../testing/fake-responses.ts';
import { heldLines } from '../../../../cli/commands/worklist-held.ts';
import { SequenceMeter } from '../../sdk/scale/sequence-meter.ts';
import { administratorsAt, createTeam } from '../../sdk/support/region.ts';
import { openHospital, type Hospital } from '../fhir/hospital.ts';
import { hl7Time, message, msh, obr, obx, pid, potassium, segment } from './messages.ts';

const QUEUE = 'https://fhir.east.example/fhir/staff/hl7';
const { signal } = new AbortController();
let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>;
let intensivist: PhrClient, icu: Uint8Array, ann: Uint8Array;
let init: Hl7FeedInit, feed: Hl7Feed, reporter: HeldReporter;
let directory: string, events: { event: string }[];
let serial = 0;

function start(more: Partial<Hl7FeedInit> = {}): void {
  init = {
    router: server.router,
    repository: { ...server.repository, numberSystems: ['urn:mrn', DESK_SYSTEM] },
    inbox: more.inbox ?? new Inbox(directory, server.client.keys),
    settings: { zone: 0, authorities: new Map([['EAST', DESK_SYSTEM]]) },
    wards: new Map([['ICU', toHex(icu)]]),
    parkDays: 14,
    networkTerm: () => undefined,
    onEvent: (event) => void events.push(event),
    ...more,
  };
  feed = new Hl7Feed(init);
  reporter = new HeldReporter(feed, init);
}

beforeEach(async () => {
  hospital = await openHospital();
  const { network, nightNurse, program, consultant, ward } = hospital;
  network.timeMs = Math.max(network.timeMs, Date.now());
  intensivist = await hospital.join('intensivist', 'doctor', 1);
  icu = await createTeam(network, 'Intensive Care', 1, [intensivist, nightNurse, program]);
  const profile = { family: 'Lind', given: 'Ann', birthDate: '2020-02-02', number: 'Ann' };
  ann = (await consultant.cards.enrol({ profile, team: ward, stay: true, emergency: false })).patient;
  server = await hospital.start();
  [directory, events] = [mkdtempSync(join(tmpdir(), 'phr-held-')), []];
  start();
});
afterEach(async () => {
  vi.useRealTimers();
  init.inbox.close();
  await server.router.close();
  rmSync(directory, { recursive: true });
});

const result = (patient: string, value = '7.1', ...more: string[]): string =>
  message(
    msh({ 10: `M${++serial}` }),
    patient,
    ...more,
    obr({ 3: `L${serial}`, 7: hl7Time(Date.now()) }),
    obx({ 5: value }),
  );
/** Ann, with a new family name and another number of the same system. */
const RENAMED = pid('Ann', { 3: '77^^^EAST^MR', 5: 'Holm^Ann' });
const receive = (text: string): void => void feed.intake.receive(Buffer.from(text));

async function deliver(...messages: string[]): Promise<void> {
  for (const text of messages) receive(text);
  while ((await feed.fileDue()) > 0);
  await reporter.report(QUEUE, signal);
}

const newDevice = ({ keys }: PhrClient): PhrClient => hospital.network.client(keys, { node: 1 });

async function printed(client: PhrClient, values = {}): Promise<{ code: number; out: string }> {
  let out = '';
  const io = { out: (text: string) => void (out += text), signal };
  return { code: await printWorklist(client, { options: new Options(values, '.'), io }), out };
}

/** What a clinician is told on a new device, after checking that the SDK, Home and the command agree. */
async function told(clinician: PhrClient): Promise<string> {
  const client = newDevice(clinician);
  const { held, complete } = await client.worklist.list();
  const home = await getWorklist({ signedIn: () => ({ client }), signal, part: () => undefined });
  const { code, out } = await printed(client);
  expect(home.held).toEqual(held);
  expect([code, out.startsWith('URGENT HELD')]).toEqual([complete ? 0 : 3, (held?.urgent ?? 0) > 0]);
  const queues = (held?.queues ?? []).map(({ state, messages, urgent }) => `${state} ${urgent}/${messages}`);
  return [...queues, complete ? 'complete' : 'incomplete'].join(', ');
}

it('holds a result with her given name and birthday, and tells her team until it is resolved', async () => {
  const { consultant, dayNurse, gp } = hospital;
  expect(await told(consultant)).toBe('complete');
  await deliver(result(pid('Bea', { 5: 'Holm^Bea' })));
  expect([await told(consultant), init.inbox.counts().parked]).toEqual(['current 0/0, complete', 1]);

  await deliver(result(RENAMED, '4.1'));
  expect(await told(consultant)).toBe('current 0/1, complete');
  expect((await printed(consultant)).out).not.toContain('Nothing is waiting');
  await deliver(result(RENAMED));
  expect([await told(consultant), await told(dayNurse), await told(intensivist), await told(gp)]).toEqual([
    'current 1/2, incomplete',
    'current 1/2, incomplete',
    'current 0/0, complete',
    'complete',
  ]);
  const [urgent, routine] = init.inbox.held(0, 2);
  expect((await consultant.worklist.list({ kinds: ['urgent-value'] })).held?.queues).toMatchObject([
    { url: QUEUE, oldestMs: routine?.receivedMs },
  ]);
  expect(await consultant.worklist.list({ kinds: ['message'] })).toMatchObject({ complete: true });

  await feed.discard(urgent?.id ?? 0);
  await deliver();
  expect(await told(consultant)).toBe('current 0/1, complete');
});

it.each([
  ['her number with another name', () => result(pid('Ann', { 5: 'Holm^Eva' })), [1, 0]],
  ['a stranger on a live ward', () => result(pid('Bea'), '7.1', segment('PV1', { 3: 'ICU' })), [0, 1]],
  ['her, on another live ward', () => result(RENAMED, '7.1', segment('PV1', { 3: 'ICU' })), [1, 1]],
  ['nobody who can be named', () => message(msh({ 9: '' }), obr(), obx({ 8: 'HH' })), [1, 1]],
])(
  'gives a message about %s an owner, and counts it once for a member of both teams',
  async (_, text, counts) => {
    await deliver(text());
    const urgentFor = async (client: PhrClient): Promise<unknown> =>
      (await client.worklist.list()).held?.urgent;
    expect([await urgentFor(hospital.consultant), await urgentFor(intensivist)]).toEqual(counts);
    expect(await told(hospital.nightNurse)).toBe('current 1/1, incomplete');
  },
);

it.each<[string, object]>([
  ['another name', { name: [{ family: 'Lind', given: ['Annika', 'Ann'] }, { family: 'Holm' }] }],
  ['only a year of birth', { birthDate: '2020' }],
  ['the desk’s number under another system', { identifier: [{ system: 'urn:elsewhere', value: 'Ann' }] }],
])('tells her team of a result that is held beside an imported Patient with %s', async (_, more) => {
  const person = {
    resourceType: 'Patient',
    id: 'x',
    name: [{ family: 'Lind', given: ['Ann'] }],
    birthDate: '2020-02-02',
  };
  await hospital.consultant.chart({ patient: ann }).import(utf8(JSON.stringify({ ...person, ...more })));
  start({ inbox: init.inbox, settings: { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) } });
  await deliver(result(pid('Ann')));
  const { items, held } = await hospital.consultant.worklist.list({ kinds: ['urgent-value'] });
  expect([items.length, held?.urgent]).toEqual([0, 1]);
});

it('tells every team if no clinician is left in hers', async () => {
  const { consultant, dayNurse, nightNurse, network } = hospital;
  const [administrator] = administratorsAt(network, 1);
  for (const { keys } of [dayNurse, nightNurse, consultant]) await administrator.people.suspend(keys.id);
  await deliver(result(RENAMED));
  expect(await told(intensivist)).toBe('current 1/1, incomplete');
});

it('reports while the team’s key is due for renewal, and to a member who joins under the next key', async () => {
  const { consultant, dayNurse, nightNurse, ward } = hospital;
  await consultant.submit('team.remove', { team: ward, person: nightNurse.keys.id });
  await deliver(result(RENAMED));
  expect([await told(dayNurse), await told(nightNurse)]).toEqual([
    'current 1/1, incomplete',
    'current 0/0, complete',
  ]);
  await consultant.teams.addMembers(ward, [intensivist.keys.id]);
  expect(await told(intensivist)).toBe('current 1/1, incomplete');
});

it('asks again at once when a clinician joins a team, although she had no server a moment ago', async () => {
  const locum = await hospital.join('locum', 'doctor', 1);
  await deliver(result(RENAMED));
  expect(await locum.worklist.list()).toMatchObject({ complete: true });
  await hospital.consultant.teams.addMembers(hospital.ward, [locum.keys.id]);
  expect(await locum.worklist.list()).toMatchObject({ complete: false, held: { urgent: 1 } });
});

it('says that a server has not been heard, until it returns or a lead removes it', async () => {
  const { consultant, dayNurse } = hospital;
  await deliver();
  const { server: id, heardMs } = (await consultant.heldMessages.list())!.queues[0]!;
  const refused = { api: { code: 'forbidden' } };
  await expect(consultant.heldMessages.forget(id)).rejects.toMatchObject(refused);

  vi.setSystemTime(heardMs + 3 * MINUTE_MS);
  expect(await told(dayNurse)).toBe('silent 0/0, incomplete');
  expect((await printed(dayNurse)).out).toMatch(/^NOT HEARD SINCE .* at fhir\.east\.example\b/);
  await deliver();
  expect(await told(dayNurse)).toBe('current 0/0, complete');

  await reporter.run(QUEUE, AbortSignal.abort());
  expect(await told(dayNurse)).toBe('silent 0/0, incomplete');
  await expect(dayNurse.heldMessages.forget(id)).rejects.toMatchObject(refused);
  expect((await printed(consultant)).out).toContain(`--forget-server ${id}`);
  expect((await printed(consultant, { 'forget-server': id })).code).toBe(0);
  expect([await told(dayNurse), await told(intensivist)]).toEqual(['complete', 'silent 0/0, incomplete']);
});

it('keeps showing what a vanished inbox held', async () => {
  await deliver(result(RENAMED));
  init.inbox.close();
  rmSync(directory, { recursive: true });
  start();
  vi.setSystemTime(Date.now() + 3 * MINUTE_MS);
  await deliver();
  expect(await told(hospital.consultant)).toBe('silent 1/1, current 0/0, incomplete');
});

it('tells the pager, the queue, its search, the metric and the worklist of an urgent message that stays queued', async () => {
  const alarm = new UrgentAlarm({ ...init, webhook: undefined });
  const arrivals = new ArrivalLists(feed, init);
  const metrics = new Hl7Monitor({ feed, inbox: init.inbox, arrivals, alarm, reporter }).metrics();
  const counts = async (): Promise<unknown[]> => {
    await alarm.check(QUEUE, 0, signal);
    await reporter.report(QUEUE, signal);
    return [
      events.filter(({ event }) => event === 'hl7-urgent-held').length,
      init.inbox.held(0, 50).length,
      init.inbox.labelled('number Ann', 0, 50).length,
      metrics.find(([name]) => name === 'phr_hl7_held_urgent')?.[2](),
      (await hospital.consultant.worklist.list()).held?.urgent,
    ];
  };
  receive(result(pid('Ann'), '4.1'));
  receive(result(pid('Ann')));
  expect(await counts()).toEqual([0, 0, 0, 0, 0]);
  vi.setSystemTime(Date.now() + 2 * MINUTE_MS);
  expect(await counts()).toEqual([1, 1, 1, 1, 1]);
  expect(init.inbox.counts()).toMatchObject({ queued: 1, held: 1 });
  await deliver();
  expect(await told(hospital.consultant)).toBe('current 0/0, complete');
});

it('shows the node boxes of one size for every team, whichever has a message', async () => {
  const { network } = hospital;
  const bodies: string[] = [];
  await server.router.close();
  server = await hospital.start(':memory:', {}, (input, request) => {
    if (fetchUrl(input).endsWith('/held') && typeof request?.body === 'string') bodies.push(request.body);
    return network.fetchOf(1)(input, request);
  });
  start({ inbox: init.inbox });
  await deliver();
  await deliver(result(RENAMED));
  await deliver();
  const boxes = bodies.flatMap((body) =>
    JSON.parse(body).reports.map(({ box }) => Buffer.from(box, 'base64url')),
  );
  expect([boxes.length, new Set(boxes.map(({ length }) => length)).size]).toEqual([4, 1]);
  expect([...bodies, ...boxes].join()).not.toMatch(/Holm|groups|example/);
});

it.each([
  ['has yet to be updated', 404, 'not-found', { complete: true }],
  ['fails', 500, 'internal', { complete: false, held: { queues: [], complete: false, gap: 'failed' } }],
])('still lists the records’ items through a node that %s', async (_, status, code, expected) => {
  const { network, consultant } = hospital;
  await deliver(result(pid('Ann')));
  const wire: typeof fetch = async (input, request) =>
    fetchUrl(input).endsWith('/held')
      ? refusalResponse(status, code)
      : await network.fetchOf(1)(input, request);
  const list = await network.clientOver(consultant.keys, wire, 1).worklist.list({ kinds: ['urgent-value'] });
  expect(list).toMatchObject({ items: [{ kind: 'urgent-value' }], ...expected });
});

it('is incomplete at a member to which the server does not report', async () => {
  const { network, consultant } = hospital;
  const wire: typeof fetch = async (input, request) =>
    fetchUrl(input).endsWith('/held')
      ? Response.json({ reports: [], isElsewhere: true })
      : await network.fetchOf(1)(input, request);
  const { held, complete } = await network.clientOver(consultant.keys, wire, 1).worklist.list();
  expect([complete, ...heldLines(held)]).toEqual([
    false,
    expect.stringMatching(/^NOT CHECKED.*another node/),
  ]);
});

it('costs no round trip, on a new device or at a refresh', async () => {
  const { network, dayNurse } = hospital;
  await deliver(result(RENAMED));
  const meter = new SequenceMeter(network.fetchOf(1));
  const [one, other] = [1, 2].map(() => network.clientOver(dayNurse.keys, meter.fetch, 1));
  const roundTrips = async (job: () => Promise<unknown>): Promise<number> =>
    (await meter.measure(job)).roundTrips;
  expect(await roundTrips(() => one!.heldMessages.list())).toBeLessThan(
    await roundTrips(() => other!.worklist.list()),
  );
  expect(await roundTrips(() => other!.worklist.list())).toBe(1);
});

it('tells a doctor whose own account the server uses', async () => {
  const { consultant, dayNurse } = hospital;
  const repository = {
    ...init.repository,
    account: new PersonAccount(newDevice(consultant), () => undefined),
  };
  const router = new FhirRouter({ ...repository, version: '1', onFailure: () => undefined });
  onTestFinished(() => router.close());
  start({ inbox: init.inbox, repository, router, wards: undefined });
  await deliver(message(msh({ 9: '' }), obr(), obx({ 8: 'HH' })));
  expect([await told(consultant), await told(dayNurse)]).toEqual(['current 1/1, incomplete', 'complete']);
});

it('wakes a started client when a message is held, although no block is committed', async () => {
  await deliver();
  const client = newDevice(hospital.consultant);
  await client.worklist.list();
  const before = await client.heldMessages.mark();
  vi.setSystemTime(Date.now() + MINUTE_MS);
  await deliver();
  expect(await client.heldMessages.mark()).toBe(before);
  await deliver(result(RENAMED));
  expect(await client.heldMessages.mark()).not.toBe(before);
  const kinds: string[] = [];
  await client.start(({ kind }) => void kinds.push(kind));
  await client.stop();
  expect(kinds).toContain('time');
});

it.each([
  ['this release', false],
  ['a release that gave it no labels', true],
])('files an urgent correction ahead of a backlog, after its original that %s queued', async (_, isOld) => {
  const { consultant, ward } = hospital;
  const names = ['Bea', 'Cai', 'Dov', 'Eli', 'Flo', 'Gus'];
  for (const given of names) {
    const profile = { family: 'Lind', given, birthDate: '2020-02-02', number: given };
    await consultant.cards.enrol({ profile, team: ward, stay: true, emergency: false });
  }
  for (let i = 0; i < 300; i += 1) receive(result(pid(names[i % names.length]), '4.1'));
  const order = { 7: hl7Time(Date.now()) };
  receive(potassium(9, 'F', '4.2', order));
  if (isOld) init.inbox.file.run('DELETE FROM labels');
  feed.intake.labelQueued();

  const finish = init.inbox.finish.bind(init.inbox);
  vi.spyOn(init.inbox, 'finish').mockImplementationOnce((ids) => {
    finish(ids);
    receive(potassium(10, 'C', '7.4', order));
  });
  await feed.fileDue();
  await feed.fileDue();
  expect(feed.counts.filed).toBeLessThan(50);
  const { items } = await consultant.worklist.list({ patient: ann, kinds: ['urgent-value'] });
  expect(items).toMatchObject([{ resource: { valueQuantity: { value: 7.4 } } }]);
  const { body } = await server.get(`Observation?patient=${toHex(ann)}`);
  expect(body.entry).toMatchObject([{ resource: { meta: { versionId: '2' } } }]);
  expect(init.inbox.counts()).toMatchObject({ queued: 302 - feed.counts.filed, held: 0 });
});

it('loses only the message whose page is damaged, shows it as held, and discards it', async () => {
  await deliver(result(RENAMED, '7.1', segment('NTE', { 3: 'x'.repeat(30_000) })));
  const { id } = init.inbox.held(0, 1)[0]!;
  const { box } = init.inbox.file.all<{ box: Uint8Array }>('SELECT box FROM bodies')[0]!;
  init.inbox.close();
  const path = join(directory, 'inbox.sqlite');
  const bytes = readFileSync(path);
  const found = [15_000, 15_100].map((at) => bytes.indexOf(box.subarray(at, at + 32)));
  const page = Math.floor(Math.max(...found) / 4096) * 4096;
  writeFileSync(path, bytes.fill(0, page, page + 4096));
  start();
  init.inbox.retryAll();
  await deliver(result(pid('Ann'), '7.8'));
  const { items, held } = await hospital.consultant.worklist.list({ kinds: ['urgent-value'] });
  expect([items.length, held?.urgent, init.inbox.find(id)?.reason]).toEqual([1, 1, 'unreadable']);

  expect(await feed.discard(id)).toBe('discarded');
  await deliver(result(pid('Ann'), '4.1'));
  expect([await told(hospital.consultant), feed.counts.filed]).toEqual(['current 0/0, complete', 2]);
});

it('files a held urgent result ahead of a backlog, once its patient is enrolled', async () => {
  const { consultant, ward } = hospital;
  const enrol = (given: string) => {
    const profile = { family: 'Lind', given, birthDate: '2020-02-02', number: given };
    return consultant.cards.enrol({ profile, team: ward, stay: true, emergency: false });
  };
  await deliver(result(pid('Bea'), '7.4', segment('PV1', { 2: 'I', 3: 'ICU' })));
  expect(init.inbox.counts()).toMatchObject({ held: 1, urgent: 1 });
  for (let i = 0; i < 300; i += 1) receive(result(pid('Zed', { 5: 'Holm^Zed', 7: '19500101' }), '4.1'));
  const { patient } = await enrol('Bea');
  await feed.fileDue();
  expect(init.inbox.counts()).toMatchObject({ queued: 44, held: 0 });
  const { items } = await consultant.worklist.list({ patient, kinds: ['urgent-value'] });
  expect(items).toMatchObject([{ resource: { valueQuantity: { value: 7.4 } } }]);
});
