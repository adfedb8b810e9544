/**
 * Writes a marker word through each front end, erases the entries, and searches for the words as every
 * authorized reader.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { equalBytes, recordIdOf, toHex } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { RECORD_VIEW_NAMES } from '#client/sdk';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { until } from '../../../until.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { openHospital } from '../../servers/fhir/hospital.ts';
import { createFhirClient, mrn } from '../../servers/fhir/ward.ts';
import { adt, hl7Time, message, msh, obr, obx, pid } from '../../servers/hl7/messages.ts';
import { NETWORK_START_MS } from '../support/fake-network.ts';
import { anchoredSince } from '../support/key-snapshots.ts';
import { everyRecord, plantedWords } from '../support/planted-words.ts';
import { administratorsAt, DAY_MS } from '../support/region.ts';
import { eraseEntry, makeErasable } from '../support/erasure.ts';

const KEY_WORDS = ['cda', 'correction', 'fhir', 'hlallergy', 'kept', 'reimport', 'sdk'];
const OLD_WORDS = ['entry', 'import'];
const OTHER_WORDS = ['binary', 'hlpanel', 'hlresult', 'message', 'note', 'small'];
const ALL_WORDS = [...KEY_WORDS, ...OLD_WORDS, ...OTHER_WORDS, 'large'].toSorted();
const CDA = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Discharge letter</title><effectiveTime value="20261101"/>
  <component><structuredBody><component><section><code code="48765-2"/><title>Allergies</title><text>zqcda</text>
  </section></component></structuredBody></component></ClinicalDocument>`;

const directory = mkdtempSync(join(tmpdir(), 'phr-erase-'));
const views = new Map();
let hospital,
  maria,
  patient,
  server,
  ownRouter,
  ownServer,
  inbox,
  delegate,
  grant,
  rescuer,
  emergency,
  exportJob;

/** A new device of this person, at a node that keeps sealed views. */
const device = ({ keys }) =>
  hospital.network.clientOver(keys, async (url, init) => {
    const [, view] = /\/views\/(\w+)$/.exec(url) ?? [];
    if (view) return Response.json({ box: views.get(view) ?? null });
    if (!url.endsWith('/views')) return await hospital.network.fetchOf()(url, init);
    const body = JSON.parse(init.body);
    views.set(body.view, body.box);
    return new Response(null, { status: 204 });
  });

beforeAll(async () => {
  vi.setSystemTime(NETWORK_START_MS);
  hospital = await openHospital();
  const { network, gp, ward } = hospital;
  maria = device(await hospital.join('maria', 'patient', 0));
  patient = maria.keys.id;
  await maria.createResource({
    resourceType: 'Patient',
    id: toHex(patient),
    identifier: [mrn('Ann')],
    name: [{ family: 'Lind', given: ['Ann'] }],
    birthDate: '2020-02-02',
  });
  await administratorsAt(network, 0)[0].care.assign(patient, gp.keys.id);
  await maria.care.acceptAssignment(gp.keys.id);
  await maria.carePeriods.open({ patient, team: ward });
  await maria.emergencies.allow(patient);
  server = await hospital.start();
  const onFailure = (error) => hospital.failures.push(error);
  ownRouter = new FhirRouter({
    account: new PersonAccount(device(maria), onFailure),
    version: '1',
    onFailure,
  });
  ownServer = createFhirClient(ownRouter);
  inbox = new Inbox(directory, server.client.keys);

  await plantThroughPages();
  await plantThroughPrograms();

  // The wait comes first, so that the share and the emergency are still running at the erasure.
  const theirs = anchoredSince(network, 0)
    .filter(({ writer }) => !equalBytes(writer, patient))
    .map(({ writer, record }) => recordIdOf(patient, writer, record.nonce));
  const anchored = await maria.records.anchored(theirs);
  await makeErasable(
    network,
    maria,
    theirs.filter((_, i) => anchored[i] !== undefined),
  );
  vi.setSystemTime(network.timeMs);

  [delegate, rescuer] = [await hospital.join('bob', 'doctor', 2), await hospital.join('eve', 'doctor', 2)];
  ({ grant } = await maria.sharing.grant({
    patient,
    delegate: delegate.keys.id,
    categories: CATEGORIES,
    months: ['all', '2026-02', '2026-11'],
    expiresAtMs: network.timeMs + DAY_MS,
  }));
  ({ emergency } = await rescuer.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: DAY_MS,
  }));
  await administratorsAt(network, 2)[0].emergencies.countersign(emergency);
  exportJob = (await server.call('GET', '$export', { headers: { prefer: 'respond-async' } })).headers[
    'content-location'
  ];
  await until(async () => expect((await server.get(exportJob)).status).toBe(200));
});

