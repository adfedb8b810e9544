import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '#client/clinical';
import {
  FhirServer,
  parseRegisteredClients,
  pullExport,
  PullState,
  RemoteServer,
  type FhirRouter,
} from '#servers/fhir';
import { phr } from '../../../cli/run-phr.ts';
import { fc } from '../../../../seeded.ts';
import { passErasureWait } from '../../../sdk/support/erasure.ts';
import { createTeam } from '../../../sdk/support/region.ts';
import { openHospital } from '../hospital.ts';
import { createTestRouter, fhirUploadRecord, openFhirFixture, responseResources } from '../router-fixture.ts';
import { createFhirClient, mrn, openWard, person, result, to, type Ward } from '../ward.ts';
import { ndjson, startMockSource } from './mock-source.ts';

const TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
const [ANN, BEN] = [person('Ann', { id: 'a' }), person('Ben', { id: 'b' })];
const resultOf = (patient: string, id: string, more = {}) =>
  result(`Patient/${patient}`, id, { id, ...more });

let ward: Ward;
let ours: string;
const stops: (() => Promise<void>)[] = [];

async function serve(router: FhirRouter, clients: object[] = []): Promise<string> {
  const server = new FhirServer({
    router,
    port: 0,
    token: TOKEN,
    clients: parseRegisteredClients(clients),
    onFailure: () => undefined,
  });
  stops.push(
    () => server.stop(),
    () => router.close(),
  );
  return `http://127.0.0.1:${await server.start()}/fhir`;
}

beforeAll(async () => {
  ward = await openWard();
  ours = await serve(ward.router);
});
afterAll(async () => {
  for (const stop of stops) await stop();
});

async function openFeed(base = ours) {
  const source = await startMockSource();
  const state = new PullState(':memory:', 'test');
  onTestFinished(() => state.close());
  const waits: number[] = [];
  const sleep = async (ms: number) => void waits.push(ms);
  const copies = async (patient: string, type = 'Observation') =>
    responseResources(await ward.get(`${type}?patient=${patient}`)).filter(({ meta }) =>
      String(at(meta, 'source')).startsWith(`${source.origin}/`),
    );
  return {
    ...source,
    waits,
    copies,
    results: async (patient: string) =>
      (await copies(patient)).map(({ code }) => String(at(code, 'text'))).toSorted(),
    problems: () => [...state.problems()].map(({ item, reason }) => `${item.replace(/.*, /, '')} ${reason}`),
    pull: ({ isFull = false, origins = [] as string[], signal = new AbortController().signal } = {}) =>
      pullExport({
        state,
        isFull,
        source: new RemoteServer({
          base: source.origin,
          token: async (_, isRejected) => (isRejected ? 'renewed' : 'secret'),
          origins,
          signal,
          sleep,
        }),
        destination: new RemoteServer({ base, token: async () => TOKEN, signal, sleep }),
      }),
  };
}

it('stores records only for matches graded "certain", and lists everything else', async () => {
  const feed = await openFeed();
  const localId = ward.b.replace('Patient/', '');
  feed.publish([
    {
      resourceType: 'DiagnosticReport',
      id: 'r',
      status: 'final',
      code: { text: 'Panel' },
      subject: to(`${feed.origin}/Patient/a`),
      result: [to('Observation/good/_history/3')],
      performer: [to('Practitioner/d')],
    },
    resultOf('a', 'good'),
    resultOf('a', 'invalid', { status: 'done' }),
    resultOf('twin', 'twin'),
    resultOf('namesake', 'namesake'),
    resultOf(localId, 'our-id'),
    result('https://third.example/Patient/a', 'foreign', { id: 'foreign' }),
    { resourceType: 'Practitioner', id: 'd', name: [{ family: 'Osei' }] },
    { resourceType: 'Questionnaire', id: 'q' },
    ANN,
    person('Ben', { id: 'twin', identifier: [mrn('Ann')] }),
    person('Ben', { id: 'namesake', identifier: undefined }),
  ]);
  expect(await feed.pull()).toMatchObject({ patients: 1, stored: 3 });
  expect([await feed.results(ward.a), await feed.results(ward.b)]).toEqual([['good'], []]);
  expect(
    responseResources(
      await ward.get(
        `DiagnosticReport?patient=${ward.a}&_include=DiagnosticReport:result&_include=DiagnosticReport:performer`,
      ),
    ),
  ).toHaveLength(3);
  expect(await feed.pull({ isFull: true })).toMatchObject({ stored: 0, unchanged: 3 });
  expect(feed.problems()).toEqual([
    'Observation/foreign no-patient',
    'Observation/invalid refused',
    'Observation/namesake of-unmatched-patient',
    'Observation/our-id of-unmatched-patient',
    'Observation/twin of-unmatched-patient',
    'Patient/namesake unmatched-patient',
    'Patient/twin unmatched-patient',
    'Questionnaire/q unsupported',
  ]);
  expect(ward.letters).toHaveLength(2);
});

