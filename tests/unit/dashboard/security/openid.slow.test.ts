import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { WRAP_KINDS, type NodeStatus, type OpenIdStatus } from '#node/api';
import { parseConfig } from '#node/config';
import { diagnoseOpenId } from '../../../../cli/commands/doctor/openid.ts';
import { IDLE_RECHECK_MS, RECHECK_MS } from '../../../../dashboard/openid/login-monitor.ts';
import { ANSWER_REUSE_MS } from '../../../../dashboard/openid/shared-check.ts';
import type { OpenIdOptions } from '../../../../dashboard/options.ts';
import { LocalOpenIdProvider } from '../../../../scripts/devnet/openid-provider.ts';
import { CookieJar, signInAtProvider, SILENT_EDITS, skipCredentials } from '../../../support/openid.ts';
import { FakeServices, hexOf, idOf, personOf } from '../fake-services.ts';
import {
  eventually,
  setBack,
  startTestDashboard,
  transactionOf,
  trySignIn,
  type TestDashboard,
  type TestResponse,
} from '../harness.ts';

const HOUR_MS = 3_600_000;
const CLIENT = { clientId: 'pages', clientSecret: 'test secret' };
const [alice, maria, admin] = [personOf('alice'), personOf('maria'), personOf('admin')];

let provider: LocalOpenIdProvider;
let node: TestDashboard;
let services: FakeServices;
let folder: string;

const outcomeOf = (reply: TestResponse): string =>
  reply.status < 300 ? 'ok' : reply.json<{ error: { code: string } }>().error.code;

class Browser {
  readonly cookies = new Map<string, string>();

  readonly ask: TestDashboard['ask'] = async (request) => {
    const cookie = [...this.cookies.values()].join('; ');
    const reply = await node.ask({ ...request, headers: { origin: node.origin, cookie } });
    for (const set of reply.headers['set-cookie'] ?? [])
      this.cookies.set(set.split('=')[0]!, set.split(';')[0]!);
    return reply;
  };
  readonly get = (path: string) => this.ask({ path: `/api/v1${path}` });
  readonly post = async (path: string, json: object) =>
    outcomeOf(await this.ask({ method: 'POST', path: `/api/v1${path}`, json }));
  readonly signIn = async (person = alice, more = {}) =>
    outcomeOf(await trySignIn(this.ask, services, person, {}, more));
  readonly session = async () => outcomeOf(await this.get('/session/wrapping-key'));
  readonly status = async () => (await this.get('/openid')).json<OpenIdStatus>();

  async visitProvider(username: string): Promise<{ query: string }> {
    const { url } = (await this.get('/openid/authorization')).json<{ url: string }>();
    expect(new URL(url).searchParams.get('prompt')).toBe('login consent');
    return { query: (await signInAtProvider(url, username, 'password')).search };
  }
}

async function admitted(username = 'alice'): Promise<Browser> {
  const browser = new Browser();
  expect(await browser.post('/openid/callback', await browser.visitProvider(username))).toBe('ok');
  return browser;
}

const setLogin = (login: string | null, home = services.nodeId) =>
  services.addAccount(alice, 'active', { role: 'doctor', home, login });

async function linked(): Promise<Browser> {
  const browser = await admitted();
  await browser.signIn();
  setLogin((await browser.status()).loginToLink!);
  return browser;
}

async function start(more: Partial<OpenIdOptions> | 'no provider' = {}): Promise<void> {
  await node?.dashboard.stop();
  const limits = { outageHours: 72, watchDays: 90 };
  const openid = { ...CLIENT, ...limits, issuer: provider.issuer, name: 'North ID', required: false };
  const accountsFile = join(folder, 'accounts.sqlite');
  node = await startTestDashboard({
    services,
    options: { accountsFile, ...(more !== 'no provider' && { openid: { ...openid, ...more } }) },
  });
  provider.addClient({ ...CLIENT, redirectUris: [`${node.origin}/sign-in/callback`] });
}

