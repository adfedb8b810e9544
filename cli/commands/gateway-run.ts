/** The two commands that run a gateway: `run` for enrolments made by hand, and `serve` for an institution's apps. */
import { MINUTE_MS } from '#base';
import type { EnrolmentEvent, InstitutionGatewayInit } from '#servers/gateway';
import { isLoopback, isSecureOrigin } from '#client/sdk';
import { EXIT, jsonLine, UsageError, type CommandArgs, type ExitCode } from '../command.ts';
import { connectPerson, parseNodeOrigin, type Retry } from '../connect.ts';
import { fetchNodeStatus } from '../fetch-status.ts';
import { readGenesisFile } from '../membership/genesis-file.ts';
import { readFirstLine } from '../files/small-file.ts';
import { localCodesOption } from '../local-codes.ts';
import { loadNativeBackend } from '../native-backend.ts';
import { obtainPassphrase } from '../passphrase.ts';
import { trustSystemAuthorities } from '../system-authorities.ts';
import { whenAborted } from '../wait.ts';
import type { ServedCertificate } from '#node/services/served-certificate.ts';
import { openCertificate } from '../servers/certificate.ts';
import { requireServerUser } from '../servers/layout.ts';
import {
  backupMonitor,
  certificateMonitor,
  gatewayMonitor,
  logMonitor,
  readMetricsAddress,
} from '../servers/monitoring.ts';
import { serverOfflineStore } from '../servers/offline-store.ts';
import { ServerBackup } from '../servers/server-backup.ts';

export const PORT_DEFAULT = 7_480;
const STATUS_TIMEOUT_MS = 10_000;

/** The gateway's directory and the passphrase of its keys. */
export async function gatewayStore(
  args: CommandArgs,
  isNew = false,
): Promise<{ directory: string; passphrase: string }> {
  const directory = args.options.requiredPath('data');
  requireServerUser({ kind: 'gateway', options: args.options });
  const label = isNew ? 'New passphrase for the gateway' : 'Passphrase of the gateway';
  return { directory, passphrase: await obtainPassphrase(args, { label, isNew }) };
}

/** Loaded on demand, so that other commands do not load an MQTT client. */
export const loadGateway = () => import('#servers/gateway');

export async function runGateway(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  if (['public-url', 'host', 'tls-cert', 'tls-key'].some((name) => name in options.values))
    io.err('This gateway serves plain HTTP on 127.0.0.1.\n');
  const { Gateway, openEnrolments, openGatewayEnrolment } = await loadGateway();
  const common = { ...commonOptions(args), ...brokerOptions(args) };
  if (common.mqttUrl !== undefined) trustSystemAuthorities();
  const metricsAddress = readMetricsAddress(options);
  const other = await findOtherNode(args);
  const place = { ...(await gatewayStore(args)), members: options.text('members') };
  const backend = await loadNativeBackend();
  const { enrolments, leftOut } = await openEnrolments({ ...place, backend });
  for (const { name, error } of leftOut) common.onEnrolment({ kind: 'left-out', enrolment: name, error });
  const gateway = new Gateway({
    ...common,
    enrolments: enrolments.map((enrolment) => ({ ...enrolment, ...other })),
    leftOut: leftOut.map(({ name }) => name),
    backend,
    open: async (name) => ({ ...(await openGatewayEnrolment({ ...place, backend, name })), ...other }),
  });
  const monitored = { kind: 'gateway', hasNoAccount: true, parts: [logMonitor('gateway', io)] } as const;
  const metrics =
    metricsAddress && new (await import('#servers/fhir')).MetricsServer({ ...metricsAddress, ...monitored });
  const port = await gateway.start();
  try {
    const metricsPort = await metrics?.start();
    io.out(jsonLine({ event: 'started', port, metricsPort, enrolments: enrolments.map(({ name }) => name) }));
    await whenAborted(io.signal);
    return gateway.leftOut.length === 0 ? EXIT.ok : EXIT.degraded;
  } finally {
    await metrics?.stop();
    await gateway.stop();
  }
}

/** Replaces `--node` with `--other-node`, if that is given. */
export function atOtherNode(args: CommandArgs): CommandArgs {
  const node = otherNodeOption(args);
  return node === undefined ? args : { ...args, options: args.options.with({ node }) };
}

export async function serveApps(args: CommandArgs, whenNodeAnswers: Retry): Promise<ExitCode> {
  const { options, io } = args;
  const { InstitutionGateway } = await loadGateway();
  const listener = listenerOptions(args);
  const metricsAddress = readMetricsAddress(options);
  const init = {
    ...commonOptions(args),
    ...listener,
    directory: options.requiredPath('data'),
    nodeUrl: parseNodeOrigin(options.requiredText('node')),
    genesis: readGenesisFile(options.requiredPath('genesis')),
    members: options.text('members'),
    isAtOtherNode: otherNodeOption(args) !== undefined,
  };
  const server = { kind: 'gateway', options } as const;
  using backup = await ServerBackup.open(server, io);
  const client = await connectPerson(args, { offlineStore: serverOfflineStore(server, io) }, whenNodeAnswers);
  const institution = await whenNodeAnswers(() => InstitutionGateway.open({ ...init, client }));
  const parts = [
    gatewayMonitor(institution, listener.tls),
    certificateMonitor('--tls-cert', listener.tls),
    backupMonitor('gateway', backup),
    logMonitor('gateway', io),
  ];
  const metrics =
    metricsAddress &&
    new (await import('#servers/fhir')).MetricsServer({ ...metricsAddress, kind: 'gateway', client, parts });
  const port = await institution.start();
  try {
    ServerBackup.start(backup, institution.gateway.file);
    io.out(jsonLine({ event: 'started', port, metricsPort: await metrics?.start() }));
    await whenAborted(io.signal);
    return EXIT.ok;
  } finally {
    await metrics?.stop();
    await backup?.stop();
    await institution.stop();
  }
}

