/** Results that the programs of earlier releases stored, and what the migration makes of them. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '#base';
import { Options } from '#cli';
import { toHex, utf8 } from '#crypto';
import { at, LOINC, objectsOf, parseResource, type Resource } from '#client/clinical';
import type { Chart, PhrClient } from '#client/sdk';
import { migrateAtFirstStart } from '../../../../cli/commands/fhir/first-start.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient, releasedSdk, type InstalledRelease } from '../../../support/released-programs.ts';
import { filed } from '../../servers/hl7/filed-chart.ts';
import { adt, obr, obx, pid, potassium } from '../../servers/hl7/messages.ts';
import { hl7Time, openHospital } from '../support/hospital.ts';
import { changed, report, result, type Fact } from './result-routes.ts';
import { ago, blankDevice } from './support.ts';

const POTASSIUM = ['2823-3', 'Potassium'] as const;
const NORMAL = result(POTASSIUM, '4.2', 'mmol/L', ['3.5', '5.1']);
const named = (text: string, fact: Fact): Fact => changed(fact, { code: { text } });
const EVERYTHING = { sinceMs: 0 };

/** Stores each fact under its name, as that release's FHIR server did: with keywords from the raw numbers. */
async function store(world: World, release: InstalledRelease, facts: Record<string, Fact>, days = 0.1) {
  const { sdk } = await releasedSdk(release);
  const records = Object.entries(facts).map(([id, fact]) => {
    const resource = { ...fact.fhir(ago(days)), id };
    return sdk.resourceRecord(resource, { bytes: utf8(JSON.stringify(resource)) });
  });
  const writer = await releasedClient(release, world, 'partner');
  return await writer.records.upload({ patient: world.patient, records });
}

/** The resources of each kind of item, on a new device. */
async function worklistOf(world: World): Promise<Record<string, Resource[]>> {
  const gp = await blankDevice(world, 'gp');
  const { items, complete } = await gp.worklist.list();
  expect(complete).toBe(true);
  const categories = ['laboratory', 'vital-signs', 'imaging', 'procedure', 'document', 'other'] as const;
  const { hits } = await gp.records.search({ patient: world.patient, categories, keywords: '*' });
  const found: Record<string, Resource[]> = {};
  for (const { kind, records = [] } of items) {
    const own = hits.filter(({ recordId }) => records.some((id) => toHex(id) === toHex(recordId)));
    const opened = await gp.records.openAll(own);
    found[kind] = [...(found[kind] ?? []), ...opened.map(({ resource }) => parseResource(resource))];
  }
  return found;
}

const idsOn = async (world: World): Promise<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(await worklistOf(world)).map(([kind, resources]) => [
      kind,
      resources
        .map(({ id }) => String(id))
        .toSorted()
        .join(' '),
    ]),
  );

async function openPractice(): Promise<World> {
  const world = await World.open();
  await world.enrol();
  return world;
}

