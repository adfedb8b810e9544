import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import { deriveNodeKeys, nobleBackend } from '#crypto';
import { readCertificate } from '#node/services/tls-certificate.ts';
import { parseConfig, parseListenAddress, type ConfigInput } from '#node/config';
import {
  JSON_OPTION,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandContext,
  type ExitCode,
} from '../command.ts';
import { announceAddress } from '../membership/announce-address.ts';
import {
  createInstitutionEntry,
  entryFingerprint,
  publicKeysTextSchema,
  readJsonFile,
} from '../membership/institution-entry.ts';
import { createNodeKeyFile } from '#node/node-key.ts';
import type { Options } from '../options.ts';

export const PEER_PORT_DEFAULT = 7400;
export const API_PORT_DEFAULT = 7401;
const ROOT_BYTES = 32;

export const TRUSTED_NETWORK_OPTION = {
  '--trusted-network <address>': {
    description:
      "IP address or CIDR range from which the institution's staff reach the pages; it gets higher limits",
    repeatable: true,
  },
} as const;

export const STAFF_OPTIONS = {
  '--second-factor': 'require more than a passphrase of everybody but patients (recommended)',
  '--no-second-factor': 'let a passphrase alone open a staff account, and do not ask staff for more',
  '--log-sign-ins': "log the account number and IP address of each professional's sign-ins (default)",
  '--no-log-sign-ins': 'keep no such log',
} as const;

export const initCommand: Command = {
  name: 'init',
  summary: "create a new node's key, configuration and public entry",
  description: `
Writes node.key (mode 0600, never overwritten), config.json and institution.json into the directory. Send institution.json
to whoever runs "phr genesis", and confirm its fingerprint over a separate channel, such as the telephone.`,
  options: {
    '--name <name>': required('short name of the institution; a DNS label'),
    '--dir <directory>': required('where to write the files; created if needed'),
    '--listen <address>': {
      description: `where to listen for other nodes; by default /ip4/0.0.0.0/tcp/${PEER_PORT_DEFAULT}, and IPv6 if it is announced`,
      repeatable: true,
    },
    '--announce <address>': {
      description:
        'host name, IP address or multiaddr at which other nodes reach this one; by default the same as --listen',
      repeatable: true,
    },
    '--api-port <port>': `loopback port of the API and dashboard (default: ${API_PORT_DEFAULT})`,
    '--monitor-port <port>':
      'loopback port for health checks and metrics; 0 turns it off (default: the API port + 1)',
    '--public-origin <origin>':
      'https:// address of the dashboard, served by a TLS proxy or with --certificate',
    '--certificate <file>': 'PEM certificate chain, if the node serves TLS itself',
    '--certificate-key <file>': "the certificate's PEM key",
    ...TRUSTED_NETWORK_OPTION,
    ...STAFF_OPTIONS,
    '--administrator <file>': {
      description:
        'public keys of an administrator, from "phr keys"; approving doctors takes two, so name three',
      repeatable: true,
    },
    '--devnet': 'create a development node, on loopback only',
    ...JSON_OPTION,
  },
  run: initNode,
};

