/** A blood group or an antibody inside a report counts like a separate result, for every reader. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { normaliseKeyword, toHex } from '#crypto';
import { KEY_INFORMATION_KEYWORDS, keywordsOf } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { allergy, everyWord, openScene, wordsIn } from '../withholding/scene.ts';
import { eraseEntry } from '../support/erasure.ts';

const result = (id: string, code: object, valueString: string) => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  code,
  valueString,
});
const ANTIBODY = { coding: [{ system: 'http://loinc.org', code: '888-8' }], text: 'Antibody identification' };

const reportOf = (...contained: { id: string }[]) => ({
  resourceType: 'DiagnosticReport',
  status: 'final',
  category: [{ coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v2-0074', code: 'LAB' }] }],
  code: { text: 'Booking tests' },
  effectiveDateTime: '2020-03-01',
  contained,
  result: contained.map(({ id }) => ({ reference: `#${id}` })),
});
// No keyword of the key information is in the name "Blood type".
const BLOOD_TYPE = result('1', { text: 'Blood type' }, 'O negative zqgroup');
const REPORT = reportOf(
  BLOOD_TYPE,
  result('2', ANTIBODY, 'Anti-K zqkell'),
  result('3', { text: 'HIV' }, 'zqreactive'),
);

const bloodOf = async (chart: Chart) =>
  (await chart.keyInformation()).sections.find(({ id }) => id === 'blood-group');
const summaryOf = async (chart: Chart) =>
  JSON.parse(new TextDecoder().decode((await (await chart.export()).summary()).bytes));

it('finds a report by its contained result alone, and leads to that report', async () => {
  using scene = await openScene();
  const { recordId: id } = await scene.doctors.create(reportOf(BLOOD_TYPE));
  const { shared } = await scene.share();
  for (const chart of [(await scene.world.fresh('pat')).chart(), shared]) {
    const { lines, entries } = (await bloodOf(chart))!;
    expect(lines).toEqual([expect.stringMatching(/O negative zqgroup.*01-Mar-2020/)]);
    expect(entries.map((one) => toHex(one.id))).toEqual([toHex(id)]);
  }
  expect(wordsIn(await summaryOf(shared))).toBe('zqgroup');
});

it('puts the key results into the emergency summary without the rest of the report, until it is erased', async () => {
  using scene = await openScene();
  const { world, patient, own, doctors } = scene;
  await scene.pat.emergencies.allow(patient);
  const { recordId: id } = await doctors.create(REPORT);
  await world.refer('alice', 'ward', 'summary');
  const emergency = await world.emergency('bob');
  const released = await releasedClient(LAST_RELEASE, world, 'bob');
  const chief = (await world.as('chief')).chart({ patient });
  for (const chart of [scene.bob.chart({ emergency }), released.chart({ emergency }), chief])
    expect(wordsIn((await bloodOf(chart))?.lines)).toBe('zqgroup zqkell');
  expect(await everyWord(chief)).toBe('zqgroup zqkell');
  await eraseEntry(world.network, own, id);
  expect(await everyWord(own)).toBe('');
});

it('says that a share of recent months leaves the result out, and does not add its report', async () => {
  using scene = await openScene();
  const { own, world, bob } = scene;
  await scene.doctors.create(REPORT);
  const scope = {
    categories: ['laboratory'],
    months: [new Date(world.now).toISOString().slice(0, 7)],
  } as const;
  expect(wordsIn((await own.keyInformationLeftOut(scope)).lines)).toBe('zqgroup zqkell');
  const { grant } = await own.share({ ...scope, delegate: bob.keys.id, expiresAtMs: world.now + DAY_MS });
  expect(await everyWord(bob.chart({ grant }))).toBe('');
});

it('completes a summary that 0.7.0 wrote without the result, and 0.7.0 then leaves it alone', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  await scene.pat.emergencies.allow(patient);
  await scene.doctors.create(allergy('zqlatex'));
  // That release indexes only a report's own name.
  await (
    await releasedClient('0.7.0', world, 'alice')
  )
    .chart({ patient })
    .create({ ...REPORT, code: { text: 'Antibody screen' } });
  const visit = async (client) => {
    await client.chart({ patient }).keyInformation();
    await client.emergencies.refresh(patient);
    const { hits } = await scene.own.records.find({ categories: ['emergency'], keywords: ['type:Bundle'] });
    return hits.length;
  };
  const count = await visit(await world.fresh('alice'));
  expect(wordsIn((await bloodOf(scene.bob.chart({ emergency: await world.emergency('bob') })))?.lines)).toBe(
    'zqgroup zqkell',
  );
  expect([
    await visit(await releasedClient('0.7.0', world, 'alice')),
    await visit(await world.fresh('alice')),
  ]).toEqual([count, count]);
});

it('finds a report or a panel by the code or the name of a result inside it', async () => {
  using scene = await openScene();
  const crp = { coding: [{ system: 'http://loinc.org', code: '1988-5' }], text: 'Entzündungswert' };
  const { result: hasMember, ...panel } = reportOf(result('1', { text: 'Lipase' }, '60'));
  const report = await scene.doctors.create(reportOf(result('1', crp, '24'), result('2', ANTIBODY, 'none')));
  const group = await scene.doctors.create({ ...panel, resourceType: 'Observation', hasMember });
  const found = async (chart: Chart, text: string) =>
    (await chart.search({ text })).entries.map(({ id }) => toHex(id));
  for (const chart of [scene.own, (await scene.share()).shared]) {
    for (const text of ['loinc:1988-5', 'http://loinc.org|888-8', 'CRP', 'Entzündungswert', 'antibody'])
      expect(await found(chart, text), text).toEqual([toHex(report.recordId)]);
    expect(await found(chart, 'lipase')).toEqual([toHex(group.recordId)]);
    expect(await found(chart, 'loinc:2823-3')).toEqual([]);
  }
});

it('gives a report no keyword of the key information for the names inside it', () => {
  const words = KEY_INFORMATION_KEYWORDS.filter((one) => !one.includes(':'));
  for (const word of words) {
    const report = reportOf(result('1', { text: word.toUpperCase() }, 'none'));
    expect(keywordsOf(report, { category: 'laboratory', month: 'all' })).not.toContain(
      normaliseKeyword(word),
    );
  }
});
