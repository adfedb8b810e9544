import { existsSync } from 'node:fs';
import { decodeGenesis } from '#consensus/ledger';
import { recordBackup } from '#node/backup/backup-log.ts';
import { lockDirectory, lockHolderPid } from '#storage';
import { isGood, restoreBackup, verifyBackup, type BackupVerification } from './verify-and-restore.ts';
import { createBackup, partialBackupPath } from './create.ts';
import { follow, INTERVAL_SECONDS_DEFAULT } from './follow.ts';
import { backUpKey } from './key.ts';
import {
  backupSize,
  isContinuous,
  readBackupManifest,
  type BackupManifest,
  type Missing,
  type SnapshotManifest,
} from './manifest.ts';
import { createNodeSupplier } from './node-supplier.ts';
import { countMissing, describeCoverage } from './records.ts';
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
import { openNodeBucket } from '../../node-bucket.ts';
import { readNodeStartInputs } from '../start.ts';
import { printFinding } from '../../terminal/text.ts';
import { loadNativeBackend } from '../../native-backend.ts';

function placeOf({ options }: CommandArgs) {
  const { config, genesis } = readNodeStartInputs(options.requiredPath('config'));
  return { config, genesis: decodeGenesis(genesis) };
}

async function create(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { config, genesis } = placeOf(args);
  const { dataDir, name } = config;
  const directory = options.requiredPath('backup');
  const earlier = options.path('since');
  if (earlier !== undefined) readBackupManifest(earlier);
  const backend = await loadNativeBackend();
  const supply = createNodeSupplier(config, backend, io.signal);
  const remote = openNodeBucket(options.requiredPath('config'), backend, io.signal);
  const isRunning = lockHolderPid(dataDir) !== undefined;
  const init = { dataDir, directory, name, genesis, nowMs: Date.now(), earlier, supply, remote };
  const isJson = options.flag('json');
  const list = await withProgress(io, isJson, (work) => createBackup(init, work)).catch((error: unknown) => {
    const part = partialBackupPath(directory);
    if (existsSync(part))
      io.err(`not finished: the partial copy is in ${part}; run the same command to resume\n`);
    throw error;
  });
  recordBackup(dataDir, logEntryOf(list, list.missing));
  const isComplete = countMissing(list.missing) === 0;
  if (isJson) io.out(jsonLine(summaryOf(list, list.missing)));
  else {
    io.out(`backup of ${list.name} at height ${list.height}: ${backupSize(list)} bytes\n`);
    if (list.createdAtMs !== init.nowMs)
      io.out(`its ledger dates from ${new Date(list.createdAtMs).toISOString()}, when the backup started\n`);
    io.out(`${list.blocks.count} encrypted blocks; not the journal, and not the node's key\n`);
    io.out(`${describeCoverage(list.missing)}\n`, isComplete ? 'green' : 'red');
    if (!isComplete) io.out('back up again while this node and the other members are running\n');
  }
  // Scripts that stop the node for its backup have always got the node's own share, and exit code 0.
  return isComplete || !isRunning ? EXIT.ok : EXIT.degraded;
}

async function verify(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { config } = placeOf(args);
  const verification = await verificationFromArgs(args);
  const findings = await withProgress(io, options.flag('json'), (work) =>
    verifyBackup(verification, options.path('scratch'), work),
  );
  const { list } = verification;
  const [isWhole, missing] = [isGood(findings), findings.at(-1)?.missing];
  if (!isContinuous(list) && list.name === config.name && existsSync(config.dataDir))
    recordBackup(config.dataDir, { ...logEntryOf(list, missing), verifiedAtMs: Date.now(), isWhole });
  if (options.flag('json')) io.out(jsonLine({ ...summaryOf(list, missing), isWhole, findings }));
  else for (const finding of findings) printFinding(io, finding);
  return isWhole ? EXIT.ok : EXIT.error;
}

