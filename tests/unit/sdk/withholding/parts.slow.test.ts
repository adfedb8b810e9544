/** Puts a word of its own behind every kind of link from an entry to a part, and looks for it after each act. */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { OWNER_TYPES, partLinksOf, type PartType } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { releasedClient } from '../../../support/released-programs.ts';
import { diagonal } from '../../../tier.ts';
import { bundle, everyWord, found, openScene, RESTRICTED, wordsIn } from './scene.ts';
import { eraseEntry } from '../support/erasure.ts';

const [DAY, EARLIER] = ['2026-03-10T09:00:00Z', '2025-11-10T09:00:00Z'];
const LABORATORY = [{ coding: [{ code: 'laboratory' }] }];

const binary = (word: string) => ({ resourceType: 'Binary', contentType: 'text/plain', data: btoa(word) });
const result = (text: string, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  category: LABORATORY,
  code: { text },
  valueString: 'Detected',
  effectiveDateTime: EARLIER,
  ...more,
});
const drug = (text: string, more = {}) => ({ resourceType: 'Medication', code: { text }, ...more });
const specimen = (text: string) => ({ resourceType: 'Specimen', type: { text }, receivedTime: DAY });
const media = (content) => ({ resourceType: 'Media', status: 'completed', createdDateTime: DAY, content });
const report = (more) => ({
  resourceType: 'DiagnosticReport',
  status: 'final',
  code: { text: 'Report' },
  effectiveDateTime: DAY,
  ...more,
});
const order = (more) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  authoredOn: DAY,
  ...more,
});
const message = (payload) => ({
  resourceType: 'Communication',
  status: 'completed',
  sent: DAY,
  payload: [payload],
});

/** Builds an entry from its word, with functions that store a part and return a Reference or an Attachment. */
type Link = (
  word: string,
  to: (part: object) => object,
  file: (part: object) => object,
) => { resourceType: string };

/** The ways to each type of part. */
const LINKS: Record<PartType, Record<string, Link>> = {
  Observation: {
    "a report's result": (word, to) => report({ result: [to(result(word))] }),
    "a panel's member": (word, to) =>
      report({ result: [to(result('Panel', { valueString: undefined, hasMember: [to(result(word))] }))] }),
  },
  Media: {
    "an image's file": (word, to, file) => report({ media: [{ link: to(media(file(binary(word)))) }] }),
  },
  ImagingStudy: {
    "a report's study": (description, to) =>
      report({
        imagingStudy: [to({ resourceType: 'ImagingStudy', status: 'available', started: DAY, description })],
      }),
  },
  Specimen: {
    "a report's specimen": (word, to) => report({ specimen: [to(specimen(word))] }),
    "a result's specimen": (word, to) =>
      result('Swab', { effectiveDateTime: DAY, specimen: to(specimen(word)) }),
  },
  Binary: {
    "a report's file": (word, _, file) => report({ presentedForm: [file(binary(word))] }),
    "a document's file": (word, _, file) => ({
      resourceType: 'DocumentReference',
      status: 'current',
      date: DAY,
      content: [{ attachment: file(binary(word)) }],
    }),
    "a message's attachment": (word, _, file) => message({ contentAttachment: file(binary(word)) }),
    "a message's reference": (word, to) => message({ contentReference: to(binary(word)) }),
    "an answer's file": (word, _, file) => ({
      resourceType: 'QuestionnaireResponse',
      status: 'completed',
      authored: DAY,
      item: [{ linkId: '1', answer: [{ valueAttachment: file(binary(word)) }] }],
    }),
    "a body site's image": (word, _, file) => ({
      resourceType: 'BodyStructure',
      description: 'Lesion',
      image: [file(binary(word))],
    }),
    "a contained image's file": (word, _, file) =>
      report({
        contained: [{ id: 'i', ...media(file(binary(word))) }],
        media: [{ link: { reference: '#i' } }],
      }),
  },
  Medication: {
    "a prescription's drug": (word, to) => order({ medicationReference: to(drug(word)) }),
    "a drug's ingredient": (word, to) =>
      order({
        medicationReference: to(drug('Mixture', { ingredient: [{ itemReference: to(drug(word)) }] })),
      }),
    "a contained drug's ingredient": (word, to) =>
      order({
        medicationReference: { reference: '#m' },
        contained: [{ id: 'm', ...drug('Cream', { ingredient: [{ itemReference: to(drug(word)) }] }) }],
      }),
    "a plan's drug": (word, to) => ({
      resourceType: 'CarePlan',
      status: 'active',
      intent: 'plan',
      created: DAY,
      activity: [{ detail: { status: 'scheduled', productReference: to(drug(word)) } }],
    }),
  },
};

