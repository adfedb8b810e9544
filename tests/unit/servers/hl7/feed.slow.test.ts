import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { derivePersonKeys, fromHex, rootFromRecoveryCode } from '#crypto';
import { at, numberOf } from '#client/clinical';
import { FhirRouter, FhirServer, PersonAccount } from '#servers/fhir';
import { Hl7Feed, Inbox, QueuePage, UrgentAlarm, type HeldList, type Hl7FeedInit } from '#servers/hl7';
import { ClientError, type Chart } from '#client/sdk';
import { everyNth } from '../../../tier.ts';
import { phr } from '../../cli/run-phr.ts';
import { sampleCodes } from '../../clinical/results.ts';
import { startMockSource } from '../fhir/exchange/mock-source.ts';
import { responseResources } from '../fhir/router-fixture.ts';
import { mrn, openWard, person, type Ward } from '../fhir/ward.ts';
import { adt, hl7Time, hour, message, msh, obr, obx, pid, potassium, segment } from './messages.ts';
import { eraseAccount, eraseEntry } from '../../sdk/support/erasure.ts';

const TOKEN = 't'.repeat(32);
const scratch = mkdtempSync(join(tmpdir(), 'phr-hl7-'));
const people = new Map<string, string>();
let ward: Ward, init: Hl7FeedInit, feed: Hl7Feed, server: FhirServer;
let directory: string, url: string, events: object[];

beforeAll(async () => {
  ward = await openWard();
  people.set('Ann', ward.a).set('Ben', ward.b);
  for (const name of ['Cai', 'Dov']) people.set(name, await ward.create(person(name)));
  people.set('Eve', await ward.create(person('Eve', { identifier: undefined, birthDate: '1990-01-01' })));
  writeFileSync(join(scratch, 'token'), TOKEN, { mode: 0o600 });
});
afterAll(async () => {
  await ward.router.close();
  rmSync(scratch, { recursive: true });
});

async function start(): Promise<void> {
  const onFailure = (error: unknown): void => void events.push({ error });
  const repository = { account: new PersonAccount(ward.alice, onFailure), numberSystems: ['urn:mrn'] };
  init = {
    repository,
    router: new FhirRouter({ ...repository, version: '1', onFailure }),
    inbox: new Inbox(directory, ward.alice.keys, { messagesMax: 8, bytesMax: 1e6 }),
    settings: { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) },
    parkDays: 14,
    networkTerm: () => undefined,
    onEvent: (event) => void events.push(event),
  };
  feed = new Hl7Feed(init);
  server = new FhirServer({
    router: init.router,
    port: 0,
    token: TOKEN,
    pages: [new QueuePage(feed, init)],
    onFailure,
  });
  url = `http://127.0.0.1:${await server.start()}/fhir`;
}

async function stop(): Promise<void> {
  await server.stop();
  await init.router.close();
  init.inbox.close();
}

beforeEach(async () => {
  [directory, events] = [mkdtempSync(join(scratch, 'inbox-')), []];
  await start();
});
afterEach(stop);

const receive = (text: string): string => String(feed.intake.receive(Buffer.from(text)));
const account = (name: string): string => people.get(name)?.replace('Patient/', '') ?? '';
const command = (...words: string[]) =>
  phr(['hl7', ...words, '--url', url, '--token-file', join(scratch, 'token')]);

/** @returns the reasons of all messages that are held afterwards, oldest first */
async function deliver(...messages: string[]): Promise<unknown[]> {
  for (const text of messages) expect(receive(text)).toContain('MSA|AA');
  init.inbox.retryAll();
  await feed.fileDue();
  return init.inbox
    .held(0, 10)
    .toSorted((a, b) => a.id - b.id)
    .map(({ reason }) => reason);
}

/** The status, value and version of each result in a patient's order. */
async function results(name: string, order: string): Promise<string[]> {
  const found = await ward.get(
    `DiagnosticReport?patient=${account(name)}&identifier=${order}&_include=DiagnosticReport:result`,
  );
  return responseResources(found)
    .filter(({ resourceType }) => resourceType === 'Observation')
    .map((one) =>
      [one.status, numberOf(at(one, 'valueQuantity', 'value')) ?? '-', `v${one.meta.versionId}`].join(' '),
    );
}

