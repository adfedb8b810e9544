/** Imports one input of `phr import`: settles how to read it, stores it, and reports. */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { toHex } from '#crypto';
import {
  AnswerMemory,
  ClientError,
  readLastImport,
  type Chart,
  type ImportOptions,
  type ImportReport,
  type LateEntriesResult,
  type PhrClient,
} from '#client/sdk';
import {
  AlikeRowsError,
  filePersonIds,
  RecordsError,
  selectPeople,
  type Checkpoint,
  type ImportAnswers,
} from '#client/clinical';
import { jsonLine, type CliIo, type CommandArgs } from '../../command.ts';
import { retryTimeoutOption } from '../../connect.ts';
import { localFile } from '../../files/local-file.ts';
import { lazyOfflineDirectory } from '../../files/offline-directory.ts';
import { labelsOption } from '../../filter-options.ts';
import { ProgressDisplay } from '../../terminal/progress.ts';
import { formatLateEntries, formatNewPregnancy, lateEntriesJson } from '../late-entries.ts';
import { checkpointPath, readImportCheckpoint, writeImportCheckpoint } from './checkpoint.ts';
import { asDocument, type ImportInputFile } from './input-files.ts';
import { pickImportOptions } from './options.ts';
import { mayBeEmpty, mayHaveTables, readabilityLines, readForm } from './preview.ts';
import { askerOf, promptForImport, withAnswers, type FileReading } from './prompts.ts';
import { formatOpenQuestions, optionsOf } from './questions.ts';
import { formatImportProgress, formatImportReport, reportJson } from './report.ts';
import { journalsOf, openJournalFile } from './undo-journal.ts';
import { undoFiles } from './undo.ts';

export const ALIKE_ROWS = ['same', 'new'] as const;

interface FileImport {
  readonly chart: Chart;
  readonly memory: AnswerMemory;
  readonly patientId: string;
  readonly file: ImportInputFile;
  readonly isAlone: boolean;
  readonly alikeRows?: ImportOptions['alikeRows'];
  readonly onReport?: ((report: ImportReport) => void) | undefined;
}

export function answerMemoryOf(
  { stateDir, signal }: CliIo,
  client: PhrClient,
  patient: Uint8Array,
): AnswerMemory {
  const store = stateDir === undefined ? undefined : lazyOfflineDirectory(join(stateDir, 'import-answers'));
  return new AnswerMemory(client, patient, store, { signal });
}

/** @returns false if the file has open questions that nobody could be asked */
export async function importFile(args: CommandArgs, one: FileImport, given: FileReading): Promise<boolean> {
  const { options, io } = args;
  const { file, memory, patientId } = one;
  const ask = askerOf(args);
  const place = readImportCheckpoint(checkpointPath(options, file), patientId);
  const saved = place && { ...place.answers, ...pickImportOptions(given.init) };
  // With different options the checkpoint does not apply. The import starts again and skips what is already stored.
  const checkpoint = isDeepStrictEqual(saved, place?.answers ?? {}) ? place : undefined;
  const earlier = saved ?? (await recallAnswers(args, one, given));
  const isSame = isDeepStrictEqual(earlier, pickImportOptions(given.init));
  const prepared = isSame ? given : await withAnswers(file, given, earlier);
  const reading = ask && checkpoint === undefined ? await promptForImport(io, file, prepared) : prepared;
  if (reading === undefined) {
    io.out(`${file.name}: nothing was stored\n`);
    await noteEarlierImport(args, one);
    return true;
  }
  if (reading === 'document') {
    await store(args, { ...one, file: asDocument(file) }, { init: given.init, people: [] }, undefined);
    return true;
  }
  const report = await storeOrReplace(args, one, reading, checkpoint);
  const found = report.stored + report.alreadyPresent + report.duplicates + report.withdrawn;
  const isEmpty = found === 0 && !report.rejectedByCode['erased-before'];
  if (checkpoint === undefined && isEmpty && !mayBeEmpty(file, given.init, report.skipped))
    throw new RecordsError('nothing-found');
  await memory.remember(file.name, report.tables, reading.init, options.flag('ask-again'));
  return ask !== undefined || report.questions.length === 0;
}

