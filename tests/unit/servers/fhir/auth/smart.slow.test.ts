import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { decodeJwt, exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { FhirRouter } from '#servers/fhir';
import { ClientError } from '#client/sdk';
import { RelyingParty } from '#node/api/openid.ts';
import { AuthorizeEndpoint } from '../../../../../servers/fhir/auth/authorize-endpoint.ts';
import { Tokens } from '../../../../../servers/fhir/auth/tokens.ts';
import { CookieJar, locationOf, signInAtProvider } from '../../../../support/openid.ts';
import { until } from '../../../../until.ts';
import { fhirUploadRecord } from '../router-fixture.ts';
import { mrn, openWard, person, result, to, type Ward } from '../ward.ts';
import {
  SECRET,
  SERVER_TOKEN,
  staffUser,
  startSmartServer,
  submit,
  systemClient,
  type SmartServer,
} from './smart-fixture.ts';

const ACCESS = [
  { group: 'doctors', teams: 'all', scope: 'user/*.cruds', purpose: 'TREAT' },
  { group: 'clerks', teams: 'all', scope: 'user/Patient.rs', pages: ['echo'] },
];
const OFFLINE = 'user/*.cruds offline_access';

const { privateKey, publicKey } = await generateKeyPair('ES384');
const keys = [{ ...(await exportJWK(publicKey)), kid: 'k1' }];
const fetched: string[] = [];
/** Serves a client's keys and receives notifications. */
const neighbour = createServer(({ url = '' }, response) => {
  fetched.push(url);
  response.end(JSON.stringify({ keys, padding: url === '/large' ? 'x'.repeat(70_000) : '' }));
});

const receptionists = new Set(['rosa']);
const isReceptionist = async (subject: string): Promise<boolean> => receptionists.has(subject);

let ward: Ward;
let smart: SmartServer;
let doctor: CookieJar;
let neighbourUrl: string;
const idOf = (reference: string): string => reference.split('/')[1] ?? '';
const errorOf = (response: Response): string | null => locationOf(response).searchParams.get('error');
const skipSeconds = (seconds: number): void => void vi.setSystemTime(Date.now() + seconds * 1000);

beforeAll(async () => {
  await once(neighbour.listen(0, '127.0.0.1'), 'listening');
  neighbourUrl = `http://127.0.0.1:${(neighbour.address() as AddressInfo).port}`;
  ward = await openWard();
  const clients = [
    systemClient('ehr', { permissions: ['launch', 'introspect'] }),
    systemClient('lab'),
    ...['keys', 'large'].map((id) => ({
      client_id: id,
      scope: 'system/*.rs',
      jwks_uri: `${neighbourUrl}/${id}`,
    })),
  ];
  smart = await startSmartServer((await ward.start()).router, { access: ACCESS, clients, isReceptionist });
  doctor = await smart.signIn('ana', 'doctors');
});
afterEach(() => void vi.useRealTimers());
afterAll(async () => {
  await Promise.all([smart.stop(), ward.router.close()]);
  neighbour.close().closeAllConnections();
});

describe('a faulty request', () => {
  it.each([
    ['system/*.rs', {}, 'invalid_scope'],
    ['user/*.rs', { aud: 'urn:another-server' }, 'invalid_request'],
  ])('to authorize %s with %o gets %s', async (scope, more, error) => {
    expect(errorOf(await doctor.fetch(smart.authorizeUrl(scope, more)))).toBe(error);
  });

  it.each([
    ['revoke', {}],
    ['launch', { app: 'chart', need_patient_banner: 'yes' }],
  ])('to %s with %o gets invalid_request', async (endpoint, fields) => {
    expect(await smart.post(endpoint, fields, SERVER_TOKEN)).toMatchObject({
      status: 400,
      error: 'invalid_request',
    });
  });

  it.each([
    ['staff/absent', 404],
    ['auth/callback?state=unknown', 400],
  ])('for %s gets %i', async (path, status) => {
    expect((await doctor.fetch(`${smart.base}/${path}`)).status).toBe(status);
  });
});

it.each([
  ['token', Tokens.prototype, 'grant'],
  ['authorize', AuthorizeEndpoint.prototype, 'answer'],
])('reports a bug in the %s endpoint to the operator only', async (endpoint, owner, method) => {
  using _bug = vi.spyOn(owner, method).mockRejectedValue(new TypeError('internal detail'));
  const response = await doctor.fetch(`${smart.base}/auth/${endpoint}`, { client_id: 'chart' });
  expect(response.status).toBe(500);
  expect(smart.failures.at(-1)).toHaveProperty('message', 'internal detail');
  expect(await response.text()).not.toContain('internal detail');
});

it('signs nobody in whose provider gives no refresh token', async () => {
  using finish = vi.spyOn(RelyingParty.prototype, 'finish');
  const statusAfterSignIn = async () =>
    (await (await smart.signIn('noor', 'doctors')).fetch(smart.home)).status;
  expect(await statusAfterSignIn()).toBe(200);
  finish.mockResolvedValue({ ...(await finish.mock.results[0].value), refreshToken: undefined });
  expect(await statusAfterSignIn()).toBe(303);
  expect(smart.events).toContainEqual({ event: 'provider-failure', reason: 'no_refresh_token' });
});

describe('staff sign-in', () => {
  it('gives each user a distinct fhirUser resource, which the scopes openid and fhirUser are enough to read', async () => {
    const users = [];
    for (const name of ['ana', 'bo']) {
      const held = await smart.approve(await smart.signIn(name, 'doctors'), 'openid fhirUser');
      const path = String(decodeJwt(held.id_token)['fhirUser']).replace(`${smart.base}/`, '');
      expect(await (await smart.call(held.access_token, path)).json()).toMatchObject({
        identifier: [{ system: smart.provider.issuer, value: name }],
      });
      expect(await smart.status(held, 'Patient')).toBe(403);
      users.push(path);
    }
    expect(users[0]).not.toBe(users[1]);
  });

  it("admits only users who match a rule, with that rule's scopes and pages", async () => {
    const cook = await smart.signIn('cook', 'kitchen');
    expect(locationOf(await cook.fetch(smart.home)).origin).toBe(smart.provider.issuer);
    expect(smart.events).toContainEqual({ event: 'sign-in-refused', subject: 'cook', reason: 'no_rule' });
    const clerk = await smart.signIn('clerk', 'clerks');
    expect((await smart.approve(clerk, 'user/*.cruds')).scope).toBe('user/Patient.rs');
    expect(await (await clerk.fetch(`${smart.home}/echo`)).text()).toContain('Dr &lt;clerk&gt;');
    expect((await doctor.fetch(`${smart.home}/echo`)).status).toBe(403);
  });

  it('refuses a receptionist who matches a rule, and locks out a user who becomes a receptionist', async () => {
    await smart.signIn('rosa', 'doctors');
    expect(smart.events).toContainEqual({
      event: 'sign-in-refused',
      subject: 'rosa',
      reason: 'receptionist',
    });
    const held = await smart.approve(await smart.signIn('nils', 'doctors'), OFFLINE);
    expect(await smart.status(held, 'Patient')).toBe(200);
    receptionists.add('nils');
    skipSeconds(61);
    expect(await smart.status(held, 'Patient')).toBe(401);
  });

  it("accepts neither the server's token nor an unregistered app in place of a sign-in", async () => {
    const typed = await new CookieJar().fetch(smart.authorizeUrl(OFFLINE), { token: SERVER_TOKEN });
    expect(locationOf(typed).origin).toBe(smart.provider.issuer);
    for (const change of [{ client_id: 'unknown' }, { redirect_uri: 'http://127.0.0.1/app/' }])
      expect((await doctor.fetch(smart.authorizeUrl(OFFLINE, change))).status).toBe(400);
  });

  it("rejects another browser's callback, a cross-site form, and cookie authentication at the FHIR API", async () => {
    const begun = await new CookieJar().fetch(smart.home);
    expect(begun.headers.get('set-cookie')).toMatch(/HttpOnly; SameSite=Lax/);
    expect((await doctor.fetch(await signInAtProvider(locationOf(begun), 'ana', 'password'))).status).toBe(
      400,
    );
    for (const url of [smart.authorizeUrl(OFFLINE), smart.home, `${smart.home}/sign-out`])
      expect((await doctor.fetch(url, { csrf: '' })).status).toBe(403);
    expect((await doctor.fetch(`${smart.base}/Patient`)).status).toBe(401);
  });

  it('approves no app by a link alone, and signs out only one browser', async () => {
    const url = smart.authorizeUrl('user/*.rs online_access');
    expect((await doctor.fetch(url)).status).toBe(200);
    const held = await smart.redeem(await submit(doctor, url));
    await submit(await smart.signIn('gus', 'doctors'), smart.home, {}, `${smart.home}/sign-out`);
    expect(await smart.status(held)).toBe(200);
  });

  it('finds a patient by number or name, and lists no patients without a search', async () => {
    const namesFor = async (search: string) =>
      (await (await submit(doctor, smart.authorizeUrl('patient/*.rs'), { search })).text())
        .match(/(?<=LIND, )\w+/g)
        ?.toSorted();
    expect(await namesFor('Ann')).toEqual(['Ann']);
    expect(await namesFor('lind')).toEqual(['Ann', 'Ben']);
    for (const search of ['', ' , ', 'urn:mrn|']) expect(await namesFor(search)).toBeUndefined();
    const held = await smart.approve(doctor, 'patient/*.rs', { patient: idOf(ward.b) });
    expect([await smart.status(held, ward.a), await smart.status(held, ward.b)]).toEqual([404, 200]);
  });

  it('ends online access at sign-out even if the session has expired', async () => {
    const browser = await smart.signIn('flo', 'doctors');
    skipSeconds(11.5 * 3600);
    const held = await smart.approve(browser, 'user/*.rs online_access');
    skipSeconds(0.75 * 3600);
    expect(await smart.status(held)).toBe(200);
    await browser.fetch(`${smart.home}/sign-out`, {});
    expect(await smart.status(held)).toBe(401);
  });

  it('lets an app with the scope profile read its user', async () => {
    const held = await smart.approve(doctor, 'openid profile');
    const path = String(decodeJwt(held.id_token)['profile']).replace(`${smart.base}/`, '');
    expect(await smart.status(held, path)).toBe(200);
  });

  it('offers a patient by her current number, and no relative from her record', async () => {
    const identifier = [{ ...mrn('M-1'), use: 'old' }, mrn('M-2')];
    const name = [{ family: 'Moss' }];
    const id = toHex(ward.maria.keys.id);
    await ward.put(person('Maria', { id, name, identifier, birthDate: '1980-01-01' }));
    const records = [fhirUploadRecord(person('Kid', { name }))];
    await ward.maria.records.upload({ patient: ward.maria.keys.id, records });
    expect(await ward.total('Patient?name=Moss')).toBe(2);
    const page = await submit(doctor, smart.authorizeUrl('patient/*.rs'), { search: 'Moss' });
    expect((await page.text()).match(/MOSS[^<]*/g)).toEqual(['MOSS, 1980-01-01, M-2']);
  });

  it('does not send a user who cancelled at the provider to ask for access', async () => {
    const browser = new CookieJar();
    const state = locationOf(await browser.fetch(smart.home)).searchParams.get('state') ?? '';
    const query = new URLSearchParams({ error: 'access_denied', state, iss: smart.provider.issuer });
    expect(await (await browser.fetch(`${smart.base}/auth/callback?${query}`)).text()).toContain(
      'was cancelled',
    );
  });

  it('says if the search for a patient was incomplete', async () => {
    const resource = { resourceType: 'Bundle', total: 0, meta: { tag: [{ code: 'incomplete' }] } };
    const spy = vi.spyOn(FhirRouter.prototype, 'answer').mockResolvedValue({ status: 200, resource });
    onTestFinished(() => spy.mockRestore());
    const page = await submit(doctor, smart.authorizeUrl('patient/*.rs'), { search: 'Ann' });
    expect(await page.text()).toContain('some records could not be searched');
  });

  it('shows a page if the node is down during a sign-in', async () => {
    vi.spyOn(receptionists, 'has').mockImplementationOnce(() => {
      throw new ClientError('unreachable');
    });
    const browser = new CookieJar();
    const begun = locationOf(await browser.fetch(smart.home));
    const page = await browser.fetch(await signInAtProvider(begun, 'ana', 'password', browser));
    expect([page.status, page.headers.get('content-type')]).toEqual([503, 'text/html; charset=utf-8']);
  });

  it('ends online access at sign-out, and lets a user remove only her own approvals', async () => {
    const browser = await smart.signIn('cy', 'doctors');
    const held = [
      await smart.approve(browser, 'user/*.rs online_access'),
      await smart.approve(browser, OFFLINE),
      await smart.approve(doctor, OFFLINE),
    ];
    const statuses = () => Promise.all(held.map((one) => smart.status(one)));
    await submit(browser, smart.home, {}, `${smart.home}/sign-out`);
    expect(await statuses()).toEqual([401, 200, 200]);
    expect(locationOf(await browser.fetch(smart.home)).searchParams.get('prompt')).toBe('login consent');
    await submit(await smart.signIn('cy', 'doctors'), smart.home, { revoke: 'chart' });
    expect(await statuses()).toEqual([401, 401, 200]);
  });

  it("opens staff pages and launches with the server's token where there is no provider", async () => {
    const plain = await startSmartServer((await ward.start()).router, {});
    onTestFinished(plain.stop);
    const [browser, page] = [new CookieJar(), `${plain.home}/echo`];
    expect((await browser.fetch(page, { token: 'wrong' })).status).toBe(403);
    await browser.fetch(page, { token: SERVER_TOKEN });
    expect(await (await submit(browser, page)).text()).toContain('operator');
    const { launch } = await plain.post('launch', { app: 'chart', patient: idOf(ward.b) }, SERVER_TOKEN);
    const approved = await browser.fetch(plain.authorizeUrl('launch patient/*.rs', { launch }), {
      token: SERVER_TOKEN,
    });
    expect(await plain.redeem(approved)).toMatchObject({ patient: idOf(ward.b) });
  });
});

describe('lock-out', () => {
  it.each([
    ['disabled', (name: string) => smart.provider.disable(name)],
    ['moved', (name: string) => smart.provider.setUser(staffUser(name, 'clerks'))],
  ])('ends the session and tokens of a %s user within a minute', async (name, change) => {
    const browser = await smart.signIn(name, 'doctors');
    const [held, other] = [await smart.approve(browser, OFFLINE), await smart.approve(browser, OFFLINE)];
    skipSeconds(60);
    expect(await smart.status(held)).toBe(200);
    change(name);
    skipSeconds(60);
    expect(await Promise.all([smart.status(held), smart.status(held)])).toEqual([401, 401]);
    smart.provider.enable(name);
    expect((await smart.refresh(other)).error).toBe('invalid_grant');
    expect(locationOf(await browser.fetch(smart.home)).origin).toBe(smart.provider.issuer);
  });

  it("ends a disabled user's subscription even if she makes no request", async () => {
    const held = await smart.approve(await smart.signIn('di', 'doctors'), OFFLINE);
    const example = JSON.parse(
      readFileSync(new URL('../../../../../examples/fhir-subscription.json', import.meta.url), 'utf8'),
    ) as { channel: object };
    const body = JSON.stringify({
      ...example,
      channel: { ...example.channel, endpoint: `${neighbourUrl}/notify` },
    });
    expect((await smart.call(held.access_token, 'Subscription', { method: 'POST', body })).status).toBe(201);
    smart.provider.disable('di');
    skipSeconds(60);
    await until(async () =>
      expect(await (await smart.call(SERVER_TOKEN, 'Subscription')).json()).toMatchObject({ total: 0 }),
    );
  });

  it.each([
    ['the provider', () => Promise.reject(new TypeError('down'))],
    ['its directory', async () => Response.json({ error: 'invalid_grant' }, { status: 400 })],
  ])('keeps serving for five minutes without %s, then refuses until it is back', async (_, answer) => {
    const held = await smart.approve(await smart.signIn('ed', 'doctors'), OFFLINE);
    const realFetch = fetch;
    const outage = vi
      .spyOn(globalThis, 'fetch')
      .mockImplementation((url, init) =>
        new Request(url).url.startsWith(smart.provider.issuer) ? answer() : realFetch(url, init),
      );
    onTestFinished(() => outage.mockRestore());
    skipSeconds(240);
    expect(await smart.status(held)).toBe(200);
    skipSeconds(60);
    expect([await smart.status(held), (await smart.refresh(held)).status]).toEqual([503, 503]);
    outage.mockRestore();
    skipSeconds(15);
    expect(await smart.status(await smart.refresh(held))).toBe(200);
  });
});

describe('EHR launch', () => {
  const create = (fields: object, client = 'ehr') =>
    smart.post('launch', { client_id: client, client_secret: SECRET, app: 'chart', ...fields });
  const urlFor = async (fields: object) =>
    smart.authorizeUrl('launch patient/*.rs online_access', { launch: (await create(fields)).launch });
  let context: { patient: string; encounter: string };
  beforeAll(async () => {
    const visit = await ward.create({
      resourceType: 'Encounter',
      status: 'in-progress',
      class: { code: 'IMP' },
      subject: to(ward.a),
    });
    context = { patient: idOf(ward.a), encounter: idOf(visit) };
  });

  it("passes the EHR's patient and encounter to the app, and each launch works only once", async () => {
    const url = await urlFor({ ...context, user: 'ana', need_patient_banner: 'false' });
    const held = await smart.redeem(await submit(doctor, url, { patient: idOf(ward.b) }));
    expect(await smart.refresh(held)).toMatchObject({ ...context, need_patient_banner: false });
    expect([await smart.status(held, ward.a), await smart.status(held, ward.b)]).toEqual([200, 404]);
    expect(errorOf(await doctor.fetch(url))).toBe('invalid_request');
  });

  it("refuses another user, another app, an unknown patient and another patient's encounter", async () => {
    const errors = [];
    for (const change of [{ user: 'bo' }, { app: 'other' }, { patient: 'nobody' }, { patient: idOf(ward.b) }])
      errors.push(errorOf(await doctor.fetch(await urlFor({ ...context, ...change }))));
    expect(errors).toEqual(['access_denied', 'invalid_request', 'access_denied', 'invalid_request']);
  });

  it('lets only a permitted system create a launch, and validates its fields', async () => {
    expect([(await create({}, 'lab')).error, (await create({}, 'chart')).error]).toEqual([
      'unauthorized_client',
      'invalid_client',
    ]);
    for (const fields of [
      { app: 'lab' },
      { patient: '' },
      { patient: 'a,b' },
      { encounter: 'e' },
      { usr: 'ana' },
    ])
      expect((await create(fields)).error).toBe('invalid_request');
  });
});

describe('tokens', () => {
  it('a client can revoke its own access token, and revoking a refresh token also revokes the approval', async () => {
    const first = await smart.approve(doctor, OFFLINE);
    const second = await smart.refresh(first);
    expect((await smart.post('revoke', { token: second.refresh_token, client_id: 'other' })).status).toBe(
      400,
    );
    await smart.post('revoke', {
      token: first.access_token,
      client_id: 'chart',
      token_type_hint: 'refresh_token',
    });
    expect([await smart.status(first), await smart.status(second)]).toEqual([401, 200]);
    await smart.post('revoke', { token: second.refresh_token });
    expect([await smart.status(second), (await smart.refresh(second)).error]).toEqual([401, 'invalid_grant']);
    expect((await smart.post('revoke', { token: 'unknown' })).status).toBe(200);

    const system = await smart.systemToken('lab');
    const revoke = async (more: object) => [
      (await smart.post('revoke', { token: system.access_token, ...more })).status,
      await smart.status(system),
    ];
    expect(await revoke({})).toEqual([400, 200]);
    expect(await revoke({ client_id: 'lab' })).toEqual([401, 200]);
    expect(await revoke({ client_id: 'lab', client_secret: SECRET })).toEqual([200, 401]);
  });

  it("lets only the token's own client or a permitted system introspect it", async () => {
    const held = await smart.approve(doctor, 'openid fhirUser patient/*.rs online_access', {
      patient: idOf(ward.a),
    });
    const ask = async (client: string, token = held.access_token) =>
      smart.post('introspect', { token }, (await smart.systemToken(client)).access_token);
    const { iss, sub, fhirUser, exp = 0 } = decodeJwt(held.id_token);
    expect(await ask('ehr')).toMatchObject({
      active: true,
      client_id: 'chart',
      scope: held.scope,
      patient: idOf(ward.a),
      iss,
      sub,
      fhirUser,
      exp: expect.closeTo(exp, -2),
    });
    expect((await ask('lab', (await smart.systemToken('lab')).access_token)).active).toBe(true);
    expect((await smart.post('introspect', { token: held.access_token, client_id: 'chart' })).status).toBe(
      401,
    );
    const hidden = [await ask('lab'), await ask('ehr', held.refresh_token), await ask('ehr', SERVER_TOKEN)];
    await smart.post('revoke', { token: held.refresh_token });
    for (const answer of [...hidden, await ask('ehr')])
      expect(answer).toEqual({ status: 200, active: false });
  });

  it('revokes tokens when a used code or refresh token is replayed later', async () => {
    skipSeconds(0);
    for (const kind of ['code', 'refresh token']) {
      const approved = await submit(doctor, smart.authorizeUrl(OFFLINE));
      const first = await smart.redeem(approved);
      const second = await smart.refresh(first);
      const replay = async () => [
        (await (kind === 'code' ? smart.redeem(approved) : smart.refresh(first))).error,
        await smart.status(second),
      ];
      expect(await replay()).toEqual(['invalid_grant', 200]);
      skipSeconds(11);
      expect(await replay()).toEqual(['invalid_grant', 401]);
    }
  });

  it('keeps all scopes when a refresh repeats the original request', async () => {
    const scope = 'online_access patient/Patient.rs user/Practitioner.rs';
    const held = await smart.approve(doctor, scope, { patient: idOf(ward.a) });
    const form = { grant_type: 'refresh_token', refresh_token: held.refresh_token, scope };
    expect((await smart.post('token', form)).scope).toBe(held.scope);
  });

  it("accepts the server's token in the address", async () => {
    const body = new URLSearchParams({ token: (await smart.systemToken('lab')).access_token });
    const base = smart.base.replace('/fhir', `/${SERVER_TOKEN}/fhir`);
    for (const endpoint of ['introspect', 'revoke'])
      expect((await fetch(`${base}/auth/${endpoint}`, { method: 'POST', body })).status).toBe(200);
  });

  it.each([
    ['token', { grant_type: 'client_credentials', client_secret: 'short' }, '32 characters'],
    ['token', { grant_type: 'client_credentials' }, 'scope is missing'],
    ['launch', { app: 'chart', user: '' }, 'user must'],
  ])('explains why %s refuses %j', async (endpoint, fields, text) => {
    const answer = await smart.post(endpoint, { client_id: 'ehr', client_secret: SECRET, ...fields });
    expect(JSON.stringify(answer)).toContain(text);
  });

  it('issues no token for a code that is a minute old', async () => {
    const approved = await submit(doctor, smart.authorizeUrl(OFFLINE));
    skipSeconds(60);
    expect((await smart.redeem(approved)).error).toBe('invalid_grant');
  });

  it('are issued to a client whose key is at its registered URL, and no other URL is fetched', async () => {
    const signIn = async (client: string, header: object = {}): Promise<number> => {
      const assertion = await new SignJWT({
        iss: client,
        sub: client,
        aud: `${smart.base}/auth/token`,
        jti: crypto.randomUUID(),
      })
        .setProtectedHeader({ alg: 'ES384', kid: 'k1', ...header })
        .setExpirationTime('1m')
        .sign(privateKey);
      const type = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
      return (
        await smart.post('token', {
          grant_type: 'client_credentials',
          scope: 'system/*.rs',
          client_assertion_type: type,
          client_assertion: assertion,
        })
      ).status;
    };
    expect([await signIn('keys'), await signIn('keys', { jku: `${neighbourUrl}/keys` })]).toEqual([200, 200]);
    expect([await signIn('keys', { jku: `${neighbourUrl}/other` }), await signIn('large')]).toEqual([
      401, 401,
    ]);
    expect(fetched).not.toContain('/other');
    keys.pop();
    skipSeconds(61);
    expect(await signIn('keys')).toBe(401);
  });
});

describe('a scope with a category', () => {
  const scopes = 'system/Observation.rs?category=urn:kind|lab system/Observation.cu system/Patient.rs';
  const observation = (code: string) =>
    result(ward.a, `${code}-text`, { id: code, category: [{ coding: [{ system: 'urn:kind', code }] }] });
  const textsIn = (answer: object): string[] => [...new Set(JSON.stringify(answer).match(/\w+(?=-text)/g))];
  beforeAll(async () => {
    for (const code of ['lab', 'social']) await ward.put(observation(code));
  });

  it('hides other categories from every kind of read, and never marks a result as complete', async () => {
    const lists = [
      'Observation',
      'Observation/_history',
      `${ward.a}/$everything`,
      `Observation/$lastn?patient=${ward.a}`,
      'Patient?_revinclude=Observation:patient',
    ];
    for (const path of lists) {
      const answer = await ward.call('GET', path, { scopes });
      expect([textsIn(answer), answer.body.meta.tag?.[0]?.code], path).toEqual([['lab'], 'incomplete']);
    }
    const urls = ['lab', 'social', 'social/_history', 'social/_history/1'].map((id) => `Observation/${id}`);
    const body = {
      resourceType: 'Bundle',
      type: 'batch',
      entry: urls.map((url) => ({ request: { method: 'GET', url } })),
    };
    expect(textsIn(await ward.call('POST', '', { scopes, body }))).toEqual(['lab']);
    expect(
      (await ward.call('GET', 'Patient?_has:Observation:patient:category=social', { scopes })).body.total,
    ).toBe(0);
  });

  it('limits an export, and cannot open the files of a wider export', async () => {
    const fileFrom = async (starter: string) => {
      const started = await ward.call('GET', '$export?_type=Observation', {
        scopes: starter,
        headers: { prefer: 'respond-async' },
      });
      const job = started.headers['content-location']!;
      await until(async () => expect((await ward.get(job)).status).toBe(200));
      return await ward.call('GET', `${job}/0.ndjson`, { scopes });
    };
    expect(textsIn(await fileFrom(scopes))).toEqual(['lab']);
    expect((await fileFrom('system/*.rs')).status).toBe(403);
  });

  it('neither reveals nor duplicates a hidden resource through a write', async () => {
    expect((await ward.call('PATCH', 'Observation/social', { scopes, body: [] })).status).toBe(403);
    const put = await ward.call('PUT', 'Observation/social', {
      scopes,
      body: { ...observation('social'), status: 'amended' },
    });
    expect([put.status, put.headers['etag'], put.body]).toEqual([200, 'W/"2"', undefined]);
  });
});

describe('an answer about a whole record', () => {
  it('is complete only if the scopes cover every type that was asked for', async () => {
    const tagOf = async (path: string, scopes: string) =>
      (await ward.call('GET', path, { scopes })).body.meta.tag?.[0]?.code;
    const narrow = 'system/Patient.rs system/Observation.rs';
    const subject = { reference: ward.a };
    const specimen = { reference: await ward.create({ resourceType: 'Specimen', subject }) };
    await ward.create({
      resourceType: 'Observation',
      status: 'final',
      code: { text: 'Swab' },
      subject,
      specimen,
    });
    expect(await tagOf('Observation?_include=Observation:subject', narrow)).toBe('complete');
    for (const path of [
      `${ward.a}/$everything`,
      `${ward.a}/*`,
      'Patient?_revinclude=AllergyIntolerance:patient',
      'Observation?_include=Observation:specimen',
      'Observation/$lastn?_include=*',
      'Observation/$lastn?_revinclude=DiagnosticReport:result',
    ])
      expect([await tagOf(path, narrow), await tagOf(path, 'system/*.rs')], path).toEqual([
        'incomplete',
        'complete',
      ]);
    expect(await tagOf(`${ward.a}/$everything?_type=Observation`, narrow)).toBe('complete');
  });

  it('is found by an alias or a full address inside a chain', async () => {
    await ward.put(person('Ben', { id: 'ben' }));
    const visit = {
      resourceType: 'Encounter',
      status: 'finished',
      class: { code: 'AMB' },
      subject: to(ward.b),
    };
    await ward.create(result(ward.b, 'Pulse', { encounter: to(await ward.create(visit)) }));
    for (const filter of [
      'patient._id=ben',
      'encounter.patient=ben',
      `encounter.patient=http://fhir.test/fhir/${ward.b}`,
    ])
      expect(await ward.total(`Observation?${filter}`), filter).toBe(1);
    expect(await ward.total('Patient?name=Ben&_id:not=ben')).toBe(0);
  });

  it('is not complete for a patient whom the server does not serve', async () => {
    const tagOf = async (filter: string) => (await ward.get(`Condition?${filter}`)).body.meta.tag?.[0]?.code;
    for (const filter of [
      'patient.identifier=urn:mrn|Nobody',
      'subject.identifier=Ann,Nobody',
      'patient:identifier=Nobody',
      'patient._id=nobody',
      'encounter.patient=nobody',
      'subject=nobody',
      `patient=${ward.a},nobody`,
      `patient=https://other.example/${ward.a}`,
    ])
      expect(await tagOf(filter), filter).toBeUndefined();
    for (const filter of ['patient.identifier=Ann,Ben', `subject=${idOf(ward.a)}`, 'subject=Group/1'])
      expect(await tagOf(filter), filter).toBe('complete');
  });

  it.each([
    'Condition?encounter.patient.identifier=Ann',
    'Coverage?beneficiary.identifier=Ann',
    'Appointment?actor=Patient/<id>',
  ])('is complete for %s only if the server serves her', async (search) => {
    const tagOf = async (address: string) => (await ward.get(address)).body.meta.tag?.[0]?.code;
    expect(await tagOf(search.replace('<id>', idOf(ward.a)))).toBe('complete');
    expect(await tagOf(search.replace(/<id>|Ann/, 'nobody'))).toBeUndefined();
  });

  it('includes another patient whom a reference names with a version', async () => {
    const id = idOf(await ward.create(result(ward.a, 'Twin', { focus: [to(`${ward.b}/_history/1`)] })));
    const { body } = await ward.get(`${ward.a}/Observation?_id=${id}&_include=Observation:focus`);
    expect(body.entry).toHaveLength(2);
  });

  it('follows a second link to another patient', async () => {
    const member = await ward.create(result(ward.a, 'Donor', { focus: [to(ward.b)] }));
    await ward.create({
      ...result(ward.a, 'Match', { result: [to(member)] }),
      resourceType: 'DiagnosticReport',
    });
    const search = `${ward.a}/DiagnosticReport?code:text=Match`;
    expect(await ward.total(`${search}&result.focus:Patient.given=Ben`)).toBe(1);
    const { body } = await ward.get(
      `${search}&_include=DiagnosticReport:result&_include:iterate=Observation:focus`,
    );
    expect(body.entry).toHaveLength(3);
  });

  it('summarises every category that the token may read', async () => {
    const patient = { reference: ward.a };
    await ward.create({
      resourceType: 'AllergyIntolerance',
      patient,
      category: ['food'],
      code: { text: 'Peanut' },
    });
    const scopes = 'system/*.r system/AllergyIntolerance.s?category=medication';
    expect(JSON.stringify((await ward.call('GET', `${ward.a}/$summary`, { scopes })).body)).toContain(
      'Peanut',
    );
  });
});
