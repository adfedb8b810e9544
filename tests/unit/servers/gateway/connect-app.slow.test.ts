import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { fromBase64Url, toHex } from '#crypto';
import {
  InstitutionGateway,
  listEnrolments,
  SourceEpochs,
  SourceIndex,
  type InstitutionGatewayInit,
} from '#servers/gateway';
import { newRecoveryCode, type AppKind, type PhrClient } from '#client/sdk';
import { deskCalls } from '../../../../dashboard/app/worker/desk/calls.ts';
import { extendDevice } from '../../../../dashboard/app/worker/patient/devices.ts';
import { countPatientTasks } from '../../../../dashboard/app/worker/patient/home.ts';
import {
  appleMetric,
  autoExportBody,
  healthConnectBody,
  sendAsApp,
  xdripEntry,
} from '../../../support/phone-apps.ts';
import { WAIT_MS } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { administratorsAt, approvePending, ERNA, openRegion } from '../../sdk/support/region.ts';
import { GATEWAY_NOW_MS, GatewayFixture, readBack } from './gateway-fixture.ts';

const directory = mkdtempSync(join(tmpdir(), 'phr-apps-'));
const PUBLIC_URL = 'http://apps.localhost';
const log: unknown[] = [];
let region: Awaited<ReturnType<typeof openRegion>>;
let account: PhrClient;
let running: InstitutionGateway;
let port: number;
let isNodeDown = false;
let people = 0;

const now = (): number => region.network.timeMs;
const wire: typeof fetch = (input, init) =>
  isNodeDown ? Promise.reject(new TypeError('down')) : region.network.fetchOf()(input, init);

const open = (more: Partial<InstitutionGatewayInit> = {}) =>
  InstitutionGateway.open({
    client: region.network.clientOver(account.keys, wire),
    directory,
    nodeUrl: 'https://node.test',
    genesis: region.network.genesisBytes,
    publicUrl: PUBLIC_URL,
    port: 0,
    fetch: wire,
    clock: { wall: now, monotonic: now },
    onEnrolment: (event) => log.push(event),
    onFailure: (error) => log.push(String(error)),
    ...more,
  });

async function restart(more: Partial<InstitutionGatewayInit> = {}): Promise<void> {
  await running?.stop();
  running = await open(more);
  port = await running.start();
}

const newPatient = (home = 0): Promise<PhrClient> => region.join(`patient ${++people}`, 'patient', home);
const tryConnect = async (by: PhrClient, patient = by.keys.id, app: AppKind = 'health-connect') =>
  await (await by.care.apps()).connect(patient, app);
const statusOf = async (by: PhrClient, patient = by.keys.id) => await (await by.care.apps()).list(patient);

async function connect(...args: Parameters<typeof tryConnect>) {
  const outcome = await tryConnect(...args);
  if (outcome.kind !== 'connected') throw new Error(outcome.kind);
  const send = (body: unknown, options = {}) =>
    sendAsApp(outcome.address.replace('apps.localhost', `127.0.0.1:${port}`), body, options);
  return {
    ...outcome,
    send,
    pulse: (bpm: number, timeMs = now()) => send(healthConnectBody(timeMs, { heart_rate: { bpm } })),
  };
}

async function written(): Promise<void> {
  running.gateway.segment();
  await vi.waitFor(
    () => expect(running.gateway.status()).toMatchObject({ messages: 0, waiting: 0 }),
    WAIT_MS,
  );
}

async function valuesOf(patient: PhrClient, months?: string[]): Promise<string[]> {
  await written();
  return (await readBack(patient, patient.keys.id, '*', months)).readings
    .map((line) => line.split(' ')[3]!)
    .toSorted();
}

/** A client whose requests to the gateway pass through `change`, as at a dishonest node. */
const behind = (
  client: PhrClient,
  change: (body: string, send: () => Promise<Response>) => Promise<Response>,
) =>
  region.network.clientOver(client.keys, (input, init) =>
    fetchUrl(input).endsWith('/gateway/requests')
      ? change(init?.body as string, () => wire(input, init))
      : wire(input, init),
  );
const postAs = ({ keys }: PhrClient, path: string, body: string) =>
  wire(`https://node.test/api/v1${path}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${region.network.tokenOf(keys.id)}` },
    body,
  });

beforeAll(async () => {
  region = await openRegion();
  account = await region.join('gateway', 'staff', 0);
});
afterEach(() => void vi.useRealTimers());
afterAll(async () => {
  await running?.stop();
  rmSync(directory, { recursive: true, force: true });
});

