/** What another system wrote earlier, deleted later or once mapped wrongly, as the chart's readers see it. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import {
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  parseLocalCodes,
  renderPhraseInline,
} from '#client/clinical';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { newsCalls } from '../../../../dashboard/app/worker/news.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { hl7Time, openHospital } from '../support/hospital.ts';

const world = await World.open();
const profile = { given: 'pat', family: 'Example', birthDate: '1961-04-12', sex: 'male' };
const gp = await world.as('gp');
const { patient, card } = await gp.cards.enrol({
  profile,
  team: await world.team('practice'),
  emergency: true,
});
world.people.set('pat', { id: patient, home: 0 });
world.card = card;
await world.claim();
const hospital = await openHospital(gp, patient);
afterAll(async () => {
  await hospital[Symbol.asyncDispose]();
  world[Symbol.dispose]();
});

const { subject } = hospital;
const now = () => new Date(world.now).toISOString();
const english = (phrase) => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const pagesOf = async (name: string) => fakeWorkerContext(await world.fresh(name), 'doctor');
const latest = async (name: string, share = {}) =>
  (
    await recordCalls['record.getLatestMeasurements'](await pagesOf(name), {
      patient: toHex(patient),
      ...share,
    })
  ).results;

it('withdraws a deleted order on the second night of the manual’s pull', async () => {
  const manual = readFileSync(new URL('../../../../docs/MOVING.md', import.meta.url), 'utf8');
  const recipe = manual.match(/^ *phr pull from .*$/gm).map((line) => ({ isFull: line.includes(' --full') }));
  const order = (id: string) => ({
    resourceType: 'MedicationRequest',
    id,
    status: 'active',
    intent: 'order',
    subject,
    medicationCodeableConcept: { text: id },
  });
  const night = async (resources, deleted = []) => {
    world.wait(1);
    for (const command of recipe)
      expect((await hospital.pull(resources, deleted, command)).problems).toEqual([]);
    const { sections } = await (await world.fresh('partner')).chart({ patient }).keyInformation();
    return sections
      .flatMap(({ lines }) => lines)
      .join()
      .match(/Warfarin|Ramipril/g)
      .toSorted();
  };
  expect(await night([order('Warfarin'), order('Ramipril')])).toEqual(['Ramipril', 'Warfarin']);
  expect(await night([order('Ramipril')], ['MedicationRequest/Warfarin'])).toEqual(['Ramipril']);
});

it('takes a drug’s name off the timeline when a file deletes its only prescription', async () => {
  const medicationReference = { reference: 'Medication/m' };
  const order = { status: 'active', intent: 'order', authoredOn: now(), subject, medicationReference };
  const typesAfter = async (type: string, entry: object[]) => {
    const bundle = JSON.stringify({ resourceType: 'Bundle', type, entry });
    await gp.chart({ patient }).import(new File([bundle], 'pharmacy.json'));
    const input = { patient: toHex(patient), categories: ['medication'], count: 50 };
    const { rows } = await recordCalls['record.buildRecordList'](await pagesOf('partner'), input);
    return rows.flatMap(({ read }) =>
      english(read.head).includes('Lithium') && !read.struck ? read.type : [],
    );
  };
  expect(
    await typesAfter('collection', [
      { resource: { resourceType: 'Medication', id: 'm', code: { text: 'Lithium' } } },
      { resource: { resourceType: 'MedicationRequest', id: 'r', ...order } },
    ]),
  ).toEqual(['MedicationRequest', 'Medication']);
  expect(
    await typesAfter('transaction', [{ request: { method: 'DELETE', url: 'MedicationRequest/r' } }]),
  ).toEqual([]);
});

it('lets a copied message answer only what it names, and shows it at its own date', async () => {
  const pat = await world.as('pat');
  const chestPain = await pat.messages.send({ patient }, { text: 'Chest pain since Monday' });
  world.wait(0.5);
  const letter = (id: string, more: object) => ({
    resourceType: 'Communication',
    id,
    status: 'completed',
    subject,
    payload: [{ contentString: id }],
    ...more,
  });
  const isWaiting = async () =>
    (await (await world.fresh('partner')).worklist.list()).items.some(({ kind }) => kind === 'message');
  await hospital.pull([letter('pulled', { sent: '2019-05-02T10:00:00Z' }), letter('undated', {})]);
  await hospital.create(letter('posted', { sent: '2018-01-03' }));
  await hospital.create(letter('received', { received: '2017-06-01T10:00:00Z' }));
  expect(await isWaiting()).toBe(true);
  const { messages } = await gp.messages.conversation({ patient });
  expect(messages.map(({ text }) => text)).toEqual([
    'received',
    'posted',
    'pulled',
    'Chest pain since Monday',
    'undated',
  ]);
  expect(messages[2].timeMs).toBe(Date.parse('2019-05-02T10:00:00Z'));
  const newest = await gp.messages.conversation({ patient }, { limit: 2 });
  expect([newest.messages.map(({ text }) => text), newest.older]).toEqual([
    ['Chest pain since Monday', 'undated'],
    3,
  ]);

  // The server cannot tell a reply from a copy, however recent its date is.
  for (const sent of [now().slice(0, 10), now()]) await hospital.create(letter('posted', { sent }));
  expect(await isWaiting()).toBe(true);

  const inResponseTo = [{ reference: `Communication/${toHex(chestPain.recordId)}` }];
  await gp
    .chart({ patient })
    .create(letter('reply', { meta: { source: 'https://portal.example' }, inResponseTo }));
  expect(await isWaiting()).toBe(false);
});

it('gives an old note its own date among the changes', async () => {
  const partner = await pagesOf('partner');
  const news = async () => (await newsCalls['news.list'](partner, { patient: toHex(patient) })).charts;
  await news();
  world.wait(0.1);
  const written = '2021-04-01T09:00:00Z';
  const dates = [
    { date: written, creation: now() },
    { date: now(), creation: '0001-01-01T00:00:00Z', text: 'Continue warfarin.' },
    { date: now(), creation: written },
    { context: { period: { start: written } } },
  ];
  for (const { creation, text = 'Stop warfarin today.', ...members } of dates)
    await hospital.create({
      resourceType: 'DocumentReference',
      status: 'current',
      subject,
      ...members,
      content: [{ attachment: { contentType: 'text/plain', data: btoa(text), creation } }],
    });
  const notes = (await news()).flatMap(({ items }) => items).filter(({ kind }) => kind !== 'medicine');
  expect(notes.map(({ dated }) => dated ?? 'today').toSorted()).toEqual([written, written, written, 'today']);
  const { lastNote } = await recordCalls['record.getKeyInformation'](partner, { patient: toHex(patient) });
  const { entries } = await gp.chart({ patient }).search({ type: 'DocumentReference' });
  const shownDays = entries.map(({ resource }) => displayResource(resource).time.start.slice(0, 10));
  expect(shownDays.filter((day) => day === '2021-04-01')).toHaveLength(3);
  const { resource } = entries.find(({ id }) => toHex(id) === lastNote);
  expect(atob(resource.content[0].attachment.data)).toBe('Continue warfarin.');
});

it('stops applying a mapping once it is withdrawn', async () => {
  const { keys, home } = world.person('gp');
  const sent = [
    ['2345-7', 'GLU^Glucose^L||3.9|mmol/L||'],
    [null, '2345-7^Glucose^LN||19|mmol/L|4-7|H'],
    [null, 'GLU^Glucose^L||4.2|mmol/L||'],
  ];
  for (const [i, [loinc, result]] of sent.entries()) {
    const sources = [{ facility: 'NORTH', codes: [{ code: 'GLU', loinc }] }];
    const localCodes = parseLocalCodes(Buffer.from(JSON.stringify({ version: 1, sources })));
    const options = { members: 'trust-node', now: () => world.now, localCodes };
    const client = world.network.clientOver(keys, world.wire.fetchOf(home), home, options);
    const time = `${hl7Time(now())}+0000`;
    const message = `MSH|^~\\&|LAB|NORTH|||${time}||ORU^R01|${i}|P|2.5.1\rPID|||77^^^EAST^MR||Example^pat||19610412\rOBR|||A${i}|CHEM^Chemistry|||${time}\rOBX||NM|${result}|||F`;
    await client.chart({ patient }).import(new File([message], 'result.hl7'));
    world.wait(3);
  }
  expect((await latest('partner')).map(({ value }) => english(value)).toSorted()).toEqual([
    '19 mmol/L',
    '4.2 mmol/L',
  ]);
});

it('marks a value by the range for his sex, for a treating colleague too', async () => {
  const rangeFor = (text: string, low: number, high: number) => ({
    low: { value: low, unit: 'g/L' },
    high: { value: high, unit: 'g/L' },
    appliesTo: [{ text }],
  });
  const chart = gp.chart({ patient });
  await chart.create({
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: now(),
    code: { coding: [{ system: 'http://loinc.org', code: '718-7' }] },
    valueQuantity: { value: 124, unit: 'g/L' },
    referenceRange: [rangeFor('Female', 120, 155), rangeFor('Male', 135, 175)],
  });
  const { grant } = await chart.share({
    delegate: await world.id('bob'),
    categories: ['laboratory', 'allergy', 'medication', 'vital-signs'],
    includeNew: true,
    mayTreat: true,
    expiresAtMs: world.now + 9 * DAY_MS,
  });
  const results = await latest('bob', { grant: toHex(grant) });
  expect(results.find(({ value }) => english(value) === '124 g/L').flags).toEqual(['low']);
});

it('leaves out an hourly average of blood pressure, but not a reading on the hour', async () => {
  const data = [150.5, 128].map((systolic, i) => ({
    date: `2024-03-06 0${i + 7}:00:00 +0100`,
    systolic,
    diastolic: 90,
  }));
  const json = JSON.stringify({ data: { metrics: [{ name: 'blood_pressure', units: 'mmHg', data }] } });
  expect(await gp.chart({ patient }).import(new File([json], 'export.json'))).toMatchObject({
    stored: 1,
    rejectedByCode: { 'column-summary': 1 },
  });
});

it('keeps her wishes when a doctor first tags them and then rewords them', async () => {
  const entry = { kind: 'wishes', will: 'No blood products', donation: '' };
  await entryCalls['entry.addChartEntry'](fakeWorkerContext(await world.as('pat')), { patient: '', entry });
  const chart = gp.chart({ patient });
  const will = async () =>
    (await chart.search({ type: 'Consent' })).entries.find(({ resource }) =>
      JSON.stringify(resource).includes('No blood'),
    );
  const first = await will();
  await chart.update(first, { ...first.resource, meta: { tag: [{ code: 'seen' }] } });
  const second = await will();
  await chart.update(
    second,
    JSON.parse(JSON.stringify(second.resource).replace('No blood products', 'Give blood')),
  );
  const { banner } = await recordCalls['record.getKeyInformation'](await pagesOf('partner'), {
    patient: toHex(patient),
  });
  expect(
    banner.directives
      .map(english)
      .join()
      .match(/No blood products|Give blood/g)
      .toSorted(),
  ).toEqual(['Give blood', 'No blood products']);
});
