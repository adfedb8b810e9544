import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { statusSchema } from '#node/api';
import { NodeHttpClient } from '../../../../client/sdk/network/transport/http-client.ts';
import { hexOf, personOf } from '../fake-services.ts';
import { startTestDashboard, trySignIn, type TestDashboard } from '../harness.ts';

const APP = 'https://app.example';
const fromApp = { origin: APP, 'sec-fetch-site': 'cross-site' };
const maria = personOf('maria');
const corsHeadersOf = ({ headers }) =>
  Object.keys(headers).filter((name) => name.startsWith('access-control-'));

let served: TestDashboard;
beforeAll(async () => {
  served = await startTestDashboard({ options: { allowedOrigins: [APP] } });
  served.services.addAccount(maria);
});
afterAll(() => served.dashboard.stop());

const signInFrom = (headers) => trySignIn(served.ask, served.services, maria, headers);

describe('an allowed origin', () => {
  it('passes a preflight for bearer tokens, but not for credentials', async () => {
    const headers = { ...fromApp, 'access-control-request-method': 'POST' };
    const reply = await served.ask({ method: 'OPTIONS', path: '/api/v1/session', headers });
    expect(reply.status).toBe(204);
    expect(reply.headers).toMatchObject({
      'access-control-allow-origin': APP,
      'access-control-allow-methods': 'POST, DELETE',
      'access-control-allow-headers': 'Authorization, Content-Type, Last-Event-ID',
      vary: 'Origin',
    });
    expect(reply.headers).not.toHaveProperty('access-control-allow-credentials');
  });

  it('gets a bearer token, can read errors, and never sets or clears a cookie', async () => {
    const signedIn = await signInFrom(fromApp);
    const { token } = signedIn.json();
    const ask = (method, path) => served.ask({ method, path: `/api/v1${path}`, token, headers: fromApp });
    const replies = [
      signedIn,
      await ask('GET', '/sessions'),
      await ask('DELETE', '/session'),
      await ask('GET', '/sessions'),
    ];
    expect(replies.map(({ status }) => status)).toEqual([200, 200, 204, 401]);
    for (const { headers } of replies) {
      expect(headers['access-control-allow-origin']).toBe(APP);
      for (const name of ['set-cookie', 'clear-site-data', 'access-control-allow-credentials'])
        expect(headers).not.toHaveProperty(name);
    }
  });

  it('cannot use the cookie or the wrapping key of the node’s own pages', async () => {
    const fromPage = { origin: served.origin, 'sec-fetch-site': 'same-origin' };
    const [cookie] = (await signInFrom(fromPage)).headers['set-cookie'][0].split(';');
    const statusOf = async (path, headers, token?) =>
      (await served.ask({ path: `/api/v1${path}`, headers, token })).status;
    for (const path of ['/sessions', '/session/wrapping-key']) {
      expect(await statusOf(path, { ...fromPage, cookie })).toBe(200);
      expect(await statusOf(path, { ...fromApp, cookie })).toBe(401);
    }
    const { token } = (await signInFrom(fromApp)).json();
    expect(await statusOf('/session/wrapping-key', fromApp, token)).toBe(403);
  });

  it('must sign a credential change, like any other client', async () => {
    const removal = async (headers) => {
      const { token } = (await signInFrom(headers)).json();
      const json = { lookup: hexOf('a credential') };
      return (await served.ask({ method: 'POST', path: '/api/v1/wraps/removal', json, token, headers }))
        .status;
    };
    expect([await removal(fromApp), await removal({})]).toEqual([401, 401]);
  });

  it('can read the event stream, but not the pages', async () => {
    const events = await fetch(`${served.origin}/api/v1/events`, { headers: fromApp });
    expect([events.status, events.headers.get('access-control-allow-origin')]).toEqual([200, APP]);
    await events.body.cancel();
    expect(corsHeadersOf(await served.ask({ path: '/', headers: fromApp }))).toEqual([]);
  });
});

it.each([
  'https://app.example:8443',
  'http://app.example',
  'https://sub.app.example',
  'https://app.example.org',
  'null',
])('any other origin is refused without CORS headers: %s', async (origin) => {
  for (const method of ['GET', 'OPTIONS']) {
    const reply = await served.ask({ method, path: '/api/v1/status', headers: { origin } });
    expect([reply.status, corsHeadersOf(reply)]).toEqual([403, []]);
    expect(reply.json().error.action).toContain('api.allowedOrigins');
  }
});

describe('the SDK’s error for a request that the browser blocked', () => {
  afterEach(() => void vi.unstubAllGlobals());
  const messageFor = (node) =>
    new NodeHttpClient(node, () => Promise.reject(new TypeError('Failed to fetch')))
      .json({ method: 'GET', path: '/status' }, statusSchema, {})
      .catch(({ message }) => message);

  it('names the setting and the origin, but only on a cross-origin page', async () => {
    const plain = 'unreachable: The node cannot be reached, or the connection broke.';
    expect(await messageFor('https://node.example')).toBe(plain);
    vi.stubGlobal('location', { origin: APP });
    expect(await messageFor('https://node.example')).toContain(`api.allowedOrigins does not list ${APP}`);
    expect(await messageFor(APP)).toBe(plain);
  });
});
