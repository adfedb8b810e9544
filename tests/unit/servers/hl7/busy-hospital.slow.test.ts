/** An institution's server works on several patients at once, keeps each one's order, and opens little. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { at, numberOf } from '#client/clinical';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { ClientError } from '#client/sdk';
import { openHospital, type Hospital } from '../fhir/hospital.ts';
import { responseResources } from '../fhir/router-fixture.ts';
import { postEntry, result } from '../fhir/ward.ts';
import { SequenceMeter } from '../../sdk/scale/sequence-meter.ts';
import { administratorsAt, approvePending } from '../../sdk/support/region.ts';
import { adt, hour, message, msh, obr, obx, pid, potassium, segment } from './messages.ts';

const NAMES = ['Ann', 'Ben', 'Cai', 'Dov', 'Eli', 'Fay', 'Gus', 'Hal'] as const;
type Name = (typeof NAMES)[number];
const scratch = mkdtempSync(join(tmpdir(), 'phr-busy-hospital-'));
const patients = {} as Record<Name, string>;
let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>;
let meter: SequenceMeter, inbox: Inbox, feed: Hl7Feed;

async function start(): Promise<void> {
  server = await hospital.start(join(scratch, 'index'), {}, meter.fetch);
  inbox = new Inbox(scratch, server.client.keys);
  feed = new Hl7Feed({
    router: server.router,
    repository: { ...server.repository, numberSystems: ['urn:mrn'] },
    inbox,
    settings: { zone: 0, authorities: new Map([['EAST', 'urn:mrn']]) },
    parkDays: 14,
    networkTerm: () => undefined,
    onEvent: () => undefined,
  });
}

async function stop(): Promise<void> {
  await server.router.close();
  inbox.close();
}

/** The server's polls and expiries follow the real clock, and would put some patients a block behind the others. */
function stopClock(): void {
  const schedule = setTimeout;
  vi.setSystemTime(Date.now());
  vi.stubGlobal('setTimeout', (run: () => void, ms = 0) =>
    ms < 1000 ? schedule(run, ms) : schedule(() => undefined),
  );
}

beforeAll(async () => {
  hospital = await openHospital();
  meter = new SequenceMeter(hospital.network.fetchOf(1));
  for (const given of NAMES) {
    const profile = { family: 'Lind', given, birthDate: '2020-02-02', number: given };
    const { patient } = await hospital.consultant.cards.enrol({
      profile,
      team: hospital.ward,
      emergency: true,
    });
    patients[given] = `Patient/${Buffer.from(patient).toString('hex')}`;
  }
  stopClock();
  await start();
  await deliver(...NAMES.map((name) => adt(1, 'A01', pid(name))));
}, 180_000);
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await stop();
  vi.unstubAllGlobals();
  vi.useRealTimers();
  rmSync(scratch, { recursive: true });
});

async function deliver(...messages: string[]): Promise<void> {
  for (const text of messages) feed.intake.receive(Buffer.from(text));
  do await feed.fileDue();
  while (inbox.counts().queued > 0);
}

/** An older version that is filed after a newer one is dropped, so the version number shows the order. */
async function resultsOf(order: string): Promise<string[]> {
  const found = await server.get(`DiagnosticReport?identifier=${order}&_include=DiagnosticReport:result`);
  return responseResources(found)
    .filter(({ resourceType }) => resourceType === 'Observation')
    .map((one) => `${numberOf(at(one, 'valueQuantity', 'value'))} v${one.meta.versionId}`);
}

/** A plain laboratory value. An uncoded finding would also rewrite the emergency summary. */
const sodium = (patient: string, note: string) =>
  result(patient, 'Sodium', {
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { coding: [{ system: 'http://loinc.org', code: '2951-2' }] },
    effectiveDateTime: '2026-02-03T08:00:00Z',
    valueQuantity: { value: 139, unit: 'mmol/L' },
    note: [{ text: note }],
  });

