import { expect, it, onTestFinished } from 'vitest';
import { CookieJar, locationOf } from '../../../../support/openid.ts';
import { sendTestRequest } from '../../../dashboard/harness.ts';
import { SERVER_TOKEN, startSmartServer } from './smart-fixture.ts';

/** A server without a provider, whose router has only the given methods. */
async function serve(router: object) {
  const smart = await startSmartServer(
    { startNotifying: () => undefined, close: () => undefined, ...router },
    {},
  );
  onTestFinished(smart.stop);
  const approve = (scope: string, query = {}, fields = {}) =>
    new CookieJar().fetch(smart.authorizeUrl(scope, query), { token: SERVER_TOKEN, ...fields });
  return { smart, approve };
}
const errorOf = (response: Response) => locationOf(response).searchParams.get('error');

it('signs nobody in at the OpenID callback of a server without a provider', async () => {
  const { smart } = await serve({});
  const response = await new CookieJar().fetch(`${smart.base}/auth/callback?state=any&code=any`);
  expect([response.status, response.headers.get('set-cookie')]).toEqual([400, null]);
});

it.each([
  ['fhir.hospital.example', '/fhir/auth/keys', 200],
  ['fhir.hospital.example/elsewhere', '/fhir/auth/keys', 400],
  ['fhir.hospital.example', '/auth/keys', 404],
])('answers the Host header %s and the path %s with %i', async (host, path, status) => {
  const port = Number(new URL((await serve({})).smart.base).port);
  expect((await sendTestRequest(port, { path, headers: { host } })).status).toBe(status);
});

it('refuses an app for a patient if the account has none', async () => {
  const { approve } = await serve({ patients: async () => [] });
  expect(errorOf(await approve('patient/*.rs'))).toBe('access_denied');
});

it.each([
  ['matches too many', 422, async () => ({ resource: { total: 1000 } })],
  ['fails', 500, () => Promise.reject(new TypeError('a bug'))],
])('a search for the app’s patient that %s gets %i', async (_case, status, answer) => {
  const { approve } = await serve({ patients: async () => undefined, answer });
  expect((await approve('patient/*.rs', {}, { search: 'a' })).status).toBe(status);
});

it('accepts only one of two simultaneous approvals of a launch', async () => {
  const both = Promise.withResolvers<void>();
  let waiting = 0;
  const { smart, approve } = await serve({
    holder() {
      if (++waiting === 2) both.resolve();
      return both.promise;
    },
  });
  const { launch } = await smart.post('launch', { app: 'chart' }, SERVER_TOKEN);
  const answers = await Promise.all(
    [1, 2].map(() => approve('launch openid fhirUser user/*.rs', { launch })),
  );
  expect(new Set(answers.map(errorOf))).toEqual(new Set([null, 'invalid_request']));
});
