/** The `--hl7-*` options of `phr fhir`. */
import { X509Certificate } from 'node:crypto';
import { BlockList, isIP } from 'node:net';
import { decodeTextFileLeniently } from '#base';
import { CryptoError } from '#crypto';
import { resolveTimeZoneInput, type LocalCodes } from '#client/clinical';
import type { Hl7Settings } from '#client/clinical/hl7';
import type { FhirRepository, FhirRouter, Monitored, StaffPage } from '#servers/fhir';
import type { Inbox, Wards } from '#servers/hl7';
import { isSecureOrigin, type PhrClient } from '#client/sdk';
import type { ServedCertificate } from '#node/services/served-certificate.ts';
import { jsonLine, UsageError, type CliIo, type CommandArgs, type OptionSpec } from '../../command.ts';
import { readSmallFile } from '../../files/small-file.ts';
import { localCodesOption } from '../../local-codes.ts';
import { openCertificate } from '../../servers/certificate.ts';
import { namingDirectory } from './disk-failure.ts';
import { watchInbox } from './vanished-inbox.ts';

const group = 'HL7 v2 (see docs/HL7.md):';
const PARK_DAYS_DEFAULT = 14;
const PEM_BYTES_MAX = 1024 * 1024;

export const HL7_OPTIONS: Readonly<Record<string, OptionSpec>> = {
  '--hl7-port <n>': {
    group,
    description: 'receive HL7 v2 messages over MLLP on this port, usually 2575',
  },
  '--hl7-inbox <directory>': {
    group,
    description: 'where to queue messages, encrypted, until they are filed in a record',
  },
  '--hl7-zone <zone>': {
    group,
    description: 'time zone of times that have no offset, such as Europe/Berlin',
  },
  '--hl7-authority <name=uri>': {
    group,
    description: 'the --number-system that an assigning authority in PID-3 stands for',
    repeatable: true,
  },
  '--hl7-ward <ward=team>': {
    group,
    description:
      "mark a PV1-3 ward as live, or all wards with *: the team's reception desk sees its arrivals, and its urgent results trigger the pager even before enrolment",
    repeatable: true,
  },
  '--hl7-park-days <n>': {
    group,
    description: `how long messages about people who are not in care are kept (default: ${PARK_DAYS_DEFAULT})`,
  },
  '--hl7-alert-url <url>': {
    group,
    description: 'webhook of a pager or chat, called while an urgent result is held',
    env: 'PHR_HL7_ALERT_URL',
  },
  '--hl7-host <address>': { group, description: 'IP address to listen on (default: 127.0.0.1)' },
  '--hl7-allow <address>': {
    group,
    description: 'IP address or subnet that may send; a host other than loopback needs this or --hl7-tls-ca',
    repeatable: true,
  },
  '--hl7-tls-cert <file>': { group, description: "PEM certificate for the listener's TLS connections" },
  '--hl7-tls-key <file>': { group, description: 'PEM key of that certificate' },
  '--hl7-tls-ca <file>': {
    group,
    description: 'accept only senders with a client certificate from this authority',
  },
  '--hl7-processing <id>': {
    group,
    description: 'the processing id that MSH-11 must have (default: P, production)',
    choices: ['P', 'T', 'D'],
  },
};

interface Hl7Options {
  readonly host: string;
  readonly port: number;
  readonly senders: BlockList | undefined;
  readonly tls: { readonly certificate: ServedCertificate; readonly ca: string | undefined } | undefined;
  readonly wards: Wards | undefined;
  readonly parkDays: number;
  readonly directory: string;
  /** Where the server notes that it has an inbox. */
  readonly noteDirectory: string | undefined;
  readonly webhook: string | undefined;
  readonly settings: Hl7Settings;
  readonly localCodes: LocalCodes | undefined;
}

interface Hl7Listener {
  readonly page: StaffPage;
  readonly monitor: Monitored;
  readonly certificate: ServedCertificate | undefined;
  readonly inbox: Inbox;
  /**
   * @param base the FHIR server's address
   * @returns the listener's address
   */
  start(base: string): Promise<string>;
  stop(): Promise<void>;
}

