import {
  buildImportOverview,
  RecordsError,
  selectPeople,
  type FilePerson,
  type ImportAnswers,
  type ImportOverview,
} from '#client/clinical';
import type { CliIo, CommandArgs } from '../../command.ts';
import type { ImportInputFile } from './input-files.ts';
import { askAboutTables } from './mapping.ts';
import { pickImportOptions } from './options.ts';
import { ownershipIn, surveyFiles, withPeople } from './survey.ts';
import {
  formatFilePerson,
  formatImportPreview,
  hasDeletions,
  mayBeEmpty,
  openImportFile,
  type ImportFileOptions,
} from './preview.ts';
import { formatColumns } from './questions.ts';
import { formatProgressLine, ProgressDisplay } from '../../terminal/progress.ts';

/** How to read a file, and whom it names when it is read so. */
export interface FileReading {
  readonly init: ImportFileOptions;
  readonly people: readonly FilePerson[];
}

async function previewFile(
  io: CliIo,
  file: ImportInputFile,
  init: ImportFileOptions,
): Promise<ImportOverview> {
  const display = new ProgressDisplay(io, false);
  return await buildImportOverview(await openImportFile(file, init), init.subject, {
    onBytes: (bytes) => display.show(() => formatProgressLine(bytes, file.size, 'reading')),
    ...(init.knownOf && { knownOf: init.knownOf }),
  }).finally(() => display.end());
}

/** Adds answers to a reading. A table that could not be read before may now name somebody, who must be judged too. */
export async function withAnswers(
  file: ImportInputFile,
  before: FileReading,
  answers: ImportAnswers,
): Promise<FileReading> {
  const init = { ...before.init, ...answers };
  const { everybody: people } = await surveyFiles([file], init);
  const isNew = people.some(({ id }) => !before.people.some((one) => one.id === id));
  return isNew ? { init: { ...init, ownership: undefined }, people } : { ...before, init };
}

/**
 * Shows a preview of a file, asks what it leaves open, and asks whether to store it.
 * @returns `document` to keep the file as one; undefined if the user declines
 */
export async function promptForImport(
  io: CliIo,
  file: ImportInputFile,
  given: FileReading,
): Promise<FileReading | 'document' | undefined> {
  const terminal = { ...io, ask: io.ask ?? (() => Promise.resolve('')) };
  let reading = given;
  let judged: FileReading['people'] | undefined;
  let isChanging = false;
  for (;;) {
    if (reading.people !== judged) {
      const chosen = await choosePeople(terminal.ask, file, reading, judged !== undefined);
      // If --about names nobody, the import refuses the file and lists its people.
      if (chosen === undefined) return judged === undefined && given.init.people?.length ? given : undefined;
      reading = chosen;
      judged = reading.people;
    }
    const { init } = reading;
    const overview = await previewFile(io, file, init);
    if (isChanging || overview.questions.length > 0) {
      const answers = pickImportOptions(init);
      const better = await askAboutTables(terminal, { name: file.name, form: overview, answers }, (more) =>
        previewFile(io, file, { ...init, ...more }),
      );
      isChanging = false;
      if (better === 'document') return better;
      if (JSON.stringify(better) !== JSON.stringify(answers)) {
        reading = await withAnswers(file, reading, better);
        continue;
      }
    }
    io.out(formatImportPreview(file.name, overview, io.columns) + formatColumns(overview));
    const withdraws = hasDeletions(overview.leftOut);
    if (overview.records === 0 && !withdraws) {
      if (!overview.failure && mayBeEmpty(file, given.init, overview.leftOut)) return undefined;
      if (overview.tables.length === 0) throw new RecordsError('nothing-found');
      const choice = await terminal.ask(
        'Nothing can be stored yet. Name [c]olumns, keep the file as a [d]ocument, or stop? ',
      );
      if (/^d/i.test(choice.trim())) return 'document';
      if (!/^c/i.test(choice.trim())) throw new RecordsError('nothing-found');
    } else {
      const reply = (await terminal.ask(confirmation(overview, withdraws))).trim();
      if (!/^c(?:olumns?)?$/i.test(reply)) return /^(?:y|$)/i.test(reply) ? reading : undefined;
    }
    isChanging = true;
  }
}

function confirmation({ records, people, tables }: ImportOverview, withdraws: boolean): string {
  const [person, ...others] = people;
  const about =
    person === undefined || others.length > 0 ? '' : ` about ${person.name ?? `Patient/${person.id}`}`;
  const more = withdraws ? ', and withdraw those that the source deleted' : '';
  return `Store these ${records} records${about}${more}? [Y/n${tables.length > 0 ? ', or c to name columns' : ''}] `;
}

/**
 * Settles whose records are taken. Undefined if nobody's are.
 * @param isRevealed whether an answer has only now revealed these people
 */
async function choosePeople(
  ask: (question: string) => Promise<string>,
  file: ImportInputFile,
  { init, people }: FileReading,
  isRevealed: boolean,
): Promise<FileReading | undefined> {
  const named = selectPeople(people, init.people);
  const isOpen = init.people === undefined || (isRevealed && named.length === 0);
  const wanted = isOpen ? await promptForPatient(ask, file.name, people) : named;
  if (people.length > 0 && wanted.length === 0 && !init.ownership) return undefined;
  const chosen = people.length === 0 ? init : { ...init, people: withPeople(init, wanted) };
  const ownership = init.ownership ?? (await ownershipIn([file], chosen, people, wanted));
  return { init: { ...chosen, ownership }, people };
}

/**
 * Asks whose records to import if that is unclear. Only the patient's own are imported without confirmation.
 */
export async function promptForPatient(
  ask: (question: string) => Promise<string>,
  name: string,
  people: readonly FilePerson[],
): Promise<readonly FilePerson[]> {
  const taken = selectPeople(people);
  const [person, ...others] = people;
  if (person === undefined || taken.length === people.length) return taken;
  if (others.length === 0) {
    const reply = await ask(
      `${name} is ${formatFilePerson(person)}, who is not the patient of this record. Import it anyway? [y/N] `,
    );
    return /^y/i.test(reply) ? people : [];
  }
  const list = people.map(
    (one, i) => `  ${i + 1} ${formatFilePerson(one).replace(/^about /, '')}: ${one.records} records`,
  );
  const own = taken.length === 0 ? 'none' : taken.map((one) => people.indexOf(one) + 1).join(' ');
  const reply = await ask(
    `${name} is about several people:\n${list.join('\n')}\nWhose records do you want to import? Numbers, or Enter for ${own}: `,
  );
  const chosen = reply.split(/\D+/).flatMap((number) => people[Number(number) - 1] ?? []);
  return reply.trim() === '' ? taken : chosen;
}

/** Undefined if no questions may be asked. */
export const askerOf = ({ io, options }: CommandArgs): CliIo['ask'] =>
  options.flag('json') || options.flag('yes') ? undefined : io.ask;
