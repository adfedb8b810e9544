import { beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { ClientError, emptyProfile, type PhrClient } from '#client/sdk';
import { safeHarborFindings, studyPurpose } from '#client/clinical';
import { defaultShare, withRecipient } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { parseScannedCards } from '../../../../dashboard/app/pages/researcher/patient-cards.ts';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { auditorCalls } from '../../../../dashboard/app/worker/auditor/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import type { EventFilter } from '../../../../dashboard/app/worker/auditor/events.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { researcherCalls } from '../../../../dashboard/app/worker/researcher/calls.ts';
import { splitStudyMessage } from '../../../../dashboard/app/worker/sharing/study-request.ts';
import {
  failureCode,
  openClinic,
  registerAndApprove,
  wearableReadings,
  type Clinic,
} from '../../sdk/support/clinic.ts';
import { NETWORK_START_MS } from '../../sdk/support/fake-network.ts';

const EVERYTHING: EventFilter = { groups: [], concerning: '', institution: '', fromMs: null, toMs: null };
const STUDY = { protocol: 'PHR-2026-014', title: 'Heart rate' };

/** Builds the context that the worker passes to its handlers, without starting a worker. */
function contextOf(client: PhrClient, role: 'administrator' | 'patient' = 'administrator'): WorkerContext {
  const person = { id: toHex(client.keys.id), role, state: 'active', name: '' } as const;
  return {
    signedIn: () => ({ client, person }),
    signal: new AbortController().signal,
    progress: () => undefined,
  } as unknown as WorkerContext;
}

let clinic: Clinic;
let rita: PhrClient;
let first: WorkerContext;
let second: WorkerContext;

beforeAll(async () => {
  // The pages read the date from the system clock, so set it to the network's.
  vi.setSystemTime(NETWORK_START_MS);
  clinic = await openClinic();
  const { network, maria, administrators } = clinic;
  rita = await registerAndApprove(network, 'rita', 'researcher', 1);
  await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(8) });
  [first, second] = administrators.map((one) => contextOf(one)) as [WorkerContext, WorkerContext];
});

