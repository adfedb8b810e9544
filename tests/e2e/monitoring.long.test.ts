/**
 * Runs the files that `phr setup` generates on loopback: the units' commands, and a real Prometheus. Skipped
 * where `prometheus` or `openssl` is not installed.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request as httpRequest, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { connect } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { recoveryCodeOf, toHex } from '#crypto';
import { recordBackupJob } from '#node/backup/backup-jobs.ts';
import { NODE_ENTRY } from '../../scripts/devnet/entry-points.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import {
  HL7_SERVER_OPTIONS,
  sendCriticalResult,
  unitArguments,
  writeServerFolder,
} from '../support/servers.ts';
import { WAIT_MS } from '../tier.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { FourNodes, LONG_RETRY } from './support/four-nodes.ts';

/** Covers a probe, a scrape and an evaluation, and the average over two minutes in one rule. */
const WAIT = { timeout: WAIT_MS + 120_000, interval: 1_000 };
const base = await findFreeBasePort(4, 22_600);
const [MONITOR, FHIR, GATEWAY, MLLP, PROMETHEUS, OLD_PROMETHEUS] = [0, 1, 10, 11, 20, 21].map(
  (i) => base + i,
);
const lacks = (program: string): boolean => spawnSync(program, ['--help']).error !== undefined;
const cleanup = new AsyncDisposableStack();
let nodes: FourNodes;
let proxy: Server;
let killFhir: () => Promise<void>;

const path = (...names: string[]): string => join(dirname(nodes.dataDir), ...names);
const atNorth = (name: string): string => join(nodes.directoryOf('north'), name);
const ask = async (port: number, route: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${port}/${route}`)).text();
const api = async (route: string, port = PROMETHEUS) => JSON.parse(await ask(port, `api/v1/${route}`)).data;
const status = () => phr(['status', '--config', atNorth('config.json')]);

/** The alerts of one rule whose condition holds. They fire once it has held for the rule's `for`. */
const alerts = async (name: string, port = PROMETHEUS) =>
  (await api('alerts', port)).alerts
    .filter(({ labels }) => labels.alertname === name)
    .map(({ labels, annotations }) => ({ ...labels, ...annotations }));

/** @returns a function that kills the process */
function launch(program: string, words: string[]): () => Promise<void> {
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: path('cert.pem'), PHR_STATE_DIR: path('state') };
  const child = spawn(program, words, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  cleanup.defer(kill);
  return kill;
}
const startUnit = (unit: string) => launch(process.execPath, [NODE_ENTRY, ...unitArguments(unit)]);

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanup.defer(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function operate(...words: string[]): Promise<void> {
  expect(await phr(words)).toMatchObject({ code: 0, err: '' });
}

/** Restarts north from its unit, behind a proxy whose certificate has three days left. */
async function setUpNorth(): Promise<void> {
  // Before OpenSSL 3.4, only "ca" can date a certificate back.
  writeFileSync(path('index'), '');
  writeFileSync(
    path('ca.cnf'),
    '[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=default\npolicy=p\ncopy_extensions=copy\n[p]\ncommonName=supplied\n',
  );
  for (const line of [
    'req -newkey ed25519 -nodes -keyout key.pem -out request.pem -subj /CN=north -addext subjectAltName=IP:127.0.0.1',
    'ca -batch -notext -config ca.cnf -selfsign -keyfile key.pem -in request.pem -out cert.pem -startdate 20260101000000Z -days 3',
  ])
    execFileSync('openssl', line.split(' '), { cwd: path(), stdio: 'ignore' });
  const [cert, key] = ['cert.pem', 'key.pem'].map((name) => readFileSync(path(name)));
  proxy = createTlsServer({ cert, key }, (incoming, response) => {
    const { url, method } = incoming;
    const headers = { ...incoming.headers, 'x-forwarded-for': '127.0.0.1' };
    // The proxy stands in for the start page, so that this test needs no build of the pages.
    if (url === '/') return void response.end();
    incoming
      .pipe(
        httpRequest(`${nodes.plan.nodes[0]!.apiUrl}${url}`, { method, headers }, (answer) =>
          answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
        ),
      )
      .on('error', () => response.writeHead(502).end());
  });
  await nodes.stop('north');
  const config = JSON.parse(readFileSync(atNorth('config.json'), 'utf8'));
  Object.assign(config.api, { behindProxy: true, publicOrigin: `https://${await listen(proxy)}` });
  Object.assign(config, { monitor: { port: MONITOR }, gatewayAccount: toHex(nodes.person('gateway').id) });
  writeFileSync(atNorth('config.json'), JSON.stringify(config));
  await operate('setup', '--config', atNorth('config.json'), '--backup', path('backup'));
  startUnit(atNorth('phr-node.service'));
  await vi.waitFor(async () => expect(await ask(MONITOR, 'metrics')).toContain('\nphr_ready 1'), WAIT);
}

