/**
 * A patient's correction appears alongside the clinician's entry for every reader, and clinical actions show
 * in the lists.
 */
import { afterAll, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { bannerLines, buildPatientBanner, ENGLISH_DISPLAY_MESSAGES, LIST_CATEGORIES } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { buildDisplayContext, isReplaced, noteRecords, readKeyRecords, resourceRecord } from '#client/sdk';
import { createFhirClient, person } from '../../servers/fhir/ward.ts';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { administratorsAt, DAY_MS } from '../support/region.ts';
import { eraseEntry, eraseRecords } from '../support/erasure.ts';

const { network, maria, alice, bob } = await openClinic();
vi.setSystemTime(network.timeMs);
const patient = maria.keys.id;
const subject = { reference: `Patient/${toHex(patient)}` };
await maria.chart().create({ ...person('Ann'), id: toHex(patient) });
await createNetworkKey(network);
const gwen = await registerAndApprove(network, 'gwen', 'patient');
const [one, two] = administratorsAt(network, 0);
await one.guardians.propose({ patient, guardian: gwen.keys.id, untilMs: network.timeMs + 300 * DAY_MS });
await two.guardians.confirm(patient, gwen.keys.id);
await maria.guardians.accept(gwen.keys.id);
const [doctor, own] = [alice.chart({ patient }), maria.chart()];
const terms = {
  delegate: bob.keys.id,
  categories: LIST_CATEGORIES,
  expiresAtMs: network.timeMs + 90 * DAY_MS,
};
const shared = bob.chart({ grant: (await own.share(terms)).grant });

const onFailure = (error) => expect.unreachable(String(error));
const routers = [alice, maria].map(
  (client) => new FhirRouter({ account: new PersonAccount(client, onFailure), version: '1', onFailure }),
);
const [doctorServer, ownServer] = routers.map((router) => createFhirClient(router));
afterAll(async () => {
  vi.useRealTimers();
  for (const router of routers) await router.close();
});

const drug = (text, dose, more = {}) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  subject,
  medicationCodeableConcept: { text },
  dosage: [{ text: dose }],
  ...more,
});
const allergy = (text) => ({ resourceType: 'AllergyIntolerance', patient: subject, code: { text } });
const bundleOf = (resource, host = 'hospital') => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: [{ fullUrl: `https://${host}.example/fhir/${resource.resourceType}/${resource.id}`, resource }],
});
const prescription = (id, text, dose, more = {}) => ({
  resourceType: 'MedicationRequest',
  id,
  status: 'active',
  intent: 'order',
  subject,
  authoredOn: '2026-09-10',
  medicationCodeableConcept: { text },
  dosageInstruction: [{ text: dose }],
  ...more,
});

/** The summary lines that mention `name`, each prefixed with its section. */
async function linesOf(chart, name) {
  const { sections } = await chart.keyInformation();
  return sections.flatMap(({ id, lines }) =>
    lines.filter((line) => line.includes(name) && !line.includes('reviewed')).map((line) => `${id}: ${line}`),
  );
}
const entriesOf = async (chart, text) => (await chart.search({ text, categories: LIST_CATEGORIES })).entries;
const named = (resources, name) => resources.filter((resource) => JSON.stringify(resource).includes(name));
const served = async (server, name) =>
  named(
    (await server.get(`MedicationStatement?patient=${toHex(patient)}&_count=100`)).body.entry.map(
      (e) => e.resource,
    ),
    name,
  );

const CORRECTORS = {
  Update: (entry, next) => own.update(entry, next),
  Guardian: (entry, next) => gwen.chart({ patient }).update(entry, next),
  Upload: ({ hit: { recordId, header } }, next) =>
    maria.records.upload({ patient, records: [{ ...resourceRecord(next), amends: { recordId, header } }] }),
  Import: (_, next) => own.import(bundleOf({ ...next, meta: { lastUpdated: '2099-01-01T00:00:00Z' } })),
  async Server(entry, next) {
    const answer = await ownServer.put({ ...next, id: toHex(entry.id) });
    expect([answer.status, answer.body.dosage]).toEqual([201, next.dosage]);
  },
};

