import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import {
  categoryOf,
  clinicalMonthOf,
  ENGLISH_DISPLAY_MESSAGES,
  keywordsOf,
  parseResource,
  renderPhrase,
} from '#client/clinical';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { openClinic, type Clinic } from '../../sdk/support/clinic.ts';

const DAY_MS = 86_400_000;
let clinic: Clinic;
let [maria, alice]: [WorkerContext, WorkerContext] = [undefined as never, undefined as never];
let [patient, doctor] = ['', ''];

const contextOf = (client: PhrClient, role: string): WorkerContext =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: () => undefined,
  }) as unknown as WorkerContext;

const read = (context: WorkerContext, person: string, count = 50) =>
  messagingCalls['contact.getConversation'](context, { person, count });
const send = (context: WorkerContext, person: string, text: string, answers = '') =>
  messagingCalls['contact.sendChatMessage'](context, { person, text, answers });
const waiting = async (): Promise<(number | undefined)[]> => [
  (await patientCalls['patient.countPatientTasks'](maria))['/patient/messages'],
  (await doctorCalls['doctor.countProfessionalTasks'](alice))['/doctor/messages'],
];

beforeAll(async () => {
  clinic = await openClinic();
  vi.useFakeTimers({ toFake: ['Date'], now: clinic.network.timeMs });
  maria = contextOf(clinic.maria, 'patient');
  alice = contextOf(clinic.alice, 'doctor');
  [patient, doctor] = [clinic.maria, clinic.alice].map(({ keys }) => toHex(keys.id)) as [string, string];
});
afterAll(() => vi.useRealTimers());

describe('messages between a patient and her doctor', () => {
  it('are counted for the patient until she reads them, and for the doctor until she acts', async () => {
    expect(await waiting()).toEqual([0, 0]);
    await send(maria, doctor, 'May I take it with food?\nMaria');
    await send(maria, doctor, 'And with milk?');
    expect(await waiting()).toEqual([0, 2]);
    const seen = await read(alice, patient);
    expect(seen.messages.map(({ text, isOwn }) => [text, isOwn])).toEqual([
      ['May I take it with food?\nMaria', false],
      ['And with milk?', false],
    ]);
    await send(maria, doctor, 'Or not at all?');
    // A message that arrived after the page was loaded keeps waiting.
    await messagingCalls['contact.markRead'](alice, { person: patient, height: seen.height });
    expect(await waiting()).toEqual([0, 3]);
    await messagingCalls['contact.dismissMessages'](alice, {
      person: patient,
      through: seen.messages.at(-1).id,
    });
    expect(await waiting()).toEqual([0, 1]);
    await send(alice, patient, 'With food, not with milk.', (await read(alice, patient)).messages.at(-1).id);
    expect(await waiting()).toEqual([1, 0]);
    // A reply that did not open has not been read.
    const whole = await clinic.maria.messages.conversation();
    const outage = vi.spyOn(clinic.maria.messages, 'conversation');
    const missing = [{ reason: 'unavailable', records: whole.messages.slice(-1) }];
    outage.mockResolvedValue({ ...whole, messages: [], missing } as never);
    await messagingCalls['contact.markRead'](maria, await read(maria, doctor));
    outage.mockRestore();
    expect(await waiting()).toEqual([1, 0]);
    const { messages, height, isOpen } = await read(maria, doctor, 2);
    expect([messages.map(({ isOwn }) => isOwn), isOpen]).toEqual([[true, false], true]);
    await messagingCalls['contact.markRead'](maria, { person: doctor, height });
    expect(await waiting()).toEqual([0, 0]);
    expect(await messagingCalls['contact.listContacts'](alice)).toMatchObject([{ id: patient, unread: 0 }]);
    // Once it has been read, its loss does not keep later replies unread.
    using loss = vi.spyOn(clinic.maria.messages, 'conversation');
    loss.mockResolvedValue({ ...whole, missing } as never);
    expect((await read(maria, doctor)).height).toBe(whole.height);
  });

  it("are stored in the patient's record, where only the patient and her clinicians can read and search them", async () => {
    const found = await recordCalls['record.buildRecordList'](alice, {
      patient,
      keywords: ['milk'],
      count: 9,
    });
    expect(
      found.rows.map(({ read: line }) => renderPhrase(line?.head ?? '', ENGLISH_DISPLAY_MESSAGES)),
    ).toEqual(Array.from({ length: 2 }, () => 'Message'));
    const { hits } = await clinic.alice.records.search({
      patient: clinic.maria.keys.id,
      categories: ['other'],
      keywords: [`message:${doctor}`, 'food', 'not'],
    });
    const [answer] = await clinic.alice.records.openAll(hits);
    expect(parseResource(answer!.resource)).toMatchObject({
      resourceType: 'Communication',
      inResponseTo: [{ reference: expect.stringMatching(/^Communication\/./) }],
      sender: { identifier: { value: doctor } },
      recipient: [{ identifier: { value: patient } }],
    });
    const bob = contextOf(clinic.bob, 'doctor');
    for (const attempt of [() => read(bob, patient), () => send(bob, patient, 'Hello')])
      await expect(attempt()).rejects.toMatchObject({ code: 'no-access' });
    await expect(send(maria, doctor, ' \n')).rejects.toMatchObject({ code: 'input-invalid' });
  });

  it('counting unread messages adds no audit entry', async () => {
    const searchesAfterCount = async (): Promise<number> => {
      clinic.network.timeMs += DAY_MS;
      await waiting();
      await clinic.alice.records.flushReports();
      const { lines } = await clinic.maria.audit.whoHasSeen(clinic.maria.keys.id);
      return lines.filter(({ action }) => action === 'search').length;
    };
    const before = await searchesAfterCount();
    expect(await searchesAfterCount()).toBe(before);
    await send(maria, doctor, 'Thank you.');
    expect(await searchesAfterCount()).toBe(before);
  });
});

