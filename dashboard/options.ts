import { CodedError, PROXY_KEEP_ALIVE_MS } from '#base';
import type { Backend } from '#crypto';
import { STREAMS_MAX_DEFAULT } from '#node/api';
import type { RelyingPartyInit } from '#node/api/openid.ts';
import type { CertificateFiles, NodeServices, Clock, Logger, SettingWatcher } from '#node/services';
import type { MailOptions } from './mail/smtp-client.ts';

/** A token bucket that refills at `perSecond` and holds at most `burst` tokens. */
export interface TokenBucketRate {
  perSecond: number;
  burst: number;
}

/**
 * The limits that scale with the number of open pages. A busy page uses a few connections besides its stream.
 * @param streamsMax the maximum number of event streams for signed-in users
 */
export const limitsForStreams = (streamsMax: number) => ({
  streamsMax,
  sessionsMax: Math.max(10_000, 2 * streamsMax),
  connectionsMax: 2_000 + 3 * streamsMax,
});

export const DEFAULT_LIMITS = {
  /** The request rate limit for one signed-in account. */
  accountRate: { perSecond: 200, burst: 1000 },
  /** The rate limit for requests without a session from one address. An IPv6 /64 counts as one address. */
  addressRate: { perSecond: 200, burst: 1000 },
  /** The rate limit for challenges, sign-ins and unlock attempts from one address. */
  signInRate: { perSecond: 20, burst: 200 },
  /** The rate limit for `person.register` transactions from one address. */
  registrationRate: { perSecond: 2, burst: 50 },
  ...limitsForStreams(STREAMS_MAX_DEFAULT),
  sessionsPerAccountMax: 16,
  /**
   * Allows two streams per session, because a reloaded page opens a new stream before the node notices that
   * the old one has closed.
   */
  streamsPerAccountMax: 32,
  /** The maximum total size of the request bodies being received at any one time. */
  bodyBytesInFlightMax: 128 * 1024 * 1024,
  /** The timeout for receiving a request's headers. */
  headersTimeoutMs: 10_000,
  /** The timeout for receiving a whole request. */
  requestTimeoutMs: 60_000,
  /** The timeout for handling one request. */
  serviceTimeoutMs: 60_000,
  /**
   * How long an idle connection stays open. It is longer than a client needs to encrypt a large batch, so that the
   * client does not reuse a connection that has just been closed.
   */
  keepAliveMs: 20_000,
};

export type DashboardLimits = typeof DEFAULT_LIMITS;

/** A response of the HTTP API, described only by values that are safe to use as metric labels. */
export interface ResponseMetric {
  /** The route pattern from ROUTES; empty for a page or an unknown path. */
  readonly route: string;
  /** The error code, for a refusal. */
  readonly code?: string;
  /** Whether the node, not the caller, is the reason for the refusal. */
  readonly isFailure?: boolean;
  /** Whether the caller asked for a part of the ledger that is about other people. */
  readonly isOutsideScope?: boolean;
  readonly durationMs: number;
}

export interface TlsOptions extends CertificateFiles {
  readonly host: string;
  readonly port: number;
}

/** The `openid` section of the node's configuration, with the secret in place of its file. */
export interface OpenIdOptions extends RelyingPartyInit {
  readonly name: string;
  readonly required: boolean;
  readonly outageHours: number;
  readonly watchDays: number;
}

/** The `staff` section of the node's configuration. */
export interface StaffOptions {
  readonly secondFactor: boolean | 'announce';
  readonly logSignIns: boolean;
  readonly outageNetworks?: readonly string[] | undefined;
  readonly standInNetworks?: readonly string[] | undefined;
}

