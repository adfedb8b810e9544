/**
 * Tests the relying party against a provider with its default settings, and against mocks of Entra ID and AD
 * FS.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Provider } from 'oidc-provider';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { failureOf, RelyingParty } from '#node/api/openid.ts';
import { LoginMonitor } from '../../../../dashboard/openid/login-monitor.ts';
import { ProviderHealth } from '../../../../dashboard/openid/provider-health.ts';
import { hasTooManyGroups } from '../../../../servers/fhir/auth/access-rules.ts';
import { Colleagues } from '../../../../servers/fhir/auth/colleagues.ts';
import { ManualClock, recordingLogger } from '../harness.ts';
import { CookieJar, locationOf } from '../../../support/openid.ts';

const CALLBACK = 'http://127.0.0.1/callback';
const CLIENT = { clientId: 'pages', clientSecret: 'secret' };

async function listen() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { server, issuer: `http://127.0.0.1:${server.address().port}` };
}

describe('oidc-provider with its default policy and forms', () => {
  async function startStockProvider(settings = {}) {
    const { server, issuer } = await listen();
    const quiet = ['warn', 'info'].map((name) => vi.spyOn(console, name).mockImplementation(() => undefined));
    onTestFinished(() => quiet.forEach((spy) => spy.mockRestore()));
    const grants = ['authorization_code', 'refresh_token'];
    const client = {
      client_id: 'pages',
      client_secret: 'secret',
      redirect_uris: [CALLBACK],
      grant_types: grants,
    };
    const serve = new Provider(issuer, { clients: [client] }).callback();
    server.on('request', (request, response) => void serve(request, response));
    const party = new RelyingParty({ ...CLIENT, issuer, ...settings });
    const signIn = async (prompts) => {
      const [{ url, pending }, browser, forms] = [
        await party.begin(CALLBACK, { prompts }),
        new CookieJar(),
        ['login', 'consent'],
      ];
      let at = new URL(url);
      while (at.origin === issuer) {
        const isForm = at.pathname.startsWith('/interaction');
        at = locationOf(
          await browser.fetch(
            at,
            isForm ? { prompt: forms.shift(), login: 'berg', password: 'x' } : undefined,
          ),
        );
      }
      return await party.finish(pending, at.searchParams);
    };
    return { party, signIn, server };
  }

  it.each([[['login']], [[]]])('issues a working refresh token with the prompts %j', async (prompts) => {
    const session = await (await startStockProvider()).signIn(prompts);
    await session.recheck();
    expect([session.subject, typeof session.refreshToken]).toEqual(['berg', 'string']);
  });

  it.each([
    [undefined, 'Basic'],
    ['client_secret_post', undefined],
  ])('accepts the secret with the method %s', async (authMethod, scheme) => {
    const { signIn, server } = await startStockProvider({ authMethod });
    const schemes: unknown[] = [];
    server.on('request', ({ url, headers }) => {
      if (url === '/token') schemes.push(headers.authorization?.split(' ')[0]);
    });
    await (await signIn([])).recheck();
    expect(schemes).toEqual([scheme, scheme]);
  });

  it('issues no refresh token if the operator turns consent off', async () => {
    const { signIn } = await startStockProvider({ consent: false });
    expect((await signIn(['login'])).refreshToken).toBeUndefined();
  });

  it('lets phr doctor report a wrong redirect URI or prompt', async () => {
    const { party } = await startStockProvider();
    expect(await party.tryAuthorization(CALLBACK, { prompts: ['login'] })).toBeUndefined();
    expect(await party.tryAuthorization(`${CALLBACK}/other`, {})).toBe('HTTP 400');
    expect(await party.tryAuthorization(CALLBACK, { prompts: ['select_account'] })).toBe('invalid_request');
  });
});

/** A mock provider whose responses a test can change. */
async function imitate(metadata = {}, settings = {}) {
  const [{ server, issuer }, { privateKey, publicKey }] = await Promise.all([
    listen(),
    generateKeyPair('ES256'),
  ]);
  const state = {
    userInfoStatus: 200,
    challenge: {},
    subject: 'berg',
    claims: {},
    refreshes: 0,
    refusal: undefined,
    hasIdToken: true,
    asked: undefined,
  };
  const endpoints = Object.fromEntries(
    ['authorization', 'token', 'userinfo'].map((name) => [`${name}_endpoint`, `${issuer}/${name}`]),
  );
  const answer = async (request) => {
    if (request.url === '/keys') return [200, { keys: [await exportJWK(publicKey)] }];
    if (request.url === '/userinfo')
      return [state.userInfoStatus, { sub: 'berg', groups: ['ward'] }, state.challenge];
    const discovery = {
      issuer,
      jwks_uri: `${issuer}/keys`,
      id_token_signing_alg_values_supported: ['ES256'],
    };
    if (request.url !== '/token') return [200, { ...discovery, ...endpoints, ...metadata }];
    const body = await text(request);
    state.refreshes += Number(body.includes('grant_type=refresh_token'));
    if (body.includes('refresh_token=disabled')) return [400, { error: 'invalid_grant' }];
    if (state.refusal) return [400, state.refusal];
    if (!state.hasIdToken) return [200, { access_token: 'a', token_type: 'Bearer' }];
    const claims = {
      ...state.claims,
      auth_time: Math.floor(Date.now() / 1000),
      nonce: state.asked.get('nonce'),
    };
    const token = new SignJWT(claims)
      .setProtectedHeader({ alg: 'ES256' })
      .setIssuer(issuer)
      .setSubject(state.subject);
    const idToken = await token.setAudience('pages').setIssuedAt().setExpirationTime('1h').sign(privateKey);
    return [200, { access_token: 'a', token_type: 'Bearer', refresh_token: 'r', id_token: idToken }];
  };
  server.on('request', (request, response) => {
    void answer(request).then(([status, body, headers]) =>
      response
        .writeHead(status, { 'content-type': 'application/json', ...headers })
        .end(JSON.stringify(body)),
    );
  });
  const party = new RelyingParty({ ...CLIENT, issuer, ...settings });
  const signIn = async (prompts = ['login']) => {
    const { url, pending } = await party.begin(CALLBACK, { prompts });
    state.asked = new URL(url).searchParams;
    return await party.finish(pending, new URLSearchParams({ code: 'c', state: pending.state }));
  };
  return { state, signIn };
}

