import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { readAuditCount } from '#consensus/ledger';
import { auditEventsOf, parseResource } from '#client/clinical';
import { createTeam, DAY_MS, wait } from '../../sdk/support/region.ts';
import { openHospital, type Hospital } from './hospital.ts';
import { fhirUploadRecord, responseResources } from './router-fixture.ts';
import { entryStatuses, mrn, postEntry, putEntry, result, to } from './ward.ts';
import { eraseAccount } from '../../sdk/support/erasure.ts';

type Admitted = Awaited<ReturnType<Hospital['admit']>>;

describe("an institution's FHIR server", () => {
  const directory = mkdtempSync(join(tmpdir(), 'phr-index-'));
  const file = join(directory, 'index.sqlite');
  let hospital: Hospital;
  let server: Awaited<ReturnType<Hospital['start']>>;
  let ann: Admitted;
  let ben: Admitted;
  const byNumber = (value: string): string => `Patient?identifier=${hospital.practiceSystem}|${value}`;
  const lineCount = ({ id }: Admitted): number =>
    readAuditCount((key) => hospital.network.state.get(key), id);
  const restart = async (meanwhile?: () => Promise<unknown>): Promise<void> => {
    await server.get(byNumber('nobody'));
    await server.router.close();
    await meanwhile?.();
    server = await hospital.start(file);
  };

  beforeAll(async () => {
    hospital = await openHospital();
    ann = await hospital.admit('Annabel');
    server = await hospital.start(file);
    ben = await hospital.admit('Benedict');
  });
  afterAll(async () => {
    await server.router.close();
    rmSync(directory, { recursive: true });
  });

  it('serves the patients admitted before and after its start, and no others', async () => {
    expect(await server.total('Patient')).toBe(2);
    expect(responseResources(await server.get(byNumber('Benedict')))[0]?.id).toBe(toHex(ben.id));
    expect((await server.get(byNumber('nobody'))).body).toMatchObject({
      total: 0,
      meta: { tag: [{ code: 'complete' }] },
    });
    expect((await server.get(`Patient/${toHex(hospital.patient)}`)).status).toBe(404);
    expect((await server.post(result(`Patient/${toHex(hospital.patient)}`, 'Sodium'))).status).toBe(422);
  });

  it('accesses only the patient that a request is about, even after a restart', async () => {
    const doctor = { resourceType: 'Practitioner', id: 'lab-1', name: [{ family: 'Okafor' }] };
    const lab = { resourceType: 'Organization', identifier: [{ system: 'urn:labs', value: '1' }] };
    const send = (number: string) =>
      server.transaction(
        putEntry(doctor),
        postEntry(lab, 'urn:uuid:lab', 'identifier=urn:labs|1'),
        putEntry({
          resourceType: 'Encounter',
          id: number,
          status: 'finished',
          class: { code: 'IMP' },
          subject: to(byNumber(number)),
        }),
        postEntry(
          result(byNumber(number), 'Sodium', {
            identifier: [{ system: 'urn:orders', value: number }],
            code: { coding: [{ system: 'urn:tests', code: number }] },
            effectiveDateTime: number === 'Annabel' ? '2024-05-02' : '2024-05-01',
            encounter: to(`Encounter/${number}`),
            performer: [to('Practitioner/lab-1'), to('urn:uuid:lab')],
          }),
          undefined,
          `identifier=urn:orders|${number}`,
        ),
      );
    expect(entryStatuses(await send('Benedict'))).toEqual([201, 201, 201, 201]);
    await restart();
    const restarted = new Date(hospital.network.timeMs + 1).toISOString();
    const before = lineCount(ben);
    expect(entryStatuses(await send('Annabel'))).toEqual([200, 200, 201, 201]);
    expect(entryStatuses(await send('Annabel'))).toEqual([200, 200, 200, 200]);
    for (const search of [
      'Patient?name=annab',
      'Patient?name=annab&_revinclude=Observation:patient',
      'Observation?identifier=Annabel',
      'Observation?encounter=Annabel',
      'Observation?patient.identifier=Annabel',
      'Observation?patient.given=annabel',
      'Observation?subject.identifier=Annabel',
      'Observation?encounter._id=Annabel',
      'Observation?code=urn:tests|Annabel&status=final',
      'Observation?code:not=Benedict',
      'Observation?date=gt2024-05-01',
      `Observation?_lastUpdated=gt${restarted}`,
      'Patient?_has:Observation:patient:code=Annabel',
      `Observation/_history?_since=${restarted}`,
      'Encounter?_id=Annabel',
      'Practitioner?name=okafor',
    ])
      expect(await server.total(search), search).toBe(1);
    const included = await server.get(`Observation?patient=${ann.reference}&_include=Observation:performer`);
    expect(responseResources(included)).toHaveLength(3);
    expect((await server.get('Observation/none')).status).toBe(404);
    expect(server.client.vault.keyrings.map(({ patient }) => toHex(patient))).toEqual([toHex(ann.id)]);
    expect(lineCount(ben)).toBe(before);

    expect((await server.put({ ...doctor, name: [{ family: 'Adeyemi' }] })).status).toBe(200);
    expect(await server.total('Observation?performer:Practitioner.name=adeyemi')).toBe(2);
    expect(lineCount(ben)).toBeGreaterThan(before);
  });

  it("records user, client and purpose in the audit line, readable only with the patient's keys", async () => {
    const { gp, desk, network } = hospital;
    const [first, ofBen] = [lineCount(ann), lineCount(ben)];
    const read = (name: string, purpose: string) => {
      const user = { id: 'u', issuer: 'https://idp.test', subject: 'u-17', name };
      return server.call('GET', byNumber('Annabel'), { principal: { client: 'ward-app', user, purpose } });
    };
    await read('Nadia Haddad', 'TREAT');
    await read('Nadia Haddad', 'TREAT');
    await read('Nadia Haddad', 'HRESCH');
    await read('ن'.repeat(200), 'TREAT');
    const lines = (await gp.audit.whoHasSeen(ann.id)).lines.slice(first);
    const nadia = { user: 'Nadia Haddad', userId: 'u-17', client: 'ward-app', purpose: 'TREAT' };
    expect(await gp.audit.recipients(ann.id, lines)).toEqual([
      nadia,
      { ...nadia, purpose: 'HRESCH' },
      { ...nadia, user: `${'ن'.repeat(54)}…` },
    ]);
    expect(await desk.audit.recipients(ann.id, lines)).toEqual([undefined, undefined, undefined]);
    const [event] = auditEventsOf({ ...lines[0]!, recipient: nadia }, { patient: 'p', chainId: 'c' });
    expect(event).toMatchObject({
      purposeOfEvent: [{ coding: [{ code: 'TREAT' }] }],
      agent: [
        { requestor: false },
        {},
        { who: { display: nadia.user } },
        { who: { identifier: { value: 'ward-app' } } },
      ],
    });
    expect(lineCount(ben)).toBe(ofBen);
    const ledger = Buffer.concat(network.chain.map(({ block }) => block));
    for (const text of ['Haddad', 'ward-app', 'HRESCH']) expect(ledger.includes(text)).toBe(false);
  });

  it('stores no names, numbers or ids on disk, and locks out a second server', async () => {
    await expect(hospital.start(file)).rejects.toThrow('locked');
    const disk = Buffer.concat(readdirSync(directory).map((name) => readFileSync(join(directory, name))));
    expect(disk.includes('slots_by_term')).toBe(true);
    for (const secret of [
      'Annabel',
      '1970-02-02',
      'urn:orders',
      'Ward 4',
      toHex(ann.id),
      Buffer.from(ann.id),
    ])
      expect(disk.includes(secret)).toBe(false);
  });

  it("puts a critical result on the team's worklist and triggers an alert notice", async () => {
    const { gp, nightNurse, network } = hospital;
    await gp.alerts.setNotices(ann.id, true);
    await server.create(
      result(byNumber('Annabel'), 'Potassium', {
        code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
        effectiveDateTime: new Date(network.timeMs).toISOString(),
        valueQuantity: { value: 6.9, unit: 'mmol/L' },
        interpretation: [
          {
            coding: [
              { system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation', code: 'HH' },
            ],
          },
        ],
      }),
    );
    expect((await nightNurse.alerts.list({ patient: ann.id })).alerts).toHaveLength(1);
    const { open, responders } = await nightNurse.alerts.notices(ann.id);
    expect(open).toHaveLength(1);
    expect(responders).toContainEqual(hospital.consultant.keys.id);
  });

  it('returns a prescription unchanged to its sender, and marks it as a staff entry for other readers', async () => {
    const order = {
      resourceType: 'MedicationRequest',
      id: 'rx',
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text: 'Warfarin' },
      subject: to(ben.reference),
    };
    const versions = [{ ...order, reportedBoolean: true }, { ...order, reportedBoolean: false }, order];
    for (const [i, sent] of versions.entries()) {
      await server.put(sent);
      const { meta, ...content } = (await server.put(sent)).body;
      expect(content).toEqual(sent);
      expect(meta).toMatchObject({ versionId: String(i + 1), tag: [{ code: 'staff' }] });
    }
    await restart();
    expect((await server.get('MedicationRequest/rx')).body).not.toHaveProperty('reportedBoolean');

    const { gp, dayNurse } = hospital;
    const { hits } = await gp.records.search({ patient: ben.id, categories: ['medication'], keywords: '*' });
    const opened = await gp.records.open(hits.find(({ amendedBy }) => amendedBy === null)!);
    expect(parseResource(opened.resource)).toMatchObject({ reportedBoolean: true });
    const meta = { tag: [{ system: 'urn:phr-mesh:fhir', code: 'resolved' }] };
    const { recordId } = await dayNurse.createResource(
      { ...order, id: 'by-nurse', meta },
      { patient: ben.id },
    );
    expect((await server.get(`MedicationRequest/${toHex(recordId)}`)).body).toMatchObject({
      reportedBoolean: true,
    });
  });

  it('stores identical Medications separately for two patients unless the sender gives them an identifier', async () => {
    const drug = postEntry(
      { resourceType: 'Medication', code: { coding: [{ code: 'w' }] } },
      'urn:uuid:drug',
    );
    const taken = {
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationReference: to('urn:uuid:drug'),
    };
    for (const { reference } of [ann, ben])
      await server.transaction(drug, postEntry({ ...taken, subject: to(reference) }));
    const found = responseResources(await server.get('Medication?code=w'));
    expect(found).toHaveLength(2);
    await server.call('DELETE', `Medication/${found[0]?.id}`);
    expect(await server.total('MedicationStatement?medication.code=w')).toBe(1);
  });

  it('commits a transaction in one block, or refuses it before writing', async () => {
    const results = (length: number, more = {}) =>
      Array.from({ length }, (_, i) => postEntry(result(ben.reference, `Panel ${i}`, more)));
    const entry = [ann, ben].map(({ reference }) => postEntry(result(reference, 'Pair')));
    for (const entries of [entry, results(65), results(9, { valueString: 'x'.repeat(1e6) })])
      expect(await server.transaction(...entries)).toMatchObject({
        status: 422,
        text: expect.stringContaining('cannot be atomic'),
      });
    expect(await server.total('Observation?code:text=Pair,Panel')).toBe(0);
    const stored = responseResources(await server.transaction(...results(64)));
    expect([stored.length, new Set(stored.map(({ meta }) => meta.lastUpdated)).size]).toEqual([64, 1]);
    const lenient = {
      body: { resourceType: 'Bundle', type: 'transaction', entry },
      headers: { prefer: 'handling=lenient' },
    };
    expect(entryStatuses(await server.call('POST', '', lenient))).toEqual([201, 201]);
  });

  it('picks up demographics that changed while it was stopped', async () => {
    await restart(async () => {
      const other = await hospital.start();
      const { body } = await other.get(ben.reference);
      expect((await other.put({ ...body, identifier: [mrn('7')] })).status).toBe(200);
      await other.router.close();
    });
    expect(await server.total('Patient?identifier=urn:mrn|7')).toBe(1);
    expect((await server.post(result(byNumber('Benedict'), 'Urea'))).status).toBe(422);
  });

  it('fails only for the patient whose record cannot be read, and marks the results as incomplete', async () => {
    const { records } = server.client;
    const { search } = records;
    const broken = vi
      .spyOn(records, 'search')
      .mockImplementation((init, options) =>
        toHex(init.patient) === toHex(ben.id)
          ? Promise.reject(new Error('unreadable'))
          : search(init, options),
      );
    const urea = result(ben.reference, 'Urea', { identifier: [{ value: 'u1' }] });
    await hospital.gp.createResource(urea, { patient: ben.id });
    expect((await server.get('Observation?identifier=u1')).body.meta.tag?.[0]?.code).toBe('incomplete');
    expect((await server.get(ann.reference)).status).toBe(200);
    broken.mockRestore();
    const create = async () => (await server.post(urea, { 'if-none-exist': 'identifier=u1' })).status;
    // The background retry may already have succeeded.
    expect([503, 200]).toContain(await create());
    expect(await create()).toBe(200);
    expect(hospital.failures.splice(0)).not.toEqual([]);
  });

  it("finds an import by its source's ids, unless they name something else here", async () => {
    const links = { encounter: to('Encounter/41'), basedOn: [to('ServiceRequest/42')] };
    const record = { ...fhirUploadRecord(result(ann.reference, 'Zinc', links)), origin: { file: 'a.json' } };
    await hospital.consultant.records.upload({ patient: ann.id, records: [record] });
    for (const filter of ['encounter=41', 'encounter=Encounter/41', 'based-on=ServiceRequest/42'])
      expect.soft(await server.total(`Observation?${filter}`), filter).toBe(1);
    const visit = { resourceType: 'Encounter', id: '41', status: 'finished', class: { code: 'AMB' } };
    expect.soft((await server.put({ ...visit, subject: to(ben.reference) })).status).toBe(201);
    expect(await server.total('Observation?encounter=41')).toBe(0);
    expect(await server.total(`${ann.reference}/Observation?encounter=41`)).toBe(1);
  });

  it('keeps a file that waits for its document from other programs that are limited to teams', async () => {
    const principal = { teams: [toHex(hospital.ward)] };
    const statusOf = async (client: string, method: string, body?: object) =>
      (await server.call(method, 'Binary/1001', { body, client, principal })).status;
    const scan = { resourceType: 'Binary', id: '1001', contentType: 'text/plain', data: 'YQ==' };
    expect(await statusOf('scanner', 'PUT', scan)).toBe(201);
    expect(await statusOf('viewer', 'GET')).toBe(403);
    expect(await statusOf('viewer', 'PUT', { ...scan, data: 'Yg==' })).toBe(403);
    expect(await statusOf('scanner', 'GET')).toBe(200);
    expect((await server.call('DELETE', 'Binary/1001')).status).toBe(204);
  });

  it('lets only its sender read, list or attach a waiting file, whatever the teams', async () => {
    const scan = { resourceType: 'Binary', id: '1002', contentType: 'text/plain', data: 'YQ==' };
    const content = [{ attachment: { url: 'Binary/1002' } }];
    const body = {
      resourceType: 'DocumentReference',
      status: 'current',
      subject: to(ben.reference),
      content,
    };
    await server.call('PUT', 'Binary/1002', { body: scan, client: 'scanner' });
    for (const principal of [{ teams: [toHex(hospital.ward)] }, {}]) {
      const viewer = { client: 'viewer', principal };
      expect((await server.call('POST', 'DocumentReference', { body, ...viewer })).status).toBe(403);
      for (const address of ['Binary/1002', 'Binary/1002/_history', 'Binary?_id=1002', 'Binary/_history'])
        expect(JSON.stringify(await server.call('GET', address, viewer)), address).not.toContain(scan.data);
    }
    expect((await server.call('POST', 'DocumentReference', { body, client: 'scanner' })).status).toBe(201);
    expect((await server.call('GET', 'Binary/1002', { client: 'viewer' })).status).toBe(200);
  });

  it("confines a user to her teams' patients and to their scope", async () => {
    const { network, consultant, program, gp, ward } = hospital;
    const pharmacy = await createTeam(network, 'Pharmacy', 1, [consultant, program], { scope: 'summary' });
    await gp.carePeriods.open({ patient: ann.id, team: pharmacy });
    const call = (method: string, address: string, body?: object) =>
      server.call(method, address, { body, principal: { teams: [toHex(pharmacy)] } });
    expect((await call('GET', 'Patient')).body.total).toBe(1);
    for (const address of [ben.reference, 'Encounter/Benedict', 'Encounter/Annabel'])
      expect((await call('GET', address)).status, address).toBe(404);
    expect((await call('GET', 'Observation')).body).toMatchObject({
      total: 0,
      meta: { tag: [{ code: 'incomplete' }] },
    });
    expect(
      (await call('POST', 'Observation', result('', 'Urea', { subject: { identifier: mrn('7') } }))).status,
    ).toBe(422);
    expect((await call('POST', 'Observation', result(ann.reference, 'Urea'))).status).toBe(403);

    await consultant.carePeriods.end(ann.id, ward);
    expect((await server.get('Encounter/Annabel')).status).toBe(404);
    expect(await server.total(byNumber('Annabel'))).toBe(1);
    await gp.carePeriods.bar(ann.id, pharmacy);
    expect(await server.total(byNumber('Annabel'))).toBe(0);
    expect(server.client.vault.keyrings.map(({ patient }) => toHex(patient))).not.toContain(toHex(ann.id));
  });

  it('applies erasures, and remembers them across a restart', async () => {
    const maria = await hospital.join('maria', 'patient', 0);
    const { id } = maria.keys;
    const write = (text: string) => maria.createResource(result(`Patient/${toHex(id)}`, text));
    const [first, second] = [await write('Lithium'), await write('Lithium level')];
    await maria.carePeriods.open({ patient: id, team: hospital.ward });
    expect(await server.total('Observation?code:text=lithium')).toBe(2);
    await maria.erasure.erase(id, [first.recordId]);
    expect(await server.total('Observation?code:text=lithium')).toBe(1);
    await restart(() => maria.erasure.erase(id, [second.recordId]));
    expect(JSON.stringify((await server.get('Observation/_history')).body).match(/"DELETE"/g)).toHaveLength(
      2,
    );
    await eraseAccount(hospital.network, maria);
    expect((await server.get(`Patient/${toHex(id)}`)).status).toBe(404);
  });

  it('forgets data that a network restart has undone', async () => {
    const restore = hospital.network.backUp();
    const send = async () => (await server.put(result(ben.reference, 'Calcium', { id: 'ca' }))).status;
    expect([await send(), await send()]).toEqual([201, 200]);
    restore();
    expect(await send()).toBe(201);
  });

  it('stops serving a patient whose care period expires, and all patients of a team that the server leaves', async () => {
    const { network, dayNurse, consultant, ward, program } = hospital;
    wait(network, 93 * DAY_MS);
    expect(await server.total('Patient')).toBe(0);
    await dayNurse.carePeriods.admit({ card: ben.card, team: ward });
    expect((await server.get('Observation/ca')).status).toBe(200);
    await consultant.submit('team.remove', { team: ward, person: program.keys.id });
    expect(await server.total('Patient')).toBe(0);
  });
});
