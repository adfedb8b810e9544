import { equalBytes, fromHex, toBase64Url, toHex } from '#crypto';
import { ServiceError } from '#node/services';
import type { Account, NodeServices } from '#node/services';
import { bytesOf, done, json } from '../api/handler-types.ts';
import type { Answer, Call, Handlers } from '../api/handler-types.ts';
import { HttpError } from '../api/errors.ts';
import type { Clock } from '../options.ts';
import type { KnownBrowsers } from '../security/known-browsers.ts';
import type { PassphraseBudget } from '../security/passphrase-budget.ts';
import { LEAVING } from '../security/sessions.ts';
import { requireCredentialProof } from './credential-proof.ts';
import type { CredentialProofParts } from './credential-proof.ts';
import type { FormerWraps } from './legacy-wrap-migration.ts';
import type { ViewStore } from './view-cache.ts';
import type { WrapStore } from './wrap-store.ts';

export interface AccountHandlerParts extends CredentialProofParts {
  services: Pick<NodeServices, 'account' | 'hardenings' | 'signHost' | 'chainId' | 'nodeId'>;
  wraps: WrapStore;
  formerWraps: FormerWraps;
  budget: PassphraseBudget;
  browsers: KnownBrowsers;
  views: ViewStore;
  clock: Pick<Clock, 'now'>;
}

type WrapRoutes =
  | 'GET /wraps'
  | 'POST /wraps'
  | 'POST /wraps/removal'
  | 'POST /unlock'
  | 'POST /unlock/evaluations';
type SessionRoutes =
  | 'GET /sessions'
  | 'DELETE /sessions'
  | 'DELETE /sessions/:session'
  | 'DELETE /people/:person/sessions';

type ViewRoutes = 'GET /views/:view' | 'POST /views';

/** A person's own wrapped roots, sessions and sealed pages. Whose they are is said by the session, never by the request. */
export const accountHandlers = (
  parts: AccountHandlerParts,
): Pick<Handlers, WrapRoutes | SessionRoutes | ViewRoutes> => ({
  ...wrapHandlers(parts),
  ...viewHandlers(parts),
  ...sessionHandlers(parts),
});

function wrapHandlers(parts: AccountHandlerParts): Pick<Handlers, WrapRoutes> {
  const { wraps, clock } = parts;
  return {
    'GET /wraps': ({ actor }) =>
      json({
        wraps: wraps.list(ownId(actor)).map(({ lookup, kind, label, createdAtMs }) => ({
          lookup: toHex(lookup),
          kind,
          label: toBase64Url(label),
          createdAtMs,
        })),
      }),
    'POST /wraps': (call) => {
      requireCredentialProof(parts, call);
      const { actor, body } = call;
      const wrap = {
        lookup: fromHex(body.lookup),
        kind: body.kind,
        box: bytesOf(body.box, 'box'),
        label: bytesOf(body.label, 'label'),
      };
      const doors = (body.doors ?? []).map(({ lookup, box }) => ({
        lookup: fromHex(lookup),
        box: bytesOf(box, 'box'),
      }));
      const kept = wraps.put(ownId(actor), wrap, clock.now(), doors);
      if (kept !== 'kept') throw new HttpError('wrap-refused', { why: kept });
      return done('way-in-added', { facts: { kind: body.kind } });
    },
    'POST /wraps/removal': (call) => {
      requireCredentialProof(parts, call);
      const isRemoved = wraps.remove(ownId(call.actor), fromHex(call.body.lookup));
      return isRemoved ? done('way-in-removed') : { kind: 'none' };
    },
    'POST /unlock': ({ body }) => {
      const lookup = fromHex(body.lookup);
      const { box, isKnown } = wraps.find(lookup);
      // Only doors get `isFormer`: clients of release 0.1.0, which never ask for a door, reject the field.
      const found = { box: toBase64Url(box), ...(wraps.isDoorToFormer(lookup) ? { isFormer: true } : {}) };
      return json(found, isKnown ? {} : { event: { name: 'unlock-missed' } });
    },
    'POST /unlock/evaluations': (call) => evaluatePassphrase(parts, call),
  };
}