it('stores the results of eight patients in four commits, from messages, requests or a batch', async () => {
  const resources = (tag: string) => NAMES.map((name) => sodium(patients[name], tag));
  const jobs: ((tag: string) => Promise<unknown>)[] = [
    (tag) => deliver(...NAMES.map((name) => potassium(9, 'F', '4', { 3: tag }, pid(name)))),
    (tag) => Promise.all(resources(tag).map((one) => server.create(one))),
    (tag) => server.batch(...resources(tag).map((one) => postEntry(one))),
  ];
  for (const [i, job] of jobs.entries()) {
    // Let the index catch up, so that every patient starts from the same point.
    await meter.measure(() => server.total('Observation'));
    const cost = await meter.measure(() => job(`RUN${i}`));
    expect(cost.commits).toBeLessThanOrEqual(4);
  }
  expect(await server.total('Observation')).toBe(NAMES.length * jobs.length);
});

it('answers concurrent requests as if each had waited for the one before', async () => {
  const { Ann, Ben, Cai } = patients;
  const identifier = [{ system: 'urn:lab', value: '1' }];
  const once = (patient: string) =>
    server.post(result(patient, 'Once', { identifier }), { 'if-none-exist': 'identifier=urn:lab|1' });
  const answers = await Promise.all([
    server.put(result(Ann, 'First', { id: 'taken' })),
    server.put(result(Ben, 'Other', { id: 'taken' })),
    server.post(result(Cai, 'Derived', { derivedFrom: [{ reference: 'Observation/taken' }] })),
    server.put(result(Ann, 'Second', { id: 'taken' })),
    once(Ben),
    once(Cai),
    once(Ben),
    server.call('DELETE', 'Observation?identifier=urn:lab|1'),
  ]);
  expect(answers.map(({ status }) => status)).toEqual([201, 422, 422, 200, 201, 409, 200, 204]);
  expect((await server.get('Observation/taken')).body).toMatchObject({ code: { text: 'Second' } });
  expect(await server.total('Observation?identifier=urn:lab|1')).toBe(0);
});

it('finds the report that a correction names only by its container', async () => {
  const tube = (n: string, status: string): string =>
    message(`SAC|||${n}`, obr({ 3: '', 4: n }), obx({ 3: n, 11: status }));
  const head = (n: number): string => message(msh({ 7: hour(n), 9: 'OUL^R21', 10: `T${n}` }), pid('Ben'));
  await deliver(message(head(9), tube('S1', 'F'), tube('S2', 'F')));
  await deliver(message(head(10), tube('S2', 'C')));
  expect(responseResources(await server.get('Observation?code=S2'))).toMatchObject([{ status: 'corrected' }]);
});

it('finds the result that an ADT message corrects', async () => {
  await deliver(potassium(9, 'F', '4.1', { 3: 'INADT' }, pid('Cai')));
  await stop();
  await start();
  await deliver(adt(10, 'A08', pid('Cai'), obr({ 3: 'INADT' }), obx({ 5: '4.6', 11: 'C' })));
  expect(await resultsOf('INADT')).toEqual(['4.6 v2']);
});

it('keeps a patient’s order across an outage, a restart and a change of her number', async () => {
  const [order, renumbered] = [{ 3: 'ORDER' }, pid('Dov', { 3: '77^^^EAST' })];
  vi.spyOn(server.router, 'answer').mockRejectedValue(new ClientError('unreachable'));
  await deliver(potassium(9, 'P', '4.1', order, pid('Dov')), adt(10, 'A40', renumbered, 'MRG|Dov^^^EAST'));
  const held = inbox.held(0, 9);
  expect(held).toMatchObject([{ reason: 'network' }, { reason: 'network' }]);
  inbox.place(held.map((entry) => ({ ...entry, dueMs: Date.now() + 600_000 })));
  await stop();
  await start();
  await deliver(potassium(11, 'F', '4.2', order, renumbered), potassium(12, 'C', '4.3', order, pid('Dov')));
  expect(inbox.counts()).toMatchObject({ held: 0, parked: 0 });
  expect(await resultsOf('ORDER')).toEqual(['4.3 v3']);
});

