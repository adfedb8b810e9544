import { HEIGHT_MAX } from '#consensus';
import { lockDirectory } from '#storage';
import { restoreBackup } from './verify-and-restore.ts';
import { isRestorable, type BackupFinding } from './finding.ts';
import { follow, INTERVAL_SECONDS_DEFAULT } from './follow.ts';
import { backUpKey, backUpServerKey } from './key.ts';
import { readBackupManifest } from './manifest.ts';
import { runSchedule } from './schedule.ts';
import { restoreServer, verifyServer } from './server.ts';
import { requireBackupDisk } from './target.ts';
import {
  CONFIG_OPTION,
  EXIT,
  JSON_OPTION,
  jsonLine,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { withProgress } from '../../terminal/progress.ts';
import { printFinding } from '../../terminal/text.ts';
import { KEEP_DEFAULT, keepOption, rotate, verifyWeekly } from './daily-job.ts';
import { createAndReport, placeOf, summaryOf, verificationOf, verifyAndReport } from './reports.ts';

async function create(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const earlier = options.path('since');
  if (earlier !== undefined) readBackupManifest(earlier);
  await requireBackupDisk(placeOf(args).config.dataDir, options.requiredPath('backup'), options.flag('new'));
  const { list, code } = await createAndReport(args, options.requiredPath('backup'), earlier);
  if (options.flag('json')) io.out(jsonLine(summaryOf(list, list.missing)));
  return code;
}

async function verify(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { list, findings, isWhole, repairsItself } = await verifyAndReport(
    args,
    options.requiredPath('backup'),
  );
  const isOfOtherNetwork = list && findings.some(({ part, state }) => part === 'chain' && state === 'failed');
  if (options.flag('json'))
    io.out(jsonLine({ ...summaryOf(list, findings.at(-1)?.missing), isWhole, findings }));
  else if (!isWhole && !isOfOtherNetwork) io.out(adviceAfter(findings, repairsItself));
  return isWhole ? EXIT.ok : EXIT.error;
}

function adviceAfter(findings: readonly BackupFinding[], isFollowed: boolean): string {
  const remedy = isFollowed
    ? 'the next update of "phr backup follow" repairs this backup'
    : 'make a new backup';
  const rest = isRestorable(findings)
    ? '; until then, "phr backup restore --anyway" restores the parts that pass verification'
    : '';
  return `check the backup's disk; ${remedy}${rest}\n`;
}

async function restore(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  if (!options.flag('yes')) throw new UsageError('restoring replaces the node’s data: confirm with --yes');
  const { config } = placeOf(args);
  const heightMax = options.integer('height', { min: 1, max: HEIGHT_MAX });
  using lock = new DisposableStack();
  lock.defer(lockDirectory(config.dataDir));
  const verification = await verificationOf(args, options.requiredPath('backup'));
  const { list } = verification;
  const withAccounts = list ? list.name === config.name : options.flag('own-accounts');
  const { findings, aside, height } = await withProgress(io, options.flag('json'), (work) =>
    restoreBackup(verification, config.dataDir, work, {
      withAccounts,
      heightMax,
      despiteDamage: options.flag('anyway'),
    }),
  );
  const failures = findings.filter(({ state }) => state === 'failed');
  const hint = isRestorable(findings) ? '. If there is no better backup, --anyway restores the rest' : '';
  if (failures.length > 0)
    throw new Error(
      `nothing was changed: ${failures.map(({ part, text }) => `${part}: ${text}`).join('. ')}${hint}`,
    );
  const problems = findings.filter(({ state }) => state !== 'ok');
  if (options.flag('json')) {
    io.out(jsonLine({ ...summaryOf(list, findings.at(-1)?.missing), height, aside, problems }));
    return EXIT.ok;
  }
  if (height === 0)
    io.out(
      'restored without a ledger; the node keeps its own ledger, or fetches one from the other members\n',
    );
  else if (heightMax !== undefined)
    io.out(
      `restored up to block ${height}. Start the node only when no running member has a block after ${heightMax}\n`,
    );
  else io.out(`restored at height ${height}; the node fetches newer blocks from the others\n`);
  if (list) io.out(`the backup is from ${new Date(list.createdAtMs).toISOString()}\n`);
  for (const finding of findings)
    if (finding.part === 'records' || problems.includes(finding)) printFinding(io, finding);
  if (!withAccounts)
    io.out(
      list
        ? `it is a backup of ${list.name}, so its accounts were not restored\n`
        : 'its accounts were left out; if this node made the backup, --own-accounts restores them\n',
    );
  io.out('a FHIR server or a gateway has its own backup: restore it with --options\n');
  io.out(
    'in a pilot of two, or if other members have lost their data too, "phr status" will ask for "phr recover"\n',
  );
  if (aside !== null)
    io.out(`the previous data is in ${aside}, which the node deletes once its own data is complete\n`);
  return EXIT.ok;
}

const NEW_DISK_OPTION = {
  '--new': 'confirm that the disk is new, or that its earlier backups were deleted or moved',
};
const INTERVAL_OPTION = {
  '--interval <seconds>': `pause between updates (default: ${INTERVAL_SECONDS_DEFAULT})`,
};
const NODE_OR_SERVER = {
  '--config <file>': { ...CONFIG_OPTION['--config <file>'], replacedBy: ['options'] },
  '--options <file>':
    'the options file of a FHIR server or a gateway, to work on that server instead of a node',
};
const EXISTING_BACKUP = {
  ...NODE_OR_SERVER,
  '--backup <directory>': { ...required('the backup'), replacedBy: ['options'] },
};

type Run = NonNullable<Command['run']>;

const nodeOrServer =
  (forNode: Run, forServer: Run): Run =>
  (args) => {
    if (args.options.text('options') === undefined) return forNode(args);
    if (args.options.text('config') !== undefined) throw new UsageError('give either --config or --options');
    return forServer(args);
  };

function service(args: CommandArgs): Promise<ExitCode> {
  // A wrong value must stop the service now, not its job at night.
  keepOption(args);
  return runSchedule(args, { daily: rotate, verification: verifyWeekly });
}

export const backupCommand: Command = {
  name: 'backup',
  summary: 'create, verify and restore backups',
  description: `
A backup holds the ledger, every encrypted record of the network, and the accounts: the encrypted keys of the people who
sign in at this node. It does not hold the node's key, which "phr backup key" copies. It does not hold the vote journal
either, because old votes must never be restored. A FHIR server and a gateway keep backups of their own.

Records that are erased later remain in backups made by "create", so delete old ones regularly, as "rotate" does. If a command is interrupted,
run it again to resume it.`,
  subcommands: [
    {
      name: 'run',
      summary: 'keep a continuous backup, make daily ones and verify them',
      description: `
The backup service. Until SIGINT or SIGTERM, it does the work of "follow" in <directory>/continuous, of "rotate" in <directory>/daily
each night, and of "verify" on the newest daily backup each Sunday. It catches up on missed jobs, and retries a failed one every hour. "phr status" shows when
each job last succeeded.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': required('where the backup disk is mounted'),
        '--keep <number>': `how many daily backups to keep (default: ${KEEP_DEFAULT})`,
        '--scratch <directory>': 'where to copy the ledger for its verification (default: beside the backup)',
        ...INTERVAL_OPTION,
        ...NEW_DISK_OPTION,
        '--once': 'make one update, run the jobs that are due, and exit',
      },
      isService: true,
      run: service,
    },
    {
      name: 'create',
      summary: 'back up a running or stopped node',
      description: `
Backs up the node, and fetches through it the records that only other members hold. A stopped node cannot fetch, so its
backup may be incomplete; the output says so. If resumed within a day, the backup keeps the ledger as it was at the start.

Exit codes: 0 the backup is written; 3 it is written, but the running node could not get every record.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': required('a new directory for the backup'),
        '--since <backup>':
          'an earlier backup on the same disk; shared records take no extra space, and either backup can be deleted',
        ...NEW_DISK_OPTION,
        ...JSON_OPTION,
      },
      run: create,
    },
    {
      name: 'follow',
      summary: 'keep a continuous backup up to date',
      description: `
Runs until SIGINT or SIGTERM. Each update adds the new blocks, records and accounts, and deletes what was erased. It also
rereads a part of the backup, and copies again whatever is lost or damaged. The backup can be verified or restored at any moment. After a failure, such as a full or absent disk, it keeps trying, and "phr status"
reports the backup's age. Run it as the node's user.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': required('a new or empty directory on another disk, or the one used before'),
        ...INTERVAL_OPTION,
        ...NEW_DISK_OPTION,
        '--once': 'make one update; exit with 1 if it fails and with 3 if records are missing',
      },
      isService: true,
      run: follow,
    },
    {
      name: 'rotate',
      summary: 'make and verify a dated backup, and delete the oldest',
      description: `
For a daily schedule. Copies the continuous backup to a new dated directory, which shares its records, and verifies every
checksum. At least one in seven copies also goes through "verify". Without a current continuous backup, it does the slower work of
"create" and "verify". Only then does it delete older backups. It keeps them by number, not by age, and always keeps the newest
complete one and the newest that has passed "verify".

Exit codes: 0 the backup is written and verified; 1 it failed, and nothing was deleted; 3 the running node could not get every record.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': required('the directory for the dated backups'),
        '--keep <number>': `how many backups to keep (default: ${KEEP_DEFAULT})`,
        '--scratch <directory>': 'where to copy the ledger for its verification (default: beside the backup)',
        ...NEW_DISK_OPTION,
        ...JSON_OPTION,
      },
      run: rotate,
    },
    {
      name: 'key',
      summary: "copy the node's key, configuration and genesis",
      description: `
Also copies the files that the configuration names, and exits with 3 if one cannot be read. With --options, it copies a server's
options and the files that they name, but never its passphrase. The copies are not encrypted, so write them to an encrypted removable drive.
"phr doctor" asks for a copy until this command has recorded one.`,
      options: {
        ...NODE_OR_SERVER,
        '--backup <directory>': 'where to copy them',
        '--confirm': 'record that you already keep a copy of the current key',
      },
      run: nodeOrServer(backUpKey, backUpServerKey),
    },
    {
      name: 'verify',
      summary: 'check that a backup is complete and intact',
      description: `
Copies the ledger to a scratch directory and checks the files, the chain, the certificates, the state root and the hash of
every encrypted block. An intact backup that lacks records of the network gets a warning. "phr status" reports a failure until the backup is repaired or replaced.`,
      options: {
        ...EXISTING_BACKUP,
        '--scratch <directory>': 'where to copy the ledger (default: beside the backup)',
        ...JSON_OPTION,
      },
      run: nodeOrServer(verify, verifyServer),
    },
    {
      name: 'restore',
      summary: 'replace the data of a stopped node or server with a backup',
      description:
        "Copies and verifies the backup, then moves the node's current data aside. The node must be stopped. Another member's backup works too. From a damaged backup it restores whatever verifies, and names the rest.",
      options: {
        ...EXISTING_BACKUP,
        '--yes': "confirm that the node's data is to be replaced",
        '--anyway': 'restore the remaining data even if the backup has lost records, accounts or blocks',
        '--height <block>':
          'restore the chain only up to this block, such as the last one before a block dated in the future, and set the vote journal aside',
        '--own-accounts':
          'confirm that this node made a backup whose manifest is lost, so that its accounts are restored too',
        ...JSON_OPTION,
      },
      run: nodeOrServer(restore, restoreServer),
    },
  ],
};
