import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { toHex } from '#crypto';
import { directoryStore } from '#client/node';
import { RULES_KNOWN } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { until } from '../../../until.ts';
import { failureCode, openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import {
  catchFhirError,
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  responseResources,
} from './router-fixture.ts';

const HOUR_MS = 3_600_000;

const subject = { reference: 'Patient/elsewhere' };
const RECORDS = [
  { resourceType: 'Observation', id: 'a', status: 'final', code: { text: 'Viral load' }, subject },
  { resourceType: 'AllergyIntolerance', id: 'b', code: { text: 'Penicillin' }, patient: subject },
].map((resource) => fhirUploadRecord(resource));

async function scene(rules = RULES_KNOWN) {
  const clinic = await openClinic(rules);
  const { maria } = clinic;
  const patient = maria.keys.id;
  const uploaded = await maria.records.upload({ patient, records: RECORDS });
  const [result = '', allergy = ''] = uploaded.map(({ recordId }) => toHex(recordId));
  const serve = (client: PhrClient = clinic.alice) => {
    const router = createTestRouter(client);
    onTestFinished(() => router.close());
    return createRouterCaller(router);
  };
  /** The records named by the audit lines with this action, in order. */
  const named = async (action = 'open'): Promise<string[]> =>
    (await maria.audit.whoHasSeen(patient)).lines
      .filter((line) => line.action === action)
      .flatMap(({ records }) => records.map(toHex).toSorted());
  return { ...clinic, patient, result, allergy, serve, named };
}

describe('a doctor’s FHIR server', () => {
  it('writes an audit line for every record that it serves of a suspended patient', async () => {
    const { administrators, patient, result, serve, named } = await scene();
    await administrators[0]!.people.suspend(patient);
    expect((await serve()('GET', 'Observation')).body.total).toBe(1);
    await administrators[0]!.people.reinstate(patient);
    expect(await named()).toEqual([result]);
  });

  it("refuses to serve a suspended patient's records under earlier rules, and marks a search of all patients as incomplete", async () => {
    const { network, administrators, alice, patient, serve } = await scene(3);
    const tom = await registerAndApprove(network, 'tom', 'patient');
    await administrators[0]!.care.assign(tom.keys.id, alice.keys.id);
    await tom.care.acceptAssignment(alice.keys.id);
    await tom.records.upload({ patient: tom.keys.id, records: RECORDS });
    await administrators[0]!.people.suspend(patient);
    const call = serve();
    expect((await catchFhirError(call('GET', `Observation?patient=${toHex(patient)}`))).status).toBe(403);
    expect((await call('GET', 'Observation')).body).toMatchObject({
      total: 1,
      meta: { tag: [{ code: 'incomplete' }] },
    });
    await administrators[0]!.people.reinstate(patient);
    expect((await call('GET', 'Observation')).body).toMatchObject({
      total: 2,
      meta: { tag: [{ code: 'complete' }] },
    });
  });

  it('writes a new audit line after an hour for records served from memory, on every route', async () => {
    const { network, patient, result, allergy, serve, named } = await scene();
    const call = serve();
    await call('GET', 'Observation');
    const routes = [
      ['Observation', result],
      [`Observation/${result}`, result],
      [`Observation/${result}/_history`, result],
      ['Observation/_history', result],
      ['Observation/$lastn', result],
      [`Patient/${toHex(patient)}/$everything?_type=AllergyIntolerance`, allergy],
      [`Patient/${toHex(patient)}/$summary`, allergy],
    ] as const;
    for (const [route, record] of routes) {
      const before = (await named()).length;
      network.timeMs += HOUR_MS;
      await call('GET', route);
      const added = (await named()).slice(before);
      expect(added, route).toContain(record);
      if (!route.endsWith('$summary')) expect(added, route).toHaveLength(1);
      await call('GET', route);
      expect(await named(), route).toHaveLength(before + added.length);
    }
  });

  it('writes audit lines for a bulk export before its files can be fetched', async () => {
    const { result, serve, named } = await scene();
    const call = serve();
    const begun = await call('GET', '$export?_type=Observation', { headers: { prefer: 'respond-async' } });
    await until(async () =>
      expect((await call('GET', begun.headers['content-location'] ?? '')).status).toBe(200),
    );
    expect(await named('export')).toEqual([result]);
  });

  it('reads without a quorum only if audit lines can be queued on disk, and sends them at the next start', async () => {
    const { network, maria, alice, patient, result, serve, named } = await scene();
    const directory = mkdtempSync(join(tmpdir(), 'phr-audit-queue-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const start = () => serve(network.client(alice.keys, { reportStore: directoryStore(directory) }));
    network.tampering = { isStopped: true };
    expect(await failureCode(serve()('GET', 'Observation'))).toBe('no-quorum');
    expect(responseResources(await start()('GET', 'Observation'))).toHaveLength(1);
    expect(readdirSync(directory)).toHaveLength(1);
    network.tampering = {};
    await maria.care.endAssignment(patient, alice.keys.id);
    expect(await named()).toEqual([]);
    start();
    await until(() => expect(readdirSync(directory)).toEqual([]));
    expect(await named()).toEqual([result]);
  });
});
