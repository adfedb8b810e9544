import { createHash } from 'node:crypto';
import { get } from 'node:http';
import { gzipSync } from 'node:zlib';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createLocalJWKSet, exportJWK, generateKeyPair, jwtVerify, SignJWT, type JSONWebKeySet } from 'jose';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { convertFhirXml } from '#client/clinical';
import { FhirServer, parseRegisteredClients } from '#servers/fhir';
import { until } from '../../../until.ts';
import { fhirUploadRecord, openFhirFixture, type FhirFixture, type TestBundle } from './router-fixture.ts';

const TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
const RESULT = {
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '4548-4' }] },
  effectiveDateTime: '2026-11-02',
};

const { privateKey, publicKey } = await generateKeyPair('ES384');
const SECRET = 'a secret + 32 characters: or more';
const CLIENTS = parseRegisteredClients([
  {
    client_id: 'laboratory',
    scope: 'system/Observation.cruds system/Patient.r',
    jwks: { keys: [{ ...(await exportJWK(publicKey)), kid: 'k1' }] },
  },
  {
    client_id: 'ward-board',
    scope: 'system/Observation.rs user/Observation.rs',
    client_secret_sha256: createHash('sha256').update(SECRET).digest('hex'),
    redirect_uris: ['https://board.example/back'],
  },
]);

let [fixture, server, origin]: [FhirFixture?, FhirServer?, string?] = [];
const failures: unknown[] = [];
const call = (path: string, init: Omit<RequestInit, 'headers'> & { headers?: Record<string, string> } = {}) =>
  fetch(`${origin}${path}`, { ...init, headers: { authorization: `Bearer ${TOKEN}`, ...init.headers } });

beforeAll(async () => {
  fixture = await openFhirFixture([fhirUploadRecord(RESULT)]);
  server = new FhirServer({
    router: fixture.router,
    port: 0,
    token: TOKEN,
    clients: CLIENTS,
    onFailure: (error) => void failures.push(error),
  });
  origin = `http://127.0.0.1:${await server.start()}`;
});
afterAll(async () => await server?.stop());

