import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createMetricsServer, createStartupMonitor } from '#dashboard';
import type { NodeStatus } from '#node/api';
import type { MetricsServer } from '../../../dashboard/metrics-server.ts';
import { FakeServices } from './fake-services.ts';
import { ManualClock, recordingLogger } from './harness.ts';

const services = new FakeServices();
let monitor: MetricsServer;
let base: string;

beforeEach(async () => {
  services.current = services.statusWith(4, {
    rules: { inForce: 1, known: 2, next: null, coming: 2 },
    voting: 4,
    pages: {},
    certificateStartsAtMs: 1_890_000_000_000,
    certificateExpiresAtMs: 1_900_000_000_000,
    othersAheadMs: 0,
    disk: { space: 'ok', damaged: 0, unrepaired: 0, syncMs: 2 },
    urgentMail: { undelivered: 0, bounced: 0 },
    mailServer: {},
    staffSignIn: { unchecked: 0 },
    standIn: { name: 'East Clinic', url: 'https://east.example', staff: 2, ready: 2 },
    bucket: { packs: 1, bytes: 9, waiting: 0, orphans: 0 },
    backup: { atMs: 5000, missing: 0, isContinuous: true, isLate: false },
  });
  monitor = createMetricsServer({
    services,
    host: '127.0.0.1',
    port: 0,
    freeBytes: () => Promise.resolve(7_000_000_000),
    mailFigures: () => ({ sent: 3, failed: 1, waiting: 2 }),
    clock: new ManualClock(),
    logger: recordingLogger(),
  });
  base = `http://127.0.0.1:${(await monitor.start()).port}`;
});
afterEach(async () => monitor.stop());

const linesAt = async (path: string): Promise<string[]> =>
  (await (await fetch(`${base}${path}`)).text()).split('\n');

describe('health', () => {
  it('reports the node as alive while it responds, and as ready while the network commits blocks', async () => {
    expect((await fetch(`${base}/healthz`)).status).toBe(200);
    expect((await fetch(`${base}/readyz`)).status).toBe(200);
    expect((await fetch(`${base}/readyz?t=1`)).status).toBe(200);
    services.current = services.statusWith(2);
    const ready = await fetch(`${base}/readyz`);
    expect([ready.status, await ready.json()]).toEqual([
      503,
      {
        condition: 'stopped',
        reachable: 2,
        quorum: 3,
        problems: [{ part: 'network', state: 'failed', text: expect.stringContaining('Not voting: ') }],
      },
    ]);
    expect((await fetch(`${base}/healthz`)).status).toBe(200);
  });

  it('reports not ready when the disk is full', async () => {
    services.current = services.statusWith(4, { disk: { space: 'full', damaged: 0, unrepaired: 0 } });
    const ready = await fetch(`${base}/readyz`);
    expect([ready.status, await ready.json()]).toMatchObject([503, { problems: [{ part: 'disk' }] }]);
  });

  const refusing = (count: number) => ({
    validators: services
      .statusWith(4)
      .validators.map((one, index) => (index >= 4 - count ? { ...one, refusal: 'disk-full' } : one)),
  });

  it.each<[string, Partial<NodeStatus>, number, string]>([
    ['its block store takes no writes', { storageFault: { part: 'blocks', code: 'EROFS' } }, 503, 'storage'],
    ['its ledger has vanished', { storageFault: { part: 'ledger', code: 'ENOENT' } }, 503, 'storage'],
    ['three members refuse records', refusing(3), 503, 'holders'],
    ['two members refuse records', refusing(2), 200, 'holders'],
    ['saves keep failing', { failingRoutes: ['POST /transactions'] }, 503, 'requests'],
    ['another route keeps failing', { failingRoutes: ['POST /mail'] }, 200, 'requests'],
    ['its clock has jumped', { clockJump: { byMs: 60_000, nowMs: 0 } }, 503, 'clock'],
    ['the chain has forked', { fork: { height: 6, evidence: '' } }, 200, 'fork'],
    [
      'records are lost',
      { copies: { records: 9, short: 2, away: 0, lost: 2, secondsLeft: null } },
      200,
      'copies',
    ],
    [
      'its release is outdated',
      { condition: 'stopped', rules: { inForce: 7, known: 6, next: null, coming: null } },
      503,
      'rules',
    ],
    ['its proxy is down', { pages: { fault: 'ECONNREFUSED' } }, 200, 'pages'],
    ['urgent mail is undelivered', { urgentMail: { undelivered: 1, bounced: 0 } }, 200, 'mail'],
    ['its mail password is refused', { mailServer: { fault: 'EAUTH 535' } }, 200, 'mail'],
    [
      'its client secret has expired',
      { staffSignIn: { fault: 'invalid_client', unchecked: 0 } },
      200,
      'openid',
    ],
    [
      'a leaver is not suspended',
      { staffSignIn: { unchecked: 0, unsuspended: { count: 1, sinceMs: 5 } } },
      200,
      'openid',
    ],
    [
      'its certificate is unreadable',
      { unusableSettings: [{ setting: 'api.tls', code: 'certificate-unreadable' }] },
      200,
      'setting',
    ],
    ['the checks of staff are late', { staffSignIn: { unchecked: 2 } }, 200, 'openid'],
  ])("reflects the node's actual state when %s", async (_, fields, code, part) => {
    services.current = services.statusWith(4, fields);
    const ready = await fetch(`${base}/readyz`);
    expect([ready.status, await ready.json()]).toMatchObject([code, { problems: [{ part }] }]);
    expect(await linesAt('/metrics')).toContain(`phr_ready ${code === 200 ? 1 : 0}`);
  });

  it('lists its endpoints in response to any other path', async () => {
    const other = await fetch(`${base}/api/v1/status`);
    expect([other.status, await other.text()]).toEqual([404, expect.stringContaining('/metrics')]);
    expect((await fetch(`${base}/metrics`, { method: 'POST' })).status).toBe(405);
  });
});

