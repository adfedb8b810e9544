import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { fromHex, toHex } from '#crypto';
import { knownPatients, writeOwnerOnce, type PhrClient } from '#client/sdk';
import {
  buildImportOverview,
  FilePeople,
  filePersonIds,
  HL7_ID_PREFIX,
  Readability,
  RecordsError,
  REJECT_TEXTS,
  selectPeople,
  settleSubjects,
  type Checkpoint,
  type FilePerson,
  type ImportAnswers,
  type ImportItem,
  type RejectCode,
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
import { formatDocument } from './documents.ts';
import { canUndoImport, ImportJournal, undoImport } from './undo-journal.ts';
import {
  fileErrorAsSkipped,
  formatImportPreview,
  formatPersonOutcome,
  formatSkippedItem,
  openImportFile,
  placeOf,
  printPreviewJson,
  readabilityLines,
  type ImportFileOptions,
  surveySteps,
} from './preview.ts';
import { matchPeopleInFiles } from './patient-matching.ts';
import {
  emptyImportReport,
  readImportCheckpoint,
  runImport,
  type ImportProgress,
  type ImportReport,
} from './run.ts';
import { connectPerson, PERSON_OPTIONS, RETRY_OPTION, retryTimeoutOption } from '../../connect.ts';
import { formatProgressLine, ProgressDisplay } from '../../terminal/progress.ts';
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
      subject: `Patient/${patient ? toHex(patient) : 'you'}`,
      signal: io.signal,
      stepDays: await surveySteps(files, answers, io.signal),
    });
  return await importFilesAs(args, await connectPerson(args), files, answers);
}

/** Into the record that the options name, in the name of this person. */
export async function importFilesAs(
  args: CommandArgs,
  client: PhrClient,
  files: readonly ImportInputFile[],
  answers: ImportAnswers,
): Promise<ExitCode> {
  const { options, io } = args;
  const patientId = options.text('patient') ?? toHex(client.keys.id);
  const init = {
    ...answers,
    subject: `Patient/${patientId}`,
    signal: io.signal,
    stepDays: await surveySteps(files, answers, io.signal),
  };
  const isUndone = options.flag('undo');
  const waiting = { signal: io.signal, patienceMs: retryTimeoutOption(options) };
  const people = await matchPeopleInFiles(isUndone ? [] : files, init, () =>
    knownPatients(client, fromHex(patientId), waiting),
  );
  let failed = 0;
  // Of a folder, only some files have stored anything.
  const undoable = isUndone ? files.filter((file) => canUndoImport(file, patientId)) : [];
  for (const file of undoable.length > 0 ? undoable : files) {
    try {
      if (isUndone) {
        const { erased, restored } = await undoImport(client, patientId, file, io.signal);
        const back = restored === 0 ? '' : `, ${restored} that it had withdrawn brought back`;
        io.out(`${file.name}: ${erased} records taken back${back}\n`);
      } else await importOne(args, client, { patientId, file, people: people.get(file) ?? [] }, init);
    } catch (error) {
      // One file that is wrong does not keep the others out.
      if (files.length === 1 || !(error instanceof RecordsError)) throw error;
      failed += 1;
      const message = `${file.name}: ${fileErrorAsSkipped(error).text}`;
      const report = { code: error.code, message, exitCode: EXIT.error };
      io.err(`${options.flag('json') ? JSON.stringify({ error: report }) : wrapLine(message, io.columns)}\n`);
    }
  }
  return failed === 0 ? EXIT.ok : EXIT.error;
}

async function dryRun(
  { options, io }: CommandArgs,
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
): Promise<ExitCode> {
  let isRight = true;
  const isJson = options.flag('json');
  // Of several files one may name the people of the others.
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
          `${wrapLine(`  An import takes the patient's own records; those of others with --about`, io.columns)}\n`,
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
  /** Whom it names. */
  readonly people: readonly FilePerson[];
}

/**
 * How a file is read: by what the command says, what the person answers, or what she answered before the last run stopped.
 * @returns undefined when she wants none of it
 */