it('applies corrections, deletions and moves, and asks for a full pull when a patient is new', async () => {
  const feed = await openFeed();
  feed.publish([
    ANN,
    ...['corrected', 'deleted', 'moved', 'strangers', 'removed-here'].map((id) => resultOf('a', id)),
  ]);
  await feed.pull();
  await ward.call('DELETE', `Observation?patient=${ward.a}&code:text=removed-here`);
  const changes = [BEN, resultOf('a', 'corrected', { status: 'corrected' }), resultOf('b', 'moved')];
  feed.publish(
    [...changes, resultOf('x', 'strangers'), resultOf('a', 'removed-here', { status: 'amended' })],
    { deleted: ['Observation/deleted', 'Observation/never-copied'] },
  );
  expect(await feed.pull()).toMatchObject({ stored: 2, withdrawn: 3 });
  expect(await feed.copies(ward.a)).toMatchObject([{ status: 'corrected' }]);
  expect(await feed.results(ward.b)).toEqual(['moved']);
  expect(feed.problems()).toEqual([
    'Observation/removed-here refused',
    'Observation/strangers of-unmatched-patient',
    'Patient/b needs-full-pull',
  ]);
  feed.publish([ANN, ...changes]);
  await feed.pull({ isFull: true });
  await feed.pull();
  expect(feed.problems()).toEqual([]);
  expect(feed.exports()).toEqual([undefined, '2001', undefined, '2002', '2003']);
});

it('withdraws a copy later if the team has only the summary, and needs no withdrawal for an erased one', async () => {
  const hospital = await openHospital();
  const { network, consultant, program } = hospital;
  const maria = await hospital.join('maria', 'patient', 0);
  const patient = maria.keys.id;
  const admit = (team: Uint8Array) => maria.carePeriods.open({ patient, team });
  await maria.createResource(person('Ann'));
  await admit(hospital.ward);
  await admit(await createTeam(network, 'Pharmacy', 1, [consultant, program], { scope: 'summary' }));
  const server = await hospital.start();
  const feed = await openFeed(await serve(server.router));
  feed.publish([ANN, resultOf('a', 'wrong'), resultOf('a', 'erased')]);
  expect(await feed.pull()).toMatchObject({ stored: 2 });
  const own = createFhirClient(createTestRouter(maria));
  const erase = async () => (await own.call('DELETE', 'Observation?code:text=erased')).status;
  expect(await erase()).toBe(409);
  passErasureWait(network);
  expect(await erase()).toBe(204);

  await consultant.carePeriods.end(patient, hospital.ward);
  feed.publish([], { deleted: ['Observation/wrong', 'Observation/erased'] });
  expect(await feed.pull()).toMatchObject({ withdrawn: 0 });
  expect(feed.problems().join()).toContain('not-withdrawn');

  await admit(hospital.ward);
  feed.publish([]);
  expect(await feed.pull()).toMatchObject({ withdrawn: 2 });
  expect([feed.problems(), await server.total('Observation')]).toEqual([[], 0]);
});