const CASES = Object.entries(LINKS)
  .flatMap(([type, links]) => Object.entries(links).map(([name, link]) => ({ type, name, link })))
  .map((one, i) => ({ ...one, word: `zq${String.fromCodePoint(97 + i)}` }));
const wordsOf = (...types: string[]): string =>
  CASES.flatMap(({ type, word }) => (types.includes(type) ? word : [])).join(' ');

const BASE = 'https://north.example/fhir';
const urn = (n: number): string => `urn:uuid:0a1b2c3d-0000-4000-8000-${String(n).padStart(12, '0')}`;
const SPELLINGS = {
  'short ids': (type, n) => ({ id: `${n}`, reference: `${type}/${n}` }),
  'versioned URLs': (type, n) => ({
    id: `${n}`,
    fullUrl: `${BASE}/${type}/${n}`,
    reference: `${BASE}/${type}/${n}/_history/1`,
  }),
  URNs: (_, n) => ({ fullUrl: urn(n), reference: urn(n) }),
};
const spellings = (row: number) => diagonal(Object.keys(SPELLINGS), row);

/** An export with every case. Each entry has its case's number as its language. */
function exportOf(spelling: string, meta = {}) {
  const entry: object[] = [];
  const to = (resource) => {
    const { id, fullUrl, reference } = SPELLINGS[spelling](resource.resourceType, entry.length);
    entry.push({ fullUrl, resource: { ...resource, id, meta: { versionId: '1', ...resource.meta } } });
    return { reference };
  };
  const file = (resource) => ({ contentType: 'text/plain', url: to(resource).reference });
  for (const [i, { link, word }] of CASES.entries())
    to({ ...link(word, to, file), language: `x-${i}`, meta });
  return { resourceType: 'Bundle', type: 'collection', entry };
}

const entriesOf = async (chart: Chart) =>
  (await chart.search()).entries.filter(({ resource }) => String(resource['language']).startsWith('x-'));

it('follows each link only from the types that are searched for it', () => {
  for (const { type, link, name } of CASES) {
    const to = ({ resourceType }) => ({ reference: `${resourceType}/1` });
    const entry = link('', to, (part) => ({ url: to(part).reference }));
    expect(
      partLinksOf(entry).map((one) => one.type),
      name,
    ).toContain(type);
    expect(OWNER_TYPES[type], name).toContain(entry.resourceType);
  }
});

describe('the parts of an entry', () => {
  it.each(spellings(0))('leave and rejoin a share with it, by %s', async (spelling) => {
    using scene = await openScene();
    await scene.own.import(exportOf(spelling));
    const { shared } = await scene.share();
    const all = wordsOf(...Object.keys(LINKS));
    expect(await everyWord(shared)).toBe(all);
    const entries = await entriesOf(scene.own);
    for (const { id } of entries) await scene.own.withhold(id);
    expect(await everyWord(shared)).toBe('');
    for (const { id } of entries) await scene.own.stopWithholding(id);
    expect(await everyWord(shared)).toBe(all);
  });

  it.each(spellings(1))('follow its label, by %s', async (spelling) => {
    using scene = await openScene();
    await scene.own.import(exportOf(spelling, RESTRICTED));
    expect(await everyWord((await scene.share()).shared)).toBe('');
  });

  it.each(spellings(2))('are erased with it, or else listed, by %s', async (spelling) => {
    using scene = await openScene();
    const { own } = scene;
    await own.import(exportOf(spelling));
    const { shared } = await scene.share();
    const listed = { part: [] as object[], drug: [] as object[] };
    for (const { id } of await entriesOf(own)) {
      const planned = await own.erase(id, { dryRun: true });
      const { kept, complete } = await own.erase(id);
      expect([planned.kept, complete]).toEqual([kept, true]);
      for (const { id: part, kind } of kept)
        listed[kind].push(JSON.parse(new TextDecoder().decode((await own.records.get(part)).resource)));
    }
    const separate = ['Observation', 'Media', 'ImagingStudy', 'Specimen'];
    expect(wordsIn(listed.part)).toBe(wordsOf(...separate));
    expect(wordsIn(listed.drug)).toBe(wordsOf('Medication'));
    expect(await everyWord(scene.world.network.client(scene.pat.keys).chart())).toBe(
      wordsOf(...separate, 'Medication'),
    );
    for (const chart of [shared, (await scene.share()).shared])
      expect(await everyWord(chart)).toBe(wordsOf(...separate));
  });

  it.each(spellings(2))(
    'stay erased when a file that 0.7.0 imported comes again, by %s',
    async (spelling) => {
      using scene = await openScene();
      const { own } = scene;
      await (await releasedClient('0.7.0', scene.world, 'pat')).chart().import(exportOf(spelling));
      const messages = (await entriesOf(own)).filter(
        ({ resource }) => resource.resourceType === 'Communication',
      );
      for (const { id } of messages) await own.erase(id);
      const before = await everyWord(own);
      expect(before.split(' ')).toHaveLength(CASES.length - 2);
      expect(await own.import(exportOf(spelling))).toMatchObject({ stored: 0 });
      expect(await everyWord(own)).toBe(before);
    },
  );
});