describe('the FHIR server over HTTP', () => {
  it('requires the token for everything except its metadata', async () => {
    expect((await fetch(`${origin}/fhir/metadata`)).status).toBe(200);
    for (const authorization of ['', 'Bearer', `Bearer ${TOKEN}x`, `Basic ${TOKEN}`]) {
      const answer = await fetch(`${origin}/fhir/Patient`, { headers: { authorization } });
      expect(answer.status).toBe(401);
      expect(answer.headers.get('www-authenticate')).toBe('Bearer');
      expect(await answer.json()).toMatchObject({
        resourceType: 'OperationOutcome',
        issue: [{ code: 'login' }],
      });
    }
  });

  it('accepts the token in the URL, for clients that cannot send it any other way', async () => {
    const base = `${origin}/${TOKEN}/fhir`;
    const found = (await (await fetch(`${base}/Patient`)).json()) as TestBundle;
    expect(found.entry?.[0]?.fullUrl).toBe(`${base}/Patient/${fixture?.patient}`);
    expect((await fetch(`${origin}/${TOKEN.replace('a', 'b')}/fhir/metadata`)).status).toBe(401);
  });

  it('keeps a token in the URL out of records, summaries and exports', async () => {
    const base = `${origin}/${TOKEN}/fhir`;
    const body = JSON.stringify({
      resourceType: 'DocumentReference',
      status: 'current',
      subject: { reference: `${base}/Patient/${fixture?.patient}` },
      content: [{ attachment: { url: `${base}/Binary/scan` } }],
    });
    const created = await fetch(`${base}/DocumentReference`, { method: 'POST', body });
    expect(created.headers.get('location')).toContain(base);
    expect((await fetch(`${base}/DocumentReference`, { method: 'POST', body })).status).toBe(200);
    const started = await fetch(`${base}/$export`, { headers: { prefer: 'respond-async' } });
    const job = started.headers.get('content-location')!.replace(base, '/fhir');
    await until(async () => expect((await call(job, { method: 'HEAD' })).status).toBe(200));
    for (const answer of [
      await call('/fhir/DocumentReference'),
      await call(job),
      await fetch(`${base}/Patient/${fixture?.patient}/$summary`),
    ]) {
      const text = await answer.text();
      expect([answer.status, text.includes(`${origin}/fhir/`), text.includes(TOKEN)]).toEqual([
        200,
        true,
        false,
      ]);
    }
  });

  it('responds with FHIR JSON, including to other origins, and to HEAD without a body', async () => {
    const answer = await call('/fhir/Patient', { headers: { accept: 'application/json' } });
    expect(answer.headers.get('content-type')).toBe('application/fhir+json; charset=utf-8');
    expect(answer.headers.get('access-control-allow-origin')).toBe('*');
    const head = await call(`/fhir/Patient/${fixture?.patient}`, { method: 'HEAD' });
    expect([head.status, head.headers.get('etag'), await head.text()]).toEqual([200, 'W/"1"', '']);
    expect((await fetch(`${origin}/fhir/Patient`, { method: 'OPTIONS' })).status).toBe(204);
    expect((await call('/fhir/Patient', { headers: { accept: 'text/turtle' } })).status).toBe(406);
  });

  it('reads a body as its headers describe it', async () => {
    const subject = `Patient/${fixture?.patient}`;
    const json = JSON.stringify({
      resourceType: 'Flag',
      status: 'active',
      code: { text: 'Łódź' },
      subject: { reference: subject },
    });
    const xml = `<Flag xmlns="http://hl7.org/fhir"><status value="active"/><code><text value="Łódź"/></code><subject><reference value="${subject}"/></subject></Flag>`;
    const latin2 = (text: string) => Buffer.from(text.replace('Łódź', '\xA3\xF3d\xBC'), 'latin1');
    const post = async (body: Buffer, type: string, encoding = 'identity') => {
      const headers = { 'content-type': `application/fhir+${type}`, 'content-encoding': encoding };
      const answer = await call('/fhir/Flag', { method: 'POST', headers, body: new Uint8Array(body) });
      return answer.ok ? (await answer.json()).code.text : answer.status;
    };
    expect([
      await post(latin2(xml), 'xml; charset=ISO-8859-2'),
      await post(latin2(json), 'json;charset="iso-8859-2"'),
      await post(Buffer.from(json), 'json; charset=ISO-8859-1'),
      await post(gzipSync(json), 'json', 'gzip'),
      await post(latin2(xml), 'xml'),
      await post(latin2(xml), 'xml; charset=unknown'),
      await post(Buffer.from(json), 'json', 'br'),
      await post(Buffer.from(json), 'json', 'gzip'),
      await post(gzipSync(Buffer.alloc(33 << 20)), 'json', 'gzip'),
    ]).toEqual(['Łódź', 'Łódź', 'Łódź', 'Łódź', 400, 415, 415, 400, 413]);
  });

  it.each([
    ['fhir_server:7490', 200],
    ['fhir/server', 400],
  ])('answers the Host %s with %i', async (host, status) => {
    const [answer] = await once(get(`${origin}/fhir/metadata`, { headers: { host } }), 'response');
    expect(answer.resume().statusCode).toBe(status);
  });

  it('uses XML with clients that accept nothing else', async () => {
    const headers = { accept: 'application/fhir+xml', 'content-type': 'application/fhir+xml; charset=utf-8' };
    const subject = `<subject><reference value="Patient/${fixture?.patient}"/></subject>`;
    const note = '<note><text value="Fasting &amp; rested&#10;since 8"/></note>';
    const body = `<Observation xmlns="http://hl7.org/fhir"><text><status value="generated"/><div
      xmlns="http://www.w3.org/1999/xhtml"><b>5.10</b></div></text><status value="final"/><code><text value="Glucose"/></code>${subject}<valueQuantity><value value="5.10"/></valueQuantity>${note}</Observation>`;
    const created = await call('/fhir/Observation', { method: 'POST', headers, body });
    expect([created.status, created.headers.get('content-type')]).toEqual([
      201,
      'application/fhir+xml; charset=utf-8',
    ]);
    const text = await created.text();
    expect(text).toContain(`<value value="5.10"/></valueQuantity>${note}</Observation>`);
    expect(text).toContain('<b>5.10</b></div></text><status value="final"/>');
    // Control: our own XML parser finds the same resource in it.
    const id = /<id value="([^"]+)"/.exec(text)?.[1] ?? '';
    const json = (await (await call(`/fhir/Observation/${id}`)).json()) as object;
    expect(
      JSON.parse(new TextDecoder().decode(await convertFhirXml([new TextEncoder().encode(text)]))),
    ).toEqual(json);
    const found = await (await call('/fhir/Observation?_format=xml', { headers: { accept: '*/*' } })).text();
    expect(found).toMatch(/^<\?xml[^>]+><Bundle xmlns="http:\/\/hl7.org\/fhir"><id value=.+<\/Bundle>$/);
    const refused = await call('/fhir/Observation?colour=red', { headers });
    expect(await refused.text()).toContain('<OperationOutcome xmlns="http://hl7.org/fhir"><issue>');
    expect((await call('/fhir/Observation', { method: 'POST', headers, body: '<a>' })).status).toBe(400);
    await call(`/fhir/Observation/${id}`, { method: 'DELETE' });
  });

  it("accepts and returns a file's raw bytes", async () => {
    const bytes = new Uint8Array([0, 255, 13, 10]);
    const headers = { 'content-type': 'image/png', 'x-security-context': `Patient/${fixture?.patient}` };
    const created = await call('/fhir/Binary', { method: 'POST', headers, body: bytes });
    expect(created.status).toBe(201);
    const address = new URL(created.headers.get('location') ?? '').pathname.replace(/\/_history.*$/, '');
    const file = await call(address, { headers: { accept: 'image/*' } });
    expect(new Uint8Array(await file.arrayBuffer())).toEqual(bytes);
    expect(file.headers.get('content-type')).toBe('image/png');
    expect(file.headers.get('content-security-policy')).toContain('sandbox');
    const resource = await call(address, { headers: { accept: 'application/fhir+json' } });
    expect(await resource.json()).toMatchObject({ contentType: 'image/png', data: 'AP8NCg==' });
  });

  it('supports search by POST, which keeps the search terms out of the URL', async () => {
    const body = new URLSearchParams({ code: 'http://loinc.org|4548-4' });
    const answer = await call('/fhir/Observation/_search', { method: 'POST', body });
    expect(await answer.json()).toMatchObject({ total: 1 });
  });

  it('answers 401 to a client that reads only after sending a large body', async () => {
    const body = Buffer.alloc(16 << 20);
    const socket = connect(Number(new URL(origin!).port), '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    socket.write(`POST /fhir HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n`);
    expect(await new Promise((done) => void socket.write(body, done))).toBeFalsy();
    expect(String(await once(socket, 'data'))).toContain('HTTP/1.1 401');
  });

  it('refuses oversized requests and unknown paths, and reports neither as an internal failure', async () => {
    const large = await call('/fhir/Observation/_search', {
      method: 'POST',
      body: 'x'.repeat(33 << 20),
    }).catch(() => undefined);
    expect([undefined, 413]).toContain(large?.status);
    for (const [path, status] of [
      ['/', 404],
      ['/fhirs/Patient', 404],
      ['/fhir/%ff', 400],
    ] as const)
      expect((await call(path)).status).toBe(status);
    expect((await call('/fhir/Patient', { method: 'TRACE' }).catch(() => ({ status: 405 }))).status).toBe(
      405,
    );
    expect(failures).toEqual([]);
  });
});

