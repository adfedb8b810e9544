/** The feed and the FHIR server write to a record only on a certain match. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { mrn, openWard, person } from '../fhir/ward.ts';
import { adt, pid, potassium } from './messages.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-hl7-'));
const ward = await openWard();
const named = (family, given) => ({ name: [{ family, given: given.split(' ') }] });
const accounts = { Ann: ward.a, Ben: ward.b };
for (const [number, more] of Object.entries({
  A: named('Okafor', 'Baby Girl A'),
  I: named('Berg', 'Twin I'),
  M: named('Hassan', 'Mohamed Ali'),
  Nina: {},
  Two: { identifier: [mrn('Two'), { system: 'urn:nhs', value: '1' }] },
  Y: { ...named('Warsame', 'Amina'), birthDate: '1950', identifier: undefined },
}))
  accounts[number] = await ward.create(person(number, more));

const onFailure = (error) => expect.unreachable(String(error));
const repository = {
  account: new PersonAccount(ward.alice, onFailure),
  numberSystems: ['urn:mrn', 'urn:nhs'],
};
const router = new FhirRouter({ ...repository, version: '1', onFailure });
const settings = { zone: 0, authorities: new Map(Object.entries({ EAST: 'urn:mrn', 'NHS:NH': 'urn:nhs' })) };
let inbox: Inbox, feed: Hl7Feed;
let serial = 0;

beforeEach(() => {
  inbox = new Inbox(mkdtempSync(join(scratch, 'inbox-')), ward.alice.keys);
  feed = new Hl7Feed({ repository, router, inbox, settings, parkDays: 14, networkTerm() {}, onEvent() {} });
});
afterEach(() => inbox.close());
afterAll(async () => {
  await Promise.all([router.close(), ward.router.close()]);
  rmSync(scratch, { recursive: true });
});

const result = (who) => potassium(9, 'F', '4', { 3: `L${(serial += 1)}` }, who);
const nameless = (number) => result(pid(number, { 5: '', 7: '' }));
const idOf = (number) => accounts[number].replace('Patient/', '');
const fileFor = (id, number) => feed.fileFor(id, idOf(number), { overrule: false });

/** @returns the reasons of all messages that are held afterwards, oldest first */
async function deliver(...messages) {
  for (const text of messages) feed.intake.receive(Buffer.from(text));
  inbox.retryAll();
  await feed.fileDue();
  return inbox
    .held(0, 10)
    .toSorted((a, b) => a.id - b.id)
    .map(({ reason }) => reason);
}

it.each([
  ['A', 'Okafor^Baby Girl B'],
  ['A', 'Okafor^Baby Girl^B'],
  ['I', 'Berg^Twin II'],
  ['M', 'Warsame^Mohamed'],
  ['M', 'Hassan^Mohamed^Omar'],
  ['M', 'Hassan^K'],
  ['M', 'Петров^Иван'],
])('holds a result and a death with the number %s and the name %s', async (number, name) => {
  const who = pid(number, { 5: name, 30: 'Y' });
  expect(await deliver(result(who), adt(1, 'A08', who))).toEqual(['details-differ', 'details-differ']);
});

it('holds a result for a patient with only a year of birth, and parks those of her peers', async () => {
  const sent = (name: string) => result(pid('77', { 5: name, 7: '19500101', 8: '' }));
  expect(await deliver(sent('Hassan^Amina'), sent('Warsame^Hodan'))).toEqual([]);
  expect(await deliver(sent('Warsame^Amina'))).toEqual(['unknown-patient']);
});

it('releases a parked result when its patient is registered with only a year of birth', async () => {
  expect(await deliver(result(pid('78', { 5: 'Abdi^Sahra', 7: '19510101', 8: '' })))).toEqual([]);
  await ward.create(person('S', { ...named('Abdi', 'Sahra'), birthDate: '1951', identifier: undefined }));
  // The server keeps its list of patients for a moment.
  await expect.poll(() => deliver()).toEqual(['unknown-patient']);
});

it('leaves a notice when staff file a message that is only partly read', async () => {
  const damaged = 'OBX|2|ED|PDF^Report||^application^pdf^Base64^@@@@||||||F';
  expect(await deliver(`${result(pid('M', { 5: 'Ali^Mohamed' })).trimEnd()}\r${damaged}`)).toEqual([
    'details-differ',
  ]);
  expect(await fileFor(inbox.held(0, 1)[0].id, 'M')).toBe('filed');
  expect(await deliver()).toEqual(['partly-read']);
});

it('files by a shortened name, and by a number alone', async () => {
  const sent = ['HASSAN^MOHAMED', 'Hassan^M^A'].map((name) => result(pid('M', { 5: name })));
  expect(await deliver(...sent, nameless('M'))).toEqual([]);
  expect(feed.counts.filed).toBe(3);
});

