import { rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { fromHex, toHex } from '#crypto';
import {
  ClientError,
  findPeopleInFiles,
  hasReason,
  knownPatients,
  readLastImport,
  type Chart,
  type ImportReport,
  type LateEntries,
  type PhrClient,
} from '#client/sdk';
import {
  buildImportOverview,
  filePersonIds,
  HL7_ID_PREFIX,
  RecordsError,
  selectPeople,
  type FilePerson,
  type ImportAnswers,
  type Resource,
} from '#client/clinical';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { IMPORT_OPTIONS, parseImportOptions, pickImportOptions } from './options.ts';
import { promptForImport } from './prompts.ts';
import { listImportInputs, type ImportInputFile } from './input-files.ts';
import { openJournalFile } from './undo-journal.ts';
import {
  fileErrorAsSkipped,
  formatImportPreview,
  openImportFile,
  printPreviewJson,
  readabilityLines,
  type ImportFileOptions,
  surveySteps,
} from './preview.ts';
import { readImportCheckpoint, writeImportCheckpoint } from './checkpoint.ts';
import { formatImportProgress, formatImportReport, formatUndoneImport, reportJson } from './report.ts';
import { formatLateEntries, lateEntriesJson } from '../late-entries.ts';
import { localFile } from '../../files/local-file.ts';
import { connectPerson, PERSON_OPTIONS, RETRY_OPTION, retryTimeoutOption } from '../../connect.ts';
import { LOCAL_CODES_OPTION, localCodesOption } from '../../local-codes.ts';
import { ProgressDisplay } from '../../terminal/progress.ts';
import { wrapLine } from '../../terminal/text.ts';
import { LABEL_OPTION, labelsOption, PATIENT_OPTION } from '../../filter-options.ts';

export const importCommand: Command = {
  name: 'import',
  summary: 'import records from hospitals, phones, devices and apps',
  description: `
Imports FHIR (JSON, NDJSON or XML), Apple Health exports, tables (CSV, TSV or .xlsx), clinical documents (CDA), HL7 v2
messages (ADT and ORU) and archives of these. Every record is encrypted on this machine, and FHIR resources are stored unchanged.

A folder or a zip file, such as a portal's download, is imported as a whole. Its PDFs, pictures and other documents are kept
as files with a title and a date, and a DICOM disc as one file. The words in a PDF can be searched.

On a terminal, it shows what it found and asks about anything ambiguous. Otherwise it skips ambiguous entries, and the report
names the option that resolves them. Records that are already stored are not sent again, and steps that several devices
counted are taken once. If the import is interrupted, run the same command again to resume it.

With --dry-run and --json, it prints one line for each file: {"file", "format", "stored": [{"what", "value", "unit", "time",
"about", "type", "category", "month", "line"}], "leftOut": [{"line", "column", "code", "text"}], "people"}. "about" is "you"
for entries that name no patient.`,
  arguments: { '<files...>': 'files or folders to import' },
  options: {
    '--dry-run': 'show what would be stored and skipped; needs no node or keys',
    ...PATIENT_OPTION,
    ...IMPORT_OPTIONS,
    '--checkpoint <file>': 'where to save progress (default: beside the file; deleted at the end)',
    ...LABEL_OPTION,
    ...LOCAL_CODES_OPTION,
    '--yes': 'do not ask any questions',
    '--undo': 'undo the last import of this file, using the journal beside it',
    ...RETRY_OPTION,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: importFiles,
};

async function importFiles(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const files = await listImportInputs(io.cwd, positionals);
  const answers = parseImportOptions(options);
  const patient = options.id('patient');
  if (files.every(({ rest }) => rest?.documents.length === 0))
    throw new UsageError(
      'there is nothing to import: the files are empty, hidden or of a kind that is skipped',
    );
  if (options.text('checkpoint') !== undefined && files.filter(({ rest }) => rest === undefined).length > 1)
    throw new UsageError('--checkpoint is for one file');
  if (options.flag('dry-run'))
    return await dryRun(args, files, {
      ...answers,
      loadLocalCodes: async () => localCodesOption(args),
      subject: `Patient/${patient ? toHex(patient) : 'you'}`,
      signal: io.signal,
      stepDays: await surveySteps(files, answers, io.signal),
    });
  return await importFilesAs(args, await connectPerson(args), files, answers);
}

/** Imports files as this user into the record that the options name. */
export async function importFilesAs(
  args: CommandArgs,
  client: PhrClient,
  files: readonly ImportInputFile[],
  answers: ImportAnswers,
): Promise<ExitCode> {
  const { options, io } = args;
  const patientId = options.text('patient') ?? toHex(client.keys.id);
  const chart = client.chart({ patient: fromHex(patientId) });
  if (options.flag('undo')) return await undoFiles(args, chart, patientId, files);
  const init = {
    ...answers,
    loadLocalCodes: () => client.alerts.localCodes({ signal: io.signal }),
    subject: `Patient/${patientId}`,
    signal: io.signal,
    stepDays: await surveySteps(files, answers, io.signal),
  };
  const waiting = { signal: io.signal, patienceMs: retryTimeoutOption(options) };
  const people = await matchPeopleInFiles(files, init, () =>
    knownPatients(client, fromHex(patientId), waiting),
  );
  let failed = 0;
  for (const file of files) {
    try {
      await importOne(args, chart, { patientId, file, people: people.get(file) ?? [] }, init);
    } catch (error) {
      // One bad file does not stop the others.
      if (files.length === 1 || !(error instanceof RecordsError)) throw error;
      failed += 1;
      const message = `${file.name}: ${fileErrorAsSkipped(error).text}`;
      const report = { code: error.code, message, exitCode: EXIT.error };
      io.err(`${options.flag('json') ? JSON.stringify({ error: report }) : wrapLine(message, io.columns)}\n`);
    }
  }
  return failed === 0 ? EXIT.ok : EXIT.error;
}

async function undoFiles(
  { options, io }: CommandArgs,
  chart: Chart,
  patientId: string,
  files: readonly ImportInputFile[],
): Promise<ExitCode> {
  let isFound = false;
  for (const file of files) {
    const journal = await openJournalFile(file, patientId, io);
    // Skip the files of a folder that have no import to undo.
    if ((await readLastImport(journal)) === undefined) continue;
    isFound = true;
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

const checkpointPath = (options: CommandArgs['options'], { path, rest }: ImportInputFile): string =>
  (rest ? undefined : options.path('checkpoint')) ?? `${path}.phr-checkpoint`;

async function matchPeopleInFiles(
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
  knownOf: () => Promise<readonly Resource[]>,
): Promise<ReadonlyMap<ImportInputFile, readonly FilePerson[] | undefined>> {
  const { people: _, stepDays: __, ...everybody } = init;
  const readers = files.map((file) => () => openImportFile(file, everybody));
  const found = await findPeopleInFiles(readers, everybody.subject, knownOf);
  return new Map(files.map((file, i) => [file, found[i]]));
}

async function dryRun(
  { options, io }: CommandArgs,
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
): Promise<ExitCode> {
  let isRight = true;
  const isJson = options.flag('json');
  // One file may contain the Patients that the others refer to.
  const named =
    isJson || files.length === 1 ? undefined : await matchPeopleInFiles(files, init, async () => []);
  for (const file of files) {
    if (isJson) {
      isRight = (await printPreviewJson(file, init, io.out)) && isRight;
      continue;
    }
    try {
      const found = await buildImportOverview(await openImportFile(file, init), init.subject);
      const people = named?.get(file) ?? [];
      const overview = people.length === 0 ? found : { ...found, people };
      io.out(formatImportPreview(file.name, overview, io.columns));
      if (overview.people.some(({ isTaken }) => !isTaken))
        io.out(
          `${wrapLine(`  Only the patient's own records are imported; use --about to choose another person's`, io.columns)}\n`,
        );
      isRight = isRight && overview.failure === undefined;
      if (overview.records === 0 && !overview.failure && !file.rest) throw new RecordsError('nothing-found');
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      isRight = false;
      io.err(`${wrapLine(`${file.name}: ${fileErrorAsSkipped(error).text}`, io.columns)}\n`);
    }
  }
  return isRight ? EXIT.ok : EXIT.error;
}

interface FileImport {
  readonly patientId: string;
  readonly file: ImportInputFile;
  /** The people that the file names. */
  readonly people: readonly FilePerson[];
}

/**
 * Determines how to read a file, from the options, the user's answers, or the answers saved by an interrupted
 * run.
 *
 * @returns undefined if the user declines the import
 */
async function resolveFileOptions(
  { options, io }: CommandArgs,
  { patientId, file, people }: FileImport,
  givenOptions: ImportFileOptions,
) {
  const checkpointFile = checkpointPath(options, file);
  const place = readImportCheckpoint(checkpointFile, patientId);
  const before = place && { ...place.answers, ...pickImportOptions(givenOptions) };
  // With different options the checkpoint does not apply. The import starts again and skips what is already
  // stored.
  const checkpoint = isDeepStrictEqual(before, place?.answers ?? {}) ? place : undefined;
  const isAsked =
    io.ask !== undefined && ['json', 'yes'].every((name) => !options.flag(name)) && checkpoint === undefined;
  const answered = isAsked
    ? await promptForImport(io, file, givenOptions, people)
    : { ...givenOptions, ...before };
  if (answered === undefined) return undefined;
  const own = selectPeople(people, answered.people);
  // Import a file about a single person even if the name does not match, because existing scripts rely on
  // that.
  const isOnlyPerson = !isAsked && answered.people === undefined && people.length === 1;
  // Always check the patient of an HL7 message, since no existing script can depend on HL7 v2 imports.
  const taken = isOnlyPerson && !people[0]?.id.startsWith(HL7_ID_PREFIX) ? people : own;
  if (isOnlyPerson && taken[0]?.isOther === true)
    io.err(
      `Warning: the person in ${file.name} does not match the patient of this record. The file is imported anyway; --undo reverses the import.\n`,
    );
  const init = people.length === 0 ? answered : { ...answered, people: filePersonIds(taken) };
  return { checkpointFile, checkpoint, taken, init };
}

/** The records are stored whatever happens here, so a failure only gets a warning. */
async function findLateEntries({ io }: CommandArgs, chart: Chart): Promise<readonly LateEntries[]> {
  try {
    return (await chart.lateEntries({ limit: 0, signal: io.signal })).shares;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    io.err(
      'Warning: running shares were not checked for older entries that they lack. Run "phr share late".\n',
    );
    return [];
  }
}

async function importOne(
  args: CommandArgs,
  chart: Chart,
  one: FileImport,
  givenOptions: ImportFileOptions,
): Promise<void> {
  const { options, io } = args;
  const { patientId, file, people } = one;
  const labels = labelsOption(options);
  const isJson = options.flag('json');
  const how = await resolveFileOptions(args, one, givenOptions);
  if (how === undefined) return io.out(`${file.name}: nothing was stored\n`);
  const { checkpointFile, checkpoint, taken, init } = how;
  const display = new ProgressDisplay(io, isJson);
  const begun = performance.now();
  let report: ImportReport | undefined;
  try {
    report = await chart.import(file.rest ?? localFile(file.path, file.size), {
      ...init,
      name: file.name,
      peopleInFile: people,
      labels,
      patienceMs: retryTimeoutOption(options),
      journal: await openJournalFile(file, patientId, io),
      resume: checkpoint && { checkpoint },
      onCheckpoint: (next) => writeImportCheckpoint(checkpointFile, patientId, next, pickImportOptions(init)),
      onProgress: (progress) => {
        ({ report } = progress);
        display.show(() => formatImportProgress(progress, file.size));
      },
    });
  } finally {
    display.end();
    if (report !== undefined) {
      const [json, ms] = [reportJson(report), Math.round(performance.now() - begun)];
      const late = report.isDone ? await findLateEntries(args, chart) : [];
      const outside = late.length > 0 && { lateEntries: late.map(lateEntriesJson) };
      const notes = late.map((share) => formatLateEntries(share, options.text('patient')));
      const heading = file.rest ? `${file.name}: documents and other files\n` : '';
      io.out(
        isJson
          ? jsonLine({ file: file.name, ...json, ...outside, ms, resumed: checkpoint !== undefined })
          : heading + formatImportReport(json, checkpoint, io.columns) + notes.join(''),
      );
      for (const line of readabilityLines(report.readability)) io.err(`${file.name}: ${line}\n`);
      if ((!report.isDone || report.failure) && !isJson && taken.length === people.length)
        io.out(`Not finished. Uploaded records are kept; run the same command to resume.\n`);
    }
  }
  const found = report.stored + report.alreadyPresent + report.duplicates + report.withdrawn;
  if (checkpoint === undefined && found === 0 && !file.rest) throw new RecordsError('nothing-found');
}
