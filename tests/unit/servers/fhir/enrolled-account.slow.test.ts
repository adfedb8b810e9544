import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { derivePersonKeys, toHex } from '#crypto';
import { deviceAnswer } from '#client/sdk';
import { runCli } from '#cli';
import { AccessScopes, ENROLLED_SCOPES, EnrolledAccount, FhirRouter } from '#servers/fhir';
import { SAMPLE_CODES_FILE } from '../../clinical/results.ts';
import { openClinic, registerAndApprove, selectAllRecords } from '../../sdk/support/clinic.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { GATEWAY_FIXTURE_PASSPHRASE, GatewayFixture } from '../gateway/gateway-fixture.ts';
import { createRouterCaller, createTestRouter, responseEntries } from './router-fixture.ts';
import { until } from '../../../until.ts';

const SYSTEM = 'urn:hospital:patients';
const CATEGORY = 'http://terminology.hl7.org/CodeSystem/observation-category';
const result = (value: number, subject: object = { identifier: { system: SYSTEM, value: 'mrn-7' } }) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [
    {
      coding: [{ system: CATEGORY, code: 'laboratory' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: '2339-0' }], text: 'Glucose' },
  subject,
  effectiveDateTime: '2026-11-20T08:00:00+01:00',
  valueQuantity: { value, unit: 'mmol/L' },
});

