/**
 * Health and metrics endpoints of a FHIR server or a gateway, on a separate port and with the same paths as a
 * node. They contain no patient data.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { collectDefaultMetrics, Counter, Gauge, Registry } from '@prometheus-io/client';
import { HOUR_MS } from '#base';
import { readAccountHead, type PhrClient } from '#client/sdk';
import { LocalServer } from '../local-server.ts';

const CONNECTIONS_MAX = 16;
const REQUEST_TIMEOUT_MS = 10_000;
/** Timeout for the query to the node. It is shorter than Prometheus's default scrape timeout. */
const NODE_ANSWER_MS_MAX = 5_000;
/** Default metrics that break Prometheus's naming rules, by ending in the name of a type or in a counter's suffix. */
const MISNAMED_DEFAULTS = [
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
  'nodejs_eventloop_utilization_histogram',
  'nodejs_eventloop_utilization_summary',
];

/**
 * A metric whose name ends in `_total` is a counter. A metric with a label returns one value for each label
 * value.
 */
export type Metric =
  | readonly [name: string, help: string, read: () => number]
  | readonly [name: string, help: string, read: () => Readonly<Record<string, number>>, label: string];

/** A server component that reports metrics and problems. */
export interface Monitored {
  metrics(): readonly Metric[];
  /** A failure makes the server not ready. */
  problems(): { readonly state: 'failed' | 'warning'; readonly text: string }[];
}

interface MetricsServerInit {
  /** By default `fhir`. */
  readonly kind?: 'fhir' | 'gateway';
  readonly host: string | undefined;
  readonly port: number;
  /** Absent while the server waits for its node, and so has not started. */
  readonly client?: PhrClient;
  /** Set for a server that writes only as enrolled devices. It has no client, and its readiness does not cover the node. */
  readonly hasNoAccount?: boolean;
  readonly parts: readonly Monitored[];
}

export class MetricsServer extends LocalServer {
  readonly #init: MetricsServerInit;
  readonly #registry = new Registry();
  readonly #ready: Gauge;
  /** Concurrent requests share one query to the node. */
  #asking: Promise<string | undefined> | undefined;

  constructor(init: MetricsServerInit) {
    super({ ...init, connectionsMax: CONNECTIONS_MAX, requestTimeoutMs: REQUEST_TIMEOUT_MS });
    this.#init = init;
    const register = this.#registry;
    // The sampler of the event loop's utilization cannot be turned off, so it runs rarely.
    collectDefaultMetrics({ register, eventLoopUtilizationTimeout: HOUR_MS });
    for (const name of MISNAMED_DEFAULTS) register.removeSingleMetric(name);
    this.#ready = new Gauge({
      name: `phr_${init.kind ?? 'fhir'}_ready`,
      help: '1 while /readyz answers 200',
      registers: [register],
    });
    registerMetrics(register, [
      [
        `phr_${init.kind ?? 'fhir'}_waiting`,
        '1 while the server waits for its node in order to start',
        () => Number(init.client === undefined && !init.hasNoAccount),
      ],
    ]);
    for (const part of init.parts) registerMetrics(register, part.metrics());
  }

  protected async serve({ method, url }: IncomingMessage, response: ServerResponse): Promise<void> {
    const isRead = method === 'GET' || method === 'HEAD';
    const [status, type, body] = isRead
      ? await this.#answer(url?.split('?')[0]).catch(
          () => [500, 'text/plain', 'the state could not be read\n'] as const,
        )
      : [405, 'text/plain', 'GET only\n'];
    response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  }

  async #answer(url: string | undefined): Promise<readonly [number, string, string]> {
    if (url === '/healthz') return [200, 'text/plain', 'alive\n'];
    if (url !== '/readyz' && url !== '/metrics')
      return [404, 'text/plain', 'try /healthz, /readyz or /metrics\n'];
    const text = await (this.#asking ??= this.#nodeProblem().finally(() => (this.#asking = undefined)));
    const problems = [
      ...(text === undefined ? [] : [{ state: 'failed', text }]),
      ...this.#init.parts.flatMap((part) => part.problems()),
    ];
    const isReady = problems.every(({ state }) => state !== 'failed');
    if (url === '/readyz')
      return [isReady ? 200 : 503, 'application/json', `${JSON.stringify({ problems })}\n`];
    this.#ready.set(Number(isReady));
    return [200, this.#registry.contentType, await this.#registry.metrics()];
  }

  async #nodeProblem(): Promise<string | undefined> {
    const { client, hasNoAccount } = this.#init;
    if (hasNoAccount) return undefined;
    if (client === undefined)
      return 'The server is waiting for its node, and receives nothing until it can sign in there. Run "phr status" at the node.';
    try {
      const { isActive } = await readAccountHead(client, {
        signal: AbortSignal.timeout(NODE_ANSWER_MS_MAX),
      });
      return isActive ? undefined : "The server's account is not active. Ask an administrator.";
    } catch {
      return 'The node does not answer, or refuses the account. Run "phr status" there.';
    }
  }
}

function registerMetrics(registry: Registry, metrics: readonly Metric[]): void {
  for (const [name, help, read, label] of metrics) {
    function collect(this: Pick<Counter<string>, 'reset' | 'inc'>): void {
      const values = read();
      this.reset();
      if (typeof values === 'number') this.inc(values);
      else for (const [value, count] of Object.entries(values)) this.inc({ [label ?? '']: value }, count);
    }
    const settings = { name, help, labelNames: label ? [label] : [], registers: [], collect };
    registry.registerMetric(name.endsWith('_total') ? new Counter(settings) : new Gauge(settings));
  }
}
