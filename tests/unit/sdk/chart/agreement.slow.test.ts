/**
 * Writes one table of cases into one chart through the front ends that `views/` leaves out, corrects imports through
 * every front end, and reads the chart back as every kind of reader.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, LIST_CATEGORIES, renderPhraseInline } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { resourceRecord } from '#client/sdk';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { everyNth } from '../../../tier.ts';
import { phr } from '../../cli/run-phr.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { serveNode } from '../../servers/fhir/serve-node.ts';
import { createFhirClient, person } from '../../servers/fhir/ward.ts';
import { adt, pid } from '../../servers/hl7/messages.ts';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { administratorsAt, createTeam, DAY_MS, wait } from '../support/region.ts';

/**
 * Each case lists the versions of one entry that began in 2010. Every version is written in a different
 * month, under new keys.
 */
const CASES = {
  'an old allergy': { kind: 'allergy', versions: [{ name: 'penicillin' }] },
  'a corrected dose': { kind: 'drug', versions: [{ name: 'daily' }, { name: 'weekly' }] },
  'a stopped drug': { kind: 'drug', versions: [{ name: 'warfarin' }, { name: 'warfarin', isOver: true }] },
  'a relapse': { kind: 'condition', versions: [{ name: 'asthma', isOver: true }, { name: 'asthma' }] },
};

const cwd = mkdtempSync(join(tmpdir(), 'phr-agreement-'));
let network,
  maria,
  alice,
  bob,
  gwen,
  nurse,
  locum,
  patient,
  grant,
  emergency,
  node,
  router,
  fhir,
  inbox,
  feed;
/** The newest version of every entry, as `Entry-<writer>-<name>`. */
const expected = { current: [], ended: [] };

function resourceOf({ kind, name, isOver }) {
  const subject = { reference: `Patient/${toHex(patient)}` };
  if (kind === 'drug')
    return {
      resourceType: 'MedicationStatement',
      status: isOver ? 'completed' : 'active',
      medicationCodeableConcept: { text: name },
      effectivePeriod: { start: '2010-05' },
      subject,
    };
  return {
    ...(kind === 'allergy'
      ? { resourceType: 'AllergyIntolerance', patient: subject }
      : { resourceType: 'Condition', subject }),
    clinicalStatus: { coding: [{ code: isOver ? 'resolved' : 'active' }] },
    code: { text: name },
    onsetDateTime: '2010-05',
  };
}

const page = (client) => fakeWorkerContext(client, client === maria ? 'patient' : 'doctor');

async function command(client, words) {
  const keys = `--keystore ${toHex(client.keys.id)} --passphrase-file passphrase`;
  const line = `${words} --node ${node.url} --genesis genesis ${keys}`;
  const result = await phr(line.split(' '), { cwd, stateDir: mkdtempSync(join(cwd, 'state-')) });
  expect(result.code, result.err).toBe(0);
}

/** A writer that updates an entry by importing the same id from the same server again. */
const importer =
  (store) =>
  async (entry, { id = entry.name.toLowerCase(), version = 0 } = {}) => {
    vi.setSystemTime(Date.now() + 1);
    const meta = { versionId: String(version + 1), lastUpdated: new Date().toISOString() };
    const resource = { ...resourceOf(entry), id, meta };
    const fullUrl = `https://portal.example/fhir/${resource.resourceType}/${id}`;
    await store({ resourceType: 'Bundle', type: 'collection', entry: [{ fullUrl, resource }] });
    return { id, version: version + 1 };
  };

/** Those that are also `WRITERS` return what they need to write the next version. */
const CORRECTORS = {
  async pages(entry, before) {
    const form = {
      detail: '',
      severity: '',
      since: '2010-05',
      isOver: false,
      note: '',
      isNone: false,
      ...entry,
    };
    return await entryCalls['entry.saveEntry'](page(alice), {
      patient: toHex(patient),
      record: before.id,
      entry: form,
    });
  },
  chart(entry, before) {
    const chart = gwen.chart({ patient });
    return before ? chart.update(before, resourceOf(entry)) : chart.create(resourceOf(entry));
  },
  createResource: (entry, amends) => alice.createResource(resourceOf(entry), { patient, amends }),
  upload: async (entry, amends) =>
    (await maria.records.upload({ patient, records: [{ ...resourceRecord(resourceOf(entry)), amends }] }))[0],
  async fhir(entry, { id }) {
    const answer = await fhir.put({ ...resourceOf(entry), id });
    expect(answer.status, answer.text).toBe(200);
  },
};
const importEntry = importer((bundle) => alice.chart({ patient }).import(bundle));
const WRITERS = {
  chart: CORRECTORS.chart,
  createResource: CORRECTORS.createResource,
  upload: CORRECTORS.upload,
  pagesImport: importer((bundle) =>
    patientCalls['patient.importFile'](page(maria), {
      file: new File([JSON.stringify(bundle)], 'portal.json'),
    }),
  ),
  phrImport: importer(async (bundle) => {
    writeFileSync(join(cwd, 'portal.json'), JSON.stringify(bundle));
    await command(maria, 'import portal.json --yes');
  }),
};

