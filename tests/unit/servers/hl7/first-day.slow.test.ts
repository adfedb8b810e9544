/** Tests an institution's feed with one live ward, mixed with messages about people who are not in care. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { draftKeys, toHex, utf8 } from '#crypto';
import { MESSAGE_BYTES_MAX } from '#client/clinical/hl7';
import { MetricsServer, sealFile } from '#servers/fhir';
import { ArrivalLists, Hl7Feed, Hl7Monitor, Inbox, type Hl7FeedInit } from '#servers/hl7';
import { ClientError, DESK_SYSTEM, type PhrClient } from '#client/sdk';
import { openHospital, type Hospital } from '../fhir/hospital.ts';
import { administratorsAt, approvePending, createTeam } from '../../sdk/support/region.ts';
import { messagesOf } from './filed-chart.ts';
import { hl7Time, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

const DAY_MS = 86_400_000;
const scratch = mkdtempSync(join(tmpdir(), 'phr-first-day-'));
const { signal } = new AbortController();
let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>;
let desk: PhrClient, icu: Uint8Array;
let init: Hl7FeedInit, feed: Hl7Feed, lists: ArrivalLists;
let directory: string, events: { event: string }[];
let serial = 0;

beforeAll(async () => {
  hospital = await openHospital();
  const { network, consultant, nightNurse, program, ward } = hospital;
  network.timeMs = Math.max(network.timeMs, Date.now());
  desk = await hospital.join('reception', 'staff', 1);
  await consultant.teams.addMembers(ward, [desk.keys.id], { job: 'receptionist' });
  icu = await createTeam(network, 'Intensive Care', 1, [consultant, nightNurse, program]);
  server = await hospital.start();
});
afterAll(async () => {
  await server.router.close();
  rmSync(scratch, { recursive: true });
});

function start(more: Partial<Hl7FeedInit> = {}, limits: Partial<Inbox['limits']> = {}): void {
  init?.inbox.close();
  init = {
    router: server.router,
    repository: { ...server.repository, numberSystems: ['urn:mrn'] },
    inbox: new Inbox(directory, server.client.keys, limits),
    settings: { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) },
    wards: new Map([
      ['W4', 'Ward 4'],
      ['ICU', toHex(icu)],
    ]),
    parkDays: 14,
    networkTerm: () => undefined,
    onEvent: (event) => void events.push(event),
    ...more,
  };
  feed = new Hl7Feed(init);
  lists = new ArrivalLists(feed, init);
}

beforeEach(() => {
  [directory, events] = [mkdtempSync(join(scratch, 'inbox-')), []];
  start();
});
afterEach(() => {
  init.inbox.close();
  vi.useRealTimers();
});

/** Each message is sent a second after the last. */
const header = (fields: Fields = {}): string =>
  msh({ 7: hl7Time(Date.now() - 3_600_000 + ++serial * 1000), 10: `M${serial}`, ...fields });
const result = (patient: string, value = '7.8', ...more: string[]): string =>
  message(header(), patient, ...more, obr({ 3: `L${serial}`, 7: hl7Time(Date.now()) }), obx({ 5: value }));
const place = (ward: string, fields: Fields = {}): string =>
  segment('PV1', { 2: 'I', 3: `${ward}^2^B`, 19: 'V1', ...fields });
const movement = (event: string, patient: string, ...more: string[]): string =>
  message(header({ 9: `ADT^${event}` }), patient, ...more);
const receive = (text: string): string => String(feed.intake.receive(Buffer.from(text)));

/** @returns the reasons of all messages that are held afterwards, oldest first */
async function deliver(...messages: string[]): Promise<unknown[]> {
  for (const text of messages) receive(text);
  while ((await feed.fileDue()) > 0);
  await lists.sync(signal);
  return init.inbox
    .held(0, 50)
    .toSorted((a, b) => a.id - b.id)
    .map(({ reason, urgent }) => (urgent ? `${reason}!` : reason));
}

const enrol = (given: string, number = given) =>
  desk.cards.enrol({
    profile: { family: 'Lind', given, birthDate: '2020-02-02', number },
    team: hospital.ward,
    stay: true,
    emergency: false,
  });
const enrolAtPractice = (given: string) =>
  hospital.gp.cards.enrol({
    profile: { family: 'Lind', given, birthDate: '2020-02-02', number: `P-${given}` },
    team: hospital.practice,
    emergency: false,
  });
const arrivals = async (team = hospital.ward, reader = desk): Promise<string[]> =>
  (await reader.arrivals.list(team)).arrivals.map(
    ({ given, number, status }) => `${given} ${number} ${status}`,
  );
const alertsOf = async (patient: Uint8Array): Promise<number> =>
  (await hospital.consultant.alerts.list({ patient })).alerts.flatMap(({ hits }) => hits).length;

