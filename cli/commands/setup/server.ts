/** `phr setup --fhir` and `--gateway`: turns a server's options file into a monitored service with a backup. */
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError, type CommandContext } from '../../command.ts';
import { isWithin } from '../../files/disks.ts';
import { readJsonObject } from '../../options-file.ts';
import { Options } from '../../options.ts';
import { shellWord } from '../../terminal/text.ts';
import {
  dataParts,
  pathsOf,
  settingsFiles,
  stateDirectory,
  unlockingFiles,
  writtenDirectories,
  type Server,
  type ServerKind,
} from '../../servers/layout.ts';
import { readMetricsAddress } from '../../servers/monitoring.ts';
import { readServer } from '../../servers/read-server.ts';
import { readFhirOptions } from '../fhir/command.ts';
import { listenerOptions } from '../gateway-run.ts';
import { API_PORT_DEFAULT } from '../init.ts';
import { isInNodeFolder, isNodeUser } from './isolation.ts';
import { PROMETHEUS_CONFIG, prometheusTargets, targetsFileName } from './prometheus.ts';
import { promptForBackupDirectory } from './prompts.ts';
import { currentProgram, writeServiceFiles } from './service-files.ts';
import { PRIVILEGED_PORT_MAX, serverUnit, UNITS_DIRECTORY } from './systemd-units.ts';
import { renewalStep } from './unit-installation.ts';

const DEFAULTS = {
  fhir: { 'metrics-port': '7491', 'token-file': 'token', subscriptions: 'subscriptions.json' },
  gateway: { 'metrics-port': '7481', data: 'data' },
};

/** @returns the operator's next steps */
export async function setUpServer({ options, io }: CommandContext, kind: ServerKind): Promise<string[]> {
  const file = options.requiredPath(kind);
  const [directory, user] = [dirname(file), options.text('user') ?? `phr-${kind}`];
  const given = readServer(file, kind).options;
  const backup = given.path('backup') ?? join(await promptForBackupDirectory(io, options, directory), kind);
  if (!isWithin(options.path('backup') ?? backup, backup))
    throw new UsageError(`--backup differs from "backup" in ${file}: change it there`);
  const defaults = { node: `http://127.0.0.1:${API_PORT_DEFAULT}`, ...DEFAULTS[kind], backup };
  const server = { kind, options: new Options({ ...defaults, ...given.values }, directory) };
  requireIsolation(server, user);
  requireUnattendedStart(server, io);
  const metrics = readMetricsAddress(server.options);
  if (!metrics?.port) throw new UsageError('Prometheus needs a fixed "metrics-port"');

  const unit = serverUnit({
    kind,
    user,
    program: currentProgram(),
    optionsFile: file,
    stateDirectory: stateDirectory(server),
    directories: [
      directory,
      ...new Set(writtenDirectories(server).filter((one) => !isWithin(directory, one))),
    ],
    files: [...settingsFiles(server), ...unlockingFiles(server)],
    backup,
    hasPrivilegedPort: Object.keys(given.values).some(
      (name) => /(?:^|-)port$/.test(name) && Number(given.text(name)) <= PRIVILEGED_PORT_MAX,
    ),
  });
  const added = Object.entries(defaults).filter(([name]) => !(name in given.values));
  if (added.length > 0) {
    const all = { ...readJsonObject(file), ...Object.fromEntries(added) };
    writeFileSync(file, `${JSON.stringify(all, undefined, 2)}\n`, { flush: true });
    io.out(`${file}: added ${added.map(([name]) => name).join(', ')}\n`);
  }
  const [unitName, targetsName] = [`phr-${kind}.service`, targetsFileName(kind)];
  writeServiceFiles(io, directory, { [unitName]: unit, [targetsName]: prometheusTargets(metrics) });
  return [
    `Make sure that the user ${user} exists and owns ${directory}.`,
    ...(kind === 'gateway'
      ? [
          "Put the number of the gateway's account in the node's setting gatewayAccount, and restart the node.",
        ]
      : []),
    `With the backup disk mounted, run as root: "install -d -m 700 -o ${user} ${shellWord(backup)}". That user must be able to enter ${dirname(backup)}.`,
    renewalStep(directory, [unitName]) ??
      `As root, run "install -m 644 ${shellWord(join(directory, unitName))} ${UNITS_DIRECTORY}/", then "systemctl enable --now phr-${kind}".`,
    `Copy ${join(directory, targetsName)} beside your Prometheus configuration. That needs the job phr-${kind} from this release's ${PROMETHEUS_CONFIG}.`,
    `Copy the server's settings to an encrypted removable drive: "phr backup key --options ${shellWord(file)} --backup <drive>". Keep its passphrase in another place.`,
  ];
}

/** A server holds keys to records, so the node's user must not be able to read or replace its files. */
function requireIsolation(server: Server, user: string): void {
  if (user === 'root' || isNodeUser(user))
    throw new UsageError(`the server needs a user of its own, such as phr-${server.kind}`);
  const directory = dirname(server.options.requiredPath('options'));
  const secrets = [
    ...unlockingFiles(server),
    ...pathsOf(server, ['keystore', 'registrar-keystore', 'vault', 'token-file']),
  ];
  for (const path of [directory, ...secrets.filter((one) => !isWithin(directory, one))]) {
    if (isInNodeFolder(path))
      throw new UsageError(
        `${path} is in a node's folder, but the node's user must not read the server's keys`,
      );
    if (!existsSync(path)) throw new UsageError(`${path} does not exist`);
    if ((statSync(path).mode & 0o077) !== 0)
      throw new UsageError(`other users can open ${path}: run "chmod go= ${shellWord(path)}"`);
  }
}

/** Finds the mistakes that would stop the service and that show without a node. */
function requireUnattendedStart(server: Server, io: CommandContext['io']): void {
  const { kind, options } = server;
  const hasAccount = ['account', 'keystore', 'vault'].some((name) => name in options.values);
  if (!('recovery-code-file' in options.values) && !(hasAccount && 'passphrase-file' in options.values))
    throw new UsageError('a service cannot ask for a passphrase: give it "keystore" and "passphrase-file"');
  const directory = dirname(options.requiredPath('options'));
  const outside = [...writtenDirectories(server), ...settingsFiles(server)].filter(
    (one) => !isWithin(directory, one),
  );
  for (const path of [options.requiredPath('genesis'), ...unlockingFiles(server), ...outside]) {
    if (!existsSync(path)) throw new UsageError(`${path} does not exist, or this user cannot reach it`);
    if (isInNodeFolder(path))
      throw new UsageError(`${path} is in a node's folder, which the server cannot open`);
  }
  dataParts(server);
  (kind === 'fhir' ? readFhirOptions : listenerOptions)({ options, io, positionals: [] });
  for (const path of settingsFiles(server))
    if (!existsSync(path) && path !== options.path('token-file'))
      io.err(`Warning: ${path} does not exist. Create it before you start the server.\n`);
}