it('keeps each version of a result, and moves one that was filed for the wrong patient', async () => {
  const moved = { 7: hour(-90) };
  expect(
    await deliver(potassium(10, 'F', '5'), potassium(11, 'C', '6', moved), potassium(9, 'P', '4')),
  ).toEqual([]);
  expect(await results('Ann', 'A1')).toEqual(['corrected 6 v2']);
  expect(await deliver(message(potassium(12, 'W', '6'), pid('Ben'), obr(), obx({ 5: '6' })))).toEqual([]);
  expect(await results('Ann', 'A1')).toEqual(['entered-in-error - v3']);
  expect(await results('Ben', 'A1')).toEqual(['final 6 v1']);
  const [original] = responseResources(await ward.get(`DocumentReference?patient=${account('Ben')}`));
  expect(atob(String(at(original, 'content', 'attachment', 'data'))).match(/Lind\^\w+/g)).toEqual([
    'Lind^Ben',
  ]);
});

it('writes no duplicate after a crash between the ledger commit and the inbox update', async () => {
  vi.spyOn(init.inbox, 'finish').mockImplementation(() => undefined);
  const sent = [
    potassium(9, 'P', '4.10', { 3: 'B' }),
    potassium(10, 'F', '5', { 3: 'B' }),
    adt(1, 'A01', pid('Ann', { 13: '555' })),
  ];
  await deliver(...sent);
  await stop();
  await start();
  expect(init.inbox.counts().queued).toBe(3);
  const writes = vi.spyOn(init.router, 'answer');
  expect(await deliver(...sent)).toEqual([]);
  expect(writes).not.toHaveBeenCalled();
  expect(await results('Ann', 'B')).toEqual(['final 5 v2']);
});

it('raises one alert for a critical value that a later message repeats', async () => {
  const critical = message(
    msh(),
    pid('Cai'),
    obr({ 7: hl7Time(Math.max(Date.now(), ward.network.timeMs)) }),
    obx({ 5: '7.90' }),
  );
  await deliver(critical, message(critical, obx({ 3: 'NA', 5: '140' })));
  expect((await ward.alice.alerts.list({ patient: fromHex(account('Cai')) })).alerts).toMatchObject([
    { hits: [{}] },
  ]);
  expect(events).toEqual([
    { event: 'hl7-control-id-reused', sender: 'LAB EAST', controlId: '1' },
    { event: 'hl7-not-checked', sender: 'LAB EAST', controlId: '1', results: 1, reasons: ['test'] },
  ]);
});

it('holds every message whose patient is uncertain, and reveals no identity on disk or in the log', async () => {
  const cases = [
    [{ 3: 'Ann^^^WEST^MR' }, 'no-number'],
    [{ 3: 'Ann^^^EAST^AN' }, 'no-number'],
    [{ 3: 'Ann' }, 'no-number'],
    [{ 3: '99^^^EAST' }, 'unknown-patient'],
    [{ 3: 'Ann^^^EAST~Ben^^^EAST' }, 'several-patients'],
    [{ 5: 'Lind^Ben^Ann' }, 'details-differ'],
    [{ 7: '20200203' }, 'details-differ'],
  ] as const;
  expect(
    await deliver(...cases.map(([fields]) => potassium(9, 'F', '4', { 3: 'C' }, pid('Ann', fields)))),
  ).toEqual(cases.map(([, reason]) => reason));
  expect(await ward.total('DiagnosticReport?identifier=C')).toBe(0);
  const disk = readdirSync(directory).map((file) => readFileSync(join(directory, file), 'latin1'));
  expect(disk.join() + JSON.stringify(events)).not.toMatch(/Lind\^|Potassium|20200202/);
  // The inbox has room for one more message.
  expect(receive(potassium(10, 'F', '4'))).toContain('MSA|AA');
  expect(receive(potassium(11, 'F', '4'))).toContain('MSA|AR|R11|the inbox is full');
  expect(init.inbox.counts()).toMatchObject({ queued: 1, held: 7 });
  expect(() => new Inbox(directory, ward.alice.keys)).toThrow('is locked');
});