describe('administrator worker calls', () => {
  it('shows pending applicants with their details, and whose vote is missing', async () => {
    const { network } = clinic;
    const applicant = network.client(network.person('dora'));
    const profile = {
      family: 'Quist',
      given: 'Dora',
      birthDate: '',
      sex: '' as const,
      number: 'LIC-1',
      speciality: 'Surgery',
      contact: 'dora@example.org',
      message: '',
    };
    await applicant.people.register({ role: 'doctor', home: network.nodes[0]!.id, profile });
    const id = toHex(applicant.keys.id);
    const [waiting] = (await administratorCalls['administrator.listApplications'](first)).people;
    expect(waiting).toMatchObject({
      id,
      role: 'doctor',
      approvals: 0,
      needed: 2,
      isDecidedByMe: false,
      profile,
    });
    const approve = { id, decision: 'approve', reason: '' } as const;
    expect(await administratorCalls['administrator.voteOnAccount'](first, approve)).toMatchObject({
      remaining: 1,
    });
    const [half] = (await administratorCalls['administrator.listApplications'](first)).people;
    expect(half).toMatchObject({ approvals: 1, isDecidedByMe: true });
    expect(await failureCode(administratorCalls['administrator.voteOnAccount'](first, approve))).toBe(
      'already-decided-by-sender',
    );
    expect(await administratorCalls['administrator.voteOnAccount'](second, approve)).toMatchObject({
      remaining: 0,
      state: 'active',
    });
    expect((await administratorCalls['administrator.listApplications'](first)).people).toEqual([]);
    const detail = await administratorCalls['administrator.getPerson'](first, { id });
    expect(detail.history.map(({ kind }) => kind)).toEqual([
      'person.approve',
      'person.approve',
      'person.register',
    ]);
    // Founding administrators never applied and have no name, so their role and institution describe them.
    expect(detail.history.map(({ by }) => by)).toMatchObject([
      { name: '', role: 'administrator', home: 'institution 0' },
      { name: '', role: 'administrator', home: 'institution 0' },
      { name: 'Dora Quist', role: 'doctor', id },
    ]);
  });

  it("list people from the administrator's own institution only, but doctors from every institution", async () => {
    const { people } = await administratorCalls['administrator.listPeople'](first, { role: '', limit: 50 });
    const roles = people.map(({ role }) => role).toSorted();
    expect(roles).toEqual(['administrator', 'administrator', 'doctor', 'doctor', 'patient']);
    const { people: doctors } = await administratorCalls['administrator.listAssignableDoctors'](first);
    expect(new Set(doctors.map(({ home }) => home)).size).toBe(2);
  });

  it('rejects an invalid id before making any request', async () => {
    clinic.network.requests.length = 0;
    for (const id of ['', 'x'.repeat(64), 'AB'.repeat(32)])
      expect(await failureCode(administratorCalls['administrator.getPerson'](first, { id }))).toBe(
        'input-invalid',
      );
    expect(clinic.network.requests).toEqual([]);
  });

  it('offers exactly the emergency actions that the ledger would allow', async () => {
    const { network, maria, bob } = clinic;
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    // A doctor does not wait for the list of other reviewers.
    vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(AbortSignal.abort());
    await doctorCalls['doctor.requestEmergency'](contextOf(bob), {
      patient: toHex(patient),
      reason: 'BTG',
      text: 'at night',
      hours: 1,
    });
    const theirs = contextOf(network.client(network.administrators[1]![0]!, { node: 1 }));
    const [own] = (await administratorCalls['administrator.listEmergencies'](theirs, { limit: 50 })).rows;
    expect(own?.may).toEqual({ countersign: true, end: true, review: false });
    const [seen] = (await administratorCalls['administrator.listEmergencies'](first, { limit: 50 })).rows;
    expect(seen?.may).toEqual({ countersign: false, end: true, review: false });
    expect([own?.text, seen?.text]).toEqual(['at night', 'at night']);
    const act = { id: own?.id ?? '', act: 'countersign' } as const;
    expect(await failureCode(administratorCalls['administrator.applyEmergencyAction'](first, act))).toBe(
      'other-institution',
    );
    await administratorCalls['administrator.applyEmergencyAction'](theirs, act);
    await administratorCalls['administrator.applyEmergencyAction'](first, { ...act, act: 'end' });
    const [mine] = (await administratorCalls['administrator.listEmergencies'](theirs, { limit: 50 })).rows;
    expect(mine).toMatchObject({ phase: 'over', may: { review: false } });
    const [judged] = (await administratorCalls['administrator.listEmergencies'](first, { limit: 50 })).rows;
    expect(judged?.may.review).toBe(true);
  });

  it('keeps an emergency for outside review after the patient has objected to it', async () => {
    const { network, maria, alice, administrators } = await openClinic();
    const patient = maria.keys.id;
    await maria.emergencies.optIn({ patient });
    const request = { patient: toHex(patient), reason: 'BTG', text: 'at night', hours: 1 } as const;
    const { id } = await doctorCalls['doctor.requestEmergency'](contextOf(alice), request);
    const apply = administratorCalls['administrator.applyEmergencyAction'];
    for (const act of ['countersign', 'end'] as const)
      await apply(contextOf(administrators[0]!), { id, act });
    await patientCalls['patient.reviewEmergency'](contextOf(maria), { id, verdict: 'not-justified' });
    const at = (node: number) => contextOf(network.client(network.administrators[node]![0]!, { node }));
    const list = async () =>
      (await administratorCalls['administrator.listEmergencies'](at(1), { limit: 9 })).rows;
    expect(await list()).toMatchObject([{ id, may: { review: true } }]);
    await apply(at(2), { id, act: 'justified' });
    expect(await list()).toEqual([]);
  });
});