describe('a hospital system that patients have enrolled', () => {
  it('finds each patient’s records with her own enrolment, and takes a stranger’s for absent', async () => {
    const { network, maria } = await openClinic();
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const enrolments = [];
    for (const owner of [maria, tom]) {
      const patient = owner.keys.id;
      const keys = network.person(`system of ${toHex(patient)}`);
      const answer = deviceAnswer(network.backend, { chainId: owner.chainId, patient }, keys);
      await owner.care.enrolDevice({ ...answer, categories: ['laboratory'], months: ['2026-11'] });
      enrolments.push({ number: toHex(patient), patient, client: network.client(keys) });
    }
    const account = new EnrolledAccount(enrolments, SYSTEM);
    const patientsFor = (patient?: string, teams?: string[]) =>
      account.patients({ access: new AccessScopes('', patient, { kind: 'system', id: 'lab', teams }) });
    expect(await patientsFor()).toHaveLength(2);
    expect(await patientsFor(toHex(tom.keys.id))).toEqual([toHex(tom.keys.id)]);
    expect(await patientsFor(undefined, ['0'.repeat(64)])).toEqual([]);
    const { recordId } = await tom.createResource({ resourceType: 'Condition', code: { text: 'Gout' } });
    expect(await account.entryOf(recordId, {})).toBeUndefined();
    account.remember(toHex(tom.keys.id), recordId, Buffer.from(JSON.stringify(result(5))));
    expect(await account.entryOf(recordId, {})).toMatchObject({ patient: tom.keys.id });
  });

  it("writes each result once to the patient's record, and cannot read any record", async () => {
    const { network, maria, alice } = await openClinic();
    const { backend } = network;
    const keys = derivePersonKeys(backend, backend.random(32));
    const patient = maria.keys.id;
    await maria.care.enrolDevice({
      ...deviceAnswer(backend, { chainId: maria.chainId, patient }, keys),
      categories: ['laboratory', 'other'],
      months: ['2026-11', 'all'],
    });
    const open = () => {
      const enrolment = { number: 'mrn-7', patient, client: network.client(keys) };
      const account = new EnrolledAccount([enrolment], SYSTEM);
      return createRouterCaller(
        new FhirRouter({
          account,
          numberSystems: [SYSTEM],
          scopes: ENROLLED_SCOPES,
          version: '1',
          onFailure: () => undefined,
        }),
      );
    };
    const call = open();
    const written = await call('POST', 'Observation', { body: result(5.1) });
    expect(written).toMatchObject({ status: 201, body: undefined });
    const entry = [result(5.2), result(5.3)].map((resource) => ({
      resource,
      request: { method: 'POST', url: 'Observation' },
    }));
    const bundle = { resourceType: 'Bundle', type: 'transaction', entry };
    const first = responseEntries(await call('POST', '', { body: bundle }));
    // After a restart, the server knows only what is on the ledger.
    const again = responseEntries(await open()('POST', '', { body: bundle }));
    expect(again.map(({ response }) => response.location)).toEqual(
      first.map(({ response }) => response.location),
    );

    expect(again.map(({ response }) => response.status)).toEqual(['200 OK', '200 OK']);
    const doctor = createRouterCaller(createTestRouter(alice));
    expect((await doctor('GET', `Observation?patient=${toHex(patient)}`)).body.total).toBe(3);
    // The server cannot store the patient's name, and reports that unless the Patient is included only for
    // matching.
    const body = {
      resourceType: 'Patient',
      identifier: [{ system: SYSTEM, value: 'mrn-7' }],
      name: [{ family: 'Berg' }],
    };
    await expect(call('POST', 'Patient', { body })).rejects.toMatchObject({ status: 409 });
    const headers = { 'if-none-exist': `identifier=${SYSTEM}|mrn-7` };
    expect((await call('POST', 'Patient', { body, headers })).status).toBe(200);

    const wanted = { ...selectAllRecords(patient), keywords: '*' } as const;
    const { hits } = await alice.records.search(wanted);
    expect(hits).toHaveLength(3);
    const texts = (await alice.records.openAll(hits)).map(({ resource }) =>
      new TextDecoder().decode(resource),
    );
    expect(texts.every((text) => text.includes('Glucose'))).toBe(true);

    const address = (written.headers['location'] ?? '').replace(/^.*fhir\/|\/_history.*$/g, '');
    for (const question of [
      address,
      'Observation',
      `Patient/${address.split('/')[1]}/$everything`,
      '$export',
      'Subscription',
    ])
      await expect(call('GET', question, { headers: { prefer: 'respond-async' } })).rejects.toMatchObject({
        status: 403,
      });
    await expect(network.client(keys).records.openAll(hits)).rejects.toMatchObject({ code: 'no-access' });
    const stranger = { identifier: { system: SYSTEM, value: 'mrn-8' } };
    await expect(call('POST', 'Observation', { body: result(1, stranger) })).rejects.toMatchObject({
      status: 422,
    });
  });

  it('phr fhir serves the system from its enrolments folder', async () => {
    const fixture = await GatewayFixture.open();
    const file = (name: string, text: string): string => {
      writeFileSync(join(fixture.directory, name), text);
      return join(fixture.directory, name);
    };
    const token = 'a-token-of-a-test-that-is-long-enough-0123';
    const [direct, throughNetwork] = [globalThis.fetch, fixture.network.fetchOf()];
    vi.spyOn(globalThis, 'fetch').mockImplementation(async (input, init) =>
      fetchUrl(input).startsWith('https://node.test/')
        ? await throughNetwork(input, init)
        : await direct(input, init),
    );
    const stop = new AbortController();
    let said = '';
    const words = ['fhir', '--data', fixture.directory, '--number-system', SYSTEM, '--port', '0'];
    const files = [
      '--passphrase-file',
      file('pass', GATEWAY_FIXTURE_PASSPHRASE),
      '--token-file',
      file('token', token),
      '--local-codes',
      file('codes', readFileSync(SAMPLE_CODES_FILE, 'utf8')),
      '--unmapped-codes',
      file('unmapped', ''),
    ];
    const ended = runCli(
      [...words, ...files, '--metrics-port', '0'],
      { out: (text) => void (said += text), err: () => undefined, cwd: '/', signal: stop.signal },
      () => Promise.reject(new Error('no node in this test')),
    );
    try {
      await until(() => expect(said).toContain('started'));
      const { url, metricsPort } = JSON.parse(said) as { url: string; metricsPort: number };
      const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
      expect(metrics).toMatch(/^phr_fhir_ready 1$.*^phr_fhir_waiting 0$.*^phr_log_lines_dropped_total\{/ms);
      const vital = { coding: [{ system: CATEGORY, code: 'vital-signs' }] };
      const subject = { identifier: { system: SYSTEM, value: 'default' } };
      const answer = await fetch(`${url}/Observation`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}` },
        body: JSON.stringify({ ...result(37, subject), category: [vital] }),
      });
      expect([answer.status, await answer.text()]).toEqual([201, '']);
      for (const code of ['VANC', 'ZZ'])
        await fetch(`${url}/Observation`, {
          method: 'POST',
          headers: { authorization: `Bearer ${token}` },
          body: JSON.stringify({
            ...result(0, subject),
            category: [vital],
            code: { coding: [{ system: 'https://lab.north.example/codes', code }] },
            valueQuantity: { value: 40, unit: 'mg/L' },
          }),
        });
      expect(readFileSync(join(fixture.directory, 'unmapped'), 'utf8')).toMatch(/^code "ZZ".*\n$/);
      const { rest } = (await (await fetch(`${url}/metadata`)).json()) as {
        rest: { resource: { interaction: object[] }[] }[];
      };
      expect(rest[0]?.resource[0]?.interaction).toEqual([{ code: 'create' }]);
    } finally {
      stop.abort();
      expect(await ended).toBe(0);
      vi.restoreAllMocks();
      await fixture.close();
    }
  });
});