it('files a message once the network is back', async () => {
  vi.spyOn(init.router, 'answer').mockRejectedValueOnce(new ClientError('unreachable'));
  expect(await deliver(potassium(9, 'F', '4', { 3: 'D' }))).toEqual(['network']);
  expect(await deliver()).toEqual([]);
  expect(await results('Ann', 'D')).toEqual(['final 4 v1']);
});

it('changes a patient number on a merge, and never joins two records', async () => {
  const merge = adt(1, 'A40', pid('Dov', { 3: '77^^^EAST' }), 'MRG|Dov^^^EAST');
  expect(await deliver(merge, adt(2, 'A40', pid(), 'MRG|Ben^^^EAST'))).toEqual(['merge-of-records']);
  expect((await ward.get(`Patient/${account('Dov')}`)).body).toMatchObject({
    identifier: [{ ...mrn('Dov'), use: 'old' }, mrn('77')],
  });
  expect((await command('file', '2', '--patient', account('Ann'))).err).toContain('still held');
});

it('lets staff link a number once, and then files the other messages with that number', async () => {
  const eve = pid('Eve', { 7: '19900101' });
  await deliver(adt(1, 'A01', eve), potassium(9, 'F', '7', { 7: hl7Time(Date.now()) }, eve));
  expect(await command('list')).toMatchObject({
    code: 3,
    out: expect.stringMatching(/^2 {2}URGENT[^]*LIND, Eve/),
  });
  expect((await command('show', '1')).out).toContain(`--patient ${account('Eve')}`);
  expect((await command('file', '1', '--patient', account('Ben'))).err).toContain('still held');
  expect((await command('file', '1', '--patient', 'f'.repeat(64))).err).toContain('no patient in your care');
  expect((await command('file', '1', '--patient', account('Eve'))).out).toBe('Message 1 was filed.\n');
  expect(await deliver()).toEqual([]);
  expect(await results('Eve', 'A1')).toEqual(['final 7 v1']);
  expect(events).toContainEqual({ event: 'hl7-filed', id: 1, by: 'operator' });
});

it('replaces a final result with a doubtful update only after staff confirm the update', async () => {
  expect(
    await deliver(potassium(9, 'F', '4', { 3: 'E' }), potassium(10, 'P', '5', { 3: 'E', 22: '' })),
  ).toEqual(['order-unclear']);
  expect((await command('file', '2', '--patient', account('Ann'))).code).toBe(1);
  expect((await command('file', '2', '--patient', account('Ann'), '--overrule')).code).toBe(0);
  expect(await results('Ann', 'E')).toEqual(['preliminary 5 v2']);
});

it('shows the queue as plain text and only after sign-in, and accepts a discarded message if it is sent again', async () => {
  const sent = adt(1, 'A01', pid('<i>Zed', { 3: 'Ann^^^EAST' }));
  await deliver(sent);
  for (const page of [`${url}/staff/hl7`, `${url}/staff/hl7/1`]) {
    expect(await (await fetch(page)).text()).not.toContain('Zed');
    const html = await (await fetch(page, { headers: { authorization: `Bearer ${TOKEN}` } })).text();
    expect([html.includes('Zed'), html.includes('<i>')]).toEqual([true, false]);
  }
  expect(receive(sent)).toContain('already received');
  expect((await command('discard', '1')).code).toBe(0);
  expect(await deliver()).toEqual([]);
  expect(await deliver(sent)).toEqual(['details-differ']);
});

it.each([
  ['55', '55/min (critical, low),'],
  ['160', '160/min,'],
])('judges a newborn’s held pulse of %s by her age', async (value, shown) => {
  const baby = pid('Zed', { 3: 'Ann^^^EAST', 7: '20260201' });
  await deliver(message(msh(), baby, obr(), obx({ 3: '8867-4^Heart rate^LN', 5: value, 6: '/min' })));
  const headers = { authorization: `Bearer ${TOKEN}`, accept: 'application/json' };
  expect(await (await fetch(`${url}/staff/hl7/1`, { headers })).json()).toMatchObject({
    results: [expect.stringContaining(shown)],
  });
});

