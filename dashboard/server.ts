import type { IncomingMessage, RequestListener } from 'node:http';
import Router from '@koa/router';
import Koa from 'koa';
import type { DefaultState, Next } from 'koa';
import { fromHex } from '#crypto';
import { API_PREFIX, ROUTES, type NodeStatus } from '#node/api';
import { SAMPLE_ACCOUNTS_PATH } from '#node/api/sample-accounts.ts';
import {
  GatewayRelay,
  OUTSIDE_SCOPE,
  ServiceError,
  SettingWatcher,
  throttle,
  type NodeServices,
  type Logger,
} from '#node/services';
import { GuestCredentials } from './accounts/guest-credentials.ts';
import { GuestLists } from './accounts/guest-list.ts';
import { LegacyWrapMigration } from './accounts/legacy-wrap-migration.ts';
import { countPendingPassphrases } from './accounts/pilot-passphrases.ts';
import { EncryptedViewCache } from './accounts/view-cache.ts';
import { WrapStore } from './accounts/wrap-store.ts';
import { BodyReader } from './api/body-reader.ts';
import { unlessCatchingUp } from './api/catching-up.ts';
import { describeFailure, HttpError, toErrorResponse } from './api/errors.ts';
import { createHandlers } from './api/handlers.ts';
import { openApiDocument } from './api/openapi.ts';
import { accountKey, handleApiRequest, logSubject, type AnyHandler, type Caller } from './api/pipeline.ts';
import { allowedMethods, routeKey } from './api/schemas.ts';
import {
  ASSETS_PREFIX,
  loadAssets,
  MISSING_PAGE,
  readSampleAccounts,
  sendAsset,
  SERVICE_WORKER_PATH,
  type Assets,
} from './assets.ts';
import type { Context, HttpFields, Middleware } from './context.ts';
import { SseHub } from './server-sent-events.ts';
import { closeGracefully, createHttpServer, startListening } from './http-listener.ts';
import { MailNotifier, type MailMetrics } from './mail/mail-notifier.ts';
import { UnusedAddresses } from './mail/unused-addresses.ts';
import { isStillAdmitted } from './openid/admission.ts';
import { OPENID_COOKIE } from './openid/cookie.ts';
import { OpenIdProvider } from './openid/provider.ts';
import {
  checkOptions,
  DashboardError,
  type Dashboard,
  type DashboardLimits,
  type DashboardOptions,
  type ResponseMetric,
} from './options.ts';
import { isApprovedStaff, isCurrentSessionKey } from './security/authorize.ts';
import { Challenges } from './security/challenges.ts';
import { FailingRoutes } from './failing-routes.ts';
import { admitApplication, answerPreflight } from './security/cors.ts';
import { securityHeaders, type ResponseKind } from './security/headers.ts';
import {
  AllowedHosts,
  isCrossOriginRequest,
  isFromBrowser,
  isUnsafeMethod,
  type ClientKind,
} from './security/allowed-hosts.ts';
import { KnownBrowsers } from './security/known-browsers.ts';
import { PassphraseBudget } from './security/passphrase-budget.ts';
import { answerProbe, isProbe } from './security/probe-answer.ts';
import { AddressProof } from './security/proven-address.ts';
import { addressKey, AddressRateLimiter, RateLimiter } from './security/rate-limits.ts';
import { SecurityLog } from './security/security-log.ts';
import { plainCookie, readCookie, readSessionToken, Sessions, type Admission } from './security/sessions.ts';
import { networkMatcher } from './security/trusted-networks.ts';
import { startTlsListener, type TlsListener } from './tls-listener.ts';

/** How long a rejected request body is drained. It is enough for 100 MB on a hospital's own network. */
const READ_ON_MS = 10_000;
/**
 * Minimum interval between checks of the event streams' sessions. New blocks trigger these checks, and there
 * may be dozens of blocks a second. Ordinary requests always check their own session.
 */
const END_PAUSE_MS = 250;
/** A client that leaves within this time has cancelled its request. A later one may have given up on the node. */
const CANCELLED_WITHIN_MS = 5_000;

interface NodeDashboard extends Dashboard {
  /** The node's status, including the HTTP server's own fields. */
  readonly status: () => NodeStatus;
  /** Undefined if no mail server is configured. */
  readonly mailFigures: () => MailMetrics | undefined;
}

/**
 * Creates a node's HTTP server, with the API, live events and the app.
 *
 * @throws DashboardError `bind-refused`, `name-invalid` or `origin-invalid` for options that cannot be served
 * safely
 */
