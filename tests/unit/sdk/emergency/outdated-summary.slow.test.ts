/** An emergency doctor sees the chart's allergies, medicines and conditions, whatever the stored summary says. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { Options } from '#cli';
import { equalBytes, toHex } from '#crypto';
import { readAudit, readAuditCount } from '#consensus/ledger';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import { isReplaced, resourceRecord, SUMMARY_KEYWORD } from '#client/sdk';
import { EMERGENCY_ACTIONS } from '../../../../cli/commands/emergency.ts';
import { SUMMARY_READING_KEYWORD } from '../../../../client/sdk/reading/emergency/summary-document.ts';
import { ChartRecords } from '../../../../client/sdk/reading/entries/chart-records.ts';
import { openEmergencyAsDoctor } from '../../../../dashboard/app/worker/doctor/emergency.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { allergyFixture, fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { diagonal, everyNth } from '../../../tier.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-emergency-'));
afterAll(() => rmSync(folder, { recursive: true }));

const drug = (text, dose) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  medicationCodeableConcept: { text },
  dosageInstruction: [{ text: dose }],
});

/** A chart with a stop, a patient's correction, and two entries outside the summary scope. */
async function openChart({ isDeposit = false } = {}) {
  const world = await World.open();
  onTestFinished(() => world[Symbol.dispose]());
  await world.assign('alice');
  const { patient } = world;
  const [pat, alice] = [await world.as('pat'), await world.as('alice')];
  const chart = alice.chart({ patient });
  await chart.stopMedication(await chart.create(drug('Warfarin', '2 mg')), { reason: 'bleed' });
  await pat.chart().update(await chart.create(drug('Oxycodone', '5 mg')), drug('Oxycodone', '40 mg'));
  await chart.create({ resourceType: 'Procedure', status: 'completed', code: { text: 'Splenectomy' } });
  const text = { status: 'additional', div: '<div xmlns="http://www.w3.org/1999/xhtml">Iodine</div>' };
  await chart.create({
    resourceType: 'Composition',
    status: 'final',
    title: 'Letter',
    section: [{ title: 'Allergies', text }],
  });
  await (isDeposit ? pat.emergencies.optIn({ patient }) : pat.emergencies.allow(patient));
  return { world, patient, alice, chart };
}

/** What the page, the SDK and `phr` show in a new emergency. */
async function read(world) {
  const [emergency, erik] = [await world.emergency('erik'), await world.fresh('erik')];
  const id = toHex(emergency);
  const page = await openEmergencyAsDoctor(fakeWorkerContext(erik, 'doctor'), { id });
  const { sections, complete } = await erik.chart({ emergency }).keyInformation();
  const io = { out() {}, err() {}, cwd: folder, signal: new AbortController().signal };
  await EMERGENCY_ACTIONS.open(erik, { options: new Options({ emergency: id, out: id }, folder), io });
  await erik.emergencies.end(emergency);
  const english = ({ text }) => renderPhraseInline(text, ENGLISH_DISPLAY_MESSAGES);
  return {
    page,
    complete,
    files: readdirSync(join(folder, id)).map((name) => readFileSync(join(folder, id, name), 'utf8')),
    texts: [
      page.summary.sections.flatMap(({ lines }) => lines.map(english)).join('\n'),
      sections.flatMap(({ lines }) => lines).join('\n'),
    ],
  };
}

function expectChart({ page, texts, files }) {
  expect(page.records).toEqual([]);
  for (const text of texts) expect(text).toMatch(/^Oxycodone: 5 mg.*\n.*not confirmed.*40 mg/m);
  for (const text of [...texts, files.join()])
    for (const word of ['5 mg', 'bleed', 'Latex', 'Splenectomy', 'Iodine']) expect(text).toContain(word);
  expect(files.filter((file) => file.includes('40 mg'))).toEqual([
    expect.stringContaining('patient-correction'),
  ]);
}

it.each(diagonal(['0.3.0', '0.4.0'] as const, 1))(
  'reads the chart until a summary of release %s has been rewritten',
  async (release) => {
    const { world, patient, alice } = await openChart();
    await alice.emergencies.refresh(patient);
    await (
      await releasedClient(release, world, 'alice')
    ).createResource(allergyFixture('Latex'), { patient });
    const before = await read(world);
    expectChart(before);
    expect(before).toMatchObject({ complete: false, page: { gap: 'live' } });
    await alice.emergencies.refresh(patient);
    const after = await read(world);
    expectChart(after);
    expect(after).toMatchObject({ complete: true, page: { gap: null } });
  },
);

it('accepts a summary of release 0.5.0 as complete', async () => {
  const { world, patient } = await openChart();
  await (await releasedClient('0.5.0', world, 'alice')).createResource(allergyFixture('Latex'), { patient });
  const seen = await read(world);
  expectChart(seen);
  expect(seen).toMatchObject({ complete: true, page: { gap: null } });
});

