import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { alertCalls } from '../../../../dashboard/app/worker/account/alert-calls.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  selectAllRecords,
  wearableReadings,
  type Clinic,
} from '../../sdk/support/clinic.ts';
import { NETWORK_START_MS } from '../../sdk/support/fake-network.ts';
import { fakeWorkerContext as contextOf } from './helpers.ts';
import { unreadMessages } from '../../../../dashboard/app/worker/messaging/unread.ts';

const DAY_MS = 86_400_000;
const idOf = ({ keys }: PhrClient): string => toHex(keys.id);
let clinic: Clinic;
let gwen: PhrClient;
let patient: string;

beforeAll(async () => {
  vi.setSystemTime(NETWORK_START_MS);
  clinic = await openClinic();
  const { network, maria, administrators } = clinic;
  patient = idOf(maria);
  await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(2) });
  gwen = await registerAndApprove(network, 'gwen', 'patient');
  const pair = { patient, guardian: idOf(gwen) };
  const act = administratorCalls['administrator.actOnGuardian'];
  await act(contextOf(administrators[0]!), {
    act: 'propose',
    ...pair,
    untilMs: network.timeMs + 90 * DAY_MS,
  });
  await act(contextOf(administrators[1]!), { act: 'confirm', ...pair });
  await maria.guardians.accept(gwen.keys.id);
});
afterAll(() => vi.useRealTimers());

it('a guardian shares the patient’s record, not her own, and stops the share', async () => {
  const { bob, maria } = clinic;
  const terms = {
    categories: ['vital-signs'],
    months: [NOVEMBER],
    purpose: 'TREAT',
    message: '',
    includeNew: true,
  };
  const input = { ...terms, patient, delegate: idOf(bob), expiresAtMs: Date.now() + 9 * DAY_MS };
  const { grant } = await patientCalls['patient.share'](contextOf(gwen), input);
  const { hits } = await bob.sharing.search({ grant: fromHex(grant), keywords: '*' });
  const open = (from: number) =>
    bob.sharing.openShared({ grant: fromHex(grant), hits: hits.slice(from, from + 1) });
  expect((await open(0)).records).toHaveLength(1);
  expect(await patientCalls['patient.listGrants'](contextOf(gwen))).toEqual([]);
  expect(await patientCalls['patient.listGrants'](contextOf(gwen), { patient })).toMatchObject([
    { isOwn: true },
  ]);
  expect(await patientCalls['patient.listGrants'](contextOf(maria))).toMatchObject([{ isOwn: false }]);
  await patientCalls['patient.revokeShare'](contextOf(gwen), { patient, grant });
  expect(await failureCode(open(1))).toBe('grant-revoked');
});

it('a guardian declines a request sent to the patient, and the sender sees the reason', async () => {
  const { bob, maria, network } = clinic;
  const { request } = await bob.sharing.requestAccess({
    patient: maria.keys.id,
    to: maria.keys.id,
    message: 'May I?',
  });
  const [hers, id] = [contextOf(gwen), toHex(request)];
  expect(await patientCalls['patient.getPatientRequest'](hers, { id })).toMatchObject({
    ward: patient,
    asked: null,
    isMessageSealed: true,
  });
  const stranger = contextOf(await registerAndApprove(network, 'yara', 'patient'));
  expect(await failureCode(patientCalls['patient.getPatientRequest'](stranger, { id }))).toBe('forbidden');
  await patientCalls['patient.refuseRequest'](hers, { id, reason: 'Ask me instead' });
  expect(await bob.sharing.refusal((await bob.sharing.sent())[0]!)).toBe('Ask me instead');
});

it('a request sent to a guardian is listed under the patient in her care, and the guardian can grant it', async () => {
  const [hers, his] = [contextOf(gwen), contextOf(clinic.bob, 'doctor')];
  const [first] = await doctorCalls['doctor.listRequestRecipients'](his, { patient });
  expect(first).toMatchObject({ kind: 'guardian', id: idOf(gwen) });
  const { id } = await doctorCalls['doctor.requestAccess'](his, {
    patient,
    to: first!.id,
    message: 'May I?',
  });
  expect(await patientCalls['patient.countPatientTasks'](hers)).toMatchObject({
    '/patient/requests': 0,
    [`/patient/wards/${patient}/requests`]: 1,
  });
  expect((await patientCalls['patient.listPatientRequests'](hers, { limit: 9 })).rows).toEqual([]);
  expect(await patientCalls['patient.getPatientRequest'](hers, { id })).toMatchObject({ message: 'May I?' });
  const terms = { categories: ['vital-signs'], months: [NOVEMBER], purpose: 'TREAT', message: '' };
  await patientCalls['patient.share'](hers, {
    ...terms,
    patient,
    request: id,
    delegate: idOf(clinic.bob),
    expiresAtMs: Date.now() + DAY_MS,
  });
  const { rows } = await patientCalls['patient.listPatientRequests'](hers, { patient, limit: 9 });
  expect(rows.find((row) => row.id === id)).toMatchObject({ status: 'granted', asked: null });
});

it("a guardian reads and saves the patient’s access history, in which only the guardian's own actions are attributed to her", async () => {
  const hers = contextOf(gwen);
  const { rows } = await patientCalls['patient.getAuditLog'](hers, { patient, limit: 99 });
  expect(new Set(rows.filter(({ isOwn }) => isOwn).map(({ actor }) => actor))).toEqual(new Set([idOf(gwen)]));
  const { position, transaction } = rows.find(({ kind }) => kind === 'access.request')!;
  const { row } = await patientCalls['patient.getAuditEntryProof'](hers, { patient, position });
  expect(row).toMatchObject({ actor: idOf(clinic.bob), ward: patient });
  const { bytes } = await patientCalls['patient.exportAuditLog'](hers, { patient, format: 'csv' });
  expect(new TextDecoder().decode(bytes)).toContain(transaction);
});

