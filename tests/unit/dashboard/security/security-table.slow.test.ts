import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ROUTES } from '#client/sdk';
import { DIST } from '../../../../dashboard/assets.ts';
import { SESSION_ABSOLUTE_MS, SESSION_IDLE_MS } from '../../../../dashboard/security/sessions.ts';
import { personOf } from '../fake-services.ts';
import {
  builtPages,
  startTestDashboard,
  type TestDashboard,
  type TestRequest,
  type TestResponse,
} from '../harness.ts';
import {
  FINITE_ROUTES,
  holdSampleBlock,
  sampleOf,
  signedSampleOf,
  titleOf,
  needsOtherServer,
} from '../route-samples.ts';

const maria = personOf('maria');
const bob = personOf('bob');
const running: TestDashboard[] = [];

async function serve(init: Parameters<typeof startTestDashboard>[0] = {}): Promise<TestDashboard> {
  const served = await startTestDashboard(init);
  running.push(served);
  holdSampleBlock(served.services);
  for (const person of [maria, bob]) served.services.addAccount(person);
  return served;
}

afterEach(async () => {
  for (const served of running.splice(0)) await served.dashboard.stop();
});

/** A made-up challenge gets 401 for everybody; signing in has its own tests. */
const ASKED = FINITE_ROUTES.filter((route) => titleOf(route) !== 'POST /session');
/** The routes that need a session. */
const SHUT = ASKED.filter(({ access }) => access !== 'public');

/** The status of every route, in the order of the table. */
async function statuses(
  served: TestDashboard,
  routes: typeof ASKED,
  more: (route: (typeof ASKED)[number]) => Partial<TestRequest>,
): Promise<string[]> {
  const found: string[] = [];
  for (const route of routes) {
    const sample = sampleOf(route);
    const extra = more(route);
    const reply = await served.ask({ ...sample, ...extra, headers: { ...sample.headers, ...extra.headers } });
    found.push(`${titleOf(route)} ${reply.status}`);
  }
  return found;
}

const each = (routes: typeof ASKED, status: number): string[] =>
  routes.map((route) => `${titleOf(route)} ${status}`);

describe('session checks on every route', () => {
  it('denies access once the session has been idle for too long', async () => {
    const served = await serve();
    const token = await served.signIn(maria);
    served.clock.advance(SESSION_IDLE_MS);
    expect(await statuses(served, SHUT, () => ({ token }))).toEqual(each(SHUT, 401));
  });

  it('denies access once the session has reached its maximum age, even if it is in use', async () => {
    const served = await serve();
    const token = await served.signIn(maria);
    const step = SESSION_IDLE_MS - 1;
    for (let ms = 0; ms + step < SESSION_ABSOLUTE_MS; ms += step) {
      served.clock.advance(step);
      expect((await served.ask({ path: '/api/v1/sessions', token })).status).toBe(200);
    }
    served.clock.advance(step);
    expect(await statuses(served, SHUT, () => ({ token }))).toEqual(each(SHUT, 401));
  });

  it.each<[string, (token: string, origin: string) => Partial<TestRequest>]>([
    ['in the query', () => ({})],
    [
      'in two cookies',
      (token, origin) => ({
        headers: { origin, cookie: `phr-session=${token}; phr-session=${token}` },
      }),
    ],
    ['in a cookie of another name', (token, origin) => ({ headers: { origin, cookie: `session=${token}` } })],
    ['as Basic', (token) => ({ headers: { authorization: `Basic ${token}` } })],
    ['in lower case', (token) => ({ token: token.toLowerCase() })],
    ['with a letter more', (token) => ({ token: `${token}A` })],
  ])('denies access to a token %s', async (where, more) => {
    const served = await serve();
    const token = await served.signIn(maria);
    const asked = await statuses(served, SHUT, (route) => ({
      ...more(token, served.origin),
      ...(where === 'in the query' ? { path: `${sampleOf(route).path}?token=${token}` } : {}),
    }));
    expect(asked).toEqual(each(SHUT, 401));
    // Control: the same token is accepted when it is sent correctly.
    expect((await served.ask({ path: '/api/v1/sessions', token })).status).toBe(200);
  });

  it("accepts a cookie in an unsafe request only from the node's own page", async () => {
    const changing = SHUT.filter(({ method }) => method !== 'GET');
    const served = await serve();
    const token = await served.signIn(maria);
    const cookie = `phr-session=${token}`;
    const asked = await statuses(served, changing, () => ({ headers: { cookie } }));
    expect(asked).toEqual(each(changing, 401));
  });
});

