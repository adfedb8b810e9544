import { expect, it, vi } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { VIEW_BYTES_MAX } from '#node/api';
import { loadCachedView, saveCachedView } from '#client/sdk';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { loadReadMarks, saveReadMarks } from '../../../../dashboard/app/worker/browser-store/read-marks.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { NOVEMBER, openClinic, wearableReadings } from '../../sdk/support/clinic.ts';
import { until } from '../../../until.ts';

it("a request sent to the patient's doctor appears in the patient's list, but not among her tasks", async () => {
  const { maria, alice, bob } = await openClinic();
  const patient = maria.keys.id;
  await bob.sharing.requestAccess({ patient, to: alice.keys.id, message: 'Allergies, please.' });
  const her = benchWorkerContext(maria, 'patient');
  const { rows } = await patientCalls['patient.listPatientRequests'](her, { limit: 10 });
  expect(rows).toMatchObject([{ from: toHex(bob.keys.id), asked: { id: toHex(alice.keys.id) } }]);
  expect((await patientCalls['patient.getPatientHome'](her)).requests).toBe(0);
  // The patient's doctor sees the request while answering it.
  const asked = await patientCalls['patient.getPatientRequest'](benchWorkerContext(alice, 'doctor'), {
    id: rows[0]!.id,
  });
  expect(asked.message).toBe('Allergies, please.');
});

it("after the patient revokes a share, her doctor's entries still reach the emergency summary", async () => {
  const { network, maria, alice, bob } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const [her, patient] = [benchWorkerContext(maria, 'patient'), maria.keys.id];
  await maria.records.upload({ patient, records: wearableReadings(2) });
  await patientCalls['patient.enableEmergencyAccess'](her);
  const deposit = await maria.emergencies.deposit(patient);
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['vital-signs'],
    months: [NOVEMBER],
    purpose: 'TREAT',
    expiresAtMs: network.timeMs + 86_400_000,
  });
  await patientCalls['patient.revokeShare'](her, { grant: toHex(grant) });
  expect((await maria.emergencies.deposit(patient))?.height).toBeGreaterThan(deposit!.height);
  await alice.care.renewKeys(patient);
  const doctor = benchWorkerContext(alice, 'doctor');
  expect(await entryCalls['entry.isSummaryOutdated'](doctor, { patient: toHex(patient) })).toBe(false);
});

async function twoDevices() {
  const { network, maria } = await openClinic();
  const next = network.client(maria.keys);
  const atNode = new Map<string, Uint8Array>();
  vi.spyOn(maria.account, 'keepView').mockImplementation(async (name, view) => void atNode.set(name, view));
  vi.spyOn(next.account, 'lastView').mockImplementation(async (name) => atNode.get(name));
  return { maria, next, atNode };
}

it('a cached page is restored unchanged on another device, including plot data and unbounded ranges', async () => {
  const { maria, next, atNode } = await twoDevices();
  const course = { values: Float64Array.of(4.2, Number.NaN), isEntered: Uint8Array.of(0, 1) };
  const page = {
    results: [{ course, usual: [Number.NEGATIVE_INFINITY, 5], text: '{"$":"bytes"}' }],
    proof: null,
  };
  saveCachedView(maria, 'page', page);
  await until(() => expect(atNode.has('page')).toBe(true));
  expect(await loadCachedView(next, 'page')).toStrictEqual(page);
});

it('a one-megabyte view is cached in pages that are valid only as a set, and surplus pages are cleared when it shrinks', async () => {
  const { maria, next, atNode } = await twoDevices();
  const rows = Array.from({ length: 16_000 }, (_, i) => toHex(sha256(utf8(`${i}`))));
  saveCachedView(maria, 'list', rows);
  await until(() => expect([...atNode.keys()]).toEqual(['list/0', 'list/1', 'list/2', 'list']));
  for (const { length } of atNode.values()) expect(length).toBeLessThanOrEqual(VIEW_BYTES_MAX);
  for (const [name, box] of new Map(atNode)) atNode.set(name.replace('list', 'mixed'), box);
  atNode.set('mixed/1', atNode.get('list/0')!);
  expect(await loadCachedView(next, 'list')).toEqual(rows);
  expect(await loadCachedView(next, 'mixed')).toBeUndefined();
  saveCachedView(maria, 'list', []);
  await until(() => expect([0, 1, 2].map((i) => atNode.get(`list/${i}`)?.length)).toEqual([0, 0, 0]));
});

it('messages read on one device count as read on another device', async () => {
  const { maria, next } = await twoDevices();
  const mark = { records: 3, unread: 0 };
  await saveReadMarks(
    maria,
    new Map(Object.entries({ a: { ...mark, height: 7 }, b: { ...mark, height: 0 } })),
  );
  // Only the height is restored, so later messages are counted again.
  expect([...(await loadReadMarks(next))]).toEqual([['a', { height: 7, records: -1, unread: 0 }]]);
});
