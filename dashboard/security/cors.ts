/**
 * CORS for the applications in `api.allowedOrigins`. They use bearer tokens like any program, and never the cookies of the
 * node's own pages: no answer has `Access-Control-Allow-Credentials`.
 */
import type { Context } from 'koa';
import { allowedMethods } from '../api/schemas.ts';

const PREFLIGHT_MAX_AGE_SECONDS = 600;

/** Lets the request's origin read the answer, and discards the request's cookies. The caller has checked the origin. */
export function admitApplication(ctx: Context): void {
  // A browser sends cookies with a simple request if the page asks for it, whether or not the page may read the answer.
  delete ctx.req.headers.cookie;
  ctx.set({
    'Access-Control-Allow-Origin': ctx.get('Origin'),
    'Access-Control-Expose-Headers': 'Retry-After',
  });
  ctx.vary('Origin');
}

export function answerPreflight(ctx: Context): void {
  ctx.set({
    'Access-Control-Allow-Methods': allowedMethods(ctx.path).join(', '),
    'Access-Control-Allow-Headers': 'Authorization, Content-Type, Last-Event-ID',
    'Access-Control-Max-Age': String(PREFLIGHT_MAX_AGE_SECONDS),
  });
  ctx.status = 204;
}
