/** Every export, by every kind of reader, is valid FHIR and tells other software what the exporter's key information says. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { CATEGORIES, ndjsonOf } from '#client/clinical';
import { emptyProfile } from '#client/sdk';
import { EXPORT_FORMATS, runExport } from '../../../cli/commands/export/run.ts';
import { FileSpool } from '../../../cli/commands/export/spool.ts';
import { releasedClientOf } from '../../support/released-programs.ts';
import { until } from '../../until.ts';
import { everyNth } from '../../tier.ts';
import { createRouterCaller, createTestRouter } from '../servers/fhir/router-fixture.ts';
import { letter } from '../sdk/withholding/letters.ts';
import { allergy, everyWord, medicine, openScene, wordsIn } from '../sdk/withholding/scene.ts';
import {
  entriesIn,
  resolve,
  SECTION_CODES,
  summarySection,
  textAbout,
  validationErrors,
} from './outside-reader.ts';

const scene = await openScene();
const { world, patient, own, doctors } = scene;
const folder = mkdtempSync(join(tmpdir(), 'phr-outside-reader-'));
afterAll(() => {
  scene[Symbol.dispose]();
  rmSync(folder, { recursive: true });
});

const account = `Patient/${toHex(patient)}`;
const subject = { reference: account };
const clinicalStatus = {
  coding: [{ system: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical', code: 'active' }],
};
const allergyOf = (reference, text, more = {}) =>
  allergy(text, { patient: { reference }, clinicalStatus, ...more });
const person = (id, given, birthDate) => ({
  resourceType: 'Patient',
  id,
  name: [{ family: 'Example', given: [given] }],
  birthDate,
});
const collection = (...entry) => ({ resourceType: 'Bundle', type: 'collection', entry });
const uuid = crypto.randomUUID();

const noneKnown = { coding: [{ system: 'http://snomed.info/sct', code: '716186003' }] };
await doctors.create(allergyOf(account, '', { code: noneKnown, recordedDate: '2019-01-01' }));
await doctors.create({ resourceType: 'Condition', subject, code: { text: 'zqsulfa allergy' } });
await doctors.create(medicine('zqaspirin', { subject }));
await own.withhold(await doctors.create(medicine('zqhidden', { subject })));
// Three sources name her in three ways, and the last also has her child.
await own.import(
  collection(
    { resource: person('h1', 'pat', '1961-04-12') },
    { resource: allergyOf('Patient/h1', 'zqpeanut') },
  ),
);
await own.import(
  collection(
    { fullUrl: `urn:uuid:${uuid}`, resource: person(uuid, 'pat', '1961-04-12') },
    { resource: allergyOf(`urn:uuid:${uuid}`, 'zqlatex') },
  ),
);
const family = collection(
  ...[
    person('mother', 'pat', '1961-04-12'),
    person('child', 'Kim', '1990-01-01'),
    allergyOf('Patient/mother', 'zqiodine', { id: 'a' }),
    allergyOf('Patient/child', 'zqchilds', { id: 'b' }),
  ].map((resource) => ({
    fullUrl: `https://clinic.example/fhir/${resource.resourceType}/${resource.id}`,
    resource,
  })),
);
await own.import(family, { people: (await own.previewImport(family)).people.map(({ id }) => id) });
await doctors.import(
  letter(2024, { Allergies: 'zqpenicillin: anaphylaxis', Directives: 'zqdnr', Problems: 'zqgout' }),
);
const undated = (await letter(2023, { Allergies: 'zqundated' }).text()).replace(/<effectiveTime.*?>/, '');
await doctors.import(new File([undated], 'undated.xml'));

await world.appoint('dad');
await world.refer('alice', 'practice');
await world.refer('alice', 'ward', 'summary');
await scene.pat.emergencies.allow(patient);
const share = async (name, categories) =>
  (await own.share({ delegate: await world.id(name), categories, expiresAtMs: world.now + DAY_MS })).grant;
const READERS = {
  'the patient': ['pat', { patient }],
  'her guardian': ['dad', { patient }],
  'her doctor': ['alice', { patient }],
  'her care team': ['gp', { patient }],
  'a team with the summary scope': ['chief', { patient }],
  'a colleague without documents': [
    'bob',
    { grant: await share('bob', ['allergy', 'medication', 'condition']) },
  ],
  'a colleague with everything': ['carl', { grant: await share('carl', CATEGORIES) }],
  'an emergency doctor': ['erik', { emergency: await world.emergency('erik') }],
};

const parseLines = (text: string) =>
  text
    .trim()
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
const joined = async (pieces) => Buffer.concat(await Array.fromAsync(pieces));

async function byCommand(client, { grant }, format) {
  const path = join(folder, crypto.randomUUID());
  const spool = new FileSpool(`${path}.spool`, client.keys, grant);
  const pieces: Buffer[] = [];
  const write = (bytes, position) => void (position === undefined && pieces.push(Buffer.from(bytes)));
  await runExport({
    client,
    patient,
    grant,
    format,
    spool,
    write,
    folder: path,
    timeMs: world.now,
    options: {},
  });
  spool.close({ isKept: false });
  if (format !== 'bulk') return Buffer.concat(pieces).toString();
  const names = readdirSync(path).filter((name) => name.endsWith('.ndjson'));
  return names.map((name) => readFileSync(join(path, name), 'utf8')).join('');
}

async function bulkData(call) {
  const { headers } = await call('GET', '$export', { headers: { prefer: 'respond-async' } });
  await until(async () => expect((await call('GET', headers['content-location'])).status).toBe(200));
  const { output } = JSON.parse((await call('GET', headers['content-location'])).text);
  return (await Promise.all(output.map(({ url }) => call('GET', url)))).flatMap(({ text }) =>
    parseLines(text),
  );
}

const made = new Map();
/** The resources of every export that this reader can make, by the name of its format. */
const exportsOf = (name: string, target) =>
  made.set(name, made.get(name) ?? makeExports(name, target)).get(name);