it('only the named staff account of the institution, outside every team, can be its gateway', async () => {
  const { network, gp, dayNurse } = region;
  await expect(open()).rejects.toThrow('account-unfit');
  for (const [unfit, node] of [
    [gp, 0],
    [dayNurse, 1],
    [account, 1],
  ] as const) {
    network.gateway.configure(unfit.keys.id);
    expect(await (await network.client(gp.keys, { node }).care.apps()).isOffered()).toBe(false);
    await expect(open({ client: network.client(unfit.keys, { node }) })).rejects.toThrow('account-unfit');
  }
  network.gateway.configure(account.keys.id);
  await restart();
  expect(await (await gp.care.apps()).isOffered()).toBe(true);
  expect((await postAs(gp, '/gateway/answers', '{"answers":[]}')).status).toBe(404);
});

it("a doctor connects a card-only patient's app, and late urgent values reach the worklist with their times", async () => {
  const { gp, partner, patient } = region;
  const { send } = await connect(gp, patient, 'nightscout');
  const urgent = async () => (await partner.worklist.list({ kinds: ['urgent-value'] })).items;
  const lateMs = now() - 2 * DAY_MS;
  await send([xdripEntry(lateMs, 39), xdripEntry(now(), 110)]);
  await written();
  expect(await urgent()).toMatchObject([
    { timeMs: lateMs, resource: { valueQuantity: { comparator: '<' } } },
  ]);
  await partner.worklist.acknowledge((await urgent())[0]);
  // The old value was worse, and must not silence a new one that arrives a moment later.
  const newMs = now();
  await send([xdripEntry(newMs, 50)]);
  await written();
  expect(await urgent()).toMatchObject([{ timeMs: newMs }]);
  expect(await statusOf(partner, patient)).toMatchObject([
    { app: 'nightscout', lastReadingMs: newMs, waiting: 0 },
  ]);
});

it('a day that is sent again is stored once, also after a restart', async () => {
  const maria = await newPatient();
  const { send } = await connect(maria, undefined, 'health-auto-export');
  const timeMs = now() - DAY_MS;
  const day = (...pulses: number[]) =>
    autoExportBody(
      appleMetric(
        'heart_rate',
        'bpm',
        pulses.map((qty) => [timeMs, { qty }]),
      ),
      appleMetric('step_count', 'count', [[timeMs, { qty: 9 }]]),
    );
  const answers = await Promise.all([send(day(60, 61)), send(day(60, 61))]);
  for (const answer of answers) expect(answer).toEqual({ status: 200, body: { accepted: 2, skipped: 1 } });
  await restart();
  await send(gzipSync(JSON.stringify(day(60, 61, 62))), { headers: { 'content-encoding': 'gzip' } });
  expect(await valuesOf(maria)).toEqual(['60', '61', '62']);
  expect(await statusOf(maria)).toMatchObject([{ skipped: 1, refusal: null }]);
  expect((await send(gzipSync(' '.repeat(51e6)), { headers: { 'content-encoding': 'gzip' } })).status).toBe(
    413,
  );
  expect(await statusOf(maria)).toMatchObject([{ refusal: 'message-too-large' }]);
});

it('an app with a new address repeats no stored reading or acknowledged alert', async () => {
  const { gp, partner, patient } = region;
  const urgent = async () => (await partner.worklist.list({ kinds: ['urgent-value'] })).items;
  const startMs = now() - HOUR_MS;
  const day = (...pulses: number[]) =>
    autoExportBody(
      appleMetric(
        'heart_rate',
        'bpm',
        pulses.map((qty, i) => [startMs + i * MINUTE_MS, { qty }]),
      ),
    );
  const old = await connect(gp, patient, 'health-auto-export');
  await old.send(day(170, 70));
  await written();
  for (const item of await urgent()) await partner.worklist.acknowledge(item);
  await gp.care.revokeDevice(old.device);
  await running.sweep();
  await restart();
  const { send } = await connect(gp, patient, 'health-auto-export');
  expect((await send(day(170, 70, 71))).body).toEqual({ accepted: 3, skipped: 0 });
  await written();
  expect(await urgent()).toEqual([]);
  const { readings } = await readBack(gp, patient, '*');
  expect(readings.filter((line) => line.includes('8867-4'))).toHaveLength(3);
  await send(day(170, 70, 71, 150));
  await written();
  expect(await urgent()).toHaveLength(1);
});

