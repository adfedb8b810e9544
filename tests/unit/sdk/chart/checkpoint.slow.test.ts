/** A long chart is read through its checkpoint, which must never change the result. */
import { beforeEach, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { readCheckpoint } from '#consensus/ledger';
import { noteRecords, resourceRecord } from '#client/sdk';
import { getKeyInformation } from '../../../../dashboard/app/worker/record/read-handlers.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { chartOf as workerChartOf } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { listPatients } from '../../../../dashboard/app/worker/doctor/patients.ts';
import { getWardList } from '../../../../dashboard/app/worker/team/ward-list.ts';
import { listUpcomingAppointments } from '../../../../dashboard/app/worker/entry/appointments.ts';
import { findRecentMeasurements } from '../../../../client/sdk/reading/checkpoint/lists.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { everyNth } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { committedTransactions } from '../support/generations.ts';
import { hl7Time } from '../support/hospital.ts';
import { administratorsAt, createTeam, openRegion } from '../support/region.ts';

const { network: first, join, gp, consultant, dayNurse, ward, patient, card } = await openRegion();
let network = first;
const [rescuer, helper] = [await join('rescuer', 'doctor', 2), await join('helper', 'staff', 2)];
const subject = { reference: `Patient/${toHex(patient)}` };
const status = (type, code) => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${type}-clinical`, code }],
});
const condition = (text, state, more = {}) => ({
  resourceType: 'Condition',
  subject,
  code: { text },
  clinicalStatus: status('condition', state),
  recordedDate: '2019-03-01',
  ...more,
});
const allergy = (text) => ({ resourceType: 'AllergyIntolerance', patient: subject, code: { text } });
const pulse = (value, when = new Date(network.timeMs).toISOString()) => ({
  resourceType: 'Observation',
  status: 'final',
  subject,
  ...(when && { effectiveDateTime: when }),
  category: [
    {
      coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'vital-signs' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  valueQuantity: { value, unit: '/min', system: 'http://unitsofmeasure.org', code: '/min' },
});
const note = (writer, text) =>
  noteRecords(writer, {
    patient,
    title: 'Round',
    text,
    date: new Date(network.timeMs).toISOString(),
    isSummaryScope: false,
  });
/** Writes like a program that does not support summaries or checkpoints. */
const writePlainly = (writer, resources) =>
  writer.records.upload(
    { patient, records: resources.map((one) => resourceRecord(one)) },
    { summary: 'later' },
  );

const RESOLVED = 40;
const old = await writePlainly(gp, [
  ...Array.from({ length: RESOLVED }, (_, i) =>
    condition(`Cold ${i}`, 'resolved', { id: `cold-${i}`, meta: { versionId: '2' } }),
  ),
  allergy('Penicillin'),
  condition('Asthma', 'active'),
  pulse(55, null),
  {
    resourceType: 'Appointment',
    status: 'booked',
    start: new Date(Math.max(network.timeMs, Date.now()) + 400 * 86_400_000).toISOString(),
    participant: [{ actor: subject, status: 'accepted' }],
  },
  ...Array.from({ length: 45 }, (_, i) => pulse(60 + i, '2020-01-01T08:00:00Z')),
]);
for (let i = 0; i < 8; i++)
  await gp.records.upload({ patient, records: note(gp, `Visit ${i}`) }, { summary: 'later' });
await consultant.carePeriods.admit({ card, team: ward });
await gp.emergencies.refresh(patient);
const saved = network.save();
function reset() {
  network = new FakeNetwork(first.backend, 4);
  network.load(structuredClone(saved));
}
beforeEach(reset);

const fresh = (person) => network.client(person.keys);
const chartOf = (person) => fresh(person).chart({ patient });
const onLedger = () => readCheckpoint((key) => network.state.get(key), patient);
const linesOf = ({ sections }) =>
  sections.flatMap(({ id, lines }) => lines.map((line) => `${id}: ${line}`)).toSorted();

/**
 * Reads on a new device, and checks that the result matches the whole chart and that every opened record was
 * audited.
 */
async function readOnNewDevice(person = consultant) {
  const [chart, before] = [chartOf(person), committedTransactions(network).length];
  const short = await chart.keyInformation();
  const opened = [...chart.records.opened.keys()];
  const reports = committedTransactions(network)
    .slice(before)
    .filter(({ kind }) => kind === 'access.report');
  expect(reports.flatMap(({ body }) => body.records.map(toHex))).toEqual(expect.arrayContaining(opened));
  expect([linesOf(short), short.complete]).toEqual([
    linesOf(await chart.keyInformation({ isWhole: true })),
    true,
  ]);
  return { text: linesOf(short).join('\n'), opened: opened.length, isShort: short.checkpoint !== undefined };
}

async function openEmergency() {
  const doctor = fresh(rescuer);
  const { emergency } = await doctor.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'Collapsed',
    lifetimeMs: 3_600_000,
  });
  await administratorsAt(network, 2)[0].emergencies.countersign(emergency);
  let anchors = 0;
  network.tampering = { log: (found) => ((anchors += found.length), found) };
  const { records, complete } = await doctor.emergencies.open(emergency);
  return {
    text: records.map(({ resource }) => new TextDecoder().decode(resource)).join(),
    complete,
    anchors,
  };
}

it('a chart with a checkpoint decrypts only the displayed records, and still counts the history', async () => {
  expect(onLedger()?.author).toEqual(gp.keys.id);
  const { text, opened, isShort } = await readOnNewDevice();
  expect(text).toMatch(new RegExp(`Penicillin.*Asthma.*not shown: ${RESOLVED} ended`, 's'));
  expect([isShort, opened <= 6]).toEqual([true, true]);
});

it('shows entries that a client without checkpoint support writes later, under any month', async () => {
  const drug = {
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    subject,
    medicationCodeableConcept: { text: 'Warfarin' },
  };
  await writePlainly(fresh(gp), [
    drug,
    {
      resourceType: 'Procedure',
      status: 'completed',
      subject,
      code: { text: 'Splenectomy' },
      performedDateTime: '1971-05-01',
    },
  ]);
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringMatching(/Warfarin.*Splenectomy/s),
    isShort: true,
  });
  await writePlainly(fresh(dayNurse), [allergy('Latex')]);
  expect((await readOnNewDevice()).text).toContain('Latex');
});

it('applies a correction to an entry listed in the checkpoint, and reads the whole chart if a historical entry is corrected', async () => {
  const chart = chartOf(gp);
  await chart.update(old[RESOLVED + 1], condition('Severe asthma', 'active'), { summary: 'later' });
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringContaining('Severe asthma'),
    isShort: true,
  });
  await chart.update(old[7], condition('Chronic sinusitis', 'active'), { summary: 'later' });
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringContaining('39 ended'),
    isShort: false,
  });
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringContaining('Chronic sinusitis'),
    isShort: true,
  });
});

it('does not revive a resolved condition when an older version of it is imported', async () => {
  await writePlainly(fresh(gp), [condition('Cold 3', 'active', { id: 'cold-3', meta: { versionId: '1' } })]);
  expect((await readOnNewDevice()).text).not.toContain('Cold 3');
});

it('the checkpoint and the summary are updated incrementally as notes are saved', async () => {
  const [writer, height] = [fresh(consultant), onLedger()?.height];
  const chart = writer.chart({ patient });
  await chart.keyInformation();
  const before = committedTransactions(network).length;
  await writer.records.upload({ patient, records: note(writer, 'Eats well') });
  expect(
    committedTransactions(network)
      .slice(before)
      .map(({ kind }) => kind)
      .filter((kind) => kind.includes('.') && !kind.startsWith('key')),
  ).toEqual(['record.anchor', 'record.anchor', 'emergency.confirm']);
  for (let i = 0; i < 5; i++) await writer.records.upload({ patient, records: note(writer, `Day ${i}`) });
  expect([onLedger()?.height !== height, chart.records.opened.size < 20]).toEqual([true, true]);
  expect(await readOnNewDevice(dayNurse)).toMatchObject({
    text: expect.stringContaining('14 documents'),
    isShort: true,
  });
  expect(await openEmergency()).toMatchObject({
    text: expect.stringContaining('14 documents'),
    complete: true,
  });
});

it.each(
  everyNth(2, [
    ['0.6.0', 'ongoing'],
    ['0.7.0', 'improving'],
  ] as const),
)(
  'shows what release %s took for history, and then renews the checkpoint',
  async (release, abatementString) => {
    const released = () => releasedClientOf(release, network, gp.keys);
    const writer = await released();
    await writePlainly(writer, [
      { resourceType: 'ServiceRequest', status: 'active', intent: 'order', subject, code: { text: 'DNI' } },
      condition('Epilepsy', 'active', { abatementString }),
      condition('Gout', 'active', { abatementString, clinicalStatus: undefined }),
    ]);
    expect(await writer.chart({ patient }).updateCheckpoint({ isForced: true })).toBe(true);
    const text = expect.stringMatching(/(?=.*Epilepsy)(?=.*Gout).*DNI/s);
    expect(await readOnNewDevice()).toMatchObject({ text, isShort: false });
    expect(await readOnNewDevice()).toMatchObject({ text, isShort: true });
  },
);

it('does not let a node hide a record that was written after the checkpoint', async () => {
  await writePlainly(fresh(gp), [allergy('Latex')]);
  network.tampering = { log: (anchors) => anchors.slice(1) };
  await expect(chartOf(consultant).keyInformation()).rejects.toMatchObject({ code: 'proof-invalid' });
});

it('a checkpoint is skipped if no node can supply it', async () => {
  network.blocks.delete(String(onLedger()?.block));
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringContaining('Penicillin'),
    isShort: false,
  });
});

it.each(['key', 'banner', 'summaries'])(
  'a checkpoint is replaced when a full read of the chart shows that its %s list lacks an entry',
  async (list) => {
    const author = fresh(dayNurse);
    const { checkpoint, erasures } = await author.checkpoints.load(patient);
    const rest = checkpoint.lists[list].filter(
      ({ compartment }) => !['allergy', 'emergency'].includes(compartment.category),
    );
    await author.checkpoints.save(patient, {
      ...checkpoint,
      erasures,
      lists: { ...checkpoint.lists, [list]: rest },
    });
    const chart = chartOf(consultant);
    expect((await chart.keyInformation()).checkpoint?.author).toEqual(dayNurse.keys.id);
    expect(linesOf(await chart.keyInformation({ isWhole: true })).join()).toContain('Penicillin');
    expect((await chart.keyInformation()).checkpoint?.author).toEqual(consultant.keys.id);
    expect((await fresh(gp).checkpoints.load(patient)).checkpoint?.lists[list]).toHaveLength(rest.length + 1);
  },
);

it('a false checkpoint is repaired, together with any summary that was written from it', async () => {
  const author = fresh(dayNurse);
  const { checkpoint, erasures } = await author.checkpoints.load(patient);
  const key = checkpoint.lists.key.filter(({ compartment }) => compartment.category !== 'allergy');
  await author.checkpoints.save(patient, { ...checkpoint, erasures, lists: { ...checkpoint.lists, key } });
  await fresh(gp).createResource(condition('Epilepsy', 'active'), { patient });
  const chart = chartOf(consultant);
  const summary = async () => JSON.stringify((await chart.search({ categories: ['emergency'] })).entries);
  expect(await summary()).not.toContain('Penicillin');
  await chart.keyInformation({ isWhole: true });
  expect(await openEmergency()).toMatchObject({
    text: expect.stringContaining('Penicillin'),
    complete: true,
  });
});

it('a checkpoint is ignored if it claims to cover the future', async () => {
  const author = fresh(dayNurse);
  const { checkpoint, erasures } = await author.checkpoints.load(patient);
  await author.checkpoints.save(patient, { ...checkpoint, erasures, timeMs: network.timeMs + 86_400_000 });
  await writePlainly(fresh(gp), [condition('Epilepsy', 'active')]);
  expect(await readOnNewDevice()).toMatchObject({
    text: expect.stringContaining('Epilepsy'),
    isShort: false,
  });
});

it('lets an emergency doctor find the summary, and entries missing from it, without reading the log', async () => {
  expect(await openEmergency()).toMatchObject({
    text: expect.stringContaining('Penicillin'),
    complete: true,
    anchors: 0,
  });
  reset();
  await fresh(dayNurse).createResource(condition('Epilepsy', 'active'), { patient });
  expect(await openEmergency()).toMatchObject({ text: expect.stringContaining('Epilepsy'), complete: true });
  reset();
  const record = { ...resourceRecord(allergy('Latex')), month: '1988-02' };
  await fresh(gp).records.upload({ patient, records: [record] }, { summary: 'later' });
  expect(await openEmergency()).toMatchObject({
    text: expect.stringMatching(/Latex.*Penicillin/s),
    complete: false,
  });
});

it('a summary-only team cannot write a checkpoint and reads only part of it, and a delegate never receives one', async () => {
  const [lead, member] = [fresh(rescuer), fresh(helper)];
  const team = await createTeam(network, 'Ambulance', 2, [lead, member]);
  await fresh(gp).carePeriods.open({ patient, team, scope: 'summary' });
  const { checkpoint } = await member.checkpoints.load(patient);
  expect([Object.keys(checkpoint.lists), checkpoint.history.counts]).toEqual([
    ['identity', 'emergency', 'summaries'],
    [],
  ]);
  expect(await member.chart({ patient }).updateCheckpoint({ isForced: true })).toBe(false);
  expect(await member.chart({ patient }).keyInformation()).toMatchObject({ complete: false });

  reset();
  const { grant } = await chartOf(gp).share({
    delegate: rescuer.keys.id,
    categories: ['allergy'],
    expiresAtMs: network.timeMs + 86_400_000,
  });
  const shared = await fresh(rescuer).chart({ grant }).keyInformation();
  expect([shared.checkpoint, shared.complete, linesOf(shared).join().includes('ended')]).toEqual([
    undefined,
    false,
    false,
  ]);
  expect((await fresh(rescuer).checkpoints.load(patient)).checkpoint).toBeUndefined();
});

it('a checkpoint lists undated measurements and appointments far in the future', async () => {
  const { hits, complete } = await findRecentMeasurements(
    chartOf(consultant).records,
    [new Date(network.timeMs).toISOString().slice(0, 7)],
    {},
  );
  expect([hits.map(({ recordId }) => recordId), complete]).toEqual([[old[RESOLVED + 2].recordId], true]);
  const upcoming = await listUpcomingAppointments(fakeWorkerContext(fresh(consultant), 'doctor'), {
    patient: toHex(patient),
  });
  expect(upcoming.map(({ id }) => fromHex(id))).toEqual([old[RESOLVED + 3].recordId]);
});

it('gives each row of the ward list the same banner as the chart page', async () => {
  const parts = [];
  const context = { ...fakeWorkerContext(fresh(dayNurse), 'staff'), part: (part) => parts.push(part) };
  await listPatients(context);
  parts.length = 0;
  const row = async () => (await getWardList(context, { patients: [toHex(patient)] }))[0].banner;
  const holds = (input) =>
    getKeyInformation(fakeWorkerContext(fresh(gp), 'doctor'), { patient: toHex(patient), ...input });
  expect((await holds({ isWhole: true })).banner).toMatchObject({ ...(await row()), gap: null });
  expect(parts[0]).toMatchObject([{ banner: { name: 'BERG, Erna', gap: 'coming', allergies: [] } }]);
  await writePlainly(fresh(gp), [condition('Anaphylaxis to peanuts', 'active')]);
  expect(JSON.stringify(await row())).toMatch(/Penicillin.*peanuts|peanuts.*Penicillin/);
  expect((await holds({ isWhole: true })).banner).toMatchObject(await row());
});

it('lists a report that contains a blood group', async () => {
  const group = {
    resourceType: 'Observation',
    id: 'g',
    status: 'final',
    code: { text: 'Blood type' },
    valueString: 'O negative',
  };
  const report = {
    resourceType: 'DiagnosticReport',
    status: 'final',
    subject,
    code: { text: 'Booking tests' },
  };
  await writePlainly(fresh(gp), [
    { ...report, effectiveDateTime: '2019-03-01', contained: [group], result: [{ reference: '#g' }] },
    ...Array.from({ length: 20 }, (_, i) => condition(`Cough ${i}`, 'resolved')),
  ]);
  const before = onLedger();
  await fresh(gp).emergencies.refresh(patient);
  expect(onLedger()).not.toEqual(before);
  expect(await readOnNewDevice()).toMatchObject({
    isShort: true,
    text: expect.stringContaining('O negative'),
  });
});

it('lists the last note by any route', async () => {
  const doctor = network.client(gp.keys);
  await doctor.records.upload({ patient, records: note(doctor, 'Typed') });
  const relayed = (minutes) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    subject,
    date: new Date(network.timeMs + minutes * 60_000).toISOString(),
    content: [{ attachment: { contentType: 'text/plain; charset=utf-8', data: btoa('Relayed') } }],
  });
  const [, , newest] = await writePlainly(doctor, [1, 2, 9, 3, 4].map(relayed));
  await doctor.chart({ patient }).updateCheckpoint({ isForced: true });
  const reader = network.client(gp.keys);
  const listed = (await reader.checkpoints.load(patient)).checkpoint.lists.key.map((one) =>
    toHex(one.recordId),
  );
  const view = await getKeyInformation(fakeWorkerContext(reader, 'doctor'), { patient: toHex(patient) });
  expect(view).toMatchObject({ lastNote: toHex(newest.recordId), checkpoint: expect.anything() });
  expect(listed).toContain(toHex(newest.recordId));
});

const ROUNDS = Array.from({ length: 12 }, (_, i) => i + 10);
const messages = ROUNDS.flatMap((i) => [
  `MSH|^~\\&|EHR|EAST|||${hl7Time(new Date(network.timeMs).toISOString())}||MDM^T02|M${i}|P|2.5.1`,
  'PID|1||77^^^EAST^MR',
  `TXA|1|PR|TX|||${hl7Time(new Date(network.timeMs + i * 60_000).toISOString())}||||||D${i}|||||AU`,
  `OBX|1|TX|NOTE||Round ${i}||||||F`,
]);
const resources = ROUNDS.flatMap((i) => [
  {
    resourceType: 'DocumentReference',
    id: `note-${i}`,
    status: 'current',
    subject,
    date: new Date(network.timeMs + i * 60_000).toISOString(),
    content: [{ attachment: { contentType: 'text/plain', url: `Binary/text-${i}` } }],
  },
  { resourceType: 'Binary', id: `text-${i}`, contentType: 'text/plain', data: btoa(`Round ${i}`) },
]);

it.each([
  ['notes.hl7', messages.join('\r'), 0],
  ['notes.ndjson', resources.map((one) => JSON.stringify(one)).join('\n'), 1],
])('opens only the text of a last note from %s', async (name, file, expected) => {
  await chartOf(gp).import(new File([file], name), { zone: 'UTC' });
  await chartOf(gp).updateCheckpoint({ isForced: true });
  const context = fakeWorkerContext(fresh(gp), 'doctor');
  const ref = { patient: toHex(patient) };
  const { lastNote: record } = await getKeyInformation(context, ref);
  const { opened } = workerChartOf({ client: context.signedIn().client, patient }).records;
  const before = opened.size;
  const view = await recordCalls['record.recordView'](context, { ...ref, record, isExcerpt: true });
  expect([view.attachments[0].text, opened.size - before]).toEqual(['Round 21', expected]);
});