export function createDashboard(options: DashboardOptions): NodeDashboard {
  const { host, limits } = checkOptions(options);
  let running: { router: RequestRouter; stop(): Promise<void> } | undefined;
  let isStarting = false;
  return {
    status: () => running?.router.status() ?? options.services.status(),
    mailFigures: () => running?.router.notifier?.figures,
    start: async () => {
      if (running !== undefined || isStarting)
        throw new DashboardError('state', 'The dashboard is already running.');
      isStarting = true;
      try {
        const router = new RequestRouter(options, limits);
        const { port, stop } = await openListeners(options, { host, limits, router });
        running = { router, stop };
        options.logger.info({ port }, 'dashboard-started');
        return { port };
      } finally {
        isStarting = false;
      }
    },
    stop: async () => {
      if (running === undefined) return;
      const { router, stop } = running;
      running = undefined;
      router.endStreams();
      await stop();
      await router.close();
      options.logger.info({}, 'dashboard-stopped');
    },
  };
}

/**
 * Opens a plain HTTP listener for this machine or a proxy, and a TLS listener if `tls` is set. Both use the same
 * router.
 */
async function openListeners(
  options: DashboardOptions,
  { host, limits, router }: { host: string; limits: DashboardLimits; router: RequestRouter },
): Promise<{ port: number; stop(): Promise<void> }> {
  const { clock, tls } = options;
  const init = { ...options, limits, handle: router.listener(), headers: router.headersOf('data') };
  const plain = createHttpServer(init.handle, limits, init.headers);
  const port = await startListening(plain, host, options.port);
  router.open(port);
  const secure = tls && (await startTlsListener({ ...init, tls, settings: router.settings }));
  router.certificate = () => secure?.certificate();
  const stop = async () => void (await Promise.all([secure?.stop(), closeGracefully(plain, clock)]));
  return { port, stop };
}

/** The state of one request: its sender and its matched route. */
interface RequestState {
  route: string;
  caller: Caller;
}

/** The state that lasts as long as the server: tables, limits and routes. */
class RequestRouter {
  readonly settings: SettingWatcher;
  readonly #options: DashboardOptions;
  readonly #limits: DashboardLimits;
  readonly #sessions: Sessions;
  readonly #hub: SseHub;
  readonly #wraps: WrapStore;
  readonly #views: EncryptedViewCache;
  readonly #budget: PassphraseBudget;
  readonly #legacyWraps: LegacyWrapMigration;
  readonly #guests: GuestCredentials;
  readonly #guestLists: GuestLists;
  readonly #addressProof: AddressProof;
  readonly #provider: OpenIdProvider | undefined;
  /** Undefined when the app was not built. */
  readonly #assets: Assets | undefined;
  readonly #accounts: RateLimiter;
  readonly #addresses: AddressRateLimiter;
  readonly #isTrusted: (ip: string | undefined) => boolean;
  readonly #log: SecurityLog;
  readonly #failing: FailingRoutes;
  readonly #states = new WeakMap<IncomingMessage, RequestState>();
  readonly #dataHeaders: Map<string, string>;
  /** See `NodeDashboard`. */
  certificate: TlsListener['certificate'] = () => undefined;
  #requests = 0;
  /** The origin of the pages, once the port is known. */
  #url = '';
  #hosts: AllowedHosts | undefined;
  #unsubscribe: (() => void) | undefined;
  #kept: ReturnType<NodeServices['startPeerBackup']> | undefined;
  #unusedAddresses: UnusedAddresses | undefined;
  notifier: MailNotifier | undefined;

