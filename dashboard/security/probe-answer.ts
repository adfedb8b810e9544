/** Tells the probe of the public address what a proxy did to its request. Nothing is kept, so nobody can plant a finding. */
import { isIP } from 'node:net';
import type { Context } from 'koa';
import { API_PREFIX } from '#node/api';
import {
  PROBE_CLAIMED_ADDRESS,
  PROBE_COOKIE,
  PROBE_HEADER,
  type ProbeAnswer,
} from '#node/api/browser-probe.ts';

interface Arrival {
  /** Whether the request names one of the node's local hosts instead of the public one. */
  readonly isPlain: boolean;
  readonly behindProxy: boolean | undefined;
  /** The last entry of X-Forwarded-For. */
  readonly forwarded: string | undefined;
}

export const isProbe = (ctx: Context): boolean =>
  ctx.method === 'POST' && ctx.path === `${API_PREFIX}/status` && ctx.get(PROBE_HEADER) !== '';

export function answerProbe(ctx: Context, arrival: Arrival): void {
  const fault = faultOf(ctx, arrival);
  const warning = warningOf(arrival);
  ctx.set('Set-Cookie', `${PROBE_COOKIE}; Path=/; Max-Age=0; Secure; HttpOnly; SameSite=Strict`);
  ctx.body = { probe: { ...(fault && { fault }), ...(warning && { warning }) } } satisfies ProbeAnswer;
}

function faultOf(ctx: Context, { isPlain }: Arrival): string | undefined {
  if (isPlain) return 'host-replaced';
  // Without both headers, a page counts as a program, whose cookie is ignored.
  if (ctx.get('Origin') === '' && ctx.get('Sec-Fetch-Site') === '') return 'origin-dropped';
  return ctx.get('Cookie').includes(PROBE_COOKIE) ? undefined : 'cookies-dropped';
}

function warningOf({ behindProxy, forwarded = '' }: Arrival): string | undefined {
  const isWritten = isIP(forwarded) !== 0 && forwarded !== PROBE_CLAIMED_ADDRESS;
  if (behindProxy) return isWritten ? undefined : 'address-not-written';
  return isWritten ? 'address-ignored' : undefined;
}
