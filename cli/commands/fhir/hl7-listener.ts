/** The `--hl7-*` options of `phr fhir`. */
import { BlockList, isIP } from 'node:net';
import { CryptoError } from '#crypto';
import { resolveTimeZoneInput, type LocalCodes } from '#client/clinical';
import type { Hl7Settings } from '#client/clinical/hl7';
import type { FhirRepository, FhirRouter, StaffPage } from '#client/fhir';
import type { Inbox } from '#client/hl7';
import { isSecureOrigin, type PhrClient } from '#client/sdk';
import { jsonLine, UsageError, type CliIo, type CommandArgs, type OptionSpec } from '../../command.ts';
import { localCodesOption } from '../../local-codes.ts';

const group = 'HL7 v2 (see docs/HL7.md):';

export const HL7_OPTIONS: Readonly<Record<string, OptionSpec>> = {
  '--hl7-port <n>': {
    group,
    description: 'receive ADT and ORU messages over MLLP on this port, usually 2575',
  },
  '--hl7-inbox <directory>': { group, description: 'keeps messages, encrypted, until they are in a record' },
  '--hl7-zone <zone>': {
    group,
    description: 'time zone of times that have no offset, such as Europe/Berlin',
  },
  '--hl7-authority <name=uri>': {
    group,
    description: 'the --number-system that an assigning authority in PID-3 stands for',
    repeatable: true,
  },
  '--hl7-alert-url <url>': {
    group,
    description: 'webhook of a pager or chat, called while an urgent result is held',
    env: 'PHR_HL7_ALERT_URL',
  },
  '--hl7-host <address>': { group, description: 'IP address to listen on (default: 127.0.0.1)' },
  '--hl7-allow <address>': {
    group,
    description: 'IP address or subnet that may send; required unless the host is loopback',
    repeatable: true,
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
  readonly directory: string;
  readonly webhook: string | undefined;
  readonly settings: Hl7Settings;
  readonly localCodes: LocalCodes | undefined;
}

interface Hl7Listener {
  readonly page: StaffPage;
  /** @param base the FHIR server's address @returns the listener's */
  start(base: string): Promise<string>;
  stop(): Promise<void>;
}

/** @throws UsageError */
export function readHl7Options(args: CommandArgs): Hl7Options | undefined {
  const { options } = args;
  const port = options.integer('hl7-port', { min: 0, max: 65_535 });
  const [allowed, systems] = [options.list('hl7-allow'), options.list('number-system')];
  const authorities = parseAuthorities(options.list('hl7-authority'), systems);
  if (port === undefined) {
    const isSet = ['inbox', 'zone', 'host', 'processing'].some(
      (name) => options.text(`hl7-${name}`) !== undefined,
    );
    if (isSet || allowed.length + authorities.size > 0)
      throw new UsageError('the --hl7 options need --hl7-port');
    return undefined;
  }
  if (options.text('data') !== undefined)
    throw new UsageError('--hl7-port needs an account, so it cannot be used with --data');
  if (systems.length === 0)
    throw new UsageError('--hl7-port needs a --number-system by which to find patients');
  const zone = resolveTimeZoneInput(options.requiredText('hl7-zone'));
  if (zone === undefined)
    throw new UsageError('--hl7-zone takes a time zone such as Europe/Berlin or +01:00');
  const host = options.text('hl7-host') ?? '127.0.0.1';
  if (isIP(host) === 0) throw new UsageError('--hl7-host takes an IP address');
  if (allowed.length === 0 && !/^127\.|^::1$/.test(host))
    throw new UsageError(
      'MLLP has no authentication, so --hl7-host needs --hl7-allow with the addresses of your senders',
    );
  return {
    host,
    port,
    senders: allowed.length === 0 ? undefined : parseSenders(allowed),
    webhook: parseWebhook(options.text('hl7-alert-url')),
    directory: options.requiredPath('hl7-inbox'),
    localCodes: localCodesOption(args),
    settings: {
      zone,
      authorities,
      processingId: options.text('hl7-processing'),
      localCodes: localCodesOption(args),
    },
  };
}

function parseWebhook(text: string | undefined): string | undefined {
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
  { directory, settings, localCodes, webhook, ...address }: Hl7Options,
  backend: { readonly router: FhirRouter; readonly repository: FhirRepository },
  io: CliIo,
): Promise<Hl7Listener> {
  const { Hl7Feed, MllpServer, QueuePage, UrgentAlarm } = await import('#client/hl7');
  // An account uses one client for all its patients.
  const client = backend.repository.account.clientFor('');
  const inbox = await openInbox(directory, client);
  const onEvent = (event: object): void => io.err(jsonLine(event));
  const init = { ...backend, inbox, settings, localCodes, networkTerm: () => client.vault.term, onEvent };
  const feed = new Hl7Feed(init);
  const server = new MllpServer({
    ...address,
    receive: (message) => feed.receive(message),
    onDropped: (peer, reason) => onEvent({ event: 'hl7-connection-dropped', peer, reason }),
  });
  const stopped = new AbortController();
  let alarm: Promise<void> | undefined;
  return {
    page: new QueuePage(feed, init),
    async start(base) {
      const port = await server.start();
      feed.start();
      alarm = new UrgentAlarm({ inbox, onEvent, webhook, page: `${base}/staff/hl7` }).run(stopped.signal);
      if (webhook === undefined)
        io.err('Warning: without --hl7-alert-url, nobody is called when an urgent result is held.\n');
      return `${isIP(address.host) === 6 ? `[${address.host}]` : address.host}:${port}`;
    },
    async stop() {
      stopped.abort();
      await alarm;
      await server.stop();
      await feed.stop();
      inbox.close();
    },
  };
}

async function openInbox(directory: string, { keys }: PhrClient): Promise<Inbox> {
  const hl7 = await import('#client/hl7');
  try {
    return new hl7.Inbox(directory, keys);
  } catch (error) {
    const advice = 'give each server a directory of its own';
    if (error instanceof CryptoError)
      throw new UsageError(`this account cannot decrypt --hl7-inbox: ${advice}`);
    if (hl7.isFileInUse(error)) throw new UsageError(`--hl7-inbox is in use: ${advice}`);
    throw error;
  }
}
