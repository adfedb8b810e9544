/**
 * The systemd units of a node, its backups and the servers beside it.
 *
 * No sandbox may name a path on the backup disk. systemd looks such a path up before it starts the service, so a
 * stale or hanging disk would keep the service down; the "-" prefix excuses only a path that does not exist.
 */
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
export const UNITS_DIRECTORY = '/etc/systemd/system';
export const NODE_UNIT = 'phr-node.service';
export const BACKUP_UNIT = 'phr-backup.service';
export const ARCHIVE_UNIT = 'phr-archive';
/** The timers of release 0.4.0, whose work the backup service now does. */
export const FORMER_TIMERS = ['phr-backup-rotate.timer', 'phr-backup-verify.timer'];
/** Raise this when installed units must be renewed. `phr doctor` reports those with a lower number, or none. */
export const UNIT_REVISION = 1;

/** A local folder that only holds mount points, so that a sandbox can name it in place of the backup disk. */
const MOUNT_FOLDER = '/mnt/phr';
export const BACKUP_DIRECTORY_RECOMMENDED = `${MOUNT_FOLDER}/backup`;

/** The text of a node's units, by file name. */
export const systemdUnits = (service: NodeService): Record<string, string> => ({
  [NODE_UNIT]: nodeUnit(service),
  [BACKUP_UNIT]: backupUnit(service),
});

/** The node always restarts, because systemd counts SIGHUP and an outside SIGTERM as clean exits. */
function nodeUnit(service: NodeService): string {
  const [node, script] = service.program;
  return `${heading('node')}
Wants=network-online.target
After=network-online.target remote-fs.target

[Service]
ExecStart=${commandLine([node, ...HEAP_FLAGS, script, 'start', '--config', service.configFile])}
${sandbox(service)}
${backupShield(service)}
${capabilities(service.hasPrivilegedPort)}
Restart=always
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

/**
 * The backup starts, stops and restarts with the node, so an update or a restore cannot leave the old process
 * running. The node's restart waits for that stop, which a hanging disk would prolong without the short timeout.
 */
function backupUnit(service: NodeService): string {
  const { program, configFile, backupDirectory } = service;
  return `${heading('backups')}
PartOf=${NODE_UNIT}
After=${NODE_UNIT} remote-fs.target

[Service]
ExecStart=${commandLine([...program, 'backup', 'run', '--backup', backupDirectory, '--config', configFile])}
${sandbox(service, backupDirectory)}
${capabilities(false)}
Nice=10
IOSchedulingPriority=7
TimeoutStopSec=10
Restart=always
RestartSec=60

[Install]
WantedBy=${NODE_UNIT}
`;
}

/** A server does not stop with the node, because it accepts messages and readings during an outage. */
export function serverUnit(service: ServerService): string {
  const { kind, program, backup } = service;
  const [node, script] = program;
  const words = kind === 'fhir' ? [script, 'fhir'] : [...HEAP_FLAGS, script, 'gateway', 'serve'];
  return `${heading(kind === 'fhir' ? 'FHIR and HL7 server' : 'gateway for apps')}
Wants=network-online.target
After=network-online.target remote-fs.target ${NODE_UNIT}

[Service]
ExecStart=${commandLine([node, ...words, '--options', service.optionsFile])}
Environment=${quoted(`PHR_STATE_DIR=${service.stateDirectory}`)}
${sandbox(service, dirname(backup))}
${capabilities(service.hasPrivilegedPort)}
LimitCORE=0
Restart=always
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

/** Collects an archive every hour. A missing version ends a run with 3, so that the unit shows as failed. */
export function archiveUnits(
  service: Service & Pick<ServerService, 'optionsFile' | 'stateDirectory'> & { readonly folder: string },
): Record<string, string> {
  return {
    [`${ARCHIVE_UNIT}.service`]: `${heading('archive')}
Wants=network-online.target
After=network-online.target remote-fs.target ${NODE_UNIT}
RequiresMountsFor=${quoted(service.folder)}

[Service]
Type=oneshot
ExecStart=${commandLine([...service.program, 'archive', 'collect', '--options', service.optionsFile])}
Environment=${quoted(`PHR_STATE_DIR=${service.stateDirectory}`)}
${sandbox(service)}
${capabilities(false)}
LimitCORE=0
Nice=10
`,
    [`${ARCHIVE_UNIT}.timer`]: `${heading('archive, every hour')}

[Timer]
OnCalendar=hourly
RandomizedDelaySec=5min
Persistent=yes

[Install]
WantedBy=timers.target
`,
  };
}

const heading = (subject: string): string => `[Unit]
Description=PHR Mesh ${subject}
X-Revision=${UNIT_REVISION}`;

const capabilities = (hasPrivilegedPort: boolean): string =>
  `CapabilityBoundingSet=${hasPrivilegedPort ? 'CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE' : ''}`;

/**
 * Keeps a faulty node from destroying the backups. An empty file system covers the mount folder. A disk elsewhere
 * stays readable: ProtectSystem makes it read-only, and MountFlags keeps out a later mount, which would be writable.
 */
function backupShield(service: NodeService): string {
  const holdsNode = pathsOf(service).some((path) => isWithin(MOUNT_FOLDER, path));
  return isInMountFolder(service.backupDirectory) && !holdsNode
    ? `TemporaryFileSystem=${MOUNT_FOLDER}:ro`
    : 'MountFlags=private';
}

/** @param disk the mount point of the disk to which the service writes backups, if it does */
function sandbox(service: Service, disk?: string): string {
  const writable = [...service.directories];
  let system = 'strict';
  // Home directories must stay visible to the service if any of its files is in one.
  let home = pathsOf(service).some(isAtHome) ? 'read-only' : 'yes';
  if (disk !== undefined && isInMountFolder(disk)) writable.push(`-${MOUNT_FOLDER}`);
  else if (disk !== undefined) {
    // No folder above the disk is known to be local, so only the protections that do not cover it remain.
    system = /^\/(?:usr|etc)\b/.test(disk) ? 'no' : 'full';
    if (isAtHome(disk)) home = 'no';
  }
  return `User=${service.user}
ReadWritePaths=${writable.map(quoted).join(' ')}
UMask=0077
NoNewPrivileges=yes
ProtectSystem=${system}
ProtectHome=${home}
PrivateTmp=yes
PrivateDevices=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM`;
}

const pathsOf = ({ program, directories, files }: Service): string[] => [
  ...program,
  ...directories,
  ...files,
];
const isAtHome = (path: string): boolean => /^\/(?:home|root)\b/.test(path);
const isInMountFolder = (path: string): boolean => path.startsWith(`${MOUNT_FOLDER}/`);

const commandLine = (words: readonly string[]): string =>
  words.map((word) => quoted(word.replaceAll('$', '$$$$'))).join(' ');

/** Quotes a word for systemd, in which `%` begins a specifier. */
function quoted(word: string): string {
  const text = word.replaceAll('%', '%%');
  return /^[\w./@%:=$-]+$/.test(text) ? text : `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}