/** The command's answers, with those that are remembered for what they leave open. */
async function recallAnswers(
  { options, io }: CommandArgs,
  { file, memory }: FileImport,
  { init }: FileReading,
): Promise<ImportAnswers> {
  const given = pickImportOptions(init);
  if (options.flag('ask-again') || !(await mayHaveTables(file))) return given;
  const merged = (earlier: ImportAnswers): ImportAnswers => ({
    ...earlier,
    ...given,
    ...(earlier.columns && { columns: { ...earlier.columns, ...given.columns } }),
    ...(earlier.lines && { lines: { ...earlier.lines, ...given.lines } }),
    ...(earlier.units && { units: [...(given.units ?? []), ...earlier.units] }),
  });
  const answers = merged(
    await memory.recall(file.name, (more) => readForm(file, { ...init, ...merged(more) })),
  );
  const used = optionsOf(answers).filter((option) => !optionsOf(given).includes(option));
  if (used.length > 0)
    io.err(`${file.name}: using the remembered answers ${used.join(' ')}; --ask-again leaves them out.\n`);
  return answers;
}

const hasCode = (error: unknown, ...codes: RecordsError['code'][]): error is RecordsError =>
  error instanceof RecordsError && codes.includes(error.code);

/** Stores a file, and offers to undo an earlier import that its answers show to be wrong. */
async function storeOrReplace(
  args: CommandArgs,
  one: FileImport,
  reading: FileReading,
  checkpoint: Checkpoint | undefined,
): Promise<ImportReport> {
  const { chart, file, patientId } = one;
  try {
    return await store(args, one, reading, checkpoint);
  } catch (error) {
    if (hasCode(error, 'somebody-else', 'table-unclear')) await noteEarlierImport(args, one);
    const ask = askerOf(args);
    if (ask && error instanceof AlikeRowsError) {
      const reply = await ask(
        `Rows of ${file.name} may be erased or withheld readings, with another date or test. Line numbers: ${error.places()}. Are they the same readings, or new ones? [same/new] `,
      );
      const alikeRows = ALIKE_ROWS.find((one) => one === reply.trim().toLowerCase());
      if (alikeRows) return await storeOrReplace(args, { ...one, alikeRows }, reading, checkpoint);
    }
    if (!ask || !hasCode(error, 'read-differently')) throw error;
    const reply = await ask(
      `An earlier import of ${file.name} read some rows in another way. Undo it, and store these instead? Erased entries stay erased, and withheld ones withheld. [y/N] `,
    );
    if (!/^y/i.test(reply.trim())) throw error;
    await undoFiles({ ...args, positionals: [] }, chart, patientId, [file]);
    return await storeOrReplace(args, one, reading, undefined);
  }
}

/** An earlier release may have stored, without asking, a file that now stops. */
async function noteEarlierImport(
  { io, options }: CommandArgs,
  { file, patientId }: FileImport,
): Promise<void> {
  if (file.rest || options.flag('json')) return;
  const last = await readLastImport(await openJournalFile(file, patientId, io));
  if (last !== undefined && last.record.size > 0)
    io.err(
      `An earlier import of ${file.name} stored ${last.record.size} records. If they are misread or somebody else's, remove them with --undo.\n`,
    );
}

/** With --json, the questions are in the file's report, and standard error only names the file. */
function openQuestionsText(
  { options, io }: CommandArgs,
  { name }: ImportInputFile,
  report: ImportReport,
): string {
  if (!options.flag('json')) return formatOpenQuestions(name, report, io.columns);
  return `Warning: ${name} has open questions. Its report lists the options that answer them.\n`;
}