it('answers 404 for a message that is not in the queue, or that a colleague has just resolved', async () => {
  await deliver(adt(1, 'A01', pid('Zed', { 3: 'Ann^^^EAST' })));
  const discard = async (id: number) => {
    const body = new URLSearchParams({ discard: 'true' });
    const headers = { authorization: `Bearer ${TOKEN}`, accept: 'application/json' };
    return (await fetch(`${url}/staff/hl7/${id}`, { method: 'POST', headers, body })).status;
  };
  expect(await discard(2)).toBe(404);
  vi.spyOn(feed, 'discard').mockResolvedValueOnce('gone');
  expect([await discard(1), await discard(1)]).toEqual([404, 200]);
});

it('files nothing by hand while the chosen patient cannot be read', async () => {
  await deliver(potassium(9, 'F', '4', { 3: 'HAND' }, pid('Ann', { 5: 'Holm^Ann' })));
  const file = () => command('file', '1', '--patient', account('Ann'));
  vi.spyOn(init.router, 'answer').mockRejectedValueOnce(new ClientError('unreachable'));
  expect(await file()).toMatchObject({
    code: 1,
    err: expect.not.stringContaining('no patient in your care'),
  });
  expect(await results('Ann', 'HAND')).toEqual([]);
  expect((await file()).code).toBe(0);
});

it('holds a result while part of the record cannot be opened', async () => {
  const { account: served } = init.repository;
  const views = served.views.bind(served);
  const partly = vi.spyOn(served, 'views').mockImplementation(async (patients, scope, ...rest) => {
    const charts = [...(await views(patients, scope, ...rest))];
    return new Map(charts.map(([id, chart]) => [id, { ...chart, isComplete: scope === 'person' }]));
  });
  expect(await deliver(potassium(9, 'F', '4', { 3: 'PART' }))).toEqual(['record-incomplete']);
  partly.mockRestore();
  expect(await deliver()).toEqual([]);
});

it('offers the namesake of a message in another script', async () => {
  expect(await deliver(adt(1, 'A01', pid('إيف', { 3: 'Q9^^^WEST', 7: '19900101' })))).toEqual(['no-number']);
  expect(JSON.stringify(await command('show', '1'))).toContain(account('Eve'));
});

it('asks on the page about each conflict of a message', async () => {
  const order = { 3: 'TWO' };
  await deliver(
    potassium(9, 'F', '4', order),
    message(potassium(10, 'P', '5', { ...order, 22: '' }), segment('SPM', { 21: 'RH^Haemolysed' })),
  );
  const [page, headers] = [`${url}/staff/hl7/2`, { authorization: `Bearer ${TOKEN}` }];
  let answer = await fetch(page, { headers });
  for (const status of [409, 200]) {
    const body = new URLSearchParams({ patient: account('Ann') });
    for (const [, value = ''] of (await answer.text()).matchAll(/name="overrule" value="(.+?)"/g))
      body.append('overrule', value);
    answer = await fetch(page, { method: 'POST', headers, body });
    expect(answer.status).toBe(status);
  }
});

it('overrules in a terminal only the conflicts that the operator has seen', async () => {
  const order = { 3: 'BOTH' };
  await deliver(
    potassium(9, 'F', '4', order),
    message(potassium(10, 'P', '5', { ...order, 22: '' }), segment('SPM', { 21: 'RH^Haemolysed' })),
  );
  const file = (...options: string[]) => command('file', '2', '--patient', account('Ann'), ...options);
  expect((await file('--overrule')).err).toContain('--confirm specimen-rejected,order-unclear');
  expect(await results('Ann', 'BOTH')).toEqual(['final 4 v1']);
  expect((await file('--confirm', 'specimen-rejected,order-unclear')).code).toBe(0);
  expect(await results('Ann', 'BOTH')).toEqual(['preliminary 5 v2']);
});