/** @throws UsageError */
export function readHl7Options(args: CommandArgs): Hl7Options | undefined {
  const { options } = args;
  const port = options.integer('hl7-port', { min: 0, max: 65_535 });
  const [allowed, systems] = [options.list('hl7-allow'), options.list('number-system')];
  const authorities = parseAuthorities(options.list('hl7-authority'), systems);
  const wards = parseWards(options.list('hl7-ward'));
  if (port === undefined) {
    const isSet = ['inbox', 'zone', 'host', 'processing', 'park-days', 'tls-cert', 'tls-key', 'tls-ca'].some(
      (name) => options.text(`hl7-${name}`) !== undefined,
    );
    if (isSet || wards || allowed.length + authorities.size > 0)
      throw new UsageError('the --hl7 options need --hl7-port');
    return undefined;
  }
  if (options.text('data') !== undefined)
    throw new UsageError('--hl7-port needs an account, so it cannot be used with --data');
  if (systems.length === 0)
    throw new UsageError('--hl7-port needs a --number-system by which to find patients');
  if (wards && options.text('index') === undefined)
    throw new UsageError('--hl7-ward names care teams, so it needs --index');
  const zone = resolveTimeZoneInput(options.requiredText('hl7-zone'));
  if (zone === undefined)
    throw new UsageError('--hl7-zone takes a time zone such as Europe/Berlin or +01:00');
  const host = options.text('hl7-host') ?? '127.0.0.1';
  if (isIP(host) === 0) throw new UsageError('--hl7-host takes an IP address');
  const tls = readTls(args);
  if (allowed.length === 0 && tls?.ca === undefined && !/^127\.|^::1$/.test(host))
    throw new UsageError(
      'MLLP has no authentication, so --hl7-host needs --hl7-allow with the addresses of your senders, or --hl7-tls-ca',
    );
  return {
    host,
    port,
    senders: allowed.length === 0 ? undefined : parseSenders(allowed),
    tls,
    wards,
    parkDays: options.integer('hl7-park-days', { min: 1, max: 366 }) ?? PARK_DAYS_DEFAULT,
    webhook: parseWebhook(options.text('hl7-alert-url')),
    directory: options.requiredPath('hl7-inbox'),
    noteDirectory: options.path('index') ?? args.io.stateDir,
    localCodes: localCodesOption(args),
    settings: {
      zone,
      authorities,
      processingId: options.text('hl7-processing'),
      localCodes: localCodesOption(args),
    },
  };
}

