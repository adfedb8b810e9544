/** This browser's sign-in at the institution's OpenID provider. It involves no keys, so it bypasses the worker. */
import { signal } from '@preact/signals';
import type { ApiErrorBody, OpenIdStatus } from '#node/api';
import { CallError } from '../worker/rpc/call-error.ts';

const RETURN_TO = 'phr-openid-return';
const REQUEST_MS_MAX = 40_000;

export const openIdStatus = signal<OpenIdStatus>({ provider: null });
let signingOut: Promise<unknown> = Promise.resolve();

/** Refreshes the OpenID status. Keeps the last known status if the node does not respond. */
export async function refreshOpenIdStatus(): Promise<void> {
  await signingOut;
  openIdStatus.value = await request<OpenIdStatus>('GET', '').catch(() => openIdStatus.peek());
}

/**
 * Redirects to the provider's sign-in page.
 * @throws CallError
 */
export async function beginProviderSignIn(): Promise<void> {
  const { url } = await request<{ url: string }>('GET', '/authorization');
  const { pathname, search } = location;
  sessionStorage.setItem(
    RETURN_TO,
    pathname === '/' ? search : `?next=${encodeURIComponent(pathname + search)}`,
  );
  location.assign(url);
}

/**
 * Completes the sign-in after the provider's redirect.
 * @returns the URL of the sign-in form, which then returns the user to the original page
 * @throws CallError
 */
export async function finishProviderSignIn(query: string): Promise<string> {
  const search = sessionStorage.getItem(RETURN_TO) ?? '';
  sessionStorage.removeItem(RETURN_TO);
  await request('POST', '/callback', { query });
  return `/${search}`;
}

export function forgetProviderSignIn(): void {
  const { provider } = openIdStatus.peek();
  if (provider === null) return;
  openIdStatus.value = { provider };
  signingOut = request('DELETE', '').catch(() => undefined);
}

async function request<T>(method: string, path: string, json?: object): Promise<T> {
  const response = await fetch(`/api/v1/openid${path}`, {
    method,
    redirect: 'error',
    signal: AbortSignal.timeout(REQUEST_MS_MAX),
    ...(json && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(json) }),
  }).catch(() => undefined);
  const body: unknown = response?.status === 204 ? {} : await response?.json().catch(() => undefined);
  if (response?.ok === true && body !== undefined) return body as T;
  const api = (body as { error?: ApiErrorBody } | undefined)?.error;
  throw new CallError({ code: api?.code ?? 'unreachable', facts: api?.facts ?? {}, ...(api && { api }) });
}