it('lists what 0.9.0 missed, once, and nothing that is normal, old or already listed', async () => {
  using world = await openPractice();
  await store(world, '0.9.0', {
    zero: result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0']),
    placeholder: result(POTASSIUM, '7.1', 'mmol/L', ['3.5', '999']),
    histology: report({ coding: [{ code: 'SP' }] }, 'SP', 'Invasive carcinoma'),
    kinase: named('Creatine Kinase, Total', result(POTASSIUM, '24000', 'U/L', ['30', '200.0'])),
    pulse: changed(result(POTASSIUM, '180', '/min', ''), {
      category: [{ coding: [{ code: 'vital-signs' }] }],
      code: {
        coding: [
          { system: LOINC, code: '8716-3' },
          { system: 'urn:flowsheet', code: '8' },
        ],
        text: 'Pulse',
      },
    }),
    normal: NORMAL,
    listed: result(POTASSIUM, '5.7', 'mmol/L', ['3.5', '5.1'], 'H'),
  });
  await store(world, '0.9.0', { history: result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0']) }, 800);
  const before = (await worklistOf(world))['results']!.map(({ id }) => id);
  expect(before).toContain('listed');
  expect(before).not.toContain('zero');

  const gp = await world.fresh('gp');
  expect(await gp.worklist.migrateResults({ sinceMs: world.now + DAY_MS })).toMatchObject({ listed: 0 });
  expect(await gp.worklist.migrateResults(EVERYTHING)).toEqual({
    patients: 1,
    listed: 6 - before.length,
    corrected: 0,
    unchecked: [],
  });
  expect(await idsOn(world)).toEqual({ results: 'histology kinase listed placeholder pulse zero' });

  const [item] = (await gp.worklist.list()).items;
  await gp.worklist.acknowledge(item!);
  expect(await (await world.fresh('partner')).worklist.migrateResults(EVERYTHING)).toMatchObject({
    listed: 0,
  });
  expect(await idsOn(world)).toEqual({});
});

it('lists a comment that 0.10.0 missed, and nothing that a doctor has seen or that only today’s limits mark', async () => {
  using world = await openPractice();
  const { patient } = world;
  const [seen] = await store(world, '0.10.0', {
    seen: result(POTASSIUM, '7.1', 'mmol/L', ['3.5', '5.1']),
    comment: changed(NORMAL, { note: [{ text: 'Blasts seen' }] }),
    inr: result(['6301-6', 'INR'], '2.9', '', ['2', '3']),
    specimen: { fhir: () => ({ resourceType: 'Specimen', type: { text: 'Urine' } }) },
    urine: changed(named('Potassium', result(POTASSIUM, '12', 'mmol/L', '', 'N')), {
      specimen: { reference: 'Specimen/specimen' },
    }),
  });
  const released = await releasedClient('0.10.0', world, 'gp');
  await released.alerts.acknowledge(patient, [seen!.recordId]);
  const { hits } = await released.records.search({ patient, categories: ['laboratory'], keywords: '*' });
  await released.records.label(
    hits.filter(({ recordId }) => toHex(recordId) === toHex(seen!.recordId)),
    [],
  );
  for (const item of (await released.worklist.list()).items) await released.worklist.acknowledge(item);
  await released.alerts.setLimits(patient, { limits: { '6301-6': { low: null, high: 2.5 } } });

  await (await world.fresh('gp')).worklist.migrateResults(EVERYTHING);
  expect(await idsOn(world)).toEqual({ results: 'comment' });
  expect((await released.worklist.list()).items).toMatchObject([{ kind: 'results' }]);
});

async function importMessage(client: PhrClient, patient: Uint8Array, ...segments: string[]): Promise<void> {
  const header = `MSH|^~\\&|LAB|EAST|||${hl7Time(ago(1))}+0100||ORU^R01|M1|P|2.5.1`;
  const text = [header, 'PID|1||77^^^EAST^MR||Example^pat||19410302', ...segments].join('\r');
  const { sdk } = await releasedSdk('0.9.0');
  await client.chart({ patient }).import(sdk.blobSource(new File([text], 'results.hl7')));
}

it('restores the specimen and the organism that 0.9.0 lost, unless a clinician has changed the result', async () => {
  using world = await openPractice();
  const { patient } = world;
  const released = await releasedClient('0.9.0', world, 'partner');
  const time = hl7Time(ago(2));
  await importMessage(
    released,
    patient,
    `OBR|1||A1|UE^Electrolytes|||${time}||||||||U^Urine`,
    'OBX|1|NM|K^Potassium||42.0|mmol/L|||||F',
    'OBX|2|NM|NA^Sodium||18|mmol/L|||||F',
    `OBR|2||A2|UC^Culture|||${time}`,
    'OBX|1|CE|ORG^Organism|1|HG^Heavy growth||||||F',
    'OBX|2|CE|ORG^Organism|1|ECOL^Escherichia coli||||||F',
    `OBR|3||A2|SENS^Sensitivities|||${time}${'|'.repeat(19)}ORG&Organism^1|||^A2`,
    'OBX|1|ST|CIP^Ciprofloxacin|1|R|||R|||F',
  );
  const gp = await world.fresh('gp');
  const read = async (): Promise<string[]> => {
    const { entries } = await (await world.fresh('gp')).chart({ patient }).search({ type: 'Observation' });
    const describe = ({ code, specimen, derivedFrom }: Resource): string =>
      [at(code, 'coding', 'code'), at(specimen, 'display'), at(derivedFrom, 'display')]
        .filter(Boolean)
        .join(': ');
    return entries.map(({ resource }) => describe(resource!)).toSorted();
  };
  expect(await read()).toEqual(['CIP: Heavy growth', 'K: U', 'NA: U', 'ORG', 'ORG']);
  const [sodium] = (await gp.chart({ patient }).search({ type: 'Observation', text: 'sodium' })).entries;
  await gp.chart({ patient }).update(sodium!, { ...sodium!.resource!, specimen: { display: 'Serum' } });
  for (const item of (await gp.worklist.list()).items) await gp.worklist.acknowledge(item);

  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ corrected: 2, unchecked: [] });
  expect(await read()).toEqual(['CIP: Escherichia coli', 'K: Urine', 'NA: Serum', 'ORG', 'ORG']);
  const { results, ...others } = await worklistOf(world);
  expect([results!.map(({ code }) => at(code, 'coding', 'code')).toSorted(), others]).toEqual([
    ['CIP', 'K'],
    {},
  ]);
  const { hits } = await gp.records.search({ patient, categories: ['laboratory'], keywords: 'potassium' });
  const texts = (await gp.records.openAll(hits)).map(({ resource }) => new TextDecoder().decode(resource));
  expect(texts).toEqual([expect.stringContaining(':42.0'), expect.stringContaining(':42.0')]);
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it('gives results the unit that 0.9.0 did not read, and lists no normal one for it', async () => {
  using world = await openPractice();
  const { patient } = world;
  await importMessage(
    await releasedClient('0.9.0', world, 'partner'),
    patient,
    `OBR|1||A1|UE^Electrolytes|||${hl7Time(ago(2))}`,
    'OBX|1|NM|2823-3^Potassium^LN||7.1|MMOL^mmol/L^L||N|||F',
    'OBX|2|NM|2951-2^Sodium^LN||140|MMOL^mmol/L^L|135-145||||F',
    'OBX|3|NM|2075-0^Chloride^LN||118|MMOL^mmol/L^L|98-107|H|||F',
  );
  const gp = await world.fresh('gp');
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ unchecked: [] });
  const { entries } = await gp.chart({ patient }).search({ type: 'Observation' });
  expect(entries.map(({ resource }) => at(resource, 'valueQuantity', 'unit'))).toEqual(
    Array(3).fill('mmol/L'),
  );
  const { results, ...others } = await worklistOf(world);
  expect(others).toEqual({});
  expect(results!.map(({ code }) => at(code, 'text')).toSorted()).toEqual(['Chloride', 'Potassium']);
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it('takes from a susceptibility the organism that 0.9.0 only guessed', async () => {
  using world = await openPractice();
  const { patient } = world;
  const lines = [
    'R1^Result 1||Escherichia coli',
    'CIP^Ciprofloxacin||R',
    'R2^Result 2||VRE',
    'LZD^Linezolid||S',
  ];
  await importMessage(
    await releasedClient('0.9.0', world, 'partner'),
    patient,
    `OBR|1||A1|WC^Wound culture|||${hl7Time(ago(2))}`,
    ...lines.map((line, i) => `OBX|${i + 1}|ST|${line}||||||F`),
  );
  const gp = await world.fresh('gp');
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ corrected: 1 });
  const { entries } = await gp.chart({ patient }).search({ type: 'Observation' });
  const linked = entries.filter(({ resource }) => at(resource, 'derivedFrom') !== undefined);
  expect(linked.map(({ resource }) => at(resource, 'code', 'text'))).toEqual(['Ciprofloxacin']);
});