it('lists an arriving patient for reception without opening a record, and files the messages once the patient is enrolled', async () => {
  const { network, ward, consultant } = hospital;
  await deliver();
  const [height, posts] = [network.height, vi.spyOn(network.arrivals, 'post')];
  expect(await deliver(result(pid('Ada'), '4.2'), movement('A01', pid('Ada'), place('W4')))).toEqual([]);
  expect(await deliver(movement('A01', pid('Other'), place('ELSEWHERE')))).toEqual([]);
  expect((await desk.arrivals.list(ward)).arrivals).toMatchObject([
    {
      family: 'Lind',
      given: 'Ada',
      birthDate: '2020-02-02',
      number: 'Ada',
      place: 'W4, 2, B',
      status: 'new',
    },
  ]);
  expect([network.height, init.inbox.counts().parked]).toEqual([height, 3]);
  const seenByNode = posts.mock.calls.map(([, , { box }]) => Buffer.from(box).toString('latin1'));
  const onDisk = readdirSync(directory).map((file) => readFileSync(join(directory, file), 'latin1'));
  expect(seenByNode).toHaveLength(1);
  expect([...seenByNode, ...onDisk, JSON.stringify(events)].join()).not.toMatch(/Lind|2020-?02-?02/);

  start();
  const { patient } = await enrol('Ada');
  expect(await deliver(result(pid('Ada')))).toEqual([]);
  expect(await server.total('Observation?patient.identifier=urn:mrn|Ada')).toBe(2);
  expect([await arrivals(), init.inbox.counts().parked, await alertsOf(patient)]).toEqual([[], 1, 1]);

  // A late urgent result for a discharged patient appears on no worklist, so the feed pages staff.
  await deliver(movement('A03', pid('Ada'), place('W4')));
  await consultant.carePeriods.end(patient, ward);
  expect(await deliver(result(pid('Ada'), '4'), result(pid('Ada')))).toEqual(['not-in-care!']);
  expect(await arrivals()).toEqual([]);
});

it('shows the arrivals list only to the team, and accepts no list from a receptionist', async () => {
  await deliver(movement('A01', pid('Bea'), place('W4')));
  expect(await arrivals()).toEqual(['Bea Bea new']);
  expect(await hospital.network.client(hospital.gp.keys).arrivals.list(hospital.ward)).toMatchObject({
    postedMs: null,
  });
  await expect(desk.arrivals.post(hospital.ward, [])).rejects.toMatchObject({ api: { code: 'forbidden' } });
});

it("records an arriving patient's number when reception scans the card, unless the card belongs to someone else", async () => {
  const { ward } = hospital;
  const [cai, twin] = [await enrolAtPractice('Cai'), await enrolAtPractice('Twin')];
  await deliver(movement('A01', pid('Cai'), place('W4')));
  const arrival = (await desk.arrivals.list(ward)).arrivals[0]?.id ?? '';
  const scan = async ({ card, patient }: typeof cai): Promise<string[]> => {
    await desk.carePeriods.admit({ card, team: ward });
    await desk.arrivals.confirm({ team: ward, arrival, patient });
    await deliver();
    await deliver();
    return await arrivals();
  };
  expect(await scan(twin)).toEqual(['Cai Cai mismatch']);
  expect(await server.total('Patient?identifier=urn:mrn|Cai')).toBe(0);
  expect(await scan(cai)).toEqual([]);
  expect(await server.total(`Encounter?patient=${toHex(cai.patient)}`)).toBe(1);
  expect(init.inbox.counts()).toMatchObject({ held: 0, parked: 0 });
});

it('holds an urgent result for a patient who was admitted without a patient number, even if the result arrived first', async () => {
  expect(await deliver(result(pid('Dov')))).toEqual([]);
  await desk.carePeriods.admit({ card: (await enrolAtPractice('Dov')).card, team: hospital.ward });
  expect(await deliver()).toEqual(['unknown-patient!']);
});

it('pages staff for an unknown patient only on a live ward, including for a result from before the transfer', async () => {
  expect(await deliver(result(pid('Eli'), '7.8', place('ED')), result(pid('Flo')))).toEqual([]);
  expect(await deliver(result(pid('Gus'), '7.8', place('W4')))).toEqual(['not-in-care!']);
  expect(await deliver(movement('A02', pid('Eli'), place('W4')), result(pid('Eli')))).toEqual(
    Array(3).fill('not-in-care!'),
  );
  // Parked messages are not tried again.
  const reads = vi.spyOn(init.inbox, 'read');
  init.inbox.retryAll();
  await feed.fileDue();
  expect([reads.mock.calls.length, init.inbox.counts().parked]).toEqual([3, 2]);
});

it('applies transfers, merges and discharges to the arrivals list, in any order', async () => {
  const [admission, clinic] = [
    movement('A01', pid('Hal'), place('W4')),
    place('CLINIC', { 2: 'O', 19: 'V2' }),
  ];
  await deliver(movement('A03', pid('Hal'), place('W4')), admission);
  await deliver(
    movement('A01', pid('Ida'), place('W4')),
    movement('A04', pid('Ida'), clinic),
    movement('A03', pid('Ida'), clinic),
  );
  await deliver(movement('A40', pid('Ida', { 3: '41^^^EAST' }), 'MRG|Ida^^^EAST'));
  expect(await arrivals()).toEqual(['Ida 41 new']);

  const { patient } = await enrol('Ida', '41');
  await deliver(movement('A02', pid('Ida', { 3: '41^^^EAST' }), place('ICU')));
  expect([await arrivals(), await arrivals(icu, hospital.nightNurse)]).toEqual([[], ['Ida 41 has-record']]);
  expect(await deliver(result(pid('Ida')))).toEqual([]);
  expect([await alertsOf(patient), init.inbox.counts().parked]).toEqual([1, 2]);
});