it.each(everyNth(2, [0, 40]))(
  'renews a summary in which release 0.7.0 hid a directive %i days ago, and that release leaves it',
  async (days) => {
    const { world, patient, alice } = await openChart({ isDeposit: true });
    const released = () => releasedClient('0.7.0', world, 'alice');
    const chart = (await released()).chart({ patient });
    for (const [valueString, effectiveDateTime] of [
      ['DNR', '2024-01-05'],
      ['Unchanged', '2024-06-01'],
    ])
      await chart.create({
        resourceType: 'Observation',
        status: 'final',
        code: { text: 'Code status' },
        valueString,
        effectiveDateTime,
      });
    expect((await read(world)).texts.join()).not.toContain('DNR');
    world.wait(days);
    await alice.emergencies.refresh(patient);
    world.wait(days);
    const summaries = async () =>
      (await alice.records.search({ patient, categories: ['emergency'], keywords: '*' })).hits.length;
    const count = await summaries();
    for (const client of [await released(), await world.fresh('alice'), await released()])
      await client.emergencies.refresh(patient);
    expect(await summaries()).toBe(count);
    const { texts, complete } = await read(world);
    expect(complete).toBe(true);
    for (const text of texts) expect(text).toMatch(/Unchanged, .*2024.*\n.*DNR, .*2024/);
  },
);

it('checks an old summary without the log since its date and without an audit line, but audits showing it', async () => {
  const { world, patient, alice } = await openChart();
  const { network } = world;
  await alice.emergencies.refresh(patient);
  const query = { patient, categories: ['emergency'], keywords: SUMMARY_KEYWORD };
  const summaries = async () => (await alice.records.search(query)).hits;
  const get = (key) => network.state.get(key);
  const [before, from] = [await summaries(), readAuditCount(get, patient)];
  const newest = before.find((hit) => !isReplaced(hit));
  const isAudited = () =>
    Array.from({ length: readAuditCount(get, patient) - from }, (_, i) => readAudit(get, patient, from + i))
      .flatMap(({ records }) => records)
      .some((id) => equalBytes(id, newest.recordId));
  world.wait(40);
  const doctor = await world.fresh('alice');
  const { records } = doctor.chart({ patient });
  const find = vi.spyOn(ChartRecords.prototype, 'find');
  onTestFinished(() => find.mockRestore());
  await doctor.emergencies.refresh(patient);
  expect(find.mock.calls.flatMap(([{ keywords }]) => keywords)).not.toContain(SUMMARY_READING_KEYWORD);
  expect([isAudited(), (await summaries()).length]).toEqual([false, before.length]);
  await records.openReadable([newest], {});
  expect(isAudited()).toBe(true);
});

it('shows no other results from a summary of release 0.9.0, and that release does not put them back', async () => {
  const { world, patient, alice } = await openChart({ isDeposit: true });
  const released = () => releasedClient('0.9.0', world, 'alice');
  const chart = (await released()).chart({ patient });
  const test = (resourceType, text, finding) => ({
    resourceType,
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { text },
    effectiveDateTime: '2024-01-05',
    ...finding,
  });
  for (const resource of [
    test('Observation', 'HIV 1 and 2 Ab', { valueString: 'Reactive' }),
    test('DiagnosticReport', 'Hepatitis C antibody', { conclusion: 'Past infection' }),
    test('Observation', 'Antibody screen', { valueString: 'Negative' }),
    test('Observation', 'Blood group', { valueString: 'B positive' }),
    test('DiagnosticReport', 'Antibody identification', { conclusion: 'Anti-Jka' }),
    test('DiagnosticReport', 'Blood group and antibody screen', {
      result: [{ display: 'Screen' }],
      conclusion: 'Known anti-Fya',
    }),
    { resourceType: 'Observation', status: 'final', code: { text: 'Epilepsy' } },
  ])
    await chart.create(resource);
  // A proof in base64 may spell a word by chance.
  const opened = async () => JSON.stringify(await read(world)).replaceAll(/[\w+/-]{1000,}/g, '');
  const stored = async () =>
    JSON.stringify(
      (await alice.chart({ patient }).search({ type: 'Bundle' })).entries.map(({ resource }) => resource),
    );
  const expectKeyResultsOnly = async () => {
    const text = await opened();
    expect(text).not.toMatch(/HIV|Hepatitis/);
    for (const word of ['Antibody screen', 'B positive', 'Anti-Jka', 'anti-Fya', 'Epilepsy'])
      expect(text).toContain(word);
  };
  expect(await stored()).toContain('HIV');
  await expectKeyResultsOnly();
  await alice.emergencies.refresh(patient);
  const summaries = async () =>
    (await alice.records.search({ patient, categories: ['emergency'], keywords: '*' })).hits.length;
  const count = await summaries();
  for (const client of [
    await released(),
    await releasedClient(LAST_RELEASE, world, 'alice'),
    await world.fresh('alice'),
  ])
    await client.emergencies.refresh(patient);
  expect(await summaries()).toBe(count);
  expect(await stored()).not.toMatch(/HIV|Hepatitis|other results?/);
  await expectKeyResultsOnly();

  // A program that was not updated writes its own summary after a new allergy.
  await (await released()).createResource(allergyFixture('Latex'), { patient });
  expect(await stored()).toContain('HIV');
  await expectKeyResultsOnly();
  expect(await opened()).toContain('Latex');
});

