/** A fault of a side part never stops a member. In this pilot of two, no record is saved unless north votes. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import { get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { derivePersonKeys, fromHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient, type NodeStatus, type PhrClient } from '#client/sdk';
import { loginOf } from '#node/api/openid.ts';
import { findProblems } from '#node/monitoring/problems.ts';
import { LocalOpenIdProvider } from '../../scripts/devnet/openid-provider.ts';
import { planDevnet, type NodePlan } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../scripts/devnet/prepare.ts';
import { signalProcess, waitForExit, type ProcessId } from '../../scripts/devnet/processes/process-table.ts';
import { nodeFiles, spawnNode, spawnPhr } from '../../scripts/devnet/processes/spawn.ts';
import { seededPersonRoot } from '../../scripts/devnet/seeded-keys.ts';
import { mockS3 } from '../support/bucket/mock-s3.ts';
import { signInAtProvider } from '../support/openid.ts';
import { WAIT_MS } from '../tier.ts';
import { SmtpServer } from '../unit/dashboard/smtp-server.ts';
import { tlsFiles } from '../unit/tls-files.ts';
import { until, untilTrue } from '../until.ts';
import { LONG_RETRY } from './support/four-nodes.ts';

const SEED = 'side-parts';
const NAME = 'phr.hospital.example';
const WAIT = { timeout: 2 * WAIT_MS, interval: 200 };
const ALERT_RULES = readFileSync(new URL('../../docs/monitoring/alerts.yml', import.meta.url), 'utf8');

const certificates = tlsFiles();
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-side-parts-'));
const dataDir = join(scratch, 'data');
const at = (name: string): string => join(scratch, name);
const processes = new Map<string, ProcessId>();
const relay = new SmtpServer();
const bucket = createServer(mockS3());
let provider: LocalOpenIdProvider;
let north: NodePlan;
let maria: PhrClient;
let clientOf: (name: string) => PhrClient;

const textAt = async (url: string): Promise<string> => await (await fetch(url)).text();
const status = async () => JSON.parse(await textAt(`${north.apiUrl}/api/v1/status/details`)) as NodeStatus;
const metrics = () => textAt(`http://127.0.0.1:${north.apiPort + 1}/metrics`);
const failingParts = async (): Promise<string[]> =>
  findProblems(await status()).flatMap(({ part, state }) => (state === 'failed' ? part : []));

/** The status code at the TLS port, or the error's code. */
const overTls = (): Promise<unknown> =>
  new Promise((done) => {
    const target = { host: '127.0.0.1', port: north.apiPort + 2, path: '/api/v1/status', agent: false };
    get({ ...target, headers: { host: NAME }, ca: readFileSync(at('tls.pem')) }, (answer) =>
      done(answer.resume().statusCode),
    ).on('error', (error: NodeJS.ErrnoException) => done(error.code));
  });

async function stop(name: string): Promise<void> {
  const id = processes.get(name)!;
  signalProcess(id, 'SIGTERM');
  await waitForExit(id, WAIT_MS);
}

async function restartNorth(): Promise<void> {
  await stop('north');
  processes.set('north', spawnNode(dataDir, north));
  await expect.poll(status, WAIT).toMatchObject({ isReady: true });
}

beforeAll(async () => {
  const plan = planDevnet({ seed: SEED, nodes: 2, basePort: await findFreeBasePort(2, 29_860) });
  north = plan.nodes[0]!;
  await prepareDevnet(dataDir, plan);
  const client = { clientId: 'pages', clientSecret: 'secret' };
  const redirectUris = [`${north.apiUrl}/sign-in/callback`];
  provider = await LocalOpenIdProvider.start({
    users: [{ username: 'bob', password: 'password', name: 'Bob' }],
    clients: [{ ...client, redirectUris }],
  });
  await once(bucket.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(bucket.address() as AddressInfo).port}/packs`;
  await fetch(url, { method: 'PUT' });
  for (const ending of ['pem', 'key'])
    copyFileSync(join(certificates, `sound.${ending}`), at(`tls.${ending}`));
  for (const name of ['mail-password', 'openid-secret', 'bucket-secret']) writeFileSync(at(name), 'secret');
  mkdirSync(at('disk'));
  const { config } = nodeFiles(dataDir, 'north');
  const tls = { certificate: at('tls.pem'), key: at('tls.key'), host: '127.0.0.1', port: north.apiPort + 2 };
  const mail = { host: '127.0.0.1', port: await relay.start(), security: 'none', from: 'phr@north.example' };
  const settings = {
    api: { port: north.apiPort, publicOrigin: `https://${NAME}`, tls },
    monitor: { port: north.apiPort + 1 },
    mail: { ...mail, user: 'phr', passwordFile: at('mail-password') },
    openid: { issuer: provider.issuer, clientId: 'pages', clientSecretFile: at('openid-secret'), name: 'ID' },
    bucket: { url, accessKeyId: 'test', secretKeyFile: at('bucket-secret') },
  };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), ...settings }));
  const follow = [
    'backup',
    'follow',
    '--config',
    config,
    '--backup',
    at('disk/continuous'),
    '--interval',
    '1',
  ];
  processes.set('backup', spawnPhr(dataDir, 'backup', follow));
  await untilTrue(() => existsSync(at('disk/continuous')));
  for (const node of plan.nodes) processes.set(node.name, spawnNode(dataDir, node));
  await until(async () => expect((await status()).networkKey?.settled).toBe(1), WAIT.interval);

  const [backend, { node: nodeId }] = [await createNativeBackend(), await status()];
  clientOf = (name) => {
    const keys = derivePersonKeys(backend, seededPersonRoot(SEED, name));
    return createClient({
      baseUrl: north.apiUrl,
      genesis: readFileSync(genesisFile(dataDir)),
      nodeId,
      backend,
      keys,
    });
  };
  maria = clientOf('maria');
  await maria.people.register({ role: 'patient', home: maria.nodeId }, LONG_RETRY);
  await clientOf('north-admin-1').people.approve(maria.keys.id, LONG_RETRY);
}, 4 * WAIT_MS);