it.each<[Fields, string, string]>([
  [{ 9: 'ORU_R01' }, '', 'unreadable!'],
  [{ 11: '' }, '', 'unreadable!'],
  [{ 9: '' }, '', 'unreadable!'],
  [{ 9: 'ADT^A08' }, 'CH', 'unreadable!'],
  [{ 9: 'ADT^A08' }, 'H', 'unreadable'],
  [{ 11: 'T' }, '', 'unreadable'],
])('judges the urgency of an unreadable message with %j and the flag "%s"', async (fields, flag, reason) => {
  expect(await deliver(message(header(fields), obr(), obx({ 5: '7.8', 8: flag })))).toEqual([reason]);
});

it.each([
  ['on the second day of an observation stay', 'A04:W4:O', 1.5, 'not-in-care!'],
  ['after an update corrects the ward', 'A01:W5:I A08:W4:I', 0, 'not-in-care!'],
  ['after the emergency visit has ended late', 'A04:W4:E A01:W4:I A03:W4:E', 0, 'not-in-care!'],
  ['a month after a transfer away', 'A01:W4:I A02:W5:I', 30, 'not-in-care!'],
  ['later than that', 'A01:W4:I A02:W5:I', 33, ''],
  ['on another ward', 'A01:W5:I A08:W5:I', 0, ''],
])('decides whether to page %s', async (_, steps, days, expected) => {
  for (const [event = '', ward = '', kind = ''] of steps.split(' ').map((step) => step.split(':')))
    await deliver(movement(event, pid('Vic'), place(ward, { 2: kind, 19: '' })));
  vi.setSystemTime(Date.now() + days * DAY_MS);
  expect((await deliver(result(pid('Vic')))).join()).toBe(expected);
});

it('pages for a parked result once an update names the live ward', async () => {
  await deliver(movement('A01', pid('Vic'), place('W5')), result(pid('Vic')));
  expect(await deliver(movement('A08', pid('Vic'), place('W4')))).toContain('not-in-care!');
});

it('keeps a stay through an outpatient visit that has no visit number', async () => {
  const [bed, clinic] = [place('W4', { 19: '' }), place('CLINIC', { 2: 'O', 19: '' })];
  const visit = () => ['A04', 'A03'].map((event) => movement(event, pid('Vic'), clinic));
  expect(await deliver(movement('A01', pid('Vic'), bed), ...visit(), result(pid('Vic')))).toEqual([
    'not-in-care!',
  ]);
  await deliver(movement('A07', pid('Vic'), clinic));
  expect(await arrivals()).toEqual([]);
});

it.each<[string, Fields]>([
  ['A06', { 3: '' }],
  ['A02', { 2: '' }],
])('keeps a stay through an %s with the empty field %j', (event, fields) => {
  receive(movement('A01', pid('Vic'), place('W4')));
  receive(movement(event, pid('Vic'), place('W4', fields)));
  vi.setSystemTime(Date.now() + 2 * DAY_MS);
  expect(init.inbox.visits.running()).toMatchObject([{ place: { ward: 'W4' } }]);
});

it('finds a patient on a live ward by her second number, unless the first one differs', async () => {
  start({ repository: { ...server.repository, numberSystems: ['urn:mrn', 'urn:oid:1.2'] } });
  const national = '9^^^&1.2&ISO';
  const admission = (given: string) =>
    movement('A01', pid(given, { 3: `${given}^^^EAST~${national}` }), place('W4'));
  expect(
    await deliver(admission('Vic'), movement('A08', pid('Vic')), result(pid('Vic', { 3: national }))),
  ).toEqual(['not-in-care!']);
  await deliver(admission('Wyn'));
  expect((await arrivals()).toSorted()).toEqual(['Vic Vic new', 'Wyn Wyn new']);
});

it('keeps only the stay when both numbers of a merge have a visit', async () => {
  await deliver(
    movement('A01', pid('Unknown'), place('W4')),
    movement('A04', pid('Vic'), place('W4', { 2: 'O', 19: 'V2' })),
    movement('A40', pid('Vic'), 'MRG|Unknown^^^EAST'),
  );
  expect(await arrivals()).toEqual(['Vic Vic new']);
  await deliver(movement('A03', pid('Vic'), place('W4')));
  expect(await arrivals()).toEqual([]);
});

it('pages for an urgent result under the new number of a merge that is held', async () => {
  await enrol('Trauma');
  await deliver();
  const named = pid('Xia', { 5: 'Ek^Xia', 7: '19510101' });
  expect(await deliver(movement('A40', named, 'MRG|Trauma^^^EAST'), result(named))).toEqual([
    'details-differ',
    'not-in-care!',
  ]);
});

it('pages for urgent results under both numbers of a merge on a live ward', async () => {
  await deliver(movement('A01', pid('Unknown'), place('W4')), result(pid('Vic')));
  expect(await deliver(movement('A40', pid('Vic'), 'MRG|Unknown^^^EAST'), result(pid('Unknown')))).toEqual([
    'not-in-care!',
    'not-in-care!',
  ]);
});

it('follows movements that are sent again after their ward goes live, but lets no repeat undo a discharge', async () => {
  const admission = movement('A01', pid('Vic'), place('W4'));
  const past = ['A01', 'A03'].map((event) => movement(event, pid('Wyn'), place('W4')));
  start({ wards: undefined });
  await deliver(admission, ...past);
  start();
  expect(await deliver(admission, ...past, result(pid('Vic')))).toEqual(['not-in-care!']);
  expect(await arrivals()).toEqual(['Vic Vic new']);
  await deliver(movement('A03', pid('Vic'), place('W4')), admission.replace(/\d{14}/, hl7Time(Date.now())));
  expect(await arrivals()).toEqual([]);
});