async function makeExports(name: string, target) {
  const client = await world.as(name);
  const exported = await client.chart(target).export();
  const files = {
    ips: [JSON.parse(Buffer.from((await exported.summary()).bytes))],
    bundle: [await exported.bundle()],
    ndjson: parseLines(String(await joined(ndjsonOf(exported.standaloneEntries())))),
  };
  if (!target.emergency) files.bulk = parseLines(await byCommand(client, target, 'bulk'));
  if (name !== 'pat' && name !== 'alice') return files;
  const tar = await byCommand(client, target, 'archive');
  const router = createTestRouter(client);
  const call = createRouterCaller(router);
  Object.assign(files, {
    everything: [JSON.parse(await byCommand(client, target, 'everything'))],
    archive: [JSON.parse(tar.slice(tar.indexOf('{"resourceType"'), tar.lastIndexOf('\n]}') + 3))],
    $summary: [JSON.parse(JSON.stringify((await call('GET', `${account}/$summary`)).body))],
    $everything: [JSON.parse(JSON.stringify((await call('GET', `${account}/$everything`)).body))],
    $export: await bulkData(call),
  });
  await router.close();
  return files;
}

const linesOf = async (chart): Promise<Record<string, string>> => {
  const { sections } = await chart.keyInformation();
  return Object.fromEntries(
    Object.keys(SECTION_CODES).map((id) => [
      id,
      sections.flatMap((one) => (one.id.startsWith(id) ? one.lines : [])).join('\n'),
    ]),
  );
};
const WARNING = /may be incomplete|not shared/;
const words = (text: string): string[] =>
  wordsIn(text)
    .split(' ')
    .filter((word) => word && word !== 'zqtitle');

describe.each(Object.entries(READERS))('the exports of %s', (_, [name, target]) => {
  const files = () => exportsOf(name, target);
  const keyInformation = async () => await linesOf((await world.as(name)).chart(target));

  it('are valid for Medplum', async () => {
    for (const [format, resources] of Object.entries(await files()))
      expect.soft(validationErrors(resources), format).toEqual([]);
  });

  it('have the key information in the entries of a summary, and name the patient and the exporter', async () => {
    const [{ ips, $summary = [] }, shown] = [await files(), await keyInformation()];
    expect(words(shown.allergies)).toEqual(expect.arrayContaining(['zqpeanut', 'zqpenicillin', 'zqsulfa']));
    for (const summary of [...ips, ...$summary]) {
      for (const [id, code] of Object.entries(SECTION_CODES)) {
        const found = summarySection(summary, code);
        expect.soft(words(found), id).toEqual(words(shown[id]));
        expect.soft(WARNING.test(found), `${id}: ${found}`).toBe(WARNING.test(shown[id]));
        expect.soft(found, id).not.toMatch(/716186003|nilknown/);
      }
      const [{ subject: about, author }] = summary.entry.map(({ resource }) => resource);
      const [hers, exporter] = [about, ...author].map(
        ({ reference }) => resolve(summary.entry, reference).resource,
      );
      expect([hers.name[0].given, hers.name[0].family, hers.birthDate].join()).toMatch(
        /^pat,Example,1961-04-12$/i,
      );
      if (name === 'pat') expect(exporter).toBe(hers);
      else expect(exporter.identifier[0].value).toBe(toHex(await world.id(name)));
    }
  });

  it('have the key information or a warning under one person in a copy of the records', async () => {
    const [{ ips: _ips, $summary: _summary, ...copies }, shown] = [await files(), await keyInformation()];
    for (const [format, resources] of Object.entries(copies)) {
      const found = textAbout(resources, account);
      const notices = entriesIn(resources)
        .flatMap(({ resource }) => resource.section ?? [])
        .filter(({ emptyReason }) => emptyReason?.coding[0].code === 'withheld');
      for (const [id, code] of Object.entries(SECTION_CODES)) {
        const hasNotice = notices.some((section) => section.code.coding[0].code === code);
        // A team with the summary scope sees a letter only as a quote, for which its export has the notice.
        if (name !== 'chief' || !hasNotice)
          expect.soft(words(found), `${format}: ${id}`).toEqual(expect.arrayContaining(words(shown[id])));
        if (WARNING.test(shown[id])) expect.soft(hasNotice, `${format}: ${id}`).toBe(true);
      }
      expect.soft(found, format).not.toContain('zqchilds');
      if (target.grant) expect.soft(JSON.stringify(resources), format).not.toContain('zqhidden');
    }
  });

  it('store nothing when she imports them', async () => {
    for (const [format, resources] of Object.entries(await files()).slice(0, 3)) {
      // NDJSON is compared with the chart only if it names her account, which an emergency summary does not.
      if (target.emergency && format === 'ndjson') continue;
      const file = new File([resources.map((one) => JSON.stringify(one)).join('\n')], `${format}.json`);
      expect.soft(await own.import(file), format).toMatchObject({ stored: 0 });
    }
  });
});

