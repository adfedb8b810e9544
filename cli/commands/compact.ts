import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { DATABASE_FILE, DiskSpace, lockDirectory } from '#storage';
import { dataLayout, loadConfig } from '#node/config';
import {
  EXIT,
  flagOption,
  requiredOption,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { compactLedger, ledgerSizes, partialCopyBytes, type CompactionResult } from './compact-ledger.ts';
import { formatMegabytes, withProgress } from '../terminal/progress.ts';

/** What other commands and the node have put aside in a data directory: only a person knows whether it is needed. */
const LEFTOVER_FILES = /^(?:before-restore-\d+|accounts-damaged-\d+|restore-[0-9a-f]{16})$/;

export const compactCommand: Command = {
  name: 'compact',
  summary: 'give back the disk space that a stopped node does not use any more',
  usage: '--config <file> [--json]',
  help: `
The files of the ledger use the room of what was erased or removed again, but never become smaller. This writes each of
them anew beside itself, so the larger one must fit on the disk once more. It may be stopped or killed at any moment:
nothing is lost, and the same command goes on unless the node has run since. The node must be stopped, and no backup
under way. What lies aside in the data directory is named, and left alone.

  --config <file>   the node's configuration
  --json            the sizes in bytes as one line of JSON`,
  options: { config: { type: 'string' }, json: { type: 'boolean' } },
  positionals: { min: 0, max: 0 },
  run: compact,
};

async function compact({ values, io }: CommandArgs): Promise<ExitCode> {
  const { dataDir } = loadConfig(resolve(io.cwd, requiredOption(values, 'config')));
  const { ledger, lock } = dataLayout(dataDir);
  if (!existsSync(join(ledger, DATABASE_FILE))) throw new UsageError('the node has no ledger yet');
  // The node could not open files that root has made.
  if (statSync(ledger).uid !== (process.getuid?.() ?? 0))
    throw new UsageError('nothing was changed: run this as the user of the node, who owns its ledger');
  const isJson = flagOption(values, 'json');
  const release = lockDirectory(lock);
  try {
    const needed = Math.max(...Object.values(ledgerSizes(ledger))) - partialCopyBytes(ledger);
    const free = await new DiskSpace(ledger).freeBytes();
    if (free < needed) {
      io.err(
        `Nothing was changed: this may take ${formatMegabytes(needed)} for a while, and the disk has ${formatMegabytes(free)}. Make room first.\n`,
      );
      return EXIT.error;
    }
    const parts = await withProgress(io, isJson, (work) => compactLedger(ledger, work)).catch(
      (error: unknown) => {
        io.err('Not finished, and nothing is lost: start the node, or go on with the same command.\n');
        throw error;
      },
    );
    const aside = readdirSync(dataDir).flatMap((name) =>
      LEFTOVER_FILES.test(name) ? join(dataDir, name) : [],
    );
    io.out(isJson ? `${JSON.stringify({ parts, aside })}\n` : reportText(parts, aside));
    return EXIT.ok;
  } finally {
    release();
  }
}

function reportText(parts: readonly CompactionResult[], aside: readonly string[]): string {
  const freed = parts.reduce((sum, { before, after }) => sum + before - after, 0);
  const rows = [
    ...parts.map(({ part, before, after }) => [
      part,
      `${formatMegabytes(before)}, now ${formatMegabytes(after)}`,
    ]),
    ['given back', formatMegabytes(Math.max(0, freed))],
    ...aside.map((path) => ['lies aside', `${path}: the node does not need it`]),
  ];
  return rows.map(([label = '', text]) => `${label.padEnd(12)} ${text}\n`).join('');
}