it('finds oversized and partly read messages by their patient’s number', async () => {
  await enrol('Yan');
  const oversized = `${result(pid('Yan'))}\rNTE|1||${'x'.repeat(MESSAGE_BYTES_MAX)}`;
  expect(await deliver(oversized, movement('A01', pid('Yan')))).toEqual(['too-large!', 'partly-read']);
  expect(init.inbox.labelled('number Yan', 0, 9)).toHaveLength(2);
});

it('expects results for 31 days after a discharge that came just before the daily note of care', () => {
  init.inbox.patients.noteInCare(['number 1']);
  vi.setSystemTime(Date.now() + 31.9 * DAY_MS);
  expect(init.inbox.patients.wasInCare(['number 1'])).toBe(true);
});

it('ends a stay without a visit number that is discharged as an outpatient', () => {
  receive(movement('A01', pid('Vic'), place('W4', { 19: '' })));
  receive(movement('A03', pid('Vic'), place('W4', { 2: 'O', 19: '' })));
  expect(init.inbox.visits.running()).toEqual([]);
});

it.each(['A01:B A02:B', 'A01:', 'A01:IP', 'A04:E A08:I'])('keeps the stay that begins with %s', (steps) => {
  for (const [event = '', kind = ''] of steps.split(' ').map((step) => step.split(':')))
    receive(movement(event, pid('Vic'), place('W4', { 2: kind })));
  vi.setSystemTime(Date.now() + 2 * DAY_MS);
  expect(init.inbox.visits.running()).toHaveLength(1);
});

it.each<[string, Fields, number | undefined, string[]]>([
  ['another bed', { 3: 'W4^7^A' }, undefined, ['W4, 7, A']],
  ['only the ward', { 3: 'W4' }, undefined, ['W4, 2, B']],
  ['another live ward', { 3: 'ICU^1' }, undefined, ['ICU, 1']],
  ['a ward that is not live', { 3: 'W5^1' }, undefined, []],
  ['another visit', { 2: 'O', 3: 'CLINIC', 19: 'V2' }, 1, ['W4, 2, B']],
  ['a discharge', {}, 1, []],
  ['a planned discharge', {}, 3, ['W4, 2, B']],
  ['a discharge before her admission', {}, -1, ['W4, 2, B']],
])('follows an update with %s', (_, fields, dischargeHour, expected) => {
  const time = (hours: number): string => hl7Time(Date.now() + (hours - 5) * 3_600_000);
  const sent = (event: string, hours: number, visit: string): string =>
    message(header({ 7: time(hours), 9: `ADT^${event}` }), pid('Vic'), visit);
  receive(sent('A01', 0, place('W4')));
  receive(sent('A08', 2, place('W4', { ...fields, 45: dischargeHour ? time(dischargeHour) : '' })));
  expect(init.inbox.visits.running().map((visit) => visit.place.text)).toEqual(expected);
});

it.each(['late', 'repeated'])('lists a %s admission after the end of an emergency visit', (kind) => {
  const emergency = place('W4', { 2: 'E', 19: 'V0' });
  receive(movement('A04', pid('Vic'), emergency));
  const admission = movement('A01', pid('Vic'), place('W5'));
  if (kind === 'repeated') receive(admission);
  receive(movement('A03', pid('Vic'), emergency));
  start({ wards: new Map([['W5', 'Ward 4']]) });
  receive(admission);
  expect(init.inbox.visits.running()).toMatchObject([{ place: { ward: 'W5' } }]);
});

it.each(['Geburtshilfe', 'Maternità', 'ХИР'])(
  'expects an urgent result whose PV1 ends with the ward %s',
  async (ward) => {
    start({ wards: new Map([[ward, 'Ward 4']]) });
    expect(await deliver(result(pid('Vic'), '7.8', `PV1||I|${ward}`))).toEqual(['not-in-care!']);
  },
);

it.each(['A07', 'A42', 'A50'])('ends a visit under the number that an %s gave it', (event) => {
  receive(movement('A01', pid('Vic'), place('W4')));
  receive(movement(event, pid('Vic'), segment('MRG', { 5: 'V1' }), place('W4', { 2: 'O', 19: 'V2' })));
  receive(movement('A03', pid('Vic'), place('W4', { 2: 'O', 19: 'V2' })));
  expect(init.inbox.visits.running()).toEqual([]);
});

it('holds an oversized message once, however often its sender retries', () => {
  const oversized = `${result(pid('Vic'))}\rNTE|1||${'x'.repeat(MESSAGE_BYTES_MAX)}`;
  for (let i = 0; i < 2; i += 1) expect(receive(oversized)).toContain('MSA|AE');
  expect(init.inbox.counts()).toMatchObject({ held: 1, urgent: 1 });
});

it('knows whose erasure discards an oversized message', async () => {
  const { patient } = await enrol('Zoe');
  await deliver(`${result(pid('Zoe'))}\rNTE|1||${'x'.repeat(MESSAGE_BYTES_MAX)}`);
  expect(init.inbox.patients.subjectOf(1)).toBe(toHex(patient));
});