const ENTRA_ID = { cloud_instance_name: 'microsoftonline.com' };

it.each([
  ['Entra ID', ENTRA_ID, ['select_account', 'login'], 'login'],
  ['AD FS', { microsoft_multi_refresh_token: true }, ['login'], 'login'],
  ['a provider that lists its values', { prompt_values_supported: ['login'] }, ['login'], 'login'],
  ['any other provider', {}, ['login'], 'login consent'],
])('asks %s for a prompt that it supports', async (_, metadata, prompts, prompt) => {
  const { state, signIn } = await imitate(metadata);
  await signIn(prompts);
  expect(state.asked.get('prompt')).toBe(prompt);
});

it('refuses a user whose new token names somebody else, or who has no refresh token', async () => {
  const { state, signIn } = await imitate();
  const session = await signIn();
  await session.recheck();
  state.subject = 'lind';
  await expect(session.recheck()).rejects.toMatchObject({ code: 'refused', reason: 'subject_changed' });
  session.refreshToken = undefined;
  await expect(session.recheck()).rejects.toMatchObject({ code: 'refused', reason: 'no_refresh_token' });
});

it('takes no issuer on another machine without TLS', () => {
  expect(() => new RelyingParty({ ...CLIENT, issuer: 'http://login.example' })).toThrow('https address');
});