it('files the messages of a sender that gives no control id, and each only once', async () => {
  const sent = ['N1', 'N2'].map((number) => potassium(9, 'F', '4', { 3: number }).replace('|R9|', '||'));
  expect(await deliver(...sent, ...sent)).toEqual([]);
  expect([await results('Ann', 'N1'), await results('Ann', 'N2')]).toEqual([['final 4 v1'], ['final 4 v1']]);
});

it('stores an allergy, and reactivates a withdrawn one only for a new reaction', async () => {
  const search = `AllergyIntolerance?patient=${account('Ben')}`;
  const send = async (at: number, reaction: string): Promise<number> => {
    expect(await deliver(adt(at, 'A08', pid('Ben'), `AL1|1|DA|^Penicillin||${reaction}`))).toEqual([]);
    return await ward.total(`${search}&clinical-status=active`);
  };
  expect(await send(1, 'Rash')).toBe(1);
  await ward.call('DELETE', search);
  expect([await send(2, 'Rash'), await send(3, 'Shock')]).toEqual([0, 1]);
});

it('pages staff for each held urgent result, and repeats the page until the results are resolved', async () => {
  const pager = await startMockSource();
  pager.files.set('/page', '');
  pager.faults.set('/page', [(response) => response.writeHead(503).end()]);
  const alarm = new UrgentAlarm({ ...init, webhook: `${pager.origin}/page` });
  const callsAt = async (seconds: number): Promise<number> => {
    await alarm.check(url, seconds * 1000, new AbortController().signal);
    return pager.requests.splice(0).length;
  };
  const hold = (value: string) =>
    deliver(potassium(9, 'F', value, { 7: hl7Time(Date.now()) }, pid('Zed', { 3: 'Ann^^^EAST' })));
  await hold('4');
  expect(await callsAt(0)).toBe(0);
  await hold('7');
  expect([
    await callsAt(0),
    await callsAt(2),
    await callsAt(30),
    await callsAt(60),
    await callsAt(330),
  ]).toEqual([1, 0, 1, 0, 1]);
  expect(events).toContainEqual({ event: 'hl7-urgent-held', urgent: 1, webhook: 'failed' });
  await hold('8');
  expect(await callsAt(332)).toBe(1);
  await command('discard', '2', '3');
  expect(await callsAt(999)).toBe(0);
});

it('sends a test call to the pager, and says if it was refused', async () => {
  const pager = await startMockSource();
  pager.files.set('/page', '');
  pager.faults.set('/page', [(response) => response.writeHead(503).end()]);
  const call = () => phr(['hl7', 'test-pager', '--hl7-alert-url', `${pager.origin}/page`]);
  expect([(await call()).code, (await call()).code, pager.requests.length]).toEqual([1, 0, 2]);
});

it('pages for a blocked urgent result unless it is a control, and files it only if overruled', async () => {
  const sent = [{ 11: 'Q' }, { 11: 'L' }, { 21: 'RH^Hemolysis' }].map((fields, i) =>
    message(potassium(9, 'F', '7.1', { 3: `S${i}`, 7: hl7Time(Date.now()) }), segment('SPM', fields)),
  );
  expect(await deliver(...sent)).toEqual(['not-from-patient', 'not-from-patient', 'specimen-rejected']);
  expect(init.inbox.heldUrgent()).toMatchObject([{ id: 2 }, { id: 3 }]);
  await command('file', '3', '--patient', account('Ann'));
  expect(await results('Ann', 'S2')).toEqual([]);
  await command('file', '3', '--patient', account('Ann'), '--overrule');
  expect(await results('Ann', 'S2')).toEqual(['final 7.1 v1']);
});

it('holds an urgent result immediately when an outage blocks the messages before it', async () => {
  vi.spyOn(init.repository.account, 'patients').mockRejectedValue(new ClientError('unreachable'));
  await deliver(potassium(9, 'F', '4'), potassium(10, 'F', '7', { 7: hl7Time(Date.now()) }));
  expect(init.inbox.heldUrgent()).toMatchObject([{ id: 2 }]);
});

