import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { ChartText, resourceRecord } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { fillerText, pdfFile } from '../../clinical/import/document-inputs.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { bundleOf } from '../sharing/late-scene.ts';
import { allergy, drug } from '../treating/scene.ts';
import { ago, pulse } from '../worklist/support.ts';

const letter = (description, text, days = 0) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description,
  date: ago(days),
  content: [{ attachment: { contentType: 'text/plain', data: btoa(text) } }],
});
const gapsOf = ({ missing }) =>
  Object.fromEntries(missing.map(({ reason, records }) => [reason, records.length]));
const sentencesOf = ({ entries }) =>
  entries.flatMap(({ sentences }) =>
    sentences.map(
      ({ text, marks: [[start, end]] }) =>
        `${text.slice(0, start)}*${text.slice(start, end)}*${text.slice(end)}`,
    ),
  );
const share = async (world, categories) =>
  (
    await (await world.as('pat')).chart().share({
      delegate: await world.id('bob'),
      categories,
      expiresAtMs: world.now + DAY_MS,
    })
  ).grant;

/** Lists the records that a chart fetches from now on. */
function watchOpenings(chart): () => string[] {
  // The upkeep of the shares opens documents too, whatever is searched for.
  vi.spyOn(chart, 'keepUp').mockResolvedValue(undefined);
  const open = vi.spyOn(chart.records.source, 'open');
  return () => open.mock.calls.flatMap(([hits]) => hits.map(({ recordId }) => toHex(recordId))).toSorted();
}

describe('a chart with 70 letters and a wearable', () => {
  const LETTERS = 70;
  let world, grant, readings;
  beforeAll(async () => {
    world = await World.open();
    const letters = Array.from({ length: LETTERS }, (_, i) =>
      letter(
        `Visit ${i}`,
        i === 0 ? 'Seen for gout' : i === LETTERS - 1 ? `${'Routine check. '.repeat(1200)}No stroke` : 'Well',
        i === LETTERS - 1 ? 90 : 0,
      ),
    );
    await (await world.as('pat')).chart().import(bundleOf(...letters));
    const watch = await world.as(await world.device());
    readings = toHex((await watch.createResource(pulse(70), { patient: world.patient })).recordId);
    grant = await share(world, ['document', 'vital-signs']);
  }, 60_000);
  afterAll(() => world[Symbol.dispose]());
  const chartOf = async (name) => (await world.fresh(name)).chart(name === 'bob' ? { grant } : {});
  const scope = { categories: ['document', 'vital-signs'] };

  it.each(['pat', 'bob'])(
    'opens the same 64 records for any word, and the rest only on request: %s',
    async (name) => {
      const [chart, other] = [await chartOf(name), await chartOf(name)];
      const [opened, openedByOther] = [watchOpenings(chart), watchOpenings(other)];
      const first = await chart.search({ ...scope, text: 'gout', fullText: true });
      await other.search({ ...scope, text: 'zebra', fullText: true });
      expect(openedByOther()).toHaveLength(64);
      const hits = first.entries.map(({ id }) => toHex(id));
      expect(opened()).toEqual([...new Set([...openedByOther(), ...hits])].toSorted());

      const second = await other.search({ ...scope, text: 'stroke', fullText: true });
      expect([second.entries, second.complete, gapsOf(second)]).toEqual([
        [],
        false,
        { unsearched: LETTERS - 64 },
      ]);
      expect(openedByOther()).toHaveLength(64);

      const steps = [];
      const onProgress = ({ what, done, total }) => what === 'searched' && steps.push([done, total]);
      const all = await other.search({ ...scope, text: 'stroke', fullText: 'all' }, { onProgress });
      expect([sentencesOf(all), all.complete, steps.at(-1)]).toEqual([['No *stroke*'], true, [6, 6]]);
      const next = await other.search({ ...scope, text: 'gout', fullText: true });
      expect([sentencesOf(next), next.complete]).toEqual([['Seen for *gout*'], true]);
      expect(openedByOther()).toHaveLength(LETTERS);
      expect(openedByOther()).not.toContain(readings);
    },
  );

  it('says in the pages how many records remain, until the rest is searched', async () => {
    const context = fakeWorkerContext(await world.fresh('pat'));
    const list = (more) =>
      recordCalls['record.buildRecordList'](context, {
        patient: '',
        keywords: ['stroke'],
        count: 20,
        ...more,
      });
    const first = await list({});
    expect(first.isComplete).toBe(first.unsearched === 0);
    for (const more of [{ isWhole: true }, {}])
      expect(await list(more)).toMatchObject({
        isComplete: true,
        unsearched: 0,
        rows: [{ isTextMatch: true }],
      });
  });

  it('keeps only the text of large records once it holds too much, and then stops', async () => {
    const read = async (heldBytesMax) => {
      const { records } = await chartOf('pat');
      const text = await ChartText.of(records, scope, {});
      await text.read({ isWhole: true, heldBytesMax });
      const hits = text.match([['stroke']]);
      return [hits.length, records.opened.size, gapsOf({ missing: text.gaps(hits) })];
    };
    expect(await read({ records: 0, total: 1e6 })).toEqual([1, LETTERS - 1, {}]);
    expect(await read({ records: 0, total: 0 })).toEqual([0, 64, { unsearched: LETTERS - 64 }]);
  });
});

