import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import { deriveNodeKeys, nobleBackend } from '#crypto';
import { readCertificate } from '#node/services/tls-certificate.ts';
import { parseConfig, parseListenAddress, type ConfigInput } from '#node/config';
import {
  EXIT,
  flagOption,
  numberOption,
  requiredOption,
  textListOption,
  textOption,
  UsageError,
  type Command,
  type OptionValues,
} from '../command.ts';
import {
  createInstitutionEntry,
  entryFingerprint,
  publicKeysTextSchema,
  readJsonFile,
} from '../membership/institution-entry.ts';
import { createNodeKeyFile } from '#node/node-key.ts';

export const PEER_PORT_DEFAULT = 7400;
export const API_PORT_DEFAULT = 7401;
const ROOT_BYTES = 32;

export const initCommand: Command = {
  name: 'init',
  summary: 'make the key and configuration of a new node, and its public entry for the genesis',
  usage:
    '--name <name> --dir <directory> [--listen <address>]... [--announce <address>]... [--administrator <file>]... [--json]',
  help: `
Makes <directory>/node.key (mode 0600, never overwritten) and <directory>/config.json, and writes the institution's
public entry to <directory>/institution.json. Give that file to whoever assembles the genesis ("phr genesis"), and
check the fingerprint over a separate channel, for example by telephone.

  --name <name>            short name, a DNS label
  --dir <directory>        where the files go; made when absent
  --listen <address>       where peers are listened for (default /ip4/0.0.0.0/tcp/${PEER_PORT_DEFAULT})
  --announce <address>     where other institutions reach the node (default: what --listen says)
  --api-port <port>        HTTP API and dashboard on loopback (default ${API_PORT_DEFAULT})
  --monitor-port <port>    health and Prometheus metrics on loopback (default: the one after the API's; 0: none)
  --public-origin <origin> https://host of the pages, when a TLS proxy serves them, or the node with:
  --certificate <file>     PEM file of the certificate with its chain
  --certificate-key <file> PEM file of its key
  --administrator <file>   public keys of a first administrator, as "phr keys" writes them; two or more are needed
                           to approve doctors
  --devnet                 a development network: loopback only
  --json                   the entry as one line of JSON`,
  options: {
    name: { type: 'string' },
    dir: { type: 'string' },
    listen: { type: 'string', multiple: true },
    announce: { type: 'string', multiple: true },
    'api-port': { type: 'string' },
    'monitor-port': { type: 'string' },
    'public-origin': { type: 'string' },
    certificate: { type: 'string' },
    'certificate-key': { type: 'string' },
    administrator: { type: 'string', multiple: true },
    devnet: { type: 'boolean' },
    json: { type: 'boolean' },
  },
  positionals: { min: 0, max: 0 },
  async run({ values, io }) {
    const directory = resolve(io.cwd, requiredOption(values, 'dir'));
    const devnet = flagOption(values, 'devnet');
    const listen = orDefault(textListOption(values, 'listen'), [
      `/ip4/${devnet ? '127.0.0.1' : '0.0.0.0'}/tcp/${PEER_PORT_DEFAULT}`,
    ]);
    const addresses = orDefault(textListOption(values, 'announce'), listen);
    if (addresses.some((address) => /^0\.0\.0\.0$|^::$/.test(parseListenAddress(address)?.host ?? ''))) {
      throw new UsageError(
        '--announce is missing: others cannot reach a node under the address it listens on',
      );
    }
    const apiPort = numberOption(values, 'api-port', { min: 1, max: 65_534 }) ?? API_PORT_DEFAULT;
    const monitorPort = numberOption(values, 'monitor-port', { min: 0, max: 65_535 }) ?? apiPort + 1;
    const input: ConfigInput = {
      name: requiredOption(values, 'name'),
      listen,
      api: { port: apiPort, ...tlsOptions(values, io.cwd) },
      ...(monitorPort === 0 ? {} : { monitor: { port: monitorPort } }),
      ...(devnet ? { devnet } : {}),
    };
    parseConfig(input, directory);
    const administrators = textListOption(values, 'administrator').map((file) =>
      readJsonFile(resolve(io.cwd, file), publicKeysTextSchema),
    );
    const configFile = join(directory, 'config.json');
    if (existsSync(configFile)) throw new UsageError(`${configFile} is there already`);

    const { peerIdFromSeed } = await import('#node/network/libp2p-host.ts');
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
    if (flagOption(values, 'json')) io.out(`${JSON.stringify(entry)}\n`);
    else {
      io.out(
        `${join(directory, 'node.key')}          the node's key: back it up, show it to nobody\n` +
          `${configFile}       expects genesis.cbor beside it\n` +
          `${join(directory, 'institution.json')}  public, for the genesis; fingerprint ${entryFingerprint(entry)}\n`,
      );
    }
    return EXIT.ok;
  },
};

/** Who speaks TLS for the pages, where they have a public name. */
function tlsOptions(values: OptionValues, cwd: string): Partial<ConfigInput['api']> {
  const publicOrigin = textOption(values, 'public-origin');
  const files = [textOption(values, 'certificate'), textOption(values, 'certificate-key')];
  const [certificate, key] = files.map((file) => file && resolve(cwd, file));
  if (publicOrigin === undefined && certificate === undefined && key === undefined) return {};
  if (publicOrigin === undefined) throw new UsageError('a certificate needs --public-origin, its name');
  if (certificate === undefined && key === undefined) return { behindProxy: true, publicOrigin };
  if (certificate === undefined || key === undefined)
    throw new UsageError('--certificate and --certificate-key belong together');
  readCertificate({ certificate, key });
  return { publicOrigin, tls: { certificate, key } };
}

function orDefault(given: string[], otherwise: string[]): string[] {
  return given.length > 0 ? given : otherwise;
}
