import { existsSync } from 'node:fs';
import { decodeGenesis } from '#consensus/ledger';
import { recordBackup } from '#node/backup/backup-log.ts';
import { lockDirectory } from '#storage';
import { restoreBackup, verifyBackup, type BackupVerification } from './verify-and-restore.ts';
import {
  backupSize,
  createBackup,
  partialBackupPath,
  readBackupManifest,
  type BackupManifest,
} from './create.ts';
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
  const init = { dataDir, directory, name, genesis, nowMs: Date.now(), earlier };
  const isJson = options.flag('json');
  const list = await withProgress(io, isJson, (work) => createBackup(init, work)).catch((error: unknown) => {
    const part = partialBackupPath(directory);
    if (existsSync(part))
      io.err(`not whole: what was copied lies in ${part}, and the same command goes on with it\n`);
    throw error;
  });
  recordBackup(dataDir, formatFinding(list, null));
  if (isJson) io.out(jsonLine(summaryOf(list)));
  else {
    io.out(`backup of ${list.name} at height ${list.height}: ${backupSize(list)} bytes\n`);
    if (list.createdAtMs !== init.nowMs)
      io.out(`its ledger is that of ${new Date(list.createdAtMs).toISOString()}, when it was begun\n`);
    io.out(`${list.blocks.count} encrypted blocks; not the journal, and not the node's key\n`);
  }
  return EXIT.ok;
}

async function verify(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const { config } = placeOf(args);
  const verification = await verificationFromArgs(args);
  const findings = await withProgress(io, options.flag('json'), (work) =>
    verifyBackup(verification, options.path('scratch'), work),
  );
  const { list } = verification;
  const isWhole = findings.every(({ state }) => state === 'ok');
  recordBackup(config.dataDir, { ...formatFinding(list, Date.now()), isWhole });
  if (options.flag('json')) io.out(jsonLine({ ...summaryOf(list), isWhole, findings }));
  else for (const finding of findings) printFinding(io, finding);
  return isWhole ? EXIT.ok : EXIT.error;
}

async function restore(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  if (!options.flag('yes'))
    throw new UsageError('restore puts a backup in the place of what the node has: say --yes');
  const { config } = placeOf(args);
  const release = lockDirectory(config.dataDir);
  try {
    const verification = await verificationFromArgs(args);
    const { list } = verification;
    const { findings, aside } = await withProgress(io, options.flag('json'), (work) =>
      restoreBackup(verification, config.dataDir, work),
    );
    const bad = findings.find(({ state }) => state === 'failed');
    if (bad !== undefined) throw new Error(`nothing was changed: ${bad.part}: ${bad.text}`);
    if (options.flag('json')) io.out(jsonLine({ ...summaryOf(list), aside }));
    else {
      io.out(`restored at height ${list.height}; the node fetches what came since from the others\n`);
      if (aside !== null) io.out(`what was there lies in ${aside}\n`);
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

const formatFinding = (list: BackupManifest, verifiedAtMs: number | null) => ({
  createdAtMs: list.createdAtMs,
  height: list.height,
  bytes: backupSize(list),
  verifiedAtMs,
  isWhole: null,
});

const summaryOf = (list: BackupManifest) => ({
  name: list.name,
  createdAtMs: list.createdAtMs,
  height: list.height,
  stateRoot: list.stateRoot,
  bytes: backupSize(list),
  blocks: list.blocks.count,
});

const EXISTING_BACKUP = { ...CONFIG_OPTION, '--backup <directory>': required('the backup') };

export const backupCommand: Command = {
  name: 'backup',
  summary: 'create, verify and restore backups',
  description: `
A backup holds the ledger, the encrypted records and the accounts: the encrypted keys of the people who sign in at this
node. It does not hold the node's key, which you must back up separately. It does not hold the vote journal either, because
old votes must never be restored.

Records that are erased later remain in earlier backups, so delete old backups in time. If a command is interrupted, run it
again to resume it.`,
  subcommands: [
    {
      name: 'create',
      summary: 'back up a running or stopped node',
      description:
        'Backs up a running or stopped node. If resumed within a day, the backup keeps the ledger as it was at the start.',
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
      name: 'verify',
      summary: 'check that a backup is complete and intact',
      description: `
Copies the ledger to a scratch directory and checks the files, the chain, the certificates, the state root and the hash of
every encrypted block.`,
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
        "Copies and verifies the backup, then moves the node's current data aside. The node must be stopped.",
      options: {
        ...EXISTING_BACKUP,
        '--yes': "confirm that the node's data is to be replaced",
        ...JSON_OPTION,
      },
      run: restore,
    },
  ],
};