async function inviteReaders() {
  await createNetworkKey(network);
  const [one, two] = administratorsAt(network, 0);
  gwen = await registerAndApprove(network, 'gwen', 'patient');
  await one.guardians.propose({ patient, guardian: gwen.keys.id, untilMs: network.timeMs + 300 * DAY_MS });
  await two.guardians.confirm(patient, gwen.keys.id);
  await maria.guardians.accept(gwen.keys.id);
  nurse = await registerAndApprove(network, 'nurse', 'staff', 1);
  locum = await registerAndApprove(network, 'locum', 'doctor', 1);
  const team = await createTeam(network, 'Ward 4', 1, [
    await registerAndApprove(network, 'lead', 'doctor', 1),
    nurse,
  ]);
  await alice.carePeriods.open({ patient, team });
  const terms = {
    delegate: bob.keys.id,
    categories: LIST_CATEGORIES,
    expiresAtMs: network.timeMs + 90 * DAY_MS,
  };
  ({ grant } = await alice.chart({ patient }).share(terms));
}

async function startFrontEnds() {
  const onFailure = (error) => expect.unreachable(String(error));
  const repository = { account: new PersonAccount(alice, onFailure), numberSystems: ['urn:mrn'] };
  router = new FhirRouter({ ...repository, version: '1', onFailure });
  fhir = createFhirClient(router);
  inbox = new Inbox(mkdtempSync(join(cwd, 'inbox-')), alice.keys);
  const settings = { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) };
  feed = new Hl7Feed({
    repository,
    router,
    inbox,
    settings,
    networkTerm: () => undefined,
    onEvent: () => undefined,
  });
  node = await serveNode(network);
  const passphrase = 'an invented passphrase';
  const files = { genesis: network.genesisBytes, passphrase };
  for (const { keys } of [maria, bob])
    files[toHex(keys.id)] = await wrapRoot({ root: keys.root, passphrase });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
}

async function writeCases() {
  const written = new Map();
  for (const step of [0, 1]) {
    for (const [writer, write] of Object.entries(WRITERS))
      for (const [title, { kind, versions }] of Object.entries(CASES)) {
        if (step >= versions.length) continue;
        const entry = { ...versions[step], kind, name: `Entry-${writer}-${versions[step].name}` };
        written.set(writer + title, await write(entry, written.get(writer + title)));
        if (step === versions.length - 1) expected[entry.isOver ? 'ended' : 'current'].push(entry.name);
      }
    wait(network, 12 * DAY_MS);
    vi.setSystemTime(network.timeMs);
    const brief = { delegate: locum.keys.id, categories: ['other'], expiresAtMs: network.timeMs + DAY_MS };
    await maria.chart().revoke((await maria.chart().share(brief)).grant);
  }
}

/**
 * Imports a drug as active, imports it again as stopped, and then corrects it locally. The first imported
 * version must not reappear, and a third import replaces the correction unless a doctor made it.
 */
async function correctImports() {
  for (const [writer, write] of Object.entries(CORRECTORS))
    for (const last of ['corrected', 'reimported']) {
      const drug = (name) => ({ kind: 'drug', name: `Entry-${writer}-${name}`, isOver: true });
      const first = await importEntry({ ...drug(`${last}1`), isOver: false });
      const second = await importEntry(drug(`${last}2`), first);
      const [{ hit }] = (await maria.chart().search({ type: 'MedicationStatement', limit: 1 })).entries;
      await write(drug('corrected'), { ...hit, id: toHex(hit.recordId) });
      if (last === 'reimported') await importEntry(drug(last), second);
      expected.ended.push(drug(last).name);
      // These two front ends write as the guardian and the patient, whose corrections appear alongside the
      // doctor's import.
      const isByFamily = ['chart', 'upload'].includes(writer);
      if (last === 'corrected' && isByFamily) expected.ended.push(drug('corrected2').name);
      if (last === 'reimported' && !isByFamily) expected.ended.push(drug('corrected').name);
    }
}

beforeAll(async () => {
  ({ network, maria, alice, bob } = await openClinic());
  vi.setSystemTime(network.timeMs);
  patient = maria.keys.id;
  await maria.chart().create({ ...person('Ann'), id: toHex(patient) });
  await inviteReaders();
  await startFrontEnds();
  await writeCases();
  await correctImports();
  // Of these lists, HL7 messages carry only allergies.
  feed.intake.receive(Buffer.from(adt(1, 'A08', pid('Ann'), 'AL1|1|DA|^Entry-feed-penicillin|||20100501')));
  await feed.fileDue();
  expected.current.push('Entry-feed-penicillin');
  await maria.emergencies.optIn({ patient });
  ({ emergency } = await locum.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: 3_600_000,
  }));
  await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
});

afterAll(async () => {
  vi.useRealTimers();
  node.server.close().closeAllConnections();
  await router.close();
  inbox.close();
  rmSync(cwd, { recursive: true });
});

