import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { MOVE_WINDOW_MS } from '#consensus/ledger';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import { DESK_SYSTEM, deskSystemOf } from '#client/sdk';
import { wait } from '../../sdk/support/region.ts';
import { openHospital, type Hospital } from './hospital.ts';
import { createFhirClient, entryStatuses, mrn, person, postEntry, result, to } from './ward.ts';

let hospital: Hospital;
let server: Awaited<ReturnType<Hospital['start']>>;
beforeAll(async () => {
  hospital = await openHospital();
  server = await hospital.start();
});
afterAll(() => server.router.close());

const desk = (value: string, system = DESK_SYSTEM) => ({ system, value });
const send = (value: string) => server.post(result('', 'Sodium', { subject: { identifier: desk(value) } }));

it("matches a desk-issued patient number only if the server's own institution issued it", async () => {
  await hospital.admit('Seven');
  const body = { resourceType: 'Patient', identifier: [desk('Seven')] };
  expect((await send('Seven')).status).toBe(422);
  expect(await server.total(`Patient?identifier=${DESK_SYSTEM}|Seven`)).toBe(0);
  expect((await server.call('POST', 'Patient/$match', { body })).body.total).toBe(0);

  const profile = { family: 'Holm', given: 'Nils', birthDate: '1960-01-01', number: 'Seven' };
  const { patient } = await hospital.consultant.cards.enrol({
    profile,
    team: hospital.ward,
    emergency: false,
  });
  expect((await send('Seven')).body.subject.reference).toBe(`Patient/${toHex(patient)}`);
});

it("keeps each institution's patient number when another institution adds its own", async ({
  onTestFinished,
}) => {
  const { gp, program, practiceSystem, failures } = hospital;
  const { reference } = await hospital.admit('Eight');
  const identifier = [desk('Eight', practiceSystem), desk('H-1')];
  expect((await server.put({ ...(await server.get(reference)).body, identifier })).body).toMatchObject({
    identifier,
  });
  expect((await send('H-1')).body.subject.reference).toBe(reference);

  const onFailure = (error: unknown): void => void failures.push(error);
  const practice = new FhirRouter({
    account: new TeamAccount(gp, { file: ':memory:', onFailure }),
    version: '1',
    onFailure,
  });
  onTestFinished(() => practice.close());
  expect((await createFhirClient(practice).get(reference)).body).toMatchObject({
    identifier: [desk('Eight'), desk('H-1', deskSystemOf(program.nodeId))],
  });
});

it("does not mistake a transferred patient's old number for a number issued by this institution", async () => {
  const { network, program, ward } = hospital;
  const maria = await hospital.join('maria', 'patient', 0);
  const { id } = maria.keys;
  await maria.createResource(person('Maria', { identifier: [desk('Nine')] }));
  await maria.people.move({ home: program.nodeId });
  wait(network, MOVE_WINDOW_MS);
  await network.client(network.administrators[1]![0], { node: 1 }).people.receive(id);
  await network.client(maria.keys, { node: 1 }).carePeriods.open({ patient: id, team: ward });
  expect(await server.total('Patient?identifier=Nine')).toBe(1);
  expect((await send('Nine')).status).toBe(422);
});

describe("a number that our desk typed stands for the sender's", () => {
  const rut = person('Rut', { identifier: [mrn('1001')] });
  const condition = 'identifier=urn:mrn|1001';
  let reference = '';
  beforeAll(async () => {
    const profile = { family: 'Lind', given: 'Rut', birthDate: '2020-02-02', number: '1001' };
    const { patient } = await hospital.consultant.cards.enrol({
      profile,
      team: hospital.ward,
      emergency: false,
    });
    reference = `Patient/${toHex(patient)}`;
  });
  const certain = async (body: object) =>
    (await server.call('POST', 'Patient/$match?onlyCertainMatches=true', { body })).body.total;
  const results = (name: string) =>
    [to('urn:uuid:rut'), to(`Patient?${condition}`), { identifier: mrn('1001') }].map((subject, i) =>
      postEntry(result('', `${name} ${i}`, { subject })),
    );

  it.each(['batch', 'transaction'] as const)('in a %s that describes her', async (type) => {
    expect(await certain(rut)).toBe(1);
    const answer = await server[type](
      postEntry({ ...rut, active: true }, 'urn:uuid:rut', condition),
      ...results(type),
    );
    expect(entryStatuses(answer)).toEqual([200, 201, 201, 201]);
    expect(await server.total(`Observation?patient=${reference}&code:text=${type}`)).toBe(3);
  });

  it.each([
    ['a twin', person('Eva', { identifier: [mrn('1001')] })],
    ['another date of birth', { ...rut, birthDate: '1950-01-01' }],
    ['no date of birth', { ...rut, birthDate: undefined }],
  ])('but not for %s', async (name, sent) => {
    expect(await certain(sent)).toBe(0);
    const answer = await server.batch(postEntry(sent, 'urn:uuid:rut', condition), ...results(name));
    expect(entryStatuses(answer)).toEqual([422, 422, 422, 422]);
  });

  it('in an ADT message, which keeps her other details', async () => {
    const header = {
      resourceType: 'MessageHeader',
      id: 'm1',
      eventCoding: { system: 'http://terminology.hl7.org/CodeSystem/v2-0003', code: 'A08' },
      source: { endpoint: 'urn:engine' },
    };
    const body = {
      resourceType: 'Bundle',
      type: 'message',
      entry: [{ resource: header }, { fullUrl: 'urn:uuid:rut', resource: rut }],
    };
    expect(await server.call('POST', '$process-message', { body })).toMatchObject({ status: 200 });
    expect((await server.get(reference)).body).toMatchObject({ identifier: [mrn('1001'), desk('1001')] });
  });

  it("until she has another number in the sender's system", async () => {
    await server.put({ ...rut, id: reference.slice(8), identifier: [desk('1001'), mrn('7')] });
    expect(await certain(rut)).toBe(0);
  });
});
