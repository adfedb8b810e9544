import { beforeEach, expect, it } from 'vitest';
import { Approvals } from '../../../../../servers/fhir/auth/approvals.ts';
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
