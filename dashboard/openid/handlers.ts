import { equalBytes } from '#crypto';
import { ServiceError } from '#node/services';
import { accountOf, replyEmpty, replyJson, type RouteHandlers } from '../api/handler-types.ts';
import type { Sessions } from '../security/sessions.ts';
import type { AdmissionDeps } from './admission.ts';
import { CLEARED_OPENID_COOKIE } from './cookie.ts';
import type { OpenIdProvider } from './provider.ts';

export function openIdHandlers({ provider, services, sessions }: AdmissionDeps & { sessions: Sessions }) {
  const configured = (): OpenIdProvider => {
    if (provider === undefined) throw new ServiceError('not-found');
    return provider;
  };
  return {
    'GET /openid': ({ actor, token = '', openIdCookie }) => {
      if (provider === undefined) return replyJson({ provider: null });
      const { name, outageHours } = provider.options;
      const user = provider.userOf(openIdCookie());
      const login = actor.kind === 'account' ? actor.account.login : undefined;
      const mayLink = login === null && sessions.use(token)?.admission.login === user?.login;
      return replyJson({
        provider: { name, outageHours, isDown: provider.health.isDown },
        user: user?.name,
        loginToLink: mayLink ? user?.login : undefined,
        isLinked: typeof login === 'string',
      });
    },
    'GET /openid/authorization': async ({ host }) => {
      const { url, cookie } = await configured().begin(host);
      return replyJson({ url }, { headers: { 'Set-Cookie': cookie } });
    },
    'POST /openid/callback': async ({ body, openIdCookie }) => {
      const cookie = await configured().finish(openIdCookie(), new URLSearchParams(body.query));
      return replyEmpty('openid-signed-in', { headers: { 'Set-Cookie': cookie } });
    },
    'DELETE /openid': () => ({ kind: 'none', headers: { 'Set-Cookie': CLEARED_OPENID_COOKIE } }),
    'GET /openid/refusals': ({ actor }) => {
      if (provider === undefined) return replyJson({ refusals: [] });
      const { role, home } = accountOf(actor);
      if (role !== 'administrator' || !equalBytes(home, services.nodeId)) throw new ServiceError('forbidden');
      return replyJson({ refusals: provider.monitor.refusals() });
    },
  } satisfies Partial<RouteHandlers>;
}
