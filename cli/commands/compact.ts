import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { DATABASE_FILE, DiskSpace, isBlockstoreEmpty, lockDirectory, openBlockstore } from '#storage';
import { dataLayout, loadConfig } from '#node/config';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { listSetAside } from '#node/retention/set-aside.ts';
import {
  CONFIG_OPTION,
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { compactLedger, ledgerSizes, partialCopyBytes, type CompactionResult } from './compact-ledger.ts';
import { formatMegabytes, withProgress, type ProgressContext } from '../terminal/progress.ts';

export const compactCommand: Command = {
  name: 'compact',
  summary: "reclaim a stopped node's unused disk space",
  description: `
Ledger files reuse the space of deleted data but never shrink. This command rewrites each file, so the disk needs room for
a second copy of the largest one. The node must be stopped, and no backup may be running. Leftover files in the data
directory are listed but not deleted. It also removes erased records from the packs on this disk, which a running node
does every six hours.

It is safe to interrupt: run the same command again to resume, unless the node has run in between.`,
  options: { ...CONFIG_OPTION, ...JSON_OPTION },
  run: compact,
};

async function compact({ options, io }: CommandArgs): Promise<ExitCode> {
  const { dataDir } = loadConfig(options.requiredPath('config'));
  const { ledger, lock } = dataLayout(dataDir);
  if (!existsSync(join(ledger, DATABASE_FILE))) throw new UsageError('the node has no ledger yet');
  // Require the ledger's owner, because the node could not open files created by root.
  if (statSync(ledger).uid !== (process.getuid?.() ?? 0))
    throw new UsageError('nothing was changed: run this as the user of the node, who owns its ledger');
  const isJson = options.flag('json');
  const release = lockDirectory(lock);
  try {
    // Records are compacted first, because that needs little space and may free some.
    const records = await withProgress(io, isJson, (work) => compactRecords(dataDir, work));
    const needed = Math.max(...Object.values(ledgerSizes(ledger))) - partialCopyBytes(ledger);
    const free = await new DiskSpace(ledger).freeBytes();
    if (free < needed)
      throw new Error(
        `The ledger was not changed: compacting may need ${formatMegabytes(needed)} of temporary space, and the disk has ${formatMegabytes(free)}. Make room first.`,
      );
    const parts = await withProgress(io, isJson, async (work) => [
      ...(await compactLedger(ledger, work)),
      ...records,
    ]).catch((error: unknown) => {
      io.err('Not finished, and nothing is lost: start the node, or run the same command to resume.\n');
      throw error;
    });
    const aside = listSetAside(dataDir);
    io.out(isJson ? jsonLine({ parts, aside }) : reportText(parts, aside));
    return EXIT.ok;
  } finally {
    release();
  }
}

async function compactRecords(
  dataDir: string,
  { signal, show }: ProgressContext,
): Promise<CompactionResult[]> {
  const { blocks } = dataLayout(dataDir);
  if (isBlockstoreEmpty(blocks)) return [];
  show?.(() => 'packs of encrypted blocks');
  await using store = await openBlockstore(blocks, { onDamage: new DamageLog(dataDir).report });
  const localBytes = (): number =>
    store.packs().reduce((sum, { bytes, place }) => sum + (place === 'remote' ? 0 : bytes), 0);
  const before = localBytes();
  await store.compact({ signal, localOnly: true });
  return [{ part: 'records', before, after: localBytes() }];
}

function reportText(parts: readonly CompactionResult[], aside: readonly string[]): string {
  const freed = parts.reduce((sum, { before, after }) => sum + before - after, 0);
  const rows = [
    ...parts.map(({ part, before, after }) => [
      part,
      `${formatMegabytes(before)}, now ${formatMegabytes(after)}`,
    ]),
    ['given back', formatMegabytes(Math.max(0, freed))],
    ...aside.map((path) => ['set aside', `${path}: the node deletes it once its own data is complete`]),
  ];
  return rows.map(([label = '', text]) => `${label.padEnd(12)} ${text}\n`).join('');
}
