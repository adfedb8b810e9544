import type { Context } from 'koa';
import { toHex } from '#crypto';
import { firstFault } from '#node/api';
import { ServiceError, type NodeServices, type Clock } from '#node/services';
import type { SseHub, Subscriber } from '../server-sent-events.ts';
import type { DashboardLimits } from '../options.ts';
import { authorize, type RequestedAction, type Requester } from '../security/authorize.ts';
import type { ClientKind } from '../security/allowed-hosts.ts';
import type { AddressRateLimiter } from '../security/rate-limits.ts';
import type { LogSubject, SecurityLog } from '../security/security-log.ts';
import type { BodyReader } from './body-reader.ts';
import { decodeBase64Field, type HandlerRequest, type HandlerResponse } from './handler-types.ts';
import { bodyKindOf, requestSchemaOf, responseSchemaOf, type ApiRoute } from './schemas.ts';

/** Who sent a request, found out once for every request, before any route. */
export interface Caller {
  /** Counts up with the requests of this process: joins the lines that a log has of one. */
  request: number;
  actor: Requester;
  client: ClientKind;
  /** The key under which limits count the address. */
  address: string;
  /** The whole IP address. */
  ip: string | undefined;
  /** Whether that address is in `api.trustedNetworks`. */
  isTrusted: boolean;
  token: string | undefined;
  /** The live session that it came with, or what became of that session. */
  session: Subscriber['session'];
  agent?: string | undefined;
  accept?: string | undefined;
}

export interface PipelineDeps {
  services: NodeServices;
  clock: Clock;
  limits: DashboardLimits;
  bodies: BodyReader;
  hub: SseHub;
  signIns: AddressRateLimiter;
  registrations: AddressRateLimiter;
  log: SecurityLog;
  browserTagOf(ctx: Context): string | undefined;
  openIdCookieOf(ctx: Context): string | undefined;
}

/** Where somebody without a session tries secrets. */
const SIGN_IN_ROUTES: ReadonlySet<string> = new Set([
  '/openid/authorization',
  '/openid/callback',
  '/session/challenge',
  '/unlock',
  '/unlock/evaluations',
  '/unlock/recovered',
]);

/** A handler of one route, whichever its body. */
export type AnyHandler = (call: HandlerRequest<never>) => HandlerResponse | Promise<HandlerResponse>;

/**
 * The way of every request of the API: access, body under its limit, shape, handler under a deadline, shape of the
 * answer. Routes differ in their row of ROUTES and their handler only.
 */
export async function handleApiRequest(
  ctx: Context,
  route: ApiRoute,
  handler: AnyHandler,
  caller: Caller,
  deps: PipelineDeps,
): Promise<void> {
  if (route.path === '/session' && route.method === 'POST') deps.signIns.enforce(caller);
  if (SIGN_IN_ROUTES.has(route.path)) deps.signIns.enforce(caller);
  if (route.access !== 'register-or-session') enforce(caller.actor, { access: route.access });
  const received = await deps.bodies.receive(ctx.req, bodyKindOf(route));
  try {
    const body = checked(route, received.value);
    if (route.access === 'register-or-session') enforceTransaction(body, caller, deps);
    const parameters: unknown = ctx['params'];
    const answer = await withDeadline(ctx, route, deps, (signal) => {
      const call: HandlerRequest<unknown> = {
        actor: caller.actor,
        body,
        parameters: parameters as Record<string, string>,
        token: caller.token,
        session: typeof caller.session === 'object' ? caller.session.id : undefined,
        agent: caller.agent,
        accept: caller.accept,
        client: caller.client,
        ip: caller.ip,
        host: ctx.get('Host').toLowerCase(),
        browserTag: () => deps.browserTagOf(ctx),
        openIdCookie: () => deps.openIdCookieOf(ctx),
        signal,
      };
      return (handler as (call: HandlerRequest<unknown>) => HandlerResponse | Promise<HandlerResponse>)(call);
    });
    if ('event' in answer && answer.event !== undefined) deps.log.note(answer.event, logSubject(caller));
    send(ctx, route, answer, caller, deps.hub);
  } finally {
    received.release();
  }
}