it('adds a confirmed number once the record can be read', async () => {
  const [{ card, patient }, team] = [await enrolAtPractice('Abe'), hospital.ward];
  await deliver(movement('A01', pid('Abe'), place('W4')));
  await desk.carePeriods.admit({ card, team });
  await desk.arrivals.confirm({ team, arrival: init.inbox.visits.running()[0]?.id ?? '', patient });
  vi.spyOn(feed, 'addNumbers').mockResolvedValueOnce('record-incomplete');
  for (let i = 0; i < 3; i += 1) await deliver();
  expect(await arrivals()).toEqual([]);
});

it('deletes a message on time although it was parked twice', async () => {
  await deliver(result(pid('Vic'), '4'));
  const parkedMs = Date.now();
  vi.setSystemTime(parkedMs + 1000);
  init.inbox.release(['number Vic']);
  await feed.fileDue();
  expect(init.inbox.expireParked(parkedMs + 1)).toHaveLength(1);
});

it('holds an earlier urgent result with an initial when a namesake without a number enters care', async () => {
  expect(await deliver(result(pid('Ulf', { 5: 'Lind^U' })))).toEqual([]);
  await desk.carePeriods.admit({ card: (await enrolAtPractice('Ulf')).card, team: hospital.ward });
  expect(await deliver()).toEqual(['unknown-patient!']);
});

it('pages for a late result of a patient who was in care without a number', async () => {
  const { card, patient } = await enrolAtPractice('Tove');
  await desk.carePeriods.admit({ card, team: hospital.ward });
  await deliver();
  await hospital.consultant.carePeriods.end(patient, hospital.ward);
  expect(await deliver(result(pid('Tove')))).toEqual(['not-in-care!']);
});

it.each([
  ['in XML', '<ORU_R01><OBX><OBX.5>7.8</OBX.5></OBX></ORU_R01>'],
  ['without terminators', [msh(), pid(), obr(), obx()].join(' ')],
  ['behind another message', message(msh({ 9: 'ADT^A08' }), pid(), msh(), pid(), obr(), obx())],
])('counts a report %s as urgent', (_, text) => {
  receive(text);
  expect(init.inbox.due(9)).toMatchObject([{ urgent: 1 }]);
});

it.each(['B', ''])('keeps a stay of the class "%s" that began on a ward that is not live', (kind) => {
  receive(movement('A01', pid('Vic'), place('LABOUR', { 2: kind })));
  receive(movement('A02', pid('Vic'), place('W4', { 2: kind })));
  vi.setSystemTime(Date.now() + 2 * DAY_MS);
  expect(init.inbox.visits.running()).toHaveLength(1);
});

it.each<[string, string[]]>([
  ['A01:I:V1 A01:I:V2 A11:I:V2', ['V1']],
  ['A04:E:V1 A04:O:V2 A02:O:V2 A03:O:V2', ['V1']],
  ['A01:I:V1 A01:I:V2 A03:I:V1 A11:I:V2', []],
  ['A04:E:V1 A01:I:V2 A03:I:V2', []],
])('follows the overlapping visits %s', (steps, running) => {
  for (const [event = '', kind = '', visit = ''] of steps.split(' ').map((step) => step.split(':')))
    receive(movement(event, pid('Vic'), place('W4', { 2: kind, 19: visit })));
  expect(init.inbox.visits.running().map((one) => one.place.visit)).toEqual(running);
});

it('forgets ended visits, then outpatients, before a stay', () => {
  start({}, { visitsMax: 3 });
  receive(movement('A01', pid('Vic'), place('W4')));
  for (const [i, event] of ['A04', 'A04', 'A03', 'A04'].entries())
    receive(movement(event, pid(`Out${i}`), place('W4', { 2: 'O', 19: `O${i}` })));
  expect(init.inbox.visits.running().map((one) => one.place.visit)).toEqual(['V1', 'O1', 'O3']);
});

it('pages under the numbers that were merged before the transfer to a live ward', async () => {
  await deliver(result(pid('Unknown')), movement('A40', pid('Interim'), 'MRG|Unknown^^^EAST'));
  const merge = movement('A40', pid('Vic'), 'MRG|Interim^^^EAST');
  expect(await deliver(merge, movement('A02', pid('Vic'), place('W4')))).toEqual(['not-in-care!']);
});

it('knows whose erasure discards a message that was parked during an outage', async () => {
  const { patient } = await enrol('Odd');
  await deliver(result(pid('Odd'), '4'));
  await hospital.consultant.carePeriods.end(patient, hospital.ward);
  await deliver();
  const outage = vi
    .spyOn(init.repository.account.directory!, 'people')
    .mockRejectedValue(new ClientError('unreachable'));
  receive(result(pid('Odd'), '4'));
  await feed.fileDue().finally(() => outage.mockRestore());
  expect(init.inbox.counts().parked).toBe(1);
  await feed.fileDue();
  expect(init.inbox.patients.subjectOf(2)).toBe(toHex(patient));
});

it('files a late result under a merged patient number only if the demographics match', async () => {
  const { patient } = await enrol('Jon');
  const renumbered = pid('Jon', { 3: '52^^^EAST' });
  expect(
    await deliver(movement('A40', renumbered, 'MRG|Jon^^^EAST'), result(renumbered, '4'), result(pid('Jon'))),
  ).toEqual([]);
  expect([await alertsOf(patient), events]).toEqual([1, []]);
  expect(await deliver(result(pid('Jon', { 7: '19510101' })))).toEqual(['details-differ!']);
});