const pdf = (text: string): string => `^AP^PDF^Base64^${btoa(`%PDF-1.4\n${text}\n%%EOF`)}`;
const CARCINOMA = 'TX|DX^Diagnosis|A|Invasive ductal carcinoma.||||||F';
const BENIGN = 'TX|DX^Diagnosis|B|Benign breast tissue.||||||F';

/** Has 0.10.0 import one more message about the same biopsy. */
async function importBiopsy(world: World, hour: number, answer: string): Promise<void> {
  const collected = new Date(world.network.genesis.timeMs - 2 * DAY_MS).toISOString().slice(0, 10);
  const day = hl7Time(collected);
  const text = [
    `MSH|^~\\&|LAB|EAST|||${day}${hour}00+0100||ORU^R01|M${hour}|P|2.5.1`,
    'PID|1||77^^^EAST^MR||Example^pat||19410302',
    `OBR|1||H1|H^Histology|||${day}0800${'|'.repeat(18)}F`,
    `OBX|1|${answer}`,
  ].join('\r');
  const [released, { sdk }] = [await releasedClient('0.10.0', world, 'partner'), await releasedSdk('0.10.0')];
  await released.chart({ patient: world.patient }).import(sdk.blobSource(new File([text], `${hour}.hl7`)));
}

async function findingsIn(chart: Chart): Promise<unknown[]> {
  const { entries } = await chart.search({ type: 'Observation' });
  const standing = entries.filter(({ resource }) => resource!['status'] !== 'entered-in-error');
  return standing.map(({ resource }) => String(resource!['valueString'])).toSorted();
}

