import assert from 'node:assert';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { EXIT, UsageError, type CliIo, type Command } from '../../command.ts';
import { API_PORT_DEFAULT, initNode, PEER_PORT_DEFAULT } from '../init.ts';
import { createKeys } from '../keys.ts';
import { promptForSetup, type SetupAnswers } from './prompts.ts';
import { nginxSite, systemdUnit } from './service-files.ts';
import { Options, type OptionValues } from '../../options.ts';

const UNIT = 'phr-node.service';
const SITE = 'phr-nginx.conf';

export const setupCommand: Command = {
  name: 'setup',
  summary: 'set up a new node step by step',
  description: `
Prompts for any missing settings, then creates the administrators' keys, the node's key and configuration, a
systemd unit and, for a public dashboard, an nginx site. It overwrites nothing and ends with the next steps. Without a
terminal, you must give --name, --announce and two administrators.

Founding a network takes at least four institutions, each with two administrators. We advise a third.`,
  options: {
    '--name <name>': 'short name of the institution',
    '--dir <directory>': 'a new directory for the key, configuration and data (default: node)',
    '--announce <address>': 'host name or IP address at which other institutions reach the node',
    '--public-origin <origin>': 'https:// address of the dashboard',
    '--administrator <file>': {
      description: 'public keys of an administrator, from "phr keys"',
      repeatable: true,
    },
    '--passphrase-file <file>': {
      description: "create an administrator's keys here, with the passphrase in the file's first line",
      repeatable: true,
    },
    '--port <port>': `port for other nodes (default: ${PEER_PORT_DEFAULT})`,
    '--api-port <port>': `loopback port of the API and dashboard (default: ${API_PORT_DEFAULT})`,
    '--tls': 'serve the dashboard on port 443 without a proxy',
    '--certificate <file>': 'certificate for nginx or --tls (default: /etc/ssl/phr/fullchain.pem)',
    '--certificate-key <file>': 'its key (default: /etc/ssl/private/phr.pem)',
    '--user <name>': 'user of the service (default: you, or phr if you are root)',
  },
  async run({ options, io }) {
    const plan = setupPlan(options);
    const answers = await promptForSetup(io, options);
    const { directory } = answers;
    const taken = [UNIT, SITE, 'config.json', 'node.key', 'institution.json', ...keyFiles(answers).flat()]
      .map((name) => join(directory, name))
      .find(existsSync);
    if (taken !== undefined) throw new UsageError(`${taken} already exists: choose another folder`);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const made = await makeAdministrators(io, answers);
    const forInit = initArguments(answers, plan, [...answers.administrators, ...made]);
    await initNode({ options: new Options(forInit, io.cwd), io });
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
function setupPlan(options: Options): Plan {
  const self = userInfo().username;
  const plan = {
    port: options.integer('port', { min: 1, max: 65_535 }) ?? PEER_PORT_DEFAULT,
    apiPort: options.integer('api-port', { min: 1, max: 65_534 }) ?? API_PORT_DEFAULT,
    certificate: options.text('certificate') ?? '/etc/ssl/phr/fullchain.pem',
    certificateKey: options.text('certificate-key') ?? '/etc/ssl/private/phr.pem',
    isTls: options.flag('tls'),
    user: options.text('user') ?? (self === 'root' ? 'phr' : self),
  };
  if (![plan.certificate, plan.certificateKey, plan.user].every((text) => /^[\w./@-]+$/.test(text)))
    throw new UsageError(
      'certificate paths and the user name may contain only letters, digits and . / @ _ -',
    );
  // The port after the API's is for monitoring.
  if ([plan.apiPort, plan.apiPort + 1].includes(plan.port))
    throw new UsageError(`--port ${plan.port} is also the API or monitoring port`);
  return plan;
}

/** Keystore and public keys of each administrator whose keys are made here. */
const keyFiles = ({ passphrases }: SetupAnswers): [keystore: string, publicKeys: string][] =>
  passphrases.map((_, index) => [`admin-${index + 1}.keystore`, `admin-${index + 1}.json`]);

/** @returns files with the public keys */
async function makeAdministrators(io: CliIo, answers: SetupAnswers): Promise<string[]> {
  const made: string[] = [];
  for (const [index, [keystore, publicKeys]] of keyFiles(answers).entries()) {
    io.out(`administrator ${index + 1}: write the recovery code on paper, it is shown once\n`);
    const shown = join(answers.directory, publicKeys);
    const options = new Options({ out: join(answers.directory, keystore), public: shown }, io.cwd);
    await createKeys({ options, io }, answers.passphrases[index] ?? assert.fail('no passphrase'));
    made.push(shown);
  }
  return made;
}

function initArguments(answers: SetupAnswers, plan: Plan, administrator: string[]): OptionValues {
  const { name, directory, announce, publicOrigin } = answers;
  const { port, apiPort, isTls, certificate } = plan;
  return {
    name,
    dir: directory,
    listen: [`/ip4/0.0.0.0/tcp/${port}`],
    announce: [announce],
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
  const { directory, publicOrigin, passphrases } = answers;
  const owner =
    user === userInfo().username
      ? []
      : [`Give the folder to the service's user: useradd --system ${user}; chown -R ${user}: ${directory}`];
  const steps = [
    ...(passphrases.length > 0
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
    `Check the setup: "phr doctor --config ${join(directory, 'config.json')}".`,
    `Start: copy ${join(directory, UNIT)} to /etc/systemd/system/, then "systemctl enable --now phr-node".`,
  ];
  return `\nNext:\n${steps.map((step, index) => `  ${index + 1}. ${step}\n`).join('')}`;
}
