/** `phr import --undo`. */
import { rmSync } from 'node:fs';
import { sortFolder } from '#client/clinical';
import { findOtherDocuments, hasReason, readLastImport, type Chart, type LastImport } from '#client/sdk';
import { EXIT, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { retryTimeoutOption } from '../../connect.ts';
import { checkpointPath } from './checkpoint.ts';
import type { ImportInputFile } from './input-files.ts';
import { askerOf } from './prompts.ts';
import { formatUndoneImport } from './report.ts';
import { openJournalFile } from './undo-journal.ts';

export async function undoFiles(
  args: CommandArgs,
  chart: Chart,
  patientId: string,
  files: readonly ImportInputFile[],
): Promise<ExitCode> {
  const { options, io } = args;
  let isFound = false;
  for (const file of files.flatMap((one) => one.named ?? one)) {
    const journal = await openJournalFile(file, patientId, io);
    // Skip the files of a folder that have no import to undo.
    const last = await readLastImport(journal);
    if (last === undefined) continue;
    isFound = true;
    if (!(await mayErase(args, chart, { file, last }, files))) {
      io.out(`${file.name}: nothing was erased\n`);
      continue;
    }
    rmSync(checkpointPath(options, file), { force: true });
    try {
      const undone = await chart.undoImport({
        journal,
        signal: io.signal,
        patienceMs: retryTimeoutOption(options),
      });
      io.out(formatUndoneImport(file.name, undone));
    } catch (error) {
      if (hasReason(error, 'summary-remains'))
        io.out(
          `${file.name}: the records are erased, but an emergency summary that quotes them cannot be erased yet.\nA guardian must repeat --undo after the waiting period.\n`,
        );
      throw error;
    }
  }
  if (!isFound)
    throw new UsageError(
      `there is nothing to undo: no import journal of ${files[0]?.name} was found beside it`,
    );
  return EXIT.ok;
}

/**
 * Asks before a named document's journal erases documents that were not named. Releases up to 0.6.0 kept one journal for
 * all documents of a command, beside the first.
 */
async function mayErase(
  args: CommandArgs,
  chart: Chart,
  { file, last }: { readonly file: ImportInputFile; readonly last: LastImport },
  files: readonly ImportInputFile[],
): Promise<boolean> {
  if (last.record.size < 2 || file.member === undefined) return true;
  const { documents } = await sortFolder([{ ...file.member, name: file.name }]);
  if (documents.length === 0) return true;
  const named = [...documents, ...files.flatMap(({ rest }) => rest?.documents ?? [])];
  const others = await findOtherDocuments(chart.records, last, named, { signal: args.io.signal });
  if (others.length === 0) return true;
  const titles = others.map(({ title }) => JSON.stringify(title)).join(', ');
  const warning = `${file.name} was imported together with other documents, which would be erased too: ${titles}.`;
  const ask = askerOf(args);
  if (ask) return /^y/i.test(await ask(`${warning} Erase them all? [y/N] `));
  throw new UsageError(`${warning} Name all of their files, or erase the one document on its page`);
}