async function setUpServer(kind: string, options: object) {
  const keys = nodes.person(kind);
  await nodes
    .client(keys, 'north')
    .people.register({ role: 'staff', home: nodes.keysOf('north').id }, LONG_RETRY);
  for (const administrator of nodes.administrators('north'))
    await administrator.people.approve(keys.id, LONG_RETRY);
  const file = writeServerFolder(path(kind), nodes.genesisBytes, keys.root, {
    ...options,
    node: nodes.plan.nodes[0]!.apiUrl,
  });
  await operate('setup', `--${kind}`, file, '--backup', path('backup'));
  mkdirSync(path('backup', kind), { recursive: true });
  cpSync(path(kind, `phr-${kind}-targets.json`), path(`phr-${kind}-targets.json`));
  return startUnit(path(kind, `phr-${kind}.service`));
}

function startPrometheus(port: number, config: string): void {
  writeFileSync(path(`${port}.yml`), config);
  launch('prometheus', [
    `--config.file=${path(`${port}.yml`)}`,
    `--storage.tsdb.path=${path(`${port}`)}`,
    `--web.listen-address=127.0.0.1:${port}`,
    '--log.level=error',
  ]);
}

describe.skipIf(lacks('prometheus') || lacks('openssl'))(
  'a monitored machine',
  { timeout: 3 * WAIT.timeout },
  () => {
    beforeAll(async () => {
      nodes = await FourNodes.open('monitoring', base + 100);
      cleanup.defer(() => nodes.close(false));
      await setUpNorth();
      const [cert, key] = [path('cert.pem'), path('key.pem')];
      killFhir = await setUpServer('fhir', {
        ...HL7_SERVER_OPTIONS,
        'metrics-port': FHIR,
        'hl7-port': MLLP,
        'hl7-tls-cert': cert,
        'hl7-tls-key': key,
      });
      await setUpServer('gateway', {
        port: 0,
        'metrics-port': GATEWAY,
        'public-url': 'https://127.0.0.1',
        'tls-cert': cert,
        'tls-key': key,
      });
      const killBackup = startUnit(atNorth('phr-backup.service'));
      // Only the address of the Alertmanager changes, so that a real one on this machine calls nobody.
      const alertmanager = await listen(createServer((_, response) => response.end()));
      const config = readFileSync(atNorth('phr-prometheus.yml'), 'utf8').replace(
        /"[^"]+:9093"/,
        `"${alertmanager}"`,
      );
      startPrometheus(PROMETHEUS, config);
      // Release 0.4.0 generated the same file up to this label.
      startPrometheus(OLD_PROMETHEUS, config.replace(/labels: .*/s, 'labels: { member: "north" }\n'));
      await vi.waitUntil(async () => (await status()).out.includes('verification job last succeeded'), WAIT);
      await killBackup();
    }, 4 * WAIT.timeout);
    afterAll(() => cleanup.disposeAsync());

    it('has a target for every job and a metric for every rule', async () => {
      const jobs = async () =>
        (await api('query?query=up==1')).result.map(({ metric }) => metric.job).toSorted();
      await expect.poll(jobs, WAIT).toEqual(['phr', 'phr-fhir', 'phr-gateway']);
      const rules = async () => (await api('rules')).groups.flatMap((group) => group.rules);
      await expect
        .poll(async () => (await rules()).filter(({ health }) => health !== 'ok'), WAIT)
        .toEqual([]);
      const queries: string = (await rules()).map(({ query }) => query).join();
      expect(new Set(queries.match(/(?<=job=")[\w-]+/g))).toEqual(new Set(await jobs()));
      const used = new Set(queries.match(/phr_\w+/g));
      const unsampled = async () =>
        [...used.difference(new Set(await api('label/__name__/values')))].toSorted();
      // These have samples only with a bucket, a message, mail, OpenID or a stand-in, but their targets declare them.
      const optional = [
        'phr_bucket_working',
        'phr_hl7_held',
        'phr_hl7_last_message_time_seconds',
        'phr_mail_working',
        'phr_openid_unchecked',
        'phr_openid_unsuspended_seconds',
        'phr_openid_working',
        'phr_stand_in_ready',
        'phr_urgent_mails_bounced',
        'phr_urgent_mails_undelivered',
      ];
      await expect.poll(unsampled, WAIT).toEqual(optional);
      expect(Object.keys(await api('metadata'))).toEqual(expect.arrayContaining(optional));
      for (const name of ['PhrBackupLate', 'PhrMemberSilent', 'PhrHl7UrgentHeld', 'PhrPagesUnreachable'])
        await expect.poll(() => alerts(name), WAIT).toEqual([]);
      expect(await status()).toMatchObject({ code: 0, out: expect.stringContaining('expires in 2 days') });
      await expect.poll(() => alerts('PhrCertificateEnds'), WAIT).toHaveLength(1);
    });

    it('names the member that is away, a held urgent result, a stale backup and a dead proxy', async () => {
      await nodes.stop('west');
      proxy.close().closeAllConnections();
      recordBackupJob(atNorth('data'), 'daily', {
        directory: path('backup', 'daily'),
        atMs: Date.now() - 3 * DAY_MS,
      });
      const overTls = (port: number, host: string) =>
        connect({ port, host, ca: readFileSync(path('cert.pem')) });
      for (const number of [1, 2, 3])
        expect(await sendCriticalResult(`:${MLLP}`, number, overTls)).toBe('AA');

      for (const port of [PROMETHEUS, OLD_PROMETHEUS]) {
        await expect
          .poll(() => alerts('PhrMemberSilent', port), WAIT)
          .toMatchObject([{ member: 'west', summary: 'Member west is away or casts no votes.' }]);
        await expect
          .poll(() => alerts('PhrBackupLate', port), WAIT)
          .toMatchObject([{ summary: 'The backup job "daily" has failed or is overdue.' }]);
      }
      await expect.poll(() => alerts('PhrHl7UrgentHeld'), WAIT).toMatchObject([{ institution: 'north' }]);
      await expect.poll(() => alerts('PhrPagesUnreachable'), WAIT).toMatchObject([{ severity: 'page' }]);
      expect(await status()).toMatchObject({
        code: 3,
        out: expect.stringContaining('nothing listens there'),
      });
      expect(await ask(MONITOR, 'metrics')).toContain('\nphr_ready 1');
    });

    it('has the acknowledged results again after the server is killed and its disk is lost', async () => {
      const backedUp = async () =>
        Number(/^phr_backup_job_time\S+ (.*)$/m.exec(await ask(FHIR, 'metrics'))![1]);
      await expect.poll(backedUp, WAIT).toBeGreaterThan(Date.now() / 1000);
      const file = path('fhir', 'options.json');
      await operate('backup', 'key', '--options', file, '--backup', path('drive'));
      await killFhir();
      rmSync(path('fhir'), { recursive: true });

      mkdirSync(path('fhir'), { mode: 0o700 });
      cpSync(path('drive'), path('fhir'), { recursive: true });
      writeFileSync(path('fhir', 'code'), recoveryCodeOf(nodes.person('fhir').root));
      await operate('backup', 'restore', '--options', file, '--yes');
      await operate('setup', '--fhir', file);
      startUnit(path('fhir', 'phr-fhir.service'));
      await expect.poll(() => ask(FHIR, 'metrics'), WAIT).toContain('\nphr_hl7_held_urgent 3\n');
    });
  },
);