it('an address can only write, and ends as soon as its device is disconnected', async () => {
  const maria = await newPatient();
  const { send, device } = await connect(maria, undefined, 'nightscout');
  await send([xdripEntry(now(), 90.078)]);
  expect((await send(undefined, { method: 'GET', path: 'status.json' })).status).toBe(200);
  expect((await send({ insulin: 2 }, { method: 'PUT', path: 'treatments' })).status).toBe(200);
  expect((await send(undefined, { method: 'GET', path: 'treatments' })).body).toEqual([]);
  expect(await send(undefined, { method: 'GET', path: 'entries.json' })).toEqual({ status: 200, body: [] });
  expect((await send(undefined, { method: 'GET', path: '../../v1/status' })).status).toBe(404);
  expect((await send([], { headers: { 'api-secret': '0'.repeat(40) } })).status).toBe(401);
  await maria.care.revokeDevice(device);
  expect((await send([xdripEntry(now(), 120)])).status).toBe(401);
  expect(await valuesOf(maria)).toEqual(['5']);
  await expect
    .poll(() => listEnrolments(directory).map(({ patient }) => patient), { timeout: WAIT_MS })
    .not.toContain(toHex(maria.keys.id));
});

it('a merge that disconnects an app keeps its waiting readings', async () => {
  const { network, gp, desk, practice } = region;
  const enrol = async (given: string) =>
    (await desk.cards.enrol({ profile: { ...ERNA, given }, team: practice, emergency: false })).patient;
  const [survivor, duplicate] = [await enrol('Ann'), await enrol('Anne')];
  const { pulse } = await connect(gp, duplicate);
  await pulse(71, now() - MINUTE_MS);
  await written();
  await pulse(72);
  await gp.cards.close(duplicate, { reason: 'duplicate', survivor });
  await approvePending(administratorsAt(network, 0)[0]);
  await gp.cards.merge(duplicate, { decisions: { devices: 'disconnect' } });
  const { readings } = await readBack(gp, survivor);
  expect(readings.map((line) => line.split(' ')[3])).toEqual(['71', '72']);
});

it.each([
  ['cannot be reached', () => Promise.reject(new TypeError('down'))],
  ['answers nonsense', () => Promise.resolve(Response.json({ box: 'AAAA' }))],
])('a device is disconnected although the gateway %s', async (_how, answer) => {
  const maria = await newPatient();
  const { pulse, device } = await connect(maria);
  await behind(maria, answer).care.revokeDevice(device);
  expect((await pulse(60)).status).toBe(401);
});

it.each(['with the request', 'after the approval'])(
  'a death lets a doctor disconnect the devices, %s',
  async (when) => {
    const { network, gp, desk, practice } = region;
    const { patient } = await desk.cards.enrol({
      profile: { ...ERNA, given: when },
      team: practice,
      emergency: false,
    });
    const { pulse } = await connect(gp, patient);
    const [context, input] = [fakeWorkerContext(gp, 'doctor'), { patient: toHex(patient) }];
    const connected = async () => (await deskCalls['desk.getRegistration'](context, input)).devices;
    expect(await connected()).toBe(1);
    const disconnects = when === 'with the request';
    await deskCalls['desk.closeRecord'](context, { ...input, reason: 'death', disconnects });
    await approvePending(administratorsAt(network, 0)[0]);
    expect(await connected()).toBe(disconnects ? 0 : 1);
    if (!disconnects) await deskCalls['desk.disconnectDevices'](context, input);
    expect([await connected(), (await pulse(60)).status]).toEqual([0, 401]);
  },
);

it('Loop, xDrip4iOS and the LibreLinkUp uploader get the answers that they need', async () => {
  const { send } = await connect(await newPatient(), undefined, 'nightscout');
  const check = { method: 'GET', path: 'experiments/test' };
  expect((await send(undefined, check)).status).toBe(200);
  expect((await send(undefined, { ...check, headers: { 'api-secret': '0'.repeat(40) } })).status).toBe(401);
  const entries = [xdripEntry(now(), 100), xdripEntry(now() - MINUTE_MS, 10), { type: 'cal' }];
  expect((await send(entries)).body).toEqual([{ accepted: 1, skipped: 2 }, {}, {}]);
  expect((await send(undefined, { method: 'GET', path: 'entries?count=1' })).body).toEqual([]);
  for (const path of ['treatments', 'devicestatus', 'profile'])
    expect((await send([{ insulin: 2 }, { carbs: 9 }], { path })).body).toEqual([{}, {}]);
  expect((await send(undefined, { method: 'DELETE' })).status).toBe(404);
});