afterAll(async () => {
  vi.useRealTimers();
  await Promise.all([server.router.close(), ownRouter.close()]);
  inbox.close();
  rmSync(directory, { recursive: true });
});

async function plantThroughPages() {
  const [own, doctor] = [fakeWorkerContext(maria), fakeWorkerContext(hospital.gp, 'doctor')];
  const allergy = {
    kind: 'allergy',
    detail: '',
    severity: '',
    since: '',
    note: '',
    isOver: false,
    isNone: false,
  };
  const save = (context, whose, record, name) =>
    entryCalls['entry.saveEntry'](context, { patient: whose, record, entry: { ...allergy, name } });
  await save(own, '', '', 'zqkept');
  await save(doctor, toHex(patient), (await save(own, '', '', 'zqentry')).id, 'zqcorrection');
  await addNote(doctor, { patient: toHex(patient), title: 'Visit', text: 'We discussed zqnote today.' });
  await messagingCalls['contact.sendChatMessage'](own, {
    person: toHex(hospital.gp.keys.id),
    text: 'zqmessage',
    answers: '',
  });
  // A type that the pages cannot show is stored in parts, like a large file.
  for (const [word, type] of [
    ['zqsmall', 'text/plain'],
    ['zqlarge', 'application/dicom'],
  ])
    await patientCalls['patient.uploadDocument'](own, {
      upload: type,
      file: new File([`A scan of ${word}`], 'scan', { type }),
      title: 'Scan',
      date: '2026-11-02T12:00:00Z',
    });
  const bundles = ['zqimport', 'zqreimport'].map((text, i) => {
    const resource = { resourceType: 'Condition', id: '1', meta: { versionId: `${i + 1}` }, code: { text } };
    const entry = [{ fullUrl: 'https://east.example/fhir/Condition/1', resource }];
    return new File([JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })], `${i}.json`);
  });
  for (const file of [...bundles, new File([CDA], 'letter.xml')])
    await patientCalls['patient.importFile'](own, { file });
}

async function plantThroughPrograms() {
  const subject = { reference: `Patient/${toHex(patient)}` };
  await hospital.gp.chart({ patient }).create({ resourceType: 'Condition', code: { text: 'zqsdk' } });
  await server.create({ resourceType: 'Condition', subject, code: { text: 'zqfhir' } });
  const url = await server.create({
    resourceType: 'Binary',
    contentType: 'text/plain',
    data: btoa('About zqbinary'),
  });
  await server.create({
    resourceType: 'DocumentReference',
    status: 'current',
    subject,
    content: [{ attachment: { url } }],
  });

  await deliver(
    message(...order('A'), obx({ 3: 'X^zqhlresult', 8: 'HH' })),
    message(...order('B'), obx({ 3: 'Y^zqhlpanel' }), obx()),
    adt(1, 'A01', pid(), 'AL1|1|DA|^zqhlallergy'),
    adt(2, 'A08', pid(), 'AL1|1|DA|^Latex'),
  );
}

const order = (number) => [msh({ 10: number }), pid(), obr({ 3: number, 7: hl7Time(Date.now()) })];

async function deliver(...messages) {
  const settings = { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) };
  const feed = new Hl7Feed({
    ...server,
    inbox,
    settings,
    networkTerm: () => undefined,
    onEvent: () => undefined,
  });
  for (const text of messages) feed.intake.receive(Buffer.from(text));
  await feed.fileDue();
}

/** Everything that a page receives, including partial results while it loads. */
async function shown(client, role, call) {
  const parts = [];
  parts.push(
    await call({ ...fakeWorkerContext(client, role), part: (part) => parts.push(part) }, { patient: '' }),
  );
  return parts;
}

const storedViews = () =>
  Promise.all(Object.values(RECORD_VIEW_NAMES).map((name) => maria.account.lastView(name)));