it('keeps an unreadable message, tells staff if it may concern a patient in care, and files it once it is readable', async () => {
  const { patient } = await enrol('Kim');
  const silent = (fields: Fields, person: string): string =>
    message(
      header({ 15: 'NE', 16: 'NE', ...fields }),
      person,
      obr({ 7: hl7Time(Date.now()) }),
      obx({ 5: '7.8', 8: 'HH' }),
    );
  const training = silent({ 10: 'T1', 11: 'T' }, pid('Kim'));
  expect([receive(training), receive(training)]).toEqual(['undefined', 'undefined']);
  expect(receive(message(header({ 9: 'SIU^S12' }), pid('Kim')))).toMatch(/MSA\|AR\|[^]*MSH-9.*saved/);
  const oversized = `${silent({}, pid('Kim'))}\rNTE|1||${'x'.repeat(MESSAGE_BYTES_MAX)}`;
  expect(await deliver('not HL7', silent({ 9: 'XYZ' }, pid('Stranger')), oversized)).toEqual([
    'unreadable!',
    'unreadable',
    'unreadable',
    'too-large!',
  ]);
  expect(init.inbox.counts().parked).toBe(1);
  expect(events[0]).toMatchObject({
    event: 'hl7-refused',
    sender: 'LAB EAST',
    controlId: 'T1',
    isSaved: true,
  });
  expect(JSON.stringify(events)).not.toMatch(/Kim|Lind|7\.8/);

  start({ settings: { ...init.settings, processingId: 'T' } });
  init.inbox.retryAll();
  expect([await deliver(), await alertsOf(patient)]).toEqual([['unreadable', 'unreadable', 'too-large!'], 1]);
});

it('files the sample messages of a patient whose number the desk entered, and lists the invalid one', async () => {
  start({ settings: { zone: 0, authorities: new Map([['CLINIC', 'urn:mrn']]) } });
  const profile = { family: 'Lindqvist', given: 'Ove', birthDate: '1951-03-14', number: 'MRN-954322' };
  await desk.cards.enrol({ profile, team: hospital.ward, stay: true, emergency: false });
  expect(await deliver(...messagesOf('after-merge'))).toEqual([]);
  expect(await deliver(...messagesOf('no-answer'), ...messagesOf('damaged-file'))).toEqual(['partly-read']);
  expect(await server.total('DiagnosticReport?patient.identifier=MRN-954322')).toBe(3);
  expect(receive(header({ 9: 'ADT^A20' }))).toMatch(/MSA\|AA.*no patient/);
  vi.setSystemTime(Date.now() + 15 * DAY_MS);
  await feed.upkeep();
  expect(init.inbox.counts()).toMatchObject({ queued: 0, held: 0, parked: 0 });
});

it('logs nothing from the PID segment when the separator between it and the header is missing', () => {
  for (let fields = 4; fields < 10; fields += 1)
    receive(header().split('|', fields).join('|') + pid('Uma', { 1: '1' }));
  expect(events).toHaveLength(6);
  expect(JSON.stringify(events)).not.toMatch(/Uma|Lind|20200202/);
});

it('files a message that was saved just before a crash, for each of its patients', async () => {
  const [lea, max] = [await enrol('Lea'), await enrol('Max')];
  init.inbox.save(
    utf8(message(result(pid('Lea')), pid('Max'), obr({ 7: hl7Time(Date.now()) }), obx({ 5: '7.9' }))),
  );
  start();
  expect([await deliver(), await alertsOf(lea.patient), await alertsOf(max.patient)]).toEqual([[], 1, 1]);
});

it('never lets unknown patients or unreadable messages fill the inbox, and reports what it removes', async () => {
  const { patient } = await enrol('Ned');
  start({}, { messagesMax: 5, parkedMessagesMax: 6 });
  for (let i = 0; i < 5; i += 1)
    await deliver(result(pid(`Stranger${i}`)), message(header({ 9: 'SIU^S12' }), pid('Ned')));
  expect([await deliver(result(pid('Ned'))), await alertsOf(patient)]).toEqual([['unreadable'], 1]);
  expect([init.inbox.counts().parked, feed.counts.evicted]).toEqual([6, 3]);

  await feed.upkeep();
  expect(init.inbox.counts().parked).toBe(6);
  vi.setSystemTime(Date.now() + 15 * DAY_MS);
  await feed.upkeep();
  expect(init.inbox.counts()).toMatchObject({ parked: 0, held: 1 });
  expect(events.at(-1)).toEqual({ event: 'hl7-parked-removed', reason: 'expired', messages: 6, urgent: 3 });
});

it('parks routine messages during an outage, and holds urgent ones for the pager', async () => {
  await deliver();
  const outage = vi
    .spyOn(init.repository.account.directory!, 'people')
    .mockRejectedValue(new ClientError('unreachable'));
  onTestFinished(() => outage.mockRestore());
  for (const value of ['4', '7.8']) receive(result(pid('Oli'), value));
  await feed.fileDue();
  expect(init.inbox.counts()).toMatchObject({ parked: 1, held: 1, urgent: 1 });
});