it("a first upload of two days is thinned by the patient's own limits, and its page keeps the count", async () => {
  const { gp, partner, patient } = region;
  await gp.alerts.setLimits(patient, { limits: { '8867-4': { low: 40, high: 100 } } });
  const { send, pulse, device } = await connect(gp, patient);
  const endMs = now() - (now() % MINUTE_MS) - 1_000;
  const bpmAt = (i: number): number => (i < 20 ? 101 + i : 60 + (i % 20));
  const { status, body } = await send({
    ...healthConnectBody(now(), { blood_pressure: { systolic: 205, diastolic: 125 } }),
    heart_rate: Array.from({ length: 57_600 }, (_, i) => ({
      bpm: bpmAt(i),
      time: new Date(endMs - i * 3_000).toISOString(),
      metadata: { data_origin: 'com.example.watch'.padEnd(250) },
    })),
  });
  const kept = 20 + 2 * (48 * 60 - 1);
  expect([status, body]).toEqual([200, { accepted: kept + 1, skipped: 57_600 - kept }]);
  await pulse(71);
  const app = (await statusOf(gp, patient))!.find((one) => one.device === toHex(device));
  expect(app).toMatchObject({ skipped: 0, thinned: { count: 57_600 - kept } });
  await written();
  const { alerts } = await partner.alerts.list({ patient });
  expect(JSON.stringify(alerts.map(({ resource }) => resource))).toContain('"value":205');
});

it('the page says that averages were left out, whether or not other readings were stored', async () => {
  const maria = await newPatient();
  const { send } = await connect(maria, undefined, 'health-auto-export');
  const midnightMs = now() - (now() % DAY_MS);
  const averages = appleMetric(
    'blood_pressure',
    'mmHg',
    [0, 1, 2].map((days) => [midnightMs - days * DAY_MS, { systolic: 161.5, diastolic: 95.33 }]),
  );
  const pulse = appleMetric('heart_rate', 'bpm', [[midnightMs - MINUTE_MS, { qty: 64 }]]);
  for (const [metrics, status] of [
    [[averages], 422],
    [[averages, pulse], 200],
  ] as const) {
    expect((await send(autoExportBody(...metrics))).status).toBe(status);
    expect(await statusOf(maria)).toMatchObject([{ skipped: 3, refusal: 'readings-averaged' }]);
  }
  expect(await valuesOf(maria)).toEqual(['64']);
});

it('the gateway refuses anybody without the right to manage the devices', async () => {
  const { network, gp, desk, patient } = region;
  const [maria, elsewhere] = [await newPatient(), network.client((await newPatient(1)).keys)];
  const before = listEnrolments(directory);
  for (const [by, about] of [
    [maria, patient],
    [desk, patient],
    [gp, maria.keys.id],
    [gp, gp.keys.id],
    [elsewhere, elsewhere.keys.id],
  ]) {
    expect(await tryConnect(by, about)).toEqual({ kind: 'refused' });
    expect(await statusOf(by, about)).toBeUndefined();
  }
  expect(listEnrolments(directory)).toEqual(before);
});

it('a node cannot read, forge or reuse the messages that it relays', async () => {
  const maria = await newPatient();
  const seen: string[] = [];
  const { address, pulse } = await connect(
    behind(maria, async (body, send) => {
      const response = await send();
      seen.push(body, await response.clone().text());
      return response;
    }),
  );
  await pulse(60);
  const [asked = '', answered = ''] = seen;
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  const visible = Buffer.concat([
    ...seen.map((text) => fromBase64Url(JSON.parse(text).box)),
    ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))),
    Buffer.from(JSON.stringify(log)),
  ]);
  for (const secret of [address.slice(-43), 'health-connect', '8867-4'])
    expect(visible.includes(secret)).toBe(false);
  const before = listEnrolments(directory);
  expect(await (await postAs(region.gp, '/gateway/requests', asked)).json()).toEqual({ box: null });
  await postAs(maria, '/gateway/requests', asked);
  expect(await tryConnect(behind(maria, async () => Response.json(JSON.parse(answered))))).toEqual({
    kind: 'unavailable',
  });
  expect(listEnrolments(directory)).toEqual(before);
});