function otherNodeOption({ options }: CommandArgs): string | undefined {
  const text = options.text('other-node');
  return text === undefined ? undefined : parseNodeOrigin(text, '--other-node');
}

/** The address and id of `--other-node`, which replace those in each enrolment's file. */
async function findOtherNode(args: CommandArgs): Promise<{ nodeUrl: string; nodeId: string } | undefined> {
  const nodeUrl = otherNodeOption(args);
  if (nodeUrl === undefined) return undefined;
  const answer = await fetchNodeStatus(nodeUrl, STATUS_TIMEOUT_MS, args.io.signal);
  if (!answer.ok) throw new UsageError(`--other-node gave no status (${answer.reason})`);
  return { nodeUrl, nodeId: answer.status.node };
}

function commonOptions(args: CommandArgs) {
  const { options, io } = args;
  const segmentSeconds = options.integer('segment-seconds', { min: 1, max: 3_600 });
  const quietMinutes = options.integer('quiet-minutes', { min: 1, max: 1_440 });
  const logEvent = (event: string, facts: object): void => io.err(jsonLine({ event, ...facts }));
  return {
    port: options.integer('port', { min: 0, max: 65_535 }) ?? PORT_DEFAULT,
    localCodes: localCodesOption(args),
    ...(segmentSeconds === undefined ? {} : { segmentMs: segmentSeconds * 1000 }),
    ...(quietMinutes === undefined ? {} : { quietMs: quietMinutes * MINUTE_MS }),
    onEnrolment: ({ kind, ...facts }: EnrolmentEvent) =>
      logEvent(
        kind,
        'error' in facts ? { enrolment: facts.enrolment, ...failureLogFields(facts.error) } : facts,
      ),
    onFailure: (error: unknown, enrolment: string | null) =>
      logEvent('failure', { enrolment, ...failureLogFields(error) }),
  };
}

export function listenerOptions({
  options,
  io,
}: CommandArgs): Pick<InstitutionGatewayInit, 'publicUrl' | 'host'> & { tls?: ServedCertificate } {
  const url = URL.parse(options.requiredText('public-url'));
  if (url === null || !isSecureOrigin(url) || url.href !== `${url.origin}/`)
    throw new UsageError(
      '--public-url takes https:// and a host without a path, such as https://apps.hospital.example',
    );
  const [host, certificate, key] = [options.text('host'), options.path('tls-cert'), options.path('tls-key')];
  if (certificate === undefined && key === undefined) {
    if (host !== undefined && host !== '::1' && !isLoopback({ hostname: host }))
      throw new UsageError(
        '--host needs --tls-cert and --tls-key, because readings would cross the network in the clear',
      );
    return { publicUrl: url.origin, host };
  }
  if (certificate === undefined || key === undefined)
    throw new UsageError('give both --tls-cert and --tls-key');
  if (url.protocol !== 'https:') throw new UsageError('with --tls-cert, --public-url takes https://');
  const tls = openCertificate({ certificate, key }, io);
  if (!tls.current.covers(url.hostname))
    throw new UsageError('--tls-cert is not a certificate for the host in --public-url');
  return { publicUrl: url.origin, host, tls };
}

function brokerOptions({ options }: CommandArgs): { mqttUrl?: string; mqttPassword?: string } {
  const [mqttUrl, file] = [options.text('mqtt'), options.path('mqtt-password-file')];
  if (mqttUrl === undefined) {
    if (file !== undefined) throw new UsageError('--mqtt-password-file needs --mqtt');
    return {};
  }
  const url = URL.parse(mqttUrl);
  if (url === null) throw new UsageError('--mqtt takes a URL, such as mqtts://broker.example');
  if (file === undefined) return { mqttUrl };
  if (url.username === '' || url.password !== '')
    throw new UsageError('with --mqtt-password-file, write --mqtt as mqtts://<user>@<broker>');
  const mqttPassword = readFirstLine(file);
  if (mqttPassword === '') throw new UsageError('the first line of --mqtt-password-file is empty');
  return { mqttUrl, mqttPassword };
}

/**
 * Log fields for a failure: the code and facts of our own errors, or the message of any other, which
 * originates on this machine.
 */
function failureLogFields(error: unknown): { code: string; message: string } {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'internal';
  return { code, message: error instanceof Error ? error.message : '' };
}
