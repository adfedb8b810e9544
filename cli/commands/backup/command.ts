import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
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
  EXIT,
  flagOption,
  requiredOption,
  textOption,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { withProgress } from '../../terminal/progress.ts';
import { readNodeStartInputs } from '../start.ts';
import { runSubcommand, subcommandNames, type Subcommands } from '../../subcommands.ts';

const backupOf = ({ values, io }: CommandArgs): string => resolve(io.cwd, requiredOption(values, 'backup'));

function placeOf({ values, io }: CommandArgs) {
  const { config, genesis } = readNodeStartInputs(resolve(io.cwd, requiredOption(values, 'config')));
  return { config, genesis: decodeGenesis(genesis) };
}

async function create(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const { config, genesis } = placeOf(args);
  const { dataDir, name } = config;
  const directory = backupOf(args);
  const earlier = values['since'];
  if (typeof earlier === 'string') readBackupManifest(resolve(io.cwd, earlier));
  const init = { dataDir, directory, name, genesis, nowMs: Date.now() };
  const since = typeof earlier === 'string' ? { earlier: resolve(io.cwd, earlier) } : {};
  const list = await withProgress(io, flagOption(values, 'json'), (work) =>
    createBackup({ ...init, ...since }, work),
  ).catch((error: unknown) => {
    if (existsSync(partialBackupPath(directory)))
      io.err(
        `not whole: what was copied lies in ${partialBackupPath(directory)}, and the same command goes on with it\n`,
      );
    throw error;
  });
  recordBackup(dataDir, formatFinding(list, null));
  if (flagOption(values, 'json')) io.out(`${JSON.stringify(summaryOf(list))}\n`);
  else {
    io.out(`backup of ${list.name} at height ${list.height}: ${backupSize(list)} bytes\n`);
    if (list.createdAtMs !== init.nowMs)
      io.out(`its ledger is that of ${new Date(list.createdAtMs).toISOString()}, when it was begun\n`);
    io.out(`${list.blocks.count} encrypted blocks; not the journal, and not the node's key\n`);
  }
  return EXIT.ok;
}

async function verify(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const { config } = placeOf(args);
  const [trial, named] = [await verificationFromArgs(args), textOption(values, 'scratch')];
  const scratch = named === undefined ? undefined : resolve(io.cwd, named);
  const findings = await withProgress(io, flagOption(values, 'json'), (work) =>
    verifyBackup(trial, scratch, work),
  );
  const { list } = trial;
  const isWhole = findings.every(({ state }) => state === 'ok');
  recordBackup(config.dataDir, { ...formatFinding(list, Date.now()), isWhole });
  if (flagOption(values, 'json')) io.out(`${JSON.stringify({ ...summaryOf(list), isWhole, findings })}\n`);
  else for (const { part, state, text } of findings) io.out(`${state.padEnd(8)} ${part.padEnd(8)} ${text}\n`);
  return isWhole ? EXIT.ok : EXIT.error;
}

async function restore(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  if (!flagOption(values, 'yes'))
    throw new UsageError('restore puts a backup in the place of what the node has: say --yes');
  const { config } = placeOf(args);
  const release = lockDirectory(config.dataDir);
  try {
    const trial = await verificationFromArgs(args);
    const { list } = trial;
    const { findings, aside } = await withProgress(io, flagOption(values, 'json'), (work) =>
      restoreBackup(trial, config.dataDir, work),
    );
    const bad = findings.find(({ state }) => state === 'failed');
    if (bad !== undefined) {
      io.err(`nothing was changed: ${bad.part}: ${bad.text}\n`);
      return EXIT.error;
    }
    if (flagOption(values, 'json')) io.out(`${JSON.stringify({ ...summaryOf(list), aside })}\n`);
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
  const directory = backupOf(args);
  const { createNativeBackend } = await import('#crypto/native');
  return { directory, list: readBackupManifest(directory), genesis, backend: await createNativeBackend() };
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

const SUBCOMMANDS: Subcommands = { create, verify, restore };

export const backupCommand: Command = {
  name: 'backup',
  summary: 'copy what a node has, prove that the copy is whole, and put it back',
  usage: `<${subcommandNames(SUBCOMMANDS)}> --config <file> --backup <directory> [--since <backup>] [--scratch <directory>] [--yes] [--json]`,
  help: `
A backup holds ledger, accounts (the wrapped keys of the people who sign in here, which nobody else has) and encrypted
blocks. It does not hold the journal: votes must never be put back, and a node without its journal keeps silent until the
network is past what it may have signed. It does not hold the node's key: back that up by itself, elsewhere. What is
erased later stays in backups that were made before: delete them in time. What was broken off goes on with the same
command; create keeps the moment of the ledger at which it began, for a day.

  create   of a node that runs or is stopped, into a directory that is not there yet
  verify   puts the copy into a directory of its own and checks it there: files, chain, blocks with their certificates,
           the state root, the hash of every encrypted block
  restore  copies and verifies, then puts what is there aside. The node must be stopped; --yes is needed

  --config <file>        the node's configuration
  --backup <directory>   where the backup is, or will be
  --since <backup>       for create: an earlier one on the same disk; blocks that it has take no room again, and either
                         may be deleted
  --scratch <directory>  for verify: where the ledger is copied to; default beside the backup
  --yes                  for restore: yes, in the place of what the node has
  --json                 the answer as one line of JSON`,
  options: {
    config: { type: 'string' },
    backup: { type: 'string' },
    since: { type: 'string' },
    scratch: { type: 'string' },
    yes: { type: 'boolean' },
    json: { type: 'boolean' },
  },
  positionals: { min: 1, max: 1 },
  run: (args) => runSubcommand(SUBCOMMANDS, args),
};