interface TokenAnswer {
  readonly id_token: string;
  readonly access_token: string;
  readonly refresh_token: string;
  readonly expires_in: number;
  readonly scope: string;
  readonly patient: string;
  readonly error: string;
}

describe('OAuth clients', () => {
  const form = async (path: string, fields: Record<string, string>): Promise<Response> =>
    await fetch(`${origin}${path}`, {
      method: 'POST',
      body: new URLSearchParams(fields),
      redirect: 'manual',
    });
  const statusOf = async (token: string, path: string, init: RequestInit = {}): Promise<number> => {
    const headers = { authorization: `Bearer ${token}` };
    return (await fetch(`${origin}/fhir/${path}`, { ...init, headers })).status;
  };

  describe('a system with a key', () => {
    const proof = async (changes: { aud?: string; exp?: string; sub?: string; key?: CryptoKey } = {}) =>
      await new SignJWT({ jti: crypto.randomUUID() })
        .setProtectedHeader({ alg: 'ES384', kid: 'k1' })
        .setIssuer('laboratory')
        .setSubject(changes.sub ?? 'laboratory')
        .setAudience(changes.aud ?? `${origin}/fhir/auth/token`)
        .setExpirationTime(changes.exp ?? '4m')
        .sign(changes.key ?? privateKey);
    const signIn = async (assertion: string, scope = 'system/Observation.rs') =>
      await form('/fhir/auth/token', {
        grant_type: 'client_credentials',
        client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
        client_assertion: assertion,
        scope,
      });

    it('gets a token that is limited to its registered scopes', async () => {
      const configuration = await fetch(`${origin}/fhir/.well-known/smart-configuration`);
      expect(await configuration.json()).toMatchObject({ token_endpoint: `${origin}/fhir/auth/token` });
      const answer = await signIn(await proof(), 'system/Observation.rs system/Condition.rs');
      expect(answer.headers.get('cache-control')).toBe('no-store');
      const { access_token: token, ...rest } = (await answer.json()) as TokenAnswer;
      expect(rest).toEqual({ token_type: 'Bearer', expires_in: 300, scope: 'system/Observation.rs' });
      expect(await statusOf(token, 'Observation?code=4548-4')).toBe(200);
      expect(await statusOf(token, 'Condition')).toBe(403);
      expect(await statusOf(token, 'Observation', { method: 'POST', body: JSON.stringify(RESULT) })).toBe(
        403,
      );
    });

    it('rejects an assertion that is expired, reused, for another server or signed by another key', async () => {
      const used = await proof();
      expect((await signIn(used)).status).toBe(200);
      const other = (await generateKeyPair('ES384')).privateKey;
      const bad = [
        used,
        await proof({ exp: '-1m' }),
        await proof({ exp: '1h' }),
        await proof({ aud: 'https://other.example/fhir/auth/token' }),
        await proof({ sub: 'somebody' }),
        await proof({ key: other }),
        'no.jwt.',
      ];
      for (const assertion of bad) {
        const answer = await signIn(assertion);
        expect([answer.status, ((await answer.json()) as TokenAnswer).error]).toEqual([
          401,
          'invalid_client',
        ]);
      }
      const unregistered = await signIn(await proof(), 'system/Condition.rs');
      expect(await unregistered.json()).toMatchObject({ error: 'invalid_scope' });
    });
  });

  describe('a program with a secret', () => {
    const signIn = async (fields: Record<string, string>, secret?: string) =>
      await fetch(`${origin}/fhir/auth/token`, {
        method: 'POST',
        body: new URLSearchParams(fields),
        headers:
          secret === undefined
            ? {}
            : { authorization: `Basic ${btoa(`ward-board:${encodeURIComponent(secret)}`)}` },
      });
    const system = { grant_type: 'client_credentials', scope: 'system/Observation.rs' };

    it('gets a token only by sending its secret in the header or the form body', async () => {
      const answer = (await (await signIn(system, SECRET)).json()) as TokenAnswer;
      expect(await statusOf(answer.access_token, 'Observation')).toBe(200);
      const inForm = { ...system, client_id: 'ward-board', client_secret: SECRET };
      expect((await signIn(inForm)).status).toBe(200);
      expect((await signIn({ ...inForm, client_secret: '' })).status).toBe(401);
      expect((await signIn(system, `${SECRET}x`)).status).toBe(401);
      expect((await signIn({ ...system, client_id: 'laboratory', client_secret: SECRET })).status).toBe(401);
    });

    it('does not require PKCE for a client that authenticates to redeem its code', async () => {
      const redirect = 'https://board.example/back';
      const question = new URLSearchParams({
        response_type: 'code',
        client_id: 'ward-board',
        redirect_uri: redirect,
        scope: 'user/Observation.rs',
      });
      const code = async (): Promise<string> => {
        const allowed = await form(`/fhir/auth/authorize?${question}`, { token: TOKEN });
        return new URL(allowed.headers.get('location') ?? '').searchParams.get('code') ?? '';
      };
      const exchange = { grant_type: 'authorization_code', redirect_uri: redirect };
      expect((await signIn({ ...exchange, client_id: 'ward-board', code: await code() })).status).toBe(401);
      expect((await signIn({ ...exchange, code: await code() }, SECRET)).status).toBe(200);
    });
  });

  describe('an app that a user approves', () => {
    const verifier = 'a-verifier-of-43-characters-or-more-as-pkce-asks';
    const redirect = 'http://localhost:9999/back';
    const question = (changes: Record<string, string> = {}): string =>
      `/fhir/auth/authorize?${new URLSearchParams({
        response_type: 'code',
        client_id: 'growth-chart',
        redirect_uri: redirect,
        scope: 'openid fhirUser launch/patient patient/Observation.read offline_access',
        state: 's1',
        nonce: 'n1',
        aud: `${origin}/fhir`,
        code_challenge: createHash('sha256').update(verifier).digest('base64url'),
        code_challenge_method: 'S256',
        ...changes,
      })}`;
    const codeOf = (answer: Response): string =>
      new URL(answer.headers.get('location') ?? '').searchParams.get('code') ?? '';
    const exchange = async (code: string, changes: Record<string, string> = {}) =>
      await form('/fhir/auth/token', {
        grant_type: 'authorization_code',
        client_id: 'growth-chart',
        redirect_uri: redirect,
        code,
        code_verifier: verifier,
        ...changes,
      });

    it('reads only the approved patient, and renews its token', async () => {
      const page = await fetch(`${origin}${question()}`, { redirect: 'manual' });
      expect(await page.text()).toContain('patient/Observation.read');
      expect((await form(question(), { token: `${TOKEN}x` })).status).toBe(403);
      const allowed = await form(question(), { token: TOKEN });
      expect(allowed.headers.get('location')).toMatch(/^http:\/\/localhost:9999\/back\?code=.+&state=s1$/);
      const answer = (await (await exchange(codeOf(allowed))).json()) as TokenAnswer;
      expect(answer).toMatchObject({
        patient: fixture?.patient,
        scope: 'openid fhirUser launch/patient offline_access patient/Observation.read',
      });
      const { issuer, jwks_uri: keys } = (await (
        await fetch(`${origin}/fhir/.well-known/openid-configuration`)
      ).json()) as { issuer: string; jwks_uri: string };
      const proven = await jwtVerify<{ fhirUser: string }>(
        answer.id_token,
        createLocalJWKSet((await (await fetch(keys)).json()) as JSONWebKeySet),
        { issuer, audience: 'growth-chart' },
      );
      const user = `Practitioner/${toHex(fixture!.alice.keys.id)}`;
      expect(proven.payload).toMatchObject({ nonce: 'n1', fhirUser: `${origin}/fhir/${user}` });
      expect(await statusOf(answer.access_token, user)).toBe(200);
      const renewed = await form('/fhir/auth/token', {
        grant_type: 'refresh_token',
        refresh_token: answer.refresh_token,
      });
      const { access_token: token } = (await renewed.json()) as TokenAnswer;
      expect(await statusOf(token, `Observation?patient=${fixture?.patient}`)).toBe(200);
      expect(await statusOf(token, `Patient/${fixture?.patient}`)).toBe(403);
    });

    it.each([
      ['online_access', 12],
      ['offline_access', 30 * 24],
    ])('loses %s after %i hours, however often it renews', async (access, hours) => {
      const startMs = Date.now();
      vi.useFakeTimers({ toFake: ['Date'], now: startMs });
      onTestFinished(() => void vi.useRealTimers());
      const allowed = await form(question({ scope: `user/Observation.rs ${access}` }), { token: TOKEN });
      let held = (await (await exchange(codeOf(allowed))).json()) as TokenAnswer;
      const renewAt = async (hour: number): Promise<TokenAnswer> => {
        vi.setSystemTime(startMs + hour * 3_600_000);
        const fields = { grant_type: 'refresh_token', refresh_token: held.refresh_token };
        return (await (await form('/fhir/auth/token', fields)).json()) as TokenAnswer;
      };
      for (let hour = 11; hour < hours; hour += 11) held = await renewAt(hour);
      held = await renewAt(hours - 0.25);
      expect(held.expires_in).toBe(15 * 60);
      expect(await statusOf(held.access_token, 'Subscription')).toBe(403);
      expect(await renewAt(hours)).toMatchObject({ error: 'invalid_grant' });
      expect(await statusOf(held.access_token, 'Subscription')).toBe(401);
    });

    it('cannot redeem a code that another client requested or that was already used', async () => {
      const codes = [1, 2, 3].map(async () => codeOf(await form(question(), { token: TOKEN })));
      const [first = '', second = '', third = ''] = await Promise.all(codes);
      expect((await exchange(first, { code_verifier: `${verifier}x` })).status).toBe(400);
      expect((await exchange(second, { client_id: 'another' })).status).toBe(400);
      expect((await exchange(third)).status).toBe(200);
      expect((await exchange(third)).status).toBe(400);
    });

    it('must use PKCE and a redirect URI on the local machine', async () => {
      const elsewhere = await form(question({ redirect_uri: 'https://app.example/back' }), { token: TOKEN });
      expect([elsewhere.status, elsewhere.headers.get('location')]).toEqual([400, null]);
      const plain = await form(question({ code_challenge_method: 'plain' }), { token: TOKEN });
      expect(plain.headers.get('location')).toContain('error=invalid_request');
      const implicit = await form(question({ response_type: 'token' }), { token: TOKEN });
      expect(implicit.headers.get('location')).toContain('error=invalid_request');
    });
  });
});
