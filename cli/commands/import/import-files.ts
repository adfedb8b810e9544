/** Imports the inputs of one command into one record. */
import { fromHex, toHex } from '#crypto';
import { knownPatients, type ImportReport, type PhrClient } from '#client/sdk';
import {
  filePersonIds,
  HL7_ID_PREFIX,
  RecordsError,
  selectPeople,
  type FilePerson,
  type ImportAnswers,
} from '#client/clinical';
import { EXIT, type CommandArgs, type ExitCode } from '../../command.ts';
import { retryTimeoutOption } from '../../connect.ts';
import { wrapLine } from '../../terminal/text.ts';
import { answerMemoryOf, importFile } from './import-file.ts';
import type { ImportInputFile } from './input-files.ts';
import { fileErrorAsSkipped, surveySteps } from './preview.ts';
import { askerOf, promptForPatient } from './prompts.ts';
import { ownershipIn, surveyFiles, withPeople } from './survey.ts';
import { undoFiles } from './undo.ts';

/** Gets each file's report or error, which is then not printed. */
export interface ImportListener {
  readonly onReport: (report: ImportReport) => void;
  readonly onError: (file: ImportInputFile, error: RecordsError) => void;
}

/** Imports files as this user into the record that the options name. */
export async function importFilesAs(
  args: CommandArgs,
  client: PhrClient,
  files: readonly ImportInputFile[],
  answers: ImportAnswers,
  listener?: ImportListener,
): Promise<ExitCode> {
  const { options, io } = args;
  const patientId = options.text('patient') ?? toHex(client.keys.id);
  const chart = client.chart({ patient: fromHex(patientId) });
  if (options.flag('undo')) return await undoFiles(args, chart, patientId, files);
  const waiting = { signal: io.signal, patienceMs: retryTimeoutOption(options) };
  let known: ReturnType<typeof knownPatients> | undefined;
  const init = {
    ...answers,
    knownOf: () => (known ??= knownPatients(client, fromHex(patientId), waiting)),
    loadLocalCodes: () => client.alerts.localCodes({ signal: io.signal }),
    subject: `Patient/${patientId}`,
    signal: io.signal,
    stepDays: await surveySteps(files, answers, io.signal),
  };
  const memory = answerMemoryOf(io, client, fromHex(patientId));
  const { everybody, byFile, reportDates, isOnePerson } = await surveyFiles(files, init);
  const isChosenOnce = files.length > 1 && (!isOnePerson || answers.people !== undefined);
  const taken = isChosenOnce ? await choosePeopleOnce(args, everybody, answers) : undefined;
  const isNobodyTaken = !answers.people && everybody.length > 0 && taken?.length === 0;
  if (isNobodyTaken && askerOf(args)) {
    io.out('nothing was stored\n');
    return EXIT.ok;
  }
  const ownership = taken && (await ownershipIn(files, init, everybody, taken));
  const isUnwatched = answers.people === undefined && askerOf(args) === undefined;
  let failed = 0;
  for (const [i, file] of files.entries()) {
    const people = byFile[i] ?? [];
    const hers = taken && selectPeople(people, filePersonIds(taken));
    const chosen = hers && people.length > 0 && { people: withPeople(answers, hers) };
    // A practice's export has files without any entry of hers. A stranger's HL7 message is always an error.
    const mustBeHers = taken?.length === 0 ? people.length > 0 : people.some(isFromHl7);
    try {
      // Tables and documents among only other people's records are probably theirs too.
      if (isNobodyTaken && people.length === 0) throw new RecordsError('somebody-else');
      const isAnswered = await importFile(
        args,
        { chart, memory, patientId, file, isAlone: files.length === 1, onReport: listener?.onReport },
        { people, init: { ...init, ...chosen, reportDates, ...(!mustBeHers && { ownership }) } },
      );
      const isLeftOut = isUnwatched && people.length > 0 && hers?.length === 0;
      if (isLeftOut) io.err(refusalWarning(file));
      // A name that may be hers is an open question too.
      if (!isAnswered || (isLeftOut && people.some(({ isUnsure }) => isUnsure))) failed += 1;
    } catch (error) {
      const isStrangers = error instanceof RecordsError && error.code === 'somebody-else';
      if (isStrangers && isUnwatched && files.length === 1) io.err(refusalWarning(file));
      // One bad file does not stop the others.
      if (files.length === 1 || !(error instanceof RecordsError)) throw error;
      failed += 1;
      if (listener) listener.onError(file, error);
      else printFileError(args, file, error);
    }
  }
  return failed === 0 ? EXIT.ok : EXIT.error;
}

function printFileError({ options, io }: CommandArgs, file: ImportInputFile, error: RecordsError): void {
  const message = `${file.name}: ${fileErrorAsSkipped(error).text}`;
  const report = { code: error.code, message, exitCode: EXIT.error };
  io.err(`${options.flag('json') ? JSON.stringify({ error: report }) : wrapLine(message, io.columns)}\n`);
}

const refusalWarning = ({ name }: ImportInputFile): string =>
  `Warning: ${name} was not imported. If it belongs in this record, import it with --about and its person's id.\n`;

const countPeople = (people: readonly FilePerson[]): number =>
  new Set(people.map(({ id, name, born }) => (name && born ? `${name} ${born}` : id))).size;

const isFromHl7 = ({ id }: FilePerson): boolean => id.startsWith(HL7_ID_PREFIX);

/** Chooses the people for all files of a command. Undefined if they are about one person, whom each file may take. */
async function choosePeopleOnce(
  args: CommandArgs,
  everybody: readonly FilePerson[],
  answers: ImportAnswers,
): Promise<readonly FilePerson[] | undefined> {
  if (answers.people !== undefined) return selectPeople(everybody, answers.people);
  const ask = askerOf(args);
  if (ask) return await promptForPatient(ask, 'This import', everybody);
  if (countPeople(everybody) <= 1) return undefined;
  return selectPeople(everybody);
}