it('stores the results of each patient who has had a device', async () => {
  const feed = await openFeed();
  const results = [];
  for (const owner of ['a', 'stranger', 'b']) {
    if (owner !== 'stranger') results.push(resultOf(owner, `of-${owner}`, { device: to('Device/d') }));
    feed.publish([
      ANN,
      BEN,
      { resourceType: 'Device', id: 'd', patient: to(`Patient/${owner}`) },
      ...results,
    ]);
    await feed.pull({ isFull: true });
  }
  expect([feed.problems(), await feed.results(ward.a), await feed.results(ward.b)]).toEqual([
    [],
    ['of-a'],
    ['of-b'],
  ]);
  expect(await feed.copies(ward.a, 'Device')).toHaveLength(0);
  expect(await feed.copies(ward.b, 'Device')).toHaveLength(1);
});

it('honours Retry-After, renews its token, and resumes a download and an interrupted run', async () => {
  const feed = await openFeed();
  const results = [resultOf('a', 'one'), resultOf('a', 'two')];
  feed.publish([ANN, ...results]);
  const interrupt = new AbortController();
  feed.faults.set('/job', [
    (response) => response.writeHead(202, { 'retry-after': '120' }).end(),
    (response) => response.writeHead(429, { 'retry-after': '7' }).end(),
    (response) => response.writeHead(401).end(),
    (response) => response.writeHead(202).end(),
  ]);
  feed.faults.set('/Observation', [
    () => interrupt.abort(),
    (response) => response.write(ndjson(results).slice(0, -20), () => response.destroy()),
  ]);
  await expect(feed.pull({ signal: interrupt.signal })).rejects.toThrow('aborted');
  expect(feed.waits).toEqual([120_000, 7_000, 2_000]);
  expect(feed.requests.filter(({ token }) => token === 'Bearer renewed')).toHaveLength(1);
  expect(await feed.pull()).toMatchObject({ stored: 2, unchanged: 0 });
  expect([feed.exports(), feed.problems(), feed.requests.at(-1)?.method]).toEqual([
    [undefined],
    [],
    'DELETE',
  ]);
});

it('contacts another origin only if allowed, and sends the token only where it is required', async () => {
  const [feed, other] = [await openFeed(), await startMockSource()];
  other.files.set('/file', '');
  const url = `${other.origin}/file`;
  const redirect = () => {
    feed.publish([ANN]);
    feed.faults.set('/Patient', [(response) => response.writeHead(307, { location: url }).end()]);
  };
  const link = (requiresAccessToken: boolean) => () =>
    feed.publish([], { manifest: { requiresAccessToken, output: [{ type: 'Patient', url }] } });
  for (const [point, token] of [[redirect], [link(false)], [link(true), 'Bearer secret']] as const) {
    point();
    await expect(feed.pull()).rejects.toThrow(`--allow-origin ${other.origin}`);
    expect(other.requests).toEqual([]);
    point();
    await feed.pull({ origins: [other.origin] });
    expect(other.requests.splice(0)).toMatchObject([{ token }]);
  }
});

it('requests a period again after a truncated file or an error at the source', async () => {
  const feed = await openFeed();
  feed.publish([ANN]);
  await feed.pull();
  feed.publish([resultOf('a', 'cut')]);
  feed.files.set('/Observation', '');
  await feed.pull();
  feed.publish([], {
    error: [{ resourceType: 'OperationOutcome', issue: [{ severity: 'error', code: 'timeout' }] }],
  });
  expect((await feed.pull()).nextSince).toMatch(/^2001/);
  expect(feed.problems()).toEqual(['output[0] unreadable', 'line 1 source-error']);
});

it('refuses to copy a record into itself', async () => {
  const feed = await openFeed();
  feed.publish([{ ...ANN, id: ward.a.replace('Patient/', '') }]);
  await expect(feed.pull()).rejects.toThrow('same accounts');
});