it('opens only the details for a new order, and the reports for a correction', async () => {
  const entries = Array.from({ length: 30 }, (_, i) => postEntry(sodium(patients.Eli, `Earlier ${i}`)));
  await server.transaction(...entries);
  const openedBy = async (text: string): Promise<number> => {
    await server.get('Patient');
    await stop();
    await start();
    const opens = (['openAll', 'openAvailable'] as const).map((name) =>
      vi.spyOn(server.client.records, name),
    );
    await deliver(text);
    const hits = opens.flatMap(({ mock }) => mock.calls.flatMap(([some]) => some));
    return new Set(hits.map(({ recordId }) => recordId.join())).size;
  };
  expect(await openedBy(potassium(9, 'F', '4.1', { 3: 'COLD' }, pid('Eli')))).toBeLessThan(6);
  expect(await openedBy(potassium(10, 'C', '4.4', { 3: 'COLD' }, pid('Eli')))).toBeLessThan(12);
  expect(await openedBy(adt(11, 'A03', pid('Eli', { 13: '555' })))).toBeLessThan(15);
  expect(await resultsOf('COLD')).toEqual(['4.4 v2']);
  expect(await server.total(`Encounter?patient=${patients.Eli}`)).toBe(1);
  expect(await server.total('Patient?phone=555')).toBe(1);
});

it('reads no block to follow the ledger', async () => {
  const blocks = vi.spyOn(server.client.chain, 'blocks');
  await hospital.admit('Ida');
  expect(await server.total('Patient?given=Ida')).toBe(1);
  expect(blocks).not.toHaveBeenCalled();
});

const letter = (time: number, event: string, patient: string): string =>
  message(
    msh({ 7: hour(time), 9: `MDM^${event}`, 10: `D${time}` }),
    patient,
    segment('TXA', { 2: 'DS', 12: 'D1', 17: 'AU' }),
    obx({ 2: 'TX', 5: 'Went home.', 6: '' }),
  );

it('applies later messages to the visit, allergy, letter and result that a merge has copied', async () => {
  const { consultant, network, ward: team } = hospital;
  const enrol = async (number: string): Promise<Uint8Array> => {
    const profile = { family: 'Lind', given: 'Joy', birthDate: '2020-02-02', number };
    return (await consultant.cards.enrol({ profile, team, emergency: false })).patient;
  };
  const [joy, order] = [pid('Joy'), { 3: 'MERGED' }];
  const duplicate = await enrol('Joy');
  const first = potassium(9, 'F', '4.1', order, joy);
  await deliver(adt(1, 'A01', joy, 'IAM|1|DA|^Latex|||A'), letter(2, 'T02', joy), first);
  const survivor = await enrol('');
  await consultant.cards.close(duplicate, { reason: 'duplicate', survivor });
  await approvePending(administratorsAt(network, 1)[0]);
  expect(await consultant.cards.merge(duplicate)).toMatchObject({ isFinished: true });
  const all = async (type: string) =>
    responseResources(await server.get(`${type}?patient=${Buffer.from(survivor).toString('hex')}`));
  const documents = await all('DocumentReference');
  await deliver(first);
  expect(await all('DocumentReference')).toHaveLength(documents.length);

  await deliver(adt(10, 'A03', joy, 'IAM|1|DA|^Latex|||D'));
  await deliver(letter(11, 'T11', joy));
  await deliver(potassium(12, 'W', '4.1', order, joy));
  expect(inbox.counts()).toMatchObject({ held: 0, parked: 0 });
  expect(await all('Encounter')).toMatchObject([{ status: 'finished' }]);
  expect(await all('AllergyIntolerance')).toMatchObject([
    { clinicalStatus: { coding: [{ code: 'inactive' }] } },
  ]);
  const letters = (await all('DocumentReference')).filter(
    (one) => at(one, 'type', 'coding', 'code') === 'DS',
  );
  expect(letters).toMatchObject([{ status: 'entered-in-error' }]);
  expect(await all('Observation')).toMatchObject([{ status: 'entered-in-error' }]);
});
