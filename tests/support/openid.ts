/** A minimal browser that only stores cookies. It does not follow redirects. */
export class CookieJar {
  readonly #cookies = new Map<string, string>();

  /** Sends a GET, or a POST if there is a form. */
  async fetch(url: string | URL, form?: Record<string, string>): Promise<Response> {
    const response = await fetch(url, {
      redirect: 'manual',
      headers: { cookie: [...this.#cookies.values()].join('; ') },
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
    for (const cookie of response.headers.getSetCookie())
      this.#cookies.set(cookie.split('=')[0] ?? '', cookie.split(';')[0] ?? '');
    return response;
  }
}

export const locationOf = (response: Response): URL =>
  new URL(response.headers.get('location') ?? '', response.url);

/** Fills in the local provider's form. @returns the callback address, not yet visited */
export async function signInAtProvider(
  url: string | URL,
  username: string,
  password: string,
  jar = new CookieJar(),
): Promise<URL> {
  const submitted = await jar.fetch(locationOf(await jar.fetch(url)), { username, password });
  if (submitted.status !== 303) throw new Error(`the provider answered ${submitted.status}`);
  return locationOf(await jar.fetch(locationOf(submitted)));
}

/**
 * Edits of an authorization URL that make the provider reuse its session: without `auth_time`, and with an
 * old one.
 */
export const SILENT_EDITS = ['', 'max_age=86400'];

/** Visits the provider with `edit` in place of the request for credentials. @returns the callback address */
export async function skipCredentials(jar: CookieJar, url: string | URL, edit: string): Promise<URL> {
  const edited = new URL(url);
  for (const name of ['prompt', 'max_age']) edited.searchParams.delete(name);
  const callback = locationOf(await jar.fetch(`${edited.href}&${edit}`));
  if (!callback.searchParams.has('code')) throw new Error('the provider did not reuse its session');
  return callback;
}