describe('metrics', () => {
  it('reports the status at the time of the request', async () => {
    expect(await linesAt('/metrics')).toEqual(
      expect.arrayContaining([
        'phr_working 1',
        'phr_members_in_reach 4',
        'phr_backup_time_seconds 5',
        `phr_member_voting{member="${services.current.validators[1]!.name}"} 1`,
        'phr_records 1204',
        'phr_records_short 0',
        'phr_mails_failed 1',
      ]),
    );
    const { copies: _, ...uncounted } = services.statusWith(2);
    services.current = uncounted;
    const lines = await linesAt('/metrics');
    expect(lines).toEqual(expect.arrayContaining(['phr_working 0', 'phr_members_in_reach 2']));
    // A metric that has not been counted yet is omitted, not reported as zero.
    expect(lines.filter((line) => line.startsWith('phr_records'))).toEqual([]);
  });

  it.each([
    ['has no passphrase', {}, 0],
    ['may take no passphrase', { refusesPassphrases: true }, 1],
    ['may take no passphrase, and is silent', { refusesPassphrases: true, fault: 'silent' }, 0],
  ])('says whether a stand-in that %s is ready', async (_, fields, ready) => {
    services.current = services.statusWith(4, { standIn: { name: 'east', staff: 2, ready: 0, ...fields } });
    expect(await linesAt('/metrics')).toContain(`phr_stand_in_ready ${ready}`);
  });

  it('counts responses by route and refusals by code', async () => {
    monitor.answered({ route: 'GET /head', durationMs: 7 });
    monitor.answered({ route: '', code: 'not-found', durationMs: 1 });
    monitor.answered({ route: 'POST /store', code: 'internal', isFailure: true, durationMs: 1 });
    monitor.answered({ route: 'POST /state', code: 'forbidden', isOutsideScope: true, durationMs: 1 });
    expect(await linesAt('/metrics')).toEqual(
      expect.arrayContaining([
        'phr_http_failures_total 1',
        'phr_http_outside_scope_total 1',
        'phr_http_request_seconds_bucket{le="0.01",route="GET /head"} 1',
        'phr_http_refusals_total{code="not-found"} 1',
        'phr_disk_free_bytes 7000000000',
        'phr_certificate_end_seconds 1900000000',
      ]),
    );
  });

  it('does not time long polls', async () => {
    for (const route of ['POST /watch', 'GET /watched', 'POST /gateway/answers'])
      monitor.answered({ route, durationMs: 20_000 });
    expect((await linesAt('/metrics')).filter((line) => line.includes('seconds_count{route='))).toEqual([]);
  });

  it('includes every metric that the alerts and charts use', async () => {
    monitor.answered({ route: 'GET /head', code: 'no-quorum', durationMs: 7 });
    const told = new Set((await linesAt('/metrics')).map((line) => /^\w+/.exec(line)?.[0]));
    for (const file of ['alerts.yml', 'grafana.json']) {
      const text = readFileSync(new URL(`../../../docs/monitoring/${file}`, import.meta.url), 'utf8');
      // tests/unit/servers/hl7/first-day.slow.test.ts checks the FHIR server's metrics.
      const asked = text.match(/\b(?:phr(?!_hl7|_fhir|_gateway)|process|nodejs)_\w+/g) ?? [];
      expect(asked.length).toBeGreaterThan(8);
      expect(asked.filter((name) => !told.has(name))).toEqual([]);
    }
  });
});

it('answers health checks with the progress of a rebuild that delays the start', async () => {
  await using startup = createStartupMonitor({ host: '127.0.0.1', port: 0 }, new ManualClock());
  const base = `http://127.0.0.1:${await startup.report({ done: 1, all: 2 })}`;
  const [health, ready] = [await fetch(`${base}/healthz?t=1`), await fetch(`${base}/readyz`)];
  expect([health.status, ready.status, await ready.json()]).toMatchObject([
    200,
    503,
    { rebuilding: { done: 1 } },
  ]);
});