function enforce(actor: Requester, action: RequestedAction): void {
  const decision = authorize(actor, action);
  if (!decision.allowed) throw new ServiceError(decision.code, decision.facts);
}

function enforceTransaction(body: unknown, caller: Caller, deps: PipelineDeps): void {
  const { transaction } = body as { transaction: string };
  const described = deps.services.describe(decodeBase64Field(transaction, 'transaction'));
  enforce(caller.actor, { access: 'register-or-session', transaction: described });
  if (caller.actor.kind === 'stranger') deps.registrations.enforce(caller);
}

function checked(route: ApiRoute, value: unknown): unknown {
  const schema = requestSchemaOf(route);
  if (schema === undefined) return undefined;
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const { path, problem } = firstFault(result.error);
  throw new ServiceError('malformed', { field: path.join('.'), problem });
}

/** Runs the handler until it answers, the client goes away, or its time is over. */
async function withDeadline(
  ctx: Context,
  route: ApiRoute,
  { clock, limits }: PipelineDeps,
  run: (signal: AbortSignal) => HandlerResponse | Promise<HandlerResponse>,
): Promise<HandlerResponse> {
  const controller = new AbortController();
  // Made when it is needed: an error notes where it was made, which takes longer than all else here.
  const late = (): ServiceError =>
    new ServiceError(route.path === '/transactions' ? 'not-committed-in-time' : 'unavailable', {
      waitedMs: limits.serviceTimeoutMs,
    });
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const abort = (reason: ServiceError): void => {
    reject(reason);
    controller.abort(reason);
  };
  const onClose = (): void => abort(new ServiceError('unavailable', { why: 'client-gone' }));
  ctx.res.on('close', onClose);
  const cancel = clock.setTimeout(() => abort(late()), limits.serviceTimeoutMs);
  try {
    return await Promise.race([run(controller.signal), aborted]);
  } catch (error) {
    // A service that gave up because we told it to has no better reason than ours.
    throw controller.signal.aborted && !(error instanceof ServiceError) ? controller.signal.reason : error;
  } finally {
    cancel();
    ctx.res.removeListener('close', onClose);
  }
}

function send(ctx: Context, route: ApiRoute, answer: HandlerResponse, caller: Caller, hub: SseHub): void {
  switch (answer.kind) {
    case 'json': {
      const schema = responseSchemaOf(route);
      const text = JSON.stringify(schema === undefined ? answer.value : schema.parse(answer.value));
      if (answer.headers !== undefined) ctx.set(answer.headers);
      // Before the body, or Koa guesses one.
      ctx.res.setHeader('Content-Type', 'application/json; charset=utf-8');
      ctx.body = text;
      return;
    }
    case 'bytes':
      ctx.body = Buffer.from(answer.bytes);
      ctx.type = 'application/octet-stream';
      // Whoever is led to open it gets a file with a name of ours, and no browser tries to show it.
      ctx.set('Content-Disposition', 'attachment; filename="sealed-block.bin"');
      return;
    case 'none':
      ctx.set(answer.headers ?? {});
      ctx.status = 204;
      return;
    case 'latest-events':
      return send(ctx, route, { kind: 'json', value: hub.latest(subscriberOf(ctx, caller)) }, caller, hub);
    case 'events':
      hub.attach(ctx.res, subscriberOf(ctx, caller));
      // From here on the hub writes to the response.
      ctx.respond = false;
      return;
  }
}

function subscriberOf(ctx: Context, { actor, address, isTrusted, session }: Caller): Subscriber {
  const isApproved = actor.kind === 'account' && actor.account.state !== 'pending';
  return {
    approvedAccount: isApproved ? accountKey(actor) : undefined,
    address,
    isTrusted,
    session,
    afterHeight: Number(ctx.get('Last-Event-ID')) || 0,
  };
}

/** The key under which limits count an account. */
export function accountKey(actor: Requester): string | undefined {
  return actor.kind === 'account' ? toHex(actor.account.id) : undefined;
}

/** Whom a line of the log is about, as far as it is known. */
export function logSubject({ request, address, actor }: Caller): LogSubject {
  return { request, address, account: actor.kind === 'account' ? actor.account.id : undefined };
}