it('restores a diagnosis that 0.10.0 removed for a second specimen', async () => {
  using world = await openPractice();
  await importBiopsy(world, 10, CARCINOMA);
  await importBiopsy(world, 12, BENIGN);
  const gp = await world.fresh('gp');
  const chart = gp.chart({ patient: world.patient });
  for (const item of (await gp.worklist.list()).items) await gp.worklist.acknowledge(item);
  expect(await findingsIn(chart)).toEqual(['Benign breast tissue.']);

  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ corrected: 1, unchecked: [] });
  expect(await findingsIn(chart)).toEqual(['Benign breast tissue.', 'Invasive ductal carcinoma.']);
  expect(await worklistOf(world)).toMatchObject({ results: [{ valueString: 'Invasive ductal carcinoma.' }] });
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it('restores a PDF that 0.10.0 removed for a second one', async () => {
  using world = await openPractice();
  await importBiopsy(world, 10, `ED|R^Report||${pdf('left')}||||||F`);
  await importBiopsy(world, 12, `ED|R^Report|1|${pdf('right')}||||||F`);
  const gp = await world.fresh('gp');
  const files = async (): Promise<unknown> =>
    (await gp.chart({ patient: world.patient }).search({ type: 'DiagnosticReport' })).entries.map(
      ({ resource }) =>
        objectsOf(resource!['presentedForm']).map(({ data }) => atob(String(data)).split('\n')[1]),
    );
  expect(await files()).toEqual([['right']]);
  await gp.worklist.migrateResults(EVERYTHING);
  expect(await files()).toEqual([['left', 'right']]);
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it.each(['erased', 'withheld'] as const)(
  'shows a colleague no PDF that was %s after its removal',
  async (fate) => {
    using world = await World.open(7);
    await world.enrol();
    const { patient } = world;
    await world.claim();
    await importBiopsy(world, 10, `ED|R^Report||${pdf('left')}||||||F`);
    const released = await releasedClient('0.10.0', world, 'pat');
    const [first] = (await released.chart({ patient }).search({ type: 'Observation' })).entries;
    const [firstReport] = (await released.chart({ patient }).search({ type: 'DiagnosticReport' })).entries;
    await importBiopsy(world, 12, `ED|R^Report|1|${pdf('right')}||||||F`);
    const gp = await world.fresh('gp');
    const chart = gp.chart({ patient });
    if (fate === 'erased') await released.erasure.erase(patient, [first!.id, firstReport!.id]);
    else {
      const { entries } = await chart.search({ type: 'Observation' });
      await chart.withhold(entries.find(({ resource }) => resource!['id'] === first!.resource!['id'])!);
    }
    const terms = {
      categories: ['laboratory', 'procedure', 'other'],
      expiresAtMs: world.now + DAY_MS,
    } as const;
    const { grant } = await chart.share({ ...terms, delegate: await world.id('bob') });

    expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ unchecked: [] });
    const shared = await (await world.fresh('bob')).chart({ grant }).search({ type: 'DiagnosticReport' });
    const files = shared.entries.flatMap(({ resource }) => objectsOf(resource!['presentedForm']));
    expect(files.map(({ data }) => atob(String(data))).join()).not.toContain('left');
  },
);

it.each(['corrected', 'erased', 'edited', 'struck', 'withheld'] as const)(
  'shows a colleague no removed diagnosis that was %s',
  async (fate) => {
    using world = await World.open(7);
    await world.enrol();
    const { patient } = world;
    await world.claim();
    await importBiopsy(world, 10, CARCINOMA);
    const released = (await releasedClient('0.10.0', world, fate === 'erased' ? 'pat' : 'gp')).chart({
      patient,
    });
    const [first] = (await released.search({ type: 'Observation' })).entries;
    if (fate === 'erased') await released.erase([first!]);
    if (fate === 'edited')
      await released.update(first!, { ...first!.resource!, valueString: 'In situ only.' });
    if (fate === 'struck') await released.update(first!, { ...first!.resource!, status: 'entered-in-error' });
    if (fate === 'withheld') await released.withhold(first!);
    await importBiopsy(
      world,
      12,
      fate === 'corrected' ? 'TX|DX^Diagnosis||Benign breast tissue.||||||C' : BENIGN,
    );
    const gp = await world.fresh('gp');
    const terms = {
      categories: ['laboratory', 'procedure', 'other'],
      expiresAtMs: world.now + DAY_MS,
    } as const;
    const { grant } = await gp.chart({ patient }).share({ ...terms, delegate: await world.id('bob') });

    expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ unchecked: [] });
    const invasive = 'Invasive ductal carcinoma.';
    expect(await findingsIn((await world.fresh('bob')).chart({ grant }))).not.toContain(invasive);
    expect((await findingsIn(gp.chart({ patient }))).includes(invasive)).toBe(fate === 'withheld');
  },
);

