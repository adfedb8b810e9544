import assert from 'node:assert';
import { existsSync, mkdirSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { loadConfig } from '#node/config';
import { EXIT, UsageError, type CliIo, type Command, type ExitCode } from '../../command.ts';
import {
  API_PORT_DEFAULT,
  initNode,
  listenAddressesFor,
  PEER_PORT_DEFAULT,
  readNodeSettings,
  STAFF_OPTIONS,
  TRUSTED_NETWORK_OPTION,
} from '../init.ts';
import { createKeys } from '../keys.ts';
import { manualDirectory } from '../../installed-paths.ts';
import { promptForBackupDirectory, promptForSetup, type SetupAnswers } from './prompts.ts';
import { PROMETHEUS_CONFIG } from './prometheus.ts';
import { setUpArchive } from './archive.ts';
import { setUpServer } from './server.ts';
import { NGINX_SITE, serviceFiles, writeServiceFiles, type ServiceOptions } from './service-files.ts';
import {
  BACKUP_DIRECTORY_RECOMMENDED,
  BACKUP_UNIT,
  FORMER_TIMERS,
  NODE_UNIT,
  UNITS_DIRECTORY,
} from './systemd-units.ts';
import { renewalStep } from './unit-installation.ts';
import { Options, type OptionValues } from '../../options.ts';
import { shellWord } from '../../terminal/text.ts';

/** Options that describe a new node, and so conflict with `--config`. */
const NEW_NODE_OPTIONS = [
  'name',
  'dir',
  'announce',
  'public-origin',
  'administrator',
  'passphrase-file',
  'port',
  'api-port',
  'tls',
  'trusted-network',
  'second-factor',
  'log-sign-ins',
];

export const setupCommand: Command = {
  name: 'setup',
  summary: 'set up a node, a FHIR server or a gateway',
  description: `
Prompts for any missing settings, then creates the administrators' keys, the node's key and configuration,
systemd units for the node and its backups, a Prometheus configuration and, for a public dashboard, an nginx site. It
overwrites nothing and ends with the next steps. Without a terminal, you must give --name, --announce and two
administrators. With --config, it only writes the service files that an existing node lacks.

With --fhir or --gateway, it sets up that server instead: it adds a backup, a metrics port and other missing defaults to the
server's options file, and writes a unit and a Prometheus target beside it. With --archive, it writes a timer that
collects an archive every hour.

Founding a network takes four institutions, or two for a pilot, each with two administrators. We advise a third.`,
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
    '--tls': 'serve the dashboard over HTTPS without a proxy (recommended)',
    ...TRUSTED_NETWORK_OPTION,
    ...STAFF_OPTIONS,
    '--second-factor':
      'require more than a passphrase of everybody but patients (default, if the pages have a host name)',
    '--certificate <file>': 'certificate for nginx or --tls (default: /etc/ssl/phr/fullchain.pem)',
    '--certificate-key <file>': 'its key (default: /etc/ssl/private/phr.pem)',
    '--backup <directory>': `where the backup disk is mounted (default: the one in use, or ${BACKUP_DIRECTORY_RECOMMENDED})`,
    '--config <file>': 'the configuration of an existing node',
    '--fhir <file>': 'the options file of "phr fhir", in a folder of its own',
    '--gateway <file>': 'the options file of "phr gateway serve", in a folder of its own',
    '--archive <file>': 'the options file of "phr archive collect", in a folder of its own',
    '--user <name>':
      'user of the service (default: you, or phr if you are root; otherwise phr-fhir, phr-gateway or phr-archive)',
  },
  async run({ options, io }) {
    const plan = setupPlan(options);
    const kind = (['fhir', 'gateway', 'archive'] as const).find((name) => name in options.values);
    if (kind !== undefined) {
      const other = Object.keys(options.values).find(
        (name) => ![kind, kind !== 'archive' && 'backup', 'user'].includes(name),
      );
      if (other !== undefined) throw new UsageError(`--${other} cannot be used with --${kind}`);
      io.out(
        numbered(
          kind === 'archive' ? setUpArchive({ options, io }) : await setUpServer({ options, io }, kind),
        ),
      );
      return EXIT.ok;
    }
    const configFile = options.path('config');
    if (configFile !== undefined) return await completeExistingNode(io, options, { ...plan, configFile });
    const answers = await promptForSetup(io, options, {
      certificate: plan.certificate,
      key: plan.certificateKey,
    });
    const { directory } = answers;
    const taken = [
      NODE_UNIT,
      NGINX_SITE,
      'config.json',
      'node.key',
      'institution.json',
      ...keyFiles(answers).flat(),
    ]
      .map((name) => join(directory, name))
      .find(existsSync);
    if (taken !== undefined) throw new UsageError(`${taken} already exists: choose another folder`);
    readNodeSettings({ options: new Options(initArguments(answers, plan, []), io.cwd), io });
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const created = await makeAdministrators(io, answers);
    const forInit = initArguments(answers, plan, [...answers.administrators, ...created]);
    await initNode({ options: new Options(forInit, io.cwd), io });
    const services = { ...plan, ...answers, configFile: join(directory, 'config.json') };
    const names = writeNodeServices(io, services);
    io.out(numbered([...foundingSteps(answers, plan), ...serviceSteps(services, names)]));
    return EXIT.ok;
  },
};

