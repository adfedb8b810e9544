import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RelyingParty, type ProviderSession } from '#node/api/openid.ts';
import { LocalOpenIdProvider } from '../../../scripts/devnet/openid-provider.ts';
import { signInAtProvider } from '../../support/openid.ts';

const CALLBACK = 'http://127.0.0.1/callback';
const CLIENT = { clientId: 'records', clientSecret: 'a secret', redirectUris: [CALLBACK] };
const userNamed = (username: string) => ({ username, password: 'password', name: username });

describe('the relying party, against the local OpenID provider', () => {
  let provider: LocalOpenIdProvider;
  let party: RelyingParty;
  beforeAll(async () => {
    provider = await LocalOpenIdProvider.start({ users: ['ana', 'ben'].map(userNamed), clients: [CLIENT] });
    party = new RelyingParty({ neededClaim: 'groups', ...CLIENT, issuer: provider.issuer });
  });
  afterAll(() => provider.stop());

  async function signIn(username: string, changed: object = {}): Promise<ProviderSession> {
    const { url, pending } = await party.begin(CALLBACK);
    const callback = await signInAtProvider(url, username, 'password');
    return await party.finish({ ...pending, ...changed }, callback.searchParams);
  }

  it('picks up changed claims, and handles concurrent checks with single-use refresh tokens', async () => {
    const session = await signIn('ana');
    provider.setUser({ ...userNamed('ana'), claims: { groups: ['ward'] } });
    await Promise.all([session.recheck(), session.recheck()]);
    await session.recheck();
    expect(session.claims).toMatchObject({ sub: 'ana', groups: ['ward'] });
  });

  it('refuses a disabled user, at sign-in and in a running session', async () => {
    const session = await signIn('ben');
    provider.disable('ben');
    await expect(session.recheck()).rejects.toMatchObject({ code: 'refused' });
    await expect(signIn('ben')).rejects.toThrow('403');
  });

  it('refuses a response with the state, nonce or verifier of another attempt', async () => {
    for (const name of ['state', 'nonce', 'codeVerifier'])
      await expect(signIn('ana', { [name]: 'x'.repeat(43) })).rejects.toMatchObject({ name: 'OpenIdError' });
  });

  it('refuses metadata that names another issuer', async () => {
    const other = new RelyingParty({ ...CLIENT, issuer: provider.issuer.replace('127.0.0.1', 'localhost') });
    await expect(other.begin(CALLBACK)).rejects.toMatchObject({
      reason: 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED',
    });
  });

  it('refuses an issuer without TLS on another machine', () => {
    expect(() => new RelyingParty({ ...CLIENT, issuer: 'http://id.example' })).toThrow('https');
  });
});
