import { createHash } from 'node:crypto';
import {
  FhirServer,
  parseOpenIdSettings,
  parseRegisteredClients,
  type FhirRouter,
  type StaffPage,
} from '#servers/fhir';
import { LocalOpenIdProvider, type OpenIdUser } from '../../../../../scripts/devnet/openid-provider.ts';
import { CookieJar, locationOf, signInAtProvider } from '../../../../support/openid.ts';

export const SERVER_TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
export const SECRET = 'a-secret-of-a-test-that-is-long-enough-0123';
const VERIFIER = 'a-verifier-of-43-characters-or-more-as-pkce-asks';
/** The app's redirect URI. It is never visited: the tests only read the redirects to it. */
const APP = 'http://127.0.0.1/app';

export const systemClient = (id: string, more: object = {}): object => ({
  client_id: id,
  scope: 'system/*.cruds',
  client_secret_sha256: createHash('sha256').update(SECRET).digest('hex'),
  ...more,
});

export const staffUser = (username: string, ...groups: string[]): OpenIdUser => ({
  username,
  password: 'password',
  name: `Dr <${username}>`,
  claims: { groups },
});

export type OAuthAnswer = { status: number; active?: boolean } & Record<
  'access_token' | 'refresh_token' | 'id_token' | 'scope' | 'launch' | 'launch_url' | 'error',
  string
>;

/** Posts the form of the page at `url`, with the session's CSRF token. */
export async function submit(
  browser: CookieJar,
  url: string,
  fields: object = {},
  action = url,
): Promise<Response> {
  const csrf = /name="csrf" value="([^"]+)"/.exec(await (await browser.fetch(url)).text())?.[1] ?? '';
  return await browser.fetch(action, { csrf, ...fields });
}

const ECHO_PAGE: StaffPage = {
  name: 'echo',
  title: 'Echo',
  answer: async ({ request, render, csrfField }) =>
    render('Echo', `${csrfField}${request.access.principal.user?.subject ?? 'operator'}`),
};

/** A FHIR server with the apps `chart` and `other`. With `access` rules, staff sign in at a real provider. */
export async function startSmartServer(
  router: FhirRouter,
  {
    access,
    clients = [],
    prompt,
    isReceptionist,
  }: {
    access?: object[];
    clients?: object[];
    prompt?: string;
    isReceptionist?: (subject: string) => Promise<boolean>;
  },
) {
  const provider = await LocalOpenIdProvider.start({ users: [] });
  const events: object[] = [];
  const failures: unknown[] = [];
  const apps = ['chart', 'other'].map((id) => ({
    client_id: id,
    scope: 'user/*.cruds patient/*.cruds',
    redirect_uris: [APP],
    launch_uri: APP,
  }));
  const server = new FhirServer({
    router,
    port: 0,
    token: SERVER_TOKEN,
    clients: parseRegisteredClients([...apps, ...clients]),
    pages: [ECHO_PAGE],
    openId: access && {
      settings: parseOpenIdSettings({
        issuer: provider.issuer,
        client_id: 'fhir',
        client_secret_file: '-',
        access,
        prompt,
      }),
      clientSecret: SECRET,
      isReceptionist,
      onEvent: (event) => void events.push(event),
    },
    onFailure: (error) => void failures.push(error),
  });
  const base = `http://127.0.0.1:${await server.start()}/fhir`;
  provider.addClient({ clientId: 'fhir', clientSecret: SECRET, redirectUris: [`${base}/auth/callback`] });

  const call = (token: string, path: string, init: RequestInit = {}): Promise<Response> =>
    fetch(`${base}/${path}`, { ...init, headers: { authorization: `Bearer ${token}` } });
  const post = async (endpoint: string, fields: Record<string, string>, token = ''): Promise<OAuthAnswer> => {
    const response = await call(token, `auth/${endpoint}`, {
      method: 'POST',
      body: new URLSearchParams(fields),
    });
    return { ...((await response.json()) as OAuthAnswer), status: response.status };
  };
  const authorizeUrl = (scope: string, more: object = {}): string =>
    `${base}/auth/authorize?${new URLSearchParams({
      response_type: 'code',
      client_id: 'chart',
      redirect_uri: APP,
      scope,
      code_challenge: createHash('sha256').update(VERIFIER).digest('base64url'),
      code_challenge_method: 'S256',
      ...more,
    })}`;
  const redeem = (approved: Response): Promise<OAuthAnswer> =>
    post('token', {
      grant_type: 'authorization_code',
      client_id: 'chart',
      redirect_uri: APP,
      code_verifier: VERIFIER,
      code: locationOf(approved).searchParams.get('code') ?? '',
    });
  return {
    base,
    home: `${base}/staff`,
    provider,
    events,
    failures,
    call,
    post,
    authorizeUrl,
    redeem,
    status: async (held: OAuthAnswer, path = 'Subscription') => (await call(held.access_token, path)).status,
    refresh: ({ refresh_token }: OAuthAnswer) =>
      post('token', { grant_type: 'refresh_token', refresh_token }),
    systemToken: (id: string, scope = 'system/*.rs') =>
      post('token', { grant_type: 'client_credentials', client_id: id, client_secret: SECRET, scope }),
    approve: async (browser: CookieJar, scope: string, fields?: object) =>
      await redeem(await submit(browser, authorizeUrl(scope), fields)),
    async signIn(username: string, ...groups: string[]): Promise<CookieJar> {
      provider.setUser(staffUser(username, ...groups));
      const browser = new CookieJar();
      const begun = locationOf(await browser.fetch(`${base}/staff`));
      let response = await browser.fetch(await signInAtProvider(begun, username, 'password', browser));
      while (response.status === 303) response = await browser.fetch(locationOf(response));
      return browser;
    },
    stop: async () => void (await Promise.all([server.stop(), provider.stop(), router.close()])),
  };
}

export type SmartServer = Awaited<ReturnType<typeof startSmartServer>>;