interface Plan {
  port: number;
  apiPort: number;
  certificate: string;
  certificateKey: string;
  user: string;
}

/** The settings whose defaults suit most machines, and that are not prompted for. */
function setupPlan(options: Options): Plan {
  const self = currentUser();
  const plan = {
    port: options.integer('port', { min: 1, max: 65_535 }) ?? PEER_PORT_DEFAULT,
    apiPort: options.integer('api-port', { min: 1, max: 65_534 }) ?? API_PORT_DEFAULT,
    certificate: options.text('certificate') ?? '/etc/ssl/phr/fullchain.pem',
    certificateKey: options.text('certificate-key') ?? '/etc/ssl/private/phr.pem',
    user: options.text('user') ?? (self === 'root' ? 'phr' : self),
  };
  if (![plan.certificate, plan.certificateKey, plan.user].every((text) => /^[\w./@-]+$/.test(text)))
    throw new UsageError(
      'certificate paths and the user name may contain only letters, digits and . / @ _ -',
    );
  // The monitoring server uses the port after the API port.
  if ([plan.apiPort, plan.apiPort + 1].includes(plan.port))
    throw new UsageError(`--port ${plan.port} is also the API or monitoring port`);
  return {
    ...plan,
    certificate: options.path('certificate') ?? plan.certificate,
    certificateKey: options.path('certificate-key') ?? plan.certificateKey,
  };
}

/** The user's name, or her id if she has no entry in the password database, as in a container. */
function currentUser(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'phr');
  }
}

/** Keystore and public keys of each administrator whose keys are made here. */
const keyFiles = ({ passphrases }: SetupAnswers): [keystore: string, publicKeys: string][] =>
  passphrases.map((_, index) => [`admin-${index + 1}.keystore`, `admin-${index + 1}.json`]);

/** @returns files with the public keys */
async function makeAdministrators(io: CliIo, answers: SetupAnswers): Promise<string[]> {
  const created: string[] = [];
  for (const [index, [keystore, publicKeys]] of keyFiles(answers).entries()) {
    io.out(`administrator ${index + 1}: write the recovery code on paper, it is shown once\n`);
    const shown = join(answers.directory, publicKeys);
    const options = new Options({ out: join(answers.directory, keystore), public: shown }, io.cwd);
    await createKeys({ options, io }, answers.passphrases[index] ?? assert.fail('no passphrase'));
    created.push(shown);
  }
  return created;
}

function initArguments(answers: SetupAnswers, plan: Plan, administrator: string[]): OptionValues {
  const { name, directory, announce, publicOrigin, isTls } = answers;
  const { port, apiPort, certificate } = plan;
  return {
    name,
    dir: directory,
    listen: listenAddressesFor([announce], port),
    announce: [announce],
    'api-port': String(apiPort),
    administrator,
    'trusted-network': answers.trustedNetworks,
    ...(answers.needsSecondFactor !== undefined && { 'second-factor': answers.needsSecondFactor }),
    'log-sign-ins': answers.logsSignIns,
    ...(publicOrigin !== undefined && { 'public-origin': publicOrigin }),
    ...(isTls && { certificate, 'certificate-key': plan.certificateKey }),
  };
}

async function completeExistingNode(
  io: CliIo,
  options: Options,
  known: Omit<ServiceOptions, 'backupDirectory'>,
): Promise<ExitCode> {
  const given = NEW_NODE_OPTIONS.find(
    (name) =>
      options.text(name) !== undefined || options.list(name).length > 0 || options.toggle(name) !== undefined,
  );
  if (given !== undefined)
    throw new UsageError(`--${given} is for a new node, and cannot be used with --config`);
  // Report an invalid configuration before prompting.
  const { configFile } = known;
  const node = { configFile, dataDir: loadConfig(configFile).dataDir };
  const backupDirectory = await promptForBackupDirectory(io, options, dirname(configFile), node);
  const services = { ...known, backupDirectory };
  io.out(numbered(serviceSteps(services, writeNodeServices(io, services))));
  return EXIT.ok;
}

