/** The systemd units of one node: the node, its continuous backup, and the schedules that make and verify backups. */
import { join } from 'node:path';
import { HEAP_FLAGS } from '../../heap-flags.ts';

export interface SystemdOptions {
  /** The full paths of Node and of the program. */
  readonly program: readonly [node: string, script: string];
  readonly configFile: string;
  /** The node's folder, and its data directory if that lies elsewhere. */
  readonly directories: readonly string[];
  /** Where the backup disk is mounted. */
  readonly backupDirectory: string;
  readonly user: string;
  /** Whether the node listens on port 443. */
  readonly isTls: boolean;
}

export const NODE_UNIT = 'phr-node.service';
/** The units that an operator enables. The timers start their own services. */
export const ENABLED_UNITS = ['phr-node', 'phr-backup', 'phr-backup-rotate.timer', 'phr-backup-verify.timer'];

const DAILY_BACKUPS = 7;

/** The text of each unit, by file name. */
export function systemdUnits(options: SystemdOptions): Record<string, string> {
  const [continuous, daily] = [
    join(options.backupDirectory, 'continuous'),
    join(options.backupDirectory, 'daily'),
  ];
  const rotation = ['rotate', '--backup', daily, '--keep', String(DAILY_BACKUPS)];
  return {
    [NODE_UNIT]: nodeUnit(options),
    'phr-backup.service': continuousBackupUnit(options, continuous),
    'phr-backup-rotate.service': backupJob(options, 'PHR Mesh daily backup and pruning', rotation),
    'phr-backup-rotate.timer': timer('PHR Mesh daily backup and pruning', '*-*-* 01:00'),
    'phr-backup-verify.service': backupJob(options, 'PHR Mesh verification of the continuous backup', [
      'verify',
      '--backup',
      continuous,
    ]),
    'phr-backup-verify.timer': timer('PHR Mesh verification of the continuous backup', 'Sun *-*-* 04:00'),
  };
}

/**
 * The node's unit. It has no write access to the backup disk, so that a faulty node cannot destroy the
 * backups.
 */
function nodeUnit(options: SystemdOptions): string {
  const [node, script] = options.program;
  const capabilities = options.isTls ? 'CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE' : '';
  return `[Unit]
Description=PHR Mesh node
Wants=network-online.target
After=network-online.target time-sync.target

[Service]
ExecStart=${commandLine([node, ...HEAP_FLAGS, script, 'start', '--config', options.configFile])}
${sandbox(options, options.directories)}
CapabilityBoundingSet=${capabilities}
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

/**
 * The continuous backup starts, stops and restarts with the node, so an update or a restore cannot leave the
 * old process running.
 */
const continuousBackupUnit = (options: SystemdOptions, directory: string): string => `[Unit]
Description=PHR Mesh continuous backup
PartOf=${NODE_UNIT}
After=${NODE_UNIT} remote-fs.target

[Service]
${backupService(options, ['follow', '--backup', directory])}
Restart=always
RestartSec=60

[Install]
WantedBy=${NODE_UNIT}
`;

const backupJob = (options: SystemdOptions, description: string, words: readonly string[]): string => `[Unit]
Description=${description}
After=${NODE_UNIT} remote-fs.target

[Service]
Type=oneshot
${backupService(options, words)}
`;

/**
 * A timer that catches up on runs missed while the machine was off. A random delay staggers the members'
 * runs.
 */
const timer = (description: string, calendar: string): string => `[Unit]
Description=${description}

[Timer]
OnCalendar=${calendar}
RandomizedDelaySec=1h
Persistent=true

[Install]
WantedBy=timers.target
`;

function backupService(options: SystemdOptions, words: readonly string[]): string {
  const { program, configFile, directories, backupDirectory } = options;
  // The "-" prefix lets the command start without the disk, so that it can report the missing disk in the
  // node's status.
  return `ExecStart=${commandLine([...program, 'backup', ...words, '--config', configFile])}
${sandbox(options, [...directories, `-${backupDirectory}`])}
CapabilityBoundingSet=
Nice=10
IOSchedulingPriority=7`;
}

function sandbox({ program, user }: SystemdOptions, writable: readonly string[]): string {
  // Home directories must stay visible to the service if its program or data is in one.
  const isAtHome = [...program, ...writable].some((path) => /^-?\/(?:home|root)\b/.test(path));
  return `User=${user}
ReadWritePaths=${writable.map(quoted).join(' ')}
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=${isAtHome ? 'read-only' : 'yes'}
PrivateTmp=yes
PrivateDevices=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallFilter=@system-service`;
}

const commandLine = (words: readonly string[]): string =>
  words.map((word) => quoted(word.replaceAll('$', '$$$$'))).join(' ');

/** Quotes a word for systemd, in which `%` begins a specifier. */
function quoted(word: string): string {
  const text = word.replaceAll('%', '%%');
  return /^[\w./@%:=$-]+$/.test(text) ? text : `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}