/** The records are stored whatever happens here, so a failure only gets a warning. */
async function findLateEntries({ io }: CommandArgs, chart: Chart): Promise<Partial<LateEntriesResult>> {
  try {
    return await chart.lateEntries({ limit: 0, signal: io.signal });
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    io.err(
      'Warning: running shares were not checked for older entries that they lack. Run "phr share late".\n',
    );
    return {};
  }
}

async function store(
  args: CommandArgs,
  { chart, patientId, file, isAlone, alikeRows, onReport }: FileImport,
  { init: answered, people }: FileReading,
  checkpoint: Checkpoint | undefined,
): Promise<ImportReport> {
  const { options, io } = args;
  const isJson = options.flag('json');
  const checkpointFile = checkpointPath(options, file);
  const init =
    people.length === 0
      ? answered
      : { ...answered, people: answered.people ?? filePersonIds(selectPeople(people)) };
  const display = new ProgressDisplay(io, isJson);
  const begun = performance.now();
  let report: ImportReport | undefined;
  let needsAnswer = false;
  try {
    report = await chart.import(file.rest ?? localFile(file.path, file.size), {
      ...init,
      name: file.member?.name ?? file.name,
      member: file.member,
      surveyedPeople: people,
      labels: labelsOption(options),
      alikeRows: alikeRows ?? options.choice('alike-rows', ALIKE_ROWS),
      keepsEarlier: options.flag('keep-earlier'),
      ...(options.flag('restore-erased') && { isRestoring: true }),
      patienceMs: retryTimeoutOption(options),
      ...(await journalsOf(file, patientId, io)),
      resume: checkpoint && { checkpoint },
      onCheckpoint: (next) => {
        try {
          writeImportCheckpoint(checkpointFile, patientId, next, pickImportOptions(init));
        } catch (error) {
          // A read-only disc needs no checkpoint: a second run skips what is already stored.
          if (next === null || checkpointFile === options.path('checkpoint')) throw error;
        }
      },
      onProgress: (progress) => {
        ({ report } = progress);
        display.show(() => formatImportProgress(progress, file.size));
      },
    });
    return report;
  } catch (error) {
    needsAnswer = hasCode(error, 'read-differently', 'resembles-stored', 'resembles-removed');
    // Nothing has happened that a report could tell.
    if (needsAnswer && report?.stored === 0) report = undefined;
    throw error;
  } finally {
    display.end();
    if (report !== undefined && onReport) onReport(report);
    else if (report !== undefined) {
      const [json, ms] = [reportJson(report), Math.round(performance.now() - begun)];
      const { shares: late = [], pregnancies = [] } = report.isDone ? await findLateEntries(args, chart) : {};
      for (const { id } of pregnancies) io.err(formatNewPregnancy(toHex(id), options.text('patient')));
      const outside = late.length > 0 && { lateEntries: late.map(lateEntriesJson) };
      const notes = late.map((share) => formatLateEntries(share, options.text('patient')));
      const heading = file.rest
        ? `${file.name}: documents and other files\n`
        : isAlone
          ? ''
          : `${file.name}:\n`;
      io.out(
        isJson
          ? jsonLine({ file: file.name, ...json, ...outside, ms, resumed: checkpoint !== undefined })
          : heading + formatImportReport(json, checkpoint, io.columns) + notes.join(''),
      );
      for (const line of readabilityLines(report.readability)) io.err(`${file.name}: ${line}\n`);
      const isOpen = report.questions.length > 0;
      if (isOpen && askerOf(args) === undefined) io.err(openQuestionsText(args, file, report));
      const isBroken = (!report.isDone || report.failure !== undefined) && !(isOpen && report.stored === 0);
      if (isBroken && !isJson && selectPeople(people, init.people).length === people.length)
        io.out(
          `Not finished. Uploaded records are kept${report.failure || needsAnswer ? '' : '; run the same command to resume'}.\n`,
        );
    }
  }
}