describe('auditor worker calls', () => {
  it('finds all events, and filters them by kind, person, institution or time', async () => {
    const auditor = contextOf(clinic.alice);
    const page = async (filter: Partial<EventFilter>) =>
      await auditorCalls['auditor.getEventPage'](auditor, {
        filter: { ...EVERYTHING, ...filter },
        shown: 1000,
      });
    const all = await page({});
    expect(all.found).toBe(all.total);
    expect(all.rows).toHaveLength(all.total);
    expect(all.height).toBe(clinic.network.height);
    expect(await page({ fromMs: 0 })).toEqual(all);
    const input = { filter: EVERYTHING, shown: 3 };
    const newest = await auditorCalls['auditor.getEventPage'](auditor, input);
    expect(newest).toMatchObject({ rows: all.rows.slice(0, 3), found: all.found });
    const anchors = await page({ groups: ['records'] });
    expect(new Set(anchors.rows.map(({ kind }) => kind))).toEqual(new Set(['record.anchor']));
    const maria = toHex(clinic.maria.keys.id);
    const hers = await page({ concerning: maria.slice(0, 12) });
    expect(hers.found).toBeGreaterThan(0);
    expect(hers.found).toBeLessThan(all.total);
    const { rows, isWithoutRecords } = await page({ concerning: maria });
    expect(isWithoutRecords).toBe(true);
    expect(rows).toEqual(hers.rows.filter(({ kind }) => kind !== 'record.anchor'));
    expect((await page({ concerning: maria, groups: ['records'] })).found).toBe(
      hers.rows.filter(({ kind }) => kind === 'record.anchor').length,
    );
    expect((await page({ concerning: 'QUÍST dora' })).found).toBe(3);
    expect((await page({ concerning: 'Dr. Dora Quist' })).found).toBe(3);
    const signed = await page({ concerning: 'Dora Quist', isSigner: true });
    expect(signed.rows.map(({ kind }) => kind)).toEqual(['person.register']);
    expect((await page({ institution: 'institution 3' })).found).toBe(0);
    expect((await page({ fromMs: clinic.network.timeMs + 1 })).found).toBe(0);
    expect((await page({ toMs: clinic.network.timeMs + 1 })).found).toBe(all.total);
  });

  it.each([
    ['care.open', 'care'],
    ['team.change', 'care'],
    ['card.block', 'care'],
    ['alert.limits', 'care'],
    ['key.request', 'access'],
    ['checkpoint.set', 'records'],
  ])('finds %s among the events of type %s', async (kind, group) => {
    const auditor = clinic.network.client(clinic.alice.keys);
    const { entries } = await auditor.chain.events({ limit: 1 });
    vi.spyOn(auditor.chain, 'eventsIn').mockResolvedValue({
      entries: [{ ...entries[0], kind }],
      next: null,
      total: 1,
    });
    const input = { filter: { ...EVERYTHING, groups: [group] }, shown: 1 };
    expect(await auditorCalls['auditor.getEventPage'](contextOf(auditor), input)).toMatchObject({ found: 1 });
  });

  it('finds a name that consists of hex digits', async () => {
    const { network, administrators } = await openClinic();
    const ebba = network.client(network.person('ebba'));
    const profile = { ...emptyProfile, family: 'Lind', given: 'Ebba' };
    await ebba.people.register({ role: 'doctor', home: network.nodes[0]!.id, profile });
    const input = { filter: { ...EVERYTHING, concerning: 'Ebba' }, shown: 1 };
    expect(await auditorCalls['auditor.getEventPage'](contextOf(administrators[0]), input)).toMatchObject({
      found: 1,
    });
  });

  it('exports a table with a row for each event and no spreadsheet formulas', async () => {
    const input = { format: 'csv', filter: EVERYTHING } as const;
    const { bytes, count } = await auditorCalls['auditor.exportAuditorFile'](contextOf(clinic.alice), input);
    const rows = new TextDecoder().decode(bytes).trimEnd().split('\r\n');
    expect(rows).toHaveLength(count + 1);
    expect(rows.filter((row) => /,"Dora Quist"$/i.test(row))).not.toEqual([]);
    expect(rows.flatMap((row) => row.split(',')).filter((cell) => /^[=+@\t]/.test(cell))).toEqual([]);
  });

  it("exports a patient's audit list by the account number prefix shown in the events", async () => {
    const proof = (patient: string) =>
      auditorCalls['auditor.exportAuditorFile'](contextOf(clinic.alice), { format: 'proof', patient });
    const maria = toHex(clinic.maria.keys.id);
    expect((await proof(maria.slice(0, 8))).name).toBe(`phr-audit-${maria.slice(0, 16)}.phr-audit`);
    expect(await failureCode(proof(toHex(clinic.bob.keys.id).slice(0, 8)))).toBe('not-found');
    expect(await failureCode(proof(maria.slice(0, 7)))).toBe('input-invalid');
  });

  it('reports how much of a chain was checked when it is too long for a browser', async () => {
    const verify = () => auditorCalls['auditor.replayAndReport'](contextOf(clinic.alice), undefined);
    const { isWhole, transactions } = await verify();
    expect(isWhole).toBe(true);
    const blocks = clinic.alice.chain.blocks.bind(clinic.alice.chain);
    vi.spyOn(clinic.alice.chain, 'blocks').mockImplementationOnce(async function* (range) {
      yield* blocks({ ...range, to: 3 });
      throw new ClientError('input-invalid', { what: 'a longer chain than a replay keeps' });
    });
    const part = await verify();
    expect([part.isWhole, part.blocks, part.transactions < transactions]).toEqual([false, 3, true]);
  });

  it('reports that verification failed when a node shows a different chain', async () => {
    clinic.network.tampering.ledger = ({ block, certificate }) => ({
      block: block.map((byte, i) => (i === block.length - 5 ? byte ^ 1 : byte)),
      certificate,
    });
    const auditor = contextOf(clinic.network.client(clinic.alice.keys));
    expect(
      await failureCode(auditorCalls['auditor.replayAndReport'](auditor, undefined).then(() => 0)),
    ).not.toBe('nothing thrown');
    clinic.network.tampering = {};
  });
});

