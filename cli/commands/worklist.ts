import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import {
  flushCachedViews,
  type PhrClient,
  type WorkItem,
  type Worklist,
  type WorkSubject,
} from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  type Command,
  type CommandContext,
  type ExitCode,
} from '../command.ts';
import { asPerson, PERSON_OPTIONS, warnIfBehind } from '../connect.ts';
import { heldLines } from './worklist-held.ts';

export const worklistCommand: Command = {
  name: 'worklist',
  summary: 'list what waits for you as a clinician, urgent items first',
  description: `
Lists the open items of your own patients, your teams', those you cover for and those shared with you. It closes nothing.
HL7 messages that a server could not file come first.
Every result and letter is listed until it is reviewed. Marked results are abnormal or could not be checked.
Records that it opens appear in the patients' access histories. With --json, ids are hex and times are Unix milliseconds.

Exit codes: 0 the list is complete; 3 a patient could not be checked, an urgent HL7 message is held, or its server is silent.`,
  options: {
    '--patient <id>': 'only this patient (default: all)',
    '--forget-server <id>': 'as a lead, stop listing a silent HL7 server that is no longer in use',
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(async (client, args) => {
    // With that option, signing in has already warned.
    if (args.options.text('offline-dir') === undefined) await warnIfBehind(client, args.io);
    return await printWorklist(client, args);
  }),
};

export async function printWorklist(client: PhrClient, context: CommandContext): Promise<ExitCode> {
  const server = context.options.id('forget-server');
  if (server) await client.heldMessages.forget(toHex(server), { signal: context.io.signal });
  const list = await client.worklist.list(
    { patient: context.options.id('patient') },
    { signal: context.io.signal },
  );
  printResult(context, withHexIds(list), `${[...heldLines(list.held), ...worklistLines(list)].join('\n')}\n`);
  // The next run then searches only the charts that have changed.
  await flushCachedViews(client);
  return list.complete ? EXIT.ok : EXIT.degraded;
}

function withHexIds(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value);
  if (Array.isArray(value)) return value.map(withHexIds);
  if (!(value instanceof Object) || 'toJSON' in value) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withHexIds(one)]));
}

/** Patients write names and titles, which must not forge a row or control the terminal. */
const printable = (text: string): string => text.replaceAll(/[\p{Cc}\p{Bidi_Control}\s]+/gu, ' ');

const nameOf = ({ person, patient }: WorkSubject): string => printable(person.name) || toHex(patient);

const minuteOf = (timeMs: number): string =>
  Number.isFinite(timeMs) ? new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ') : '';

const REASONS = {
  'no-keys': 'you have not been given the keys',
  failed: 'part of the record could not be read',
};

const hasOnlyLetters = (item: WorkItem): boolean =>
  item.kind === 'results' && item.letters.length === item.records.length;

/** The urgent items, the marked results, the other items, and then the letters. */
function rankOf(item: WorkItem): number {
  if (item.isUrgent) return 0;
  if (item.kind === 'results' && item.marked.length > 0) return 1;
  return hasOnlyLetters(item) ? 3 : 2;
}

function oldestLine(items: readonly WorkItem[]): string[] {
  const oldest = items.find(({ kind }) => kind === 'results');
  const days = Math.floor((Date.now() - (oldest?.timeMs ?? Date.now())) / DAY_MS);
  return days < 1 ? [] : [`The oldest result or letter has waited ${days} ${days === 1 ? 'day' : 'days'}.`];
}

function worklistLines({ items, unchecked, held, complete, appointmentsSinceMs }: Worklist): string[] {
  const rows = items
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map((item) => [
      item.date ?? minuteOf(item.timeMs),
      nameOf(item),
      printable(item.person.born),
      hasOnlyLetters(item) ? 'letters' : item.kind,
      `${item.isUrgent ? 'URGENT ' : ''}${printable(item.text)}`,
    ]);
  const isClear = complete && held?.queues.some(({ messages }) => messages > 0) !== true;
  const none = isClear ? 'Nothing is waiting.' : 'Nothing was found in the records that were checked.';
  return [
    ...(rows.length === 0 ? [none] : aligned(['TIME (UTC)', 'PATIENT', 'BORN', 'KIND', 'ITEM'], rows)),
    ...oldestLine(items),
    ...unchecked.map((one) => `NOT CHECKED: ${nameOf(one)}, because ${REASONS[one.reason]}.`),
    ...(appointmentsSinceMs === undefined
      ? []
      : [`Appointments booked before ${minuteOf(appointmentsSinceMs)} may be missing.`]),
  ];
}

function aligned(headings: string[], rows: string[][]): string[] {
  const widths = headings.map((heading, i) =>
    Math.max(heading.length, ...rows.map((row) => row[i]?.length ?? 0)),
  );
  return [headings, ...rows].map((row) =>
    row
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