it.each(Object.entries(CORRECTORS))(
  'keeps the doctor’s entry alongside a correction by %s',
  async (way, correct) => {
    const name = `Oxy${way.toLowerCase()}`;
    await doctor.import(bundleOf(drug(name, 'one at night', { id: name })));
    const [entry] = await entriesOf(own, name);
    await correct(entry, { ...entry.resource, dosage: [{ text: 'eight a day' }] });
    const who = way === 'Guardian' ? 'guardian' : 'patient';
    for (const chart of [own, doctor, shared, alice.chart({ patient })]) {
      expect(await linesOf(chart, name)).toEqual([
        expect.stringMatching(/^drugs: \w+: one at night.*\[imported by a doctor\]$/),
        expect.stringMatching(`^drugs: .*${who}’s correction.*eight a day.* by (the|a) ${who}\\]$`),
      ]);
      const found = await entriesOf(chart, name);
      expect(found.map(({ author, corrects }) => [author.kind, corrects])).toEqual([
        [who, entry.id],
        ['doctor', undefined],
      ]);
    }
    const exported = named(
      (await (await shared.export()).bundle()).entry.map((e) => e.resource),
      name,
    );
    for (const resources of [exported, await served(doctorServer, name)]) {
      expect(new Set(resources.map(({ id }) => id)).size).toBe(2);
      const tags = Object.fromEntries(
        resources.map(({ dosage, meta }) => [dosage[0].text, meta?.tag?.at(-1).code]),
      );
      expect(tags).toEqual({ 'one at night': undefined, 'eight a day': 'patient-correction' });
    }

    const [correction] = await entriesOf(doctor, name);
    await expect(own.acceptCorrection(correction)).rejects.toMatchObject({ code: 'no-access' });
    const isAccepted = way !== 'Import' && way !== 'Upload';
    await (isAccepted ? doctor.acceptCorrection(correction) : doctor.rejectCorrection(correction));
    for (const chart of [own, shared])
      expect(await linesOf(chart, name)).toEqual([
        expect.stringMatching(`: ${isAccepted ? 'eight a day' : 'one at night'}.*\\[stated by a doctor\\]$`),
      ]);
    expect(await served(doctorServer, name)).toHaveLength(1);
  },
);

it('lets the patient edit her own entry, cancel an appointment and label a doctor’s entry', async () => {
  await own.update(await own.create(drug('Zinc', 'one')), drug('Zinc', 'two'));
  expect(await linesOf(doctor, 'Zinc')).toEqual([
    expect.stringMatching(/Zinc: two.*\[stated by the patient\]$/),
  ]);
  const appointment = { resourceType: 'Appointment', status: 'booked', start: '2027-03-01T10:00:00Z' };
  await own.update(await doctor.create(appointment), { ...appointment, status: 'cancelled' });
  const { entries } = await doctor.search({ type: 'Appointment' });
  expect(entries.map(({ resource }) => resource.status)).toEqual(['cancelled']);
  await doctor.create(drug('Iron', 'one'));
  await maria.records.label([(await entriesOf(own, 'Iron'))[0].hit], ['study-iron']);
  expect(await linesOf(doctor, 'Iron')).toEqual([expect.stringMatching(/\[stated by a doctor\]$/)]);
  expect(named((await (await doctor.export()).bundle()).entry, '"Iron"')).toHaveLength(1);
});

it('does not make a doctor the author of an entry that she only labelled', async () => {
  await own.create(drug('Biotin', 'one'));
  for (let i = 0; i < 2; i += 1) await alice.records.label([(await entriesOf(doctor, 'Biotin'))[0].hit], []);
  for (const reader of [doctor, shared])
    expect(await linesOf(reader, 'Biotin')).toEqual([
      expect.stringMatching(/refiled by a doctor.*\[stated by the patient\]$/),
    ]);
  await doctor.update((await entriesOf(doctor, 'Biotin'))[0], drug('Biotin', 'two'));
  expect(await linesOf(doctor, 'Biotin')).toEqual([expect.stringMatching(/\[stated by a doctor\]$/)]);
});

it('keeps an entry and its correction apart when either is labelled', async () => {
  await doctor.create(drug('Sotalol', 'one'));
  await own.update((await entriesOf(own, 'Sotalol'))[0], drug('Sotalol', 'two'));
  const hits = (await entriesOf(own, 'Sotalol')).map(({ hit }) => hit);
  for (const hit of hits) expect(await alice.records.label([hit], [])).toHaveLength(0);
  expect(await maria.records.label(hits, [])).toHaveLength(1);
  const doses = (await entriesOf(doctor, 'Sotalol')).map(({ resource }) => resource.dosage[0].text);
  expect(new Set(doses)).toEqual(new Set(['one', 'two']));
});

it('opens a hit after the patient’s keys were dropped from memory', async () => {
  const { hits } = await alice.records.search({ patient, categories: ['demographics'], keywords: '*' });
  alice.records.forget(patient);
  expect((await alice.records.open(hits[0])).hit).toBe(hits[0]);
});

it('refuses a doctor’s update that would overwrite a correction which she has not seen', async () => {
  await doctor.create(drug('Lithium', 'one'));
  const [entry] = await entriesOf(doctor, 'Lithium');
  await own.update(entry, drug('Lithium', 'two'));
  await expect(doctor.update(entry, drug('Lithium', 'three'))).rejects.toMatchObject({ code: 'refused' });
});

