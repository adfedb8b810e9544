import { readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { CodedError, parseJsonFile } from '#base';
import { STREAMS_MAX_DEFAULT } from './api/routes.ts';
import { withEnvironment } from './config-environment.ts';

export { listSettings } from './config-environment.ts';

/**
 * A node's configuration: a JSON file, overridden by the environment and parsed once into a frozen object. No
 * other module reads settings files or the environment. Unknown keys are rejected, so that a misspelt limit
 * does not silently keep its default.
 */
export const CONFIG_FILE_BYTES_MAX = 64 * 1024;
export const LISTEN_ADDRESSES_MAX = 8;
const PEERS_MAX = 64;
const TRUSTED_NETWORKS_MAX = 256;
const ALLOWED_ORIGINS_MAX = 64;

const port = z.number().int().min(1).max(65_535);
const path = z.string().min(1).max(4096);
const ipAddress = z.string().refine((text) => isIP(text) !== 0, { message: 'expected an IP address' });
const count = (min: number, max: number) => z.number().int().min(min).max(max);

/** A listen address for peers. TCP is the only transport. */
const listenAddress = z.string().refine((text) => parseListenAddress(text) !== undefined, {
  message: 'expected /ip4/<address>/tcp/<port> or /ip6/<address>/tcp/<port>',
});

/** An origin exactly as a browser sends it. Over plain HTTP, anybody on the path could replace the application's code. */
const allowedOrigin = z
  .string()
  .max(256)
  .refine(
    (text) =>
      URL.parse(text)?.origin === text &&
      /^(https:\/\/[^*]+|http:\/\/(127(\.\d+){3}|\[::1\]|([a-z0-9-]+\.)?localhost)(:\d+)?)$/.test(text),
    'expected an exact origin such as https://app.example, in lower case and without a wildcard, path, final slash or default port; http is allowed only on loopback, as in http://localhost:5173',
  );

const tlsSchema = z.strictObject({
  certificate: path.describe('PEM file of the certificate with its chain, for TLS without a proxy'),
  key: path.describe('PEM file of the private key; the node reloads both files when they change'),
  host: ipAddress.default('0.0.0.0').describe('Address of the TLS listener'),
  port: port.default(443).describe('Port of the TLS listener'),
});

const apiSchema = z.strictObject({
  host: ipAddress
    .default('127.0.0.1')
    .describe('Address of the HTTP API and the pages; the default is reachable from this machine only'),
  port: port.describe('Port of the HTTP API and the pages'),
  behindProxy: z
    .boolean()
    .default(false)
    .describe('Whether a reverse proxy terminates TLS; if not, `api.host` must be a loopback address'),
  publicOrigin: z
    .string()
    .max(256)
    .refine((text) => /^https:\/\/[^/]+$/.test(text) && URL.parse(text)?.origin === text, {
      message: 'expected https://host in lower case, without :443, a path or a slash at the end',
    })
    .optional()
    .describe('Public `https://host` of the pages, served by a proxy or by `api.tls`'),
  probePublicOrigin: z
    .boolean()
    .optional()
    .describe(
      'Whether the node watches `api.publicOrigin`; by default yes. Turn it off only if this machine cannot reach that address',
    ),
  allowedOrigins: z
    .array(allowedOrigin)
    .max(ALLOWED_ORIGINS_MAX)
    .optional()
    .describe(
      'Exact origins of web applications that may use the API from a browser: https, or http on loopback',
    ),
  trustedNetworks: z
    .array(z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'expected an IP address or a CIDR range'))
    .max(TRUSTED_NETWORKS_MAX)
    .optional()
    .describe(
      'IP addresses or CIDR ranges of the institution; they get higher limits per address, and reserved capacity for passphrase sign-ins',
    ),
  streamsMax: count(1, 100_000)
    .default(STREAMS_MAX_DEFAULT)
    .describe(
      'Event streams of signed-in people, one for each open browser; further pages poll. The limits on connections and sessions grow with it',
    ),
  tls: tlsSchema.optional(),
});

const monitorSchema = z.strictObject({
  host: ipAddress
    .default('127.0.0.1')
    .describe('Address of `/healthz`, `/readyz` and `/metrics`, which expose no personal data'),
  port: port.describe('Port of these endpoints; without it, they are not served'),
});

