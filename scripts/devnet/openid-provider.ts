/** A real OpenID Connect provider on loopback, standing in for a hospital's in tests and on the devnet. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair } from 'jose';
import {
  interactionPolicy,
  Provider,
  type Adapter,
  type AdapterPayload,
  type Configuration,
} from 'oidc-provider';
import { escapeMarkup } from '#client/clinical';

const HOUR_SECONDS = 3_600;
const MONTH_SECONDS = 30 * 24 * HOUR_SECONDS;
const FORM_BYTES_MAX = 4_096;

export interface OpenIdUser {
  /** Also the `sub` claim. */
  readonly username: string;
  readonly password: string;
  readonly name: string;
  readonly claims?: {
    readonly groups?: readonly string[];
    readonly email?: string;
  };
}

export interface OpenIdClient {
  readonly clientId: string;
  readonly clientSecret: string;
  readonly redirectUris: readonly string[];
}

export interface LocalOpenIdProviderInit {
  /** Any free port by default. */
  readonly port?: number;
  readonly users: readonly OpenIdUser[];
  readonly clients?: readonly OpenIdClient[];
}

export class LocalOpenIdProvider {
  readonly issuer: string;
  readonly #server: Server;
  readonly #provider: Provider;
  readonly #users = new Map<string, OpenIdUser>();
  readonly #disabled = new Set<string>();
  readonly #clients = new Map<string, AdapterPayload>();

  static async start({
    port = 0,
    users,
    clients = [],
  }: LocalOpenIdProviderInit): Promise<LocalOpenIdProvider> {
    const { privateKey } = await generateKeyPair('RS256', { extractable: true });
    const key = await exportJWK(privateKey);
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    const provider = new LocalOpenIdProvider(server, key);
    for (const user of users) provider.setUser(user);
    for (const client of clients) provider.addClient(client);
    return provider;
  }