it('counts every input line in its report, whatever the line contains', async () => {
  const feed = await openFeed();
  const odd = await fc.sample(
    fc.tuple(fc.constantFrom('subject', 'meta', 'content', 'encounter', 'resourceType'), fc.jsonValue()),
    { numRuns: 30, seed: 1 },
  );
  feed.publish([ANN, resultOf('a', 'x')]);
  const lines = ndjson(odd.map(([name, value], i) => resultOf('a', `odd${i}`, { [name]: value })));
  feed.files.set(
    '/Observation',
    `\uFEFF${lines.replaceAll('\n', '\r\n')}\n<html>\n${'['.repeat(9_000)}${']'.repeat(9_000)}`,
  );
  expect((await feed.pull()).stored + feed.problems().length).toBe(32);
});

it('stores the file of a document, and reports one that it could not fetch', async () => {
  const feed = await openFeed();
  feed.publish([
    ANN,
    {
      resourceType: 'DocumentReference',
      id: 'd',
      status: 'current',
      subject: to('Patient/a'),
      content: [{ attachment: { contentType: 'text/plain', url: 'Binary/f' } }],
    },
    { resourceType: 'Binary', id: 'f', data: btoa('letter') },
  ]);
  await feed.pull();
  expect(feed.problems()).toEqual(['Binary/f unsupported', 'DocumentReference/d attachment']);
  feed.files.set('/Binary/f', 'letter');
  await feed.pull({ isFull: true });
  expect(await feed.copies(ward.a, 'DocumentReference')).toMatchObject([
    { content: [{ attachment: { data: btoa('letter') } }] },
  ]);
  expect(feed.problems()).toEqual([]);
});

it('pulls from our own server with a new key, and keeps no content on disk', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-pull-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const neighbour = await openFhirFixture(
    [ANN, resultOf('a', 'k', { code: { text: 'Potassium' } })].map((one) => fhirUploadRecord(one)),
  );
  const jwks: unknown = JSON.parse((await phr(['pull', 'key', 'key.pem'], { cwd })).out);
  const source = await serve(neighbour.router, [{ client_id: 'puller', scope: 'system/*.rs', jwks }]);
  writeFileSync(join(cwd, 'token'), TOKEN);
  const pull = (more: string) =>
    phr(
      `pull from ${source} --key key.pem --state state --to ${ours} --to-token-file token ${more}`.split(' '),
      { cwd },
    );
  expect((await pull('--client-id unknown')).err).toContain('invalid_client');
  expect(await pull('--client-id puller')).toMatchObject({
    code: 0,
    out: 'Full export: 1 stored, 0 unchanged, 0 withdrawn. Patients matched: 1.\n',
  });
  await neighbour.call('DELETE', 'Observation?code:text=Potassium');
  expect(JSON.parse((await pull('--client-id puller --json')).out)).toMatchObject({
    stored: 0,
    withdrawn: 1,
    problems: {},
  });
  expect(await ward.total(`Observation?patient=${ward.a}&code:text=Potassium`)).toBe(0);
  expect((await pull('--client-id puller --type Condition')).err).toContain('another pull');
  for (const name of readdirSync(join(cwd, 'state')))
    expect(readFileSync(join(cwd, 'state', name), 'latin1')).not.toMatch(/Lind|Potassium/);
});

it("reaches the destination's token endpoint at an allowed origin", async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-pull-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const [local, proxy] = [await startMockSource(), await startMockSource()];
  local.files.set(
    '/.well-known/smart-configuration',
    JSON.stringify({ token_endpoint: `${proxy.origin}/token` }),
  );
  await phr(['pull', 'key', 'key.pem'], { cwd });
  const options = `--key key.pem --state state --to ${local.origin} --to-client-id puller`;
  await phr(`pull from ${ours} ${options} --allow-origin ${proxy.origin}`.split(' '), { cwd });
  expect(proxy.requests).toMatchObject([{ method: 'POST' }]);
});
