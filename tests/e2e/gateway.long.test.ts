import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Aedes } from 'aedes';
import { toHex, wrapRoot } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runGatewayLoad, simulateSource } from '#servers/gateway';
import { signalNode, startDevnetNode } from '../../scripts/devnet/processes/lifecycle.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { readBack } from '../unit/servers/gateway/gateway-fixture.ts';
import { DEVNET_GATEWAY_PASSPHRASE, GatewayDevnet } from './support/gateway-devnet.ts';
import { runExample } from './support/run-example.ts';
import { until } from '../until.ts';

const WEARABLES = 4;
const LOAD = { wearables: WEARABLES, hz: 2, seconds: 30, seed: 11 };
const SEGMENT_SECONDS = 2;
const BROKER_PASSWORD = 'pä:ss@100% word';
let devnet: GatewayDevnet;
let broker: Aedes;
const brokerServer = createServer((socket) => broker.handle(socket));
let mqttUrl: string;

async function startGateway(): Promise<void> {
  const file = join(devnet.scratch, 'mqtt-password');
  writeFileSync(file, `\uFEFF${BROKER_PASSWORD}\r\n`);
  const url = mqttUrl.replace('//', '//gateway@');
  await devnet.startGateway(SEGMENT_SECONDS, ['--mqtt', url, '--mqtt-password-file', file]);
}

const example = (file: string, ...words: string[]): Promise<string> =>
  runExample(devnet.scratch, file, words);

beforeAll(async () => {
  broker = await Aedes.createBroker();
  // The example device has no login.
  broker.authenticate = (_client, user, password, done) =>
    done(null, user === undefined || (user === 'gateway' && password?.toString() === BROKER_PASSWORD));
  await new Promise<void>((done) => brokerServer.listen(0, '127.0.0.1', done));
  mqttUrl = `mqtt://127.0.0.1:${(brokerServer.address() as AddressInfo).port}`;
  devnet = await GatewayDevnet.open('gateway', 26_000);
  await devnet.enrolGateway();
});
afterAll(async () => {
  await devnet.close();
  await new Promise<void>((done) => broker.close(done));
  brokerServer.close();
});

describe('a gateway process on four node processes', () => {
  it('neither loses nor duplicates a reading when the gateway and then its node are killed during an upload', async () => {
    const secrets = await devnet.secrets();
    await startGateway();
    const startMs = Date.now();
    const load = runGatewayLoad({
      ...LOAD,
      url: devnet.url,
      secretOf: (source) => secrets.secretOf(source),
      startMs,
      signal: new AbortController().signal,
    });
    // Kill the gateway when only some readings are on the ledger.
    await until(async () => expect((await devnet.status(secrets)).anchored).toBeGreaterThan(0));
    await devnet.killGateway('SIGKILL');
    await startGateway();
    await signalNode(devnet.dataDir, 'north', 'SIGKILL');
    await until(async () => expect((await devnet.status(secrets)).failure).not.toBeNull());
    await devnet.killGateway('SIGKILL');
    startDevnetNode(devnet.dataDir, 'north');
    await delay(1_000);
    await startGateway();
    const report = await load;
    expect(report.retries).toBeGreaterThan(0);
    expect(report.accepted).toBe(report.sent);
    await until(
      async () =>
        expect(await devnet.status(secrets)).toMatchObject({ messages: 0, waiting: 0, failure: null }),
      500,
    );

    const expected = Array.from({ length: WEARABLES }, (_, i) => {
      const source = `wearable-${String(i + 1).padStart(3, '0')}`;
      return [...simulateSource({ ...LOAD, seed: LOAD.seed + i, startMs })]
        .flatMap(({ readings }) => readings)
        .map(({ timeMs, code, values }) => `${source} ${code} ${timeMs} ${values.join('/')}`);
    }).flat();
    expect(report.sent).toBe(expected.length);
    const months = [...new Set([startMs, Date.now()].map((ms) => new Date(ms).toISOString().slice(0, 7)))];
    const { readings } = await readBack(devnet.maria, devnet.maria.keys.id, '*', months);
    const seen = readings.map((line) => line.replace(' implausible', ''));
    expect(seen.toSorted()).toEqual(expected.toSorted());
  });

  it('shuts down within seconds on request, and keeps the readings that examples/device.ts sent', async () => {
    const home = ['--data', devnet.home, '--passphrase-file', devnet.passphraseFile];
    const file = join(devnet.scratch, 'watch.json');
    writeFileSync(file, await devnet.phr(['gateway', 'source', ...home, '--name', 'watch-1']));
    for (const url of [devnet.url, mqttUrl]) await example('device.ts', file, url);
    expect(readFileSync(`${file}.next`, 'utf8')).toBe('3');
    await devnet.killGateway('SIGTERM');
    await startGateway();
    const secrets = await devnet.secrets();
    await until(
      async () => expect(await devnet.status(secrets)).toMatchObject({ messages: 0, waiting: 0 }),
      200,
    );
    const months = [new Date().toISOString().slice(0, 7)];
    const found = await readBack(devnet.maria, devnet.maria.keys.id, 'source:watch-1', months);
    expect(found.readings).toHaveLength(2);
  });
});