function readTls({ options, io }: CommandArgs): Hl7Options['tls'] {
  const [certificate, key, authority] = ['cert', 'key', 'ca'].map((name) => options.path(`hl7-tls-${name}`));
  if ((certificate ?? key ?? authority) === undefined) return undefined;
  if (certificate === undefined || key === undefined)
    throw new UsageError('TLS needs both --hl7-tls-cert and --hl7-tls-key');
  const ca = authority && decodeTextFileLeniently(readSmallFile(authority, PEM_BYTES_MAX, '--hl7-tls-ca'));
  // Without a usable certificate, TLS would fall back to the public certificate authorities.
  if (ca !== undefined && !isCertificate(ca))
    throw new UsageError('--hl7-tls-ca takes a file of PEM certificates');
  return { certificate: openCertificate({ certificate, key }, io), ca };
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

function parseWards(pairs: readonly string[]): Wards | undefined {
  const wards = new Map<string, string>();
  for (const pair of pairs) {
    const [, ward, team] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    if (ward === undefined || team === undefined || wards.has(ward))
      throw new UsageError("--hl7-ward takes WARD=TEAM, once for each ward, with the team's name or id");
    wards.set(ward, team);
  }
  return wards.size === 0 ? undefined : wards;
}

export function parseWebhook(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const url = URL.parse(text);
  if (url === null || !isSecureOrigin(url) || url.username + url.password !== '')
    throw new UsageError(
      '--hl7-alert-url takes an https address without a password; http works only on this machine',
    );
  return url.href;
}

function parseAuthorities(pairs: readonly string[], systems: readonly string[]): Map<string, string> {
  const authorities = new Map<string, string>();
  for (const pair of pairs) {
    const [, name = '', system = ''] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    if (!systems.includes(system) || authorities.has(name))
      throw new UsageError(
        '--hl7-authority takes NAME=URI, once for each name, and the URI must be a --number-system',
      );
    authorities.set(name, system);
  }
  return authorities;
}

function parseSenders(allowed: readonly string[]): BlockList {
  const senders = new BlockList();
  for (const text of allowed) {
    const [, address = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
    const [family, bits] = isIP(address) === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const);
    if (isIP(address) === 0 || Number(prefix) > bits)
      throw new UsageError('--hl7-allow takes an IP address or a subnet such as 192.0.2.0/24');
    senders.addSubnet(address, Number(prefix ?? bits), family);
  }
  return senders;
}

export async function openHl7Listener(
  { directory, noteDirectory, settings, localCodes, webhook, wards, parkDays, ...address }: Hl7Options,
  backend: { readonly router: FhirRouter; readonly repository: FhirRepository },
  io: CliIo,
): Promise<Hl7Listener> {
  const {
    ArrivalLists,
    hasUnusedAuthority,
    HeldReporter,
    Hl7Feed,
    Hl7Monitor,
    MllpServer,
    QueuePage,
    UrgentAlarm,
  } = await import('#servers/hl7');
  // An account uses one client for all its patients.
  const client = backend.repository.account.clientFor('');
  const watch = watchInbox(directory, noteDirectory, io);
  const inbox = await openInbox(directory, client);
  watch.noteOpened();
  const onEvent = (event: object): void => io.err(jsonLine(event));
  const init = {
    ...backend,
    inbox,
    settings,
    localCodes,
    wards,
    parkDays,
    networkTerm: () => client.vault.term,
    onEvent,
  };
  const feed = new Hl7Feed(init);
  const [arrivals, alarm] = [new ArrivalLists(feed, init), new UrgentAlarm({ inbox, onEvent, webhook })];
  const certificate = address.tls?.certificate;
  const reporter = new HeldReporter(feed, init);
  const monitor = new Hl7Monitor({
    feed,
    inbox,
    arrivals,
    alarm,
    reporter,
    certificate,
    loss: watch.warning,
  });
  const server = new MllpServer({
    ...address,
    receive: (message) => feed.intake.receive(message),
    onDropped: (peer, reason) => {
      monitor.noteDropped(reason);
      onEvent({ event: 'hl7-connection-dropped', peer, reason });
    },
  });
  const stopped = new AbortController();
  const loops: Promise<void>[] = [];
  return {
    page: new QueuePage(feed, init),
    monitor,
    certificate,
    inbox,
    async start(base) {
      const port = await server.start();
      feed.start();
      for (const loop of [alarm, reporter]) loops.push(loop.run(`${base}/staff/hl7`, stopped.signal));
      if (wards !== undefined) loops.push(arrivals.run(stopped.signal));
      else
        io.err(
          'Warning: without --hl7-ward, no desk sees arrivals, and urgent results of people who are not in care are parked without a call.\n',
        );
      if (address.tls?.ca !== undefined && hasUnusedAuthority(address.tls.ca))
        io.err(
          'Warning: only the lowest authorities in --hl7-tls-ca admit senders. List the issuer of every sender, and remove the authorities above them.\n',
        );
      if (webhook === undefined)
        io.err('Warning: without --hl7-alert-url, nobody is called when an urgent result is held.\n');
      return `${isIP(address.host) === 6 ? `[${address.host}]` : address.host}:${port}`;
    },
    async stop() {
      stopped.abort();
      await server.stop();
      await Promise.all([feed.stop(), ...loops]);
      inbox.close();
    },
  };
}

async function openInbox(directory: string, { keys }: PhrClient): Promise<Inbox> {
  const hl7 = await import('#servers/hl7');
  try {
    return new hl7.Inbox(directory, keys);
  } catch (error) {
    const advice = 'give each server a directory of its own';
    if (error instanceof CryptoError)
      throw new UsageError(`this account cannot decrypt --hl7-inbox: ${advice}`);
    if (hl7.isFileInUse(error)) throw new UsageError(`--hl7-inbox is in use: ${advice}`);
    throw namingDirectory(error, '--hl7-inbox', directory);
  }
}
