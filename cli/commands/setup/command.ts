import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import {
  EXIT,
  flagOption,
  numberOption,
  textOption,
  UsageError,
  type CliIo,
  type Command,
  type OptionValues,
} from '../../command.ts';
import { API_PORT_DEFAULT, initCommand, PEER_PORT_DEFAULT } from '../init.ts';
import { keysCommand } from '../keys.ts';
import { promptForSetup, type SetupAnswers } from './prompts.ts';
import { nginxSite, systemdUnit } from './service-files.ts';

const UNIT = 'phr-node.service';
const SITE = 'phr-nginx.conf';

export const setupCommand: Command = {
  name: 'setup',
  summary: 'prepare a new node: asks what it needs, makes keys, configuration and service files',
  usage:
    '[--name <name>] [--dir <directory>] [--announce <address>] [--public-origin <https://host>] [--administrator <file>]... [--passphrase-file <file>]... [--port <port>] [--api-port <port>] [--certificate <file>] [--certificate-key <file>] [--tls] [--user <name>]',
  help: `
Asks for what the flags leave open, then does what "phr keys" and "phr init" do, and writes a systemd unit and, for pages
with a public name, a site for nginx. Says what comes next. Overwrites nothing. Without a terminal, --name, --announce and
two administrators must be given.

  --name <name>              short name of the institution
  --dir <directory>          a new folder for key, configuration and data (default node)
  --announce <address>       where the other institutions reach the node: a name or an IP address
  --public-origin <origin>   https://host that people type for the pages
  --administrator <file>     public keys of an administrator, as "phr keys" writes them
  --passphrase-file <file>   makes the keys of an administrator here; the first line is the passphrase
  --port <port>              for the other nodes (default ${PEER_PORT_DEFAULT})
  --api-port <port>          of API and pages, on loopback (default ${API_PORT_DEFAULT})
  --tls                      the node itself serves the pages on port 443: no proxy is needed
  --certificate <file>       for nginx or --tls (default /etc/ssl/phr/fullchain.pem)
  --certificate-key <file>   for nginx or --tls (default /etc/ssl/private/phr.pem)
  --user <name>              of the service (default: who runs this, or phr when that is root)`,
  options: {
    name: { type: 'string' },
    dir: { type: 'string' },
    announce: { type: 'string' },
    'public-origin': { type: 'string' },
    administrator: { type: 'string', multiple: true },
    'passphrase-file': { type: 'string', multiple: true },
    port: { type: 'string' },
    'api-port': { type: 'string' },
    certificate: { type: 'string' },
    'certificate-key': { type: 'string' },
    tls: { type: 'boolean' },
    user: { type: 'string' },
  },
  positionals: { min: 0, max: 0 },
  async run({ values, io }) {
    const plan = setupPlan(values);
    const answers = await promptForSetup(io, values);
    const { directory } = answers;
    const taken = [UNIT, SITE, 'config.json', 'node.key', 'institution.json', ...keyFiles(answers).flat()]
      .map((name) => join(directory, name))
      .find(existsSync);
    if (taken !== undefined) throw new UsageError(`${taken} is there already: choose another folder`);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const made = await makeAdministrators(io, answers);
    const code = await initCommand.run({
      values: initArguments(answers, plan, [...answers.administrators, ...made]),
      positionals: [],
      io,
    });
    if (code !== EXIT.ok) return code;
    writeServiceFiles(answers, plan);
    io.out(nextSteps(answers, plan));
    return EXIT.ok;
  },
};

interface Plan {
  port: number;
  apiPort: number;
  certificate: string;
  certificateKey: string;
  /** The node speaks TLS itself. */
  isTls: boolean;
  user: string;
}

/** What has a default that fits most machines, and is not asked for. */
function setupPlan(values: OptionValues): Plan {
  const self = userInfo().username;
  const plan = {
    port: numberOption(values, 'port', { min: 1, max: 65_535 }) ?? PEER_PORT_DEFAULT,
    apiPort: numberOption(values, 'api-port', { min: 1, max: 65_534 }) ?? API_PORT_DEFAULT,
    certificate: textOption(values, 'certificate') ?? '/etc/ssl/phr/fullchain.pem',
    certificateKey: textOption(values, 'certificate-key') ?? '/etc/ssl/private/phr.pem',
    isTls: flagOption(values, 'tls'),
    user: textOption(values, 'user') ?? (self === 'root' ? 'phr' : self),
  };
  if (![plan.certificate, plan.certificateKey, plan.user].every((text) => /^[\w./@-]+$/.test(text)))
    throw new UsageError('certificate files and user are names of letters, digits, and . / @ _ -');
  // The port after the API's is for monitoring.
  if ([plan.apiPort, plan.apiPort + 1].includes(plan.port))
    throw new UsageError(`--port ${plan.port} is also one of the API or of monitoring`);
  return plan;
}