it("screens a message with the institution's codes, and tells the operator what it could not check", () => {
  const result = (id: string, fields: Record<number, string>): Buffer =>
    Buffer.from(
      message(msh({ 4: 'NORTH', 10: id }), pid('Nobody'), obr({ 7: hl7Time(Date.now()) }), obx(fields)),
    );
  const add = vi.spyOn(init.inbox, 'describe');
  new Hl7Feed({ ...init, localCodes: sampleCodes() }).intake.receive(
    result('1', { 3: 'KS^Channel 2^L', 5: '7.6 !' }),
  );
  expect(events).toEqual([]);
  feed.intake.receive(result('2', { 3: 'KS^Channel 2^L', 5: '7.6 !' }));
  expect(events).toEqual([
    { event: 'hl7-not-checked', sender: 'LAB NORTH', controlId: '2', results: 1, reasons: ['test'] },
  ]);
  expect(add.mock.calls.map(([, [queued]]) => queued?.isUrgent)).toEqual([true, false]);
});

it('discards only the held and parked messages of a patient who erases her account', async () => {
  const { network, letters } = ward;
  await ward.create(person('Fay'));
  const fay = network.client(
    derivePersonKeys(network.backend, rootFromRecoveryCode(letters.at(-1)!.recoveryCode)),
  );
  await stop();
  await start();
  expect(await deliver(potassium(10, 'F', '5', { 3: 'F1' }, pid('Fay')))).toEqual([]);

  // Fay's care ends, so the server no longer knows her number when the late results arrive.
  await fay.care.endAssignment(fay.keys.id, ward.alice.keys.id);
  await stop();
  await start();
  const late = potassium(11, 'F', '6', { 3: 'F2' }, pid('Fay'));
  const ofSomebodyElse = potassium(12, 'F', '4', { 3: 'F3' }, pid('Fay', { 7: '19510101' }));
  const critical = potassium(14, 'F', '7', { 3: 'F5', 7: hl7Time(Date.now()) }, pid('Fay'));
  expect(await deliver(late, ofSomebodyElse, critical)).toEqual(['not-in-care']);
  expect(init.inbox.counts().parked).toBe(2);

  await eraseAccount(network, fay);
  const afterwards = potassium(13, 'F', '3', { 3: 'F4' }, pid('Fay'));
  await deliver(afterwards);
  await deliver();
  const { messages } = JSON.parse((await command('list', '--number', 'Fay', '--json')).out) as HeldList;
  expect(messages.map(({ controlId }) => controlId)).toEqual(['R13', 'R12']);
  expect(events).toContainEqual(
    expect.objectContaining({ event: 'hl7-discarded', reason: 'patient-erased' }),
  );
});

it('shares results without the rest of their message, and no document that its sender restricts', async () => {
  const patient = fromHex((await ward.create(person('Ida'))).replace('Patient/', ''));
  const ida = pid('Ida', { 11: '4 Mill Lane', 19: '000-12-3456' });
  const note = (number: string, text: string, marks = {}): string =>
    message(
      msh({ 9: 'MDM^T02', 10: number }),
      ida,
      segment('TXA', { 2: 'PC', 12: number, ...marks }),
      `OBX|1|TX|N^Note||${text}||||||F`,
    );
  const result = message(msh(), ida, 'DG1|1||B20^HIV disease^I10', obr(), obx());
  expect(await deliver(result, note('D1', 'afraid', { 18: 'V', 19: 'UN' }), note('D2', 'recovered'))).toEqual(
    [],
  );
  const chart = ward.alice.chart({ patient });
  const { grant } = await chart.share({
    delegate: ward.bob.keys.id,
    categories: ['laboratory', 'document'],
    expiresAtMs: ward.network.timeMs + 86_400_000,
  });
  const words = [
    'Potassium',
    'recovered',
    'afraid',
    'Lind',
    '20200202',
    'Mill Lane',
    '000-12-3456',
    'HIV disease',
  ];
  const seenIn = async (one: typeof chart): Promise<string[]> => {
    const resources = (await one.search()).entries.map(({ resource }) => resource);
    const text = JSON.stringify(resources, (name, value) => (name === 'data' ? atob(value) : value));
    return words.filter((word) => text.includes(word));
  };
  expect(await seenIn(chart)).toEqual(words);
  expect(await seenIn(ward.bob.chart({ grant }))).toEqual(['Potassium', 'recovered']);
});

