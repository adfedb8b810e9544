import type { IncomingMessage, ServerResponse } from 'node:http';
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';
import { HOUR_MS } from '#base';
import type { NodeStatus } from '#node/api';
import {
  findProblems,
  isReady,
  WATCHED_SETTINGS,
  type NodeServices,
  type Clock,
  type Logger,
} from '#node/services';
import { closeGracefully, createHttpServer, startListening } from './http-listener.ts';
import type { MailMetrics } from './mail/mail-notifier.ts';
import { DEFAULT_LIMITS, type Dashboard, type ResponseMetric } from './options.ts';

/**
 * Histogram buckets in seconds. A proven read takes a few milliseconds, and waiting for a block takes a few
 * hundred.
 */
const LATENCIES = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
const SERVED_MAX = 16;
/** Default metrics that break Prometheus's naming rules, by ending in the name of a type or in a counter's suffix. */
const MISNAMED_DEFAULTS = [
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
  'nodejs_eventloop_utilization_histogram',
  'nodejs_eventloop_utilization_summary',
];
const LONG_POLLS: ReadonlySet<string> = new Set(['POST /watch', 'GET /watched', 'POST /gateway/answers']);

export interface MetricsServerOptions {
  readonly services: Pick<NodeServices, 'status'>;
  readonly host: string;
  readonly port: number;
  /** Free space on the node's data disk. */
  readonly freeBytes: () => Promise<number>;
  /** Undefined if the institution sends no mail. */
  readonly mailFigures: () => MailMetrics | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface MetricsServer extends Dashboard {
  /** Records a response of the HTTP API. */
  readonly answered: (answer: ResponseMetric) => void;
}

type MetricDefinition = readonly [name: string, help: string, of: (status: NodeStatus) => number | undefined];

const heightOf = ({ height, validators }: NodeStatus): number =>
  Math.max(height, ...validators.map((one) => one.height ?? 0));

/** The metrics derived from the status. A value that is not known yet is undefined, and is not reported. */
const METRICS: readonly MetricDefinition[] = [
  [
    'phr_working',
    '1 while a quorum votes, blocks arrive and this node is up to date',
    (s) => flag(s.condition === 'working'),
  ],
  ['phr_ready', '1 while records can be saved through this node, as /readyz says', (s) => flag(isReady(s))],
  [
    'phr_routes_failing',
    'API routes that keep ending in an unexpected error',
    (s) => s.failingRoutes?.length ?? 0,
  ],
  ['phr_syncing', '1 while this node catches up', (s) => flag(s.condition === 'syncing')],
  [
    'phr_blocks_unindexed',
    'blocks that wait to be indexed; charts may be incomplete unless it is 0',
    (s) => (s.indexing ? s.indexing.all - s.indexing.done : 0),
  ],
  ['phr_voting', '0 while this node does not vote', (s) => flag(s.phase !== 'not-voting')],
  ['phr_forked', '1 after two certified blocks of one height were seen', (s) => flag(s.fork !== undefined)],
  ['phr_height', 'newest block of this node', (s) => s.height],
  [
    'phr_height_behind',
    'blocks by which this node is behind the most advanced member',
    (s) => heightOf(s) - s.height,
  ],
  ['phr_block_time_seconds', 'when the newest block was made, Unix time', (s) => s.timeMs / 1000],
  ['phr_members', 'institutions of the network', (s) => s.validators.length],
  ['phr_members_in_reach', 'reachable institutions, including this one', (s) => s.reachable],
  ['phr_members_voting', 'voting institutions, including this one', (s) => s.voting],
  ['phr_quorum', 'institutions needed for a quorum', (s) => s.quorum],
  ['phr_transactions_waiting', 'pending transactions', (s) => s.mempool],
  ['phr_rules_in_force', 'version of the rules of the ledger', (s) => s.rules?.inForce],
  ['phr_rules_known', 'newest version that this release knows', (s) => s.rules?.known],
  ['phr_records', 'records that must be stored', (s) => s.copies?.records],
  ['phr_records_short', 'records with too few copies', (s) => s.copies?.short],
  ['phr_records_away', 'records held only by unreachable institutions', (s) => s.copies?.away],
  ['phr_records_lost', 'records that no institution holds', (s) => s.copies?.lost],
  [
    'phr_repair_seconds',
    'estimated time until all copies are restored',
    (s) => s.copies?.secondsLeft ?? undefined,
  ],
  [
    'phr_clock_offset_seconds',
    'how far the other members’ clocks are ahead',
    (s) => s.othersAheadMs && s.othersAheadMs / 1000,
  ],
  [
    'phr_clock_paused',
    '1 while this node casts no votes after a jump of its clock',
    (s) => flag(!!s.clockJump),
  ],
  [
    'phr_block_ahead_seconds',
    'how far the newest block is dated in the future',
    (s) => (s.futureBlock?.aheadMs ?? 0) / 1000,
  ],
  [
    'phr_urgent_mails_undelivered',
    'people whose urgent mail has failed and is being retried',
    (s) => s.urgentMail?.undelivered,
  ],
  [
    'phr_urgent_mails_bounced',
    'people whose address rejected an urgent mail in the last day',
    (s) => s.urgentMail?.bounced,
  ],
  [
    'phr_mail_working',
    '0 while the mail server cannot be used',
    (s) => s.mailServer && flag(!s.mailServer.fault),
  ],
  [
    'phr_openid_working',
    '0 while staff sign-in is failing',
    (s) => s.staffSignIn && flag(!s.staffSignIn.fault),
  ],
  [
    'phr_openid_unchecked',
    'signed-in staff whom the provider has not confirmed for five minutes',
    (s) => s.staffSignIn?.unchecked,
  ],
  [
    'phr_openid_unsuspended',
    'active accounts whose users the provider refuses',
    (s) => s.staffSignIn && (s.staffSignIn.unsuspended?.count ?? 0),
  ],
  [
    'phr_disk_sync_seconds',
    'how long the data disk takes to sync a small write',
    (s) => s.disk?.syncMs && s.disk.syncMs / 1000,
  ],
  ['phr_damaged_files', 'files found damaged in the last week', (s) => s.disk?.damaged],
  ['phr_damaged_files_unrepaired', 'damaged files that the node has not replaced', (s) => s.disk?.unrepaired],
  [
    'phr_erasure_late',
    '1 if deleted bytes have been stored for more than a day, or an old daily backup cannot be pruned',
    (s) => flag(s.isErasureLate === true || s.backup?.delaysErasure === true),
  ],
  [
    'phr_archive_copies_bytes',
    'size of the copies that wait for an archive',
    (s) => s.archiveCopies?.bytes ?? 0,
  ],
  [
    'phr_archive_wait_seconds',
    'how long the oldest copy has waited for its archive',
    (s) => (s.archiveCopies ? (s.timeMs - s.archiveCopies.sinceMs) / 1000 : 0),
  ],
  [
    'phr_bucket_working',
    '0 while the bucket fails or lacks packs',
    (s) => s.bucket && flag(s.bucket.error === undefined),
  ],
  ['phr_bucket_packs', 'packs in the bucket', (s) => s.bucket?.packs],
  ['phr_bucket_bytes', 'size of the packs in the bucket', (s) => s.bucket?.bytes],
  ['phr_bucket_packs_waiting', 'packs that are due to move to the bucket or back', (s) => s.bucket?.waiting],
  ['phr_bucket_orphans', 'unused packs in the bucket that await deletion', (s) => s.bucket?.orphans],
  [
    'phr_backup_time_seconds',
    'when the last backup was made, Unix time; 0 if there is none',
    (s) => (s.backup?.atMs ?? 0) / 1000,
  ],
  [
    'phr_backup_late',
    '1 if there is no backup, or any backup job is overdue',
    (s) => flag((s.backup?.isLate ?? true) || backupJobs(s).some(({ isLate }) => isLate)),
  ],
  [
    'phr_backup_missing',
    'records, keyrings and ledger blocks that the last backup lacks',
    (s) => s.backup?.missing ?? undefined,
  ],
  [
    'phr_backup_damaged',
    '1 if a backup has failed a verification, and is not repaired or replaced yet',
    (s) => flag(s.backup?.isDamaged ?? false),
  ],
  [
    'phr_backup_on_data_disk',
    '1 if a backup is on the file system of the data that it copies',
    (s) => flag(s.backup?.isOnDataDisk ?? false),
  ],
  [
    'phr_pages_reachable',
    '0 while the public address does not lead to the pages of this node',
    (s) => s.pages && flag(s.pages.fault === undefined),
  ],
  [
    'phr_stand_in_ready',
    '0 while the member in standIn has a fault, or has no passphrase although the settings allow them',
    ({ standIn }) =>
      standIn &&
      flag(
        standIn.fault === undefined &&
          (standIn.ready > 0 || standIn.staff === 0 || standIn.refusesPassphrases === true),
      ),
  ],
  [
    'phr_certificate_start_seconds',
    'when the certificate of the pages became valid, Unix time',
    (s) => s.certificateStartsAtMs && s.certificateStartsAtMs / 1000,
  ],
  [
    'phr_certificate_end_seconds',
    'when the certificate of the pages expires, Unix time',
    (s) => s.certificateExpiresAtMs && s.certificateExpiresAtMs / 1000,
  ],
  ['phr_set_aside', 'folders that a restore or a repair has set aside', (s) => s.setAside ?? 0],
];

type Member = NodeStatus['validators'][number];

const MEMBER_METRICS: readonly (readonly [name: string, help: string, of: (member: Member) => boolean])[] = [
  [
    'phr_member_voting',
    '0 while this member is unreachable or not voting',
    (m) => m.connected && m.silence === undefined && !m.isClockPaused && !m.needsUpdate,
  ],
  ['phr_member_refusing', '1 while this member refuses to store records', (m) => m.refusal !== undefined],
];

type BackupJob = NonNullable<NonNullable<NodeStatus['backup']>['jobs']>[number];

const BACKUP_JOB_METRICS: readonly (readonly [name: string, help: string, of: (job: BackupJob) => number])[] =
  [
    [
      'phr_backup_job_time_seconds',
      'when this job last succeeded, Unix time',
      (job) => (job.atMs ?? 0) / 1000,
    ],
    ['phr_backup_job_late', '1 if this job has failed or is overdue', (job) => flag(job.isLate)],
  ];

const backupJobs = ({ backup }: NodeStatus): BackupJob[] => [
  ...(backup?.isContinuous ? [{ ...backup, name: 'continuous' }] : []),
  ...(backup?.jobs ?? []),
];

const flag = (is: boolean): number => (is ? 1 : 0);

/**
 * Serves health checks and metrics for operators on a separate port: `/healthz`, `/readyz`, and `/metrics`
 * for Prometheus. They contain only numbers, codes and route names, and no personal data.
 */
export function createMetricsServer(options: MetricsServerOptions): MetricsServer {
  const { services, host, port, clock, logger } = options;
  const registry = createRegistry(options);
  const seconds = new Histogram({
    name: 'phr_http_request_seconds',
    help: 'response time of an API route',
    labelNames: ['route'],
    buckets: LATENCIES,
    registers: [registry],
  });
  const refusals = new Counter({
    name: 'phr_http_refusals_total',
    help: 'requests that were refused or failed, by error code',
    labelNames: ['code'],
    registers: [registry],
  });
  // This counter has no labels, so that it starts at zero and Prometheus sees the first failure as an
  // increase.
  const failures = new Counter({
    name: 'phr_http_failures_total',
    help: 'requests that failed through no fault of the caller',
    registers: [registry],
  });
  const outsideScope = new Counter({
    name: 'phr_http_outside_scope_total',
    help: 'requests for a part of the ledger that is about other people',
    registers: [registry],
  });

  const answer = async ({ method, url }: IncomingMessage): Promise<readonly [number, string, string]> => {
    if (method !== 'GET' && method !== 'HEAD') return [405, 'text/plain', 'GET only\n'];
    switch (url?.split('?')[0]) {
      case '/healthz':
        return [200, 'text/plain', 'alive\n'];
      case '/readyz': {
        const status = services.status();
        const { condition, reachable, voting, quorum } = status;
        const body = `${JSON.stringify({ condition, reachable, voting, quorum, problems: findProblems(status) })}\n`;
        return [isReady(status) ? 200 : 503, 'application/json', body];
      }
      case '/metrics':
        return [200, registry.contentType, await registry.metrics()];
      default:
        return [404, 'text/plain', 'here are /healthz, /readyz and /metrics\n'];
    }
  };
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      const [status, type, body] = await answer(request);
      response.writeHead(status, { 'Content-Type': type, 'Cache-Control': 'no-store' });
      response.end(request.method === 'HEAD' ? undefined : body);
    } catch (error) {
      logger.error({ what: error instanceof Error ? error.name : 'unknown' }, 'monitor-failed');
      response.writeHead(500).end();
    }
  };

  const limits = { ...DEFAULT_LIMITS, connectionsMax: SERVED_MAX };
  const server = createHttpServer((request, response) => void handle(request, response), limits, {});
  return {
    answered: ({ route, code, isFailure, isOutsideScope, durationMs }) => {
      // Long polls are slow by design, and clients abandon them all the time.
      if (LONG_POLLS.has(route) && (code === undefined || code === 'unavailable')) return;
      if (route !== '') seconds.observe({ route }, durationMs / 1000);
      if (code !== undefined) refusals.inc({ code });
      if (isFailure) failures.inc();
      if (isOutsideScope) outsideScope.inc();
    },
    start: async () => ({ port: await startListening(server, host, port) }),
    stop: async () => await closeGracefully(server, clock),
  };
}