it('exported AuditEvents say who vouches for each line', async () => {
  const { bytes } = await patientCalls['patient.exportAuditLog'](contextOf(gwen), {
    patient,
    format: 'fhir',
  });
  expect(new TextDecoder().decode(bytes)).toContain('{"type":"recordedBy","valueString":"ledger"}');
});

it("a guardian can accept a doctor, which gives the doctor access, and can end the doctor's care", async () => {
  const { bob, maria, administrators } = clinic;
  const input = { patient, doctor: idOf(bob) };
  await administrators[0]!.care.assign(maria.keys.id, bob.keys.id);
  await patientCalls['patient.acceptDoctor'](contextOf(gwen), input);
  const { hits } = await bob.records.search({ ...selectAllRecords(maria.keys.id), keywords: '*' });
  expect((await bob.records.openAll(hits)).length).toBeGreaterThanOrEqual(2);
  await patientCalls['patient.endAccess'](contextOf(gwen), { patient, kind: 'doctor', id: input.doctor });
  const { doctors } = await patientCalls['patient.getAccessList'](contextOf(gwen), { patient });
  expect(doctors.map(({ id }) => id)).toEqual([idOf(clinic.alice)]);
});

it('a guardian’s message counts as unread for the doctor, and is never shown as the patient’s', async () => {
  const [doctor, person] = [contextOf(clinic.alice, 'doctor'), idOf(clinic.alice)];
  expect(await messagingCalls['contact.listContacts'](doctor)).toEqual([]);
  await messagingCalls['contact.sendChatMessage'](contextOf(gwen), {
    patient,
    person,
    text: 'She has a fever',
    answers: '',
  });
  expect(await messagingCalls['contact.listContacts'](doctor)).toMatchObject([{ id: patient, unread: 1 }]);
  await messagingCalls['contact.sendChatMessage'](doctor, {
    person: patient,
    text: 'Come in today',
    answers: '',
  });
  const { messages } = await messagingCalls['contact.getConversation'](doctor, { person: patient, count: 9 });
  expect(messages.map(({ author }) => author)).toEqual(['guardian', 'doctor']);
  expect(await unreadMessages(contextOf(gwen), clinic.maria.keys.id)).toBe(1);
  expect(await unreadMessages(contextOf(gwen))).toBe(0);
});

it("a guardian's request to erase a record does not erase it immediately", async () => {
  const { maria } = clinic;
  const { hits } = await maria.records.search({ ...selectAllRecords(maria.keys.id), keywords: '*' });
  const whose = {
    person: patient,
    records: [toHex(hits.find(({ writer }) => toHex(writer) === patient)!.recordId)],
  };
  await patientCalls['patient.eraseEntry'](contextOf(gwen), { patient, record: whose.records[0]! });
  expect((await maria.erasure.requests(maria.keys.id))[0]?.records?.map(toHex)).toEqual(whose.records);
  expect(
    await failureCode(alertCalls['account.decide'](contextOf(gwen), { act: 'complete-erasure', ...whose })),
  ).toBe('window-open');
});

it('a guardian enables emergency access, is alerted to its use, reads the reason, ends it and disables it', async () => {
  const hers = contextOf(gwen);
  const settings = () => patientCalls['patient.getEmergencySettings'](hers, { patient });
  await patientCalls['patient.enableEmergencyAccess'](hers, { patient });
  expect((await patientCalls['patient.getEmergencySettings'](hers)).setting.height).toBe(0);
  const request = { patient, reason: 'ETREAT', text: 'She has collapsed', hours: 4 } as const;
  const { id } = await doctorCalls['doctor.requestEmergency'](contextOf(clinic.bob, 'doctor'), request);
  expect(await patientCalls['patient.countPatientTasks'](hers)).toMatchObject({
    [`/patient/wards/${patient}/emergency`]: 1,
  });
  expect((await settings()).accesses).toMatchObject([{ id, phase: 'waiting', text: request.text }]);
  await patientCalls['patient.endEmergencyAsPatient'](hers, { patient, id });
  expect((await settings()).accesses[0]?.phase).not.toBe('waiting');
  await patientCalls['patient.disableEmergencyAccess'](hers, { patient });
  expect((await settings()).setting.kind).toBe('off');
});

it('a guardian is told of replies to her shares, and of a ward’s device that is expiring', async () => {
  const { maria, network } = clinic;
  const answer = deviceAnswer(
    network.backend,
    { chainId: network.chainId, patient: maria.keys.id },
    network.person('watch'),
  );
  await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: ['2026-10'] });
  const threads = [{ patient: maria.keys.id, unread: 2 }];
  vi.spyOn(gwen.advice, 'threads').mockResolvedValueOnce(threads as never);
  expect(await patientCalls['patient.countPatientTasks'](contextOf(gwen))).toMatchObject({
    '/patient/sharing': 0,
    [`/patient/wards/${patient}/sharing`]: 2,
    [`/patient/wards/${patient}/devices`]: 1,
  });
});

it('only the guardian can use the guardian pages', async () => {
  const stranger = contextOf(await registerAndApprove(clinic.network, 'zoe', 'patient'));
  const input = { patient, limit: 9 };
  for (const call of [
    patientCalls['patient.getAccessList'],
    patientCalls['patient.getPatientHome'],
    patientCalls['patient.downloadAll'],
    patientCalls['patient.listGrants'],
    patientCalls['patient.listPatientRequests'],
    patientCalls['patient.getAuditLog'],
    messagingCalls['contact.getConversation'],
  ])
    expect(await failureCode(call(stranger, input))).toBe('forbidden');
});