const CORRECTION = adt(10, 'A08', pid(), obr(), obx({ 5: '4.6', 11: 'C' }));

/** Stores a potassium of 4.1, and a correction that the feed converted without the first message's report. */
async function missCorrection(world: World, correction: string): Promise<PhrClient> {
  const resources = [filed(potassium(9, 'F', '4.1')), filed(correction)]
    .flatMap((chart) => [...chart.resources.values()])
    .filter(({ resourceType }) => resourceType !== 'Patient');
  const { sdk } = await releasedSdk('0.10.0');
  const released = await releasedClient('0.10.0', world, 'partner');
  const records = resources.map((one) => sdk.resourceRecord(one));
  await released.records.upload({ patient: world.patient, records });
  return released;
}

it('lists a result whose correction is restricted, and shows a colleague nothing of that message', async () => {
  using world = await openPractice();
  await missCorrection(world, CORRECTION.replace('||ADT', '|R|ADT'));
  const gp = await world.fresh('gp');
  const chart = gp.chart({ patient: world.patient });
  // Today's code has written the current version before the migration runs.
  const [entry] = (await chart.search({ type: 'Observation' })).entries;
  await chart.update(entry!, { ...entry!.resource!, note: [{ text: 'Seen' }] });
  const terms = { categories: ['laboratory', 'encounter'], expiresAtMs: world.now + DAY_MS } as const;
  const { grant } = await chart.share({ ...terms, delegate: await world.id('bob') });

  await gp.worklist.migrateResults(EVERYTHING);
  const note = [
    { text: 'Seen' },
    { text: expect.stringContaining('a correction was sent, but not applied') },
  ];
  expect(await worklistOf(world)).toMatchObject({ results: [{ valueQuantity: { value: 4.1 }, note }] });
  const { entries } = await (await world.fresh('bob')).chart({ grant }).search({});
  const shared = JSON.stringify(entries.map(({ resource }) => resource));
  expect(shared).toContain('may be outdated');
  expect(shared).not.toMatch(/"value":4\.6|ADT|DocumentReference/);
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it.each([
  ['applies a correction that the feed missed in an ADT message', undefined],
  ['prefers a doctor’s correction to one that the feed missed', 4.3],
])('%s', async (_, typed) => {
  using world = await openPractice();
  const { patient } = world;
  const released = await missCorrection(world, CORRECTION);
  const [entry] = (await released.chart({ patient }).search({ type: 'Observation' })).entries;
  if (typed)
    await released
      .chart({ patient })
      .update(entry!, { ...entry!.resource!, valueQuantity: { value: typed } });

  const gp = await world.fresh('gp');
  await gp.worklist.migrateResults(EVERYTHING);
  const { entries } = await gp.chart({ patient }).search({ text: 'potassium', type: 'Observation' });
  expect(entries.map(({ resource }) => at(resource, 'valueQuantity', 'value'))).toEqual([typed ?? 4.6]);
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it('brings a blood group that 0.10.0 stored as "Grp" to the first screen', async () => {
  using world = await openPractice();
  const answer = (text: string): Fact =>
    changed(NORMAL, {
      code: { text },
      valueQuantity: undefined,
      referenceRange: undefined,
      valueString: 'O Rh negative',
    });
  await store(world, '0.10.0', { group: answer('Grp') }, 800);
  const shown = async (): Promise<string> =>
    JSON.stringify(await (await world.fresh('gp')).chart({ patient: world.patient }).keyInformation());
  expect(await shown()).not.toContain('O Rh negative');
  const gp = await world.fresh('gp');
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 1 });
  expect(await shown()).toContain('O Rh negative');
  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 0 });
});

