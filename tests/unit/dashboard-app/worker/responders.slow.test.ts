import { afterEach, expect, it, vi } from 'vitest';
import { linkOf, toHex, utf8 } from '#crypto';
import { readCount } from '#consensus/ledger';
import { HEART_RATE, measure } from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { alertCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { phoneCalls } from '../../../../dashboard/app/worker/phone-calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { failureCode, openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';
import { unreadMessages } from '../../../../dashboard/app/worker/messaging/unread.ts';

const DAY_MS = 86_400_000;
const { 'alerts.getWorklist': worklist, 'alerts.acknowledge': acknowledge } = alertCalls;

afterEach(() => vi.useRealTimers());

/** Sets up Maria, whose doctor is Alice, with alert emails on and a pulse of 192. `pages` belong to Bob. */
async function openScene() {
  const clinic = await openClinic();
  const { network, maria, bob } = clinic;
  const { id } = maria.keys;
  vi.setSystemTime(network.timeMs);
  await maria.alerts.setNotices(id, true);
  const pulse = measure(
    HEART_RATE,
    { value: 192 },
    { subject: 'Patient/1', effective: new Date().toISOString() },
  );
  const [written] = await maria.records.upload({ patient: id, records: [resourceRecord(pulse)] });
  const cover = { patient: id, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS };
  return {
    ...clinic,
    id,
    cover,
    patient: toHex(id),
    record: toHex(written!.recordId),
    pages: fakeWorkerContext(bob, 'doctor'),
  };
}

it('a covering doctor finds, opens and acknowledges an urgent value', async () => {
  const { network, maria, alice, bob, id, cover, patient, record, pages } = await openScene();
  expect(await worklist(pages)).toMatchObject({ charts: [], hidden: [] });
  await alice.guardians.cover(cover);
  await alice.guardians.cover(cover);
  expect(readCount((key) => network.state.get(key), 'covered-by', bob.keys.id)).toBe(1);
  expect(await worklist(pages)).toMatchObject({
    charts: [{ patient, isCovering: true, alerts: [{ id: record }] }],
    hidden: [],
  });
  expect((await recordCalls['record.recordView'](pages, { patient, record })).read?.flags).toContain(
    'critical',
  );
  expect(await doctorCalls['doctor.listPatients'](pages)).toMatchObject([{ id: patient, isCovering: true }]);
  const message = { person: patient, text: 'Please call me', answers: '' };
  await messagingCalls['contact.sendChatMessage'](pages, message);
  expect(await unreadMessages(fakeWorkerContext(maria))).toBe(1);
  await acknowledge(pages, { patient, records: [record] });
  expect((await maria.alerts.notices(id)).open).toEqual([]);
});

it.each(['is ended', 'runs out', 'loses the doctor who named it'])(
  'gives a covering doctor no access if the cover %s',
  async (how) => {
    const { network, alice, bob, administrators, id, cover, patient, record, pages } = await openScene();
    await alice.guardians.cover(cover);
    if (how === 'is ended') await alice.guardians.endCover(id, bob.keys.id);
    else if (how === 'runs out') vi.setSystemTime((network.timeMs += 2 * DAY_MS));
    else await administrators[0]!.people.suspend(alice.keys.id);
    expect(await worklist(pages)).toMatchObject({ charts: [], hidden: [] });
    expect(await failureCode(recordCalls['record.recordView'](pages, { patient, record }))).toBe('no-access');
  },
);

it.each([
  ['no-keys', undefined],
  ['not-shared', 'allergy'],
  ['not-shared', 'laboratory'],
])('a doctor who gets the email but cannot open the value is told why: %s %s', async (reason, category) => {
  const { maria, alice, bob, id, cover, patient, record, pages } = await openScene();
  const terms = { patient: id, delegate: bob.keys.id, expiresAtMs: cover.untilMs, includeNew: true };
  await (category === undefined
    ? alice.submit('cover.create', cover)
    : maria.sharing.grant({ ...terms, categories: [category] }));
  expect((await maria.alerts.notices(id)).responders).toContainEqual(bob.keys.id);
  expect(await worklist(pages)).toMatchObject({ charts: [], hidden: [{ patient, reason }] });
  await acknowledge(fakeWorkerContext(alice, 'doctor'), { patient, records: [record] });
  expect((await worklist(pages)).hidden).toEqual([]);
});

it('a doctor sees the phone numbers published by the patient’s doctors and by his own administrators', async () => {
  const { network, maria, alice, patient, pages } = await openScene();
  const numbers = async () =>
    (await phoneCalls['phone.listDoctorPhones'](pages, { patient })).map(({ phone }) => phone);
  expect(await numbers()).toEqual(['']);
  await alice.emergencies.setPhone('\u202a+41 44 555 01 23\u202c ');
  expect(await numbers()).toEqual(['+41 44 555 01 23']);
  const asPatient = await phoneCalls['phone.listDoctorNames'](fakeWorkerContext(maria), { patient: '' });
  expect(asPatient).toMatchObject([{ id: toHex(alice.keys.id) }]);
  expect(JSON.stringify(asPatient)).not.toContain('555 01');
  await alice.emergencies.setPhone('');
  expect(await numbers()).toEqual(['']);
  const bytes = utf8('no number');
  const cid = linkOf('raw', bytes);
  await alice.put([{ codec: 'raw', bytes, cid }]);
  await alice.submit('person.phone', { phone: cid });
  expect(await numbers()).toEqual(['']);
  for (const wrong of ['ask at the desk', '1'.repeat(61), '123\n456'])
    expect(await failureCode(alice.emergencies.setPhone(wrong))).toBe('input-invalid');
  await expect(maria.emergencies.setPhone('555 0100')).rejects.toMatchObject({ code: 'refused' });

  for (const node of [0, 1])
    await network.client(network.administrators[node]![0]!, { node }).emergencies.setPhone(`555 010${node}`);
  expect(await phoneCalls['phone.listApproverPhones'](pages)).toMatchObject([{ phone: '555 0101' }]);
});