describe('a drug', () => {
  const METHADONE = { ...drug('zqmethadone'), id: 'm' };
  const prescription = (id: string) => order({ id, medicationReference: { reference: 'Medication/m' } });
  const named = async (chart: Chart, id: string) =>
    (await chart.search({ type: 'MedicationRequest' })).entries.find(({ resource }) => resource['id'] === id)!
      .id;
  const listOf = async (chart: Chart) =>
    wordsIn((await chart.keyInformation()).sections.find(({ id }) => id === 'drugs')!.lines);

  it('leaves no gap in a share when its prescription is erased, and names a later one', async () => {
    using scene = await openScene();
    const { own, doctors } = scene;
    await own.import(bundle(prescription('first'), METHADONE));
    const { shared } = await scene.share();
    await own.erase(await named(own, 'first'));
    expect(await found(shared, { categories: ['medication'] })).toEqual({ words: '', complete: true });
    expect(await scene.entry('zqmethadone')).toMatchObject({ isWithheld: true });
    await doctors.import(bundle(prescription('first'), METHADONE));
    expect(await everyWord((await scene.share()).shared)).toBe('');

    await doctors.import(bundle(prescription('second'), METHADONE));
    for (const chart of [own, shared]) expect(await listOf(chart)).toBe('zqmethadone');
    await eraseEntry(scene.world.network, own, await named(own, 'second'));
    expect(await everyWord(shared)).toBe('');

    // The ledger now has the mark as her own choice, so only she can lift it.
    await doctors.import(bundle(prescription('third'), METHADONE));
    await own.stopWithholding(await named(own, 'third'));
    expect(await listOf(shared)).toBe('zqmethadone');
  });

  it('stays shared while a shared entry needs it, and not for a withheld one', async () => {
    using scene = await openScene();
    const { own } = scene;
    await own.import(bundle(...['a', 'b', 'c'].map(prescription), METHADONE));
    const { shared } = await scene.share();
    const id = toHex((await scene.entry('zqmethadone')).id);
    const erase = async (name: string) =>
      (await own.erase(await named(own, name))).kept.map((one) => [toHex(one.id), one.kind]);
    await own.withhold(await named(own, 'c'));
    expect([await erase('a'), await listOf(shared)]).toEqual([[[id, 'part']], 'zqmethadone']);
    expect([await erase('b'), await everyWord(shared)]).toEqual([[[id, 'drug']], '']);
    expect(await listOf(own)).toBe('zqmethadone');
  });

  it('is not called withheld before the network can withhold anything', async () => {
    using scene = await openScene(5);
    await scene.own.import(bundle(prescription('a'), METHADONE));
    expect((await scene.own.erase(await named(scene.own, 'a'))).kept).toMatchObject([{ kind: 'part' }]);
  });
});

it('keeps a specimen in shares while a shared result needs it', async () => {
  using scene = await openScene();
  const tested = (id: string) =>
    result(id, { id, effectiveDateTime: DAY, specimen: { reference: 'Specimen/s' } });
  await scene.own.import(bundle(tested('zqdrugs'), tested('zqglucose'), { ...specimen('zqurine'), id: 's' }));
  await scene.own.withhold(await scene.entry('zqdrugs'));
  expect(await everyWord((await scene.share()).shared)).toBe('zqglucose zqurine');
});