it('does not let the patient override the drug of a doctor’s prescription, or a doctor’s urgent result', async () => {
  const product = (text) => ({ resourceType: 'Medication', id: 'product', code: { text } });
  const written = await doctor.create(product('Tramadol 50 mg'));
  const { medicationCodeableConcept: _, ...order } = prescription('by-reference', '', 'one');
  await doctor.create({ ...order, medicationReference: { reference: 'Medication/product' } });
  await own.update(written, product('Tramadol 400 mg'));
  expect(await linesOf(doctor, 'Tramadol')).toEqual([expect.stringMatching(/^drugs: Tramadol 50 mg: one/)]);

  const pulse = (value) => ({
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: new Date(network.timeMs).toISOString(),
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    valueQuantity: { value, unit: '/min', system: 'http://unitsofmeasure.org', code: '/min' },
  });
  await own.update(await doctor.create(pulse(192)), pulse(70));
  const { alerts } = await alice.alerts.list({ patient });
  expect(alerts.map(({ hit }) => isReplaced(hit))).toEqual([false]);
});

it('keeps a disputed allergy in the banner, the checkpoint and the emergency summary', async () => {
  await own.refute(await doctor.create(allergy('Penicillin')), { reason: 'I took it last year' });
  const expected = [
    expect.stringMatching(/^allergies: Penicillin.*\[stated by a doctor\]$/),
    expect.stringMatching(
      /^allergies: .*patient’s correction.*I took it last year.*\[stated by the patient\]$/,
    ),
  ];
  expect(await doctor.updateCheckpoint({ isForced: true })).toBe(true);
  const fresh = alice.chart({ patient });
  expect((await fresh.keyInformation()).checkpoint).toBeDefined();
  expect(await linesOf(fresh, 'Penicillin')).toEqual(expected);

  await maria.emergencies.optIn({ patient });
  const request = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: 3_600_000 };
  const locum = await registerAndApprove(network, 'locum', 'doctor', 1);
  const { emergency } = await locum.emergencies.request(request);
  await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
  expect(await linesOf(locum.chart({ emergency }), 'Penicillin')).toEqual(expected);
});

it('the banner’s allergy line warns about an unread note only if the note may mention an allergy', async () => {
  const bannerAfter = async (text) => {
    const date = new Date(network.timeMs + DAY_MS).toISOString();
    await alice.records.upload({
      patient,
      records: noteRecords(alice, { patient, title: 'Visit', text, date }),
    });
    const { records, history } = await readKeyRecords(doctor.records, {}, {});
    return bannerLines(
      buildPatientBanner(buildDisplayContext(records, undefined, { history })),
      ENGLISH_DISPLAY_MESSAGES,
    ).at(-1);
  };
  expect(await bannerAfter('Slept well.')).not.toContain('not shown');
  expect(await bannerAfter('Allergic to latex?')).toContain('not shown: contents of 1 document');
});

it('lets a doctor keep editing an entry after the patient has erased her correction', async () => {
  const entry = await doctor.create(drug('Digoxin', 'one'));
  const [stop] = await own.stopMedication(entry, { reason: 'nausea' });
  expect((await linesOf(shared, 'Digoxin')).map((line) => line.slice(0, 14))).toEqual([
    'drugs: Digoxin',
    'drugs: Stopped',
  ]);
  await own.erase(stop);
  expect(await linesOf(doctor, 'Digoxin')).toEqual([expect.stringMatching(/^drugs: Digoxin: one/)]);
  await doctor.changeDose(entry, { dose: 'half' });
  for (const chart of [own, doctor, shared])
    expect(await linesOf(chart, 'Digoxin')).toEqual([expect.stringMatching(/^drugs: Digoxin: half/)]);
  expect((await doctor.removedEntries()).entries).toEqual([]);
});