/** These readers keep their clients and caches between the two searches. */
async function searchEverywhere() {
  const { output } = JSON.parse((await server.get(exportJob)).text);
  const found = {
    patient: await everyRecord(maria.chart()),
    doctor: await everyRecord(hospital.gp.chart({ patient })),
    delegate: await everyRecord(delegate.chart({ grant })),
    emergency: [
      ...(await rescuer.chart({ emergency }).search()).entries.map(({ resource }) => resource),
      ...(await everyRecord(rescuer.chart({ patient }))),
    ],
    history: [(await server.get('_history?_count=200')).body],
    ownHistory: [(await ownServer.get('_history?_count=200')).body],
    exportFiles: await Promise.all(output.map(async ({ url }) => (await server.get(url)).text)),
    pages: [
      await shown(maria, 'patient', recordCalls['record.getKeyInformation']),
      await shown(maria, 'patient', recordCalls['record.getLatestMeasurements']),
      await shown(maria, 'patient', (context, own) =>
        recordCalls['record.getLatestMeasurements'](context, { ...own, isRecent: true }),
      ),
    ],
    worklist: await shown(hospital.gp, 'doctor', getWorklist),
  };
  return Object.fromEntries(
    Object.entries(found).map(([reader, contents]) => [reader, plantedWords(contents)]),
  );
}

it('control: finds the marker words before the erasure', async () => {
  const atLeast = (...words) => expect.arrayContaining(words.flat());
  expect(await searchEverywhere()).toEqual({
    patient: ALL_WORDS,
    doctor: ALL_WORDS,
    delegate: ALL_WORDS,
    emergency: atLeast(KEY_WORDS, OLD_WORDS),
    history: atLeast(KEY_WORDS, OLD_WORDS, OTHER_WORDS),
    ownHistory: atLeast(KEY_WORDS, OLD_WORDS, OTHER_WORDS),
    exportFiles: atLeast(KEY_WORDS, OTHER_WORDS),
    pages: atLeast(KEY_WORDS, 'hlresult'),
    worklist: ['hlresult'],
  });
  await until(async () => expect(plantedWords(await storedViews())).toEqual(atLeast(KEY_WORDS, 'hlresult')));
});

it('keeps and reports the HL7 messages that also contain other data', async () => {
  const chart = maria.chart();
  const plan = async (type, text) => {
    const { entries } = await chart.search({ type, text });
    const { erased, kept } = await chart.erase(entries[0], { dryRun: true });
    return [erased, kept].map((copies) => copies.filter(({ kind }) => kind === 'original').length);
  };
  expect(await plan('Observation', 'zqhlresult')).toEqual([2, 0]);
  expect(await plan('Observation', 'zqhlpanel')).toEqual([0, 1]);
  expect(await plan('AllergyIntolerance', 'zqhlallergy')).toEqual([0, 1]);
});

it('leaves no word of an erased entry visible to any reader', async () => {
  const { entries } = await maria.chart().search();
  for (const { id, resource } of entries) {
    const [word] = plantedWords([resource]);
    const isCopy =
      ['Bundle', 'Binary'].includes(resource.resourceType) || resource.type?.text === 'Original HL7 message';
    if (isCopy || word === 'kept' || !(word || resource.resourceType === 'DocumentReference')) continue;
    if (word === 'fhir') await ownServer.call('DELETE', `Condition/${toHex(id)}`);
    else if (word === 'sdk') await maria.erasure.erase(patient, [id]);
    else {
      const includeShared = word === 'hlpanel' || word === 'hlallergy';
      await patientCalls['patient.eraseEntry'](fakeWorkerContext(maria), {
        patient: '',
        record: toHex(id),
        includeShared,
      });
    }
  }
  expect(plantedWords(await storedViews())).toEqual([]);

  const { worklist, ...readers } = await searchEverywhere();
  expect(worklist).toEqual([]);
  expect(readers).toEqual(Object.fromEntries(Object.keys(readers).map((reader) => [reader, ['kept']])));
  await maria.carePeriods.open({ patient, team: hospital.practice });
  expect(plantedWords(await everyRecord(hospital.partner.chart({ patient })))).toEqual(['kept']);
  expect(await server.total('Observation?code=2823-3')).toBe(1);
  expect(await maria.emergencies.summaryStatus(patient)).toBe('current');
  expect(hospital.failures).toEqual([]);
});

it('finds the HL7 message of a result whose report was erased first', async () => {
  await deliver(message(...order('C'), obx({ 3: 'ORPH^zqorphan' })));
  const chart = maria.chart();
  const erase = (entry) => eraseEntry(hospital.network, chart, entry);
  for (const report of (await chart.search({ type: 'DiagnosticReport' })).entries) await erase(report);
  const [result] = (await chart.search({ type: 'Observation', text: 'zqorphan' })).entries;
  const { kept } = await erase(result);
  expect(plantedWords(await everyRecord(chart))).toEqual(['kept', 'orphan']);
  for (const copy of kept) await erase(copy);
  expect(plantedWords(await everyRecord(chart))).toEqual(['kept']);
});