function cutProvider(answer = () => Promise.reject<Response>(new TypeError('fetch failed'))): void {
  vi.spyOn(globalThis, 'fetch').mockImplementation(answer);
  node.clock.advance(ANSWER_REUSE_MS);
}

const logged = (event: string) =>
  eventually(() => node.logger.lines.map((line) => line.event)).toContain(event);

beforeAll(async () => {
  const users = ['alice', 'bob'].map((username) => ({ username, password: 'password', name: 'Dr Berg' }));
  provider = await LocalOpenIdProvider.start({
    users,
    clients: [{ ...CLIENT, redirectUris: ['http://127.0.0.1/'] }],
  });
});
afterAll(() => provider.stop());
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'phr-openid-'));
  services = new FakeServices();
  services.addAccount(maria, 'active', { home: services.nodeId });
  services.addAccount(admin, 'active', { role: 'administrator', home: services.nodeId });
  setLogin(null);
  provider.enable('alice');
  await start();
});
afterEach(async () => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  await node.dashboard.stop();
  rmSync(folder, { recursive: true });
});

describe('a linked account', () => {
  it.each(SILENT_EDITS)(
    'does not sign a user in from an existing session at the provider (%s)',
    async (edit) => {
      await linked();
      const [browser, atProvider] = [new Browser(), new CookieJar()];
      const begin = async () => (await browser.get('/openid/authorization')).json<{ url: string }>().url;
      await signInAtProvider(await begin(), 'alice', 'password', atProvider);
      vi.setSystemTime(Date.now() + 5_000);
      const { search: query } = await skipCredentials(atProvider, await begin(), edit);
      const reply = await browser.ask({ method: 'POST', path: '/api/v1/openid/callback', json: { query } });
      // The reason matters: the edit also loses the refresh token, which is refused later.
      expect(reply.json()).toMatchObject({
        error: {
          code: 'provider-sign-in-failed',
          facts: { reason: edit ? 'old_auth_time' : 'no_auth_time' },
        },
      });
      expect(await browser.signIn()).toBe('provider-required');
    },
  );

  it('does not create a session from a provider sign-in alone', async () => {
    await linked();
    const browser = await admitted();
    expect(await browser.session()).toBe('unauthorized');
    expect(await browser.signIn({ ...alice, secretKey: maria.secretKey })).toBe('unauthorized');
    expect(await browser.signIn()).toBe('ok');
  });

  it("returns neither a wrapped root nor a session until the account's own user signs in at the provider", async () => {
    const token = await node.signIn(alice);
    for (const kind of WRAP_KINDS) {
      const doors = kind === 'passphrase' ? [{ lookup: hexOf('hardened'), box: 'AAAA' }] : [];
      const json = await node.signed(alice, { lookup: hexOf(kind), kind, box: 'AAAA', label: 'AAAA', doors });
      await node.ask({ method: 'POST', path: '/api/v1/wraps', token, json });
    }
    await linked();
    for (const [browser, outcome] of [
      [new Browser(), 'provider-required'],
      [await admitted('bob'), 'provider-required'],
      [await admitted(), 'ok'],
    ] as const) {
      for (const name of [...WRAP_KINDS, 'hardened'])
        expect(await browser.post('/unlock', { lookup: hexOf(name) })).toBe(outcome);
      expect(await browser.signIn()).toBe(outcome);
    }
    expect(outcomeOf(await trySignIn(node.ask, services, alice))).toBe('provider-required');
  });

  it('linking an account ends all of its other sessions', async () => {
    const earlier = new Browser();
    await earlier.signIn();
    expect(await earlier.session()).toBe('ok');
    expect(await (await linked()).session()).toBe('ok');
    expect(await earlier.session()).toBe('unauthorized');
  });

  it('refuses a linked account at another member’s node, and at a node without a provider', async () => {
    const browser = await linked();
    const login = services.account(alice.id)!.login!;
    setLogin(login, idOf('east'));
    expect(await browser.signIn()).toBe('provider-elsewhere');
    setLogin(login);
    await start('no provider');
    expect(await browser.signIn()).toBe('provider-elsewhere');
    setLogin(null);
    expect(await browser.signIn()).toBe('ok');
  });

  it('requires a new provider sign-in after a sign-out, and after 12 hours', async () => {
    const [left, stayed] = [await linked(), await admitted()];
    await left.ask({ method: 'DELETE', path: '/api/v1/openid' });
    expect([await left.signIn(), await stayed.signIn()]).toEqual(['provider-required', 'ok']);
    node.clock.advance(12 * HOUR_MS);
    expect(await stayed.signIn()).toBe('provider-required');
  });
});