async function resolveFileOptions(
  { options, io }: CommandArgs,
  { patientId, file, people }: FileImport,
  said: ImportFileOptions,
) {
  const checkpointFile =
    (file.rest ? undefined : options.path('checkpoint')) ?? `${file.path}.phr-checkpoint`;
  const place = readImportCheckpoint(checkpointFile, patientId);
  const before = place && { ...place.answers, ...pickImportOptions(said) };
  // Read otherwise than before, the file is another one: it begins anew, and what is stored is found.
  const checkpoint = isDeepStrictEqual(before, place?.answers ?? {}) ? place : undefined;
  const isAsked =
    io.ask !== undefined && ['json', 'yes'].every((name) => !options.flag(name)) && checkpoint === undefined;
  const answered = isAsked ? await promptForImport(io, file, said, people) : { ...said, ...before };
  if (answered === undefined) return undefined;
  const own = selectPeople(people, answered.people);
  // Scripts of earlier releases rely on a file about one person being stored, however the name is spelt.
  const isMeant = !isAsked && answered.people === undefined && people.length === 1;
  // No such program sends HL7 v2, so its patient is always checked.
  const taken = isMeant && !people[0]?.id.startsWith(HL7_ID_PREFIX) ? people : own;
  if (isMeant && taken[0]?.isOther === true)
    io.err(
      `Warning: the person in ${file.name} does not match the patient of this record. The file is imported anyway; --undo reverses the import.\n`,
    );
  const init =
    people.length === 0
      ? answered
      : { ...answered, people: filePersonIds(taken), subjects: settleSubjects(taken) };
  return { checkpointFile, checkpoint, taken, init };
}

async function importOne(
  args: CommandArgs,
  client: PhrClient,
  one: FileImport,
  said: ImportFileOptions,
): Promise<void> {
  const { options, io } = args;
  const { patientId, file, people } = one;
  const labels = labelsOption(options);
  const isJson = options.flag('json');
  const how = await resolveFileOptions(args, one, said);
  if (how === undefined) return io.out(`${file.name}: nothing was stored\n`);
  const { checkpointFile, checkpoint, taken, init } = how;
  const { format, items, documents } = await openImportFile(file, {
    ...init,
    ...(checkpoint === undefined ? {} : { checkpoint }),
  });
  const display = new ProgressDisplay(io, isJson);
  const report = emptyImportReport();
  const begun = performance.now();
  const journal = new ImportJournal(file, patientId);
  const called = new FilePeople();
  const readability = new Readability();
  let isDone = false;
  try {
    if (people.length > 0 && taken.length === 0) throw new RecordsError('somebody-else');
    const waiting = { signal: io.signal, patienceMs: retryTimeoutOption(options) };
    // Else her doctors would take the Patient of the file for her, and her own allergies for somebody else's.
    if (taken.some(({ isOther }) => isOther === true))
      await writeOwnerOnce(client, fromHex(patientId), waiting);
    await runImport(
      {
        client,
        patient: fromHex(patientId),
        patientId,
        labels,
        items: trackRecords(items, called, readability),
        documents,
        checkpointFile,
        answers: pickImportOptions(init),
        ...waiting,
        isAgain: journal.wasUndone,
        onStored: (ids) => journal.add(ids),
        onWithdrawn: (versions) => journal.add(versions, 'withdrawn'),
        onPart: (id) => journal.add([id], 'part'),
        onDocumentProgress: ({ name, size }, stored) =>
          display.show(() =>
            formatProgressLine(
              Math.min(stored, size),
              size,
              `${countsOf(report)}, storing ${basename(name)}`,
            ),
          ),
        onProgress: (now, { safeBytes, step }) =>
          display.show(() =>
            formatProgressLine(safeBytes, file.size, step === null ? countsOf(now) : stepOf(now, step)),
          ),
      },
      report,
    );
    isDone = true;
  } finally {
    const about = [
      ...people.map((person) => ({ ...person, isTaken: taken.includes(person) })),
      ...called.list().filter(({ id }) => !people.some((person) => person.id === id)),
    ];
    display.end();
    await items.return(undefined);
    const ms = Math.round(performance.now() - begun);
    io.out(
      isJson
        ? jsonLine({
            file: file.name,
            format,
            ...report,
            people: about,
            ms,
            resumed: checkpoint !== undefined,
          })
        : `${file.rest ? `${file.name}: documents and other files\n` : ''}` +
            reportText(report, { checkpoint, people: about, columns: io.columns }),
    );
    for (const line of readabilityLines(readability)) io.err(`${file.name}: ${line}\n`);
    if (!isDone && !isJson && taken.length === people.length)
      io.out(`Not finished. Uploaded records are kept; run the same command to resume.\n`);
  }
  if (checkpoint === undefined && foundIn(report) === 0 && !file.rest)
    throw new RecordsError('nothing-found');
}