afterAll(async () => {
  await Promise.all([...processes.keys()].map(stop));
  bucket.close().closeAllConnections();
  await Promise.all([relay.stop(), provider?.stop()]);
  rmSync(scratch, { recursive: true, force: true });
});

it('a backup that starts before its node waits for the ledger without a word', async () => {
  await expect.poll(async () => (await status()).backup?.atMs, WAIT).toEqual(expect.any(Number));
  expect(readFileSync(nodeFiles(dataDir, 'backup').stderr, 'utf8')).toBe('');
});

it.each([
  { name: 'the backup disk', path: 'disk', part: 'backup', metric: 'phr_backup_damaged', broken: 1 },
  {
    name: 'the certificate',
    path: 'tls.key',
    part: 'setting',
    metric: 'phr_setting_unusable{setting="api.tls"}',
    broken: 1,
  },
  {
    name: 'mail',
    path: 'mail-password',
    part: 'mail',
    metric: 'phr_mail_working',
    broken: 0,
    use: () => maria.mail.choose({ address: 'maria@example.org', topics: ['news'], language: 'en' }),
  },
  {
    name: 'the identity provider',
    path: 'openid-secret',
    part: 'openid',
    metric: 'phr_openid_working',
    broken: 0,
    use: async () =>
      expect(await textAt(`${north.apiUrl}/api/v1/openid/authorization`)).toContain(provider.issuer),
  },
  { name: 'the bucket', path: 'bucket-secret', part: 'bucket', metric: 'phr_bucket_working', broken: 0 },
])(
  'with a fault of $name, a node starts, saves, raises the alert and recovers without a restart',
  async ({ path, part, metric, broken, use }) => {
    // Using a part also spares the wait for the node's own next check.
    const works = () =>
      use?.().then(
        () => true,
        () => false,
      );
    // Every call fails on a link to itself, as on a stale mount, and even for root.
    renameSync(at(path), at('away'));
    symlinkSync(at(path), at(path));
    await restartNorth();
    await maria.createResource({ resourceType: 'Condition', code: { text: part } }, LONG_RETRY);

    expect(ALERT_RULES).toContain(`expr: ${metric.split('{')[0]} == ${broken}\n`);
    expect(await works()).not.toBe(true);
    await expect.poll(metrics, WAIT).toContain(`\n${metric} ${broken}\n`);
    expect(await failingParts()).toContain(part);
    expect(await overTls()).toBe(path === 'tls.key' ? 'ECONNREFUSED' : 200);

    rmSync(at(path));
    renameSync(at('away'), at(path));
    await expect.poll(works, WAIT).not.toBe(false);
    await expect.poll(metrics, WAIT).toContain(`\n${metric} ${1 - broken}\n`);
    await expect.poll(failingParts, WAIT).toEqual([]);
    expect(await overTls()).toBe(200);
  },
  6 * WAIT_MS,
);

it(
  'counts a doctor whom the provider has disabled, and whom nobody has suspended',
  async () => {
    const bob = clientOf('bob');
    await bob.people.register({ role: 'doctor', home: bob.nodeId }, LONG_RETRY);
    for (const name of north.administrators) await clientOf(name).people.approve(bob.keys.id, LONG_RETRY);
    const begun = await fetch(`${north.apiUrl}/api/v1/openid/authorization`);
    const { search } = await signInAtProvider(
      ((await begun.json()) as { url: string }).url,
      'bob',
      'password',
    );
    await fetch(`${north.apiUrl}/api/v1/openid/callback`, {
      method: 'POST',
      headers: {
        origin: north.apiUrl,
        'content-type': 'application/json',
        cookie: begun.headers.getSetCookie()[0]!.split(';')[0]!,
      },
      body: JSON.stringify({ query: search }),
    });
    await bob.submit(
      'login.link',
      { login: fromHex(loginOf(bob.chainId, provider.issuer, 'bob')) },
      LONG_RETRY,
    );
    expect(await metrics()).toContain('\nphr_openid_unsuspended 0\n');
    provider.disable('bob');
    // A start checks everybody at once.
    await restartNorth();
    await expect.poll(metrics, WAIT).toContain('\nphr_openid_unsuspended 1\n');
    expect(await metrics()).toMatch(/^phr_openid_unsuspended_seconds (?!0$)/m);
  },
  6 * WAIT_MS,
);