describe('researcher worker calls', () => {
  it('groups grants by study, exports under one pseudonym, and counts accesses', async () => {
    const { maria } = clinic;
    const patient = maria.keys.id;
    const grant = {
      patient,
      delegate: rita.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      purpose: studyPurpose(STUDY),
      expiresAtMs: clinic.network.timeMs + 400 * 24 * 3_600_000,
    };
    await maria.sharing.grant(grant);
    const context = contextOf(rita);
    const [study] = (await researcherCalls['researcher.listStudies'](context)).studies;
    expect(study).toMatchObject(STUDY);
    expect(study?.shared).toMatchObject([
      { state: 'live', categories: ['vital-signs'], months: ['2026-11'] },
    ]);
    const made = await researcherCalls['researcher.exportStudy'](context, { protocol: STUDY.protocol });
    expect(made).toMatchObject({ opened: 8, written: 8, omissions: [], k: 0, persons: 0 });
    const resources = (await made.ndjson.text())
      .trimEnd()
      .split('\n')
      .map((line): unknown => JSON.parse(line));
    expect(resources.flatMap((one) => safeHarborFindings(one))).toEqual([]);
    const subjects = resources.map((one) => (one as { subject: { reference: string } }).subject.reference);
    expect(new Set(subjects).size).toBe(1);
    expect(subjects[0]).not.toContain(toHex(patient));
    const { rows } = await researcherCalls['researcher.listResearcherAccesses'](context, { limit: 50 });
    expect(rows.map(({ kind, protocol }) => [kind, protocol])).toEqual([
      ['access.request', STUDY.protocol],
      ['access.search', STUDY.protocol],
    ]);
    expect(
      await failureCode(researcherCalls['researcher.exportStudy'](context, { protocol: 'OTHER-1' })),
    ).toBe('no-access');
  });

  it('counts a patient and her records once when her shares overlap', async () => {
    const study = { protocol: 'PHR-2026-099', title: 'Overlap' };
    for (const months of [['2026-11'], ['2026-10', '2026-11']])
      await clinic.maria.sharing.grant({
        patient: clinic.maria.keys.id,
        delegate: rita.keys.id,
        categories: ['vital-signs'],
        months,
        purpose: studyPurpose(study),
        expiresAtMs: clinic.network.timeMs + 400 * 24 * 3_600_000,
      });
    const made = await researcherCalls['researcher.exportStudy'](contextOf(rita), study);
    expect(made).toMatchObject({ patients: 1, opened: 8, written: 8 });
  });

  it("prefix a request's message with the study, and return the reason for a refusal", async () => {
    const { maria } = clinic;
    const context = contextOf(rita);
    const study = {
      ...STUDY,
      summary: 'Please share.',
      categories: ['vital-signs'],
      endsAtMs: clinic.network.timeMs + 400 * 24 * 3_600_000,
      managers: [],
    };
    const asked = { patient: toHex(maria.keys.id), to: '', study };
    await researcherCalls['researcher.sendStudyRequest'](context, asked);
    const [request] = await maria.sharing.requests();
    expect(await maria.sharing.message(request!)).toMatch(/^HRESCH PHR-2026-014 Heart rate: Please share\./);
    await maria.sharing.refuseRequest(request!, 'Not now.');
    const [sent] = await researcherCalls['researcher.listSentRequests'](context);
    expect(sent).toMatchObject({ state: 'refused', refusal: 'Not now.', isPatient: true });
    expect(
      await failureCode(
        researcherCalls['researcher.sendStudyRequest'](context, {
          ...asked,
          study: { ...study, protocol: 'none' },
        }),
      ),
    ).toBe('input-invalid');
  });
});