export interface DashboardOptions {
  services: NodeServices;
  backend: Backend;
  /** Address to bind; 127.0.0.1 by default. Anything but a loopback address needs `behindProxy`. */
  host?: string;
  /** The port to listen on; 0 picks any free port. */
  port: number;
  /** Lowercase label: the page is at `http://<name>.localhost:<port>`. */
  name: string;
  /**
   * Set if the node is behind a TLS reverse proxy. Rate limits then use the last entry of X-Forwarded-For, so
   * the node must not be reachable except through the proxy.
   */
  behindProxy?: boolean;
  /** IP addresses or CIDR ranges of the institution, which get higher limits per address and a reserve of passphrase checks. */
  trustedNetworks?: readonly string[];
  /** Exact origins of applications that may use the API from a browser, with bearer tokens. */
  allowedOrigins?: readonly string[];
  /** A second listener, which terminates TLS itself. */
  tls?: TlsOptions;
  /** The node's watcher, which reports a fault of `tls`. By default the dashboard has its own. */
  settings?: SettingWatcher;
  /** The `https://host` that the proxy or `tls` serves. */
  publicOrigin?: string;
  /** The file that stores accounts' wrapped roots. If omitted, they are kept only in memory. */
  accountsFile?: string;
  /** The institution's file of local codes, which the pages apply to the results that they write. */
  localCodes?: Uint8Array | undefined;
  /** On a development network, the file in which the devnet may list accounts for the sign-in form to offer. */
  sampleAccountsFile?: string | undefined;
  /** The hex id of the account under which the institution's gateway runs. */
  gatewayAccount?: string | undefined;
  /** Settings for e-mail notifications; without them no mail is sent. */
  mail?: MailOptions;
  openid?: OpenIdOptions;
  staff?: StaffOptions | undefined;
  /** File URL of the built app, with a trailing slash; by default the output of `npm run build`. */
  assets?: URL;
  /** Called for every response. */
  answered?: (answer: ResponseMetric) => void;
  clock: Clock;
  logger: Logger;
  limits?: Partial<DashboardLimits>;
}

export interface Dashboard {
  /** Binds and serves; resolves with the bound port. */
  start(): Promise<{ port: number }>;
  /** Ends event streams and sessions, gives running requests a second to finish, and frees the port. */
  stop(): Promise<void>;
}

export const DASHBOARD_ERROR_CODES = [
  'bind-refused',
  'name-invalid',
  'origin-invalid',
  'assets-invalid',
  'assets-missing',
  'accounts-failed',
  'state',
] as const;
export type DashboardErrorCode = (typeof DASHBOARD_ERROR_CODES)[number];

/** Thrown when a dashboard cannot be created or started with the given options. */
export class DashboardError extends CodedError<DashboardErrorCode> {
  override readonly name = 'DashboardError';

  constructor(code: DashboardErrorCode, message: string, options?: ErrorOptions) {
    super(code, { message, cause: options?.cause });
  }
}

const LOOPBACK = /^(127\.\d{1,3}\.\d{1,3}\.\d{1,3}|::1|localhost)$/;
const NAME = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/**
 * The checked options.
 *
 * @throws DashboardError `bind-refused`, `name-invalid`, `origin-invalid`
 */
export function checkOptions(options: DashboardOptions): { host: string; limits: DashboardLimits } {
  const host = options.host ?? '127.0.0.1';
  if (!LOOPBACK.test(host) && options.behindProxy !== true) {
    throw new DashboardError(
      'bind-refused',
      'Without TLS, the dashboard can listen only on a loopback address. Put a TLS proxy in front of it and set behindProxy.',
    );
  }
  if (!NAME.test(options.name)) {
    throw new DashboardError('name-invalid', 'The name must be a lowercase DNS label.');
  }
  if (options.publicOrigin !== undefined) {
    const origin = URL.parse(options.publicOrigin);
    if (
      (options.behindProxy !== true && options.tls === undefined) ||
      origin?.protocol !== 'https:' ||
      origin.origin !== options.publicOrigin
    ) {
      throw new DashboardError(
        'origin-invalid',
        'publicOrigin must be an https origin, and needs a proxy or a certificate.',
      );
    }
  }
  const proxied = options.behindProxy && { keepAliveMs: PROXY_KEEP_ALIVE_MS };
  return { host, limits: { ...DEFAULT_LIMITS, ...proxied, ...options.limits } };
}