  constructor(options: DashboardOptions, limits: DashboardLimits) {
    const { services, backend, clock, logger } = options;
    this.settings = options.settings ?? new SettingWatcher(options);
    this.#options = options;
    this.#failing = new FailingRoutes(clock);
    this.#limits = limits;
    this.#dataHeaders = new Map(Object.entries(this.headersOf('data')));
    this.#sessions = new Sessions(backend, clock, limits);
    this.#hub = new SseHub({ services, failing: this.#failing, clock, logger, limits });
    this.#log = new SecurityLog(
      logger,
      clock,
      backend.random(32),
      (id) => options.staff?.logSignIns === true && isApprovedStaff(services.account(id)),
    );
    this.#sessions.onEnd = (id, isClosed) => this.#hub.sessionEnded(id, isClosed);
    this.#hub.onWatch = (id, isWatched) => this.#sessions.watch(id, isWatched);
    this.#sessions.onReplace = (id, next) => this.#hub.sessionReplaced(id, next);
    this.#assets = assetsOf(logger, options.assets);
    this.#wraps = new WrapStore(
      options.accountsFile ?? ':memory:',
      backend.random(32),
      () => clock.now(),
      services.reportDamage,
    );
    this.#budget = new PassphraseBudget(options.trustedNetworks ?? [], clock);
    this.#legacyWraps = new LegacyWrapMigration({ ...options, wraps: this.#wraps, budget: this.#budget });
    this.#guests = new GuestCredentials({ ...options, wraps: this.#wraps, sessions: this.#sessions });
    this.#views = new EncryptedViewCache(options.accountsFile);
    this.#provider = options.openid && new OpenIdProvider(options.openid, options, this.#sessions);
    this.#guestLists = new GuestLists({
      services,
      wraps: this.#wraps,
      provider: this.#provider,
      staff: options.staff,
      url: () => this.#url,
      clock,
    });
    this.#addressProof = new AddressProof(options);
    this.#accounts = new RateLimiter(limits.accountRate, clock);
    this.#addresses = new AddressRateLimiter(limits.addressRate, clock);
    this.#isTrusted = networkMatcher(options.trustedNetworks ?? []);
  }

  open(port: number): void {
    const { name, host, publicOrigin, services, mail, accountsFile = ':memory:' } = this.#options;
    this.#hosts = new AllowedHosts({ name, host, port, publicOrigin });
    this.#hub.start();
    this.#legacyWraps.start();
    this.#guests.start();
    this.#provider?.monitor.start();
    const url = publicOrigin ?? `http://${name}.localhost:${port}`;
    this.#url = url;
    services.standInFeed.serve(this.#guestLists);
    services.standIn.serve((networks) => {
      if (services.status().pages?.fault !== undefined) return undefined;
      const trustsNetworks = networks.every((network) => this.#isTrusted(network.split('/')[0]));
      return { url, knowsAddresses: this.#addressProof.isPossible, trustsNetworks };
    });
    const onAddressChange = (person: Uint8Array): void => this.#wraps.pages.addressChanged(person);
    const mailInit = { ...this.#options, file: accountsFile, url, onAddressChange };
    if (mail) this.notifier = new MailNotifier({ ...mailInit, options: mail });
    else this.#unusedAddresses = new UnusedAddresses(mailInit);
    this.#kept = services.startPeerBackup(this.#wraps.pages);
    this.#wraps.pages.onChange(() => this.#kept?.changed());
    const endSessions = throttle(this.#options.clock, END_PAUSE_MS, () => this.#endSessions());
    this.#unsubscribe = services.onEvent((event) => {
      if (event.kind === 'block') this.#views.expire(event.block.timeMs);
      if (event.kind === 'block' && event.block.transactions > 0) endSessions();
    });
  }

  endStreams(): void {
    this.#hub.stop();
  }

  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#hub.stop();
    this.#failing.stop();
    this.#sessions.endAll();
    this.#legacyWraps.stop();
    this.#guests.stop();
    this.#options.services.standInFeed.serve(undefined);
    this.#options.services.standIn.serve(undefined);
    this.#kept?.end();
    this.#wraps.close();
    this.#views.close();
    this.#unusedAddresses?.stop();
    await Promise.all([this.notifier?.stop(), this.#provider?.monitor.stop()]);
  }

  status(): NodeStatus {
    const certificate = this.certificate();
    const { services, staff } = this.#options;
    const own = services.status();
    const status = {
      // The certificate that the node has seen at its public address takes precedence.
      ...(certificate && {
        certificateStartsAtMs: certificate.startsAtMs,
        certificateExpiresAtMs: certificate.expiresAtMs,
      }),
      ...own,
      ...this.settings.status,
      ...(own.pilot && {
        pilot: { ...own.pilot, passphrases: countPendingPassphrases({ services, staff }, this.#wraps) },
      }),
      ...(this.notifier && { urgentMail: this.notifier.urgentMail, mailServer: this.notifier.mailServer }),
      ...(this.#provider && { staffSignIn: this.#provider.monitor.status }),
    };
    return this.#failing.addTo(status);
  }

  listener(): RequestListener {
    const handle = this.#application().callback();
    return (request, response) => void handle(request, response);
  }

  /** Includes Strict-Transport-Security if the node is known to be served over TLS. */
  headersOf(kind: ResponseKind): Readonly<Record<string, string>> {
    return securityHeaders(kind, { isHttps: this.#options.publicOrigin !== undefined });
  }

  #application(): Koa<DefaultState, HttpFields> {
    const app = new Koa<DefaultState, HttpFields>();
    // Koa would otherwise print the stream errors caused by a client that disconnects.
    app.on('error', (error: unknown) =>
      this.#options.logger.debug(describeFailure(error), 'connection-failed'),
    );
    app.use((ctx, next) => this.#answerErrors(ctx, next));
    app.use(async (ctx, next) => {
      const client = this.#checkOrigin(ctx);
      this.#addressProof.observe(ctx.req, this.#hosts?.originOf(ctx.headers.host));
      if (client === 'application') {
        admitApplication(ctx);
        // Preflights are not rate-limited: they carry no token, so a signed-in user's requests would count
        // against the IP address.
        if (ctx.method === 'OPTIONS') return answerPreflight(ctx);
      }
      const caller = this.#callerOf(ctx, client);
      this.#stateOf(ctx.req).caller = caller;
      const account = accountKey(caller.actor);
      if (account === undefined) this.#addresses.enforce(caller);
      else this.#accounts.enforce(account);
      if (isProbe(ctx)) {
        const { behindProxy } = this.#options;
        return answerProbe(ctx, {
          isPlain: this.#isPlain(ctx),
          behindProxy,
          forwarded: forwardedFor(ctx.req),
        });
      }
      await next();
      const cookie = ctx.res.getHeader('Set-Cookie');
      if (typeof cookie === 'string' && this.#isPlain(ctx)) ctx.set('Set-Cookie', plainCookie(cookie));
    });
    app.use(this.#apiRoutes());
    app.use((ctx) => this.#servePage(ctx));
    return app;
  }

  #apiRoutes(): Middleware {
    const { services, backend, clock } = this.#options;
    const limits = this.#limits;
    const browsers = new KnownBrowsers(this.#wraps.browserKey, clock);
    const handlers = createHandlers({
      localCodes: this.#options.localCodes,
      gateway: new GatewayRelay(this.#options.gatewayAccount, clock),
      services,
      backend,
      challenges: new Challenges(backend, clock),
      sessions: this.#sessions,
      wraps: this.#wraps,
      legacyWraps: this.#legacyWraps,
      guests: this.#guests,
      guestLists: this.#guestLists,
      budget: this.#budget,
      browsers,
      views: this.#views,
      provider: this.#provider,
      staff: this.#options.staff,
      clock,
      status: () => this.status(),
      notifier: () => this.notifier,
      addresses: () => this.notifier ?? this.#unusedAddresses,
      openApi: () => openApiDocument(services.status().version),
    });
    const deps = {
      services,
      clock,
      limits,
      hub: this.#hub,
      bodies: new BodyReader(limits.bodyBytesInFlightMax),
      signIns: new AddressRateLimiter(limits.signInRate, clock),
      registrations: new AddressRateLimiter(limits.registrationRate, clock),
      log: this.#log,
      isAddressProven: (ctx: Context) =>
        this.#addressProof.covers(ctx.req, this.#hosts?.originOf(ctx.headers.host)),
      browserTagOf: (ctx: Context) => browsers.tagIn(ctx.headers.cookie, { isPlain: this.#isPlain(ctx) }),
      openIdCookieOf: (ctx: Context) =>
        readCookie(ctx.headers.cookie, OPENID_COOKIE, { isPlain: this.#isPlain(ctx) }),
    };
    const router = new Router<DefaultState, HttpFields>({
      prefix: API_PREFIX,
      sensitive: true,
      strict: true,
    });
    /** Most routes have no parameters, so look them up directly instead of trying every pattern. */
    const plain = new Map<string, (ctx: Context) => Promise<void>>();
    for (const route of ROUTES) {
      const handler = handlers[routeKey(route)] as AnyHandler;
      const answer = (ctx: Context): Promise<void> => {
        const state = Object.assign(this.#stateOf(ctx.req), { route: routeKey(route) });
        return unlessCatchingUp(services, route, () =>
          handleApiRequest(ctx, route, handler, state.caller, deps),
        );
      };
      if (route.path.includes(':')) router.register(route.path, [route.method], answer);
      else plain.set(`${route.method} ${API_PREFIX}${route.path}`, answer);
    }
    const routes = router.routes() as Middleware;
    return async (ctx, next) => {
      const answer = plain.get(`${ctx.method} ${ctx.path}`);
      if (answer !== undefined) return await answer(ctx);
      const methods = allowedMethods(ctx.path);
      // HEAD is refused too: the router would run the GET handler, and an event stream never ends.
      if (methods.length > 0 && !methods.includes(ctx.method)) {
        throw new HttpError('method-refused', {}, { Allow: methods.join(', ') });
      }
      await routes(ctx, next);
    };
  }

  async #answerErrors(ctx: Context, next: Next): Promise<void> {
    ctx.res.setHeaders(this.#dataHeaders);
    const { request } = this.#stateOf(ctx.req).caller;
    const startedAtMs = this.#options.clock.now();
    let refusal: Pick<ResponseMetric, 'code' | 'isFailure' | 'isOutsideScope'> = {};
    try {
      await next();
    } catch (error) {
      const answer = toErrorResponse(error);
      if (answer.status === 500)
        this.#options.logger.error({ request, ...describeFailure(error) }, 'request-failed');
      const { route, caller } = this.#stateOf(ctx.req);
      const { code, facts } = answer.body.error;
      const isCancelled =
        facts?.['why'] === 'client-gone' && this.#options.clock.now() - startedAtMs < CANCELLED_WITHIN_MS;
      const isFailure = answer.status >= 500 && code !== 'quota-reached' && !isCancelled;
      const isOutsideScope = facts?.['reason'] === OUTSIDE_SCOPE;
      refusal = { code, isFailure, ...(isOutsideScope && { isOutsideScope }) };
      const logged = { route, status: answer.status, code, ...(isOutsideScope && { reason: OUTSIDE_SCOPE }) };
      this.#log.refused(logged, logSubject(caller));
      ctx.set(this.headersOf('data'));
      ctx.set(answer.headers);
      this.#readOn(ctx.req);
      ctx.status = answer.status;
      ctx.body = JSON.stringify(answer.body);
      ctx.type = 'application/json; charset=utf-8';
    }
    const durationMs = this.#options.clock.now() - startedAtMs;
    const answered = { route: this.#stateOf(ctx.req).route, durationMs, ...refusal };
    this.#failing.answered(answered);
    this.#options.answered?.(answered);
    this.#options.logger.debug(
      { request, method: ctx.method, status: ctx.status, durationMs },
      'request-answered',
    );
  }

  /**
   * Briefly drains and discards the body, because proxies and many clients read the response only after
   * sending everything.
   */
  #readOn(request: IncomingMessage): void {
    if (request.complete) return;
    const cancel = this.#options.clock.setTimeout(() => request.destroy(), READ_ON_MS);
    request.once('close', cancel).resume();
  }

  /** The state of a request, which initially holds only its number and its address. */
  #stateOf(request: IncomingMessage): RequestState {
    const known = this.#states.get(request);
    if (known !== undefined) return known;
    this.#requests += 1;
    const ip = this.#addressOf(request);
    const caller: Caller = {
      request: this.#requests,
      actor: { kind: 'stranger' },
      client: 'program',
      address: addressKey(ip),
      ip,
      isTrusted: this.#isTrusted(ip),
      token: undefined,
      session: undefined,
    };
    const state = { route: '', caller };
    this.#states.set(request, state);
    return state;
  }

  /**
   * Rejects foreign hosts and origins before anything else in the request is trusted, and returns the kind of
   * client.
   */
  #checkOrigin(ctx: Context): ClientKind {
    const hosts = ctx.req.headersDistinct['host'] ?? [];
    const origin = hosts.length === 1 ? this.#hosts?.originOf(hosts[0]) : undefined;
    if (origin === undefined) throw new HttpError('host-refused');
    if (!(ctx.req.url ?? '').startsWith('/')) throw new ServiceError('malformed', { field: 'target' });
    const isPage = !ctx.path.startsWith(`${API_PREFIX}/`);
    if (!isCrossOriginRequest({ headers: ctx.headers, method: ctx.method, isPage, origin }))
      return isFromBrowser(ctx.headers) ? 'page' : 'program';
    if (!isPage && this.#options.allowedOrigins?.includes(ctx.get('Origin')) === true) return 'application';
    throw new HttpError('origin-refused');
  }

  /** Whether the request uses plain HTTP, which is served only to this machine. */
  #isPlain(ctx: Context): boolean {
    return this.#hosts?.originOf(ctx.headers.host)?.startsWith('http:') === true;
  }

  #callerOf(ctx: Context, client: ClientKind): Caller {
    const presented = readSessionToken(ctx.headers, { isPlain: this.#isPlain(ctx) });
    const session = presented === undefined ? undefined : 'ended';
    const stranger: Caller = {
      ...this.#stateOf(ctx.req).caller,
      client,
      session,
      agent: ctx.get('User-Agent'),
      accept: ctx.get('Accept'),
    };
    if (presented === undefined) return stranger;
    // Browsers always send the origin of an unsafe request, so a cookie without it is ignored.
    if (presented.from === 'cookie' && isUnsafeMethod(ctx.method) && client !== 'page') return stranger;
    const live = this.#sessions.use(presented.token);
    if (live === undefined)
      return this.#sessions.wasClosed(presented.token) ? { ...stranger, session: 'closed' } : stranger;
    const account = this.#options.services.account(fromHex(live.account));
    if (
      account === undefined ||
      !isCurrentSessionKey(account, live.binding) ||
      !isStillAdmitted(this.#options.services, account, live.admission)
    ) {
      this.#sessions.endUnless((id, ...rest) => id !== live.account || this.#mayHold(id, ...rest));
      return { ...stranger, session: 'closed' };
    }
    const { token } = presented;
    const state = live.admission.toObject ? 'suspended' : account.state;
    return {
      ...stranger,
      actor: { kind: 'account', account: { ...account, state } },
      token,
      session: { id: live.id },
    };
  }

  #addressOf(request: IncomingMessage): string | undefined {
    return (this.#options.behindProxy ? forwardedFor(request) : undefined) ?? request.socket.remoteAddress;
  }

  #endSessions(): void {
    this.#sessions.endUnless((...held) => this.#mayHold(...held));
  }

  #mayHold(id: string, binding: string, admission: Admission): boolean {
    const account = this.#options.services.account(fromHex(id));
    return (
      account !== undefined &&
      isCurrentSessionKey(account, binding) &&
      isStillAdmitted(this.#options.services, account, admission)
    );
  }

  #servePage(ctx: Context): void {
    if (ctx.path.startsWith(`${API_PREFIX}/`)) throw new ServiceError('not-found');
    if (isUnsafeMethod(ctx.method)) throw new HttpError('method-refused', {}, { Allow: 'GET, HEAD' });
    const { sampleAccountsFile } = this.#options;
    if (ctx.path === SAMPLE_ACCOUNTS_PATH && sampleAccountsFile !== undefined)
      return sendAsset(ctx, 200, readSampleAccounts(sampleAccountsFile));
    const assets = this.#assets;
    const file = assets?.files.get(ctx.path);
    if (file !== undefined) {
      ctx.set(this.headersOf(ctx.path.startsWith('/assets/worker.') ? 'key-worker' : 'asset'));
      return sendAsset(ctx, 200, file);
    }
    if (ctx.path.startsWith(ASSETS_PREFIX)) throw new ServiceError('not-found');
    if (ctx.path === SERVICE_WORKER_PATH && assets !== undefined) {
      ctx.set(this.headersOf('service-worker'));
      return sendAsset(ctx, 200, assets.serviceWorker);
    }
    ctx.set(this.headersOf('page'));
    if (assets === undefined) return sendAsset(ctx, 503, MISSING_PAGE);
    // The app shows its own "not found" page, in the reader's language.
    sendAsset(ctx, assets.isPage(ctx.path) ? 200 : 404, assets.page);
  }
}

/** The last entry of X-Forwarded-For, which a proxy writes. Earlier ones come from the client and are untrusted. */
function forwardedFor(request: IncomingMessage): string | undefined {
  const forwarded = request.headersDistinct['x-forwarded-for']?.at(-1)?.split(',').at(-1)?.trim();
  // Some proxies append the client's port.
  return forwarded?.replace(/^(?:([\d.]+)|\[(.+)\])(?::\d+)?$/, '$1$2');
}

/** A node whose app was not built still serves its API. */
function assetsOf(logger: Logger, directory: URL | undefined): Assets | undefined {
  try {
    return loadAssets(directory);
  } catch (error) {
    if (!(error instanceof DashboardError) || error.code !== 'assets-missing') throw error;
    logger.error({ code: error.code, run: 'npm run build' }, 'dashboard-not-built');
    return undefined;
  }
}