it('tells twins of the same name apart by their birth order', async () => {
  await deliver(adt(1, 'A01', pid('Ben', { 25: '1' })));
  expect(await deliver(result(pid('Ben', { 25: '1' })), result(pid('Ben', { 25: '2' })))).toEqual([
    'details-differ',
  ]);
});

it('holds a result with one of her numbers, if its number in another system is not hers', async () => {
  const sent = (value: string) => result(pid('Two', { 3: `Two^^^EAST^MR~${value}^^^NHS^NH` }));
  expect(await deliver(sent('1'), sent('2'))).toEqual(['details-differ']);
  expect(feed.counts.filed).toBe(1);
});

it('compares a message with the details that the one before it has just brought', async () => {
  const twin = (order: string) => pid('Two', { 25: order });
  expect(await deliver(adt(1, 'A01', twin('1')), result(twin('2')))).toEqual(['details-differ']);
});

it('files by a retired number only with the patient’s details', async () => {
  await deliver(adt(1, 'A40', pid('Nina'), 'MRG|T1^^^EAST^MR'));
  expect(await deliver(nameless('T1'), result(pid('T1', { 5: 'Lind^Nina' })))).toEqual(['number-in-doubt']);
  expect(feed.counts.filed).toBe(2);
});

it('holds nameless results under a disputed number, even after the other person’s message is discarded', async () => {
  await deliver(adt(1, 'A01', pid('Ann', { 5: 'Ek^Lars' })), nameless('Ann'));
  feed.intake.receive(Buffer.from(nameless('Ann')));
  await feed.fileDue();
  await feed.discard(1);
  expect(await deliver(result(pid('Ann')))).toEqual(['number-in-doubt', 'number-in-doubt']);
  expect(feed.counts.filed).toBe(1);
});

it.each(['Holm^Ann', 'Линд^Анн'])('asks staff only once about the name %s', async (name) => {
  const who = pid('Ann', { 5: name });
  expect(await deliver(result(who), result(who), nameless('Ann'))).toHaveLength(3);
  expect(await fileFor(1, 'Ann')).toBe('filed');
  expect(await deliver(result(who))).toEqual([]);
  expect(await deliver(result(pid('Ann', { 5: 'Ek^Ann' })))).toEqual(['details-differ']);
});

it('asks staff about every message with a twin’s name', async () => {
  const who = pid('A', { 5: 'Okafor^Baby Girl B' });
  await deliver(result(who), result(who));
  expect(await fileFor(1, 'A')).toBe('filed');
  expect(await deliver()).toEqual(['details-differ']);
  expect(await feed.addNumbers(idOf('A'), person('A', named('Okafor', 'Baby Girl B')))).toBe(
    'details-differ',
  );
});

it.each([
  ['no date of birth', { birthDate: undefined }, 'details-differ'],
  ['another number than hers', { identifier: [mrn('N')] }, 'details-differ'],
  ['her details and number', {}, undefined],
])('adding the numbers of an arrival with %s to a scanned card', async (_, change, reason) => {
  await deliver();
  expect(await feed.addNumbers(idOf('Ann'), person('Ann', change))).toBe(reason);
});

it('adds no number that another patient has to a scanned card', async () => {
  await deliver();
  const amina = (number) => person(number, { ...named('Warsame', 'Amina'), birthDate: '1950' });
  expect(await feed.addNumbers(idOf('Y'), amina('Ann'))).toBe('several-patients');
  expect(await feed.addNumbers(idOf('Y'), amina('Y'))).toBeUndefined();
});

it.each(['A43', 'A44', 'A45'])(
  'tells staff when an %s moves data away from a patient in care',
  async (event) => {
    const stranger = pid('Zed', { 7: '19880910' });
    const move = (at, to, ...from) => adt(at, event, to, ...from.map((one) => `MRG|${one}^^^EAST^MR||||V1`));
    expect(
      await deliver(move(1, stranger, 'Yan', 'Ann'), move(2, pid('Ben'), 'Ann'), move(3, stranger, 'Yan')),
    ).toEqual(['moved-from-patient', 'moved-from-patient']);
    expect((await deliver(`${move(4, stranger, 'Ann')}\rDSC|1`)).at(-1)).toBe('unreadable');
  },
);

it.each([
  ['A', named('Okafor', 'Baby Girl B')],
  ['M', named('Warsame', 'Mohamed')],
])('refuses a FHIR update that finds %s by number but names somebody else', async (number, name) => {
  const { status } = await ward.put(person(number, name), `Patient?identifier=urn:mrn|${number}`);
  expect(status).toBe(422);
});
