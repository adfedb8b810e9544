import {
  buildImportOverview,
  COLUMN_MEANINGS,
  DATE_ORDERS,
  isColumnMeaning,
  RecordsError,
  resolveTimeZoneInput,
  selectPeople,
  SPREADSHEET_EPOCHS,
  unitName,
  type FilePerson,
  type ImportOverview,
  type Resource,
  type SkippedImportItem,
} from '#client/clinical';
import type { CliIo, CommandArgs } from '../../command.ts';
import type { ImportInputFile } from './input-files.ts';
import { ownershipIn, withPeople } from './survey.ts';
import {
  formatFilePerson,
  formatImportPreview,
  hasDeletions,
  mayBeEmpty,
  openImportFile,
  type ImportFileOptions,
} from './preview.ts';
import { formatProgressLine, ProgressDisplay } from '../../terminal/progress.ts';

/**
 * Shows a preview of a file, asks about any ambiguities, and asks whether to store it.
 *
 * @param knownOf returns the record's Patients, whose date of birth must not date a document
 * @returns the import options; undefined if the user declines
 */
export async function promptForImport(
  io: CliIo,
  file: ImportInputFile,
  givenOptions: ImportFileOptions,
  people: readonly FilePerson[],
  knownOf: () => Promise<readonly Resource[]> = () => Promise.resolve([]),
): Promise<ImportFileOptions | undefined> {
  const ask = io.ask ?? (() => Promise.resolve(''));
  const wanted =
    givenOptions.people === undefined
      ? await promptForPatient(ask, file.name, people)
      : selectPeople(people, givenOptions.people);
  // If --about names nobody, the import refuses the file and lists its people.
  if (people.length > 0 && wanted.length === 0 && !givenOptions.ownership)
    return givenOptions.people?.length ? givenOptions : undefined;
  let init =
    people.length === 0 ? givenOptions : { ...givenOptions, people: withPeople(givenOptions, wanted) };
  init = { ...init, ownership: init.ownership ?? (await ownershipIn([file], init, people, wanted)) };
  for (;;) {
    const display = new ProgressDisplay(io, false);
    const overview = await buildImportOverview(await openImportFile(file, init), init.subject, {
      onBytes: (bytes) => display.show(() => formatProgressLine(bytes, file.size, 'reading')),
      knownOf,
    }).finally(() => display.end());
    io.out(formatImportPreview(file.name, overview, io.columns));
    const better = await applyAnswer(ask, overview, init);
    if (better !== undefined) {
      init = better;
      continue;
    }
    const withdraws = hasDeletions(overview.leftOut);
    if (overview.records === 0 && !withdraws) {
      if (!overview.failure && mayBeEmpty(file, givenOptions, overview.leftOut)) return undefined;
      throw new RecordsError('nothing-found');
    }
    const [person, ...others] = overview.people;
    const about =
      person === undefined || others.length > 0 ? '' : ` about ${person.name ?? `Patient/${person.id}`}`;
    const more = withdraws ? ', and withdraw those that the source deleted' : '';
    const reply = await ask(`Store these ${overview.records} records${about}${more}? [Y/n] `);
    return /^(?:y|$)/i.test(reply.trim()) ? init : undefined;
  }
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

/**
 * Asks one question and returns the updated settings; undefined if nothing is ambiguous or the user gives no
 * answer.
 */
async function applyAnswer(
  ask: (question: string) => Promise<string>,
  { leftOut, failure }: ImportOverview,
  init: ImportFileOptions,
): Promise<ImportFileOptions | undefined> {
  const has = (code: SkippedImportItem['code']): SkippedImportItem | undefined =>
    leftOut.find((left) => left.code === code);
  if (has('zone-missing') && init.zone === undefined) {
    const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
    const reply = (await ask(`In which time zone were these times written? [${here}] `)).trim() || here;
    if (resolveTimeZoneInput(reply) !== undefined) return { ...init, zone: reply };
  }
  if (has('date-order-missing') && init.dateOrder === undefined) {
    const reply = await ask('Which comes first in these dates? [day/month/year] ');
    const order = DATE_ORDERS.find((one) => one[0] === reply.trim().toLowerCase()[0]);
    if (order) return { ...init, dateOrder: order };
  }
  const dates = has('date-number')?.about?.choices ?? [];
  if (dates.length > 0 && init.daysSince === undefined) {
    const reply = (await ask(`Which is the first date in this file? [${dates.join('/')}] `)).trim();
    const daysSince = SPREADSHEET_EPOCHS[dates.indexOf(reply)];
    if (daysSince) return { ...init, daysSince };
  }
  if (failure?.code === 'no-time-column' || failure?.code === 'no-measure-column') {
    const columns: Record<string, string> = {};
    const meanings = COLUMN_MEANINGS.join(', ');
    for (const { about } of leftOut.filter(
      ({ code }) => code === 'column-unknown' || code === 'column-qualified',
    )) {
      const reply = (
        await ask(`What does the column "${about?.column}" hold? (${meanings}; Enter for none) `)
      ).trim();
      if (about?.column !== undefined && isColumnMeaning(reply)) columns[about.column] = reply;
    }
    if (Object.keys(columns).length > 0) return { ...init, columns: { ...init.columns, ...columns } };
  }
  const people = has('person-missing')?.about?.choices ?? [];
  if (people.length > 0 && init.people === undefined) {
    const reply = await ask(
      `Whose readings belong in this record? Separate several with commas. [${people.join('/')}] `,
    );
    const named = new Set([reply, ...reply.split(',')].map((one) => one.trim().toLowerCase()));
    const chosen = people.filter((one) => named.has(one.toLowerCase()));
    if (chosen.length > 0) return { ...init, people: chosen };
  }
  // Ask about all columns together, since an answer also covers the unanswered columns of its measure.
  const units: { measure: string; unit: string }[] = [];
  for (const { code, about } of leftOut) {
    const { column, choices = [] } = about ?? {};
    if (code !== 'unit-missing' || column === undefined || units.some(({ measure }) => measure === column))
      continue;
    const names = choices.map(unitName);
    const reply = (await ask(`In which unit is "${column}"? [${names.join('/')}] `)).trim().toLowerCase();
    const unit = names.find((name) => name.toLowerCase() === reply);
    if (unit !== undefined) units.push({ measure: column, unit });
  }
  return units.length === 0 ? undefined : { ...init, units: [...(init.units ?? []), ...units] };
}

/** Undefined if no questions may be asked. */
export const askerOf = ({ io, options }: CommandArgs): CliIo['ask'] =>
  options.flag('json') || options.flag('yes') ? undefined : io.ask;