const mailSchema = z.strictObject({
  host: z
    .string()
    .regex(/^(::)?[A-Za-z0-9]([A-Za-z0-9.:-]{0,251}[A-Za-z0-9])?$/, 'expected a host name or an IP address')
    .describe('SMTP server; without it, the node sends no mail'),
  port: port.default(587).describe('Port of the mail server'),
  security: z
    .enum(['starttls', 'tls', 'none'])
    .default('starttls')
    .describe(
      '`starttls`, `tls` from the first byte (usually port 465), or `none` for a server on this machine',
    ),
  user: z.string().min(1).max(256).optional().describe('User name at the mail server'),
  passwordFile: path.optional().describe('File with the password, readable by the node only'),
  from: z.email().max(254).describe('Sender address'),
});

const openIdSchema = z.strictObject({
  issuer: z
    .string()
    .max(1024)
    .refine(
      (text) =>
        URL.canParse(text) &&
        !text.includes('/.well-known/') &&
        /^(https:\/\/[^/?#@\s]+|http:\/\/(127\.0\.0\.1|\[::1\]|localhost)(:\d+)?)(\/[^?#\s]*)?$/.test(text),
      'expected an issuer such as https://login.hospital.example, without /.well-known or a query; http is allowed only on loopback',
    )
    .describe('Issuer of the OpenID Connect provider that [signs staff in](SIGN-IN.md)'),
  clientId: z.string().min(1).max(256).describe('Client id of this node at the provider'),
  clientSecretFile: path.describe('File with the client secret, readable by the node only'),
  authMethod: z
    .enum(['client_secret_basic', 'client_secret_post'])
    .optional()
    .describe('How the node sends its secret to the provider; by default `client_secret_basic`'),
  name: z
    .string()
    .min(1)
    .max(60)
    .describe('Name by which staff know the provider, shown on the sign-in button'),
  scope: z
    .string()
    .max(1024)
    .regex(/(^| )openid( |$)/, 'expected scopes that include openid')
    .default('openid profile offline_access')
    .describe('Scopes to request; they must yield a refresh token'),
  consent: z
    .boolean()
    .optional()
    .describe(
      "Whether to ask for `prompt=consent` with `offline_access`; by default yes, unless the provider is Microsoft's or does not list that value",
    ),
  required: z
    .boolean()
    .default(false)
    .describe('Whether the pages require the provider even for staff who have not linked their accounts yet'),
  outageHours: count(0, 720)
    .default(72)
    .describe(
      'While the provider is down, staff who signed in there within this many hours can sign in without it',
    ),
  watchDays: count(0, 400)
    .default(90)
    .describe(
      'For how many days after a sign-in the node asks the provider whether that user has been disabled',
    ),
});

const ownNetworks = z
  .array(
    z
      .union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'expected an IP address or a CIDR range')
      .refine((text) => !text.endsWith('/0'), 'expected the institution’s own addresses, not all addresses'),
  )
  .min(1)
  .max(TRUSTED_NETWORKS_MAX)
  .optional();

/** A member's name on the ledger, or its id. */
const memberName = z.string().min(1).max(128);

const staffSchema = z.strictObject({
  secondFactor: z
    .literal([false, 'announce', true], 'expected true, false or "announce"')
    .optional()
    .describe(
      'With `true`, everybody but patients needs [more than a passphrase](SECOND-FACTOR.md). With `"announce"`, the default outside a devnet, the pages only ask them to prepare',
    ),
  logSignIns: z
    .boolean()
    .optional()
    .describe(
      'Whether the log has the account number and IP address of [each professional who signs in](SECOND-FACTOR.md#log-who-signs-in); by default it does, outside a devnet',
    ),
  outageNetworks: ownNetworks.describe(
    'Addresses or CIDR ranges, as this node sees them, from which a linked passphrase needs [no second factor while the provider is down](STAND-IN.md#with-the-second-factor)',
  ),
  standInNetworks: ownNetworks.describe(
    'Addresses or CIDR ranges, as the stand-in sees them, from which it accepts passphrases; by default none with `staff.secondFactor`, and otherwise all',
  ),
});

const bucketSchema = z.strictObject({
  url: z
    .string()
    .max(1024)
    .refine(
      (text) =>
        URL.canParse(text) &&
        /^(https:\/\/[^/?#@\s]+|http:\/\/(127\.0\.0\.1|\[::1\]|localhost)(:\d+)?)(\/[\w.-]+)?\/?$/.test(text),
      'expected https://host/bucket or https://bucket.host; http is allowed only on loopback',
    )
    .describe('URL of the [S3-compatible bucket](BUCKET.md) that takes older packs of records'),
  region: z
    .string()
    .regex(/^[\w-]{1,64}$/, 'expected a region such as eu-central-1')
    .default('us-east-1')
    .describe('Region of the bucket'),
  accessKeyId: z
    .string()
    .regex(/^[!-~]{1,256}$/, 'expected ASCII text without spaces')
    .describe('Id of the access key'),
  secretKeyFile: path.describe('File with the secret access key, readable by the node only'),
  prefix: z
    .string()
    .max(256)
    .regex(
      /^[\w-]+(\/[\w-]+)*$/,
      'expected folder names of letters, digits, _ and -, without a slash at either end',
    )
    .default('phr')
    .describe('Folder in the bucket, in which each node has its own subfolder'),
  localGigabytes: z
    .number()
    .min(0)
    .default(10)
    .describe('Gigabytes of the newest packs that stay on the local disk'),
  recall: z.boolean().default(false).describe('Move all packs back to the local disk, and upload no more'),
});

/** A member as "phr member list --peers" prints it. */
const peerSchema = z.strictObject({
  /** Node id. */
  node: z.string().regex(/^[0-9a-f]{64}$/, 'expected 64 hexadecimal digits'),
  peerId: z.string().min(1).max(128),
  addresses: z.array(z.string().min(1).max(256)).min(1).max(LISTEN_ADDRESSES_MAX),
});

const limitsSchema = z.strictObject({
  submitTimeoutMs: count(100, 120_000)
    .default(20_000)
    .describe('How long the API waits for a transaction to be committed'),
  peerRequestTimeoutMs: count(100, 120_000)
    .default(10_000)
    .describe('How long the node waits for another node to respond'),
});

/** The node's settings. docs/CONFIGURATION.md is generated from their descriptions. */
export const configSchema = z
  .strictObject({
    name: z
      .string()
      .regex(/^[a-z][a-z0-9-]{0,30}[a-z0-9]$/, 'expected a DNS label of 2 to 32 lowercase letters, digits, -')
      .describe('Short name of the institution: lowercase letters, digits and hyphens'),
    dataDir: path.default('data').describe('Directory for the ledger, journal, accounts and blocks'),
    genesisFile: path.default('genesis.cbor').describe('The genesis file of the network'),
    localCodesFile: path
      .optional()
      .describe(
        "The institution's [local codes and limits](LOCAL-CODES.md), for results that are written in the pages",
      ),
    gatewayAccount: z
      .string()
      .regex(/^[0-9a-f]{64}$/, 'expected an account number of 64 lowercase hex digits')
      .optional()
      .describe(
        "Account number of the institution's [gateway for phone apps](GATEWAY.md#serve-your-patients-apps)",
      ),
    nodeKeyFile: path.default('node.key').describe('The key of the node, readable by its owner only'),
    listen: z
      .array(listenAddress)
      .min(1)
      .max(LISTEN_ADDRESSES_MAX)
      .describe('Where the node listens for other nodes, e.g. `/ip4/0.0.0.0/tcp/7400`'),
    api: apiSchema,
    monitor: monitorSchema.optional().describe('Health checks and metrics, on a separate port'),
    mail: mailSchema.optional(),
    openid: openIdSchema.optional(),
    staff: staffSchema.optional(),
    standIn: memberName
      .optional()
      .describe('Name or id of the member at which staff [sign in while this node is away](STAND-IN.md)'),
    standsInFor: z
      .array(memberName)
      .max(PEERS_MAX)
      .optional()
      .describe('Names or ids of the members whose `standIn` this node consents to be'),
    bucket: bucketSchema.optional(),
    peers: z
      .array(peerSchema)
      .max(PEERS_MAX)
      .default([])
      .describe('Members to contact when joining a running network, as printed by `phr member list --peers`'),
    limits: limitsSchema.prefault({}),
    devnet: z
      .boolean()
      .default(false)
      .describe('Whether this is a development network, whose keys anybody can compute'),
    logLevel: z
      .enum(['debug', 'info', 'warn', 'error', 'silent'])
      .default('info')
      .describe(
        'Lowest level that is written to standard output: `debug`, `info`, `warn`, `error`, `silent`',
      ),
  })
  .superRefine((config, context) => {
    for (const issue of checkCrossFieldRules(config)) context.addIssue({ code: 'custom', ...issue });
  });

type ParsedConfig = z.infer<typeof configSchema>;
type DeepReadonly<T> = T extends object ? { readonly [K in keyof T]: DeepReadonly<T[K]> } : T;

/** A validated configuration, in which every path is absolute. */
export type Config = DeepReadonly<ParsedConfig>;

/** The contents of a configuration file, in which settings with defaults are optional. */
export type ConfigInput = z.input<typeof configSchema>;

export const CONFIG_ERROR_CODES = [
  'config-unreadable',
  'config-malformed',
  'config-invalid',
  'devnet-mismatch',
] as const;
export type ConfigErrorCode = (typeof CONFIG_ERROR_CODES)[number];

/** An unusable configuration. Each entry of `issues` names a field and what was expected of it. */
export class ConfigError extends CodedError<ConfigErrorCode> {
  override readonly name = 'ConfigError';
  readonly issues: readonly string[];
  constructor(code: ConfigErrorCode, issues: readonly string[], options?: ErrorOptions) {
    super(code, { message: `${code}: ${issues.join('; ')}`, cause: options?.cause });
    this.issues = issues;
  }
}

/**
 * Reads and validates a configuration file, with the environment's overrides.
 *
 * @throws ConfigError `config-unreadable`, `config-malformed` (not JSON, too long), `config-invalid`
 */
export function loadConfig(file: string): Config {
  return traceConfig(file).config;
}

/**
 * Loads the configuration together with its sources: the file's contents and the variables that override
 * them.
 *
 * @throws ConfigError as `loadConfig`
 */
export function traceConfig(file: string): {
  config: Config;
  inFile: unknown;
  variables: ReadonlyMap<string, string>;
} {
  const location = resolve(file);
  let bytes: Uint8Array | undefined;
  try {
    if (statSync(location).size <= CONFIG_FILE_BYTES_MAX) bytes = readFileSync(location);
  } catch (cause) {
    throw new ConfigError('config-unreadable', [location], { cause });
  }
  if (bytes === undefined || bytes.length > CONFIG_FILE_BYTES_MAX) {
    throw new ConfigError('config-malformed', [`longer than ${CONFIG_FILE_BYTES_MAX} bytes`]);
  }
  let inFile: unknown;
  try {
    inFile = parseJsonFile(bytes);
  } catch (cause) {
    throw cause instanceof SyntaxError
      ? new ConfigError('config-malformed', [`${location} is ${cause.message}`])
      : cause;
  }
  const { value, variables, issues } = withEnvironment(inFile, configSchema, process.env);
  if (issues.length > 0) throw new ConfigError('config-invalid', issues);
  return { config: parseConfig(value, dirname(location), variables), inFile, variables };
}

/**
 * Validates and freezes a configuration, resolving paths against `baseDir`. An invalid field is reported with
 * the variable that set it, if any.
 *
 * @throws ConfigError `config-invalid` with one issue for each invalid field
 */
export function parseConfig(
  value: unknown,
  baseDir: string,
  variables: ReadonlyMap<string, string> = new Map(),
): Config {
  const parsed = configSchema.safeParse(value);
  if (!parsed.success) {
    const issues = parsed.error.issues.map(({ path: where, message }) => {
      const variable = variables.get(where.filter((key) => typeof key === 'string').join('.'));
      const source = variable === undefined ? '' : ` (${variable})`;
      return `${where.map(String).join('.') || 'config'}${source}: ${message}`;
    });
    throw new ConfigError('config-invalid', issues);
  }
  const config = parsed.data;
  const tls =
    config.api.tls &&
    Object.freeze({
      ...config.api.tls,
      certificate: resolve(baseDir, config.api.tls.certificate),
      key: resolve(baseDir, config.api.tls.key),
    });
  const { mail, openid, bucket } = config;
  const passwordFile = mail?.passwordFile && resolve(baseDir, mail.passwordFile);
  return Object.freeze({
    ...config,
    ...(mail && { mail: Object.freeze({ ...mail, ...(passwordFile && { passwordFile }) }) }),
    ...(openid && {
      openid: Object.freeze({ ...openid, clientSecretFile: resolve(baseDir, openid.clientSecretFile) }),
    }),
    ...(bucket && {
      bucket: Object.freeze({ ...bucket, secretKeyFile: resolve(baseDir, bucket.secretKeyFile) }),
    }),
    dataDir: resolve(baseDir, config.dataDir),
    genesisFile: resolve(baseDir, config.genesisFile),
    ...(config.localCodesFile !== undefined && { localCodesFile: resolve(baseDir, config.localCodesFile) }),
    nodeKeyFile: resolve(baseDir, config.nodeKeyFile),
    listen: Object.freeze([...config.listen]),
    peers: Object.freeze(config.peers.map((peer) => Object.freeze(peer))),
    api: Object.freeze({ ...config.api, ...(tls && { tls }) }),
    limits: Object.freeze({ ...config.limits }),
  });
}

/**
 * Refuses to mix development and real networks, because a development network's keys come from a public seed.
 * The genesis and the node key must both be of the kind that the configuration names.
 *
 * @throws ConfigError `devnet-mismatch`
 */
export function requireSameNetworkKind(config: Config, found: { genesis: boolean; nodeKey: boolean }): void {
  const issues: string[] = [];
  const kind = (devnet: boolean): string => (devnet ? 'a development network' : 'a real network');
  if (found.genesis !== config.devnet)
    issues.push(
      `the genesis is for ${kind(found.genesis)}, but the configuration is for ${kind(config.devnet)}`,
    );
  if (found.nodeKey !== config.devnet)
    issues.push(
      `the node key is for ${kind(found.nodeKey)}, but the configuration is for ${kind(config.devnet)}`,
    );
  if (issues.length > 0) throw new ConfigError('devnet-mismatch', issues);
}

/**
 * The paths under `dataDir` where each part of a node keeps its files. The directory lock is on `dataDir`
 * itself.
 */
export function dataLayout(dataDir: string): {
  lock: string;
  ledger: string;
  journal: string;
  blocks: string;
  /** The wrapped root keys of the people who sign in here. */
  accounts: string;
} {
  return {
    lock: dataDir,
    ledger: join(dataDir, 'ledger'),
    journal: join(dataDir, 'journal'),
    blocks: join(dataDir, 'blocks'),
    accounts: join(dataDir, 'accounts', 'accounts.sqlite'),
  };
}

/** Host and port of a listen address, or undefined when it is not one. */
export function parseListenAddress(text: string): { host: string; port: number } | undefined {
  const [empty, family, host, transport, portText, ...rest] = text.split('/');
  if (empty !== '' || transport !== 'tcp' || rest.length > 0 || host === undefined || portText === undefined)
    return undefined;
  if (!/^[1-9][0-9]{0,4}$/.test(portText) || Number(portText) > 65_535) return undefined;
  if (!((family === 'ip4' && isIP(host) === 4) || (family === 'ip6' && isIP(host) === 6))) return undefined;
  return { host, port: Number(portText) };
}

function isLoopback(host: string): boolean {
  return host === '::1' || /^127\.[0-9]+\.[0-9]+\.[0-9]+$/.test(host);
}

/** Refuses the settings for outages that cannot work. Those that depend on the members are refused in the status. */
function checkOutageRules(config: ParsedConfig): { path: string[]; message: string }[] {
  const { name, api, openid, staff, standIn, standsInFor, logLevel } = config;
  const issues: { path: string[]; message: string }[] = [];
  const refuse = (setting: string, message: string): void =>
    void issues.push({ path: setting.split('.'), message });
  const admitsNobody = (openid?.outageHours ?? 0) === 0;
  if (standIn === name) refuse('standIn', 'must name another member');
  if (standsInFor?.includes(name)) refuse('standsInFor', 'must name other members');
  if (staff?.standInNetworks && standIn === undefined) refuse('staff.standInNetworks', 'needs standIn');
  if (staff?.standInNetworks && staff.secondFactor === true && admitsNobody)
    refuse(
      'staff.standInNetworks',
      'needs openid with outageHours above 0: only linked staff can go without the second factor',
    );
  if (staff?.outageNetworks && admitsNobody)
    refuse('staff.outageNetworks', 'needs openid with outageHours above 0');
  if (staff?.outageNetworks && api.behindProxy && api.publicOrigin === undefined)
    refuse('staff.outageNetworks', 'needs api.publicOrigin behind a proxy');
  if (
    (staff?.outageNetworks ?? standIn ?? standsInFor?.[0]) !== undefined &&
    ['error', 'silent'].includes(logLevel)
  )
    refuse(
      'logLevel',
      'must be warn or lower with a stand-in or staff.outageNetworks, so that every waiver is logged',
    );
  return issues;
}

function checkCrossFieldRules(config: ParsedConfig): { path: string[]; message: string }[] {
  const issues: { path: string[]; message: string }[] = [];
  const listens = config.listen.map(parseListenAddress).filter((address) => address !== undefined);
  if (!isLoopback(config.api.host) && !config.api.behindProxy) {
    issues.push({
      path: ['api', 'host'],
      message: 'an address beyond loopback needs behindProxy: true (TLS in front)',
    });
  }
  const { publicOrigin, behindProxy, tls } = config.api;
  if (publicOrigin !== undefined && !behindProxy && tls === undefined)
    issues.push({
      path: ['api', 'publicOrigin'],
      message: 'requires behindProxy or tls',
    });
  if (tls !== undefined && publicOrigin === undefined)
    issues.push({
      path: ['api', 'publicOrigin'],
      message: 'is required with tls, and must match the certificate',
    });
  if (tls !== undefined && [config.api, ...listens].some(({ port }) => port === tls.port))
    issues.push({ path: ['api', 'tls', 'port'], message: 'is also the port of the API or a listen port' });
  if (listens.some((address) => address.port === config.api.port)) {
    issues.push({ path: ['api', 'port'], message: 'is also a listen port' });
  }
  const { monitor } = config;
  const others = [config.api, ...listens, ...(tls === undefined ? [] : [tls])];
  if (monitor !== undefined && others.some(({ port }) => port === monitor.port))
    issues.push({ path: ['monitor', 'port'], message: 'is also the port of the API or a listen port' });
  if (config.mail?.security === 'none' && !isLoopback(config.mail.host) && config.mail.host !== 'localhost')
    issues.push({
      path: ['mail', 'security'],
      message: 'none is allowed only for a mail server on this machine',
    });
  if ((config.mail?.user === undefined) !== (config.mail?.passwordFile === undefined))
    issues.push({ path: ['mail', 'user'], message: 'must be set together with passwordFile' });
  if (config.staff?.logSignIns === true && config.logLevel !== 'info' && config.logLevel !== 'debug')
    issues.push({ path: ['staff', 'logSignIns'], message: 'needs the logLevel info or debug' });
  issues.push(...checkOutageRules(config));
  if (new Set(config.listen).size !== config.listen.length) {
    issues.push({ path: ['listen'], message: 'names an address twice' });
  }
  if (config.limits.peerRequestTimeoutMs > config.limits.submitTimeoutMs) {
    issues.push({ path: ['limits', 'peerRequestTimeoutMs'], message: 'exceeds submitTimeoutMs' });
  }
  if (config.devnet && !others.every(({ host }) => isLoopback(host))) {
    issues.push({
      path: ['devnet'],
      message: 'a development network stays on loopback: its keys are public',
    });
  }
  return issues;
}

/** The `staff` settings with their defaults. A devnet's sample accounts need neither a second factor nor a log. */
export function staffSettings({
  staff,
  devnet,
  logLevel,
}: Pick<Config, 'staff'> & Partial<Pick<Config, 'devnet' | 'logLevel'>>) {
  const isLogged = devnet !== true && ['debug', 'info'].includes(logLevel ?? 'info');
  return {
    ...staff,
    secondFactor: staff?.secondFactor ?? (devnet === true ? false : ('announce' as const)),
    logSignIns: staff?.logSignIns ?? isLogged,
  };
}