it('knows every format of `phr export`', async () => {
  // A research export has rows, not FHIR resources.
  const formats = [...Object.keys(await exportsOf('pat', { patient })), 'research'];
  expect(formats).toEqual(expect.arrayContaining([...EXPORT_FORMATS]));
});

it('does not give an undated extract a date', async () => {
  const { bundle } = await exportsOf(...READERS['a colleague without documents']);
  const { resource } = entriesIn(bundle).find((one) => wordsIn(one).includes('zqundated'));
  expect(resource).not.toHaveProperty('date');
});

it('does not name the patient to a study', async () => {
  const grant = await world.share('pat', 'rosa', { purpose: 'HRESCH' });
  const { ips, bundle, ndjson } = await exportsOf('rosa', { grant });
  expect(validationErrors([...ips, ...bundle, ...ndjson])).toEqual([]);
  expect(JSON.stringify([ips, bundle, ndjson])).not.toMatch(/"pat"|1961/);
});

describe.each(['this release', '0.8.0'])('her second account, on %s,', (release) => {
  /** Imports a file into a new account with her name. */
  async function importedAs(resources) {
    const name = crypto.randomUUID();
    const keys = world.network.person(name);
    const client = world.clientOf(keys, 0);
    const profile = { ...emptyProfile, given: 'pat', family: 'Example', birthDate: '1961-04-12' };
    await client.people.register({ role: 'patient', home: world.network.nodes[0].id, profile });
    await world.administrator(0).people.approve(keys.id);
    const importer = release === '0.8.0' ? await releasedClientOf(release, world.network, keys) : client;
    const chart = importer.chart();
    const file = new File([resources.map((one) => JSON.stringify(one)).join('\n')], 'export.json');
    await chart.import(file, { people: (await chart.previewImport(file)).people.map(({ id }) => id) });
    return { chart, client };
  }

  it.each(everyNth(2, ['ips', 'bundle', 'ndjson']))('reads a colleague’s %s', async (format) => {
    const [name, target] = READERS['a colleague without documents'];
    const shown = await linesOf((await world.as(name)).chart(target));
    const { chart } = await importedAs((await exportsOf(name, target))[format]);
    const read = await linesOf(chart);
    for (const id of Object.keys(SECTION_CODES)) {
      expect.soft(words(read[id]), id).toEqual(words(shown[id]));
      expect.soft(WARNING.test(read[id]), read[id]).toBe(WARNING.test(shown[id]));
      expect.soft(read[id]).not.toMatch(/cannot be read|contents of \d/);
    }
    expect(read.allergies.match(/zqpenicillin|zqpeanut/g)).toEqual(['zqpeanut', 'zqpenicillin']);
    const types = (await chart.search()).entries.map(({ resource }) => resource.resourceType);
    expect(types.filter((type) => /^(Person|Practitioner|DocumentReference)$/.test(type))).toEqual([]);
  });

  it('keeps what her summary withholds out of a share', async () => {
    const { chart, client } = await importedAs((await exportsOf('pat', { patient })).ips);
    expect((await linesOf(chart)).drugs).toContain('zqhidden');
    const terms = { delegate: scene.bob.keys.id, categories: CATEGORIES, expiresAtMs: world.now + DAY_MS };
    const { grant } = await client.chart().share(terms);
    expect(await everyWord(scene.bob.chart({ grant }))).not.toContain('zqhidden');
  });
});