it('opens an inbox of release 0.3.0, and keeps holding the messages that staff were paged about', async () => {
  const { patient } = await enrol('Pia');
  directory = mkdtempSync(join(scratch, 'released-'));
  const [{ root, id }, secret] = [server.client.keys, new Uint8Array(32).fill(7)];
  const old = new DatabaseSync(join(directory, 'inbox.sqlite'));
  old.exec(readFileSync(new URL('../../../fixtures/hl7/inbox-0.3.0.sql', import.meta.url), 'utf8'));
  old.prepare('INSERT INTO secret VALUES (1, ?)').run(sealFile(draftKeys(root, id), 'hl7 inbox', secret));
  for (const [i, text] of [result(pid('Pia')), result(pid('Quinn')), result(pid('Quinn'), '4')].entries()) {
    old.prepare("INSERT INTO seen VALUES (NULL, ?, '')").run(String(i));
    old
      .prepare("INSERT INTO waiting VALUES (?, ?, 5, ?, ?, 'unknown-patient')")
      .run(i + 1, Date.now() - 100 * DAY_MS, Number(i < 2), text.length);
    old
      .prepare('INSERT INTO bodies VALUES (?, ?)')
      .run(i + 1, sealFile(draftKeys(secret, id), String(i + 1), utf8(text)));
  }
  old.close();
  start();
  expect(init.inbox.counts()).toMatchObject({ held: 3, urgent: 2 });
  expect([await deliver(), await alertsOf(patient)]).toEqual([['not-in-care!'], 1]);
  await feed.upkeep();
  expect(init.inbox.counts().parked).toBe(1);
});

it('reports a silent sender across a restart, reports refusals and the backlog, and exports every metric that the alert rules use', async () => {
  await deliver(result(pid('Ray'), '7.8', place('W4')));
  start({ wards: new Map([['W4', 'Ward 5']]) }, { messagesMax: 2 });
  await deliver('not HL7', 'no room for this one');
  const monitor = new Hl7Monitor({
    feed,
    inbox: init.inbox,
    arrivals: lists,
    alarm: { isFailing: false },
    reporter: { problem: undefined },
    certificate: { current: { startsAtMs: 0, expiresAtMs: 1000 } },
  });
  const metrics = new MetricsServer({
    host: undefined,
    port: 0,
    client: server.client,
    parts: [monitor, server.router.monitor],
  });
  const base = `http://127.0.0.1:${await metrics.start()}`;
  onTestFinished(() => metrics.stop());
  const text = await (await fetch(`${base}/metrics`)).text();
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      'phr_fhir_ready 0',
      expect.stringMatching(/^phr_hl7_last_message_time_seconds\{sender="LAB EAST"\} \d{10}/),
      'phr_hl7_messages_total{outcome="unreadable"} 1',
      'phr_hl7_messages_total{outcome="refused"} 1',
      'phr_hl7_held{reason="not-in-care"} 1',
      'phr_hl7_held_urgent 1',
      expect.stringMatching(/^phr_hl7_held_age_seconds \d+\.\d*[1-9]/),
      'phr_hl7_inbox_fill_ratio 1',
      'phr_hl7_arrivals_failing 1',
    ]),
  );
  const rules = readFileSync(new URL('../../../../docs/monitoring/alerts.yml', import.meta.url), 'utf8');
  const used = rules.match(/\bphr_(?:hl7|fhir)_\w+/g) ?? [];
  expect(used.length).toBeGreaterThan(8);
  expect(used.filter((name) => !text.includes(`# TYPE ${name} `))).toEqual([]);

  const ready = await fetch(`${base}/readyz`);
  expect([ready.status, await ready.text()]).toEqual([503, expect.stringMatching(/inbox is full.*Ward 5/)]);
  await feed.discard(2);
  receive(result(pid('Ray'), '4'));
  await feed.fileDue();
  expect((await fetch(`${base}/readyz`)).status).toBe(200);
});

it("files a duplicate's later results in the surviving record, as corrections of the copies", async () => {
  const { network, gp, practice } = hospital;
  const [{ patient: survivor }, { patient, card }] = [await enrolAtPractice('Mira'), await enrol('Mira')];
  const order = { 3: 'MERGED', 7: hl7Time(Date.now()) };
  const report = (value: string, status: string): string =>
    message(header(), pid('Mira'), obr({ ...order, 25: status }), obx({ 5: value, 11: status }));
  expect(await deliver(report('4.1', 'F'))).toEqual([]);
  await gp.carePeriods.admit({ card, team: practice });
  await gp.cards.close(patient, { reason: 'duplicate', survivor });
  await approvePending(administratorsAt(network, 1)[0]);
  expect(await deliver(report('4.4', 'C'))).toEqual([]);
  expect(init.inbox.counts().parked).toBe(1);

  expect(await gp.cards.merge(patient)).toMatchObject({ isFinished: true });
  expect(await deliver(result(pid('Mira')))).toEqual([]);
  const { resources } = await gp.searchResources({ patient: survivor, type: 'Observation' });
  expect(resources.map(({ valueQuantity }) => valueQuantity.value).toSorted()).toEqual([4.4, 7.8]);
  expect(await alertsOf(survivor)).toBe(1);
});

async function importPatient(patient: Uint8Array, given: string, more: object = {}): Promise<void> {
  const person = {
    resourceType: 'Patient',
    id: 'elsewhere',
    meta: { lastUpdated: '2024-01-01T00:00:00Z' },
    identifier: [{ system: 'urn:elsewhere', value: `E-${given}` }],
    name: [{ family: 'Lind', given: [given] }],
    birthDate: '2020-02-02',
    ...more,
  };
  await hospital.consultant.chart({ patient }).import(utf8(JSON.stringify(person)));
}