async function restore(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  if (!options.flag('yes')) throw new UsageError('restoring replaces the node’s data: confirm with --yes');
  const { config } = placeOf(args);
  const release = lockDirectory(config.dataDir);
  try {
    const verification = await verificationFromArgs(args);
    const { list } = verification;
    const withAccounts = list.name === config.name;
    const { findings, aside } = await withProgress(io, options.flag('json'), (work) =>
      restoreBackup(verification, config.dataDir, work, {
        withAccounts,
        despiteDamage: options.flag('anyway'),
      }),
    );
    const bad = findings.find(({ state }) => state === 'failed');
    const hint = bad?.part === 'records' ? '. If there is no better backup, --anyway restores the rest' : '';
    if (bad !== undefined) throw new Error(`nothing was changed: ${bad.part}: ${bad.text}${hint}`);
    if (options.flag('json')) io.out(jsonLine({ ...summaryOf(list, findings.at(-1)?.missing), aside }));
    else {
      io.out(`restored at height ${list.height}; the node fetches newer blocks from the others\n`);
      io.out(`the backup is from ${new Date(list.createdAtMs).toISOString()}\n`);
      for (const finding of findings) if (finding.part === 'records') printFinding(io, finding);
      if (!withAccounts) io.out(`it is a backup of ${list.name}, whose accounts were left out\n`);
      io.out('if other members have lost their data too, "phr status" will ask for "phr recover"\n');
      if (aside !== null) io.out(`the previous data is in ${aside}\n`);
    }
    return EXIT.ok;
  } finally {
    release();
  }
}

async function verificationFromArgs(args: CommandArgs): Promise<BackupVerification> {
  const { genesis } = placeOf(args);
  const directory = args.options.requiredPath('backup');
  return { directory, list: readBackupManifest(directory), genesis, backend: await loadNativeBackend() };
}

const logEntryOf = (list: SnapshotManifest, missing: Missing | undefined) => ({
  createdAtMs: list.createdAtMs,
  height: list.height,
  bytes: backupSize(list),
  ...(missing && { missing: countMissing(missing) }),
  verifiedAtMs: null,
  isWhole: null,
});

const summaryOf = (list: BackupManifest, missing: Missing | undefined) => ({
  name: list.name,
  createdAtMs: list.createdAtMs,
  height: list.height,
  stateRoot: list.stateRoot,
  ...(!isContinuous(list) && { bytes: backupSize(list), blocks: list.blocks.count }),
  isComplete: missing !== undefined && countMissing(missing) === 0,
  missing,
});

const EXISTING_BACKUP = { ...CONFIG_OPTION, '--backup <directory>': required('the backup') };

export const backupCommand: Command = {
  name: 'backup',
  summary: 'create, verify and restore backups',
  description: `
A backup holds the ledger, every encrypted record of the network, and the accounts: the encrypted keys of the people who
sign in at this node. It does not hold the node's key, which "phr backup key" copies. It does not hold the vote journal
either, because old votes must never be restored.

Records that are erased later remain in backups made by "create", so delete old ones regularly. If a command is interrupted,
run it again to resume it.`,
  subcommands: [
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
        ...JSON_OPTION,
      },
      run: create,
    },
    {
      name: 'follow',
      summary: 'keep a continuous backup up to date',
      description: `
Runs until SIGINT or SIGTERM. Each update adds the new blocks, records and accounts, and deletes what was erased. The backup
can be verified or restored at any moment. After a failure, such as a full or absent disk, it keeps trying, and "phr status"
reports the backup's age. Run it as the node's user.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': required('a new or empty directory on another disk, or the one used before'),
        '--interval <seconds>': `pause between updates (default: ${INTERVAL_SECONDS_DEFAULT})`,
        '--once': 'make one update; exit with 1 if it fails and with 3 if records are missing',
      },
      run: follow,
    },
    {
      name: 'key',
      summary: "copy the node's key, configuration and genesis",
      description: `
A restored node needs these three files. The copy of the key is not encrypted, so write it to an encrypted removable drive.
"phr doctor" asks for a copy until this command has recorded one.`,
      options: {
        ...CONFIG_OPTION,
        '--backup <directory>': 'where to copy them',
        '--confirm': 'record that you already keep a copy of the current key',
      },
      run: backUpKey,
    },
    {
      name: 'verify',
      summary: 'check that a backup is complete and intact',
      description: `
Copies the ledger to a scratch directory and checks the files, the chain, the certificates, the state root and the hash of
every encrypted block. An intact backup that lacks records of the network gets a warning.`,
      options: {
        ...EXISTING_BACKUP,
        '--scratch <directory>': 'where to copy the ledger (default: beside the backup)',
        ...JSON_OPTION,
      },
      run: verify,
    },
    {
      name: 'restore',
      summary: "replace a stopped node's data with a backup",
      description:
        "Copies and verifies the backup, then moves the node's current data aside. The node must be stopped. Another member's backup works too.",
      options: {
        ...EXISTING_BACKUP,
        '--yes': "confirm that the node's data is to be replaced",
        '--anyway': 'restore the rest even if some encrypted records are damaged',
        ...JSON_OPTION,
      },
      run: restore,
    },
  ],
};
