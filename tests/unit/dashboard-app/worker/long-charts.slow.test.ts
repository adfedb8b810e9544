/** The pages open what they show of a long chart, and say what they left unopened. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { resourceRecord } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { chartOf } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { checkCheckpointIfDue } from '../../../../dashboard/app/worker/record/checkpoint-check.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { committedTransactions } from '../../sdk/support/generations.ts';
import { wait } from '../../sdk/support/region.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

afterEach(() => vi.useRealTimers());

async function openChart() {
  const { network, maria, bob } = await openClinic();
  const patient = maria.keys.id;
  const pass = (ms) => (wait(network, ms), vi.setSystemTime(network.timeMs));
  pass(1000);
  const write = (resources) =>
    maria.records.upload({ patient, records: resources.map((one) => resourceRecord(one)) });
  const ago = (days) => new Date(network.timeMs - days * DAY_MS).toISOString();
  return { network, maria, bob, patient, pass, write, ago, newDevice: () => network.client(maria.keys) };
}

const times = (length, make) => Array.from({ length }, (_, i) => make(i));
const drug = (text, status, authoredOn, more = {}) => ({
  resourceType: 'MedicationRequest',
  intent: 'order',
  status,
  authoredOn,
  medicationCodeableConcept: { text },
  ...more,
});
const linesOf = ({ sections }) => sections.flatMap(({ id, lines }) => lines.map((line) => `${id}: ${line}`));
const section = (view, name) => view.sections.find((one) => one.section === name);

describe('a checkpoint of many stopped prescriptions', () => {
  async function renewals() {
    const world = await openChart();
    const [active] = await world.write(
      times(20, (i) => drug('Ramipril', i === 0 ? 'active' : 'stopped', world.ago(30 * i))),
    );
    const released = () => releasedClientOf('0.4.0', world.network, world.maria.keys);
    return { ...world, active, released };
  }
  async function read(client) {
    const chart = client.chart();
    const short = linesOf(await chart.keyInformation());
    const opened = chart.records.opened.size;
    return { short, opened, whole: linesOf(await chart.keyInformation({ isWhole: true })) };
  }

  it('counts the repeats, also if release 0.4.0 wrote it', async () => {
    const { newDevice, released } = await renewals();
    for (const [writer, listed] of [
      [released, 20],
      [newDevice, 3],
      [released, 3],
    ]) {
      expect(await (await writer()).chart().updateCheckpoint({ isForced: true })).toBe(true);
      const { short, whole, opened } = await read(newDevice());
      expect([short, opened]).toEqual([whole, listed]);
      expect(short.join()).toContain('19 ended');
    }
  });

  it.each([
    ['an older prescription arrives', ({ write, ago }) => write([drug('Ramipril 5 mg', 'active', ago(400))])],
    [
      'the last one is stopped',
      ({ maria, active, ago }) => maria.chart().update(active, drug('Ramipril', 'stopped', ago(0))),
    ],
    [
      'the last one is backdated',
      ({ maria, active, ago }) => maria.chart().update(active, drug('Ramipril', 'active', ago(400))),
    ],
  ])('hides no stop when %s', async (_, change) => {
    const world = await renewals();
    await world.maria.chart().updateCheckpoint({ isForced: true });
    await change(world);
    const now = await read(world.newDevice());
    expect(now.short).toEqual(now.whole);
    expect(now.short.join()).toMatch(/(Stopped:|stops or pauses) Ramipril/);
  });
});

it('a search opens its hits and their versions, and the checkpoint is checked a week later', async () => {
  using _ = useBrowserStorage(new Map());
  const { maria, patient, write, ago, pass, newDevice } = await openChart();
  const id = crypto.randomUUID();
  await write([
    ...times(30, (i) => ({
      resourceType: 'Procedure',
      status: 'completed',
      code: { text: 'Dialysis' },
      performedDateTime: ago(i),
    })),
    drug('Amoxicillin', 'completed', ago(800)),
    drug('Coumadin brand', 'active', ago(900), { id, meta: { versionId: '1' } }),
    drug('Warfarin', 'completed', ago(900), { id, meta: { versionId: '2' } }),
    drug('Amoxicillin', 'completed', ago(1000)),
  ]);
  await maria.chart().updateCheckpoint({ isForced: true });
  const client = newDevice();
  const opened = () => chartOf({ client, patient }).records.opened.size;
  const { rows } = await recordCalls['record.buildRecordList'](fakeWorkerContext(client), {
    patient: '',
    categories: ['medication'],
    keywords: ['brand'],
    count: 60,
  });
  expect(rows.map(({ read }) => read.struck)).toEqual([expect.anything()]);
  await checkCheckpointIfDue({ client, patient });
  // The search of the text opens the medicines, but the procedures wait for the check.
  expect(opened()).toBeLessThan(10);
  pass(8 * DAY_MS);
  await checkCheckpointIfDue({ client, patient });
  expect(opened()).toBe(34);
});

it('the latest results are the same without the older repeats, despite a rare test and a late result', async () => {
  const { write, ago, pass, newDevice } = await openChart();
  const result = (code, value, effectiveDateTime = ago(0)) => ({
    resourceType: 'Observation',
    status: 'final',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { coding: [{ system: 'http://loinc.org', code }] },
    effectiveDateTime,
    valueQuantity: { value, unit: 'mmol/L', system: 'http://unitsofmeasure.org', code: 'mmol/L' },
  });
  const [SODIUM, POTASSIUM, CALCIUM] = ['2951-2', '2823-3', '2000-8'];
  await write(times(64, (i) => result(SODIUM, 138, ago(i / 64))));
  await write([result(CALCIUM, 2.3)]);
  await write([result(POTASSIUM, 4.4)]);
  pass(5 * DAY_MS);
  await write([result(SODIUM, 141), result(POTASSIUM, 3.9, ago(7))]);
  const latest = async (isWhole) => {
    const { results, unopened } = await recordCalls['record.getLatestMeasurements'](
      fakeWorkerContext(newDevice()),
      { patient: '', isWhole, isRecent: !isWhole },
    );
    return { values: results.map(({ value }) => value), unopened };
  };
  const whole = await latest(true);
  expect(whole).toMatchObject({ values: { length: 3 }, unopened: 0 });
  expect(await latest(false)).toEqual({ ...whole, unopened: 64 });
});

it('a colleague sees allergies, then all medicines, and opens old documents on request', async () => {
  const { network, maria, bob, write, ago } = await openChart();
  const letter = (date, contentType, text) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    date,
    content: [{ attachment: { contentType, data: btoa(text) } }],
  });
  await write([
    allergyFixture('Penicillin'),
    drug('Warfarin', 'active', ago(500)),
    drug('Warfarin', 'stopped', ago(400)),
    ...times(94, (i) => drug(`Drug ${i}`, 'completed', ago(200))),
    ...times(97, (i) => letter(ago(i < 32 ? 0 : 200), 'text/plain', `Visit ${i}`)),
    letter(
      ago(400),
      'application/xml',
      '<ClinicalDocument xmlns="urn:hl7-org:v3"><component><structuredBody><component><section><code code="48765-2"/><title>Allergies</title><text>Latex</text></section></component></structuredBody></component></ClinicalDocument>',
    ),
  ]);
  const { grant } = await maria.chart().share({
    delegate: bob.keys.id,
    categories: ['allergy', 'medication', 'condition', 'document'],
    expiresAtMs: network.timeMs + DAY_MS,
  });
  const parts = [];
  const context = { ...fakeWorkerContext(bob, 'doctor'), part: (view) => parts.push(view) };
  const read = (isWhole) =>
    recordCalls['record.getKeyInformation'](context, { patient: '', grant: toHex(grant), isWhole });
  const view = await read(false);

  const [allergies, medicines] = parts;
  expect(JSON.stringify(allergies.banner.allergies)).toContain('Penicillin');
  expect(section(allergies, 'drugs')).toMatchObject({ gap: 'coming', lines: [] });
  expect(JSON.stringify(section(medicines, 'drugs-disputed'))).toContain('Warfarin');
  for (const part of parts)
    expect([part.banner.gap, section(part, 'conditions').gap, part.proof, part.rights]).toEqual([
      'coming',
      'coming',
      null,
      undefined,
    ]);
  // The first request is full and sorted, so it singles out neither the allergies nor their number.
  const { body } = committedTransactions(network).find(({ kind }) => kind === 'access.request');
  const ids = body.items.map(({ record }) => toHex(record));
  expect([ids.length, ids]).toEqual([64, ids.toSorted()]);

  expect([view.unopened, view.banner.gap, section(view, 'conditions').gap]).toEqual([66, 'unopened', null]);
  expect(JSON.stringify(view.banner.allergies)).toContain('Latex');
  expect(await read(true)).toMatchObject({ unopened: undefined, banner: { gap: null } });
});