const CHARTS = {
  'the patient': () => maria.chart(),
  'her guardian': () => gwen.chart({ patient }),
  'her doctor': () => alice.chart({ patient }),
  'a nurse on a ward': () => nurse.chart({ patient }),
  'a delegate': () => bob.chart({ grant }),
};

const namesIn = (value) => [...new Set(JSON.stringify(value).match(/Entry-\w+-\w+/g))].toSorted();
const resourcesIn = ({ entry, entries = entry }) => entries.map(({ resource }) => resource);

/** Recently stopped drugs are listed too, under a separate heading. */
const isOpen = ({ id }: { id: string }): boolean => id !== 'drugs-ended';

function expectNewestVersions(resources) {
  const { current = [], ended = [] } = Object.groupBy(
    resources.filter(({ resourceType }) => /^(?:Allergy|Condition|Medication)/.test(resourceType)),
    ({ status, clinicalStatus }) =>
      (status ?? clinicalStatus.coding[0].code) === 'active' ? 'current' : 'ended',
  );
  expect(current.flatMap(namesIn).toSorted()).toEqual(expected.current.toSorted());
  expect(ended.flatMap(namesIn).toSorted()).toEqual(expected.ended.toSorted());
}

it.each(everyNth(2, Object.entries(CHARTS)))(
  'the chart of %s has the newest version of each entry',
  async (_, open) => {
    const chart = open();
    const [found, exported] = [await chart.search({ categories: LIST_CATEGORIES }), await chart.export()];
    expect([found.missing, exported.missing]).toEqual([[], []]);
    expectNewestVersions(resourcesIn(found));
    expectNewestVersions(resourcesIn(await exported.bundle()));
    expect(namesIn((await chart.keyInformation()).sections.filter(isOpen).map(({ lines }) => lines))).toEqual(
      expected.current.toSorted(),
    );
    const authorOf = (name) => found.entries.find(({ resource }) => namesIn(resource).includes(name)).author;
    expect(authorOf('Entry-fhir-corrected')).toMatchObject({ id: alice.keys.id, role: 'doctor' });
    expect(authorOf('Entry-chart-weekly').id).toEqual(gwen.keys.id);
  },
);

async function exportedBy(client, flags) {
  const file = `${crypto.randomUUID()}.json`;
  await command(client, ['export --format bundle --out', file, ...flags].join(' '));
  return resourcesIn(JSON.parse(readFileSync(join(cwd, file), 'utf8')));
}

it.each(
  Object.entries({
    searchResources: async () => (await alice.searchResources({ patient })).resources,
    'searchResources under a grant': async () => (await bob.searchResources({ grant })).resources,
    'the FHIR server': async () =>
      resourcesIn((await fhir.get(`Patient/${toHex(patient)}/$everything?_count=200`)).body),
    '"Download everything"': async () =>
      resourcesIn(JSON.parse(await (await patientCalls['patient.downloadAll'](page(maria))).file.text())),
    'phr export': () => exportedBy(maria, []),
    'phr export --grant': () => exportedBy(bob, ['--grant', toHex(grant)]),
  }),
)('%s has the newest version of each entry', async (_, read) => {
  expectNewestVersions(await read());
});

it.each([
  ['the patient', () => [page(maria), { patient: '' }]],
  ['her doctor', () => [page(alice), { patient: toHex(patient) }]],
  ['a delegate', () => [page(bob), { patient: '', grant: toHex(grant) }]],
])('the pages list the current entries for %s', async (_, input) => {
  const { sections } = await recordCalls['record.getKeyInformation'](...input());
  const lines = sections
    .filter(({ section }) => isOpen({ id: section }))
    .flatMap((section) =>
      section.lines.map(({ text }) => renderPhraseInline(text, ENGLISH_DISPLAY_MESSAGES)),
    );
  expect(namesIn(lines)).toEqual(expected.current.toSorted());
});

it('an emergency doctor gets the current entries, without their history or authors', async () => {
  const chart = locum.chart({ emergency });
  const { sections, complete } = await chart.keyInformation();
  expect([namesIn(sections.filter(isOpen).map(({ lines }) => lines)), complete]).toEqual([
    expected.current.toSorted(),
    true,
  ]);
  const found = await chart.search({ type: 'MedicationStatement', text: 'weekly' });
  expect(namesIn(resourcesIn(found))).toEqual(
    expected.current.filter((name) => name.endsWith('weekly')).toSorted(),
  );
  expect([found.complete, found.entries[0].author]).toEqual([false, undefined]);
});

it('refuses a stranger, a write under a share, and a malformed target', async () => {
  await expect(bob.chart({ patient }).keyInformation()).rejects.toMatchObject({ code: 'no-access' });
  await expect(bob.chart({ grant }).create({ resourceType: 'Basic' })).rejects.toMatchObject({
    code: 'no-access',
  });
  for (const target of [patient, { patient, grant }, { patientId: patient }, { patient: toHex(patient) }])
    expect(() => alice.chart(target)).toThrow('input-invalid');
});