describe('a search of the text', () => {
  let world, chart, old;
  beforeAll(async () => {
    world = await World.open();
    await world.assign('alice');
    chart = (await world.as('alice')).chart({ patient: world.patient });
    old = (await releasedClient('0.5.0', world, 'alice')).chart({ patient: world.patient });
    await old.create({ ...allergy('Latex'), note: [{ text: 'Tolerates cefazolin' }] });
    await old.create(drug('Apixaban', '5 mg', { note: [{ text: 'Replaces warfarin' }] }));
    await old.create(drug('Warfarin', '3 mg', { status: 'stopped', authoredOn: ago(60) }));
    await old.create(letter('Clinic', `${fillerText(80)}\n\nHad a stroke`));
    await chart.addDocument(new File([pdfFile(['Lungs clear. No embolism was seen.'])], 'ct.pdf'), {
      title: 'CT',
      isFile: true,
    });
  }, 60_000);
  afterAll(() => world[Symbol.dispose]());
  const search = (text, reader = chart) => reader.search({ text, fullText: true });
  const count = async (reader, query) => (await reader.search(query)).entries.length;

  it('leaves the meaning of released searches, which gain only the known terms of long texts', async () => {
    for (const query of [{ type: 'AllergyIntolerance', text: 'cefazolin' }, { text: 'warfarin' }])
      expect(await count(chart, query)).toBe(await count(old, query));
    expect([await count(old, { text: 'stroke' }), await count(chart, { text: 'stroke' })]).toEqual([0, 1]);
  });

  it('lists the matches by tags first, and combines words with a type, a date and each other', async () => {
    expect(sentencesOf(await search('warfarin')).at(-1)).toBe('Replaces *warfarin*');
    expect(sentencesOf(await search('embolism'))).toEqual(['No *embolism* was seen.']);
    const counts = [
      { text: 'warfarin' },
      { text: 'warfarin apixaban' },
      { text: `warfarin ${ago(0).slice(0, 7)}` },
      { text: 'warfarin', type: 'DocumentReference' },
      { text: 'warfarin', limit: 1 },
    ];
    expect(await Promise.all(counts.map((query) => count(chart, { ...query, fullText: true })))).toEqual([
      2, 1, 1, 0, 1,
    ]);
    await expect(chart.search({ text: 'x', fullText: true })).rejects.toMatchObject({
      code: 'input-invalid',
    });
    await expect(chart.search({ fullText: 'yes' })).rejects.toMatchObject({ code: 'input-invalid' });
  });

  it('follows a correction, and the pages show the older version struck out', async () => {
    const first = await chart.create({ ...allergy('Iodine'), note: [{ text: 'Wheezing, batch 88123' }] });
    expect((await search('88123')).entries).toHaveLength(1);
    await chart.update(first, { ...allergy('Iodine'), note: [{ text: 'Flushing' }] });
    expect([await search('wheezing'), await search('flushing')].map(sentencesOf)).toEqual([
      [],
      ['*Flushing*'],
    ]);
    const input = { patient: toHex(world.patient), keywords: ['wheezing'], count: 20 };
    const { rows } = await recordCalls['record.buildRecordList'](
      fakeWorkerContext(await world.as('alice'), 'doctor'),
      input,
    );
    expect(rows.map(({ read }) => read.struck)).toEqual([{ word: 'older-version' }]);
  });

  it('works for a guardian, a team with the summary scope and an emergency doctor', async () => {
    const { patient } = world;
    await world.appoint('dad');
    await world.refer('alice', 'ward', 'summary');
    await (await world.as('pat')).emergencies.allow(patient);
    await chart.keyInformation();
    const readers = [
      (await world.as('dad')).chart({ patient }),
      (await world.as('nurse')).chart({ patient }),
      (await world.as('erik')).chart({ emergency: await world.emergency('erik') }),
    ];
    for (const reader of readers)
      expect(sentencesOf(await search('cefazolin', reader))).toContain('Tolerates *cefazolin*');
    expect(await search('embolism', readers[1])).toMatchObject({ entries: [], complete: false });
  });

  it('gives a colleague the quotes of his key information, and nothing of an entry once it is withheld', async () => {
    const section = (code, text) => ({
      code: { coding: [{ system: 'http://loinc.org', code }] },
      text: { status: 'additional', div: `<div>${text}</div>` },
    });
    const sections = [section('48765-2', 'Penicillin causes hives'), section('29762-2', 'Drinks heavily')];
    await chart.create({
      resourceType: 'Composition',
      status: 'final',
      title: 'Summary',
      date: ago(0),
      section: sections,
    });
    const bob = (await world.as('bob')).chart({ grant: await share(world, ['allergy', 'medication']) });
    const { entries } = await search('hives', bob);
    expect(entries).toHaveLength(1);
    expect((await bob.records.get(entries[0].id)).hit.recordId).toEqual(entries[0].id);
    expect((await search('heavily', bob)).entries).toEqual([]);

    await chart.withhold((await search('cefazolin', bob)).entries[0].id);
    expect(await search('cefazolin', bob)).toMatchObject({ entries: [], complete: false });
  });

  it('names a scan, and loses only the records that it cannot fetch', async () => {
    const { patient, network } = world;
    await chart.addDocument(new File([pdfFile([''])], 'scan.pdf'), { title: 'Old notes' });
    const [scan] = (await chart.search({ type: 'DocumentReference', text: 'old' })).entries;
    await chart.update(scan, { ...scan.resource, description: 'Paper notes' });
    const raw = {
      ...resourceRecord(letter('', '')),
      resource: utf8('Dictated: tinnitus'),
      mediaType: 'text/plain',
    };
    await (await world.as('alice')).records.upload({ patient, records: [raw] });
    const lost = await chart.create({ resourceType: 'Encounter', period: { start: ago(0) } });
    expect(network.blocks.delete(lost.header.toString())).toBe(true);
    const client = await world.fresh('alice');
    const found = await search('embolism', client.chart({ patient }));
    expect([found.entries.length, gapsOf(found)]).toEqual([1, { unavailable: 1, 'no-text': 1 }]);
    expect(found.unreadFiles).toMatchObject([{ title: 'Old notes', isPartly: false }]);
    const input = { patient: toHex(patient), keywords: ['tinnitus'], count: 20 };
    expect(
      await recordCalls['record.buildRecordList'](fakeWorkerContext(client, 'doctor'), input),
    ).toMatchObject({
      rows: [{ mediaType: 'text/plain' }],
      isComplete: false,
      unreadFiles: [{ title: 'Old notes' }],
      proof: { unavailable: [{ category: 'encounter', count: 1 }] },
    });
  });
});