/** @returns the names of the node's service files, including those that already existed */
function writeNodeServices(io: CliIo, options: ServiceOptions): string[] {
  const files = serviceFiles(loadConfig(options.configFile), options);
  writeServiceFiles(io, dirname(options.configFile), files);
  return Object.keys(files);
}

function foundingSteps(answers: SetupAnswers, { port, user, certificateKey }: Plan): string[] {
  const { directory, passphrases, isTls, publicOrigin, trustedNetworks } = answers;
  const owner =
    user === currentUser()
      ? []
      : [
          `Make the service's user the owner of the folder: useradd --system ${user}; chown -R ${user}: ${shellWord(directory)}`,
        ];
  return [
    ...(passphrases.length > 0
      ? [`Give each administrator their keystore and recovery code, and delete the keystore here.`]
      : []),
    `Send ${join(directory, 'institution.json')} to the other institutions, and collect theirs.`,
    `Create the network: "phr genesis --network <name> --time <agreed> --out ${shellWord(join(directory, 'genesis.cbor'))} <entries>", then compare fingerprints and chain id by telephone. Two or three institutions add --pilot. To join a running network: "phr member apply".`,
    `Copy the node's key to an encrypted removable drive: "phr backup key --config ${shellWord(join(directory, 'config.json'))} --backup <drive>".`,
    ...owner,
    `Open port ${port} to the other institutions.`,
    ...(isTls
      ? [
          `Make sure that ${user} can read ${certificateKey}, and open port ${URL.parse(publicOrigin ?? '')?.port || 443} to users.`,
        ]
      : []),
    ...(publicOrigin !== undefined && trustedNetworks.length === 0
      ? [
          "List your institution's addresses in api.trustedNetworks, or its staff share one small sign-in limit.",
        ]
      : []),
    answers.needsSecondFactor
      ? `Tell staff to add a passkey as soon as they have registered, and start servers from a keystore: ${join(manualDirectory, 'SECOND-FACTOR.md')}.`
      : `A passphrase alone will open a staff account. To prevent that, set staff.secondFactor before staff register: ${join(manualDirectory, 'SECOND-FACTOR.md')}.`,
  ];
}

function serviceSteps(
  { configFile, backupDirectory, user }: ServiceOptions,
  names: readonly string[],
): string[] {
  const directory = dirname(configFile);
  return [
    ...(names.includes(NGINX_SITE)
      ? [
          `Copy ${join(directory, NGINX_SITE)} to /etc/nginx/conf.d/, raise the two limits that it names in nginx.conf, and reload nginx. The node's own TLS (api.tls) needs neither.`,
        ]
      : []),
    `Mount another machine's disk at ${backupDirectory}, list it in /etc/fstab with the option nofail, and let ${user} write to it.`,
    `Check the setup: "phr doctor --config ${shellWord(configFile)}". It fails until the node runs and has made a backup.`,
    renewalStep(directory, [NODE_UNIT, BACKUP_UNIT]) ??
      `As root, run "install -m 644 ${shellWord(directory)}/phr-*.service ${UNITS_DIRECTORY}/", then "systemctl enable --now phr-node phr-backup". If "phr status" gets no answer, read "journalctl -u phr-node".`,
    ...(FORMER_TIMERS.some((name) => existsSync(join(directory, name)))
      ? [
          `Keep ${FORMER_TIMERS.join(' and ')} enabled until you have renewed phr-backup.service, which then does their work.`,
        ]
      : []),
    names.includes(PROMETHEUS_CONFIG)
      ? `Add ${join(directory, PROMETHEUS_CONFIG)} to your Prometheus configuration, and import ${join(manualDirectory, 'monitoring', 'grafana.json')} into Grafana.`
      : `This node serves no metrics. To monitor it, set monitor.port in ${configFile}, and run this command again.`,
    `Add a FHIR server or a gateway with "phr setup --fhir" or "--gateway". The node's backups do not cover them.`,
    `Keep the runbook where you can read it during an outage: ${join(manualDirectory, 'RECOVERY.md')}.`,
  ];
}

const numbered = (steps: readonly string[]): string =>
  `\nNext:\n${steps.map((step, index) => `  ${index + 1}. ${step}\n`).join('')}`;
