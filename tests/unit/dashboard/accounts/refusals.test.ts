import { afterAll, expect, it, vi } from 'vitest';
import { CryptoError, DOMAIN, signTagged, toBase64Url, utf8 } from '#crypto';
import { credentialChangeDigest } from '#node/api';
import { requireCredentialProof } from '../../../../dashboard/accounts/credential-proof.ts';
import { Challenges } from '../../../../dashboard/security/challenges.ts';
import { backend, hexOf, personOf } from '../fake-services.ts';
import { startTestDashboard } from '../harness.ts';

const { services, clock, dashboard, ask, signIn } = await startTestDashboard();
afterAll(() => dashboard.stop());
const maria = personOf('maria');
services.addAccount(maria);
const token = await signIn(maria);

it.each([
  { isNew: true, hasSession: false, status: 401 },
  { isNew: true, hasSession: true, status: 200 },
  { isNew: false, hasSession: false, status: 200 },
])('evaluates a new passphrase only in a session: %o', async ({ isNew, hasSession, status }) => {
  const json = { blinded: hexOf('blinded'), isNew };
  const reply = await ask({
    method: 'POST',
    path: '/api/v1/unlock/evaluations',
    json,
    ...(hasSession && { token }),
  });
  expect(reply.status).toBe(status);
});

it.each(['ab', 'z'.repeat(32)])('refuses %s as the id of a session', async (id) => {
  const reply = await ask({ method: 'DELETE', path: `/api/v1/sessions/${id}`, token });
  expect(reply.json()).toMatchObject({ error: { code: 'malformed', facts: { field: 'session' } } });
});

it('refuses a change of credentials without an account, or if its challenge cannot be marked as used', () => {
  const challenges = new Challenges(backend, clock, 1);
  const { chainId, nodeId } = services;
  const change = { lookup: hexOf('lookup') };
  const prove = (actor) => {
    const { challenge } = challenges.issue(maria.id);
    const digest = credentialChangeDigest({ chainId, nodeId, person: maria.id }, challenge, change);
    const signature = signTagged(backend, DOMAIN.credential, digest, maria.secretKey);
    const proof = { challenge: toBase64Url(challenge), signature: toBase64Url(signature) };
    requireCredentialProof({ services, backend, challenges }, { actor, body: { ...change, proof } });
  };
  const owner = { kind: 'account', account: services.account(maria.id) };
  expect(() => prove({ kind: 'anonymous' })).toThrow(expect.objectContaining({ code: 'unauthorized' }));
  prove(owner);
  expect(() => prove(owner)).toThrow(expect.objectContaining({ code: 'sessions-full' }));
});

it.each([
  [60_000, 200],
  [60_001, 403],
  [-60_001, 403],
])('answers an operator’s request for the staff report that is %i ms old with %i', async (ageMs, status) => {
  const request = toBase64Url(services.selfSealer.seal(utf8(''), utf8(String(clock.now() - ageMs))));
  expect((await ask({ method: 'POST', path: '/api/v1/staff/report', json: { request } })).status).toBe(
    status,
  );
});

it('gives no staff report for a request that does not open, or while accounts may be missing', async () => {
  const json = { request: toBase64Url(services.selfSealer.seal(utf8(''), utf8(String(clock.now())))) };
  const status = async () => (await ask({ method: 'POST', path: '/api/v1/staff/report', json })).status;
  using _open = vi.spyOn(services.selfSealer, 'open').mockImplementationOnce(() => {
    throw new CryptoError('open-failed');
  });
  expect([await status(), await status()]).toEqual([403, 200]);
  using _lag = vi.spyOn(services, 'lag').mockReturnValue({ ledger: 'none', isFetchingAccounts: true });
  expect(await status()).toBe(503);
});