it('abandoned enrolments are limited, and end by themselves', async () => {
  const maria = await newPatient();
  const unanswered = behind(maria, (_, send) => send().then(() => Response.json({ box: null })));
  for (let i = 0; i < 6; i += 1) await tryConnect(unanswered);
  expect(await tryConnect(maria)).toEqual({ kind: 'full' });
  region.network.timeMs += HOUR_MS;
  await running.sweep();
  expect(await statusOf(maria)).toEqual([]);
});

it('an address keeps working through an outage, and after the patient and the gateway replace their keys', async () => {
  const replaceKeys = async (client: PhrClient) =>
    (await client.rotation.replaceKeys({ recoveryCode: newRecoveryCode(client.backend) })).client;
  let maria = await newPatient();
  const { pulse } = await connect(maria);
  isNodeDown = true;
  const { status } = await pulse(60).finally(() => (isNodeDown = false));
  expect(status).toBe(200);
  await written();
  maria = await replaceKeys(maria);
  await pulse(61);
  await written();
  account = await replaceKeys(account);
  await restart();
  await pulse(62);
  expect(await valuesOf(maria)).toEqual(['60', '61', '62']);
  expect(await statusOf(maria)).toHaveLength(1);
});

it.skipIf(spawnSync('openssl', ['version']).status !== 0)('serves an address over TLS', async () => {
  const line =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -days 1 -subj /CN=apps.localhost';
  execFileSync('openssl', line.split(' '), { cwd: directory, stdio: 'ignore' });
  const [cert, key] = ['cert.pem', 'key.pem'].map((name) => readFileSync(join(directory, name)));
  await restart({ tls: { options: { cert, key }, watch: () => () => undefined } });
  const { address, pulse } = await connect(await newPatient());
  const options = {
    host: '127.0.0.1',
    port,
    path: new URL(address).pathname,
    method: 'POST',
    ca: cert,
    headers: { host: 'apps.localhost' },
  };
  const [response] = await once(request(options).end('[]'), 'response');
  expect(response.resume().statusCode).toBe(200);
  await expect(pulse(60)).rejects.toThrow('fetch failed');
  await restart();
});

it('the patient and the operator are told before an enrolment expires, and extending it keeps the address', async () => {
  const maria = await newPatient();
  const { pulse, device } = await connect(maria);
  const tasksAt = async (timeMs: number) => {
    vi.setSystemTime((region.network.timeMs = timeMs));
    return (await countPatientTasks(fakeWorkerContext(region.network.client(maria.keys), 'patient')))[
      '/patient/devices'
    ];
  };
  await pulse(60);
  await written();
  expect(await tasksAt(Date.UTC(2031, 9, 15))).toBeUndefined();
  expect(await tasksAt(Date.UTC(2031, 10, 15))).toBe(1);
  running.gateway.compact();
  expect(log).toContainEqual(expect.objectContaining({ kind: 'expiring', at: '2031-12-01T00:00:00.000Z' }));
  await written();
  await extendDevice(fakeWorkerContext(maria, 'patient'), { patient: '', device: toHex(device) });
  expect(await tasksAt(Date.UTC(2032, 0, 15))).toBeUndefined();
  await pulse(61);
  expect(await valuesOf(maria, ['2032-01'])).toEqual(['61']);
});

it('a gateway at home takes the same apps, until their secret is withdrawn', async ({ onTestFinished }) => {
  const home = await GatewayFixture.open();
  onTestFinished(() => home.close());
  const { url } = await home.gateway();
  const [secret, { root }] = [home.secrets.secretOf('phone'), home.enrolment.keys];
  new SourceIndex(home.directory, root, home.secrets).add('phone');
  const body = healthConnectBody(GATEWAY_NOW_MS - MINUTE_MS, { heart_rate: { bpm: 60 } });
  const sendAll = async () => [
    await sendAsApp(`${url.replace('//', `//${secret}@`)}/api/v1/`, [xdripEntry(GATEWAY_NOW_MS, 100)]),
    await sendAsApp(`${url}/apps/${secret}`, body),
    await home.post(url, 'phone', JSON.stringify(body)),
  ];
  for (const answer of await sendAll()) expect([answer.body].flat()).toEqual([{ accepted: 1, skipped: 0 }]);
  new SourceEpochs(home.directory, root).withdraw('phone');
  for (const answer of await sendAll()) expect(answer.status).toBe(401);
});