it('reads the results and reports of a laboratory that is enrolled as a device', async () => {
  using world = await World.open();
  const analyser = await world.as(await world.device('pat', 'analyser', 'laboratory'));
  const common = {
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { text: 'Blood film' },
    effectiveDateTime: ago(0),
  };
  for (const resource of [
    { ...common, resourceType: 'Observation', note: [{ text: 'Occasional schistocytes' }] },
    { ...common, resourceType: 'DiagnosticReport', conclusion: 'No schistocytes on review' },
  ])
    await analyser.createResource(resource, { patient: world.patient });
  const found = await (await world.fresh('pat')).chart().search({ text: 'schistocytes', fullText: true });
  expect([found.entries.length, found.complete]).toEqual([2, true]);
});

it('finds an allergy that its HL7 sender has ended as its entry, and not as its messages', async () => {
  using world = await World.open();
  await world.enrol();
  const chart = (await world.as('gp')).chart({ patient: world.patient });
  const message = (hour: number, ...segments: string[]): string =>
    [
      `MSH|^~\\&|PAS|EAST|||202602031${hour}00+0000||ADT^A60|M${hour}|P|2.5.1`,
      'PID|1||77^^^EAST^MR||Example^pat||19410302',
      ...segments,
    ].join('\r');
  const messages = [
    message(1, 'IAM|1|DA|^Penicillin||Rash|A'),
    message(2, 'IAM|1|DA|^Penicillin||Rash|A', 'DG1|1||^Penicillin-resistant pneumonia'),
    message(3, `IAM|1|DA|^Penicillin||Rash|U${'|'.repeat(11)}I`),
  ];
  await chart.import(new File([messages.join('\r')], 'allergies.hl7'));
  const { entries } = await chart.search({ text: 'penicillin', fullText: 'all' });
  const found = entries.map(({ resource }) =>
    resource.resourceType === 'AllergyIntolerance' ? JSON.stringify(resource) : resource.description,
  );
  expect(found.toSorted()).toEqual([
    expect.stringMatching(/^ADT A60.*DG1/),
    expect.stringContaining('"inactive"'),
  ]);
});