it.each<[string, string, object]>([
  ['another institution', 'Wilma', {}],
  ['a source without dates', 'Xena', { meta: undefined }],
  ['a source with her middle name', 'Yara', { name: [{ family: 'Lind', given: ['Yara', 'Maj'] }] }],
])('files by the desk’s number after an import from %s', async (_, given, more) => {
  const { patient } = await enrol(given);
  await importPatient(patient, given, more);
  const reference = `Patient/${toHex(patient)}`;
  await server.put({ ...(await server.get(reference)).body, active: true });
  expect([await deliver(result(pid(given))), await alertsOf(patient)]).toEqual([[], 1]);
  expect((await server.get(reference)).body).toMatchObject({
    identifier: ['urn:elsewhere', 'urn:mrn', DESK_SYSTEM].map((system) => ({ system })),
  });
});

it('stores no desk’s number in an imported Patient, which would then pass for the account’s own', async () => {
  const { patient } = await enrol('Vilja');
  await importPatient(patient, 'Vilja');
  const { body } = await server.get(`Patient/${toHex(patient)}`);
  const changed = { ...body, active: true };
  // A resend is no change, with or without the desk's number.
  for (const sent of [
    changed,
    changed,
    { ...changed, identifier: [{ system: 'urn:elsewhere', value: 'E-Vilja' }] },
  ])
    expect((await server.put(sent)).body).toMatchObject({ ...changed, meta: { versionId: '2' } });
  const { resources } = await hospital.consultant.searchResources({ patient, type: 'Patient' });
  expect(resources.filter((one) => JSON.stringify(one).includes(DESK_SYSTEM))).toHaveLength(1);
  await hospital.consultant.chart({ patient }).setDetails({ phone: '0101' });
  expect([await deliver(result(pid('Vilja'))), await alertsOf(patient)]).toEqual([[], 1]);
});

it('follows a correction of the desk’s number beside an imported Patient', async () => {
  const { consultant } = hospital;
  const { patient } = await enrol('Ulrika', 'MISTYPED');
  const { hits, resources } = await consultant.searchResources({ patient, type: 'Patient' });
  await importPatient(patient, 'Ulrika');
  expect(await server.total('Patient?identifier=MISTYPED')).toBe(1);
  const identifier = [{ system: DESK_SYSTEM, value: 'Ulrika' }];
  await consultant.createResource({ ...resources[0]!, identifier }, { patient, amends: hits[0]! });
  expect(await server.total('Patient?identifier=MISTYPED')).toBe(0);
  expect([await deliver(result(pid('Ulrika'))), await alertsOf(patient)]).toEqual([[], 1]);
});

it.each<[string, string, object]>([
  ['dated', 'Tove', {}],
  ['undated', 'Tyra', { meta: undefined }],
])(
  'takes an update’s correction of the desk’s number beside an imported Patient that is %s',
  async (_, given, more) => {
    const { patient } = await enrol(given, `MISTYPED-${given}`);
    await importPatient(patient, given, more);
    const { body } = await server.get(`Patient/${toHex(patient)}`);
    expect(await deliver(result(pid(given)))).toEqual(['unknown-patient!']);
    const identifier = [
      { system: 'urn:elsewhere', value: `E-${given}` },
      { system: DESK_SYSTEM, value: given },
    ];
    for (const _repeat of [1, 2])
      expect((await server.put({ ...body, identifier })).body).toMatchObject({
        identifier,
        meta: { versionId: '2' },
      });
    expect(await server.total(`Patient?identifier=MISTYPED-${given}`)).toBe(0);
    expect([await deliver(), await alertsOf(patient)]).toEqual([[], 1]);
    const { resources } = await hospital.consultant.searchResources({ patient, type: 'Patient' });
    expect(resources.filter((one) => JSON.stringify(one).includes(DESK_SYSTEM))).toMatchObject([
      { id: toHex(patient), identifier: [{ value: given }] },
    ]);
  },
);

it.each([
  ['with', 'Saga', 2],
  ['without', 'Siri', 1],
])(
  'keeps the desk’s number through an update %s it that renames an imported Patient',
  async (_, given, count) => {
    const { patient } = await enrol(given);
    await importPatient(patient, given);
    const { body } = await server.get(`Patient/${toHex(patient)}`);
    const name = [{ family: 'Holm', given: [given] }];
    const renamed = await server.put({ ...body, name, identifier: body.identifier.slice(0, count) });
    expect(renamed.body).toMatchObject({ name, identifier: body.identifier });
    for (const alerts of [1, 2])
      expect([await deliver(result(pid(given, { 5: `Holm^${given}` }))), await alertsOf(patient)]).toEqual([
        [],
        alerts,
      ]);
  },
);

// These come last, because a patient with so few details resembles the strangers of other tests.
it.each<[string, string, object, Fields]>([
  ['no given name', 'Zita', { name: [{ family: 'Lind' }] }, { 5: 'Lind^Zoe' }],
  ['only a year of birth', 'Zola', { birthDate: '2020' }, { 7: '20200909' }],
])(
  'files nobody else’s result by the desk’s number after an import with %s',
  async (_, given, more, sent) => {
    const { patient } = await enrol(given);
    await importPatient(patient, given, more);
    await deliver(result(pid(given, sent)));
    expect(await server.total(`Observation?patient=${toHex(patient)}`)).toBe(0);
  },
);
