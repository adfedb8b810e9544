import { createHash } from 'node:crypto';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Approvals } from '../../../../../servers/fhir/auth/approvals.ts';
import { identifyClient } from '../../../../../servers/fhir/auth/client-authentication.ts';
import { RegisteredClients } from '../../../../../servers/fhir/auth/registered-clients.ts';
import { Tokens } from '../../../../../servers/fhir/auth/tokens.ts';

const APP = 'http://127.0.0.1/app';
let approvals, approval, tokens;
beforeEach(() => {
  approvals = new Approvals();
  approval = approvals.add(
    { clientId: 'chart', scopes: ['user/Patient.rs', 'offline_access'], context: {} },
    {},
  );
  tokens = new Tokens(new RegisteredClients([]), approvals);
});

const grant = (fields, id = 'chart') =>
  tokens.grant(new URLSearchParams(fields), { id }).catch(({ code }) => code);
function redeem() {
  const code = tokens.codes.issue({ approval, redirectUri: APP, challenge: '' });
  return grant({ grant_type: 'authorization_code', code, redirect_uri: APP });
}
const refresh = ({ refresh_token }, more = {}, id = 'chart') =>
  grant({ grant_type: 'refresh_token', refresh_token, ...more }, id);

it.each([
  ['an unknown type of grant', 'unsupported_grant_type', { grant_type: 'password' }, 'chart'],
  ['a system without credentials', 'invalid_client', { grant_type: 'client_credentials' }, 'chart'],
  ['another client’s refresh token', 'invalid_grant', {}, 'other'],
  ['only scopes that were not approved', 'invalid_scope', { scope: 'user/Condition.rs' }, 'chart'],
])('refuses %s with %s, and keeps the refresh token', async (_case, code, fields, client) => {
  const held = await redeem();
  expect(await refresh(held, fields, client)).toBe(code);
  expect(await refresh(held)).toHaveProperty('access_token');
});

it('refuses the code and the refresh token of a revoked approval', async () => {
  const held = await redeem();
  approvals.revoke(approval);
  expect([await redeem(), await refresh(held)]).toEqual(['invalid_grant', 'invalid_grant']);
});

it('accepts only one of two simultaneous uses of a refresh token', async () => {
  const held = await redeem();
  expect(await Promise.all([refresh(held), refresh(held)])).toMatchObject([
    { token_type: 'Bearer' },
    'invalid_grant',
  ]);
});

it.each([
  ['as it was issued', {}, 'chart', true],
  ['by another client', {}, 'other', false],
  ['for another address', { redirect_uri: `${APP}/other` }, 'chart', false],
  ['with another verifier', { code_verifier: 'other' }, 'chart', false],
])('a code that is redeemed %s', async (_case, change, client, isValid) => {
  const challenge = createHash('sha256').update('verifier').digest('base64url');
  const code = tokens.codes.issue({ approval, redirectUri: APP, challenge });
  const fields = { grant_type: 'authorization_code', code, redirect_uri: APP, code_verifier: 'verifier' };
  const answer = await grant({ ...fields, ...change }, client);
  expect(answer.token_type ?? answer).toBe(isValid ? 'Bearer' : 'invalid_grant');
});

it('adds no context scope at a refresh', async () => {
  const scope = 'openid fhirUser offline_access user/Patient.r';
  expect(await refresh(await redeem(), { scope })).toMatchObject({ scope: 'offline_access user/Patient.r' });
});

it('ends an approval when its own client replays a refresh token, but not when another does', async () => {
  onTestFinished(() => void vi.useRealTimers());
  const spent = await redeem();
  const { access_token } = await refresh(spent);
  vi.setSystemTime(Date.now() + 11_000);
  await refresh(spent, {}, 'other');
  expect(await tokens.accessOf(access_token)).toBeDefined();
  await refresh(spent);
  expect(await tokens.accessOf(access_token)).toBeUndefined();
});

it('reports no token of a revoked approval as active', async () => {
  const { access_token } = await redeem();
  const introspect = () => tokens.introspect(access_token, { id: 'chart', isPrivileged: false });
  expect(await introspect()).toMatchObject({ active: true });
  approvals.revoke(approval);
  expect(await introspect()).toEqual({ active: false });
});

it.each([
  [32, true],
  [31, false],
])('a registered secret of %i characters is accepted: %s', (length, isAccepted) => {
  const secret = 's'.repeat(length);
  const client = { client_secret_sha256: createHash('sha256').update(secret).digest('hex') };
  expect(RegisteredClients.knowsSecret(client, secret)).toBe(isAccepted);
});

it.each([
  ['http://localhost/fhir', false, 'jwt-bearer', 'lab'],
  ['http://localhost/fhir', false, 'saml2-bearer', 'invalid_client'],
  ['http://fhir.test/fhir', true, 'jwt-bearer', 'lab'],
  ['http://fhir.test/fhir', false, 'jwt-bearer', 'invalid_client'],
])(
  'an assertion for %s (configured: %s) of the type %s gives %s',
  async (base, hasFixedUrl, type, outcome) => {
    const { privateKey, publicKey } = await generateKeyPair('ES384');
    const jwks = { keys: [{ ...(await exportJWK(publicKey)), kid: 'k' }] };
    const form = new URLSearchParams({
      client_assertion_type: `urn:ietf:params:oauth:client-assertion-type:${type}`,
      client_assertion: await new SignJWT({ iss: 'lab', sub: 'lab', aud: base, jti: '1' })
        .setProtectedHeader({ alg: 'ES384', kid: 'k' })
        .setExpirationTime('1m')
        .sign(privateKey),
    });
    const request = { method: 'POST', base, publicBase: base, body: Buffer.from(String(form)), header() {} };
    const identified = identifyClient(
      new RegisteredClients([{ client_id: 'lab', jwks }]),
      request,
      hasFixedUrl,
    );
    expect(
      await identified.then(
        ({ id }) => id,
        ({ code }) => code,
      ),
    ).toBe(outcome);
  },
);