/** Checks a new node's options, and writes nothing. @throws UsageError, ConfigError, CertificateError */
export function readNodeSettings({ options, io }: CommandContext) {
  const directory = options.requiredPath('dir');
  const devnet = options.flag('devnet');
  const listen = orDefault(
    options.list('listen'),
    devnet
      ? [`/ip4/127.0.0.1/tcp/${PEER_PORT_DEFAULT}`]
      : listenAddressesFor(options.list('announce'), PEER_PORT_DEFAULT),
  );
  const port = parseListenAddress(listen[0] ?? '')?.port ?? PEER_PORT_DEFAULT;
  const announced = options.list('announce').map((text) => announceAddress(text, port));
  const addresses = orDefault(announced, listen);
  if (addresses.some((address) => /^0\.0\.0\.0$|^::$/.test(parseListenAddress(address)?.host ?? ''))) {
    throw new UsageError('--announce is missing: other nodes cannot connect to the listen address');
  }
  const apiPort = options.integer('api-port', { min: 1, max: 65_534 }) ?? API_PORT_DEFAULT;
  const monitorPort = options.integer('monitor-port', { min: 0, max: 65_535 }) ?? apiPort + 1;
  const trustedNetworks = options.list('trusted-network');
  const secondFactor = options.toggle('second-factor');
  const logSignIns = options.toggle('log-sign-ins');
  const staff = {
    ...(secondFactor !== undefined && { secondFactor }),
    ...(logSignIns !== undefined && { logSignIns }),
  };
  const input: ConfigInput = {
    name: options.requiredText('name'),
    listen,
    api: {
      port: apiPort,
      ...tlsOptions(options, io.cwd),
      ...(trustedNetworks.length > 0 && { trustedNetworks }),
    },
    ...(monitorPort === 0 ? {} : { monitor: { port: monitorPort } }),
    ...(Object.keys(staff).length > 0 && { staff }),
    ...(devnet ? { devnet } : {}),
  };
  parseConfig(input, directory);
  return { directory, devnet, addresses, input };
}

export async function initNode({ options, io }: CommandContext): Promise<ExitCode> {
  const { directory, devnet, addresses, input } = readNodeSettings({ options, io });
  const administrators = options
    .list('administrator')
    .map((file) => readJsonFile(resolve(io.cwd, file), publicKeysTextSchema));
  const configFile = join(directory, 'config.json');
  if (existsSync(configFile)) throw new UsageError(`${configFile} already exists`);

  const { peerIdFromSeed } = await import('#node/network/peer-key.ts');
  const root = new Uint8Array(randomBytes(ROOT_BYTES));
  const keys = deriveNodeKeys(nobleBackend, root);
  const peerId = await peerIdFromSeed(keys.peerSeed);
  const entry = createInstitutionEntry({
    name: input.name,
    devnet,
    keys,
    peerId,
    addresses,
    administrators,
  });

  mkdirSync(directory, { recursive: true, mode: 0o700 });
  createNodeKeyFile(join(directory, 'node.key'), { root, devnet });
  writeFileSync(configFile, `${JSON.stringify(input, undefined, 2)}\n`, { flag: 'wx' });
  writeFileSync(join(directory, 'institution.json'), `${JSON.stringify(entry, undefined, 2)}\n`);
  const text =
    `${join(directory, 'node.key')}          the node's key: back it up and keep it secret\n` +
    `${configFile}       expects genesis.cbor beside it\n` +
    `${join(directory, 'institution.json')}  public, for the genesis; fingerprint ${entryFingerprint(entry)}\n`;
  return printResult({ options, io }, entry, text);
}

/** The wildcard addresses at which a node is reached under the announced ones. */
export function listenAddressesFor(announced: readonly string[], port: number): string[] {
  const hasIpv6 = announced.some((text) => /^\/(?:ip|dns)6/.test(announceAddress(text, port)));
  return [`/ip4/0.0.0.0/tcp/${port}`, ...(hasIpv6 ? [`/ip6/::/tcp/${port}`] : [])];
}

/** The TLS settings for pages that have a public name: served by the node itself or by a proxy. */
function tlsOptions(options: Options, cwd: string): Partial<ConfigInput['api']> {
  const publicOrigin = options.text('public-origin');
  const files = [options.text('certificate'), options.text('certificate-key')];
  const [certificate, key] = files.map((file) => file && resolve(cwd, file));
  if (publicOrigin === undefined && certificate === undefined && key === undefined) return {};
  if (publicOrigin === undefined) throw new UsageError('--certificate needs --public-origin');
  if (certificate === undefined && key === undefined) return { behindProxy: true, publicOrigin };
  if (certificate === undefined || key === undefined)
    throw new UsageError('--certificate and --certificate-key must be given together');
  readCertificate({ certificate, key });
  const port = URL.parse(publicOrigin)?.port;
  return { publicOrigin, tls: { certificate, key, ...(port ? { port: Number(port) } : {}) } };
}

function orDefault(given: string[], otherwise: string[]): string[] {
  return given.length > 0 ? given : otherwise;
}
