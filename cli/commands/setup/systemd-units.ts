/** The systemd units of a node, its backups and the servers beside it. */
import { dirname } from 'node:path';
import { isWithin } from '../../files/disks.ts';
import { HEAP_FLAGS } from '../../heap-flags.ts';
import type { ServerKind } from '../../servers/layout.ts';

/** The full paths of Node and of the program. */
export type Program = readonly [node: string, script: string];

interface Service {
  readonly program: Program;
  readonly user: string;
  /** The service's folder, and the directories of its data that lie elsewhere. */
  readonly directories: readonly string[];
  /** The files that its settings name, which the sandbox must not hide. */
  readonly files: readonly string[];
  readonly hasPrivilegedPort: boolean;
}

interface NodeService extends Service {
  readonly configFile: string;
  /** Where the backup disk is mounted. */
  readonly backupDirectory: string;
}

interface ServerService extends Service {
  readonly kind: ServerKind;
  readonly optionsFile: string;
  readonly stateDirectory: string;
  readonly backup: string;
}

export const PRIVILEGED_PORT_MAX = 1023;
export const NODE_UNIT = 'phr-node.service';

/** The text of a node's units, by file name. */
export const systemdUnits = (service: NodeService): Record<string, string> => ({
  [NODE_UNIT]: nodeUnit(service),
  'phr-backup.service': backupUnit(service),
});

/**
 * The node's unit. It hides the backup disk, so that a faulty node cannot destroy the backups. ProtectSystem
 * alone would leave a disk writable that is mounted after the start; see systemd.exec(5).
 */
function nodeUnit(service: NodeService): string {
  const { program, directories, files, backupDirectory } = service;
  const [node, script] = program;
  const holdsNode = [...program, ...directories, ...files].some((path) => isWithin(backupDirectory, path));
  const hidden = holdsNode
    ? [`${backupDirectory}/continuous`, `${backupDirectory}/daily`]
    : [backupDirectory];
  return `[Unit]
Description=PHR Mesh node
Wants=network-online.target
After=network-online.target remote-fs.target

[Service]
ExecStart=${commandLine([node, ...HEAP_FLAGS, script, 'start', '--config', service.configFile])}
${sandbox(service, directories)}
InaccessiblePaths=${hidden.map((path) => quoted(`-${path}`)).join(' ')}
${capabilities(service.hasPrivilegedPort)}
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

/**
 * The backup starts, stops and restarts with the node, so an update or a restore cannot leave the old process
 * running. The "-" prefix lets it start without its disk, so that it can report that in the node's status.
 */
function backupUnit(service: NodeService): string {
  const { program, configFile, directories, backupDirectory } = service;
  return `[Unit]
Description=PHR Mesh backups
PartOf=${NODE_UNIT}
After=${NODE_UNIT} remote-fs.target

[Service]
ExecStart=${commandLine([...program, 'backup', 'run', '--backup', backupDirectory, '--config', configFile])}
${sandbox(service, [...directories, `-${backupDirectory}`])}
${capabilities(false)}
Nice=10
IOSchedulingPriority=7
Restart=always
RestartSec=60

[Install]
WantedBy=${NODE_UNIT}
`;
}

/** A server does not stop with the node, because it accepts messages and readings during an outage. */
export function serverUnit(service: ServerService): string {
  const { kind, program, backup } = service;
  // The disk is named instead of the directory on it, which may be created after the start.
  const disk = dirname(backup) === '/' ? backup : dirname(backup);
  const [node, script] = program;
  const words = kind === 'fhir' ? [script, 'fhir'] : [...HEAP_FLAGS, script, 'gateway', 'serve'];
  return `[Unit]
Description=PHR Mesh ${kind === 'fhir' ? 'FHIR and HL7 server' : 'gateway for apps'}
Wants=network-online.target
After=network-online.target remote-fs.target ${NODE_UNIT}

[Service]
ExecStart=${commandLine([node, ...words, '--options', service.optionsFile])}
Environment=${quoted(`PHR_STATE_DIR=${service.stateDirectory}`)}
${sandbox(service, [...service.directories, `-${disk}`])}
${capabilities(service.hasPrivilegedPort)}
LimitCORE=0
Restart=always
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

const capabilities = (hasPrivilegedPort: boolean): string =>
  `CapabilityBoundingSet=${hasPrivilegedPort ? 'CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE' : ''}`;

function sandbox({ program, user, files }: Service, writable: readonly string[]): string {
  // Home directories must stay visible to the service if any of its files is in one.
  const isAtHome = [...program, ...writable, ...files].some((path) => /^-?\/(?:home|root)\b/.test(path));
  return `User=${user}
ReadWritePaths=${writable.map(quoted).join(' ')}
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=${isAtHome ? 'read-only' : 'yes'}
PrivateTmp=yes
PrivateDevices=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM`;
}

const commandLine = (words: readonly string[]): string =>
  words.map((word) => quoted(word.replaceAll('$', '$$$$'))).join(' ');

/** Quotes a word for systemd, in which `%` begins a specifier. */
function quoted(word: string): string {
  const text = word.replaceAll('%', '%%');
  return /^[\w./@%:=$-]+$/.test(text) ? text : `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}