it('reports a clinician’s removed entry once for all its versions, and only within a share’s scope', async () => {
  await doctor.update(await doctor.create(drug('Naltrexone', 'one')), drug('Naltrexone', 'two'));
  const note = {
    patient,
    title: 'Alcohol',
    text: 'Dependence',
    date: new Date(network.timeMs).toISOString(),
  };
  const [written] = await alice.records.upload({ patient, records: noteRecords(alice, note) });
  await own.import(bundleOf(drug('Mistake', 'one', { id: 'mistake' })));
  await own.undoImport();
  await eraseEntry(network, own, (await entriesOf(own, 'Naltrexone'))[0]);
  await eraseEntry(network, own, written);
  const { entries, complete } = await doctor.removedEntries();
  expect([entries.map(({ category }) => category).toSorted(), complete]).toEqual([
    ['document', 'medication'],
    true,
  ]);
  expect(entries[0]).toMatchObject({
    author: { id: alice.keys.id },
    isOlderVersion: false,
    erasedMs: expect.any(Number),
  });
  expect((await shared.keyInformation()).removed.map(({ category }) => category)).toEqual(['medication']);

  // Another way to hide an entry: correct it, then erase only the doctor's version.
  const first = await doctor.create(drug('Morphine', 'one'));
  await own.update(first, drug('Morphine', 'ten'));
  await eraseRecords(network, maria, [first.recordId]);
  expect(await linesOf(doctor, 'Morphine')).toEqual([
    expect.stringMatching(/ten.*\[stated by the patient\]$/),
  ]);
  expect((await doctor.keyInformation()).removed.map(({ id }) => id)).toContainEqual(first.recordId);
});

it('stops every source of a merged medicine, and importing the old file again does not reactivate it', async () => {
  const files = ['hospital', 'pharmacy'].map((host) =>
    bundleOf(prescription('m1', 'Spironolactone', host), host),
  );
  for (const file of files) await own.import(file);
  const [entry] = await entriesOf(doctor, 'Spironolactone');
  await expect(doctor.stopMedication(entry, { date: '2099-01-01' })).rejects.toMatchObject({
    code: 'input-invalid',
  });
  await expect(doctor.resolve(entry)).rejects.toMatchObject({ code: 'input-invalid' });
  expect(await doctor.stopMedication(entry, { date: '2026-10-03', reason: 'potassium 7.2' })).toHaveLength(2);
  await own.import(files[0]);
  await doctor.import(bundleOf({ ...files[1].entry[0].resource, language: 'en' }, 'pharmacy'));
  for (const chart of [doctor, shared])
    expect(await linesOf(chart, 'Spironolactone')).toEqual([
      expect.stringMatching(/^drugs-ended: Stopped: Spironolactone \(potassium 7.2\).*until 03-Oct-2026/),
    ]);
  await expect(doctor.stopMedication(entry)).rejects.toMatchObject({ code: 'refused' });
});

it('changes a dose, stops a medicine by its name, and resolves a condition', async () => {
  await own.import(bundleOf(prescription('m2', 'Warfarin', '5 mg')));
  await doctor.changeDose((await entriesOf(doctor, 'Warfarin'))[0], {
    dose: '3 mg',
    date: '2026-10-05',
    reason: 'INR 4',
  });
  expect(await linesOf(own, 'Warfarin')).toEqual([
    expect.stringContaining('drugs: Warfarin: 3 mg; dose changed on 05-Oct-2026 (INR 4), before: 5 mg'),
  ]);
  await doctor.stopMedication('Ramipril', { date: '2026-10-06', reason: 'cough' });
  expect(await linesOf(own, 'Ramipril')).toEqual([
    expect.stringMatching(/^drugs-ended: .*cough.*until 06-Oct-2026/),
  ]);
  await doctor.resolve(await own.create({ resourceType: 'Condition', subject, code: { text: 'Gout' } }));
  expect(await linesOf(shared, 'Gout')).toEqual([]);
});

it('reports who confirmed the medication list and what has changed since', async () => {
  await expect(own.confirmMedication()).rejects.toMatchObject({ code: 'no-access' });
  const stateOf = async (chart) =>
    (await chart.keyInformation()).sections
      .flatMap(({ lines }) => lines)
      .filter((line) => line.includes('reviewed'));
  await doctor.confirmMedication();
  expect(await stateOf(shared)).toEqual([
    expect.stringMatching(/; no changes since \[confirmed by a doctor\]$/),
  ]);
  await own.create(drug('Ginkgo', 'one'));
  await doctor.stopMedication((await entriesOf(doctor, 'Warfarin'))[0]);
  await eraseEntry(network, own, (await entriesOf(own, 'Zinc'))[0]);
  expect(await stateOf(own)).toEqual([
    expect.stringContaining('changed since: Ginkgo, Warfarin, 1 no longer listed'),
  ]);
  expect((await own.keyInformation()).confirmation).toMatchObject({
    author: { id: alice.keys.id },
    goneCount: 1,
  });

  // The patient cannot confirm by copying the doctor's List.
  const [list] = (await own.search({ type: 'List' })).entries;
  await own.update(list, { ...list.resource, entry: [] });
  expect(await stateOf(doctor)).toEqual([expect.stringContaining('changed since: Ginkgo, Warfarin')]);
  await doctor.confirmMedication();
  expect(await stateOf(own)).toEqual([expect.stringContaining('no changes since')]);
});