  private constructor(server: Server, key: object) {
    const { port } = server.address() as AddressInfo;
    this.issuer = `http://127.0.0.1:${port}`;
    this.#server = server;
    this.#provider = new Provider(this.issuer, { ...this.#configuration(port), jwks: { keys: [key] } });
    const serveProtocol = this.#provider.callback();
    server.on('request', (request, response) => {
      if (!request.url?.startsWith('/interaction/')) return void serveProtocol(request, response);
      this.#serveForm(request, response).catch(() =>
        sendPage(
          response,
          400,
          '<p role="alert">This sign-in has expired. Go back to the app and try again.</p>',
        ),
      );
    });
  }

  addClient({ clientId, clientSecret, redirectUris }: OpenIdClient): void {
    this.#clients.set(clientId, {
      client_id: clientId,
      client_secret: clientSecret,
      redirect_uris: [...redirectUris],
      grant_types: ['authorization_code', 'refresh_token'],
    });
  }

  /** Adds a user, or replaces the one with this user name. */
  setUser(user: OpenIdUser): void {
    this.#users.set(user.username, user);
  }

  /** Refuses the user's password, browser session and tokens. */
  disable(username: string): void {
    this.#disabled.add(username);
  }

  enable(username: string): void {
    this.#disabled.delete(username);
  }

  async stop(): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close().closeAllConnections();
    await closed;
  }

  #configuration(port: number): Configuration {
    const policy = interactionPolicy.base();
    const disabled = new interactionPolicy.Check(
      'disabled',
      'sign in again',
      'login_required',
      ({ oidc }) => !oidc.account,
    );
    policy.get('login')?.checks.add(disabled);
    policy.get('consent')?.checks.clear();
    return {
      adapter: (model) => memoryAdapter(model === 'Client' ? this.#clients : new Map()),
      // Cookies ignore ports, so providers on one host need different names.
      cookies: { keys: [randomUUID()], names: { session: `provider_${port}` } },
      claims: {
        openid: ['sub'],
        profile: ['name', 'preferred_username', 'groups'],
        email: ['email'],
      },
      // Disable the library's built-in pages, which load a font from another host.
      features: {
        devInteractions: { enabled: false },
        rpInitiatedLogout: {
          logoutSource: (context, form) => {
            context.body = renderPage(
              `${form}<button form="op.logoutForm" name="logout" value="yes">Sign out</button>`,
            );
          },
          postLogoutSuccessSource: (context) => {
            context.body = renderPage('<p>You have signed out.</p>');
          },
        },
      },
      renderError: (context, { error, error_description: description = error }) => {
        context.type = 'html';
        context.body = renderPage(`<p role="alert">${escapeMarkup(description)}</p>`);
      },
      interactions: { policy },
      findAccount: (_, sub) => {
        const user = this.#users.get(sub);
        if (user === undefined || this.#disabled.has(sub)) return undefined;
        return {
          accountId: sub,
          claims: () => ({ ...user.claims, sub, name: user.name, preferred_username: sub }),
        };
      },
      // The hospital's own applications need no consent.
      loadExistingGrant: async ({ oidc }) => {
        const grant = new oidc.provider.Grant({
          accountId: oidc.account?.accountId,
          clientId: oidc.client?.clientId,
        });
        grant.addOIDCScope('openid profile email offline_access');
        await grant.save();
        return grant;
      },
      clientBasedCORS: () => false,
      rotateRefreshToken: true,
      ttl: {
        AccessToken: HOUR_SECONDS,
        IdToken: HOUR_SECONDS,
        Interaction: HOUR_SECONDS,
        Session: 12 * HOUR_SECONDS,
        Grant: MONTH_SECONDS,
        RefreshToken: MONTH_SECONDS,
      },
    };
  }

  async #serveForm(request: IncomingMessage, response: ServerResponse): Promise<void> {
    await this.#provider.interactionDetails(request, response);
    const isSubmitted =
      request.method === 'POST' && Number(request.headers['content-length']) <= FORM_BYTES_MAX;
    if (!isSubmitted) return sendPage(response, 200, FORM);
    const form = new URLSearchParams(await text(request));
    const accountId = form.get('username') ?? '';
    if (this.#users.get(accountId)?.password !== form.get('password'))
      return sendPage(response, 403, `<p role="alert">The user name or password is incorrect.</p>${FORM}`);
    if (this.#disabled.has(accountId))
      return sendPage(response, 403, `<p role="alert">This account is disabled.</p>${FORM}`);
    await this.#provider.interactionFinished(request, response, { login: { accountId }, consent: {} });
  }
}

/** An in-memory store. Unlike the library's default, it prints no warning and never evicts a valid entry. */
function memoryAdapter(entries: Map<string, AdapterPayload>): Adapter {
  const removeWhere = (test: (entry: AdapterPayload) => boolean): void => {
    for (const [id, entry] of entries) if (test(entry)) entries.delete(id);
  };
  return {
    upsert: async (id, payload) => {
      removeWhere(({ exp = Infinity }) => exp < Date.now() / 1000);
      entries.set(id, payload);
    },
    find: async (id) => entries.get(id),
    findByUid: async (uid) => [...entries.values()].find((entry) => entry.uid === uid),
    findByUserCode: async () => undefined,
    consume: async (id) => void entries.set(id, { ...entries.get(id), consumed: true }),
    destroy: async (id) => void entries.delete(id),
    revokeByGrantId: async (grantId) => removeWhere((entry) => entry.grantId === grantId),
  };
}

const FORM = `<form method="post">
<p><label>User name<br><input name="username" autocomplete="username" required autofocus></label></p>
<p><label>Password<br><input name="password" type="password" autocomplete="current-password" required></label></p>
<p><button>Sign in</button></p>
</form>`;

const renderPage = (body: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<link rel="icon" href="data:,">
<title>Hospital sign-in</title>
<style>
body { font: 1rem/1.5 system-ui, sans-serif; max-width: 22rem; margin: 3rem auto; padding: 0 1rem }
input, button { font: inherit; padding: .5rem; width: 100%; box-sizing: border-box }
[role=alert] { color: #a11 }
</style>
<main><h1>Hospital sign-in</h1><p>A local OpenID provider for development.</p>${body}</main>
</html>`;

function sendPage(response: ServerResponse, status: number, body: string): void {
  response.writeHead(status, { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' });
  response.end(renderPage(body));
}