describe('a disabled user', () => {
  it('loses the open session at the next check, and must sign in again after being re-enabled', async () => {
    const browser = await linked();
    provider.disable('alice');
    node.clock.advance(RECHECK_MS);
    await eventually(browser.session).toBe('unauthorized');
    expect(await browser.signIn()).toBe('provider-refused');
    provider.enable('alice');
    node.clock.advance(1);
    expect(await (await admitted()).signIn()).toBe('ok');
    expect(await browser.signIn()).toBe('provider-required');
    expect(JSON.stringify(node.logger.lines)).not.toMatch(/alice|Berg|test secret/);
  });

  it('is detected even without an open session, and stays locked out across a restart and a provider outage', async () => {
    await (await linked()).ask({ method: 'DELETE', path: '/api/v1/session' });
    provider.disable('alice');
    node.clock.advance(IDLE_RECHECK_MS);
    await logged('openid-login-refused');
    cutProvider();
    await start();
    expect(await new Browser().signIn()).toBe('provider-refused');
    const refusals = async (person: typeof admin) =>
      await node.ask({ path: '/api/v1/openid/refusals', token: await node.signIn(person) });
    expect((await refusals(admin)).json()).toMatchObject({
      refusals: [{ login: services.account(alice.id)!.login }],
    });
    expect(outcomeOf(await refusals(maria))).toBe('forbidden');
    services.addAccount(admin, 'active', { role: 'administrator', home: idOf('east') });
    expect(outcomeOf(await refusals(admin))).toBe('forbidden');
  });

  it('is reported until her account is suspended', async () => {
    const browser = await linked();
    const reported = async () => {
      node.clock.advance(RECHECK_MS);
      return (await browser.get('/status/details')).json<NodeStatus>().staffSignIn?.unsuspended;
    };
    expect(await reported()).toBeUndefined();
    provider.disable('alice');
    await eventually(reported).toEqual({ count: 1, sinceMs: expect.any(Number) });
    services.addAccount(alice, 'suspended', { ...services.account(alice.id), state: 'suspended' });
    await eventually(reported).toBeUndefined();
  });

  it('is reported if her last sign-in was longer ago than outageHours', async () => {
    await (await linked()).ask({ method: 'DELETE', path: '/api/v1/session' });
    await start();
    node.clock.advance(100 * HOUR_MS);
    expect(await new Browser().signIn()).toBe('provider-required');
    provider.disable('alice');
    await eventually(() => {
      node.clock.advance(HOUR_MS);
      return node.dashboard.status().staffSignIn?.unsuspended?.count;
    }).toBe(1);
  });

  it('lets a disabled user raise an objection, but nothing else', async () => {
    const browser = await linked();
    provider.disable('alice');
    node.clock.advance(ANSWER_REUSE_MS);
    expect(await browser.signIn()).toBe('provider-refused');
    expect(await browser.signIn(alice, { toObject: true })).toBe('ok');
    expect(await browser.post('/transactions', transactionOf('recovery.veto', 'alice'))).toBe('ok');
    expect(await browser.post('/transactions', transactionOf('access.request', 'alice'))).toBe('forbidden');
    expect(await browser.post('/key-answers', { request: hexOf('request') })).toBe('forbidden');
    const scope = vi.spyOn(node.services, 'requireReadScope');
    await browser.post('/state', { keys: [hexOf('key')] });
    expect(scope.mock.calls).toMatchObject([[{}, { kind: 'state' }, { isSuspended: true }]]);
  });
});