/** The same items, noting whom tables name and which records are not plain R4. */
async function* trackRecords(
  items: AsyncIterable<ImportItem>,
  called: FilePeople,
  readability: Readability,
): AsyncGenerator<ImportItem> {
  for await (const item of items) {
    if (item.kind === 'record' && item.person !== undefined) called.add(item);
    if (item.kind === 'record') readability.add(item.resource);
    yield item;
  }
}

const foundIn = (report: ImportReport): number =>
  report.uploaded + report.anchoredBefore + report.duplicates + report.withdrawn;
const rejectsOf = ({ rejected }: ImportReport): number =>
  Object.values(rejected).reduce((sum, n) => sum + n, 0);
const countsOf = (report: ImportReport): string =>
  `${report.uploaded} records, ${report.anchoredBefore + report.duplicates} known, ${rejectsOf(report)} left out`;

const stepOf = (
  { uploaded }: ImportReport,
  { what, done, total }: NonNullable<ImportProgress['step']>,
): string =>
  what === 'waiting' ? 'waiting for the node' : `${uploaded} records, ${what} ${done} of ${total}`;

const lineText = ({ line, what, about }: ImportReport['listed'][number]): string => {
  const skipped = { line, code: what as RejectCode, ...(about ? { about } : {}) };
  return `  ${placeOf(skipped)}: ${what === 'duplicate' ? 'is there twice' : formatSkippedItem(skipped)}`;
};

function reportText(
  report: ImportReport,
  {
    checkpoint,
    people,
    columns,
  }: {
    checkpoint: Checkpoint | undefined;
    people: readonly FilePerson[];
    columns: number | undefined;
  },
): string {
  const { uploaded, duplicates, rejected, listed, height } = report;
  const rows = [
    ...people.map((person) => wrapLine(formatPersonOutcome(person), columns)),
    ...(checkpoint === undefined ? [] : [`resumed     behind ${checkpoint.items} items of an earlier run`]),
    `uploaded    ${uploaded}${height === null ? '' : ` (newest in block ${height})`}`,
    ...(report.documents ?? []).map((document) => wrapLine(formatDocument(document), columns)),
    `known       ${report.anchoredBefore}${report.anchoredBefore === 0 ? '' : ' (on the network already)'}`,
    ...(report.withdrawn === 0
      ? []
      : [`withdrawn   ${report.withdrawn} (deleted or entered in error since an earlier import)`]),
    `duplicates  ${duplicates}${duplicates === 0 ? '' : ' (twice in this file)'}`,
    `left out    ${rejectsOf(report)}`,
    ...Object.entries(rejected).map(
      ([code, count]) =>
        `  ${code.padEnd(18)} ${String(count).padStart(6)}  ${REJECT_TEXTS[code as RejectCode].replace(/(?:: \{\w+\}|, and it could be \{choices\}|, because of "\{qualifier\}")$/, '')}`,
    ),
    ...listed.map((one) => wrapLine(lineText(one), columns)),
  ];
  const beyond = report.unlisted;
  if (beyond > 0) rows.push(`  and ${beyond} more`);
  return `${rows.join('\n')}\n`;
}
