import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import {
  ENGLISH_DISPLAY_MESSAGES,
  displayResource,
  HEART_RATE,
  measure,
  renderDisplayLine,
} from '#client/clinical';
import { listPatients } from '../../../../dashboard/app/worker/doctor/patients.ts';
import { patientChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { loadKeyInformation } from '../../../../dashboard/app/worker/record/key-information.ts';
import { getLatestObservations } from '../../../../dashboard/app/worker/team/latest-observations.ts';
import { getWardList } from '../../../../dashboard/app/worker/team/ward-list.ts';
import { committedTransactions } from '../../sdk/support/generations.ts';
import { ERNA, openRegion } from '../../sdk/support/region.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

const { network, consultant, nightNurse, ward, patient: stranger } = await openRegion();
const ALLERGIES = [
  allergyFixture('Latex'),
  { resourceType: 'Condition', code: { text: 'Anaphylaxis to latex' } },
  { resourceType: 'Flag', status: 'active', code: { text: 'Latex hypersensitivity' } },
  { resourceType: 'AdverseEvent', event: { text: 'Anaphylaxis to latex' } },
  { resourceType: 'Observation', status: 'final', code: { text: 'Allergies' }, valueString: 'Latex' },
];
const written = [];
for (const [i, resource] of ALLERGIES.entries()) {
  const { patient } = await consultant.cards.enrol({
    profile: { ...ERNA, given: `Erna ${i}` },
    team: ward,
    emergency: false,
  });
  written.push({ patient, ...(await consultant.createResource(resource, { patient })) });
}
afterEach(() => {
  network.tampering = {};
  vi.useRealTimers();
});

const onNewDevice = () => fakeWorkerContext(network.client(nightNurse.keys), 'staff');
const rowsOf = async (context = onNewDevice()) =>
  await getWardList(context, { patients: (await listPatients(context)).map(({ id }) => id) });
const reportsSince = (count) =>
  committedTransactions(network)
    .slice(count)
    .filter(({ kind }) => kind === 'access.report');

it('a ward list shows each patient’s allergies, using one request each for keys, logs and audit lines', async () => {
  const [context, before] = [onNewDevice(), committedTransactions(network).length];
  network.requests.length = 0;
  const rows = await rowsOf(context);
  const paths = network.requests
    .map(({ path }) => path)
    // A block's random CID can contain "log" or "key".
    .filter((path) => !path.startsWith('/store/') && /log|key|transactions|reports/.test(path));
  expect(paths.toSorted()).toEqual(['/key-answers', '/log/batch', '/reports', '/transactions']);
  expect(reportsSince(before).map(({ body }) => body.records.length)).toEqual([2, 2, 2, 2, 2]);
  for (const { id, banner } of rows) {
    expect(JSON.stringify([banner.name, banner.allergies, banner.gap])).toMatch(/BERG.*latex.*null\]$/i);
    expect((await loadKeyInformation(patientChartAccess(context, id))).banner).toMatchObject(banner);
  }
  network.tampering = { isWithoutBatches: true };
  expect(await rowsOf()).toEqual(rows);
});

it('a ward list shows an error only for the patient whose record is damaged', async () => {
  const [{ header, patient }] = written;
  network.tampering = { block: (bytes, cid) => (cid === String(header) ? bytes.toReversed() : bytes) };
  const gaps = (await rowsOf()).filter(({ banner }) => banner.gap !== null);
  expect(gaps).toMatchObject([{ id: toHex(patient), banner: { gap: 'unread' } }]);
});

it('a ward list shows no content if the node falsely claims to have committed the audit line', async () => {
  const context = onNewDevice();
  await Promise.all(written.map(({ patient }) => context.signedIn().client.care.fetchKeys(patient)));
  network.tampering = { swallows: true };
  expect(await rowsOf(context)).toMatchObject(
    written.map(() => ({ banner: { name: '', allergies: [], gap: 'unread' } })),
  );
});

it('one refused audit line in a batch does not block the others', async () => {
  const before = committedTransactions(network).length;
  const patients = written.map(({ patient }) => patient);
  const outcomes = await Promise.allSettled(
    patients.toSpliced(2, 0, stranger).map((patient) => nightNurse.records.report(patient, [], 'print')),
  );
  expect(outcomes.flatMap(({ status }, i) => (status === 'rejected' ? i : []))).toEqual([2]);
  expect(new Set(reportsSince(before).map(({ body }) => toHex(body.patient)))).toEqual(
    new Set(patients.map(toHex)),
  );
});