it('revives no refused cookie, and prolongs none, when the clock is set back', async () => {
  const refused = await linked();
  provider.disable('alice');
  node.clock.advance(ANSWER_REUSE_MS);
  expect(await refused.signIn()).toBe('provider-refused');
  provider.enable('alice');
  node.clock.advance(1);
  const bob = await admitted('bob');
  setBack(node.clock, HOUR_MS);
  expect(await (await admitted()).signIn()).toBe('ok');
  expect(await refused.signIn()).toBe('provider-required');
  node.clock.advance(12 * HOUR_MS);
  expect((await bob.status()).user).toBeUndefined();
});

describe('a provider outage', () => {
  it.each([
    ['no answer', undefined],
    ['an error page', async () => new Response('Bad gateway', { status: 502 })],
    ['an expired client secret', async () => Response.json({ error: 'invalid_client' }, { status: 401 })],
  ])('existing sessions continue and recent users can sign in: %s', async (_, answer) => {
    const browser = await linked();
    cutProvider(answer);
    node.clock.advance(RECHECK_MS);
    await logged('openid-provider-down');
    expect(await new Browser().signIn()).toBe('ok');
    expect(await browser.session()).toBe('ok');
    expect((await browser.status()).provider?.isDown).toBe(true);
  });

  it('nobody can sign in after outageHours, even across a restart', async () => {
    await linked();
    cutProvider();
    await start();
    node.clock.advance(71 * HOUR_MS);
    expect(await new Browser().signIn()).toBe('ok');
    node.clock.advance(HOUR_MS);
    expect(await new Browser().signIn()).toBe('provider-unavailable');
  });

  it('sessions opened during an outage are rechecked when the provider is back', async () => {
    await linked();
    cutProvider();
    const browser = new Browser();
    expect(await browser.signIn()).toBe('ok');
    provider.disable('alice');
    vi.restoreAllMocks();
    node.clock.advance(RECHECK_MS);
    await eventually(browser.session).toBe('unauthorized');
  });
});