/** Keystore and public keys of each administrator whose keys are made here. */
const keyFiles = ({ passphraseFiles }: SetupAnswers): [keystore: string, publicKeys: string][] =>
  passphraseFiles.map((_, index) => [`admin-${index + 1}.keystore`, `admin-${index + 1}.json`]);

/** @returns files with the public keys */
async function makeAdministrators(io: CliIo, answers: SetupAnswers): Promise<string[]> {
  const made: string[] = [];
  for (const [index, [keystore, publicKeys]] of keyFiles(answers).entries()) {
    io.out(`administrator ${index + 1}: write the recovery code on paper, it is shown once\n`);
    const out = join(answers.directory, keystore);
    const shown = join(answers.directory, publicKeys);
    const values = { 'passphrase-file': answers.passphraseFiles[index], out, public: shown };
    await keysCommand.run({ values, positionals: [], io });
    made.push(shown);
  }
  return made;
}

function initArguments(answers: SetupAnswers, plan: Plan, administrator: string[]): OptionValues {
  const { name, directory, announce, publicOrigin } = answers;
  const { port, apiPort, isTls, certificate } = plan;
  const family = isIP(announce);
  const address = `/${family === 0 ? 'dns4' : `ip${family}`}/${announce}/tcp/${port}`;
  return {
    name,
    dir: directory,
    listen: [`/ip4/0.0.0.0/tcp/${port}`],
    announce: [announce.startsWith('/') ? announce : address],
    'api-port': String(apiPort),
    administrator,
    ...(publicOrigin !== undefined && { 'public-origin': publicOrigin }),
    ...(isTls && { certificate, 'certificate-key': plan.certificateKey }),
  };
}

function writeServiceFiles({ directory, publicOrigin }: SetupAnswers, plan: Plan): void {
  const program = [process.execPath, resolve(process.argv[1] ?? 'phr')];
  const configFile = join(directory, 'config.json');
  const unit = systemdUnit({ program, configFile, directory, ...plan });
  writeFileSync(join(directory, UNIT), unit, { flag: 'wx' });
  if (publicOrigin !== undefined && !plan.isTls)
    writeFileSync(join(directory, SITE), nginxSite({ publicOrigin, ...plan }), { flag: 'wx' });
}

function nextSteps(answers: SetupAnswers, { port, user, isTls, certificateKey }: Plan): string {
  const { directory, publicOrigin, passphraseFiles } = answers;
  const owner =
    user === userInfo().username
      ? []
      : [`Give the folder to the service's user: useradd --system ${user}; chown -R ${user}: ${directory}`];
  const steps = [
    ...(passphraseFiles.length > 0
      ? [`Give each administrator their keystore and recovery code, and delete the keystore here.`]
      : []),
    `Send ${join(directory, 'institution.json')} to the other institutions, and take theirs.`,
    `Found the network: "phr genesis --network <name> --time <agreed> --out ${join(directory, 'genesis.cbor')} <entries>", then compare fingerprints and chain id by telephone. To join one that runs: "phr member apply".`,
    ...owner,
    `Let the other institutions in on port ${port}.`,
    ...(isTls ? [`See that ${user} can read ${certificateKey}, and let users in on port 443.`] : []),
    ...(publicOrigin === undefined || isTls
      ? []
      : [`Give ${join(directory, SITE)} to nginx: it serves ${publicOrigin}.`]),
    `See that all is well: "phr doctor --config ${join(directory, 'config.json')}".`,
    `Start: copy ${join(directory, UNIT)} to /etc/systemd/system/, then "systemctl enable --now phr-node".`,
  ];
  return `\nNext:\n${steps.map((step, index) => `  ${index + 1}. ${step}\n`).join('')}`;
}
