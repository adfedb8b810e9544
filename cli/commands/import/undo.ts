/** `phr import --undo`. */
import { statSync } from 'node:fs';
import { basename, resolve, sep } from 'node:path';
import { sortFolder, type ImportDocument } from '#client/clinical';
import { findOtherDocuments, hasReason, readLastImport, type Chart, type LastImport } from '#client/sdk';
import { EXIT, printResult, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { retryTimeoutOption } from '../../connect.ts';
import { checkpointPath, writeImportCheckpoint } from './checkpoint.ts';
import type { ImportInputFile } from './input-files.ts';
import { askerOf } from './prompts.ts';
import { formatUndoneImport } from './report.ts';
import { journalsOf, openJournalFile } from './undo-journal.ts';

export async function undoFiles(
  args: CommandArgs,
  chart: Chart,
  patientId: string,
  files: readonly ImportInputFile[],
): Promise<ExitCode> {
  const { options, io } = args;
  let isFound = false;
  for (const file of journalledInputs(args, files)) {
    const journal = await openJournalFile(file, patientId, io);
    // Skip the files of a folder that have no import to undo.
    const last = await readLastImport(journal);
    if (last === undefined) continue;
    isFound = true;
    const group = await namedGroupOf(file, last, files);
    if (group.length > 0 && !(await mayErase(args, chart, { file, last }, group))) {
      io.out(`${file.name}: nothing was erased\n`);
      continue;
    }
    writeImportCheckpoint(checkpointPath(options, file), patientId, null, {});
    try {
      const undone = await chart.undoImport({
        journal,
        signal: io.signal,
        patienceMs: retryTimeoutOption(options),
      });
      printResult(args, { file: file.name, ...undone }, formatUndoneImport(file.name, undone));
      if (group.length > 0) await noteUndone(args, patientId, files);
    } catch (error) {
      if (hasReason(error, 'summary-remains') && !options.flag('json'))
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

/** Includes every named file and folder, because releases up to 0.6.0 grouped them differently. */
function journalledInputs(
  { io, positionals }: CommandArgs,
  files: readonly ImportInputFile[],
): ImportInputFile[] {
  const inputs = new Map(files.flatMap((one) => one.named ?? one).map((one) => [one.path, one]));
  for (const named of positionals.map((name) => resolve(io.cwd, name))) {
    const path = statSync(named).isDirectory() ? named + sep : named;
    if (!inputs.has(path)) inputs.set(path, { path, name: basename(named), size: 0 });
  }
  return [...inputs.values()];
}

/**
 * Releases up to 0.6.0 kept one journal for all documents of a command, beside the first. For such a journal, returns
 * the documents that are named now.
 */
async function namedGroupOf(
  file: ImportInputFile,
  last: LastImport,
  files: readonly ImportInputFile[],
): Promise<ImportDocument[]> {
  if (last.record.size < 2 || file.member === undefined) return [];
  const { documents } = await sortFolder([{ ...file.member, name: file.name }]);
  return documents.length === 0 ? [] : [...documents, ...files.flatMap(({ rest }) => rest?.documents ?? [])];
}

/** Notes the undo of a group in each named document's own journal, so that it can be imported again. */
async function noteUndone(
  { io }: CommandArgs,
  patientId: string,
  files: readonly ImportInputFile[],
): Promise<void> {
  for (const file of files) {
    const { journalOf } = await journalsOf(file, patientId, io);
    for (const document of file.rest?.documents ?? []) {
      const journal = await journalOf?.(document);
      if (journal && !(await readLastImport(journal))) await journal.append(['undone']);
    }
  }
}

/** Asks before a group's journal erases documents that were not named. */
async function mayErase(
  args: CommandArgs,
  chart: Chart,
  { file, last }: { readonly file: ImportInputFile; readonly last: LastImport },
  named: readonly ImportDocument[],
): Promise<boolean> {
  const others = await findOtherDocuments(chart.records, last, named, { signal: args.io.signal });
  if (others.length === 0) return true;
  const titles = others.map(({ title }) => JSON.stringify(title)).join(', ');
  const warning = `${file.name} was imported together with other documents, which would be erased too: ${titles}.`;
  const ask = askerOf(args);
  if (ask) return /^y/i.test(await ask(`${warning} Erase them all? [y/N] `));
  throw new UsageError(`${warning} Name all of their files, or erase the one document on its page`);
}