describe('a provider that still serves its discovery document', () => {
  const fault = () => node.dashboard.status().staffSignIn?.fault;
  const later = <T>(read: () => T) =>
    eventually(() => {
      node.clock.advance(RECHECK_MS);
      return read();
    });
  const json = (error: string, status: number) => () => Response.json({ error }, { status });

  /** Replaces the answers of the token endpoint, unless `answer` gives none. */
  function answerTokens(answer: (isProbe: boolean) => Response | undefined): void {
    const real = fetch;
    vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
      const form =
        init?.body instanceof URLSearchParams && init.body.has('grant_type') ? init.body : undefined;
      return (form && answer(form.get('refresh_token') === 'phr-probe')) ?? (await real(url, init));
    });
  }

  it.each([
    ['invalid_client', 'ok', json('invalid_client', 400)],
    ['unauthorized_client', 'ok', json('unauthorized_client', 400)],
    ['invalid_client', 'ok', json('access_denied', 401)],
    ['invalid_client', 'ok', () => new Response('Unauthorized', { status: 401 })],
    [
      'invalid_client',
      'ok',
      () => new Response('', { status: 401, headers: { 'www-authenticate': 'Basic realm="a"' } }),
    ],
    ['too_many_requests', 'provider-required', json('invalid_client', 429)],
    ['http_500', 'provider-required', () => new Response('', { status: 500 })],
  ])(
    '%#: reports %s although nobody is signed in, and unlinked staff get "%s"',
    async (code, outcome, answer) => {
      await start({ required: true });
      answerTokens(answer);
      await later(fault).toBe(code);
      expect(await new Browser().signIn()).toBe(outcome);
      expect((await new Browser().status()).provider?.isDown).toBe(outcome === 'ok');
      vi.restoreAllMocks();
      await later(fault).toBeUndefined();
      expect(await new Browser().signIn()).toBe('provider-required');
    },
  );

  it('has an outage while it refuses every user, as when its directory is down', async () => {
    const browser = await linked();
    await admitted('bob');
    answerTokens(json('invalid_grant', 400));
    await later(fault).toBe('everybody_refused');
    expect([await browser.session(), await new Browser().signIn()]).toEqual(['ok', 'ok']);
    await start();
    expect(await new Browser().signIn()).toBe('ok');
    vi.restoreAllMocks();
    await later(fault).toBeUndefined();
    expect(await new Browser().signIn()).toBe('provider-required');
  });

  it.each(['invalid_grant', 'invalid_request'])(
    'readmits a user whose token it accepts after %s',
    async (error) => {
      const browser = await linked();
      answerTokens(json(error, 400));
      await later(browser.session).toBe('unauthorized');
      expect(await browser.signIn()).toBe('provider-refused');
      vi.restoreAllMocks();
      node.clock.advance(ANSWER_REUSE_MS);
      expect([await browser.signIn(), await new Browser().signIn()]).toEqual(['ok', 'provider-required']);
    },
  );

  it.each(['HS512', 'none'])('is reported, without an outage, if it signs ID tokens with %s', async (alg) => {
    const browser = new Browser();
    const callback = await browser.visitProvider('alice');
    const idToken = `${Buffer.from(JSON.stringify({ alg })).toString('base64url')}.e30.AAAA`;
    answerTokens((isProbe) =>
      isProbe ? undefined : Response.json({ token_type: 'Bearer', access_token: 'a', id_token: idToken }),
    );
    expect(await browser.post('/openid/callback', callback)).toBe('provider-unavailable');
    expect([fault(), (await browser.status()).provider?.isDown]).toEqual([
      `unusable_algorithm_${alg}`,
      false,
    ]);
    vi.restoreAllMocks();
    await admitted();
    expect(fault()).toBeUndefined();
  });

  it('has an outage if it refuses the client only for real tokens', async () => {
    await linked();
    answerTokens((isProbe) => (isProbe ? undefined : json('invalid_client', 401)()));
    await later(async () => (await new Browser().status()).provider?.isDown).toBe(true);
    vi.restoreAllMocks();
    await later(fault).toBeUndefined();
  });

  it.each([
    ['the client', true, 'ok'],
    ['the user', false, 'provider-refused'],
  ])('is understood when access_denied means %s', async (_, isForAll, outcome) => {
    const browser = await linked();
    answerTokens((isProbe) => (isProbe && !isForAll ? undefined : json('access_denied', 401)()));
    node.clock.advance(ANSWER_REUSE_MS);
    expect(await browser.signIn()).toBe(outcome);
  });

  it.each([
    json('slow_down', 429),
    () => Response.json({ error: 'invalid_grant', error_description: 'AADSTS50196: loop' }, { status: 400 }),
  ])('%#: is still needed by a linked account while it throttles the node', async (answer) => {
    const browser = await linked();
    answerTokens(answer);
    node.clock.advance(ANSWER_REUSE_MS);
    expect([await new Browser().signIn(), await browser.signIn()]).toEqual(['provider-required', 'ok']);
  });

  it('has no outage because of an error in a callback, or a throttled discovery', async () => {
    await start({ required: true });
    const browser = new Browser();
    const query = (await browser.visitProvider('alice')).query.replace(/code=[^&]+/, 'error=invalid_client');
    expect(await browser.post('/openid/callback', { query })).toBe('provider-unavailable');
    expect([await browser.signIn(), fault()]).toEqual(['provider-required', undefined]);
    cutProvider(async () => new Response('', { status: 429 }));
    expect(await browser.signIn()).toBe('provider-required');
  });
});

