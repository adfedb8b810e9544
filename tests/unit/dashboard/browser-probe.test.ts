import { once } from 'node:events';
import { createServer, request, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { describePagesFault } from '#node/monitoring/pages-advice.ts';
import { visitPages } from '#node/monitoring/pages-probe.ts';
import { certificateValidity } from '#node/services/tls-certificate.ts';
import { startTestDashboard } from './harness.ts';

const HOST = 'phr.hospital.example';
const publicOrigin = `https://${HOST}`;
const VISITOR = '203.0.113.9';

interface Proxy {
  /** The headers that it sends in place of a faithful proxy's; undefined removes one. */
  readonly edit?: (received: IncomingHttpHeaders, upstream: string) => IncomingHttpHeaders;
  readonly dropsSetCookie?: boolean;
  readonly refusesPost?: boolean;
}

async function serve(behindProxy: boolean) {
  const served = await startTestDashboard({ options: behindProxy ? { behindProxy, publicOrigin } : {} });
  onTestFinished(() => served.dashboard.stop());
  return served;
}

/** The proxy speaks plain HTTP, so it first rewrites the request to what a browser sends to the public name. */
async function visitThrough({ edit, dropsSetCookie, refusesPost }: Proxy) {
  const served = await serve(true);
  const proxy = createServer((from, to) => {
    if (refusesPost && from.method === 'POST') return void to.writeHead(403).end('<h1>Forbidden</h1>');
    const received = { ...from.headers, host: HOST, ...(from.headers.origin && { origin: publicOrigin }) };
    const edited = { ...received, 'x-forwarded-for': VISITOR, ...edit?.(received, served.host) };
    const headers = Object.fromEntries(Object.entries(edited).filter(([, value]) => value !== undefined));
    const forward = request(served.origin + from.url, { method: from.method, headers }, (answer) => {
      if (dropsSetCookie) delete answer.headers['set-cookie'];
      answer.pipe(to.writeHead(answer.statusCode!, answer.headers));
    });
    from.pipe(forward);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => proxy.close().closeAllConnections());
  const origin = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return visitPages({ origin, node: served.services.status().node, signal: new AbortController().signal });
}

const forwarding = (value: (claimed: string) => string | undefined): Proxy => ({
  edit: (received) => ({ 'x-forwarded-for': value(String(received['x-forwarded-for'])) }),
});
const NOT_WRITTEN = { warning: 'address-not-written' };

it.each<[string, Proxy, { fault?: string; warning?: string }]>([
  ['is faithful', {}, {}],
  ['appends the address with its port', forwarding((claimed) => `${claimed}, ${VISITOR}:4711`), {}],
  ['removes Origin alone', { edit: () => ({ origin: undefined }) }, {}],
  ['replaces Host', { edit: (_, host) => ({ host }) }, { fault: 'origin-refused' }],
  ['replaces Host by another name', { edit: () => ({ host: 'upstream' }) }, { fault: '421' }],
  [
    'replaces Host and Origin',
    { edit: (_, host) => ({ host, origin: `http://${host}` }) },
    { fault: 'host-replaced' },
  ],
  [
    'removes the marks of a browser',
    { edit: () => ({ origin: undefined, 'sec-fetch-site': undefined }) },
    { fault: 'origin-dropped' },
  ],
  ['removes Cookie', { edit: () => ({ cookie: undefined }) }, { fault: 'cookies-dropped' }],
  ['removes Set-Cookie', { dropsSetCookie: true }, { fault: 'cookies-dropped' }],
  ['refuses POST', { refusesPost: true }, { fault: 'post-refused' }],
  ['removes X-Forwarded-For', forwarding(() => undefined), NOT_WRITTEN],
  ['passes on what the visitor claims', forwarding((claimed) => claimed), NOT_WRITTEN],
  ['puts the address first', forwarding((claimed) => `${VISITOR}, ${claimed}`), NOT_WRITTEN],
  ['writes no address', forwarding(() => 'unknown'), NOT_WRITTEN],
])('judges a proxy that %s', async (_, proxy, finding) => {
  expect(await visitThrough(proxy)).toEqual(finding);
  for (const code of Object.values(finding)) expect(describePagesFault(code)[1]).toContain('must');
});

it('notices a proxy that the node does not expect, and keeps idle connections longer behind one', async () => {
  const probe = {
    method: 'POST',
    path: '/api/v1/status',
    headers: { 'phr-probe': '1', 'x-forwarded-for': VISITOR },
  };
  const [alone, proxied] = [await serve(false), await serve(true)];
  expect((await alone.ask(probe)).json()).toMatchObject({ probe: { warning: 'address-ignored' } });
  const keepAliveOf = async ({ origin }: { origin: string }) =>
    (await fetch(`${origin}/api/v1/status`)).headers.get('keep-alive');
  expect([await keepAliveOf(alone), await keepAliveOf(proxied)]).toEqual(['timeout=20', 'timeout=130']);
});

it.each([
  [12 * HOUR_MS, 2 * HOUR_MS],
  [6 * DAY_MS, DAY_MS],
  [90 * DAY_MS, 14 * DAY_MS],
  [undefined, 14 * DAY_MS],
])('warns of a certificate for %s ms during its last %s ms', (lifetimeMs, warningMs) => {
  const expiresAtMs = Date.UTC(2030, 0);
  const period = { startsAtMs: lifetimeMs && expiresAtMs - lifetimeMs, expiresAtMs };
  expect(certificateValidity(period, expiresAtMs - warningMs - 1)).toBe('good');
  expect(certificateValidity(period, expiresAtMs - warningMs + 1)).toBe('ending');
});