describe('rate limits on every route', () => {
  it('limits an account on every route without affecting other accounts', async () => {
    const served = await serve({ limits: { accountRate: { perSecond: 0.000_1, burst: 2 } } });
    const token = await served.signIn(maria);
    for (let i = 0; i < 2; i++) await served.ask({ path: '/api/v1/status', token });
    expect(await statuses(served, ASKED, () => ({ token }))).toEqual(each(ASKED, 429));
    const other = await served.signIn(bob);
    expect((await served.ask({ path: '/api/v1/sessions', token: other })).status).toBe(200);
    expect((await served.ask({ path: '/api/v1/status' })).status).toBe(200);
  });

  it('limits an address on every route and page, but not its signed-in users', async () => {
    const served = await serve({ limits: { addressRate: { perSecond: 0.000_1, burst: 3 } } });
    const token = await served.signIn(maria);
    await served.ask({ path: '/' });
    expect(await statuses(served, ASKED, () => ({}))).toEqual(each(ASKED, 429));
    for (const path of ['/', '/patient', '/assets/x.js', '/api/v1/events'])
      expect((await served.ask({ path })).status).toBe(429);
    expect((await served.ask({ path: '/api/v1/sessions', token })).status).toBe(200);
  });

  it('limits sign-in and unlock attempts before processing them', async () => {
    const served = await serve({ limits: { signInRate: { perSecond: 0.000_1, burst: 1 } } });
    const doors = ROUTES.filter(
      ({ path }) => path.startsWith('/unlock') || ['/session', '/session/challenge'].includes(path),
    );
    const tried = doors.filter(({ method }) => method === 'POST');
    await served.ask(sampleOf(tried[0]!));
    expect(await statuses(served, tried, () => ({}))).toEqual(each(tried, 429));
    expect((await served.ask({ path: '/api/v1/status' })).status).toBe(200);
  });
});

describe('security headers on every route and page', () => {
  let served: TestDashboard;
  let pages: string[];

  beforeAll(async () => {
    served = await startTestDashboard({ options: { assets: await builtPages() } });
    holdSampleBlock(served.services);
    served.services.addAccount(maria);
    const patterns = JSON.parse(readFileSync(new URL('routes.json', DIST), 'utf8')) as string[];
    pages = patterns.map((pattern) => pattern.replaceAll(/:[a-z]+/gi, 'x'));
  });
  afterAll(async () => served.dashboard.stop());

  const unsafe = ({ headers, status }: TestResponse): string[] => {
    const policy = String(headers['content-security-policy']);
    const wanted: [string, boolean][] = [
      [`answers ${status}`, status < 300],
      ['may be framed by old browsers', headers['x-frame-options'] === 'DENY'],
      ['may be framed', policy.includes("frame-ancestors 'none'")],
      [
        'has a lax policy',
        policy.startsWith("default-src 'none'") && !/unsafe|\*|https?:|data:/.test(policy),
      ],
      ['may be kept', headers['cache-control'] === 'no-store'],
      ['may be guessed at', headers['x-content-type-options'] === 'nosniff'],
      ['shares its window', headers['cross-origin-opener-policy'] === 'same-origin'],
      ['may be embedded', headers['cross-origin-resource-policy'] === 'same-origin'],
    ];
    return wanted.filter(([, isSafe]) => !isSafe).map(([fault]) => fault);
  };

  it('allows WebAssembly only in the key worker', async () => {
    const allowed: string[] = [];
    for (const name of readdirSync(new URL('assets/', DIST)).filter((one) => one.endsWith('.js'))) {
      const { headers } = await served.ask({ path: `/assets/${name}` });
      for (const word of String(headers['content-security-policy']).match(/[\w-]*unsafe[\w-]*/g) ?? [])
        allowed.push(`${name.split('.')[0]}: ${word}`);
    }
    expect(allowed).toEqual(['worker: wasm-unsafe-eval']);
  });

  it('prevents framing, caching and content sniffing of every page', async () => {
    expect(pages.length).toBeGreaterThan(50);
    for (const path of pages) expect([path, ...unsafe(await served.ask({ path }))]).toEqual([path]);
  });

  it('prevents framing, caching and content sniffing of every successful API response', async () => {
    const answered = ASKED.filter((route) => !needsOtherServer(route));
    for (const route of answered.toSorted((a) => (a.method === 'DELETE' ? 1 : -1))) {
      const token = await served.signIn(maria);
      const reply = await served.ask({ ...(await signedSampleOf(route, served, maria)), token });
      expect([titleOf(route), ...unsafe(reply)]).toEqual([titleOf(route)]);
    }
  });

  it('pages refuse other methods and foreign hosts', async () => {
    for (const path of pages) {
      expect([path, (await served.ask({ path, method: 'POST' })).status]).toEqual([path, 405]);
      const headers = { host: 'evil.example' };
      expect([path, (await served.ask({ path, headers })).status]).toEqual([path, 421]);
    }
  });
});