it('begins no sign-in at a provider that has gone down, or at a node without one', async () => {
  const begin = async () => outcomeOf(await new Browser().get('/openid/authorization'));
  expect(await begin()).toBe('ok');
  cutProvider();
  expect(await begin()).toBe('provider-unavailable');
  await start('no provider');
  expect(await begin()).toBe('not-found');
});

it('accepts a callback only once, in time, and in the browser that started the sign-in', async () => {
  const [browser, other] = [new Browser(), new Browser()];
  const [callback, late] = [await browser.visitProvider('alice'), await other.visitProvider('bob')];
  const garbled = new Browser();
  garbled.cookies.set('phr-openid', 'phr-openid=%%%');
  for (const each of [other, garbled, new Browser()])
    expect(await each.post('/openid/callback', callback)).toBe('provider-sign-in-failed');
  expect(await browser.post('/openid/callback', callback)).toBe('ok');
  expect(await browser.post('/openid/callback', callback)).toBe('provider-sign-in-failed');
  node.clock.advance(10 * 60_000);
  expect(await other.post('/openid/callback', late)).toBe('provider-sign-in-failed');
});

it('applies `required` to unlinked staff in the dashboard, but not to patients, administrators or programs', async () => {
  expect(await new Browser().signIn()).toBe('ok');
  await start({ required: true });
  expect(await new Browser().signIn()).toBe('provider-required');
  expect(await (await admitted()).signIn()).toBe('ok');
  for (const person of [maria, admin]) expect(await new Browser().signIn(person)).toBe('ok');
  expect(outcomeOf(await trySignIn(node.ask, services, alice))).toBe('ok');
  cutProvider();
  expect(await new Browser().signIn()).toBe('ok');
});

describe('the configuration', () => {
  const configWith = (issuer: string) =>
    parseConfig(
      {
        name: 'north',
        listen: ['/ip4/127.0.0.1/tcp/7400'],
        api: { port: 7401 },
        openid: { issuer, clientId: CLIENT.clientId, clientSecretFile: 'secret', name: 'North ID' },
      },
      folder,
    );

  it.each([
    'login.example',
    'http://login.example',
    'http://localhost.example',
    'https://login.example/?a',
    'https://login.example/.well-known/openid-configuration',
  ])('refuses the issuer %s', (issuer) => {
    expect(() => configWith(issuer)).toThrow('openid.issuer');
  });

  it('phr doctor checks the OpenID configuration', async () => {
    const diagnose = async (secret?: string, rules?: number): Promise<string> => {
      if (secret !== undefined) writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 });
      const found = await diagnoseOpenId(configWith(provider.issuer), rules);
      return found.map(({ state, text }) => `${state}: ${text}`).join('\n');
    };
    expect(await diagnose()).toMatch(/^failed: .* cannot be read$/);
    for (const secret of ['', 'two\nlines']) expect(await diagnose(secret)).toMatch(/^failed: .* one line/);
    expect(await diagnose('a\0b\0')).toMatch(/^failed: .* UTF-8/);
    expect(await diagnose('wrong')).toMatch(/^failed: .* does not accept this client/);
    expect(await diagnose(CLIENT.clientSecret)).toMatch(/^failed: .* refuses to begin a sign-in/);
    provider.addClient({ ...CLIENT, redirectUris: ['http://north.localhost:7401/sign-in/callback'] });
    expect(await diagnose(`\uFEFF${CLIENT.clientSecret}\r\n`)).toMatch(/^ok: .*\/sign-in\/callback;/);
    expect(await diagnose(undefined, 3)).toMatch(/failed: .* until version 4/);
    const real = fetch;
    vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
      const response = await real(url, init);
      if (!response.url.includes('.well-known')) return response;
      return Response.json({ ...(await response.json()), id_token_signing_alg_values_supported: ['HS512'] });
    });
    expect(await diagnose()).toMatch(/^failed: .* only with HS512/);
    cutProvider();
    expect(await diagnose()).toMatch(/^failed: .* discovery/);
  });
});