it('a ward list row shows the most recently taken observations, even if earlier sets were entered later', async () => {
  const [{ patient }] = written;
  const [page, patients] = [onNewDevice(), written.map((one) => toHex(one.patient))];
  expect(Object.values(await getLatestObservations(page, { patients }))).toEqual(patients.map(() => 'none'));
  const takenMs = Math.floor(network.timeMs / 60_000) * 60_000;
  vi.setSystemTime(network.timeMs);
  for (const [value, timeMs] of [
    [190, takenMs],
    ...[1, 3, 2, 5, 4].map((hours) => [70 + hours, takenMs - hours * 3_600_000]),
  ]) {
    const taken = {
      subject: `Patient/${toHex(patient)}`,
      effective: new Date(timeMs).toISOString(),
      performer: 'Practitioner/1',
    };
    await nightNurse.createResource(measure(HEART_RATE, { value }, taken), { patient });
  }
  const [first, second] = Object.values(await getLatestObservations(page, { patients }));
  expect(first.moments).toMatchObject([
    { when: takenMs, values: [{ code: HEART_RATE.code, flags: ['critical', 'high'] }] },
  ]);
  expect(second).toBe('none');
});

it.each(['MedicationRequest', 'MedicationOrder', 'VisionPrescription'])(
  'a %s written by a nurse is never shown as a doctor’s prescription',
  async (resourceType) => {
    const [{ patient }] = written;
    const order = {
      resourceType,
      status: 'active',
      intent: 'order',
      requester: { display: 'Dr Lind' },
      medicationCodeableConcept: { text: 'Morphine' },
    };
    const readBack = async (writer) => {
      const { header } = await writer.createResource(order, { patient });
      const { resources, hits } = await consultant.searchResources({ patient });
      const resource = resources[hits.findIndex((hit) => hit.header.equals(header))];
      return { resource, line: renderDisplayLine(displayResource(resource), ENGLISH_DISPLAY_MESSAGES) };
    };
    expect(await readBack(consultant)).toEqual({
      resource: order,
      line: expect.stringContaining('Prescribed'),
    });
    const { resource, line } = await readBack(nightNurse);
    expect(line).toContain('entered by staff, not by a doctor');
    expect(line).not.toContain('Prescribed');
    expect(resource).toMatchObject({ ...order, meta: { tag: [{ code: 'staff' }] } });
    expect(resource.reportedBoolean).toBe(resourceType === 'MedicationRequest' ? true : undefined);
  },
);

it.each([
  ['doctor', { intent: 'order' }, false, undefined],
  ['doctor', { intent: 'plan', reportedBoolean: true }, false, true],
  ['nurse', { intent: 'order' }, true, true],
])('a %s changes the dose of a nurse’s %j', async (role, members, isByStaff, reportedBoolean) => {
  const [{ patient }] = written;
  const medicationCodeableConcept = { text: `Drug of a ${role}’s ${members.intent}` };
  const order = {
    resourceType: 'MedicationRequest',
    status: 'active',
    medicationCodeableConcept,
    ...members,
  };
  const { recordId } = await nightNurse.createResource(order, { patient });
  await (role === 'doctor' ? consultant : nightNurse)
    .chart({ patient })
    .changeDose(recordId, { dose: '10 mg' });
  const { entries } = await consultant.chart({ patient }).search({ type: 'MedicationRequest' });
  const { resource } = entries.find(
    (one) => one.resource.medicationCodeableConcept.text === medicationCodeableConcept.text,
  )!;
  const line = renderDisplayLine(displayResource(resource), ENGLISH_DISPLAY_MESSAGES);
  expect(line).toContain('10 mg');
  expect([line.includes('by staff'), resource.reportedBoolean]).toEqual([isByStaff, reportedBoolean]);
});

it.each([
  ['stops', (chart, entry) => chart.stopMedication(entry), false],
  [
    'rewrites',
    (chart, entry) => chart.update(entry, { ...entry.resource, dosageInstruction: [{ text: '1 mg' }] }),
    false,
  ],
  [
    'comments on',
    (chart, entry) => chart.update(entry, { ...entry.resource, note: [{ text: 'Why?' }] }),
    true,
  ],
])('a doctor %s a nurse’s prescription', async (act, change, isByStaff) => {
  const [{ patient }] = written;
  const medicationCodeableConcept = { text: `Drug that she ${act}` };
  const order = { resourceType: 'MedicationRequest', status: 'active', intent: 'order' };
  await nightNurse.createResource({ ...order, medicationCodeableConcept }, { patient });
  const chart = consultant.chart({ patient });
  const read = async () =>
    (await chart.search({ type: 'MedicationRequest' })).entries.find(
      (one) => one.resource.medicationCodeableConcept.text === medicationCodeableConcept.text,
    )!;
  await change(chart, await read());
  const line = renderDisplayLine(displayResource((await read()).resource), ENGLISH_DISPLAY_MESSAGES);
  expect(line.includes('by staff')).toBe(isByStaff);
});
