import {
  COLUMN_MEANINGS,
  DAYS_SINCE,
  idsOf,
  isColumnMeaning,
  overviewOf,
  takenAmong,
  unitName,
  zoneMeant,
} from '#client/clinical';
import type { DateOrder, FilePerson, ImportOverview, LeftOut } from '#client/clinical';
import type { CliIo } from '../../command.ts';
import type { NamedFile } from './input-files.ts';
import { openFile, overviewText, whoIs } from './preview.ts';
import type { FileInit } from './preview.ts';
import { displayOf, progressLine } from '../../terminal/progress.ts';

/**
 * Says what was understood of a file, asks what it leaves open, and whether it is to be stored.
 * @returns what to import it with; undefined when the person wants none of it
 */
export async function askAbout(
  io: CliIo,
  file: NamedFile,
  said: FileInit,
  people: readonly FilePerson[],
): Promise<FileInit | undefined> {
  const ask = io.ask ?? (() => Promise.resolve(''));
  const wanted =
    said.people === undefined ? await askWhose(ask, file, people) : takenAmong(people, said.people);
  if (people.length > 0 && wanted.length === 0) return undefined;
  let init = people.length === 0 ? said : { ...said, people: idsOf(wanted) };
  for (;;) {
    const display = displayOf(io, false);
    const overview = await overviewOf(await openFile(file, init), init.subject, {
      onBytes: (bytes) => display.show(() => progressLine(bytes, file.size, 'reading')),
    }).finally(() => display.end());
    io.out(overviewText(file.name, overview, io.columns));
    const better = await answered(ask, overview, init);
    if (better !== undefined) {
      init = better;
      continue;
    }
    if (overview.records === 0) return undefined;
    const [person, ...others] = overview.people;
    const about =
      person === undefined || others.length > 0 ? '' : ` about ${person.name ?? `Patient/${person.id}`}`;
    const reply = await ask(`Store these ${overview.records} records${about}? [Y/n] `);
    return /^n/i.test(reply) ? undefined : init;
  }
}

/** Whose records belong here, where that is not plain: only the patient's own are taken without a word. */
async function askWhose(
  ask: (question: string) => Promise<string>,
  file: NamedFile,
  people: readonly FilePerson[],
): Promise<readonly FilePerson[]> {
  const taken = takenAmong(people);
  const [person, ...others] = people;
  if (person === undefined || taken.length === people.length) return taken;
  if (others.length === 0) {
    const reply = await ask(
      `${file.name} is ${whoIs(person)}, who is not the patient of this record. Store it here all the same? [y/N] `,
    );
    return /^y/i.test(reply) ? people : [];
  }
  const list = people.map(
    (one, i) => `  ${i + 1} ${whoIs(one).replace(/^about /, '')}: ${one.records} records`,
  );
  const own = taken.length === 0 ? 'none' : taken.map((one) => people.indexOf(one) + 1).join(' ');
  const reply = await ask(
    `${file.name} is about several people:\n${list.join('\n')}\nWhose records belong here? Numbers, or Enter for ${own}: `,
  );
  const chosen = reply.split(/\D+/).flatMap((number) => people[Number(number) - 1] ?? []);
  return reply.trim() === '' ? taken : chosen;
}

/** The settings with one answer more; undefined when nothing is open, or the person has no answer. */
async function answered(
  ask: (question: string) => Promise<string>,
  { leftOut, failure }: ImportOverview,
  init: FileInit,
): Promise<FileInit | undefined> {
  const has = (code: LeftOut['code']): LeftOut | undefined => leftOut.find((left) => left.code === code);
  if (has('zone-missing') && init.zone === undefined) {
    const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
    const reply = (await ask(`In which time zone were these times written? [${here}] `)).trim() || here;
    if (zoneMeant(reply) !== undefined) return { ...init, zone: reply };
  }
  if (has('date-order-missing') && init.dateOrder === undefined) {
    const reply = await ask('Does the day or the month come first in these dates? [day/month] ');
    const order: DateOrder | undefined = /^d/i.test(reply) ? 'dmy' : /^m/i.test(reply) ? 'mdy' : undefined;
    if (order) return { ...init, dateOrder: order };
  }
  const dates = has('date-number')?.about?.choices ?? [];
  if (dates.length > 0 && init.daysSince === undefined) {
    const reply = (await ask(`Which is the first date in this file? [${dates.join('/')}] `)).trim();
    const daysSince = DAYS_SINCE[dates.indexOf(reply)];
    if (daysSince) return { ...init, daysSince };
  }
  if (failure?.code === 'no-time-column' || failure?.code === 'no-measure-column') {
    const columns: Record<string, string> = {};
    const meanings = COLUMN_MEANINGS.join(', ');
    for (const { about } of leftOut.filter(({ code }) => code === 'column-unknown')) {
      const reply = (
        await ask(`What does the column "${about?.column}" hold? (${meanings}; Enter for none) `)
      ).trim();
      if (about?.column !== undefined && isColumnMeaning(reply)) columns[about.column] = reply;
    }
    if (Object.keys(columns).length > 0) return { ...init, columns: { ...init.columns, ...columns } };
  }
  const people = has('person-missing')?.about?.choices ?? [];
  if (people.length > 0 && init.people === undefined) {
    const reply = (await ask(`Whose readings belong into this record? [${people.join('/')}] `)).trim();
    const person = people.find((one) => one.toLowerCase() === reply.toLowerCase());
    if (person !== undefined) return { ...init, people: [person] };
  }
  for (const { code, about } of leftOut) {
    const { column, choices = [] } = about ?? {};
    if (code !== 'unit-missing' || column === undefined) continue;
    const names = choices.map(unitName);
    const reply = (await ask(`In which unit is "${column}"? [${names.join('/')}] `)).trim().toLowerCase();
    const unit = names.find((name) => name.toLowerCase() === reply);
    if (unit !== undefined) return { ...init, units: [...(init.units ?? []), { measure: column, unit }] };
  }
  return undefined;
}