async function evaluatePassphrase(
  { services, wraps, formerWraps, budget, browsers }: AccountHandlerParts,
  { actor, body, ip, host, browserTag, signal }: Call<{ blinded: string; isNew: boolean }>,
): Promise<Answer> {
  const { isNew } = body;
  // A new passphrase goes to every institution, which only an account may ask for. Clients then sign in and ask again.
  if (isNew && actor.kind !== 'account') throw new ServiceError('unauthorized');
  const isApproved = actor.kind === 'account' && actor.account.state === 'active';
  const admission = budget.take({ ip, account: isApproved ? browsers.tagOf(ownId(actor)) : browserTag() });
  if (!admission.admitted)
    throw new ServiceError('rate-limited', { what: 'passphrases', retryAfterMs: admission.retryAfterMs });
  const answers = await services.hardenings({ blinded: fromHex(body.blinded), isNew }, { signal });
  if (!isNew && answers.length > 0) await formerWraps.catchUp();
  return json({
    answers: answers.map(({ node, evaluated, proof, publicKey, signature }) => ({
      node: toHex(node),
      evaluated: toHex(evaluated),
      proof: toBase64Url(proof),
      publicKey: toHex(publicKey),
      signature: toBase64Url(signature),
    })),
    hasFormer: wraps.hasFormer(),
    hostSignature: toBase64Url(services.signHost(host)),
  });
}

function viewHandlers({ views, clock }: AccountHandlerParts): Pick<Handlers, ViewRoutes> {
  return {
    'GET /views/:view': ({ actor, parameters }) => {
      const box = views.find(ownId(actor), idFrom(parameters['view'], 32, 'view'));
      return json({ box: box === undefined ? null : toBase64Url(box) });
    },
    'POST /views': ({ actor, body }) => {
      views.keep(ownId(actor), fromHex(body.view), bytesOf(body.box, 'box'), clock.now());
      return { kind: 'none' };
    },
  };
}

function sessionHandlers({ services, sessions }: AccountHandlerParts): Pick<Handlers, SessionRoutes> {
  return {
    'GET /sessions': ({ actor, token }) =>
      json({ sessions: sessions.list(toHex(ownId(actor)), token ?? '') }),
    'DELETE /sessions': ({ actor, token }) => {
      const ended = sessions.endOthers(toHex(ownId(actor)), token ?? '');
      return done('sessions-ended', { facts: { ended } });
    },
    'DELETE /people/:person/sessions': ({ actor, parameters }) => {
      const person = idFrom(parameters['person'], 32, 'person');
      if (!mayEndSessions(actor, services.account(person))) throw new ServiceError('forbidden');
      const ended = sessions.endOthers(toHex(person), '');
      return done('sessions-ended', { account: person, facts: { ended } });
    },
    'DELETE /sessions/:session': ({ actor, parameters, token, fromBrowser }) => {
      const session = toHex(idFrom(parameters['session'], 16, 'session'));
      const isCurrent = sessions.endById(toHex(ownId(actor)), session, token ?? '');
      return done('sessions-ended', {
        facts: { session },
        ...(isCurrent && fromBrowser ? { headers: LEAVING } : {}),
      });
    },
  };
}

/** Oneself, and the administrators of a person's own institution. */
function mayEndSessions(actor: Call<unknown>['actor'], person: Account | undefined): boolean {
  if (actor.kind !== 'account' || person === undefined) return false;
  const { id, role, home } = actor.account;
  return equalBytes(id, person.id) || (role === 'administrator' && equalBytes(home, person.home));
}

export function ownId(actor: Call<unknown>['actor']): Uint8Array {
  if (actor.kind !== 'account') throw new ServiceError('unauthorized');
  return actor.account.id;
}

function idFrom(text: string | undefined, length: number, field: string): Uint8Array {
  if (!/^[0-9a-f]+$/.test(text ?? '') || text?.length !== 2 * length)
    throw new ServiceError('malformed', { field });
  return fromHex(text);
}