describe('the examples', () => {
  const RESULT = {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '4548-4' }] },
    effectiveDateTime: '2020-03-09',
    valueQuantity: { value: 6.1, unit: '%' },
  };
  const node = (): string => devnet.plan.nodes[0]!.apiUrl;
  const withAccount = async (client: PhrClient, name: string): Promise<string> => {
    await client.account.addPassphrase({ name, passphrase: DEVNET_GATEWAY_PASSPHRASE });
    return name;
  };

  it('nightly-import.sh imports each folder into its patient’s record, without duplicates', async () => {
    const name = await withAccount(await devnet.admitDoctor(), 'keller');
    const patient = toHex(devnet.maria.keys.id);
    const folder = join(devnet.scratch, 'exports');
    mkdirSync(join(folder, patient), { recursive: true });
    writeFileSync(join(folder, patient, 'results.ndjson'), `${JSON.stringify(RESULT)}\n`);
    const person = ['--node', node(), '--genesis', genesisFile(devnet.dataDir), '--account', name];
    const night = async () =>
      JSON.parse(
        await example('nightly-import.sh', folder, ...person, '--passphrase-file', devnet.passphraseFile),
      ) as object;
    expect(await night()).toMatchObject({ uploaded: 1, anchoredBefore: 0 });
    expect(await night()).toMatchObject({ uploaded: 0, anchoredBefore: 1 });
  });

  it('research-export.ts exports only the records that were shared for research', async () => {
    const researcher = await devnet.admitResearcher();
    const name = await withAccount(researcher, 'researcher');
    const share = async (purpose: string): Promise<string> => {
      const { grant } = await devnet.maria.sharing.grant({
        patient: devnet.maria.keys.id,
        delegate: researcher.keys.id,
        categories: ['laboratory'],
        months: ['2020-03'],
        purpose,
        expiresAtMs: Date.now() + 3_600_000,
      });
      return toHex(grant);
    };
    await share('TREAT');
    const grant = await share('HRESCH');
    const folder = join(devnet.scratch, 'study');
    mkdirSync(folder);
    const person = [node(), genesisFile(devnet.dataDir), name, devnet.passphraseFile];
    await example('research-export.ts', folder, ...person);
    expect(readdirSync(folder)).toEqual([`${grant}.ndjson`]);
    expect(readFileSync(join(folder, `${grant}.ndjson`), 'utf8')).toContain('4548-4');

    const [keystore, again] = [join(devnet.scratch, 'researcher.keystore'), join(folder, 'again')];
    const [passphrase] = readFileSync(devnet.passphraseFile, 'utf8').split('\n');
    writeFileSync(keystore, await wrapRoot({ root: researcher.keys.root, passphrase }), { mode: 0o600 });
    mkdirSync(again);
    await example('research-export.ts', again, ...person.with(2, keystore));
    expect(readdirSync(again)).toEqual([`${grant}.ndjson`]);
  });
});