it('warns a colleague without documents of a letter that names an allergy, and of no other', async () => {
  const patient = fromHex((await ward.create(person('Jon'))).replace('Patient/', ''));
  const { grant } = await ward.alice.chart({ patient }).share({
    delegate: ward.bob.keys.id,
    categories: ['allergy'],
    expiresAtMs: ward.network.timeMs + 86_400_000,
  });
  const file = async (number: string, text: string) => {
    const header = [msh({ 9: 'MDM^T02', 10: number }), pid('Jon'), segment('TXA', { 2: 'PC', 12: number })];
    expect(await deliver(message(...header, `OBX|1|TX|N^Note||${text}||||||F`))).toEqual([]);
    return JSON.stringify((await ward.bob.chart({ grant }).keyInformation()).sections);
  };
  expect(await file('J1', 'Recovered well.')).not.toContain('not shown');
  expect(await file('J2', 'Penicillin anaphylaxis.')).toContain('not shown: contents of documents');
});

describe('a resend under a new control id', () => {
  const sodium = (value: string): string => obx({ 3: '2951-2^Sodium^LN', 5: value });
  const resent = (text: string): string => text.replace(/^.*/, msh({ 7: hour(20), 10: 'again' }));
  const sent = (order: string, when = 10, value = '5'): string =>
    potassium(when, 'F', value, { 3: order }, pid('Una'));
  let own: Chart, doctors: Chart;
  const entryWith = async (value: number) =>
    (await own.search({ type: 'Observation' })).entries.find(
      ({ resource }) => at(resource, 'valueQuantity', 'value') === value,
    )!;
  beforeAll(async () => {
    const { network, letters, alice } = ward;
    people.set('Una', await ward.create(person('Una')));
    const keys = derivePersonKeys(network.backend, rootFromRecoveryCode(letters.at(-1)!.recoveryCode));
    [own, doctors] = [network.client(keys).chart(), alice.chart({ patient: keys.id })];
  });

  it("keeps a doctor's correction until the laboratory changes that value", async () => {
    const panel = message(sent('U1'), sodium('140'));
    await deliver(panel);
    const { id, resource } = await entryWith(5);
    await doctors.update(id, {
      ...resource,
      status: 'corrected',
      valueQuantity: { value: 4, unit: 'mmol/L' },
    });
    expect(await deliver(resent(panel))).toEqual([]);
    expect(await results('Una', 'U1')).toEqual(['corrected 4 v2', 'final 140 v1']);
    await deliver(message(sent('U1', 11), sodium('141')));
    expect(await results('Una', 'U1')).toEqual(['corrected 4 v2', 'corrected 141 v2']);
    await deliver(sent('U1', 12, '6'));
    expect(await results('Una', 'U1')).toContain('corrected 6 v3');
  });

  it("keeps a doctor's correction of a letter", async () => {
    const letter = message(
      msh({ 9: 'MDM^T02' }),
      pid('Una'),
      segment('TXA', { 2: 'CN', 12: 'L1', 25: 'Sent' }),
      obx({ 2: 'TX', 5: 'Rest', 6: '' }),
    );
    const titled = async (title: string) =>
      (await own.search({ type: 'DocumentReference' })).entries.filter(
        ({ resource }) => at(resource, 'description') === title,
      );
    await deliver(letter);
    for (const { id, resource } of await titled('Sent'))
      await doctors.update(id, { ...resource, description: 'Corrected' });
    expect(await deliver(letter.replace(/^.*/, msh({ 7: hour(20), 9: 'MDM^T02', 10: '2' })))).toEqual([]);
    expect(await titled('Corrected')).toHaveLength(1);
  });

  it('does not bring back an erased result of a panel', async () => {
    const panel = message(sent('U2', 10, '4.2'), sodium('139'));
    await deliver(panel);
    await eraseEntry(ward.network, own, await entryWith(4.2));
    expect(await deliver(resent(panel))).toEqual([]);
    expect(await results('Una', 'U2')).toEqual(['final 139 v1']);
  });

  it('lets the laboratory go back to an earlier value after a correction', async () => {
    await deliver(sent('U4', 10, '4.4'), sent('U4', 11, '4.5'));
    const { id, resource } = await entryWith(4.5);
    await doctors.update(id, { ...resource, valueQuantity: { value: 4.6, unit: 'mmol/L' } });
    await deliver(sent('U4', 12, '4.4'));
    expect(await results('Una', 'U4')).toEqual(['corrected 4.4 v4']);
  });

  it("keeps an erasure when all of an order's messages are replayed", async () => {
    const history = [sent('U5', 10, '4.7'), sent('U5', 11, '4.8')].map((one) => message(one, sodium('138')));
    await deliver(...history);
    await eraseEntry(ward.network, own, await entryWith(4.8));
    expect(await deliver(...history.map(resent))).toEqual([]);
    expect(await results('Una', 'U5')).toEqual(['final 138 v1']);
  });

  const entryNamed = async (name: string) =>
    (await own.search({ type: 'Observation' })).entries.find(
      ({ resource }) => at(resource, 'code', 'text') === name,
    )!;

  it('withholds a text that is split from a withheld file', async () => {
    const line = (value: string): string => obx({ 2: 'TX', 3: 'HIV^HIV', 5: value, 6: '' });
    const panel = message(sent('U6', 10, '4.9'), line(btoa('%PDF-1.4\n%%EOF\n')));
    await deliver(panel);
    await own.withhold((await entryNamed('HIV')).id);
    expect(await deliver(resent(message(panel, line('POSITIVE'), sodium('137'))))).toEqual([]);
    const { grant } = await own.share({
      delegate: ward.bob.keys.id,
      categories: ['laboratory'],
      expiresAtMs: ward.network.timeMs + 86_400_000,
    });
    const shared = JSON.stringify(
      (await ward.bob.chart({ grant }).search()).entries.map(({ resource }) => resource),
    );
    expect([shared.includes('"value":137'), shared.includes('POSITIVE')]).toEqual([true, false]);
  });

  it.each(everyNth(2, ['2-3', '<2.0']))(
    'does not bring back the erased text %s with its unit',
    async (value) => {
      const cells = (unit: string): string =>
        message(msh(), pid('Una'), obr({ 3: value }), obx({ 2: 'ST', 3: 'C^Cells', 5: value, 6: unit }));
      await deliver(cells(''));
      await eraseEntry(ward.network, own, await entryNamed('Cells'));
      expect(await deliver(resent(cells('^^^/HPF^^L')))).toEqual(['erased']);
    },
  );

  describe('with a unit that earlier releases stored under its local code', () => {
    const stored = (order: string, value: string): string => sent(order, 10, value).replace('mmol/L', 'MMOL');
    const again = (order: string, value: string): string =>
      resent(sent(order, 10, value).replace('mmol/L', 'MMOL^mmol/L^L^mmol/L^^UCUM'));

    it('does not bring back an erased result', async () => {
      await deliver(stored('U7', '3.71'));
      await eraseEntry(ward.network, own, await entryWith(3.71));
      expect(await deliver(again('U7', '3.71'))).toEqual(['erased']);
    });

    it("keeps a doctor's correction", async () => {
      await deliver(stored('U8', '3.72'));
      const { id, resource } = await entryWith(3.72);
      await doctors.update(id, { ...resource, valueQuantity: { value: 3.73, unit: 'mmol/L' } });
      await deliver(again('U8', '3.72'));
      expect(await results('Una', 'U8')).toEqual([expect.stringContaining(' 3.73 ')]);
    });
  });

  it('does not bring back an erased result that was stored without its unit', async () => {
    await deliver(sent('U3', 10, '4.3').replace('mmol/L', ''));
    await eraseEntry(ward.network, own, await entryWith(4.3));
    expect(await deliver(resent(sent('U3', 10, '4.3').replace('mmol/L', '^^^mmol/L^^L')))).toEqual([
      'erased',
    ]);
  });
});