describe('UserInfo', () => {
  it.each([401, 403, 500])(
    'tolerates a %i response from UserInfo when the ID token is sufficient',
    async (userInfoStatus) => {
      const { state, signIn } = await imitate({}, { neededClaim: 'groups' });
      Object.assign(state, { userInfoStatus, claims: { groups: ['theatre'] } });
      const session = await signIn();
      await session.recheck();
      expect(session.claims.groups).toEqual(['theatre']);
    },
  );

  it.each([{}, { 'www-authenticate': 'Bearer error="invalid_token"' }])(
    'when UserInfo is the only source of groups, a failure counts as an outage, and the refusal %j yields no groups',
    async (challenge) => {
      const { state, signIn } = await imitate({}, { neededClaim: 'groups' });
      const session = await signIn();
      state.userInfoStatus = 500;
      await expect(session.recheck()).rejects.toMatchObject({ code: 'unreachable' });
      expect(session.claims.groups).toEqual(['ward']);
      Object.assign(state, { userInfoStatus: 401, challenge });
      await session.recheck();
      expect(session.claims.groups).toBeUndefined();
    },
  );
});

describe('Entra ID', () => {
  it('the node does not poll Entra ID in a loop, and does not treat throttling as a disabled user', async () => {
    const { state, signIn } = await imitate(ENTRA_ID);
    const [first, second] = [await signIn(), await signIn()];
    for (let i = 0; i < 5; i++) await first.recheck();
    expect(state.refreshes).toBe(1);
    state.refusal = { error: 'invalid_grant', error_description: 'AADSTS50196: a client request loop' };
    await expect(second.recheck()).rejects.toMatchObject({ code: 'unreachable' });
    state.refusal = { error: 'invalid_grant', error_description: 'AADSTS50057: the account is disabled' };
    await expect(second.recheck()).rejects.toMatchObject({ code: 'refused' });
  });

  /** Each of these checks its last user, after it has accepted the others. */
  const CHECKERS = {
    async 'the node'(sessions) {
      const [clock, logger] = [new ManualClock(), recordingLogger()];
      const monitor = new LoginMonitor({
        health: new ProviderHealth({ party: {}, clock, logger }),
        store: { list: () => [], put: () => undefined },
        sessions: { endUnless: () => undefined },
        clock,
        logger,
      });
      for (const [i, session] of sessions.entries()) monitor.signedIn(String(i), session);
      for (const id of ['0', '1']) await monitor.check(id);
      return () => monitor.check('2');
    },
    async 'the FHIR server'(sessions) {
      const colleagues = new Colleagues();
      for (const session of sessions.slice(0, 2)) await colleagues.recheck(session);
      return async () => (await failureOf(colleagues.recheck(sessions[2])))?.code;
    },
  };

  describe.each(Object.entries(CHECKERS))('while %s must not ask about her colleagues', (_, start) => {
    it.each([
      ['an outage that has just begun locks nobody out', 'unreachable'],
      ['a leaver is locked out', 'refused'],
    ])('%s', async (_name, verdict) => {
      vi.useFakeTimers({ toFake: ['Date'] });
      onTestFinished(() => void vi.useRealTimers());
      const { state, signIn } = await imitate(ENTRA_ID);
      const sessions = [];
      for (const subject of ['a', 'b', 'c']) {
        state.subject = subject;
        sessions.push(await signIn());
      }
      state.hasIdToken = false;
      const check = await start(sessions);
      if (verdict === 'refused') sessions[2].refreshToken = 'disabled';
      else state.refusal = { error: 'invalid_grant' };
      vi.setSystemTime(Date.now() + 29_950);
      expect([await check(), state.refreshes]).toEqual([verdict, 5]);
    });
  });

  it('the node detects that Entra ID omitted the groups of a user who has too many', () => {
    const tooMany = (claims) => hasTooManyGroups({ groups_claim: 'groups' }, claims);
    const all = [
      { _claim_names: { groups: 'src1' } },
      { hasgroups: true },
      { _claim_names: { roles: 'src1' } },
      {},
    ];
    expect(all.map(tooMany)).toEqual([true, true, false, false]);
  });
});