describe('the study of a request without fixed terms', () => {
  it('the patient sees the study, and both sides list the resulting share under that study', async () => {
    const [researcher, patient] = [contextOf(rita), contextOf(clinic.maria, 'patient')];
    const study = { protocol: 'PHR-2026-015', title: 'Sleep' };
    const [{ id: to }, message] = [clinic.maria.keys, 'One thing: your pulse.'];
    await rita.sharing.requestAccess({ patient: to, to, message: `${studyPurpose(study)}: ${message}` });
    const open = (await clinic.maria.sharing.requests()).find(({ status }) => status === 'open');
    const request = toHex(open!.id);
    expect(await patientCalls['patient.getPatientRequest'](patient, { id: request })).toMatchObject({
      study,
      message,
    });
    const { people: recipients } = await patientCalls['patient.listShareRecipients'](patient);
    const { delegate, purpose } = withRecipient(defaultShare(0), recipients, toHex(rita.keys.id), 0);
    const { grant } = await patientCalls['patient.share'](patient, {
      delegate,
      purpose,
      categories: ['vital-signs'],
      months: ['2026-11'],
      expiresAtMs: clinic.network.timeMs + 400 * 24 * 3_600_000,
      message: '',
      request,
    });
    const { studies } = await researcherCalls['researcher.listStudies'](researcher);
    expect(studies.find(({ protocol }) => protocol === study.protocol)).toMatchObject({
      ...study,
      shared: [{ grant }],
    });
    const shares = await patientCalls['patient.listGrants'](patient);
    expect(shares.find(({ id }) => id === grant)).toMatchObject({ study, purpose: 'HRESCH' });
  });

  it.each(['Please: share.', 'HRESCH none: share.', `HRESCH PHR-1 ${'long '.repeat(20)}title: share.`])(
    'no study is parsed from "%s", and the text is kept unchanged',
    (message) => expect(splitStudyMessage(message)).toEqual({ study: null, message }),
  );
});

it('parses a list of cards in any format into unique accounts, and reports lines without an account', () => {
  const [a = '', b = '', c = '', d = ''] = ['a1', 'b2', 'c3', 'd4'].map((pair) => pair.repeat(32));
  const lines = [
    `https://north.example/doctor/requests/new?patient=${a}\r`,
    '',
    `Ada\t${b.toUpperCase()};${c}`,
    d.replaceAll(/.{8}/g, '$& '),
    a,
    b.slice(1),
    `${c}0`,
  ];
  expect(parseScannedCards(lines.join('\n'))).toEqual({ patients: [a, b, c, d], wrongLines: [6, 7] });
});

describe('reading activity', () => {
  it("counts each reader's patients and records, and flags those who read far more than others", async () => {
    const { network, alice, administrators } = await openClinic();
    const [office] = administrators;
    const patients = [];
    for (let i = 0; i < 7; i++) patients.push(await registerAndApprove(network, `patient ${i}`, 'patient'));
    const others = [];
    for (const name of ['dora', 'emil']) others.push(await registerAndApprove(network, name, 'doctor'));
    const readBy = async (doctor: PhrClient, read: readonly PhrClient[]): Promise<void> => {
      for (const { keys, records, care } of read) {
        await records.upload({ patient: keys.id, records: wearableReadings(1) });
        await office!.care.assign(keys.id, doctor.keys.id);
        await care.acceptAssignment(doctor.keys.id);
        const init = { patient: keys.id, categories: ['vital-signs'], keywords: '*' };
        await doctor.records.openAll((await doctor.records.search(init)).hits);
      }
    };
    await readBy(alice, patients);
    for (const one of others) await readBy(one, patients.slice(0, 1));
    const auditor = await registerAndApprove(network, 'ada', 'auditor');
    const { people } = await auditorCalls['auditor.getReaderActivity'](contextOf(auditor), undefined);
    expect(people.map(({ patients: many, standsOut }) => [many, standsOut])).toEqual([
      [7, true],
      [1, false],
      [1, false],
    ]);
    expect(people[0]?.records).toBe(7);
  });
});