it('upcoming appointments are the same for the patient and her doctor, soonest first', async () => {
  const at = (days: number): string => new Date(Date.now() + days * DAY_MS).toISOString();
  const appointment = (description: string, start: string, more: object = {}) => ({
    resourceType: 'Appointment',
    id: description,
    status: 'booked',
    description,
    start,
    participant: [{ actor: { display: 'Dr Berg' }, status: 'accepted' }],
    ...more,
  });
  const records = [
    appointment('Check', at(20)),
    appointment('Blood test', at(2), { status: 'cancelled' }),
    appointment('Last month', at(-35)),
  ].map((resource) => {
    const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
    const bytes = new TextEncoder().encode(JSON.stringify(resource));
    return { resource: bytes, category, month, keywords: keywordsOf(resource, { category, month }) };
  });
  await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records });
  const hers = await messagingCalls['contact.listUpcomingAppointments'](maria, { patient: '' });
  expect(hers).toMatchObject([
    { what: 'Blood test', isOff: true },
    { what: 'Check', aside: 'Dr Berg', isOff: false },
  ]);
  expect(await messagingCalls['contact.listUpcomingAppointments'](alice, { patient })).toEqual(hers);
});

it('a doctor adds an appointment, it moves to another month, the patient cancels it, and other users cannot access it', async () => {
  const at = (days: number): string => new Date(Date.now() + days * DAY_MS).toISOString();
  const entry = { what: 'Eye test', start: at(3), minutes: 45, who: 'Dr Berg', place: 'Room 2', note: '' };
  const mine = async () =>
    (await messagingCalls['contact.listUpcomingAppointments'](maria, { patient: '' })).filter(
      ({ what }) => renderPhrase(what, ENGLISH_DISPLAY_MESSAGES) === 'Eye test',
    );
  const { id } = await entryCalls['entry.saveAppointment'](alice, { patient, record: '', entry });
  expect(await mine()).toMatchObject([{ id, start: entry.start, isOff: false }]);
  expect(await entryCalls['entry.readAppointment'](maria, { patient: '', record: id })).toEqual(entry);
  const later = { ...entry, start: at(70) };
  const moved = await entryCalls['entry.saveAppointment'](alice, { patient, record: id, entry: later });
  clinic.network.timeMs = Date.now() + 40 * DAY_MS;
  vi.setSystemTime(clinic.network.timeMs);
  expect(await mine()).toMatchObject([{ id: moved.id, start: later.start }]);
  await entryCalls['entry.cancelAppointment'](maria, { patient: '', record: moved.id });
  expect(await mine()).toMatchObject([{ start: later.start, isOff: true }]);
  const bob = contextOf(clinic.bob, 'doctor');
  await expect(
    entryCalls['entry.saveAppointment'](bob, { patient, record: '', entry }),
  ).rejects.toMatchObject({ code: 'no-access' });
});