it('shows a ward with the summary scope no other results from a summary of release 0.9.0', async () => {
  const { world, patient } = await openChart();
  await world.refer('alice', 'ward', 'summary');
  const result = (text, valueString) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { text },
    valueString,
  });
  const laboratory = { category: [{ coding: [{ code: 'laboratory' }] }], effectiveDateTime: '2024-01-05' };
  const chart = (await releasedClient('0.9.0', world, 'alice')).chart({ patient });
  await chart.create({ ...result('HIV 1 and 2 Ab', 'Reactive'), ...laboratory });
  await chart.create({ ...result('Blood group', 'B positive'), ...laboratory });
  const ward = await (await world.as('chief')).chart({ patient }).keyInformation();
  for (const text of [JSON.stringify(ward.sections), JSON.stringify(await read(world))]) {
    expect(text).toContain('B positive');
    expect(text).not.toContain('HIV');
  }
});

it('adds the range notes to a summary of the last release, and both releases then keep it', async () => {
  const { world, patient } = await openChart();
  const released = () => releasedClient(LAST_RELEASE, world, 'alice');
  await (await released()).chart({ patient }).create({
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { text: 'Haemoglobin' },
    effectiveDateTime: '2024-01-05',
    valueQuantity: { value: 92, unit: 'g/L' },
    component: [{ code: { text: 'Blood group' }, valueString: 'B positive' }],
  });
  const summaries = async () =>
    (await (await world.fresh('alice')).chart({ patient }).records.find({ keywords: [SUMMARY_KEYWORD] })).hits
      .length;
  const [before, opened] = [await summaries(), async () => (await read(world)).files.join()];
  expect(await opened()).not.toContain('no range or flag');
  for (const client of [await world.fresh('alice'), await released(), await world.fresh('alice')])
    await client.emergencies.refresh(patient);
  expect(await summaries()).toBe(before + 1);
  expect(await opened()).toContain('no range or flag');
});

it('shows no stale line of a summary that is behind', async () => {
  const { world, patient, alice, chart } = await openChart();
  const order = { resourceType: 'ServiceRequest', intent: 'order', code: { text: 'Do not resuscitate' } };
  const directive = await chart.create({ ...order, status: 'active' }, { summary: 'later' });
  const outside = { ...resourceRecord(allergyFixture('Peanut')), category: 'other' };
  await alice.records.upload({ patient, records: [outside] });
  await chart.update(await chart.create(drug('Lithium', '800 mg')), drug('Lithium', '200 mg'), {
    summary: 'later',
  });
  await chart.create(allergyFixture('Latex'), { summary: 'later' });
  await chart.update(directive, { ...order, status: 'entered-in-error' }, { summary: 'later' });
  const seen = await read(world);
  expectChart(seen);
  for (const text of [...seen.texts, seen.files.join()]) expect(text.match(/\d00 mg/g)).toEqual(['200 mg']);
  for (const text of seen.texts)
    expect(text.match(/Peanut|Ordered: Do not resuscitate/g)).toEqual(['Peanut']);
});

it('warns about an older summary in a deposit, which opens nothing else', async () => {
  const { world, patient, alice } = await openChart({ isDeposit: true });
  await (await releasedClient('0.3.0', world, 'alice')).createResource(allergyFixture('Latex'), { patient });
  expect(await read(world)).toMatchObject({ complete: false, page: { gap: 'behind' } });
  await alice.emergencies.refresh(patient);
  const after = await read(world);
  expectChart(after);
  expect(after.complete).toBe(true);
});

it('opens only the maintained one of two summaries that were first written concurrently', async () => {
  using world = await World.open();
  const [pat, other, { patient }] = [await world.as('pat'), await world.fresh('pat'), world];
  const surgery = (text) => ({
    resourceType: 'Procedure',
    status: 'completed',
    code: { text: `Splenectomy ${text}` },
  });
  const entry = await pat.chart().create(surgery('zqold'));
  await Promise.all([pat, other].map(({ emergencies }) => emergencies.replaceSummary(patient, [])));
  world.wait(1);
  await pat.chart().update(entry, surgery('zqnew'));
  await pat.emergencies.allow(patient);
  const id = await world.emergency('erik');
  expect(await world.readEmergency('erik', id)).toMatchObject({ tokens: ['zqnew'], complete: true });
  await pat.chart().create(allergyFixture('Latex'), { summary: 'later' });
  expect(await world.readEmergency('erik', id)).toMatchObject({ tokens: ['zqnew'], complete: false });
});