it('keeps a withheld result out of a share, and shows the colleague the others', async () => {
  using world = await openPractice();
  const { patient } = world;
  const high = result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0']);
  await store(world, '0.9.0', {
    shared: high,
    withheld: result(['2951-2', 'Sodium'], '147', 'mmol/L', ['135', '145.0']),
  });
  const gp = await world.fresh('gp');
  const chart = gp.chart({ patient });
  const terms = { categories: ['laboratory'], expiresAtMs: world.now + DAY_MS } as const;
  const { grant } = await chart.share({ ...terms, delegate: await world.id('bob') });
  await chart.withhold((await chart.search({ text: 'sodium' })).entries[0]!);

  expect(await gp.worklist.migrateResults(EVERYTHING)).toMatchObject({ listed: 2 });
  const bob = await world.fresh('bob');
  expect((await bob.chart({ grant }).search({})).entries).toMatchObject([{ resource: { id: 'shared' } }]);
  expect((await bob.alerts.toReview({ grant })).marked).toHaveLength(1);
});

it('names a chart that it cannot open', async () => {
  using world = await openPractice();
  const query = { ...EVERYTHING, patient: world.patient };
  expect((await (await world.fresh('erik')).worklist.migrateResults(query)).unchecked).toEqual([
    { patient: world.patient, code: 'no-access' },
  ]);
});

it('runs at a server’s first start only, and does nothing for a patient’s own server', async () => {
  using world = await openPractice();
  await store(world, '0.9.0', { zero: result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0']) });
  const stateDir = mkdtempSync(join(tmpdir(), 'phr-migration-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const err = vi.fn();
  const context = {
    options: new Options({}, '.'),
    io: { stateDir, err, signal: new AbortController().signal },
  };
  await migrateAtFirstStart(await world.fresh('dad'), context);
  expect(readdirSync(stateDir)).toEqual([]);

  const team = await world.team('practice');
  await (await world.as('gp')).teams.addMembers(team, [await world.id('desk')], { job: 'program' });
  const server = await world.fresh('desk');
  const migrate = vi.spyOn(server.worklist, 'migrateResults');
  await migrateAtFirstStart(server, context);
  await migrateAtFirstStart(server, context);
  expect(migrate).toHaveBeenCalledOnce();
  expect(err.mock.calls).toEqual([[expect.stringContaining('"listed":1')]]);
  expect(await idsOn(world)).toEqual({ results: 'zero' });
});

it('needs no migration for searches, trends and the FHIR server', async () => {
  using world = await openPractice();
  const { patient } = world;
  const containing = (...facts: Fact[]): Fact => ({
    fhir: (date) => ({
      ...report({ coding: [{ code: 'LAB' }] }, '', 'Fasting').fhir(date),
      contained: facts.map((fact, i) => ({ ...fact.fhir(date), id: `r${i}` })),
      result: facts.map((_, i) => ({ reference: `#r${i}` })),
    }),
  });
  const zero = result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0']);
  await store(world, '0.9.0', { zero, normal: NORMAL }, 3);
  await store(world, '0.9.0', { inside: containing(NORMAL) }, 2);
  await store(world, '0.9.0', {
    order: { fhir: () => ({ resourceType: 'MedicationOrder', status: 'active' }) },
  });
  await store(world, '0.10.0', { unit: result(['718-7', 'Hb'], '5.1', 'gms/dl', ['12', '16']) });
  const gp = await world.fresh('gp');
  const others = Array.from({ length: 60 }, (_, i) =>
    result([`${9000 + i}-1`, 'Other'], '1', '', ['0', '2']),
  );
  const long = await gp.createResource(
    { ...containing(...others, NORMAL).fhir(ago(1)), id: 'long' },
    { patient },
  );

  const search = async (text: string): Promise<unknown[]> => {
    const { entries, complete } = await gp.chart({ patient }).search({ text });
    return [...entries.map(({ resource }) => String(resource!['id'])).toSorted(), complete];
  };
  expect(await search('abnormal')).toEqual(['unit', 'zero', true]);
  expect(await search('critical')).toEqual(['unit', true]);
  expect(await search('loinc:2823-3')).toEqual(['inside', 'long', 'normal', 'zero', true]);

  const [first] = (await gp.chart({ patient }).search({ text: 'potassium high' })).entries;
  const page = benchWorkerContext(await world.fresh('gp'));
  const trend = await recordCalls['record.getTrend'](page, {
    patient: toHex(patient),
    record: toHex(first!.id),
  });
  expect(trend.histories[0]!.results).toHaveLength(4);
  expect(trend.histories[0]!.results[0]!.record).toBe(toHex(long.recordId));

  await using hospital = await openHospital(gp, patient);
  expect((await hospital.get('MedicationRequest?status=active')).body).toMatchObject({ total: 1 });
});
