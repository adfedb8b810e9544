import { toHex } from '#crypto';
import { firstFault, IN_PROGRESS_STATUS, PROGRESS_MEDIA_TYPE } from '#node/api';
import { ledgerReadOf, ServiceError, type NodeServices, type Clock } from '#node/services';
import type { SseHub, Subscriber } from '../server-sent-events.ts';
import type { Context } from '../context.ts';
import type { DashboardLimits } from '../options.ts';
import { authorize, type RequestedAction, type Requester } from '../security/authorize.ts';
import type { ClientKind } from '../security/allowed-hosts.ts';
import type { AddressRateLimiter } from '../security/rate-limits.ts';
import type { LogSubject, SecurityLog } from '../security/security-log.ts';
import type { BodyReader } from './body-reader.ts';
import { accountOf, decodeBase64Field, type HandlerRequest, type HandlerResponse } from './handler-types.ts';
import { bodyKindOf, requestSchemaOf, responseSchemaOf, type ApiRoute } from './schemas.ts';

/** The sender of a request, determined once before routing. */
export interface Caller {
  /** A sequence number within this process, which correlates the log lines of one request. */
  request: number;
  actor: Requester;
  client: ClientKind;
  /** The key under which the caller's IP address is rate-limited. */
  address: string;
  /** The caller's full IP address. */
  ip: string | undefined;
  /** Whether that address is in `api.trustedNetworks`. */
  isTrusted: boolean;
  token: string | undefined;
  /** The request's live session, or the reason why it ended. */
  session: Subscriber['session'];
  agent?: string | undefined;
  accept?: string | undefined;
  /** The account whose secret the request has proved, without a session. */
  proven?: Uint8Array;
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
  isAddressProven(ctx: Context): boolean;
  browserTagOf(ctx: Context): string | undefined;
  openIdCookieOf(ctx: Context): string | undefined;
}

/** Routes on which an unauthenticated caller could guess secrets. */
const SIGN_IN_ROUTES: ReadonlySet<string> = new Set([
  '/openid/authorization',
  '/openid/callback',
  '/session/challenge',
  '/unlock',
  '/unlock/evaluations',
  '/unlock/recovered',
]);

/** A request counts as advancing once it has taken this long, and this many bytes have moved for it. */
const PROGRESS_AFTER_MS = 5_000;
const PROGRESS_BYTES_MIN = 16 * 1024;

/** A handler for any route, regardless of its body type. */
export type AnyHandler = (call: HandlerRequest<never>) => HandlerResponse | Promise<HandlerResponse>;

/**
 * The pipeline of every API request: authorise, read the body within its limit, validate it, check its read
 * scope, run the handler with a deadline, and validate the response. Routes differ only in their entry in ROUTES and their handler.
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
    const parameters = ctx.params ?? {};
    const read = ledgerReadOf(route, body, parameters);
    const answer = await withDeadline(ctx, route, deps, async (signal, onProgress) => {
      if (read) {
        const { id, state } = accountOf(caller.actor);
        await deps.services.requireReadScope(id, read, { signal, isSuspended: state === 'suspended' });
      }
      const call: HandlerRequest<unknown> = {
        actor: caller.actor,
        body,
        parameters,
        token: caller.token,
        session: typeof caller.session === 'object' ? caller.session.id : undefined,
        agent: caller.agent,
        accept: caller.accept,
        client: caller.client,
        ip: caller.ip,
        provenIp: () => (deps.isAddressProven(ctx) ? caller.ip : undefined),
        host: ctx.get('Host').toLowerCase(),
        browserTag: () => deps.browserTagOf(ctx),
        openIdCookie: () => deps.openIdCookieOf(ctx),
        onProven: (account) => void (caller.proven = account),
        signal,
        onProgress,
      };
      return await (handler as (call: HandlerRequest<unknown>) => HandlerResponse | Promise<HandlerResponse>)(
        call,
      );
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

/**
 * Runs the handler until it returns, the client disconnects or the deadline passes. While it waits for a transfer
 * that advances, a client that accepts `PROGRESS_MEDIA_TYPE` is told to ask again, and so outlasts every timeout
 * on the way. For other clients, the progress postpones the deadline.
 */