function createRegistry(options: MetricsServerOptions): Registry {
  const { services, freeBytes, mailFigures, clock } = options;
  const registry = new Registry();
  // The sampler of the event loop's utilization cannot be turned off, so it runs rarely.
  collectDefaultMetrics({ register: registry, eventLoopUtilizationTimeout: HOUR_MS });
  for (const name of MISNAMED_DEFAULTS) registry.removeSingleMetric(name);
  for (const [name, help, of] of MEMBER_METRICS)
    new Gauge({
      name,
      help,
      labelNames: ['member'],
      registers: [registry],
      collect() {
        this.reset();
        for (const member of services.status().validators)
          this.set({ member: member.name }, flag(of(member)));
      },
    });
  for (const [name, help, of] of BACKUP_JOB_METRICS)
    new Gauge({
      name,
      help,
      labelNames: ['backup'],
      registers: [registry],
      collect() {
        this.reset();
        for (const job of backupJobs(services.status())) this.set({ backup: job.name }, of(job));
      },
    });
  new Gauge({
    name: 'phr_setting_unusable',
    help: '1 while the node cannot use the file or port that this setting names',
    labelNames: ['setting'],
    registers: [registry],
    collect() {
      for (const setting of WATCHED_SETTINGS) this.set({ setting }, 0);
      for (const { setting } of services.status().unusableSettings ?? []) this.set({ setting }, 1);
    },
  });
  new Counter({
    name: 'phr_log_lines_dropped_total',
    help: 'log lines that this program could not write',
    labelNames: ['program'],
    registers: [registry],
    collect() {
      const { droppedLogLines, backup } = services.status();
      this.reset();
      this.inc({ program: 'node' }, droppedLogLines?.lines ?? 0);
      this.inc({ program: 'backup' }, backup?.droppedLogLines?.lines ?? 0);
    },
  });
  const figures: readonly MetricDefinition[] = [
    ...METRICS,
    [
      'phr_openid_unsuspended_seconds',
      'age of the oldest refusal of an account that is still active',
      ({ staffSignIn }) => {
        const nowMs = clock.now();
        return staffSignIn && (nowMs - (staffSignIn.unsuspended?.sinceMs ?? nowMs)) / 1000;
      },
    ],
    [
      'phr_mails_sent',
      'emails accepted by the mail server since the node started',
      () => mailFigures()?.sent,
    ],
    [
      'phr_mails_failed',
      'emails that could not be sent; the log has the error codes',
      () => mailFigures()?.failed,
    ],
    ['phr_mails_waiting', 'people with a pending email', () => mailFigures()?.waiting],
  ];
  for (const [name, help, of] of figures)
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.reset();
        const value = of(services.status());
        if (value === undefined) this.remove();
        else this.set(value);
      },
    });
  new Gauge({
    name: 'phr_disk_free_bytes',
    help: 'free space on the data disk; below 512 MiB the node accepts no more records',
    registers: [registry],
    async collect() {
      // A missing disk must not make the other metrics fail.
      await freeBytes().then(
        (bytes) => this.set(bytes),
        () => this.remove(),
      );
    },
  });
  return registry;
}
