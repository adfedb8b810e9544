import { expect, it, onTestFinished } from 'vitest';
import { CookieJar, locationOf } from '../../../../support/openid.ts';
import { sendTestRequest } from '../../../dashboard/harness.ts';
import { SERVER_TOKEN, startSmartServer, submit, systemClient } from './smart-fixture.ts';

/** A server without a provider, whose router has only the given methods. */
async function serve(router: object, clients: object[] = []) {
  const smart = await startSmartServer(
    { startNotifying: () => undefined, close: () => undefined, ...router },
    { clients },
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

it('requires a public app to ask for a code with PKCE, and an unregistered one to run on this machine', async () => {
  const { approve } = await serve({});
  expect(errorOf(await approve('user/*.rs'))).toBeNull();
  for (const query of [
    { code_challenge: '' },
    { code_challenge_method: 'plain' },
    { response_type: 'token' },
  ])
    expect(errorOf(await approve('user/*.rs', query)), JSON.stringify(query)).toBe('invalid_request');
  const statusFor = async (address: string) =>
    (await approve('user/*.rs', { client_id: 'new', redirect_uri: address })).status;
  expect(await statusFor('http://localhost/back')).toBe(303);
  for (const address of ['app://localhost/back', 'https://app.example/back'])
    expect(await statusFor(address), address).toBe(400);
});

it('grants the scope launch only with a launch', async () => {
  const { smart, approve } = await serve({});
  expect((await smart.redeem(await approve('launch user/*.rs'))).scope).toBe('user/*.rs');
});

it("accepts a chosen patient only for the request that was approved with the server's token", async () => {
  const { smart, approve } = await serve({
    patients: async () => ['a', 'b'].map((id) => ({ id, name: id })),
  });
  const chooseFor = async (scope: string) => {
    const page = await (await approve('patient/Flag.r')).text();
    const approval = /name="approval" value="([^"]+)"/.exec(page)![1];
    return (await new CookieJar().fetch(smart.authorizeUrl(scope), { approval, patient: 'a' })).status;
  };
  expect([await chooseFor('patient/Flag.r'), await chooseFor('patient/*.cruds')]).toEqual([303, 200]);
});

it("lets no system approve an app with its own token in the address, as the server's token does", async () => {
  const { smart } = await serve({}, [systemClient('lab')]);
  const statusWith = async (token: string) =>
    (await new CookieJar().fetch(smart.authorizeUrl('user/*.rs').replace('/fhir', `/${token}/fhir`))).status;
  const { access_token } = await smart.systemToken('lab');
  expect([await statusWith(SERVER_TOKEN), await statusWith(access_token)]).toEqual([303, 200]);
});

it.each(['launch', 'introspect'])('the permission %s does not include the other', async (permission) => {
  const { smart } = await serve({}, [
    systemClient('ehr', { permissions: [permission] }),
    systemClient('lab'),
  ]);
  const [own, other] = [await smart.systemToken('ehr'), await smart.systemToken('lab')];
  const { launch } = await smart.post('launch', { app: 'chart' }, own.access_token);
  const { active } = await smart.post('introspect', { token: other.access_token }, own.access_token);
  expect([launch !== undefined, active]).toEqual([permission === 'launch', permission === 'introspect']);
});

it('removes the access of only the app that is named', async () => {
  const { smart, approve } = await serve({ answer: async () => ({ status: 200 }) });
  const held = await smart.redeem(await approve('user/*.rs'));
  const browser = new CookieJar();
  await browser.fetch(smart.home, { token: SERVER_TOKEN });
  const statusAfter = async (revoke: string) => {
    await submit(browser, smart.home, { revoke });
    return await smart.status(held);
  };
  expect([await statusAfter('other'), await statusAfter('chart')]).toEqual([200, 401]);
});