async function withDeadline(
  ctx: Context,
  route: ApiRoute,
  { clock, limits }: PipelineDeps,
  run: (
    signal: AbortSignal,
    onProgress: (bytes: number) => void,
  ) => HandlerResponse | Promise<HandlerResponse>,
): Promise<HandlerResponse> {
  const controller = new AbortController();
  // Created lazily, because capturing a stack trace takes longer than everything else here.
  const late = (): ServiceError =>
    new ServiceError(route.path === '/transactions' ? 'not-committed-in-time' : 'unavailable', {
      waitedMs: limits.serviceTimeoutMs,
    });
  const { promise: ended, resolve, reject } = Promise.withResolvers<HandlerResponse>();
  const abort = (reason: ServiceError): void => {
    reject(reason);
    controller.abort(reason);
  };
  const onClose = (): void => abort(new ServiceError('unavailable', { why: 'client-gone' }));
  ctx.res.on('close', onClose);
  const startDeadline = () => clock.setTimeout(() => abort(late()), limits.serviceTimeoutMs);
  let cancel = startDeadline();
  let [moved, isOver] = [0, false];
  const startedAtMs = clock.now();
  const onProgress = (bytes: number): void => {
    moved += bytes;
    if (isOver || moved < PROGRESS_BYTES_MIN || Math.abs(clock.now() - startedAtMs) < PROGRESS_AFTER_MS)
      return;
    moved = 0;
    if (ctx.get('Accept').includes(PROGRESS_MEDIA_TYPE)) {
      resolve({ kind: 'in-progress' });
      controller.abort(new ServiceError('unavailable', { why: 'in-progress' }));
    } else {
      cancel();
      cancel = startDeadline();
    }
  };
  try {
    return await Promise.race([ended, run(controller.signal, onProgress)]);
  } catch (error) {
    // If the service failed because the request was aborted, report the abort reason instead of the service's
    // error.
    throw controller.signal.aborted && !(error instanceof ServiceError) ? controller.signal.reason : error;
  } finally {
    isOver = true;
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
      // Set before the body, or Koa guesses the type.
      ctx.res.setHeader('Content-Type', 'application/json; charset=utf-8');
      ctx.body = text;
      return;
    }
    case 'bytes':
      ctx.body = Buffer.from(answer.bytes);
      ctx.type = 'application/octet-stream';
      // Force a download under a fixed name, so that no browser tries to display it.
      ctx.set('Content-Disposition', 'attachment; filename="sealed-block.bin"');
      return;
    case 'none':
      ctx.set(answer.headers ?? {});
      ctx.status = 204;
      return;
    case 'in-progress':
      ctx.status = IN_PROGRESS_STATUS;
      ctx.body = {};
      return;
    case 'latest-events':
      return send(ctx, route, { kind: 'json', value: hub.latest(subscriberOf(ctx, caller)) }, caller, hub);
    case 'events':
      hub.attach(ctx.res, subscriberOf(ctx, caller));
      // From here on, the event hub writes to the response.
      ctx.respond = false;
      return;
  }
}

function subscriberOf(ctx: Context, { actor, address, isTrusted, session }: Caller): Subscriber {
  const isApproved = actor.kind === 'account' && actor.account.state !== 'pending';
  return {
    account: accountKey(actor),
    approvedAccount: isApproved ? accountKey(actor) : undefined,
    address,
    isTrusted,
    session,
    isQuiet: ctx.query['quiet'] !== undefined,
    afterHeight: Number(ctx.get('Last-Event-ID')) || 0,
  };
}

/** The rate-limit key of an account. */
export function accountKey(actor: Requester): string | undefined {
  return actor.kind === 'account' ? toHex(actor.account.id) : undefined;
}

/** The subject of a log line, as far as it is known. */
export function logSubject({ request, address, ip, actor, proven }: Caller): LogSubject {
  return { request, address, ip, proven, account: actor.kind === 'account' ? actor.account.id : undefined };
}
